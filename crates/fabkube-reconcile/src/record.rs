//! What was last applied to a channel. With it, a plan tells changes of the files from changes that
//! somebody else made. It is kept in the cluster, and contains no secrets.

use fabkube_channel::{DesiredConfig, Edit, RunningConfig};
use fabkube_desired::{
    DIGEST_FORMAT, Desired, DesiredNode, DesiredOrg, Digests, PlanFacts, digest,
};
use fabric_proto::configtx::ConfigSignature;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The digest of a value that does not exist.
pub(crate) const ABSENT_DIGEST: &str = "none";

/// An update of a channel that waits for signatures. Only `status` reads it, because that command
/// does not compare the configuration with the files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AwaitedUpdate {
    /// The sequence of the configuration that the update changes.
    pub sequence: u64,
    /// The [`files_digest`] of the files that ask for the update.
    pub files: String,
    /// The MSP IDs of the orgs that can add the missing signatures.
    pub signers: Vec<String>,
    /// The first changes of the update, as lines of a plan.
    pub changes: Vec<String>,
}

/// One digest for all that the files say about a channel.
pub fn files_digest(digests: Option<&Digests>) -> String {
    digest(
        digests
            .map(ToString::to_string)
            .unwrap_or_default()
            .as_bytes(),
    )
}

/// What fabkube has last applied to one channel, as it is stored in a ConfigMap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Record {
    /// The name of the channel.
    pub channel: String,
    /// Whether other companies are in the channel.
    pub is_shared: bool,
    /// Whether no run has seen the channel accept transactions yet. The volumes may still turn out
    /// to have an old channel, so the settings in [`Self::value_digests`] do not count.
    pub is_provisional: bool,
    /// The fingerprint of the channel's genesis block; `None` if the project has no such block.
    #[serde(rename = "block", skip_serializing_if = "Option::is_none")]
    pub genesis_fingerprint: Option<String>,
    /// The oldest Fabric version that the nodes reported when the record was written. `None` if no
    /// node has ever reported one.
    pub fabric_version: Option<String>,
    /// A counter that grows with each write. If several namespaces have a record, the one with the
    /// highest revision counts.
    pub revision: u64,
    /// Fingerprints of the keys of the project's CAs. They identify the volumes of a network whose
    /// Secrets were deleted.
    #[serde(rename = "authorities")]
    pub ca_fingerprints: BTreeSet<String>,
    /// The namespaces in which the network may have objects.
    pub namespaces: BTreeSet<String>,
    /// The names of all nodes that the network has had. Their volumes outlive them.
    pub nodes: BTreeSet<String>,
    /// The digests of each setting and chaincode definition that do not count as somebody else's
    /// change, by setting key or `chaincode NAME`. An entry has one digest after a change, two
    /// during it (the old one first), and none if the value's origin is unknown. A chaincode in a
    /// shared channel also keeps those of reverted definitions. A value without an entry did not
    /// exist.
    #[serde(rename = "values")]
    pub value_digests: BTreeMap<String, Vec<String>>,
    /// The [`DIGEST_FORMAT`] of the settings in [`Self::value_digests`].
    pub digest_format: u32,
    /// The versions that each chaincode has had, by its name.
    pub versions: BTreeMap<String, BTreeSet<String>>,
    /// The approvals that count as fabkube's own, by chaincode name and then by MSP ID.
    pub approvals: BTreeMap<String, BTreeMap<String, RecordedApprovals>>,
    /// The names of the orderers that have taken part in the consensus. If one of them lacks the
    /// channel, it has lost its volume.
    pub orderers: BTreeSet<String>,
    /// The chaincodes that fabkube has deployed, and whose removal from the files a person has
    /// applied. Fabric keeps their definitions.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub removed_chaincodes: BTreeSet<String>,
    /// The names of the peers whose CouchDB has the state of the channel.
    #[serde(rename = "peers")]
    pub couchdb_peers: BTreeSet<String>,
    /// The digests of the TLS key and the signing key with which each node was last seen to run,
    /// by its name.
    #[serde(rename = "keys")]
    pub key_digests: BTreeMap<String, String>,
    /// The certificates that each org has revoked, by its MSP ID. Older files may not even be able
    /// to read the channel.
    pub revoked: BTreeMap<String, BTreeSet<String>>,
    /// The public key for backups. Once it is set, it changes only with consent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backup_key: Option<String>,
    /// The stage of each CA that the network has replaced, by the fingerprint of its key. The
    /// Secrets show that too, but older manifests can overwrite them.
    #[serde(rename = "formerCas", skip_serializing_if = "BTreeMap::is_empty")]
    pub retired_cas: BTreeMap<String, Retirement>,
    /// The ledger height that each follower must reach before it becomes a consenter, by orderer
    /// name. It is the channel's height when the follower joined, because in a busy channel,
    /// followers never have the newest block.
    #[serde(rename = "goals")]
    pub goal_heights: BTreeMap<String, u64>,
    /// The orderer addresses in the running configuration, each prefixed with the key of the
    /// setting that lists it.
    pub endpoints: BTreeSet<String>,
    /// The IDs of the TLS CAs with which peers verify the orderers, if other companies run any.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub orderer_cas: BTreeSet<String>,
    /// The UIDs of the peer pods that were running when the channel changed its `endpoints` or
    /// `orderer_cas`. Their gateways keep using the earlier orderers until they restart.
    pub stale_gateways: BTreeSet<String>,
    /// The names of the peers that have not caught up since then. A new pod of theirs starts with
    /// the old orderers, too.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub peers_with_old_endpoints: BTreeSet<String>,
    /// The update that waits for the signatures of other companies. `None` if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub awaited_update: Option<AwaitedUpdate>,
    /// The progress of a change of the consensus type. `None` if no such change is under way.
    pub migration: Option<Migration>,
    /// The names of the peers that join from a snapshot, until they have fetched the private data.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub snapshot_peers: BTreeSet<String>,
    /// The progress of the peers that fetch private data. `None` if no step waits for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private_data_wait: Option<PrivateDataWait>,
}

