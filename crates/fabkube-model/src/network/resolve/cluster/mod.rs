//! Namespaces and network policies.

pub(super) mod external_secrets;
pub(super) mod metadata;
pub(super) mod namespaces;
pub(super) mod network_policies;
