//! `common/configtx.proto`: configuration trees, and the types of their values, which depend on the
//! position.

use super::common::{Envelope, SignatureHeader};
use super::configuration::{
    BlockDataHashingStructure, Capabilities, Consortium, HashingAlgorithm, OrdererAddresses,
};
use super::msp::MspConfig;
use super::orderer::{BatchSize, BatchTimeout, ChannelRestrictions, ConsensusType, KafkaBrokers};
use super::peer::{Acls, AnchorPeers};
use super::policies::Policy;
use super::schema::FieldKind::{self, DynamicBytes, EncodedMessage, Groups, RootGroup};
use super::schema::{BytesContent, Declared, MajorVersion, SchemaFn, messages};
use super::smartbft::Orderers;
use super::wire::WireFields;
use prost::Message;
use std::collections::BTreeMap;

messages! {
    ConfigEnvelope = "common.ConfigEnvelope" {
        1 config: Option<Config>;
        2 last_update: Option<Envelope>;
    }

    Config = "common.Config" {
        1 sequence: u64;
        2 channel_group: Option<ConfigGroup>, json(RootGroup);
    }

    ConfigGroup = "common.ConfigGroup" {
        1 version: u64;
        2 groups: BTreeMap<String, ConfigGroup>, json(Groups);
        3 values: BTreeMap<String, ConfigValue>;
        4 policies: BTreeMap<String, ConfigPolicy>;
        5 mod_policy: String;
    }

    ConfigValue = "common.ConfigValue" {
        1 version: u64;
        2 value: Vec<u8>, json(FieldKind::ConfigValue);
        3 mod_policy: String;
    }

    ConfigPolicy = "common.ConfigPolicy" {
        1 version: u64;
        2 policy: Option<Policy>;
        3 mod_policy: String;
    }

    /// A config update: the elements that it reads, and those that it writes.
    ConfigUpdate = "common.ConfigUpdate" {
        1 channel_id: String;
        2 read_set: Option<ConfigGroup>, json(RootGroup);
        3 write_set: Option<ConfigGroup>, json(RootGroup);
        5 isolated_data: BTreeMap<String, Vec<u8>>, json(DynamicBytes(isolated_data));
    }

    ConfigUpdateEnvelope = "common.ConfigUpdateEnvelope" {
        /// The encoded `ConfigUpdate`. It stays encoded, because the signatures cover these bytes.
        1 config_update: Vec<u8>, json(EncodedMessage(ConfigUpdate::schema));
        2 signatures: Vec<ConfigSignature>;
    }

    ConfigSignature = "common.ConfigSignature" {
        1 signature_header: Vec<u8>, json(EncodedMessage(SignatureHeader::schema));
        2 signature: Vec<u8>;
    }
}

impl ConfigGroup {
    /// The group at a path below this one; `None` if there is no such group.
    pub fn group_at(&self, path: &[impl AsRef<str>]) -> Option<&Self> {
        path.iter()
            .try_fold(self, |group, key| group.groups.get(key.as_ref()))
    }

    /// The mutable group at a path below this one; `None` if there is no such group.
    pub fn group_at_mut(&mut self, path: &[impl AsRef<str>]) -> Option<&mut Self> {
        path.iter()
            .try_fold(self, |group, key| group.groups.get_mut(key.as_ref()))
    }

    /// The subgroups of the group at a path. Empty if there is no such group.
    pub fn subgroups_at(&self, path: &[impl AsRef<str>]) -> &BTreeMap<String, Self> {
        static EMPTY: BTreeMap<String, ConfigGroup> = BTreeMap::new();
        self.group_at(path).map_or(&EMPTY, |group| &group.groups)
    }

    /// Whether an update to `other` changes this group itself, and not only its elements.
    pub fn needs_new_version(&self, other: &Self) -> bool {
        self.mod_policy != other.mod_policy
            || self.groups.keys().ne(other.groups.keys())
            || self.values.keys().ne(other.values.keys())
            || self.policies.keys().ne(other.policies.keys())
    }

    /// Decodes a value. `None` if the group does not have it, or it is invalid.
    pub fn value<M: Message + Default>(&self, key: &str) -> Option<M> {
        M::decode(self.values.get(key)?.value.as_slice()).ok()
    }

    /// Adds a value. `mod_policy` names the policy that controls its changes.
    pub fn add_value(&mut self, key: &str, message: &impl Message, mod_policy: &str) {
        let value = ConfigValue {
            version: 0,
            value: message.encode_to_vec(),
            mod_policy: mod_policy.to_owned(),
        };
        self.values.insert(key.to_owned(), value);
    }

    /// Replaces the content of the value at `key`, and keeps its version and `mod_policy`. Does
    /// nothing if there is no such value.
    pub fn replace_value(&mut self, key: &str, message: &impl Message) {
        if let Some(value) = self.values.get_mut(key) {
            value.value = message.encode_to_vec();
        }
    }
}

impl ConfigUpdateEnvelope {
    pub fn unsigned(update: &ConfigUpdate) -> Self {
        Self {
            config_update: update.encode_to_vec(),
            signatures: Vec::new(),
        }
    }
}

/// Refuses the `isolated_data` of a config update, because no Fabric release defines types for it.
fn isolated_data(_: &WireFields<'_>, _: MajorVersion) -> BytesContent {
    BytesContent::Refused("isolated data has no known type")
}

/// Whether Fabric knows a group, by its path below `/Channel`.
pub fn is_known_group(path: &[&str]) -> bool {
    matches!(
        path,
        ["Orderer" | "Application" | "Consortiums"]
            | ["Orderer" | "Application" | "Consortiums", _]
            | ["Consortiums", _, _]
    )
}

/// The message type of a config value, given the path of its group below `/Channel` and its key.
/// `None` if that Fabric version does not know such a value.
pub fn value_schema(group_path: &[&str], key: &str, major: MajorVersion) -> Option<SchemaFn> {
    Some(match (group_path, key) {
        ([], "HashingAlgorithm") => HashingAlgorithm::schema,
        ([], "BlockDataHashingStructure") => BlockDataHashingStructure::schema,
        ([], "Consortium") => Consortium::schema,
        ([], "OrdererAddresses") | (["Orderer", _], "Endpoints") => OrdererAddresses::schema,
        ([] | ["Orderer" | "Application"], "Capabilities") => Capabilities::schema,
        (["Orderer"], "ConsensusType") => ConsensusType::schema,
        (["Orderer"], "BatchSize") => BatchSize::schema,
        (["Orderer"], "BatchTimeout") => BatchTimeout::schema,
        (["Orderer"], "KafkaBrokers") => KafkaBrokers::schema,
        (["Orderer"], "ChannelRestrictions") => ChannelRestrictions::schema,
        (["Orderer"], "Orderers") if major == MajorVersion::V3 => Orderers::schema,
        (["Application"], "ACLs") => Acls::schema,
        (["Application", _], "AnchorPeers") => AnchorPeers::schema,
        (["Consortiums", _], "ChannelCreationPolicy") => Policy::schema,
        (["Orderer" | "Application", _] | ["Consortiums", _, _], "MSP") => MspConfig::schema,
        _ => return None,
    })
}
