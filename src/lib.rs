//! The command line of fabkube: arguments, questions and printing. The crates in `crates/` do the
//! work. This library exists only for the program and its tests, and has no stable API.

#![cfg_attr(
    not(feature = "live"),
    allow(dead_code, reason = "some helpers for the terminal serve only `live`")
)]

pub mod cli;
