//! `fabkube.lock`: public data about generated keys and blocks, which users commit to git. It
//! contains fingerprints and no secrets. `crypto` and `channel` compare it with the stores.

mod blocks;
mod databases;
mod holders;
mod merge;
mod removed_orderers;
mod users;

pub use blocks::ChannelLock;
pub use databases::DatabaseEngine;
pub use holders::{CertificateLock, HolderLock};
pub use removed_orderers::RemovedOrderers;
pub use users::{UserCertificate, UserCertificates};

use crate::choices::Role;
use fabkube_diagnostics::{
    Code, Place, Problem, Problems, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_fs::{Dir, FileMode, UserPath};
use fabkube_yaml::{Dialect, Rules};
use merge::Merge;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Whether the existing lock file is used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LockPolicy {
    /// The lock file is used, and a merge conflict in it is an error.
    #[default]
    RejectConflicts,
    /// The lock file is used, and its merge conflicts are resolved where possible.
    ResolveConflicts,
    /// A new network starts (`--new-network`), and the lock file is replaced.
    Replace,
}

/// The content of `fabkube.lock`: public data about the keys, blocks, ports and nodes of one
/// network.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Lock {
    /// Whether this value was merged from a file that still has its merge conflicts on disk.
    #[serde(skip)]
    pub has_conflicts_on_disk: bool,
    /// `network.name` at the last render; empty if that render has not recorded it.
    #[serde(rename = "network", skip_serializing_if = "String::is_empty")]
    pub network_name: String,
    /// The namespaces that were last rendered with `namespaces.create: false`.
    #[serde(
        rename = "sharedNamespaces",
        skip_serializing_if = "BTreeSet::is_empty"
    )]
    pub shared_namespaces: BTreeSet<String>,
    /// The YAML files and templates that the project had at its last render, relative to its
    /// folder.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub files: BTreeSet<String>,
    /// The kinds of all objects that the user's templates have ever added, as `API_VERSION/KIND`.
    /// `apply` and `destroy` look for leftovers of these kinds, but only to name them.
    #[serde(rename = "ownKinds", skip_serializing_if = "BTreeSet::is_empty")]
    pub user_kinds: BTreeSet<String>,
    /// The key fingerprints of each org, by its folder in `crypto-config`:
    /// `peerOrganizations/org1.example.com`.
    pub orgs: BTreeMap<String, OrgLock>,
    /// The unfinished CA replacements, by the org's folder in `crypto-config`. The running network
    /// still has a CA of these orgs that the files have replaced.
    #[serde(rename = "replacing", skip_serializing_if = "BTreeMap::is_empty")]
    pub ca_rotations: Replacements,
    /// The fingerprint of each channel's genesis block, by channel name.
    pub channels: BTreeMap<String, ChannelLock>,
    /// The names in `channels` that the files no longer have. `render` reports a removal only when
    /// it first records it here.
    #[serde(rename = "removedChannels", skip_serializing_if = "BTreeSet::is_empty")]
    pub removed_channels: BTreeSet<String>,
    /// The project's own channels that are not in `channels`, so that `render` notices a removal.
    #[serde(
        rename = "channelsWithoutBlocks",
        skip_serializing_if = "BTreeSet::is_empty"
    )]
    pub channels_without_blocks: BTreeSet<String>,
    /// The names of the chaincodes that are not in `chaincodes`, by the org's folder in
    /// `crypto-config`, so that `render` notices a removal.
    #[serde(
        rename = "chaincodesWithoutServers",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub chaincodes_without_servers: BTreeMap<String, BTreeSet<String>>,
    /// The channels whose genesis blocks other companies have sent, by name.
    #[serde(
        rename = "importedChannels",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub imported_channels: BTreeMap<String, ImportedChannel>,
    /// The fingerprints of the genesis blocks that `render` or `channel genesis --replace` has
    /// replaced and kept, oldest first. A running network may have started with one of them.
    #[serde(rename = "replacedBlocks", skip_serializing_if = "Vec::is_empty")]
    pub replaced_blocks: Vec<String>,
    /// Whether drafts have been rendered for several namespaces. They are then never replaced,
    /// because a Job sees only the volumes of its own namespace.
    #[serde(
        rename = "severalNamespaces",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub drafts_span_namespaces: bool,
    /// How the orderers of a channel have changed since its genesis block, by channel name, or for
    /// a replaced block by its fingerprint. Channels without such changes have no entry.
    #[serde(rename = "ordererHistory", skip_serializing_if = "BTreeMap::is_empty")]
    pub orderer_history: BTreeMap<String, OrdererStates>,
    /// The edits since each genesis block that the Job's scripts cannot make, by channel name.
    /// `render` reports an edit only when it first records it here.
    #[serde(
        rename = "editsSinceGenesis",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub edits_since_genesis: BTreeMap<String, ChannelEdits>,
    /// The state database of the project's peers in each channel, by channel name. A channel whose
    /// peers have different ones has no entry.
    #[serde(rename = "stateDatabases", skip_serializing_if = "BTreeMap::is_empty")]
    pub state_databases: BTreeMap<String, DatabaseEngine>,
    /// Orgs with rendered nodes, by namespace and short name: `fabric/org1`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deployed: DeployedOrgs,
    /// Chaincode servers, by namespace and name: `fabric/org1-cc-basic-1-0`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub chaincodes: BTreeMap<String, ServerLock>,
    /// `domain` if nodes are dialled by the host names in the user's files; empty if by their
    /// Services.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub addressing: String,
    /// The name of the current or former system channel, which no file contains.
    #[serde(rename = "systemChannel", skip_serializing_if = "String::is_empty")]
    pub system_channel: String,
    /// The profile of each channel that fabkube has named and that has no genesis block, by channel
    /// name. A new guess thus changes the lock file, and so `render` reports it.
    #[serde(rename = "guessedChannels", skip_serializing_if = "BTreeMap::is_empty")]
    pub guessed_channels: BTreeMap<String, String>,
    /// The allocated node ports, by the owner's folder in `crypto-config`, then by listener.
    #[serde(rename = "nodePorts", skip_serializing_if = "BTreeMap::is_empty")]
    pub node_ports: NodePorts,
    /// Nodes of other companies (`fabkube import`), by the org's folder in `crypto-config`, then
    /// by common name.
    #[serde(rename = "externalNodes", skip_serializing_if = "BTreeMap::is_empty")]
    pub external_nodes: BTreeMap<String, BTreeMap<String, ExternalNodeLock>>,
    /// The state databases of other companies' peers, by MSP ID, if their exports have named them.
    #[serde(
        rename = "externalDatabases",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub external_databases: BTreeMap<String, BTreeSet<DatabaseEngine>>,
}

