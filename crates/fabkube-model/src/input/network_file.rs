//! network.yaml: PIVT's file with additional optional keys. `network` interprets it.

use super::values::{EnvSettings, ResourceSettings};
use crate::input::choices::{Language, RuntimeKind};
use crate::yaml::{Spanned, VariantName};
use serde::Deserialize;

/// The whole file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NetworkFile {
    pub tls_enabled: Option<Spanned<bool>>,
    pub use_actual_domains: Option<Spanned<bool>>,
    pub network: NetworkSection,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NetworkSection {
    /// The profile of a system channel.
    pub genesis_profile: Option<Spanned<String>>,
    #[serde(rename = "systemChannelID")]
    pub system_channel_id: Option<Spanned<String>>,
    pub channels: Vec<Spanned<ChannelEntry>>,
    pub chaincodes: Vec<Spanned<ChaincodeEntry>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChannelEntry {
    pub name: Spanned<String>,
    /// Added by fabkube: the profile in configtx.yaml, if its name differs from the channel's.
    pub profile: Option<Spanned<String>>,
    /// The local orgs whose peers join. `None`: all orgs of the profile.
    pub orgs: Option<Vec<Spanned<String>>>,
}

/// One version of a chaincode.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChaincodeEntry {
    pub name: Spanned<String>,
    pub version: Option<Spanned<String>>,
    pub language: Spanned<VariantName<Language>>,
    /// The local orgs that install it. `None`: the orgs of its channels.
    pub orgs: Option<Vec<Spanned<String>>>,
    /// `None`: the network's channel, if it has only one.
    pub channels: Option<Vec<Spanned<ChaincodeChannelEntry>>>,
    /// The sequence number of its definition. This key and all below are added by fabkube.
    pub sequence: Option<Spanned<u64>>,
    pub init_required: Option<Spanned<bool>>,
    pub init_arguments: Option<Vec<Spanned<String>>>,
    pub upgrade_arguments: Option<Vec<Spanned<String>>>,
    /// For a chaincode that runs in Kubernetes.
    pub image: Option<Spanned<String>>,
    /// Overrides the `chaincode.runtime` of its orgs.
    pub runtime: Spanned<VariantName<RuntimeKind>>,
    /// The folder with its source code, which fabkube or the peers build. A chaincode with an
    /// image needs only `META-INF`.
    pub path: Option<Spanned<String>>,
    /// The files and folders in `path` that may contain private keys, but never those of the
    /// network.
    pub test_keys: Vec<Spanned<String>>,
    /// If this is a path, the content of that file replaces it before this struct is read.
    pub collections: Vec<Spanned<CollectionEntry>>,
    pub endorsement_plugin: Option<Spanned<String>>,
    pub validation_plugin: Option<Spanned<String>>,
    /// For its servers. This key and the next two override `chaincode` of values.yaml, entry by
    /// entry.
    pub extra_env: Vec<Spanned<EnvSettings>>,
    pub resources: Option<Spanned<ResourceSettings>>,
    pub replicas: Option<Spanned<i64>>,
}

/// A channel of a chaincode.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChaincodeChannelEntry {
    pub name: Spanned<String>,
    /// The local orgs that approve it for this channel. `None`: all orgs of the chaincode that are
    /// members.
    pub orgs: Option<Vec<Spanned<String>>>,
    pub policy: Option<Spanned<String>>,
}

/// A private data collection, with the keys of Fabric's file (fabric
/// `internal/peer/chaincode/common.go`, collectionConfigJson).
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CollectionEntry {
    pub name: Spanned<String>,
    pub policy: Spanned<String>,
    pub required_peer_count: Option<Spanned<i64>>,
    pub max_peer_count: Option<Spanned<i64>>,
    pub block_to_live: Option<Spanned<u64>>,
    pub member_only_read: Option<Spanned<bool>>,
    pub member_only_write: Option<Spanned<bool>>,
    pub endorsement_policy: Option<Spanned<CollectionEndorsementEntry>>,
}

/// The endorsement policy of a collection, if it differs from the chaincode's.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CollectionEndorsementEntry {
    pub signature_policy: Option<Spanned<String>>,
    pub channel_config_policy: Option<Spanned<String>>,
}
