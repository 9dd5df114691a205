//! This party's side of an import.

use fabkube_network::{Channel, MemberOrg, Network};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;

/// This party's own project, with which imported files are compared.
#[derive(Clone, Copy)]
pub struct LocalState<'a> {
    pub network: &'a Network,
    /// The entries of this party's own organizations in configtx.yaml.
    pub local_configtx_orgs: &'a [MemberOrg],
    pub lock: &'a Lock,
    /// The store of keys and certificates: `crypto-config/`.
    pub key_store: &'a Store,
    /// The store of blocks: `channel-artifacts/`.
    pub block_store: &'a Store,
    /// The fingerprints of the keys, files and blocks that the user accepts with `--trust`.
    pub trusted_fingerprints: &'a [String],
}

impl<'a> LocalState<'a> {
    /// The channel with this name, if a profile of ours defines it, so that we do not only follow
    /// it.
    pub(crate) fn channel_with_own_profile(&self, name: &str) -> Option<&'a Channel> {
        self.network
            .channel(name)
            .filter(|channel| channel.followed.is_none())
    }

    /// Whether the user accepts a fingerprint. `sha256sum` prints it without its prefix.
    pub(crate) fn trusts(&self, fingerprint: &str) -> bool {
        let digits = fingerprint.trim_start_matches("sha256:");
        self.trusted_fingerprints
            .iter()
            .any(|accepted| accepted.trim_start_matches("sha256:") == digits)
    }
}
