//! What a command needs of a `crypto-config` folder.

use fabkube_model::diag::Place;
use fabkube_model::lock::Lock;
use fabkube_model::network::{Network, OrgId};
use fabkube_model::store::Store;

/// A network, and what must fit its keys.
#[derive(Clone, Copy)]
pub struct KeyRequest<'a> {
    pub network: &'a Network,
    /// `crypto-config/`.
    pub store: &'a Store,
    pub lock: &'a Lock,
    pub consenter_keys: &'a [KeyInBlock],
    pub orgs_in_blocks: &'a [OrgInBlock],
    /// Whether missing files are errors, instead of being generated.
    pub is_frozen: bool,
    pub private_keys: PrivateKeys,
    /// Whether certificates must contain the hosts by which their nodes are dialled.
    pub checks_hosts: bool,
}

impl<'a> KeyRequest<'a> {
    /// For commands that generate no keys, and need no private ones.
    pub fn new(network: &'a Network, store: &'a Store, lock: &'a Lock) -> Self {
        Self {
            network,
            store,
            lock,
            consenter_keys: &[],
            orgs_in_blocks: &[],
            is_frozen: true,
            private_keys: PrivateKeys::Optional,
            checks_hosts: true,
        }
    }
}

/// What a command needs of the private keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrivateKeys {
    /// None is opened, because the files may not have been reviewed. New certificates of existing
    /// CAs then stay unsigned.
    Unopened,
    /// The output does not contain them, but those that are here can sign.
    Optional,
    /// They are part of the output, so missing keys are errors.
    Required,
    /// Only an org that has any needs all of them (`crypto verify`). An org without any belongs to
    /// another company, or this is a copy for reviews.
    AllOrNone,
}

/// The public key of a consenter of this network, as a stored block names it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyInBlock {
    /// As in `fabkube.lock`.
    pub fingerprint: String,
    pub key: ConsenterKeyKind,
    /// The consenter's address: `orderer0.example.com:7050`.
    pub holder: String,
    pub place: Place,
}

/// The key by which a channel identifies a consenter: Raft uses its TLS key, BFT also its signing
/// key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsenterKeyKind {
    Tls,
    Signing,
}

impl ConsenterKeyKind {
    /// The folder of a node that contains it.
    pub(crate) fn folder(self) -> &'static str {
        match self {
            ConsenterKeyKind::Tls => "tls",
            ConsenterKeyKind::Signing => "msp",
        }
    }

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            ConsenterKeyKind::Tls => "TLS key",
            ConsenterKeyKind::Signing => "signing key",
        }
    }
}

/// An org whose CAs are in a stored block. The channel would not accept new ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrgInBlock {
    pub org: OrgId,
    pub channel: String,
    pub place: Place,
}
