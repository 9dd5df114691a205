//! Computes, checks and signs config updates of running channels.

pub mod changes;
pub mod compute;
pub mod current;
pub mod normalize;
pub mod proposal;
pub mod edit;
pub mod settings;
pub mod signing;
pub mod wanted;
mod checks;
mod foreign;
pub(super) mod start;
pub(super) mod order;
mod words;

#[cfg(test)]
mod tests;