/// Shows a later run, too, whether peers still fetch private data or have stalled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PrivateDataWait {
    /// The channel's height when the wait began. Later blocks say nothing about its progress.
    pub height: u64,
    /// How many blocks and private transactions below `height` the peers lack, in all.
    pub remaining: u64,
    /// When `remaining` last changed, in seconds since 1970.
    pub since: i64,
}

/// What fabkube may have approved for one org and one chaincode.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RecordedApprovals {
    /// The digests of the package IDs that the files have had since the org's approval last matched
    /// them.
    pub packages: BTreeSet<String>,
    /// Whether the org's approval has ever matched the files.
    #[serde(rename = "isAdopted")]
    pub has_ever_matched_files: bool,
}

impl RecordedApprovals {
    /// The entry of an org that has approved the package in the files, and no other.
    pub(crate) fn with_only_package(package_id: &str) -> Self {
        Self {
            packages: [digest(package_id.as_bytes())].into(),
            has_ever_matched_files: true,
        }
    }

    pub(crate) fn add_package(&mut self, package_id: &str) {
        self.packages.insert(digest(package_id.as_bytes()));
    }

    pub(crate) fn has_package(&self, package_id: &str) -> bool {
        self.packages.contains(&digest(package_id.as_bytes()))
    }
}

/// The stage that a replaced CA has reached in a network. It never goes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Retirement {
    /// The CA is still trusted, but nodes get their certificates from its successor.
    Unused,
    /// The CA is no longer trusted.
    Dropped,
}

impl Retirement {
    /// The stage that the files give to the CA with the key fingerprint `ca`. `None` if the org
    /// still uses this CA, or has never had it.
    pub fn for_ca(ca: &str, org: &DesiredOrg) -> Option<Self> {
        if !org.has_stopped_using_ca(ca) {
            None
        } else if org.ca_fingerprints.contains(ca) {
            Some(Self::Unused)
        } else {
            Some(Self::Dropped)
        }
    }
}

/// The progress of a change of the consensus type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Migration {
    /// The change has been planned, and the orderers are not due to restart yet.
    Begun,
    /// All channels have the new type, but the pods with these UIDs still run the old one.
    Restarting(BTreeSet<String>),
}

/// An administrator's signature of an update that needs those of other namespaces too. It is also a
/// request for them. Each agent computes the update itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PublishedSignature {
    pub channel: String,
    /// The sequence of the configuration that the update changes.
    pub sequence: u64,
    /// The checksum of the signer's bundle ([`crate::RunLimits::bundle_checksum`]). Agents with
    /// other files ignore the signature.
    #[serde(rename = "checksum")]
    pub bundle_checksum: String,
    /// The change that was signed.
    pub edit: Edit,
    /// The MSP ID of the administrator who has signed.
    pub msp_id: String,
    /// The `signature_header` of the `ConfigSignature`, in hex.
    pub header: String,
    /// The `signature` of the `ConfigSignature`, in hex.
    pub signature: String,
}

impl PublishedSignature {
    /// The signature in the form that orderers accept. A field that is not valid hex becomes empty,
    /// which makes the signature invalid.
    pub fn decoded(&self) -> ConfigSignature {
        ConfigSignature {
            signature_header: hex::decode(&self.header).unwrap_or_default(),
            signature: hex::decode(&self.signature).unwrap_or_default(),
        }
    }

