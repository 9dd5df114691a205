//! The command line of fabkube: arguments, questions and printing. The crates in `crates/` do the
//! work. This library exists only for the program and its tests, and has no stable API.
//!
//! Start reading at [`cli::main`] in `src/cli/mod.rs`, which lists all commands and runs one. Then
//! follow `fabkube render` in `src/cli/render/mod.rs` into `fabkube_pipeline`, which turns a
//! project into manifests. For commands that talk to a running network, follow `fabkube apply` in
//! `src/cli/live/apply/mod.rs` into `fabkube_deploy`. `docs/internals/architecture.md` describes
//! the crates, says which files to change for a feature, and has a glossary.

#![cfg_attr(
    not(feature = "live"),
    allow(dead_code, reason = "some helpers for the terminal serve only `live`")
)]

pub mod cli;
