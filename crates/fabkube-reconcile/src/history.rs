//! What the last runs have done, as `fabkube history` shows it. No decision depends on it.

use serde::{Deserialize, Serialize};

/// One run in the history. It is also the JSON of `fabkube history`, and contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HistoryEntry {
    /// When the run began, by the clock of its own machine.
    #[serde(with = "time::serde::rfc3339")]
    pub time: time::OffsetDateTime,
    pub command: RunKind,
    /// The name of the user or the pod that ran fabkube.
    pub who: String,
    /// The git commit that was checked out. `None` if that is unknown.
    pub commit: Option<String>,
    /// The steps that have succeeded.
    pub changes: Vec<String>,
    pub outcome: RunOutcome,
    /// Why the run has not succeeded, or what it waits for. `None` if there is nothing to explain.
    pub reason: Option<String>,
}

/// The command or the kind of agent that made a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunKind {
    Apply,
    Operator,
    Job,
    Flow,
    Restore,
    Repair,
}

/// How a run has ended, or where an operator is now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunOutcome {
    /// The run is still in progress, or was killed.
    Unfinished,
    Done,
    Waiting,
    /// The run cannot continue until a person acts.
    Blocked,
    Failed,
    Interrupted,
}
