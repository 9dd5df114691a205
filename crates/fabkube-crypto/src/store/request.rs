//! What a command needs of a `crypto-config` folder.

use crate::x509::profile::Usage;
use fabkube_diagnostics::Place;
use fabkube_network::{Network, Org, OrgId};
use fabkube_project::lock::{self, CaRotation, Lock, OrgLock};
use fabkube_project::store::Store;

/// The input for reading, checking or generating keys: a network, its store, and the lock file and
/// blocks that the keys must match.
#[derive(Clone, Copy)]
pub struct KeyRequest<'a> {
    pub network: &'a Network,
    /// The `crypto-config` folder.
    pub store: &'a Store,
    pub lock: &'a Lock,
    /// The consenter keys that stored genesis blocks name, and that the store must therefore have.
    pub consenter_keys_in_blocks: &'a [KeyInBlock],
    /// The orgs whose CAs are in stored genesis blocks, and must not be generated again.
    pub orgs_in_blocks: &'a [OrgInBlock],
    /// Whether missing files are errors, instead of being generated.
    pub is_frozen: bool,
    pub private_keys: KeyRequirement,
    /// Whether certificates must contain the hosts by which their nodes are dialled.
    pub checks_hosts: bool,
}

impl<'a> KeyRequest<'a> {
    /// A request for a command that generates no keys, needs no private ones, and checks no blocks.
    pub fn new(network: &'a Network, store: &'a Store, lock: &'a Lock) -> Self {
        Self {
            network,
            store,
            lock,
            consenter_keys_in_blocks: &[],
            orgs_in_blocks: &[],
            is_frozen: true,
            private_keys: KeyRequirement::Optional,
            checks_hosts: true,
        }
    }

    /// The org's entry in the lock file; `None` if it has none yet.
    pub(crate) fn org_lock(&self, org: &Org) -> Option<&'a OrgLock> {
        self.lock.orgs.get(&lock::folder_key(&org.dir()))
    }

    /// The unfinished replacement of the org's CAs that the lock file records, if any.
    pub(crate) fn recorded_rotation(&self, org: &Org) -> Option<&'a CaRotation> {
        self.lock.ca_rotations.get(&lock::folder_key(&org.dir()))
    }
}

/// What a command needs of the private keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyRequirement {
    /// No private key is opened, because the files may not have been reviewed. New certificates of
    /// existing CAs then stay unsigned.
    NeverRead,
    /// The output contains no private keys, so they may be missing. Those that exist can sign.
    Optional,
    /// The output contains private keys, so missing ones are errors.
    Required,
    /// An org needs all its private keys if it has any (`crypto verify`). An org without any
    /// belongs to another company, or the project is a copy for reviews.
    AllOrNone,
}

/// The public key of a consenter of this network, as a stored block names it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyInBlock {
    /// The fingerprint of the public key, as in `fabkube.lock`: `sha256:<hex>`.
    pub fingerprint: String,
    pub kind: ConsenterKeyKind,
    /// The consenter's address: `orderer0.example.com:7050`.
    pub consenter_address: String,
    /// The place of the block, for problems.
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
    /// The usage of the pair that has this kind of key.
    pub(crate) fn usage(self) -> Usage {
        match self {
            ConsenterKeyKind::Tls => Usage::Tls,
            ConsenterKeyKind::Signing => Usage::Identity,
        }
    }

    /// The subfolder of a node's folder that contains this kind of key: `tls` or `msp`.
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
    /// The name of the channel whose genesis block contains the org.
    pub channel: String,
    /// The place of the block, for problems.
    pub place: Place,
}
