//! Bytes of a file that may contain a private key.

use std::fmt;
use zeroize::Zeroizing;

/// Secret bytes: they cannot be printed or compared, are copied only explicitly, and are wiped from
/// memory when they are dropped. Copies in the system's file cache or in swap are not covered.
pub struct SecretBytes(Zeroizing<Vec<u8>>);

impl SecretBytes {
    /// Takes over bytes. They must not have been moved to a larger buffer before, because the old
    /// buffer is not wiped.
    pub fn new(bytes: Vec<u8>) -> Self {
        Self(Zeroizing::new(bytes))
    }

    /// A copy, which is wiped too.
    pub fn copy_of(bytes: &[u8]) -> Self {
        Self::new(bytes.to_vec())
    }

    /// The secret bytes.
    pub fn expose(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for SecretBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretBytes(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_bytes_are_not_printed() {
        assert_eq!(
            format!("{:?}", Some(SecretBytes::copy_of(b"key"))),
            "Some(SecretBytes(..))"
        );
    }
}
