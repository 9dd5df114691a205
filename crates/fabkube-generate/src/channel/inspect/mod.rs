//! Prints blocks, transactions and configurations, as JSON or as a summary.

pub mod inspection;
pub mod json;
pub mod summary;
