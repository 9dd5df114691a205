//! What all commands have in common.

mod environments;
mod platform;
mod suggestions;
mod usage;
