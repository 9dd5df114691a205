//! What a pod that runs fabkube knows about the files. It is kept in ConfigMaps, and contains no
//! secrets.

use super::{Desired, Digests, GenesisFacts};
use crate::channel::{RunningConfig, WantedConfig};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_model::diag::{Place, Problems, Stop};
use fabkube_model::network::CreatedBy;
use fabric_proto::common::Block;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A change that an older or a newer fabkube would misread needs a new number.
const FORMAT: u64 = 1;

/// What actions send to nodes.
#[derive(Clone, Debug, Default)]
pub struct Payload {
    /// By channel.
    pub configs: BTreeMap<String, WantedConfig>,
    /// By channel: its genesis block, or the `ConfigUpdate` that creates it.
    pub genesis_artifacts: BTreeMap<String, Vec<u8>>,
    /// By ID.
    pub packages: BTreeMap<String, Vec<u8>>,
}

/// The network in the files, with everything that leads there.
pub struct Bundle {
    pub desired: Desired,
    pub payload: Payload,
}

/// The JSON of a bundle. Its maps are those of [`Payload`], in base64.
#[derive(Serialize, Deserialize)]
struct Json {
    format: u64,
    network: Desired,
    configs: BTreeMap<String, String>,
    #[serde(rename = "beginnings")]
    genesis_artifacts: BTreeMap<String, String>,
    packages: BTreeMap<String, String>,
}

impl Payload {
    /// Gives each channel its [`Digests`], and its [`GenesisFacts`] if it begins with a block.
    pub fn add_blocks(&self, desired: &mut Desired, problems: &mut Problems) -> Result<(), Stop> {
        let digests: Vec<_> = desired
            .channels
            .iter()
            .map(|channel| Digests::new(channel, desired, self))
            .collect();
        for (channel, digests) in desired.channels.iter_mut().zip(digests) {
            channel.digests = digests;
            if channel.created_by == CreatedBy::Transaction {
                continue;
            }
            let Some(block) = self.genesis_artifacts.get(&channel.name) else {
                continue;
            };
            let current = RunningConfig::from_bytes(block, channel.place.clone(), problems)?;
            let wanted = self.configs.get(&channel.name);
            channel.genesis = Some(GenesisFacts {
                hash: Block::from_bytes(block).unwrap_or_default().data_hash(),
                comparison: wanted.and_then(|wanted| current.compare(wanted).ok()),
            });
        }
        Ok(())
    }
}

impl Bundle {
    /// JSON with a line for each value, so that reviewers can read its diffs.
    pub fn into_text(self) -> String {
        let configs = self.payload.configs.into_iter();
        let json = Json {
            format: FORMAT,
            network: self.desired,
            configs: encoded(configs.map(|(key, config)| (key, config.to_bytes()))),
            genesis_artifacts: encoded(self.payload.genesis_artifacts),
            packages: encoded(self.payload.packages),
        };
        serde_json::to_string_pretty(&json).unwrap_or_default() + "\n"
    }

    /// Reads the result of [`Self::into_text`]. `None` if another version of fabkube has written
    /// it.
    pub fn from_text(text: &str) -> Option<Self> {
        let json: Json = serde_json::from_str(text).ok()?;
        if json.format != FORMAT {
            return None;
        }
        let configs = decoded(json.configs)?
            .into_iter()
            .map(|(key, bytes)| Some((key, WantedConfig::read(&bytes, &Place::default())?)));
        let payload = Payload {
            configs: configs.collect::<Option<_>>()?,
            genesis_artifacts: decoded(json.genesis_artifacts)?,
            packages: decoded(json.packages)?,
        };

        let mut desired = json.network;
        payload
            .add_blocks(&mut desired, &mut Problems::new())
            .ok()?;
        Some(Self { desired, payload })
    }
}

fn encoded(all: impl IntoIterator<Item = (String, Vec<u8>)>) -> BTreeMap<String, String> {
    all.into_iter()
        .map(|(key, bytes)| (key, BASE64_STANDARD.encode(bytes)))
        .collect()
}

fn decoded(all: BTreeMap<String, String>) -> Option<BTreeMap<String, Vec<u8>>> {
    all.into_iter()
        .map(|(key, text)| Some((key, BASE64_STANDARD.decode(text).ok()?)))
        .collect()
}
