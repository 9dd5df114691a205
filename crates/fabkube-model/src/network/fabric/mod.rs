//! Knowledge about Fabric: its releases, and how it reads policies and settings.

pub mod config_keys;
pub mod features;
pub mod log_spec;
pub mod node_ous;
pub mod policy;
pub mod units;
pub mod versions;
