//! The algorithms for the keys of CAs, nodes and users.

use serde::Serialize;

/// The algorithm of a new key (`PublicKeyAlgorithm`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyAlgorithm {
    /// ECDSA on P-256.
    #[default]
    Ecdsa,
    /// Ed25519, which works only in Fabric 3, in channels with the capability `V3_0`.
    Ed25519,
}
