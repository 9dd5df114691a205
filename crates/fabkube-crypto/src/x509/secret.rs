//! Secret values, and digests to print in their place.

use sha2::{Digest, Sha256};
use std::fmt;
use zeroize::Zeroizing;

/// A secret value. It cannot be printed, compared or copied, and its memory is wiped. Only
/// [`Secret::expose`] returns it, and manifests do not wipe their copies. The digest is computed
/// from public data, so it does not need the value.
pub struct Secret {
    digest: String,
    value: Option<Zeroizing<String>>,
}

impl Secret {
    /// A secret that belongs to the key with this fingerprint. `purpose` distinguishes several
    /// secrets of one key. `value` is `None` if the private key is not available.
    pub(crate) fn new(
        key_fingerprint: &str,
        purpose: &str,
        value: Option<Zeroizing<String>>,
    ) -> Self {
        // The digest uses only public data, so it is the same with or without the private key.
        let digest = Sha256::new()
            .chain_update(purpose)
            .chain_update("\0")
            .chain_update(key_fingerprint)
            .finalize();
        Self {
            digest: hex::encode(digest),
            value,
        }
    }

    /// A value from the user's files. Its digest depends only on `purpose`, so nobody can guess the
    /// value from it.
    pub fn from_user_value(value: &str, purpose: &str) -> Self {
        Self::new("", purpose, Some(value.to_owned().into()))
    }

    /// A digest to print in place of the value: 64 hex digits that change when the key does. They
    /// do not depend on whether the value is known.
    pub fn digest(&self) -> &str {
        &self.digest
    }

    /// The value; `None` if the store does not have the private key.
    pub fn expose(&self) -> Option<&str> {
        self.value.as_ref().map(|value| value.as_str())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({})", self.digest)
    }
}
