//! What the last runs have done, as `fabkube history` shows it. No decision depends on it.

use serde::{Deserialize, Serialize};

/// One run. It is also the JSON of `fabkube history`, and contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HistoryEntry {
    /// When it began, by its own clock.
    #[serde(with = "time::serde::rfc3339")]
    pub time: time::OffsetDateTime,
    pub command: RunKind,
    /// The name of a user, or of a pod.
    pub who: String,
    /// The git commit that was checked out.
    pub commit: Option<String>,
    /// The steps that have succeeded.
    pub changes: Vec<String>,
    pub outcome: RunOutcome,
    /// Why it is not done.
    pub reason: Option<String>,
}

/// What has run.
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
    /// It still runs, or it was killed.
    Unfinished,
    Done,
    Waiting,
    /// It needs a person.
    Blocked,
    Failed,
    Interrupted,
}
