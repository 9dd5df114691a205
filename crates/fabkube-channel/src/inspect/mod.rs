//! Prints blocks, transactions and configurations, as JSON or as a summary.

pub(super) mod content;
pub(super) mod inspection;
pub(super) mod json;
pub(super) mod msp;
pub(super) mod summary;
