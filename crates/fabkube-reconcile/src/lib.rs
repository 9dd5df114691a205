//! Compares the network in the files ([`PlanInput`]) with the one that runs ([`Observed`]). Both
//! are plain data, and nothing here does I/O.
//!
//! Start reading at [`plan()`], which makes the decisions of `apply`, or at [`status`].
//! docs/internals/reconciler.md has the rules that they keep.

pub mod action;
mod approval_hint;
mod consent;
mod control;
pub mod damage;
pub mod hazard;
pub mod deleted_claims;
mod expired_cas;
pub mod history;
mod foreign_fields;
mod genesis;
mod input;
pub mod observed;
pub mod older;
mod orderers;
mod owner;
pub mod plan;
pub mod progress;
pub mod quorum;
pub mod record;
pub mod retry;
mod scope;
mod serving;
pub mod status;
mod unlisted;
mod unloaded;
mod unrecorded;

pub use approval_hint::approval_hint;
pub use input::{AgentRun, AgentTask, CliRun, PlanInput};
pub use observed::Observed;
pub use plan::{Plan, UnusedServer, other_ledgers_problem, other_network_problem, plan};
pub use scope::{Deployer, RunLimits, RunMode, RunScope};
