//! Namespaces and network policies.

pub mod external_secrets;
pub mod metadata;
pub mod namespaces;
pub mod network_policies;
