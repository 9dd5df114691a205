//! The names of parts, pools and volumes in a store, as docs/internals/backup-format.md defines
//! them.

use fabkube_crypto::BackupKey;
use fabkube_desired::NamespacedName;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// The first 16 bytes of an HMAC, written in hex. A store cannot compute it for content that it
/// guesses, because it lacks the key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct KeyedHash([u8; 16]);

impl KeyedHash {
    /// The ID of a part with `size` bytes, whose SHA-256 hash is `sha256`, in hex.
    pub(crate) fn for_part(key: &BackupKey, size: usize, sha256: &str) -> Self {
        Self::compute(key, &format!("part {size} {sha256}"))
    }

    /// The name of the pool that has the parts of this network and key.
    pub(crate) fn for_pool(key: &BackupKey, network: &str) -> Self {
        Self::compute(key, &format!("pool {network}"))
    }

    /// The ID of a volume claim's namespace and name.
    pub(crate) fn for_claim(key: &BackupKey, claim: &NamespacedName) -> Self {
        Self::compute(key, &format!("claim {}/{}", claim.namespace, claim.name))
    }

    /// The ID of a volume. Its claim's UID changes when it is replaced, even by a clone, and its
    /// token when it is emptied or restored.
    pub(crate) fn for_volume(key: &BackupKey, claim_uid: &str, token: &str) -> Self {
        Self::compute(key, &format!("volume {claim_uid} {token}"))
    }

    fn compute(key: &BackupKey, text: &str) -> Self {
        let tag = key.mac(text.as_bytes());
        Self(std::array::from_fn(|index| tag[index]))
    }
}

impl fmt::Display for KeyedHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl FromStr for KeyedHash {
    type Err = hex::FromHexError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        hex::FromHex::from_hex(text).map(Self)
    }
}

impl From<KeyedHash> for String {
    fn from(hash: KeyedHash) -> Self {
        hash.to_string()
    }
}

impl TryFrom<String> for KeyedHash {
    type Error = hex::FromHexError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}
