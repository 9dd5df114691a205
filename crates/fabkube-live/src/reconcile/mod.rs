//! Compares the network in the files (`Desired`) with the one that runs ([`Observed`]). Both are
//! plain data, and nothing here does I/O.

pub mod action;
pub mod backup;
pub mod damage;
pub mod hazard;
pub mod history;
pub mod observed;
pub mod older;
pub mod plan;
pub mod progress;
mod quorum;
pub mod record;
pub mod retry;
pub mod status;

pub use observed::Observed;
pub use plan::{Plan, other_network, plan};
