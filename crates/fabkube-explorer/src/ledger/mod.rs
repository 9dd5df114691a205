//! What has happened in a channel: its transactions, why some are invalid, its state, and the
//! history of each key. The types here are also the JSON of `fabkube ledger`.
//!
//! Everything comes from the blocks of peers. State and history are the writes of valid
//! transactions, which a [`LedgerIndex`] keeps on disk.

mod activity;
mod approval_report;
mod browser;
mod conflict;
mod definition_call;
mod explanation;
mod index;
mod leading;
mod peers;
mod policy;
mod source;
mod suggestion;
mod summary;
mod transaction;

pub use activity::{BlockActivity, ChannelActivity, Count};
pub use approval_report::ApprovalReport;
pub use browser::{LedgerBrowser, TX_ID_LENGTH, parse_tx_height};
pub use definition_call::DefinitionCall;
pub use explanation::Explanation;
pub use index::{Approval, KeyChange, LastWrite, LedgerIndex, StateEntry};
pub use leading::{CommittedWithPolicy, LeadingDefinition};
pub use peers::Peers;
pub use source::{BlockSource, Error};
pub use suggestion::Suggestion;
pub use summary::{BlockSummary, LedgerIdentity, Summary};
pub use transaction::TransactionDetails;

/// Runs `work` on a blocking thread, and returns its result. Use it for work whose size another
/// company controls, such as decoding a block, so that `ui` keeps answering.
pub(crate) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    tokio::task::spawn_blocking(work)
        .await
        .unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))
}
