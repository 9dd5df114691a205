//! The facts that only a plan needs. They come from a build of the project, or from a bundle.

use super::{DesiredNode, DesiredOrg, NamespacedName, NodeSecretFiles};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The ID of each org's package of a chaincode, by MSP ID.
pub type OrgPackages = BTreeMap<String, String>;

/// The keys, revocations and packages that a plan needs in addition to [`super::Desired`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PlanFacts {
    /// The names of the certificates that each org has revoked with its present and its retired
    /// CAs, by [`DesiredOrg::name`].
    pub revocations: BTreeMap<String, BTreeSet<String>>,
    /// The names of the orgs that have revoked their own administrator.
    pub locked_out_orgs: BTreeSet<String>,
    /// The fingerprint of each node's signing key, by [`DesiredNode::key`].
    #[serde(with = "super::namespaced_name::by_qualified_name")]
    pub signing_keys: BTreeMap<NamespacedName, String>,
    /// The nodes that have a revoked certificate, current or old.
    pub nodes_with_revoked_key: BTreeSet<NamespacedName>,
    /// The public files in the Secrets of each node, by [`DesiredNode::key`].
    #[serde(
        rename = "secrets",
        serialize_with = "super::namespaced_name::by_qualified_name::serialize",
        deserialize_with = "super::secret_files::deserialize"
    )]
    pub secret_files: BTreeMap<NamespacedName, NodeSecretFiles>,
    /// The IDs of the chaincode packages that each peer installs, by [`DesiredNode::key`].
    #[serde(with = "super::namespaced_name::by_qualified_name")]
    pub installs: BTreeMap<NamespacedName, Vec<String>>,
    /// The IDs of the orgs' chaincode packages, by channel name and then by chaincode name.
    pub packages: BTreeMap<String, BTreeMap<String, OrgPackages>>,
    /// The name of the system channel, if the lock file has one but the user's files no longer do.
    pub former_system_channel: Option<String>,
    /// The public key to which backups are encrypted. Agents know it only if backups are scheduled.
    pub backup_key: Option<String>,
    /// What to do with the finalizers of volume claims; `None` to leave them alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protection: Option<super::VolumeProtection>,
}

impl PlanFacts {
    /// The names of the certificates that an org has revoked with its present and its retired CAs.
    pub fn revocations_of(&self, org: &DesiredOrg) -> &BTreeSet<String> {
        static NONE: BTreeSet<String> = BTreeSet::new();
        self.revocations.get(&org.name).unwrap_or(&NONE)
    }

    /// Whether an org has revoked its own administrator.
    pub fn is_locked_out(&self, org: &DesiredOrg) -> bool {
        self.locked_out_orgs.contains(&org.name)
    }

    /// The fingerprint of a node's signing key; empty for an unknown node.
    pub fn signing_key_of(&self, node: &DesiredNode) -> &str {
        self.signing_keys.get(&node.key).map_or("", String::as_str)
    }

    /// Whether a certificate of a node, current or old, is revoked.
    pub fn has_revoked_key(&self, node: &DesiredNode) -> bool {
        self.nodes_with_revoked_key.contains(&node.key)
    }

    /// The public files in each Secret of a node, by the Secret's name.
    pub fn secrets_of(&self, node: &DesiredNode) -> &NodeSecretFiles {
        static NONE: NodeSecretFiles = BTreeMap::new();
        self.secret_files.get(&node.key).unwrap_or(&NONE)
    }

    /// The IDs of the chaincode packages that a node installs; empty for an orderer.
    pub fn packages_to_install(&self, node: &DesiredNode) -> &[String] {
        self.installs.get(&node.key).map_or(&[], Vec::as_slice)
    }

    /// The ID of each org's package of a chaincode in a channel, by MSP ID; empty if there is none.
    pub fn package_ids_of(&self, channel: &str, chaincode: &str) -> &OrgPackages {
        static NONE: OrgPackages = OrgPackages::new();
        self.packages
            .get(channel)
            .and_then(|by_chaincode| by_chaincode.get(chaincode))
            .unwrap_or(&NONE)
    }
}
