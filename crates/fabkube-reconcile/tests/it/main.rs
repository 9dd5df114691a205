//! Tests of plans, damage and status. They are not unit tests, because the simulation that they use
//! depends on this crate.
#![cfg(test)]

mod damage;
mod plan;
mod status;
