//! Knowledge about Fabric: its releases, and how it reads policies and settings.

pub(crate) mod config_keys;
pub(crate) mod config_values;
pub(crate) mod features;
pub(crate) mod log_spec;
pub(crate) mod node_ous;
pub(crate) mod policy;
pub(crate) mod units;
pub(crate) mod versions;
