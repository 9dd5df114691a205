//! Runs the code that ships against a simulated network.
//!
//! Start reading at [`World`], the network. It judges every action, and panics at harm.
//! `histories` drives the loop directly with it, for speed. `faults` runs whole commands through
//! the fake API server in `api`, and fails each of their requests in turn.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "only tests use this crate"
)]

mod actions;
pub mod files;
mod private_data;
mod runs;
mod world;

#[cfg(test)]
mod additions;
#[cfg(test)]
mod api;
#[cfg(test)]
mod backups;
#[cfg(test)]
mod cluster;
#[cfg(test)]
mod controllers;
#[cfg(test)]
mod faults;
#[cfg(test)]
mod foreign;
#[cfg(test)]
mod histories;
#[cfg(test)]
mod obedient;
#[cfg(test)]
mod old_pipeline;
#[cfg(test)]
mod released;
#[cfg(test)]
mod strict;

pub use actions::Consent;
pub use world::World;

/// Runs a future with paused time, so that its waits cost nothing.
fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap()
        .block_on(Box::pin(work))
}
