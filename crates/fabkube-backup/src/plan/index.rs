//! The list of a backup's content. It is written last, so a backup without it is incomplete.

use super::KeyedHash;
use super::series::{Summary, VolumeIds};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use fabkube_channel::OrdererType;
use fabkube_crypto::BackupKey;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_reconcile::record::Record;
use fabkube_reconcile::{Observed, PlanInput, RunScope};
use indicatif::HumanBytes;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io::{self, Read};
use time::OffsetDateTime;

/// The version of the index format. Raise it for a change that another fabkube would misread.
const CURRENT_FORMAT: u32 = 4;

/// The fields of an [`IndexFile`] that its HMAC covers, in this order.
const AUTHENTICATED_FIELDS: [&str; 6] = ["format", "name", "index", "pool", "parts", "summary"];

/// The table of contents of a backup: its network, channels, records and volumes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupIndex {
    /// The name of the backup, which is also the name of its folder.
    #[serde(skip)]
    pub name: String,
    /// The pool that has the backup's parts.
    #[serde(skip)]
    pub pool: KeyedHash,
    /// The IDs of all parts that the backup needs, including those of its lists.
    #[serde(skip)]
    pub parts: BTreeSet<KeyedHash>,
    /// The size in bytes of each part's file, in the order of `parts`.
    #[serde(skip)]
    pub file_sizes: Vec<u64>,
    /// The volumes from which the backup was made, which decide its series.
    #[serde(skip)]
    pub volume_ids: VolumeIds,
    /// The name of the network that was saved.
    pub network: String,
    /// When the backup began, in seconds since 1970.
    pub created: i64,
    /// Fingerprints of the keys of each org's CAs, by
    /// [`fabkube_desired::DesiredOrg::name`].
    #[serde(rename = "authorities")]
    pub ca_fingerprints_by_org: BTreeMap<String, BTreeSet<String>>,
    /// The data hash of each channel's genesis block, in hex, by channel name.
    #[serde(rename = "blocks")]
    pub genesis_hashes: BTreeMap<String, String>,
    /// The names of the orderers that may get a channel's Raft log in a restore, by channel name.
    #[serde(rename = "logUsers")]
    pub raft_consenters: BTreeMap<String, BTreeSet<String>>,
    /// The version of Fabric that the nodes ran.
    pub fabric_version: String,
    /// The saved channels, by name. A channel is missing if its configuration could not be read.
    pub channels: BTreeMap<String, SavedChannel>,
    /// The height of each channel, by name, which the CronJob also knows without an administrator.
    pub heights: BTreeMap<String, u64>,
    /// The records that the channels had at the time of the backup.
    pub records: Vec<Record>,
    /// The digests that the channels had, which are the only record of a Job's work.
    #[serde(default)]
    pub digests: Vec<SavedDigests>,
    pub volumes: Vec<SavedVolume>,
    /// The reasons why the backup is marked. Empty if it is whole.
    #[serde(default)]
    pub flaws: Vec<Flaw>,
    /// The UIDs of the volume claims in the saved namespaces, which no copy of the network has.
    pub claim_uids: BTreeSet<String>,
}

/// The digests that one namespace had for a channel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedDigests {
    pub(super) channel: String,
    pub(super) namespace: String,
    pub(super) text: String,
}

/// A node for which a backup cannot be relied on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flaw {
    /// The name of the node's StatefulSet.
    pub node: String,
    pub kind: FlawKind,
}

/// What went wrong with a node during a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum FlawKind {
    /// The backup lacks the node's volumes.
    Skipped,
    /// The node did not work again after its volumes were saved, so they may be damaged.
    #[serde(rename = "notBack")]
    FailedToRecover,
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            FlawKind::Skipped => write!(f, "`{}` was skipped", self.node),
            FlawKind::FailedToRecover => {
                write!(f, "`{}` did not come back after its copy", self.node)
            }
        }
    }
}

/// The height, consensus type and consenters that a channel had at the saved orderer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedChannel {
    /// The number of blocks in the channel.
    pub height: u64,
    /// The consensus type, as in `OrdererType` of configtx.yaml.
    pub consensus: OrdererType,
    /// The fingerprints of the consenters' TLS keys.
    pub consenters: Vec<String>,
}

