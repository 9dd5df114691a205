//! What all commands have in common.

mod encodings;
mod environments;
mod limits;
mod overrides;
mod platform;
mod output;
mod suggestions;
#[cfg(target_os = "linux")]
mod terminal;
mod usage;
