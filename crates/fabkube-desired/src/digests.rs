//! The digests by which the scripts of a Job tell edits of the files from changes by others.
//!
//! `render` gives them the digests of the files. Whoever has carried out these files writes the
//! same digests to the cluster: the scripts, the operator or `apply`.

use super::{Bundle, Desired, DesiredChaincode, DesiredChannel, OrgPackages, digest};
use fabkube_channel::{DesiredConfig, consenter_identities, definition_digest, definition_json};
use fabkube_network::{CreatedBy, FabricVersion, Role};
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The version of the way in which settings are hashed. Digests of another version say nothing
/// about a setting, and one `fabkube apply` replaces them.
pub const DIGEST_FORMAT: u32 = 2;

/// The subject that has [`DIGEST_FORMAT`] instead of a digest.
const FORMAT_SUBJECT: &str = "format";

/// The subject that marks a channel which may be between two versions of the files. The digests of
/// the files never contain it.
const UNFINISHED: &str = "unfinished";

/// The placeholder for the digest of a value that does not exist.
const ABSENT: &str = "none";

/// The value of a subject whose presence is all that counts.
const PRESENT: &str = "";

/// The placeholder for the package ID of an org that approves a chaincode without running it.
pub const NO_PACKAGE: &str = "";

/// The digest of each subject, such as `/Channel/Orderer BatchSize` or `chaincode assets`. As text,
/// each is a line with the digest, a space and the subject. The subjects `retired keys of …` have a
/// number instead. During a change, scripts list the digests of both sides, separated by commas.
///
/// Three kinds of subjects only help to judge the others:
/// - `value of …`: the same value in the form that scripts can read from a channel.
/// - `identity of …`: the part of a value that scripts cannot change.
/// - `version … of CHAINCODE`: it has run, so it stays when the digests are replaced.
///
/// `value of chaincode … awaited` has the sequence of a definition that waits for other companies.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Digests(BTreeMap<String, String>);

impl Digests {
    /// Computes the digests of everything about a channel that kubectl cannot change: its
    /// configuration, genesis block, members, retired keys and chaincodes.
    pub fn new(channel: &DesiredChannel, bundle: &Bundle) -> Self {
        let Bundle {
            desired,
            facts,
            payload,
        } = bundle;

        let mut digests = Self::default();
        digests.add_unhashed(FORMAT_SUBJECT.to_owned(), DIGEST_FORMAT.to_string());
        if let Some(config) = payload.configs.get(&channel.name) {
            digests.add_config(config, desired.version);
        }

        let version = format!("{}.{}", desired.version.major, desired.version.minor);
        digests.add("the version of Fabric", &version);
        let genesis_artifact = payload
            .genesis_artifacts
            .get(&channel.name)
            .map(Vec::as_slice)
            .unwrap_or_default();
        digests.add("the first block", &digest(genesis_artifact));

        if channel.created_by == CreatedBy::Transaction {
            // The transaction is regenerated from the files, so a constant serves as its identity.
            digests.add("identity of the first block", PRESENT);
        }

        digests.add_members(channel, desired);
        digests.add_retired_key_counts(channel, bundle);
        for chaincode in &channel.chaincodes {
            let packages = facts.package_ids_of(&channel.name, &chaincode.name);
            digests.add_chaincode(chaincode, packages);
            let peers = desired
                .nodes_of(channel)
                .filter(|node| node.role == Role::Peer);
            for peer in peers {
                let package_id = packages
                    .get(&peer.msp_id)
                    .map_or(NO_PACKAGE, String::as_str);
                digests.add(&package_subject(&chaincode.name, &peer.msp_id), package_id);
            }
        }
        digests
    }

    fn add_unhashed(&mut self, subject: String, value: String) {
        self.0.insert(subject, value);
    }

    /// Whether these recorded digests are from a channel with another genesis block than `files`.
    pub fn has_other_genesis_block(&self, files: &Self) -> bool {
        let has_block = |digests: &Self| {
            !digests.lacks("the first block") && digests.lacks("identity of the first block")
        };
        has_block(self)
            && has_block(files)
            && self.digest_of("the first block") != files.digest_of("the first block")
    }

    /// Adds the digests of a channel's settings, as this version of Fabric compares them.
    pub fn add_config(&mut self, config: &DesiredConfig, version: FabricVersion) {
        for (subject, value) in config.texts_by_subject() {
            self.add(&subject, &value);
        }

        let features = version.features();
        let identifies_consenters_by_key = features.raft_matches_by_public_key
            && (!fabkube_channel::is_bft(config.root_group())
                || features.bft_matches_by_public_key);
        if identifies_consenters_by_key {
            for (subject, value) in consenter_identities(config.root_group(), config.known_values())
            {
                self.add(&format!("identity of {subject}"), &value);
            }
        }
    }

