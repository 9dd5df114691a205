//! `peer/lifecycle/lifecycle.proto` and `peer/collection.proto`.

use crate::common::Empty;
use crate::peer::ApplicationPolicy;
use crate::policies::SignaturePolicyEnvelope;
use prost::Message;
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Message)]
pub struct InstallChaincodeArgs {
    #[prost(bytes, tag = "1")]
    pub chaincode_install_package: Vec<u8>,
}

/// `QueryInstalledChaincodesResult`.
#[derive(Clone, PartialEq, Message)]
pub struct InstalledChaincodes {
    #[prost(message, repeated, tag = "1")]
    pub installed_chaincodes: Vec<InstalledChaincode>,
}

/// A package, with the definitions that use it, by channel. Also `InstallChaincodeResult`.
#[derive(Clone, PartialEq, Message)]
pub struct InstalledChaincode {
    #[prost(string, tag = "1")]
    pub package_id: String,
    #[prost(btree_map = "string, message", tag = "3")]
    pub references: BTreeMap<String, References>,
}

#[derive(Clone, PartialEq, Message)]
pub struct References {
    #[prost(message, repeated, tag = "1")]
    pub chaincodes: Vec<super::peer::ChaincodeInfo>,
}

/// The arguments to approve, check and commit a definition. Only approvals have a `source`.
#[derive(Clone, PartialEq, Message)]
pub struct Definition {
    #[prost(int64, tag = "1")]
    pub sequence: i64,
    #[prost(string, tag = "2")]
    pub name: String,
    #[prost(string, tag = "3")]
    pub version: String,
    #[prost(string, tag = "4")]
    pub endorsement_plugin: String,
    #[prost(string, tag = "5")]
    pub validation_plugin: String,
    #[prost(bytes, tag = "6")]
    pub validation_parameter: Vec<u8>,
    #[prost(message, optional, tag = "7")]
    pub collections: Option<CollectionConfigPackage>,
    #[prost(bool, tag = "8")]
    pub init_required: bool,
    #[prost(message, optional, tag = "9")]
    pub source: Option<ChaincodeSource>,
}

/// Only one field is set.
#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeSource {
    #[prost(message, optional, tag = "1")]
    pub unavailable: Option<Empty>,
    #[prost(message, optional, tag = "2")]
    pub local_package: Option<LocalPackage>,
}

#[derive(Clone, PartialEq, Message)]
pub struct LocalPackage {
    #[prost(string, tag = "1")]
    pub package_id: String,
}

/// The arguments to query a definition. Only queries for approvals have a `sequence`.
#[derive(Clone, PartialEq, Message)]
pub struct DefinitionQuery {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(int64, tag = "2")]
    pub sequence: i64,
}

/// The fields that the results of both queries share.
#[derive(Clone, PartialEq, Message)]
pub struct DefinitionResult {
    #[prost(int64, tag = "1")]
    pub sequence: i64,
    #[prost(string, tag = "2")]
    pub version: String,
    #[prost(string, tag = "3")]
    pub endorsement_plugin: String,
    #[prost(string, tag = "4")]
    pub validation_plugin: String,
    #[prost(bytes, tag = "5")]
    pub validation_parameter: Vec<u8>,
    #[prost(message, optional, tag = "6")]
    pub collections: Option<CollectionConfigPackage>,
    #[prost(bool, tag = "7")]
    pub init_required: bool,
}

/// The rest of `QueryChaincodeDefinitionResult`.
#[derive(Clone, PartialEq, Message)]
pub struct CommittedResult {
    #[prost(btree_map = "string, bool", tag = "8")]
    pub approvals: BTreeMap<String, bool>,
}

/// The rest of `QueryApprovedChaincodeDefinitionResult`.
#[derive(Clone, PartialEq, Message)]
pub struct ApprovedResult {
    #[prost(message, optional, tag = "8")]
    pub source: Option<ChaincodeSource>,
}

#[derive(Clone, PartialEq, Message)]
pub struct CheckCommitReadinessResult {
    #[prost(btree_map = "string, bool", tag = "1")]
    pub approvals: BTreeMap<String, bool>,
}

#[derive(Clone, PartialEq, Message)]
pub struct CollectionConfigPackage {
    #[prost(message, repeated, tag = "1")]
    pub config: Vec<CollectionConfig>,
}

#[derive(Clone, PartialEq, Message)]
pub struct CollectionConfig {
    #[prost(message, optional, tag = "1")]
    pub static_collection_config: Option<StaticCollectionConfig>,
}

#[derive(Clone, PartialEq, Message)]
pub struct StaticCollectionConfig {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(message, optional, tag = "2")]
    pub member_orgs_policy: Option<CollectionPolicyConfig>,
    #[prost(int32, tag = "3")]
    pub required_peer_count: i32,
    #[prost(int32, tag = "4")]
    pub maximum_peer_count: i32,
    #[prost(uint64, tag = "5")]
    pub block_to_live: u64,
    #[prost(bool, tag = "6")]
    pub member_only_read: bool,
    #[prost(bool, tag = "7")]
    pub member_only_write: bool,
    #[prost(message, optional, tag = "8")]
    pub endorsement_policy: Option<ApplicationPolicy>,
}

#[derive(Clone, PartialEq, Message)]
pub struct CollectionPolicyConfig {
    #[prost(message, optional, tag = "1")]
    pub signature_policy: Option<SignaturePolicyEnvelope>,
}

/// A field of a definition in the state (`peer/lifecycle/db.proto`), if it is a message.
#[derive(Clone, PartialEq, Message)]
pub struct StateData {
    #[prost(bytes, tag = "2")]
    pub bytes: Vec<u8>,
}

/// `ChaincodeValidationInfo`.
#[derive(Clone, PartialEq, Message)]
pub struct ValidationInfo {
    #[prost(message, optional, tag = "2")]
    pub validation_parameter: Option<ApplicationPolicy>,
}
