//! The genesis blocks in `channel-artifacts`: each is created once, and then checked against the
//! lock file and the files.

pub(crate) mod artifacts;
pub(crate) mod followed;
pub(crate) mod founding;
pub(crate) mod genesis;
pub(crate) mod history;
pub(crate) mod kept;
pub(crate) mod migration;
mod imported;
mod brokers;
mod description;
mod key_kinds;
pub(crate) mod drift;
pub(crate) mod overrides;
pub(crate) mod ownership;

#[cfg(test)]
mod tests;
