//! The load test of `fabkube bench`: its calls, what it measures, and what limits the network.
//!
//! Start reading at [`Bench`], which generates a [`Load`] and returns a [`BenchReport`].

mod arguments;
mod limit;
mod report;
mod tally;
mod run;

pub use arguments::ArgumentPattern;
pub(crate) use limit::{Bottleneck, Evidence, PeerMetrics};
pub use report::{BenchReport, Latency};
pub use run::Bench;
pub(crate) use tally::{CallTimes, Tally};

use std::num::NonZeroU32;
use std::time::Duration;

/// The load that a benchmark generates: which calls, how fast, and for how long.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    pub kind: CallKind,
    pub pace: Pace,
    /// How long the benchmark keeps starting new calls.
    pub duration: Duration,
    /// How long a call waits for an answer, or for any commit.
    pub timeout: Duration,
}

/// What each call does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallKind {
    /// Each call is endorsed, ordered and committed.
    Transaction,
    /// Each call is only evaluated by a peer.
    Query,
}

/// When the calls of a benchmark start: with a fixed number of clients, or at a fixed rate.
#[derive(Clone, Copy, Debug)]
pub enum Pace {
    /// This many clients run at once. Each starts a call when its previous one has ended.
    Clients(NonZeroU32),
    /// This many calls start each second, even while earlier ones are still waiting.
    Rate(NonZeroU32),
}
