//! Fabric's configtx encoder: turns the network's channels into configurations, genesis blocks and
//! transactions.

pub mod creation;
pub mod definition;
pub mod deployment;
pub mod genesis;
pub mod groups;
pub mod input;
pub mod known;
pub mod organization;
pub mod preflight;
mod compatibility;
mod consensus;
mod msp;

#[cfg(test)]
mod tests;