    /// Whether an administrator of `msp_id` has really signed `edit` for the `current`
    /// configuration. Anyone who can edit ConfigMaps can publish a signature, and so ask other
    /// agents to sign.
    pub fn is_genuine(&self, current: &RunningConfig, wanted: &DesiredConfig) -> bool {
        current
            .signer_msp_id(wanted, &self.edit, &self.decoded())
            .as_ref()
            == Some(&self.msp_id)
    }
}

/// Why a value in a channel differs from the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DifferenceOrigin {
    /// The files have changed.
    FilesChanged,
    /// Somebody else has changed the value in the channel, and the files have not changed.
    ChannelChanged,
    /// The files and somebody else have both changed the value.
    BothChanged,
    /// No record says who has set or removed the running value.
    Unknown,
}

fn tls_digest(node: &DesiredNode) -> String {
    digest(
        node.tls_key_fingerprint
            .as_deref()
            .unwrap_or_default()
            .as_bytes(),
    )
}

/// The digests of a node's TLS key and signing key, as stored in [`Record::key_digests`]. Both are needed,
/// because a signing key in an HSM changes without the TLS key.
pub(crate) fn key_digest(node: &DesiredNode, facts: &PlanFacts) -> String {
    let signing_digest = digest(facts.signing_key_of(node).as_bytes());
    format!("{} {signing_digest}", tls_digest(node))
}

impl Record {
    /// Makes the origin of each setting unknown if it was hashed in another [`DIGEST_FORMAT`].
    /// Otherwise, each edit would look like a conflict with somebody else's change.
    pub fn without_unusable_digests(mut self) -> Self {
        if self.digest_format != DIGEST_FORMAT {
            for (key, digests) in &mut self.value_digests {
                let is_setting = key.starts_with('/');
                if is_setting {
                    digests.clear();
                }
            }
        }
        self
    }

    /// Adds the digests, chaincode versions and approvals that only `other`, the record of another
    /// namespace, knows. The orderers' operator cannot see chaincodes.
    pub fn fill_gaps_from(&mut self, other: &Record) {
        for (key, digests) in &mut self.value_digests {
            // An empty list means that the origin of the value is unknown.
            if digests.is_empty()
                && let Some(other_digests) = other.value_digests.get(key)
            {
                digests.clone_from(other_digests);
            }
        }

        for (chaincode, versions) in &other.versions {
            let merged_versions = self.versions.entry(chaincode.clone()).or_default();
            merged_versions.extend(versions.iter().cloned());
        }

        for (chaincode, approvals_by_org) in &other.approvals {
            let merged_approvals = self.approvals.entry(chaincode.clone()).or_default();
            for (org, approvals) in approvals_by_org {
                merged_approvals
                    .entry(org.clone())
                    .or_insert_with(|| approvals.clone());
            }
        }
    }

    /// Whether the record belongs to this project, because it names one of the project's CAs.
    pub fn belongs_to(&self, desired: &Desired) -> bool {
        desired
            .orgs
            .iter()
            .any(|org| !org.ca_fingerprints.is_disjoint(&self.ca_fingerprints))
    }

    /// Whether a node was last seen to run with the TLS key in the files.
    pub fn has_tls_key_of(&self, node: &DesiredNode) -> bool {
        self.has_key(
            node,
            node.tls_key_fingerprint.as_deref().unwrap_or_default(),
        )
    }

    /// Whether a node was last seen to run with the key that has this fingerprint.
    pub fn has_key(&self, node: &DesiredNode, fingerprint: &str) -> bool {
        self.key_digests
            .get(&node.key.name)
            .is_some_and(|digests| digests.contains(&digest(fingerprint.as_bytes())))
    }

    /// Whether the node `name` was last seen to run without the key that has this fingerprint.
    pub fn has_other_key(&self, name: &str, fingerprint: &str) -> bool {
        self.key_digests
            .get(name)
            .is_some_and(|digests| !digests.contains(&digest(fingerprint.as_bytes())))
    }

    /// The digest of the TLS key with which the node `name` was last seen to run.
    pub fn tls_key_digest(&self, name: &str) -> Option<&str> {
        let tls_and_signing_digests = self.key_digests.get(name)?;
        tls_and_signing_digests.split(' ').next()
    }

    /// Whether any entry of [`Self::value_digests`] has this digest.
    pub fn has_digest(&self, digest: &str) -> bool {
        self.value_digests
            .values()
            .flatten()
            .any(|recorded_digest| recorded_digest == digest)
    }

