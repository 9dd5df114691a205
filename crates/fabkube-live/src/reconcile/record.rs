//! What was last applied to a channel. With it, a plan tells changes of the files from changes that
//! somebody else made. It is kept in the cluster, and contains no secrets.

use fabkube_generate::channel::{Edit, RunningConfig, WantedConfig};
use fabkube_generate::desired::{Desired, DesiredNode, DesiredOrg, PlanFacts, digest};
use fabric_proto::configtx::ConfigSignature;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The digest of a value that does not exist.
const ABSENT: &str = "none";

/// The record of one channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Record {
    pub channel: String,
    /// Whether other companies are in the channel.
    pub is_shared: bool,
    /// The oldest version that a node has last reported.
    pub fabric_version: Option<String>,
    /// It grows with each write. If several namespaces have a record, the highest counts.
    pub revision: u64,
    /// Fingerprints of the keys of the project's CAs. They identify the volumes of a network whose
    /// Secrets were deleted.
    pub authorities: BTreeSet<String>,
    /// The namespaces in which the network may have objects.
    pub namespaces: BTreeSet<String>,
    /// The names of all nodes that the network has had. Their volumes outlive them.
    pub nodes: BTreeSet<String>,
    /// For each setting and each chaincode, the digests that are not somebody else's change: one
    /// after a change, two during it (the old one first), and none if its origin is unknown. Without
    /// an entry, it did not exist.
    pub values: BTreeMap<String, Vec<String>>,
    /// The versions that each chaincode has had, by its name.
    pub versions: BTreeMap<String, BTreeSet<String>>,
    /// The names of the orderers that have taken part in the consensus. If one of them lacks the
    /// channel, it has lost its volume.
    pub orderers: BTreeSet<String>,
    /// The names of the peers whose CouchDB has the state of the channel.
    pub peers: BTreeSet<String>,
    /// The digests of the TLS key and the signing key with which each node was last seen to run,
    /// by its name.
    pub keys: BTreeMap<String, String>,
    /// The certificates that each org has revoked, by its MSP ID. Older files may not even be able
    /// to read the channel.
    pub revoked: BTreeMap<String, BTreeSet<String>>,
    /// The public key for backups. Once it is set, it changes only with consent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backup_key: Option<String>,
    /// The CAs that the network has replaced, by the fingerprints of their keys. The Secrets show
    /// that too, but older manifests can overwrite them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub former_cas: BTreeMap<String, Retirement>,
    /// For each follower, the height of the channel when it had joined. In a busy channel,
    /// followers never have the newest block.
    pub goals: BTreeMap<String, u64>,
    /// The addresses of the orderers in the running configuration.
    pub endpoints: BTreeSet<String>,
    /// The UIDs of the peers' pods that were running when the channel lost one of these addresses.
    pub stale_gateways: BTreeSet<String>,
    /// Set while the consensus type changes.
    pub migration: Option<Migration>,
}

/// How far a network has left a CA behind. It never goes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Retirement {
    /// It is still trusted, but nodes get the keys from its successor.
    Unused,
    Dropped,
}

impl Retirement {
    /// That of a CA in the files. `None` if the org uses it, or has never had it.
    pub fn of(ca: &str, org: &DesiredOrg) -> Option<Self> {
        if !org.has_left(ca) {
            None
        } else if org.authorities.contains(ca) {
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
    /// Of the configuration that the update changes.
    pub sequence: u64,
    /// See [`super::RunLimits::checksum`].
    pub checksum: String,
    pub edit: Edit,
    pub msp_id: String,
    /// The fields of a `ConfigSignature`, in hex.
    pub header: String,
    pub signature: String,
}

impl PublishedSignature {
    /// As orderers take it. Fields that are not hex are empty, which makes it invalid.
    pub fn decoded(&self) -> ConfigSignature {
        ConfigSignature {
            signature_header: hex::decode(&self.header).unwrap_or_default(),
            signature: hex::decode(&self.signature).unwrap_or_default(),
        }
    }

    /// Whether an administrator of its org has signed its edit of this configuration. Anyone who
    /// can edit ConfigMaps can publish a signature, and so ask other agents to sign.
    pub fn is_genuine(&self, current: &RunningConfig, wanted: &WantedConfig) -> bool {
        current.signer(wanted, &self.edit, &self.decoded()).as_ref() == Some(&self.msp_id)
    }
}

/// Why a value in a channel differs from the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DifferenceOrigin {
    /// The files have changed, or they add a value that has no record.
    Files,
    /// Only the channel has changed.
    Channel,
    /// Both have changed.
    Both,
    /// The record does not have this value.
    Unknown,
}

fn tls_digest(node: &DesiredNode) -> String {
    digest(node.tls_key.as_deref().unwrap_or_default().as_bytes())
}

/// A value of [`Record::keys`]. It has both keys, because one in an HSM changes without the TLS key.
pub(super) fn key_digest(node: &DesiredNode, facts: &PlanFacts) -> String {
    let signing = digest(facts.signing_key_of(node).as_bytes());
    format!("{} {signing}", tls_digest(node))
}

impl Record {
    /// Adds what only another record knows. The orderers' operator cannot see chaincodes.
    pub fn complete(&mut self, other: &Record) {
        for (key, known) in &mut self.values {
            if known.is_empty() {
                known.extend(other.values.get(key).into_iter().flatten().cloned());
            }
        }
        for (name, versions) in &other.versions {
            let known = self.versions.entry(name.clone()).or_default();
            known.extend(versions.iter().cloned());
        }
    }

