//! `fabkube check`, and the problems that all commands report.

mod excerpts;
mod formats;
mod no_effect;
mod quiet;
mod slips;
