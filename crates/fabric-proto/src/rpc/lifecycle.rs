//! `peer/lifecycle/lifecycle.proto` and `peer/collection.proto`.

use crate::common::Empty;
use crate::derive::rpc_messages;
use crate::peer::ApplicationPolicy;
use crate::policies::SignaturePolicyEnvelope;
use std::collections::BTreeMap;

rpc_messages! {
    InstallChaincodeArgs {
        1 chaincode_install_package: Vec<u8>;
    }

    /// `QueryInstalledChaincodesResult`.
    InstalledChaincodes {
        1 installed_chaincodes: Vec<InstalledChaincode>;
    }

    /// A package, with the definitions that use it, by channel. Also `InstallChaincodeResult`.
    InstalledChaincode {
        1 package_id: String;
        3 references: BTreeMap<String, References>;
    }

    References {
        1 chaincodes: Vec<super::peer::ChaincodeInfo>;
    }

    /// The arguments to approve, check and commit a definition. Only approvals have a `source`.
    Definition {
        1 sequence: i64;
        2 name: String;
        3 version: String;
        4 endorsement_plugin: String;
        5 validation_plugin: String;
        6 validation_parameter: Vec<u8>;
        7 collections: Option<CollectionConfigPackage>;
        8 init_required: bool;
        9 source: Option<ChaincodeSource>;
    }

    /// Only one field is set.
    ChaincodeSource {
        1 unavailable: Option<Empty>;
        2 local_package: Option<LocalPackage>;
    }

    LocalPackage {
        1 package_id: String;
    }

    /// The arguments to query a definition. Only queries for approvals have a `sequence`.
    DefinitionQuery {
        1 name: String;
        2 sequence: i64;
    }

    /// The fields that the results of both queries share.
    DefinitionResult {
        1 sequence: i64;
        2 version: String;
        3 endorsement_plugin: String;
        4 validation_plugin: String;
        5 validation_parameter: Vec<u8>;
        6 collections: Option<CollectionConfigPackage>;
        7 init_required: bool;
    }

    /// The rest of `QueryChaincodeDefinitionResult`.
    CommittedResult {
        8 approvals: BTreeMap<String, bool>;
    }

    /// The rest of `QueryApprovedChaincodeDefinitionResult`.
    ApprovedResult {
        8 source: Option<ChaincodeSource>;
    }

    CheckCommitReadinessResult {
        1 approvals: BTreeMap<String, bool>;
    }

    CollectionConfigPackage {
        1 config: Vec<CollectionConfig>;
    }

    CollectionConfig {
        1 static_collection_config: Option<StaticCollectionConfig>;
    }

    StaticCollectionConfig {
        1 name: String;
        2 member_orgs_policy: Option<CollectionPolicyConfig>;
        3 required_peer_count: i32;
        4 maximum_peer_count: i32;
        5 block_to_live: u64;
        6 member_only_read: bool;
        7 member_only_write: bool;
        8 endorsement_policy: Option<ApplicationPolicy>;
    }

    CollectionPolicyConfig {
        1 signature_policy: Option<SignaturePolicyEnvelope>;
    }

    /// A field of a definition in the state (`peer/lifecycle/db.proto`), if it is a message.
    StateData {
        2 bytes: Vec<u8>;
    }

    /// `ChaincodeValidationInfo`.
    ValidationInfo {
        2 validation_parameter: Option<ApplicationPolicy>;
    }
}
