//! The genesis blocks in `channel-artifacts`: each is created once, and then checked against the
//! lock file and the files.

pub(super) mod artifacts;
pub(super) mod followed;
pub(super) mod founding;
pub(super) mod genesis;
pub(super) mod history;
pub(super) mod migration;
mod imported;
mod brokers;
mod description;
mod drift;
pub(super) mod overrides;
pub(super) mod ownership;

#[cfg(test)]
mod tests;