    fn add_members(&mut self, channel: &DesiredChannel, desired: &Desired) {
        // Record only the peers' orgs, because the Job's scripts can join more peers of an org.
        let peer_msp_ids: BTreeSet<_> = desired
            .nodes_of(channel)
            .filter(|node| node.role == Role::Peer)
            .map(|peer| &peer.msp_id)
            .collect();
        let orderer_names: BTreeSet<_> = desired
            .orderers_of(channel)
            .map(|orderer| &orderer.common_name)
            .collect();
        let members: BTreeSet<_> = peer_msp_ids.union(&orderer_names).collect();

        self.add("the members", &serde_json::json!(members).to_string());
        // An "identity" digest covers what the scripts cannot change: here, the orderers.
        self.add(
            "identity of the members",
            &serde_json::json!(orderer_names).to_string(),
        );

        for msp_id in peer_msp_ids.difference(&orderer_names) {
            self.add(&format!("peers of {msp_id}"), PRESENT);
        }
    }

    fn add_retired_key_counts(&mut self, channel: &DesiredChannel, bundle: &Bundle) {
        let Bundle { desired, facts, .. } = bundle;
        let org_names: BTreeSet<_> = desired.nodes_of(channel).map(|node| &node.org).collect();
        for org in desired
            .orgs
            .iter()
            .filter(|org| org_names.contains(&org.name))
        {
            let retired_ca_revocations = org.retired_cas.values().flat_map(|ca| &ca.revoked);
            let revocations: BTreeSet<_> = retired_ca_revocations
                .chain(facts.revocations_of(org))
                .collect();
            let retired_count = revocations.len() + org.retired_cas.len();
            let subject = sanitize_subject(&format!("retired keys of {}", org.msp_id));
            // The count only grows. It stays unhashed, so that the Job's scripts can recognize
            // outdated project files by their lower count.
            self.add_unhashed(subject, retired_count.to_string());
        }
    }

    /// Computes digests from a text that identifies the value of each subject, by subject. `None`
    /// stands for a value that does not exist.
    pub fn from_subjects(subjects: &BTreeMap<String, Option<String>>) -> Self {
        Self(
            subjects
                .iter()
                .map(|(subject, value)| {
                    (
                        sanitize_subject(subject),
                        digest_or_absent(value.as_deref()),
                    )
                })
                .collect(),
        )
    }

    fn add_chaincode(&mut self, chaincode: &DesiredChaincode, packages: &OrgPackages) {
        const VERSION_HAS_RUN: &str = "ran";

        let DesiredChaincode {
            name, definition, ..
        } = chaincode;
        let subject = format!("chaincode {name}");
        self.add(&subject, &definition_digest(definition));
        let packages_and_sequence = serde_json::json!([packages, definition.sequence]);
        self.add(
            &format!("{subject} (packages or sequence)"),
            &packages_and_sequence.to_string(),
        );

        let value = definition_json(definition, chaincode.lifecycle);
        self.add(&script_value_subject(&subject), &value.to_string());
        self.add_unhashed(
            version_subject(name, &definition.version),
            VERSION_HAS_RUN.to_owned(),
        );

        let collections = definition
            .collections
            .iter()
            .flat_map(|package| &package.config)
            .filter_map(|config| config.static_collection_config.as_ref());
        for collection in collections {
            let content = hex::encode(prost::Message::encode_to_vec(collection));
            self.add(
                &format!("{subject} collection {}", collection.name),
                &content,
            );
        }
    }

    fn add(&mut self, subject: &str, value: &str) {
        self.0
            .insert(sanitize_subject(subject), digest(value.as_bytes()));
    }

    /// Parses the text form of digests. Skips lines that have no space.
    pub fn parse(text: &str) -> Self {
        Self(
            text.lines()
                .filter_map(|line| line.split_once(' '))
                .map(|(digest, subject)| (subject.into(), digest.into()))
                .collect(),
        )
    }