    /// Compares the running and wanted digests of the value `key`, and updates its entry in
    /// this record. Returns why they differ, or `None` if they are equal. `old_record` is that in
    /// the cluster. A digest is `None` if the value does not exist.
    pub fn compare_and_record(
        &mut self,
        old_record: Option<&Record>,
        key: String,
        running_digest: Option<&str>,
        wanted_digest: Option<&str>,
    ) -> Option<DifferenceOrigin> {
        if running_digest == wanted_digest {
            if let Some(digest) = running_digest {
                self.value_digests.insert(key, vec![digest.to_owned()]);
            }
            return None;
        }

        let running_digest = running_digest.unwrap_or(ABSENT_DIGEST);
        let wanted_digest = wanted_digest.unwrap_or(ABSENT_DIGEST);
        // Without a record, the old value is unknown. If the record lacks the key, it was absent.
        let recorded_digests = match old_record {
            None => Vec::new(),
            Some(old_record) => old_record
                .value_digests
                .get(&key)
                .cloned()
                .unwrap_or(vec![ABSENT_DIGEST.to_owned()]),
        };

        let is_recorded = |digest| recorded_digests.iter().any(|entry| entry == digest);
        let origin = if is_recorded(running_digest) {
            DifferenceOrigin::FilesChanged
        } else if recorded_digests.is_empty() {
            DifferenceOrigin::Unknown
        } else if is_recorded(wanted_digest) {
            DifferenceOrigin::ChannelChanged
        } else {
            DifferenceOrigin::BothChanged
        };

        if origin == DifferenceOrigin::ChannelChanged {
            // fabkube keeps somebody else's change, so no change of its own is pending.
            self.value_digests.insert(key, recorded_digests);
        } else {
            self.record_pending_change(key, Some(running_digest), Some(wanted_digest));
        }
        Some(origin)
    }

    /// Records both the running and the wanted digest of the value `key` as fabkube's own. A
    /// run can be killed before or after the change, and the files can then be reverted.
    pub fn record_pending_change(
        &mut self,
        key: String,
        running_digest: Option<&str>,
        wanted_digest: Option<&str>,
    ) {
        let digests = [running_digest, wanted_digest]
            .map(|digest| digest.unwrap_or(ABSENT_DIGEST).to_owned());
        self.value_digests.insert(key, digests.into());
    }

    /// Removes `running_digest` from the entry `key`, because somebody else has set that value.
    pub fn forget_digest(&mut self, key: &str, running_digest: Option<&str>) {
        if let Some(recorded_digests) = self.value_digests.get_mut(key) {
            recorded_digests.retain(|digest| digest != running_digest.unwrap_or(ABSENT_DIGEST));
        }
    }

    /// Copies the entry `key` from `old_record`, that in the cluster, for a value that cannot be
    /// observed now. Without such a record, the value's origin becomes unknown.
    pub fn copy_value_from(&mut self, old_record: Option<&Record>, key: String) {
        let Some(old_record) = old_record else {
            self.mark_origin_unknown(key);
            return;
        };
        match old_record.value_digests.get(&key) {
            Some(digests) => self.value_digests.insert(key, digests.clone()),
            None => self.value_digests.remove(&key),
        };
    }

    /// Records that it is unknown who has set the value `key`.
    pub fn mark_origin_unknown(&mut self, key: String) {
        self.value_digests.insert(key, Vec::new());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The origin of the last of several comparisons, each of a running and a wanted value.
    fn origin(history: &[(&str, &str)]) -> Option<DifferenceOrigin> {
        let mut before = None;
        let mut origin = None;
        for (running, wanted) in history {
            let [running, wanted] =
                [running, wanted].map(|digest| Some(*digest).filter(|digest| !digest.is_empty()));
            let mut record = Record::default();
            origin = record.compare_and_record(before.as_ref(), "key".into(), running, wanted);
            before = Some(record);
        }
        origin
    }

    #[test]
    fn the_record_shows_who_has_changed_a_value() {
        assert_eq!(
            origin(&[("a", "a"), ("a", "b")]),
            Some(DifferenceOrigin::FilesChanged)
        );
        assert_eq!(
            origin(&[("a", "a"), ("b", "a")]),
            Some(DifferenceOrigin::ChannelChanged)
        );
        assert_eq!(
            origin(&[("", ""), ("b", "")]),
            Some(DifferenceOrigin::ChannelChanged)
        );
        assert_eq!(
            origin(&[("a", "a"), ("b", "c")]),
            Some(DifferenceOrigin::BothChanged)
        );
        assert_eq!(origin(&[("a", "a"), ("b", "b")]), None);
    }

    #[test]
    fn without_a_record_the_origin_is_unknown() {
        assert_eq!(origin(&[("", "a")]), Some(DifferenceOrigin::Unknown));
        assert_eq!(origin(&[("a", "b")]), Some(DifferenceOrigin::Unknown));
    }

    #[test]
    fn the_change_of_a_killed_run_can_be_reverted() {
        let history = [("a", "a"), ("a", "b"), ("b", "a")];
        assert_eq!(origin(&history), Some(DifferenceOrigin::FilesChanged));
    }
}
