//! network.yaml: PIVT's file with additional optional keys. `network` interprets it.

use crate::choices::{Language, RuntimeKind};
use crate::values::{EnvSettings, ResourceSettings};
use fabkube_yaml::{Spanned, VariantName};
use serde::Deserialize;

/// The content of network.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NetworkFile {
    pub tls_enabled: Option<Spanned<bool>>,
    /// Whether nodes connect to each other by the hosts in the user's files, and not by the names
    /// of their Services. This key is from PIVT.
    pub use_actual_domains: Option<Spanned<bool>>,
    pub network: NetworkSection,
}

/// The `network` section of network.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NetworkSection {
    /// The name of the system channel's profile in configtx.yaml.
    pub genesis_profile: Option<Spanned<String>>,
    #[serde(rename = "systemChannelID")]
    pub system_channel_id: Option<Spanned<String>>,
    pub channels: Vec<Spanned<ChannelEntry>>,
    pub chaincodes: Vec<Spanned<ChaincodeEntry>>,
}

/// An entry of `network.channels` in network.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChannelEntry {
    pub name: Spanned<String>,
    /// The channel's profile in configtx.yaml, if its name differs from the channel's. PIVT does
    /// not have this key.
    pub profile: Option<Spanned<String>>,
    /// The local orgs whose peers join. `None`: all orgs of the profile.
    pub orgs: Option<Vec<Spanned<String>>>,
}

/// An entry of `network.chaincodes` in network.yaml: one version of a chaincode. PIVT has only the
/// keys `name`, `version`, `language`, `orgs` and `channels`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChaincodeEntry {
    pub name: Spanned<String>,
    pub version: Option<Spanned<String>>,
    pub language: Spanned<VariantName<Language>>,
    /// The local orgs that install the chaincode. `None`: the orgs of its channels.
    pub orgs: Option<Vec<Spanned<String>>>,
    /// The channels in which the chaincode runs. `None`: the network's channel, if it has only one.
    pub channels: Option<Vec<Spanned<ChaincodeChannelEntry>>>,
    /// The endorsement policy in those of its channels that have no `policy` of their own.
    pub policy: Option<Spanned<String>>,
    /// The sequence number of the chaincode's definition.
    pub sequence: Option<Spanned<u64>>,
    pub init_required: Option<Spanned<bool>>,
    /// The arguments of the chaincode's `Init` while it has no data yet.
    pub init_arguments: Option<Vec<Spanned<String>>>,
    /// The arguments of the chaincode's `Init` after an upgrade.
    pub upgrade_arguments: Option<Vec<Spanned<String>>>,
    /// The container image of a chaincode that runs in Kubernetes.
    pub image: Option<Spanned<String>>,
    /// Where this chaincode runs. If set, it overrides the `chaincode.runtime` of its orgs.
    pub runtime: Spanned<VariantName<RuntimeKind>>,
    /// The folder with the chaincode's source code, which fabkube or the peers build. A chaincode
    /// with an image needs only `META-INF` there.
    pub path: Option<Spanned<String>>,
    /// The files and folders in `path` that may contain private keys, but never those of the
    /// network.
    pub test_keys: Vec<Spanned<String>>,
    /// The chaincode's private data collections. If network.yaml has a path here, the content of
    /// that file replaces it before this struct is read.
    pub collections: Vec<Spanned<CollectionEntry>>,
    pub endorsement_plugin: Option<Spanned<String>>,
    pub validation_plugin: Option<Spanned<String>>,
    /// Additional environment variables of the chaincode's servers. They override
    /// `chaincode.extraEnv` of values.yaml, entry by entry.
    pub extra_env: Vec<Spanned<EnvSettings>>,
    /// The Kubernetes resources of the chaincode's servers. They override `chaincode.resources` of
    /// values.yaml, entry by entry.
    pub resources: Option<Spanned<ResourceSettings>>,
    /// The number of pods for each of the chaincode's servers. `None`: `chaincode.replicas` of
    /// values.yaml.
    pub replicas: Option<Spanned<i64>>,
}

/// An entry of a chaincode's `channels` in network.yaml.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChaincodeChannelEntry {
    pub name: Spanned<String>,
    /// The local orgs that approve the chaincode for this channel. `None`: all orgs of the
    /// chaincode that are members.
    pub orgs: Option<Vec<Spanned<String>>>,
    /// The chaincode's endorsement policy in this channel. `None`: the chaincode's own `policy`.
    pub policy: Option<Spanned<String>>,
}

/// A private data collection, with the keys of Fabric's file (fabric
/// `internal/peer/chaincode/common.go`, collectionConfigJson).
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CollectionEntry {
    pub name: Spanned<String>,
    /// The signature policy that names the collection's member orgs.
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
