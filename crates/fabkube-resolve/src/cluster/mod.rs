//! Namespaces, network policies, and settings for ExternalSecrets.

pub(super) mod external_secrets;
pub(super) mod namespaces;
pub(super) mod network_policies;
