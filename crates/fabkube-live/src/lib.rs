//! Everything that talks to a running network: the loop of `apply` and the operator, backups, the
//! ledger, benchmarks and the web pages. It knows neither the command line nor the terminal.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

pub mod ledger;
mod bench;
mod reconcile;
pub mod cluster;
mod engine;
mod ui;
pub mod deploy;
#[cfg(test)]
mod simulation;

pub use bench::{Argument, Kind as BenchKind, Latency, Load, Pace, Report as BenchReport};
pub use engine::backup::{Error as BackupError, Progress as BackupProgress, Store as BackupStore};
pub use engine::{
    Agent, Bench, Caller, Event, Live, Loaded, Outcome, Peers, Reply, Teardown, Volumes,
    load as load_agent, summary as run_summary,
};
pub use reconcile::action::{Action, Effect, Step, Wait};
pub use reconcile::backup::{Index as BackupIndex, IndexFile, Volume, targets as restore_targets};
pub use reconcile::history::{Command as RunKind, Entry as HistoryEntry};
pub use reconcile::observed;
pub use reconcile::progress::{Consent, Ending};
pub use reconcile::status::{
    Cause, ChaincodeStatus, ChannelStatus, Finding, Health, LedgerStatus, NodeStatus, Quorum,
    Severity, Status,
};
pub use reconcile::{Observed, Plan, older, plan};
pub use ui::{CertificateRow, Monitor, PlanText, Server as UiServer, Site};