    /// Whether it names one of this project's CAs.
    pub fn is_of(&self, desired: &Desired) -> bool {
        desired
            .orgs
            .iter()
            .any(|org| !org.authorities.is_disjoint(&self.authorities))
    }

    /// Whether a node was last seen to run with the TLS key in the files.
    pub fn has_tls_key_of(&self, node: &DesiredNode) -> bool {
        self.has_key(node, node.tls_key.as_deref().unwrap_or_default())
    }

    /// Whether a node was last seen to run with the key that has this fingerprint.
    pub fn has_key(&self, node: &DesiredNode, fingerprint: &str) -> bool {
        let known = self.keys.get(&node.key.name);
        known.is_some_and(|known| known.contains(&digest(fingerprint.as_bytes())))
    }

    /// Whether any value has this digest.
    pub fn has_digest(&self, digest: &str) -> bool {
        self.values.values().flatten().any(|known| known == digest)
    }

    /// Compares the digests of a value, and updates its entry. Returns `None` if they are equal.
    /// `before` is the record in the cluster.
    pub fn compare(
        &mut self,
        before: Option<&Record>,
        key: String,
        running: Option<&str>,
        wanted: Option<&str>,
    ) -> Option<DifferenceOrigin> {
        if running == wanted {
            self.values
                .extend(running.map(|digest| (key, vec![digest.to_owned()])));
            return None;
        }

        let running = running.unwrap_or(ABSENT);
        let wanted = wanted.unwrap_or(ABSENT);
        let known = match before {
            None => Vec::new(),
            Some(before) => before
                .values
                .get(&key)
                .cloned()
                .unwrap_or(vec![ABSENT.to_owned()]),
        };
        let has = |digest| known.iter().any(|other| other == digest);
        let origin = match (has(running), has(wanted)) {
            (true, _) => DifferenceOrigin::Files,
            _ if known.is_empty() && running == ABSENT => DifferenceOrigin::Files,
            _ if known.is_empty() => DifferenceOrigin::Unknown,
            (false, true) => DifferenceOrigin::Channel,
            (false, false) => DifferenceOrigin::Both,
        };
        if origin == DifferenceOrigin::Channel {
            self.values.insert(key, known);
        } else {
            self.announce(key, Some(running), Some(wanted));
        }
        Some(origin)
    }

    /// Accepts both sides of a change: a run can be killed before or after it, and the files can
    /// then be reverted.
    pub fn announce(&mut self, key: String, running: Option<&str>, wanted: Option<&str>) {
        let both = [running, wanted].map(|digest| digest.unwrap_or(ABSENT).to_owned());
        self.values.insert(key, both.into());
    }

    /// Notes that somebody else has set the running value.
    pub fn disown(&mut self, key: &str, running: Option<&str>) {
        if let Some(known) = self.values.get_mut(key) {
            known.retain(|digest| digest != running.unwrap_or(ABSENT));
        }
    }

    /// Keeps the entry of a value that cannot be seen now.
    pub fn keep(&mut self, before: Option<&Record>, key: String) {
        match before.map(|record| record.values.get(&key)) {
            None => self.values.insert(key, Vec::new()),
            Some(Some(known)) => self.values.insert(key, known.clone()),
            Some(None) => self.values.remove(&key),
        };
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
            origin = record.compare(before.as_ref(), "key".into(), running, wanted);
            before = Some(record);
        }
        origin
    }

    #[test]
    fn the_record_shows_who_has_changed_a_value() {
        assert_eq!(
            origin(&[("a", "a"), ("a", "b")]),
            Some(DifferenceOrigin::Files)
        );
        assert_eq!(
            origin(&[("a", "a"), ("b", "a")]),
            Some(DifferenceOrigin::Channel)
        );
        assert_eq!(
            origin(&[("", ""), ("b", "")]),
            Some(DifferenceOrigin::Channel)
        );
        assert_eq!(
            origin(&[("a", "a"), ("b", "c")]),
            Some(DifferenceOrigin::Both)
        );
        assert_eq!(origin(&[("a", "a"), ("b", "b")]), None);
    }

    #[test]
    fn without_a_record_only_additions_are_safe() {
        assert_eq!(origin(&[("", "a")]), Some(DifferenceOrigin::Files));
        assert_eq!(origin(&[("a", "b")]), Some(DifferenceOrigin::Unknown));
    }

    #[test]
    fn the_change_of_a_killed_run_can_be_reverted() {
        let history = [("a", "a"), ("a", "b"), ("b", "a")];
        assert_eq!(origin(&history), Some(DifferenceOrigin::Files));
    }
}