/// The states that each orderer address has had after the genesis block: a digest for each set of
/// TLS CAs, and `removed`. Entries are only added, because old blocks never change.
pub type OrdererStates = BTreeMap<String, BTreeSet<String>>;

/// The state in [`OrdererStates`] of an address that has left its channel.
pub const REMOVED_STATE: &str = "removed";

/// For each edited part of a channel, such as `/Channel/Application Capabilities`, a digest of its
/// value in the files.
pub type ChannelEdits = BTreeMap<String, String>;

/// The unfinished CA replacement of each org that has one, by its folder in `crypto-config`.
pub type Replacements = BTreeMap<String, CaRotation>;

/// The unfinished replacement of an org's CAs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CaRotation {
    /// The fingerprints of the keys of the CAs that are being replaced.
    #[serde(rename = "former")]
    pub former_ca_keys: BTreeSet<String>,
    /// The fingerprints in `former` whose new CAs are not completely written yet.
    #[serde(rename = "unfinished", skip_serializing_if = "BTreeSet::is_empty")]
    pub unfinished_ca_keys: BTreeSet<String>,
    pub stage: RotationStage,
}

/// How far the replacement of a CA has come. The last stage, which drops the old CA, needs no
/// entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RotationStage {
    /// Channels and nodes get the new CA beside the old one.
    #[default]
    Trust,
    /// Nodes and users get their new keys.
    Switch,
}

/// A deployed chaincode server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerLock {
    /// The folder in `crypto-config` of the org that runs the server.
    #[serde(rename = "org")]
    pub org_dir: String,
    pub chaincode: String,
    pub version: String,
    /// The suffix of the server's name if the package has changed within this version; otherwise
    /// empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub revision: String,
    /// The image of its container.
    pub image: String,
    /// The ID of its package, which peers expect.
    pub package: String,
    /// Whether the package tells peers to use TLS.
    pub tls: bool,
}

impl ServerLock {
    fn is_complete(&self) -> bool {
        let required_fields = [
            &self.org_dir,
            &self.chaincode,
            &self.version,
            &self.image,
            &self.package,
        ];
        required_fields.iter().all(|text| !text.is_empty())
    }
}