    pub fn subjects(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether these digests describe the channel's configuration at all.
    pub fn has_settings(&self) -> bool {
        self.0.keys().any(|subject| subject.starts_with('/'))
    }

    /// Whether a subject has the digest of `value`, possibly as one of several. With `None`,
    /// whether the subject is absent.
    pub fn has_value(&self, subject: &str, value: Option<&str>) -> bool {
        self.digest_of(subject)
            .split(',')
            .any(|recorded_digest| recorded_digest == digest_or_absent(value))
    }

    /// Whether a subject is absent, at least on one side of a change.
    pub fn lacks(&self, subject: &str) -> bool {
        self.has_value(subject, None)
    }

    /// The digest of a subject, or `none` if the subject does not exist.
    pub fn digest_of(&self, subject: &str) -> &str {
        self.0
            .get(&sanitize_subject(subject))
            .map_or(ABSENT, String::as_str)
    }

    /// Whether the scripts of a Job may have changed a subject since the loop last finished.
    pub fn is_editable_by_job(&self, subject: &str) -> bool {
        !self.is_unfinished()
            && !self.has_other_format()
            && self
                .0
                .contains_key(&sanitize_subject(&script_value_subject(subject)))
    }

    /// Whether [`Self::with_unfinished_mark`] has marked these digests: the channel may be between
    /// two versions of the files.
    pub fn is_unfinished(&self) -> bool {
        self.0.contains_key(UNFINISHED)
    }

    /// Whether the settings were hashed in another [`DIGEST_FORMAT`]. The scripts of a Job then
    /// accept no files.
    fn has_other_format(&self) -> bool {
        self.has_settings() && self.digest_of(FORMAT_SUBJECT).parse() != Ok(DIGEST_FORMAT)
    }

    /// Whether these digests record that a version of a chaincode has run.
    pub fn has_version(&self, chaincode: &str, version: &str) -> bool {
        self.0.contains_key(&version_subject(chaincode, version))
    }

    /// The name of a chaincode for each version that has run.
    pub fn deployed_chaincodes(&self) -> impl Iterator<Item = &str> {
        self.0
            .keys()
            .filter_map(|subject| subject.strip_prefix("version ")?.rsplit(' ').next())
    }

    /// Whether these digests record the package with this ID for an org's approval of a chaincode.
    pub fn has_package(&self, chaincode: &str, msp_id: &str, package_id: &str) -> bool {
        self.has_value(&package_subject(chaincode, msp_id), Some(package_id))
    }

    /// Whether these files have let the peers of an org join the channel.
    pub fn has_peers_of(&self, msp_id: &str) -> bool {
        self.has_value(&format!("peers of {msp_id}"), Some(PRESENT))
    }

    /// Whether files in which an org approves a chaincode have been carried out.
    pub fn has_approval(&self, chaincode: &str, msp_id: &str) -> bool {
        !self.lacks(&package_subject(chaincode, msp_id))
    }

    /// A copy of these digests that also has the chaincode versions recorded in `earlier`.
    pub fn with_chaincode_versions_from(&self, earlier: Option<&Self>) -> Self {
        let mut merged = earlier.cloned().unwrap_or_default();
        merged
            .0
            .retain(|subject, _| subject.starts_with("version "));
        merged.0.extend(self.0.clone());
        merged
    }

    /// Notes that the files' definition of a chaincode is approved, and only waits for other
    /// companies to be committed with this sequence. Until then, the version and the packages in
    /// `stored` keep running.
    pub fn note_awaited_commit(&mut self, definition: &Definition, stored: Option<&Self>) {
        let Definition { name, version, .. } = definition;
        if !stored.is_some_and(|stored| stored.has_version(name, version)) {
            self.0.remove(&version_subject(name, version));
        }

        let any_package = package_subject(name, "");
        for (subject, old_digests) in stored.iter().flat_map(|stored| &stored.0) {
            if subject.starts_with(&any_package)
                && let Some(digests) = self.0.get_mut(subject)
            {
                let both_sides: BTreeSet<_> =
                    old_digests.split(',').chain([digests.as_str()]).collect();
                *digests = both_sides.into_iter().collect::<Vec<_>>().join(",");
            }
        }

        self.add_unhashed(awaited_subject(name), definition.sequence.to_string());
    }

    /// The sequence that [`Self::note_awaited_commit`] has noted for a chaincode, if any.
    pub fn awaited_sequence(&self, chaincode: &str) -> Option<i64> {
        self.0.get(&awaited_subject(chaincode))?.parse().ok()
    }

    /// A copy of these digests with the mark of an unfinished change, so that the scripts of a Job
    /// accept no files.
    pub fn with_unfinished_mark(&self) -> Self {
        let mut marked = self.clone();
        marked.add(UNFINISHED, PRESENT);
        marked
    }
}

fn awaited_subject(chaincode: &str) -> String {
    sanitize_subject(&format!("value of chaincode {chaincode} awaited"))
}

impl fmt::Display for Digests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (subject, digest) in &self.0 {
            writeln!(f, "{digest} {subject}")?;
        }
        Ok(())
    }
}

/// The subject for the same value in the form that scripts can read from a channel.
fn script_value_subject(subject: &str) -> String {
    format!("value of {subject}")
}

/// The subject which says that a version of a chaincode has run.
pub fn version_subject(chaincode: &str, version: &str) -> String {
    sanitize_subject(&format!("version {version} of {chaincode}"))
}

/// The subject with the ID of the package that an org approves for a chaincode.
fn package_subject(chaincode: &str, msp_id: &str) -> String {
    sanitize_subject(&format!(
        "value of chaincode {chaincode} package of {msp_id}"
    ))
}

/// A subject in the form that digests use: line breaks and special characters become `?`.
pub fn sanitize_subject(subject: &str) -> String {
    subject.replace(
        |c: char| !c.is_ascii_alphanumeric() && !" /.:_-()".contains(c),
        "?",
    )
}

/// The digest of a value, or [`ABSENT`] for `None`.
fn digest_or_absent(value: Option<&str>) -> String {
    value.map_or(ABSENT.to_owned(), |value| digest(value.as_bytes()))
}
