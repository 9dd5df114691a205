//! Everything that talks to a running network: the loop of `apply` and the operator, backups, the
//! ledger, benchmarks and the web pages. It knows neither the command line nor the terminal.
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
