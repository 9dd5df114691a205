//! The list of a backup's content. It is written last, so a backup without it is incomplete.

use crate::diag::{Code, Problem};
use crate::reconcile::desired::digest;
use crate::reconcile::record::Record;
use crate::reconcile::{Desired, Observed};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A change that another fabkube would misread needs a new number.
const FORMAT: u32 = 1;

/// The content of a backup.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Index {
    /// That of its folder, which users can rename.
    #[serde(skip)]
    pub name: String,
    pub network: String,
    /// When it began, in seconds since 1970.
    pub created: i64,
    /// Fingerprints of the keys of each org's CAs, by [`crate::reconcile::desired::Org::name`].
    pub authorities: BTreeMap<String, BTreeSet<String>>,
    /// The hash of each channel's genesis block, in hex.
    pub blocks: BTreeMap<String, String>,
    /// See [`super::log_users`].
    pub log_users: BTreeMap<String, BTreeSet<String>>,
    /// The version of Fabric that the nodes ran. Older backups have it only in their records.
    #[serde(default)]
    pub fabric_version: Option<String>,
    /// By name. Older backups have none.
    #[serde(default)]
    pub channels: BTreeMap<String, SavedChannel>,
    pub records: Vec<Record>,
    pub volumes: Vec<Volume>,
}

/// A channel, as the saved orderer had it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedChannel {
    /// The number of its blocks.
    pub height: u64,
    /// `OrdererType`.
    pub consensus: String,
    /// The fingerprints of the consenters' TLS keys.
    pub consenters: Vec<String>,
}

/// A tar archive of one volume, in parts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Volume {
    /// See [`crate::reconcile::desired::Workload::owner`].
    pub owner: String,
    /// Of its claim template: `data` or `couchdb`.
    pub name: String,
    /// The folder of its parts, below that of the backup.
    pub folder: String,
    pub parts: Vec<Part>,
}

/// A gzip file. All parts of a volume together are one, too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// In bytes, before compression.
    pub size: u64,
    /// Of the file, in hex.
    pub sha256: String,
}

/// The file.
#[derive(Serialize, Deserialize)]
struct File {
    format: u32,
    /// Of `index`.
    checksum: String,
    index: serde_json::Value,
}

impl Volume {
    /// In bytes, before compression.
    pub fn size(&self) -> u64 {
        self.parts
            .iter()
            .fold(0, |sum, part| part.size.saturating_add(sum))
    }
}

impl Index {
    /// A backup without volumes and records.
    pub fn new(name: &str, desired: &Desired, created: i64) -> Self {
        let orgs = desired.orgs.iter().filter(|org| desired.manages(&org.name));
        let blocks = desired.channels.iter().filter_map(|channel| {
            Some((
                channel.name.clone(),
                hex::encode(&channel.genesis.as_ref()?.hash),
            ))
        });
        Self {
            name: name.to_owned(),
            network: desired.name.clone(),
            created,
            authorities: orgs
                .map(|org| (org.name.clone(), org.authorities.clone()))
                .collect(),
            blocks: blocks.collect(),
            ..Self::default()
        }
    }

    /// Notes what the files must fit at a restore.
    pub fn describe(&mut self, desired: &Desired, observed: &Observed) {
        let nodes = desired
            .nodes
            .iter()
            .filter(|node| desired.manages(&node.org));
        let versions = nodes.filter_map(|node| observed.version(node));
        self.fabric_version = Some(versions.max().unwrap_or(desired.version).to_string());
        let channels = observed.channels.iter().filter_map(|(name, found)| {
            let membership = found.config.as_ref()?.as_ref().ok()?;
            let saved = SavedChannel {
                height: found.height,
                consensus: membership.consensus.clone(),
                consenters: membership.consenters.clone(),
            };
            Some((name.clone(), saved))
        });
        self.channels = channels.collect();
    }

    /// JSON, with a checksum.
    pub fn to_bytes(&self) -> Vec<u8> {
        let index = serde_json::json!(self);
        let file = File {
            format: FORMAT,
            checksum: digest(index.to_string().as_bytes()),
            index,
        };
        serde_json::to_vec(&file).unwrap_or_default()
    }

    /// Reads the result of [`Self::to_bytes`]. Fails if it is damaged, or has another format.
    pub fn from_bytes(name: &str, bytes: &[u8]) -> Result<Self, Problem> {
        let file = serde_json::from_slice::<File>(bytes).ok();
        let file = file.filter(|file| file.checksum == digest(file.index.to_string().as_bytes()));
        let reason = match file.map(|file| (file.format, serde_json::from_value(file.index))) {
            Some((FORMAT, Ok(index))) => {
                return Ok(Self {
                    name: name.to_owned(),
                    ..index
                });
            }
            Some((FORMAT, Err(_))) | None => "has a damaged index",
            Some(_) => "is from another version of fabkube",
        };
        Err(Self::unusable(name, reason))
    }

    /// The problem with a backup; `reason` continues the sentence.
    pub fn unusable(name: &str, reason: &str) -> Problem {
        let message = format!("the backup `{name}` {reason}");
        Problem::new(Code::FK0767, message)
            .help("nothing was changed; `fabkube backup list` shows other backups")
    }

    /// Refuses a backup whose ledgers the project's nodes could not use.
    pub fn check_network(&self, desired: &Desired) -> Result<(), Problem> {
        let shared = desired
            .orgs
            .iter()
            .filter_map(|org| Some((org, self.authorities.get(&org.name)?)));
        let shared: Vec<_> = shared.collect();
        if shared.is_empty()
            || shared
                .iter()
                .any(|(org, saved)| saved.is_disjoint(&org.authorities))
        {
            return Err(Self::unusable(
                &self.name,
                "is from another network, whose CAs have other keys",
            ));
        }
        if let Some((org, _)) = shared
            .iter()
            .find(|(org, saved)| !saved.is_subset(&org.authorities))
        {
            let reason = format!("is from before a CA of `{}` was replaced", org.name);
            return Err(Self::unusable(&self.name, &reason));
        }
        let own = Self::new("", desired, 0).blocks;
        match self
            .blocks
            .iter()
            .find(|(name, hash)| own.get(*name).is_some_and(|own| own != *hash))
        {
            Some((name, _)) => Err(Self::unusable(
                &self.name,
                &format!("has another genesis block of `{name}` than your `channel-artifacts`"),
            )),
            None => Ok(()),
        }
    }
}
