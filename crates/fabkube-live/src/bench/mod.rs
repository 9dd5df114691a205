//! The calls of a benchmark, what it measures, and what limits the network. `engine` makes the
//! calls.

mod arguments;
mod limit;
mod report;
mod tally;

pub use arguments::ArgumentPattern;
pub(crate) use limit::{Evidence, Limit, PeerMetrics};
pub use report::{BenchReport, Latency};
pub(crate) use tally::{Tally, Times};

use std::num::NonZeroU32;
use std::time::Duration;

/// What a benchmark sends.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    pub kind: CallKind,
    pub pace: Pace,
    /// For how long new calls start.
    pub duration: Duration,
    /// How long a call waits for an answer, or for any commit.
    pub timeout: Duration,
}

/// What each call does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallKind {
    Transaction,
    Query,
}

/// When calls start.
#[derive(Clone, Copy, Debug)]
pub enum Pace {
    /// Each of so many clients starts a call when its last one has ended.
    Clients(NonZeroU32),
    /// So many calls start each second, also while others wait.
    Rate(NonZeroU32),
}
