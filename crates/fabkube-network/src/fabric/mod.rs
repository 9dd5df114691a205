//! Knowledge about Fabric: its releases, and how it reads policies and settings.

pub(super) mod config_keys;
pub(super) mod features;
pub(super) mod log_spec;
pub(super) mod node_ous;
pub(super) mod policy;
pub(super) mod units;
pub(super) mod versions;
