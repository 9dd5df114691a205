//! Fabric's configtx encoder: turns the network's channels into configurations, genesis blocks and
//! transactions.

pub(super) mod creation;
pub(super) mod definition;
pub(super) mod definition_json;
pub(super) mod definition_lines;
pub(super) mod deployment;
pub(super) mod genesis;
pub(super) mod groups;
pub(super) mod input;
pub(super) mod known;
pub(super) mod organization;
pub(super) mod preflight;
mod compatibility;
mod consensus;
mod msp;

#[cfg(test)]
mod tests;
