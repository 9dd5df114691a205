//! Namespaces, network policies, common labels and annotations, and settings for ExternalSecrets.

pub(super) mod external_secrets;
pub(super) mod metadata;
pub(super) mod namespaces;
pub(super) mod network_policies;
