//! Runs the code that ships against a simulated network.
//!
//! [`World`] is the network. It judges every action by its own state, and panics at harm.
//! `histories` drives the loop directly with it, for speed. `faults` runs whole commands through
//! the fake API server in `api`, and fails each of their requests in turn.

mod actions;
mod api;
mod backups;
mod cluster;
mod controllers;
mod faults;
pub(crate) mod files;
mod foreign;
mod histories;
mod obedient;
mod old_pipeline;
mod runs;
mod world;

pub(crate) use actions::Consent;
pub(crate) use world::World;

/// Runs a future with paused time, so that its waits cost nothing.
fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap()
        .block_on(Box::pin(work))
}