/// Addresses of an external node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExternalNodeLock {
    /// `host:port`, as in channels and in its certificate.
    pub address: String,
    /// The `host:port` at which the node is really reached, if DNS cannot resolve the host in
    /// `address`.
    #[serde(rename = "at", skip_serializing_if = "Option::is_none")]
    pub real_address: Option<String>,
    /// The node's role; `None` if the folder of its org implies it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
}

/// Allocated node ports, by the folder in `crypto-config` of the node (or of the org, for a
/// gateway), then by listener. Ports of removed nodes stay reserved, so that old clients do not
/// reach another node.
pub type NodePorts = BTreeMap<String, BTreeMap<String, u16>>;

/// Deployed orgs, by namespace and short name.
pub type DeployedOrgs = BTreeMap<String, DeployedOrg>;

/// A deployed org and its nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DeployedOrg {
    /// The org's folder in `crypto-config`.
    #[serde(rename = "org")]
    pub org_dir: String,
    /// The org's short name: its `Name` in crypto-config.yaml, or the first label of its domain.
    pub name: String,
    /// The hostnames of the org's nodes, by common name. This field is not last, so that git can
    /// merge a new node with a new org.
    pub nodes: BTreeMap<String, String>,
    /// Whether the org's certificates carry roles (NodeOUs).
    #[serde(rename = "enableNodeOUs")]
    pub has_node_ous: bool,
    /// The common name of the org's CA; empty if it is `ca.<domain>`.
    #[serde(rename = "ca", skip_serializing_if = "String::is_empty")]
    pub custom_ca_name: String,
    /// The common name of the peer that starts gossip. It is in the settings of all peers, so a
    /// change restarts them.
    #[serde(rename = "bootstrap", skip_serializing_if = "String::is_empty")]
    pub bootstrap_peer: String,
}

/// Fingerprints of an org's public keys: `sha256:` and the hex SHA-256 of the DER
/// SubjectPublicKeyInfo. They do not change when a certificate is renewed with the same key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OrgLock {
    /// The org's MSP ID, recorded so that its administrator can still sign when the files no longer
    /// have the org.
    #[serde(rename = "mspId", skip_serializing_if = "String::is_empty")]
    pub msp_id: String,
    /// The fingerprint of the key of the org's signing CA.
    #[serde(rename = "ca")]
    pub ca_key: String,
    /// The fingerprint of the key of the org's TLS CA.
    #[serde(rename = "tlsca")]
    pub tlsca_key: String,
    /// The fingerprint of the signing key of the org's `Admin`.
    #[serde(rename = "admin", skip_serializing_if = "String::is_empty")]
    pub admin_key: String,
    /// The serial number of the signing certificate of each further administrator, in hex, by common
    /// name. One who has left the files stays here as long as in `users`.
    #[serde(rename = "admins", skip_serializing_if = "BTreeMap::is_empty")]
    pub admin_serials: BTreeMap<String, String>,
    /// The signing certificates of all users but `Admin`. If the network is meant to last, those
    /// that have left the files stay here until they are revoked.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub users: UserCertificates,
    /// The fingerprints of the TLS keys of the org's consenters, by common name.
    #[serde(rename = "consenters", skip_serializing_if = "BTreeMap::is_empty")]
    pub consenter_tls_keys: BTreeMap<String, String>,
    /// The fingerprints of the signing keys of the org's BFT consenters, by common name. Channels
    /// identify consenters by these keys, too.
    #[serde(rename = "signers", skip_serializing_if = "BTreeMap::is_empty")]
    pub consenter_signing_keys: BTreeMap<String, String>,
    /// The role of each node that a render has had, by common name; empty unless the org is listed
    /// under `PeerOrgs` and has had orderers. Removed nodes stay, because their volumes do.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub roles: BTreeMap<String, Role>,
    /// The keys of all nodes and users, by common name. Empty for an org whose CAs fabkube or
    /// cryptogen has generated, because fabkube then keeps and revokes old certificates itself.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub holders: BTreeMap<String, HolderLock>,
    /// The fingerprints of former keys of the org's orderers and `holders`. They are never accepted
    /// again, but genesis blocks can still name them.
    #[serde(rename = "replaced", skip_serializing_if = "Vec::is_empty")]
    pub replaced_keys: Vec<String>,
}