/// One volume in a backup. The default is an empty one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedVolume {
    /// The pod that had the volume, as [`fabkube_desired::DesiredWorkload::backup_owner`]
    /// identifies it.
    pub owner: String,
    /// The name of the volume's claim template: `data` or `couchdb`.
    pub name: String,
    #[serde(flatten)]
    pub content: VolumeContent,
}

/// Where the pool has the files of a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeContent {
    /// The sum of the files' sizes, in bytes.
    pub size: u64,
    /// The parts of the text that has a line for each [`super::Entry`].
    #[serde(rename = "list")]
    pub file_list_parts: Vec<KeyedHash>,
}

/// The stored form of a [`BackupIndex`]: encrypted, and authenticated with an HMAC.
#[derive(Serialize, Deserialize)]
pub struct IndexFile {
    format: u32,
    /// The public key for which the backup is encrypted. It only explains a refusal.
    #[serde(rename = "key")]
    recipient: String,
    /// The name of the backup. Otherwise, the store could pass off an old one as a new one.
    name: String,
    /// The HMAC of [`AUTHENTICATED_FIELDS`].
    #[serde(rename = "checksum")]
    hmac: String,
    /// The JSON of the [`BackupIndex`], encrypted, in base64.
    #[serde(rename = "index")]
    encrypted_index: String,
    /// The value of [`BackupIndex::pool`].
    pub pool: KeyedHash,
    /// The value of [`BackupIndex::parts`]. It is not encrypted, because the CronJob needs it to
    /// free the other parts.
    pub parts: BTreeSet<KeyedHash>,
    /// The other facts that the CronJob needs.
    pub(crate) summary: Summary,
    /// What the HMAC must cover. It is taken from the file, because the types above may have gained
    /// fields since the backup was made.
    #[serde(skip)]
    authenticated_bytes: Vec<u8>,
}

/// The JSON array of an index file's [`AUTHENTICATED_FIELDS`].
fn authenticated_bytes(file: &Value) -> Vec<u8> {
    // JSON values can always be serialized.
    serde_json::to_vec(&AUTHENTICATED_FIELDS.map(|field| &file[field])).unwrap_or_default()
}

impl IndexFile {
    /// Parses the index file of the backup `name`, without authenticating it. Fails if `bytes` are
    /// not an index file, or have an unknown format.
    pub fn parse(name: &str, bytes: &[u8]) -> Result<Self, Problem> {
        #[derive(Deserialize)]
        struct Header {
            format: u32,
        }

        let damaged = |_| BackupIndex::unusable_problem(name, "has a damaged index");
        let json: Value = serde_json::from_slice(bytes).map_err(damaged)?;
        let Header { format } = Header::deserialize(&json).map_err(damaged)?;
        if format != CURRENT_FORMAT {
            let reason =
                format!("has format {format}, but this fabkube reads only format {CURRENT_FORMAT}");
            return Err(BackupIndex::unusable_problem(name, &reason)
                .help("to restore it, use the version of fabkube that has saved it"));
        }
        Ok(Self {
            authenticated_bytes: authenticated_bytes(&json),
            ..Self::deserialize(&json).map_err(damaged)?
        })
    }

    /// Whether the file claims to be written with `key`, which is not authenticated.
    pub(crate) fn is_encrypted_for(&self, key: &BackupKey) -> bool {
        key.recipient() == self.recipient
    }

    /// Checks that a holder of `key` has written this file for the backup `name`. Fails otherwise,
    /// or if `key` is `None`.
    pub fn authenticate(&self, name: &str, key: Option<&BackupKey>) -> Result<(), Problem> {
        let Some(key) = key.filter(|key| self.is_encrypted_for(key)) else {
            let problem =
                BackupIndex::unusable_problem(name, "is not encrypted for the key of this project");
            return Err(problem.help(
                "if it is a backup of this network, use the `crypto-config` of that time, with \
                 its `backup.key` and `backup.pub`",
            ));
        };

        if !key.verify_tag(&self.authenticated_bytes, &self.hmac) {
            return Err(BackupIndex::unusable_problem(
                name,
                "has a damaged or forged index",
            ));
        }
        if self.name != name {
            let problem =
                BackupIndex::unusable_problem(name, &format!("was saved as `{}`", self.name));
            return Err(problem.help("if you have renamed it, give it its old name again"));
        }
        Ok(())
    }

