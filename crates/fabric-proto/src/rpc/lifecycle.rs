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

    /// The packages that are installed on a peer (`QueryInstalledChaincodesResult`).
    InstalledChaincodes {
        1 installed_chaincodes: Vec<InstalledChaincode>;
    }

    /// A chaincode package that is installed on a peer. It also represents
    /// `InstallChaincodeResult`.
    InstalledChaincode {
        1 package_id: String;
        /// The chaincode definitions that use the package, by channel name.
        3 references: BTreeMap<String, References>;
    }

    /// The chaincode definitions of one channel that use an installed package.
    References {
        1 chaincodes: Vec<super::peer::ChaincodeInfo>;
    }

    /// A chaincode definition, as the arguments to approve, check and commit it. Only approvals
    /// have a `source`.
    Definition {
        1 sequence: i64;
        2 name: String;
        3 version: String;
        4 endorsement_plugin: String;
        5 validation_plugin: String;
        /// The endorsement policy, as an encoded `ApplicationPolicy`.
        6 validation_parameter: Vec<u8>;
        7 collections: Option<CollectionConfigPackage>;
        8 init_required: bool;
        9 source: Option<ChaincodeSource>;
    }

    /// The package that an organization approves for a definition, or `unavailable` for none. Only
    /// one field is set.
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

    /// The fields that the answers to queries for a committed and for an approved definition share.
    DefinitionResult {
        1 sequence: i64;
        2 version: String;
        3 endorsement_plugin: String;
        4 validation_plugin: String;
        5 validation_parameter: Vec<u8>;
        6 collections: Option<CollectionConfigPackage>;
        7 init_required: bool;
    }

    /// The fields of `QueryChaincodeDefinitionResult` that are not in [`DefinitionResult`].
    CommittedResult {
        /// Whether each organization has approved the definition, by MSP ID.
        8 approvals: BTreeMap<String, bool>;
    }

    /// The chaincodes that a channel has committed (`QueryChaincodeDefinitionsResult`).
    CommittedChaincodes {
        1 chaincode_definitions: Vec<CommittedChaincode>;
    }

    /// An entry of [`CommittedChaincodes`], without its definition.
    CommittedChaincode {
        1 name: String;
    }

    /// The fields of `QueryApprovedChaincodeDefinitionResult` that are not in [`DefinitionResult`].
    ApprovedResult {
        8 source: Option<ChaincodeSource>;
    }

    CheckCommitReadinessResult {
        /// Whether each organization has approved the definition, by MSP ID.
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

    /// A field of a definition in the state (`peer/lifecycle/db.proto`): a number, or a message.
    StateData {
        1 int64: i64;
        2 bytes: Vec<u8>;
    }

    /// The part of a stored definition that has the endorsement policy (`ChaincodeValidationInfo`).
    ValidationInfo {
        2 validation_parameter: Option<ApplicationPolicy>;
    }
}

impl StaticCollectionConfig {
    /// The policy that names the collection's member orgs.
    pub fn member_policy(&self) -> Option<&SignaturePolicyEnvelope> {
        self.member_orgs_policy.as_ref()?.signature_policy.as_ref()
    }
}

impl ChaincodeSource {
    /// The source in an org's approval: the package with this ID, or none if it does not run the
    /// chaincode.
    pub fn for_package(package_id: Option<String>) -> Self {
        Self {
            unavailable: package_id.is_none().then_some(Empty {}),
            local_package: package_id.map(|package_id| LocalPackage { package_id }),
        }
    }
}
