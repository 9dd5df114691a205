//! Namespaces and network policies.

pub mod external_secrets;
pub mod namespaces;
pub mod network_policies;