    /// Authenticates the file, and only then decrypts the index. Fails if the key or the name is
    /// wrong, or if the file is damaged.
    pub fn open(&self, name: &str, key: Option<&BackupKey>) -> Result<BackupIndex, Problem> {
        self.authenticate(name, key)?;
        let index = self
            .decrypt(key)
            .and_then(|json| serde_json::from_slice(&json).ok())
            .ok_or_else(|| BackupIndex::unusable_problem(name, "has a damaged index"))?;

        // These fields are stored outside the encrypted part.
        let summary = self.summary.clone();
        Ok(BackupIndex {
            name: name.to_owned(),
            pool: self.pool,
            parts: self.parts.clone(),
            file_sizes: summary.file_sizes,
            volume_ids: summary.volumes,
            ..index
        })
    }

    fn decrypt(&self, key: Option<&BackupKey>) -> Option<Vec<u8>> {
        let encrypted = BASE64_STANDARD.decode(&self.encrypted_index).ok()?;
        let mut reader = key?.decrypt(&encrypted).ok()?;
        let mut json = Vec::new();
        reader.read_to_end(&mut json).ok()?;
        Some(json)
    }
}

impl SavedVolume {
    /// The size of the volume's content in bytes, before compression.
    pub fn size(&self) -> u64 {
        self.content.size
    }
}

impl BackupIndex {
    /// What [`Self::unusable_problem`] says about a backup without an index.
    pub const INCOMPLETE: &str = "was not found, or is incomplete";

    /// The size of all volumes in bytes, before compression.
    pub fn size(&self) -> u64 {
        self.volumes
            .iter()
            .map(SavedVolume::size)
            .fold(0, u64::saturating_add)
    }

    /// The backup's size and number of volumes, such as `1.50 GiB in 5 volumes`.
    pub fn summary(&self) -> String {
        let volumes = count(self.volumes.len(), "volume");
        format!("{} in {volumes}", HumanBytes(self.size()))
    }

    /// The time at which the backup began, as text for messages.
    pub fn formatted_time(&self) -> String {
        let time = OffsetDateTime::from_unix_timestamp(self.created);
        fabkube_diagnostics::words::format_minute(time.unwrap_or(OffsetDateTime::UNIX_EPOCH))
    }

    /// The index of a new backup, with the CAs and genesis blocks of the files, but without volumes
    /// and records. `created` is in seconds since 1970.
    pub fn new(name: &str, input: &PlanInput, created: i64) -> Self {
        let active_cas_by_org = input
            .scope()
            .managed_orgs()
            .map(|org| {
                let active_cas = org
                    .ca_fingerprints
                    .iter()
                    .filter(|ca| !org.has_stopped_using_ca(ca))
                    .cloned()
                    .collect();
                (org.name.clone(), active_cas)
            })
            .collect();
        Self {
            name: name.to_owned(),
            network: input.desired.name.clone(),
            created,
            ca_fingerprints_by_org: active_cas_by_org,
            genesis_hashes: genesis_hashes(input),
            ..Self::default()
        }
    }

    /// Fills in the observed Fabric version and channels, which a restore compares with the files.
    pub fn record_observation(&mut self, scope: RunScope<'_>, observed: &Observed) {
        self.fabric_version = scope
            .managed_nodes()
            .filter_map(|node| observed.version(node))
            .max()
            .unwrap_or(scope.desired.version)
            .to_string();
        self.heights = super::channel_heights(observed);
        self.channels = observed
            .channels
            .iter()
            .filter_map(|(name, channel)| {
                let membership = observed.membership(name)?;
                let saved_channel = SavedChannel {
                    height: channel.height,
                    consensus: membership.consensus,
                    consenters: membership.consenter_keys.clone(),
                };
                Some((name.clone(), saved_channel))
            })
            .collect();
    }