/// What `fabkube import` has read in the blocks of a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportedChannel {
    /// The fingerprint of the genesis block: `sha256:` and the hex SHA-256 of the block file.
    #[serde(rename = "block")]
    pub genesis_hash: String,
    /// The fingerprint of the newest imported configuration block; empty if that is the genesis
    /// block.
    #[serde(rename = "newest", skip_serializing_if = "String::is_empty")]
    pub newest_config_hash: String,
    /// The MSP IDs in the newest block. The running channel can have others.
    pub members: BTreeSet<String>,
    /// The MSP IDs of the members that may not write, according to the newest block.
    #[serde(rename = "readOnly", skip_serializing_if = "BTreeSet::is_empty")]
    pub read_only_members: BTreeSet<String>,
    /// Whether the channel's consensus is BFT.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub bft: bool,
}

/// The key of an org in the lock file: its folder in `crypto-config`, with `/` on every system.
pub fn folder_key(dir: &Path) -> String {
    fabkube_fs::to_slash_path(dir)
}

/// The lock file as the place of a problem, for problems about recorded data.
pub fn place() -> Place {
    Place::cli_option("fabkube.lock")
}

/// The comment at the top of the file.
const HEADER: &str = "# Written by fabkube: public data about the keys and blocks of this \
                      network. Commit this file to git. It keeps fabkube\n\
                      # from generating a second network in a copy of the project without keys.\n\
                      # The last line says that the file is whole.\n";

/// The last line. It reveals a truncated file, which can still be valid YAML: lost node ports would
/// change.
const END_MARKER: &str = "# The end.";

const FILE_RULES: Rules = Rules {
    help_by_unknown_key: &[(
        "*",
        "a newer fabkube may have written this key: keep it, and upgrade yours (`fabkube explain \
         upgrade-fabkube`); if somebody has edited the file, restore it from git",
    )],
    ..Rules::STRICT
};

impl Lock {
    /// Whether no org, node port, external node or imported channel is recorded. No run writes such
    /// a file.
    pub fn is_empty(&self) -> bool {
        self.orgs.is_empty()
            && self.node_ports.is_empty()
            && self.external_nodes.is_empty()
            && self.imported_channels.is_empty()
    }

    /// The entry of an imported channel, unless another genesis block has taken its place.
    pub fn current_imported_channel(&self, channel: &str) -> Option<&ImportedChannel> {
        let imported_channel = self.imported_channels.get(channel)?;
        self.channels
            .get(channel)
            .is_none_or(|channel_lock| channel_lock.block_hash == imported_channel.genesis_hash)
            .then_some(imported_channel)
    }

    /// The first recorded server of an org for one version of a chaincode, with its key in
    /// `chaincodes`. `org_dir` is the org's folder in `crypto-config`. All servers of that org and
    /// version have the same package.
    pub fn chaincode_server_entry(
        &self,
        namespace: &str,
        org_dir: &str,
        chaincode: &str,
        version: &str,
    ) -> Option<(&String, &ServerLock)> {
        let namespace_prefix = Self::deployed_key_prefix(namespace);
        self.chaincodes.iter().find(|(key, server)| {
            key.starts_with(&namespace_prefix)
                && server.org_dir == org_dir
                && server.chaincode == chaincode
                && server.version == version
        })
    }

    /// The namespace of each org with rendered nodes.
    pub fn namespaces(&self) -> impl Iterator<Item = &str> {
        self.deployed.keys().filter_map(|key| key.split('/').next())
    }

    /// The key of a chaincode server or a deployed org in the lock file: `<namespace>/<name>`.
    pub fn deployed_key(namespace: &str, name: &str) -> String {
        format!("{namespace}/{name}")
    }

    /// The start of every [`Self::deployed_key`] in a namespace.
    pub fn deployed_key_prefix(namespace: &str) -> String {
        format!("{namespace}/")
    }

    /// Loads the lock file; the result is empty if there is none, or if a new network starts.
    pub fn load(
        file: &UserPath,
        lock_policy: LockPolicy,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let mut read_problems = Problems::new();
        let read_result = Self::read(file, lock_policy, &mut read_problems);
        let read_result = read_problems.report_refusal(read_result);

        if lock_policy == LockPolicy::Replace {
            // An unreadable lock file is ignored.
            let Ok(Some(old_lock)) = read_result else {
                return Ok(Self::default());
            };
            return Ok(old_lock.into_entries_of_other_parties());
        }

        problems.append(read_problems);
        let Some(lock) = read_result? else {
            return Ok(Self::default());
        };
        problems.stop_on_errors()?;
        Ok(lock)
    }

