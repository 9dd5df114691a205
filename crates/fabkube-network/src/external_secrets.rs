//! The store outside of the cluster that can hold the contents of Secrets.

use fabkube_project::choices::SecretStoreKind;

/// A store that the External Secrets Operator reads.
#[derive(Clone, Debug)]
pub struct ExternalSecrets {
    /// The name of the SecretStore or ClusterSecretStore; empty if the user named none.
    pub store: String,
    pub kind: SecretStoreKind,
    /// The prefix of all keys in the store, such as `fabric/`.
    pub prefix: String,
}

impl ExternalSecrets {
    /// The key of a Secret in the store. Without the prefix, every store accepts it: some allow
    /// only letters, digits and `-`.
    pub fn remote_key(&self, namespace: &str, name: &str) -> String {
        format!("{}{namespace}-{name}", self.prefix)
    }
}
