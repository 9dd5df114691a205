//! Compares the network in the files (`Desired`) with the one that runs ([`Observed`]). Both are
//! plain data, and nothing here does I/O.

pub mod action;
pub mod backup;
pub(crate) mod damage;
pub(crate) mod hazard;
pub mod history;
pub mod observed;
pub mod older;
mod owner;
pub mod plan;
pub mod progress;
mod quorum;
pub(crate) mod record;
pub(crate) mod retry;
pub mod status;

pub use observed::Observed;
pub(crate) use plan::other_network;
pub use plan::{Plan, plan};