    /// A lock with only the external nodes and imported channels, which belong to other companies.
    fn into_entries_of_other_parties(self) -> Self {
        let imported_channels = self
            .imported_channels
            .keys()
            .filter_map(|name| Some((name.clone(), self.current_imported_channel(name)?.clone())))
            .collect();
        Self {
            imported_channels,
            external_nodes: self.external_nodes,
            external_databases: self.external_databases,
            ..Self::default()
        }
    }

    /// Reads a lock file; `None` if it does not exist.
    fn read(
        file: &UserPath,
        policy: LockPolicy,
        problems: &mut Problems,
    ) -> Result<Option<Self>, Stop> {
        let Some(bytes) = fabkube_fs::named::read(file)? else {
            return Ok(None);
        };
        let text = problems.decode(file, &bytes).ok_or(Stop::Reported)?;
        let place = Place::file(file);
        let incomplete_file_problem = |reason: &str| {
            let message = format!("`fabkube.lock` is incomplete: {reason}");
            Problem::new(Code::InvalidLockFile, message).at(&place)
        };

        let is_truncated = !text.lines().any(|line| line.trim_end() == END_MARKER);
        let lock = if is_truncated {
            let reason = format!("its last line is missing (`{END_MARKER}`)");
            problems.push(incomplete_file_problem(&reason));
            Self::default()
        } else {
            Self::parse_or_merge(file, &text, policy, problems)
        };

        if lock.is_empty() && !problems.has_errors() {
            // An empty lock would count as a new project, and a second network would be generated.
            problems.push(incomplete_file_problem("it contains no org"));
        }
        let incomplete_server = lock.chaincodes.iter().find(|(key, server)| {
            let has_namespace = key.contains('/');
            !has_namespace || !server.is_complete()
        });
        if let Some((key, _)) = incomplete_server {
            let reason = format!("data of the chaincode server `{key}` is missing");
            problems.push(incomplete_file_problem(&reason));
        }

        if problems.has_errors() {
            problems.set_default_help(
                &place,
                &help_with_new_network_hint("restore the file from git"),
            );
        }
        problems.stop_on_errors()?;
        Ok(Some(lock))
    }

    fn parse_or_merge(
        file: &Path,
        text: &str,
        policy: LockPolicy,
        problems: &mut Problems,
    ) -> Self {
        let mut parse_problems = Problems::new();
        let lock = Self::parse(file, text, &mut parse_problems);

        let mut merge_problems = Problems::new();
        let may_be_badly_merged = parse_problems.has_errors() || merge::has_duplicate_ports(&lock);
        if may_be_badly_merged
            && let Some(merge) = Merge::find(text, &lock, &Place::file(file))
            && let Some(merged_lock) = merge.resolve(&mut merge_problems)
        {
            let rejects_conflicts = policy == LockPolicy::RejectConflicts;
            let is_resolvable = !merge_problems.has_errors();
            if rejects_conflicts && is_resolvable {
                let message = "`fabkube.lock` has a merge conflict";
                let help = advice!(
                    "render your folder of manifests as usual, or run {}, and commit the result; \
                     `-s`, `--frozen` and `--check` do not resolve it",
                    command::fabkube("render >/dev/null")
                );
                problems.report_at(Code::GeneratedFileConflict, &merge.place, message, help);
            } else {
                problems.append(merge_problems);
            }
            return merged_lock;
        }

        problems.append(parse_problems);
        lock
    }

    fn parse(file: &Path, text: &str, problems: &mut Problems) -> Self {
        fabkube_yaml::parse(file, text, problems)
            .map(|tree| tree.apply_merges(Dialect::Strict, problems))
            .and_then(|tree| fabkube_yaml::read(&tree, FILE_RULES, problems))
            .unwrap_or_default()
    }

    /// Writes the lock file if it has changed.
    pub fn save(&self, file: &UserPath) -> Result<(), Stop> {
        let value = fabkube_yaml::to_value(self).map_err(Stop::Internal)?;
        let text = format!("{HEADER}{}{END_MARKER}\n", fabkube_yaml::to_text(&value));
        fabkube_fs::named::write(file, text.as_bytes(), FileMode::Public)?;
        Ok(Dir::from_user_path(&file.parent_dir())?.sync_to_disk()?)
    }
}
