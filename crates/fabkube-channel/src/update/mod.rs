//! Computes, checks and signs config updates of running channels.

pub(crate) mod changes;
pub(crate) mod compute;
pub(crate) mod control;
pub(crate) mod current;
pub(crate) mod normalize;
pub(crate) mod proposal;
pub(crate) mod edit;
pub(crate) mod setting_key;
pub(crate) mod settings;
pub(crate) mod signing;
pub(crate) mod desired;
pub(crate) mod faults;
mod checks;
mod expired_cas;
mod foreign;
mod followed;
mod ou_issuers;
mod simulator;
pub(crate) mod parts;
pub(crate) mod start;
pub(crate) mod order;
pub(crate) mod known_values;
pub(crate) mod words;

#[cfg(test)]
mod tests;
