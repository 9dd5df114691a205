//! Prints blocks, transactions and configurations, as JSON or as a summary.

pub(crate) mod content;
pub(crate) mod inspection;
pub(crate) mod json;
pub(crate) mod msp;
pub(crate) mod summary;