    /// Encrypts and authenticates the index, and returns the JSON of its [`IndexFile`].
    pub fn to_bytes(&self, key: &BackupKey) -> io::Result<Vec<u8>> {
        let json = serde_json::to_vec(self)?;
        let output_buffer = Vec::new();
        let encrypted = key.encrypt(&json, output_buffer)?;

        let mut file = serde_json::to_value(IndexFile {
            format: CURRENT_FORMAT,
            recipient: key.recipient(),
            name: self.name.clone(),
            hmac: String::new(),
            encrypted_index: BASE64_STANDARD.encode(encrypted),
            pool: self.pool,
            parts: self.parts.clone(),
            summary: Summary {
                volumes: self.volume_ids.clone(),
                has_flaws: !self.flaws.is_empty(),
                file_sizes: self.file_sizes.clone(),
            },
            authenticated_bytes: Vec::new(),
        })?;
        file["checksum"] = key.mac_hex(&authenticated_bytes(&file)).into();
        Ok(serde_json::to_vec(&file)?)
    }

    /// The problem that the backup `name` cannot be used. `reason` continues the sentence "the
    /// backup NAME …".
    pub fn unusable_problem(name: &str, reason: &str) -> Problem {
        let message = format!("the backup `{name}` {reason}");
        Problem::new(Code::UnusableBackup, message).help(advice!(
            "nothing was changed; {} shows other backups",
            command::on_cluster("backup list")
        ))
    }

    /// Fails if the backup is from another network, has other genesis blocks, or is from before a
    /// CA was replaced. The project's nodes could not use its ledgers.
    pub fn check_network(&self, input: &PlanInput) -> Result<(), Problem> {
        self.check_cas(input)?;
        self.check_genesis_blocks(input)
    }

    fn check_cas(&self, input: &PlanInput) -> Result<(), Problem> {
        let saved_orgs: Vec<_> = input
            .desired
            .orgs
            .iter()
            .filter_map(|org| {
                let saved_cas = self.ca_fingerprints_by_org.get(&org.name)?;
                Some((org, saved_cas))
            })
            .collect();
        let has_unrelated_org = saved_orgs.iter().any(|(org, saved_cas)| {
            let shares_a_ca = saved_cas
                .iter()
                .any(|ca| org.ca_fingerprints.contains(ca) || org.retired_cas.contains_key(ca));
            !shares_a_ca
        });
        if saved_orgs.is_empty() || has_unrelated_org {
            return Err(Self::unusable_problem(
                &self.name,
                "is from another network, whose CAs have other keys",
            ));
        }

        let org_with_replaced_ca = saved_orgs.iter().find(|(org, saved_cas)| {
            let has_removed_ca = !saved_cas.is_subset(&org.ca_fingerprints);
            has_removed_ca || saved_cas.iter().any(|ca| org.has_stopped_using_ca(ca))
        });
        if let Some((org, _)) = org_with_replaced_ca {
            let reason = format!("is from before a CA of `{}` was replaced", org.name);
            return Err(Self::unusable_problem(&self.name, &reason).help(
                "restore a newer backup; going back to this one loses every transaction since \
                 then, and trusts the old CA again (`fabkube explain backup`)",
            ));
        }
        Ok(())
    }

    fn check_genesis_blocks(&self, input: &PlanInput) -> Result<(), Problem> {
        let project_hashes = genesis_hashes(input);
        for (channel, saved_hash) in &self.genesis_hashes {
            if project_hashes
                .get(channel)
                .is_some_and(|project_hash| project_hash != saved_hash)
            {
                let reason = format!(
                    "has another genesis block of `{channel}` than your `channel-artifacts`"
                );
                return Err(Self::unusable_problem(&self.name, &reason));
            }
        }
        Ok(())
    }
}

/// The data hash of each genesis block in the project, in hex, by channel name.
fn genesis_hashes(input: &PlanInput) -> BTreeMap<String, String> {
    input
        .channels
        .genesis
        .iter()
        .map(|(channel, genesis)| (channel.clone(), hex::encode(&genesis.data_hash)))
        .collect()
}
