//! The store outside of the cluster that can hold the contents of Secrets.

use crate::input::choices::SecretStoreKind;

/// A store that the External Secrets Operator reads.
#[derive(Clone, Debug)]
pub struct ExternalSecrets {
    /// Empty if the user named no store.
    pub store: String,
    pub kind: SecretStoreKind,
    pub prefix: String,
}

impl ExternalSecrets {
    /// The key of a Secret in the store. Without the prefix, every store accepts it: some allow
    /// only letters, digits and `-`.
    pub fn key(&self, namespace: &str, name: &str) -> String {
        format!("{}{namespace}-{name}", self.prefix)
    }
}
