//! Prints blocks, transactions and configurations, as JSON or as a summary.

pub(super) mod inspection;
pub(super) mod json;
pub(super) mod summary;
