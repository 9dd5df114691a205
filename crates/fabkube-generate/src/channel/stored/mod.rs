//! The genesis blocks in `channel-artifacts`: each is created once, and then checked against the
//! lock file and the files.

pub mod artifacts;
pub mod founding;
pub mod genesis;
pub mod history;
mod imported;
mod brokers;
mod drift;

#[cfg(test)]
mod tests;
