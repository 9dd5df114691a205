//! The keys and values that chaincodes read and write, as people see them, and the differences
//! between the answers of endorsers.

mod disagreement;
mod key;
mod value;

pub use disagreement::{Disagreement, PeerAnswer};
pub use key::{KeySelection, LedgerKey, describe_range};
pub use value::{Value, ValueFormat, policy_text};
