//! Everything that talks to a running network: the loop of `apply` and the operator, backups, the
//! ledger, benchmarks and the web pages. It knows neither the command line nor the terminal.
//!
//! Start reading at `engine/converge.rs`, the loop that observes, plans and executes. Its decisions
//! are in [`reconcile::plan()`], and [`deploy`] runs it for `fabkube apply`. docs/reconciler.md has
//! the rules that all of this code keeps.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

pub mod ledger;
pub mod bench;
pub mod reconcile;
pub mod cluster;
pub mod engine;
pub mod ui;
pub mod deploy;
#[cfg(test)]
mod simulation;
