//! The public files that a node needs in its Secrets. Another tool may deploy the Secrets, so the
//! Job and the loop compare them with these files before they restart a node.

use super::{NamespacedName, digest};
use serde::{Deserialize, Deserializer, Serialize};
use std::collections::BTreeMap;

/// The public files of one Secret: the [`digest`] of each by its key, or `None` if the content is
/// unknown.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SecretFiles(pub BTreeMap<String, Option<String>>);

/// The [`SecretFiles`] of a node, by the name of the Secret.
pub type NodeSecretFiles = BTreeMap<String, SecretFiles>;

impl SecretFiles {
    /// The keys whose file is missing from the `data` of a Secret, or has another content there.
    pub fn outdated_in(&self, data: &BTreeMap<String, Vec<u8>>) -> impl Iterator<Item = &String> {
        self.0.iter().filter_map(|(key, expected)| {
            let is_current = data.get(key).is_some_and(|content| {
                expected
                    .as_ref()
                    .is_none_or(|expected| *expected == digest(content))
            });
            (!is_current).then_some(key)
        })
    }
}

/// Reads the files of all nodes from a bundle. Formats 2 and 3 have only the digest of the node's
/// own certificate for each Secret.
pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<NamespacedName, NodeSecretFiles>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Stored {
        Files(BTreeMap<String, Option<String>>),
        CertificateDigest(Option<String>),
    }

    let migrate = |(secret, stored): (String, Stored)| {
        let key = if secret.ends_with("-tls") {
            "tls.crt"
        } else {
            "cert.pem"
        };
        let files = match stored {
            Stored::Files(files) => files,
            Stored::CertificateDigest(digest) => [(key.to_owned(), digest)].into(),
        };
        (secret, SecretFiles(files))
    };
    let stored: BTreeMap<_, BTreeMap<_, _>> =
        super::namespaced_name::by_qualified_name::deserialize(deserializer)?;
    Ok(stored
        .into_iter()
        .map(|(node, secrets)| (node, secrets.into_iter().map(migrate).collect()))
        .collect())
}
