//! Compares the network in the files ([`PlanInput`]) with the one that runs ([`Observed`]). Both
//! are plain data, and nothing here does I/O.

pub mod action;
pub mod backup;
mod consent;
mod control;
pub(crate) mod damage;
pub(crate) mod hazard;
pub mod history;
mod input;
pub mod observed;
pub mod older;
mod owner;
pub mod plan;
pub mod progress;
mod quorum;
pub(crate) mod record;
pub(crate) mod retry;
mod scope;
pub mod status;
mod unrecorded;

pub(crate) use input::{AgentRun, CliRun};
pub use input::{AgentTask, PlanInput};
pub use observed::Observed;
pub use plan::{Plan, plan};
pub(crate) use plan::{other_ledgers_problem, other_network_problem};
pub use scope::{RunLimits, RunMode, RunScope};
