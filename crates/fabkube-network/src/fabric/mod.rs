//! Knowledge about Fabric: its releases, and how it reads policies and settings.

pub mod config_keys;
pub mod config_values;
pub(crate) mod features;
pub mod log_spec;
pub(crate) mod node_ous;
pub(crate) mod policy;
pub mod units;
pub mod versions;
