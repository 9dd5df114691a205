//! Computes, checks and signs config updates of running channels.

pub(super) mod changes;
pub(super) mod compute;
pub(super) mod control;
pub(super) mod current;
pub(super) mod normalize;
pub(super) mod proposal;
pub(super) mod edit;
pub(super) mod setting_key;
pub(super) mod settings;
pub(super) mod signing;
pub(super) mod wanted;
pub(super) mod faults;
mod checks;
mod foreign;
mod followed;
mod ou_issuers;
mod simulator;
pub(super) mod parts;
pub(super) mod start;
pub(super) mod order;
pub(super) mod words;

#[cfg(test)]
mod tests;
