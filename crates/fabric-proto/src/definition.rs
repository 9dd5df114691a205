//! The definition of a chaincode, as the state of its channel stores it.

use crate::effects::StateKey;
use crate::names::LIFECYCLE_CHAINCODE;
use crate::peer::{ApplicationPolicy, ChaincodeSpec};
use crate::policies::SignaturePolicyEnvelope;
use crate::rpc::lifecycle::{
    CollectionConfigPackage, StateData, StaticCollectionConfig, ValidationInfo,
};
use crate::rpc::peer::ChaincodeData;
use prost::Message;

/// The parts of a chaincode's definition by which peers validate transactions.
#[derive(Clone, Debug, Default)]
pub struct StoredDefinition {
    /// `None` if the chaincode is not defined, or only with the lifecycle of Fabric 1.4.
    pub sequence: Option<i64>,
    /// The chaincode's endorsement policy; `None` if the chaincode is not defined.
    pub policy: Option<ApplicationPolicy>,
    pub collections: Vec<StaticCollectionConfig>,
}

impl StoredDefinition {
    /// Reads a chaincode's definition from a channel's state. `get_state` returns the value of a
    /// key, and only its errors are returned. `_lifecycle` (fabric
    /// `core/chaincode/lifecycle/serializer.go`) takes precedence over `lscc` of Fabric 1.4.
    pub fn read<E>(
        chaincode: &str,
        get_state: impl Fn(&StateKey) -> Result<Option<Vec<u8>>, E>,
    ) -> Result<Self, E> {
        let get_public_state = |system_chaincode: &str, key: String| {
            get_state(&StateKey {
                chaincode: system_chaincode.to_owned(),
                collection: String::new(),
                key: key.into(),
            })
        };
        let lifecycle_field = |name: &str| {
            let key = format!("namespaces/fields/{chaincode}/{name}");
            let stored_value = get_public_state(LIFECYCLE_CHAINCODE, key)?;
            Ok(try_decode::<StateData>(stored_value))
        };
        let lifecycle_message = |name| Ok(lifecycle_field(name)?.map(|data| data.bytes));

        let validation_info = try_decode::<ValidationInfo>(lifecycle_message("ValidationInfo")?);
        let (policy, encoded_collections) = if let Some(validation_info) = validation_info {
            let policy = validation_info.validation_parameter;
            (policy, lifecycle_message("Collections")?)
        } else {
            let legacy_definition =
                try_decode::<ChaincodeData>(get_public_state("lscc", chaincode.to_owned())?);
            let policy = legacy_definition.map(|data| ApplicationPolicy {
                signature_policy: data.policy,
                channel_config_policy_reference: None,
            });
            let collections_key = format!("{chaincode}~collection");
            (policy, get_public_state("lscc", collections_key)?)
        };

        let collections =
            try_decode::<CollectionConfigPackage>(encoded_collections).unwrap_or_default();
        Ok(Self {
            sequence: lifecycle_field("Sequence")?.map(|data| data.int64),
            policy,
            collections: collections
                .config
                .into_iter()
                .filter_map(|config| config.static_collection_config)
                .collect(),
        })
    }

    /// The collection with this name. Implicit collections are not part of a definition.
    pub fn collection(&self, name: &str) -> Option<&StaticCollectionConfig> {
        self.collections.iter().find(|config| config.name == name)
    }
}

fn try_decode<M: Message + Default>(bytes: Option<Vec<u8>>) -> Option<M> {
    M::decode(&*bytes?).ok()
}

/// The arguments to instantiate or upgrade a chaincode in Fabric 1.4's lifecycle. Empty fields
/// select Fabric's defaults.
#[derive(Clone, Debug, Default)]
pub struct Instantiation {
    /// The language, the name, the version, and the arguments of `Init`.
    pub spec: ChaincodeSpec,
    /// The chaincode's endorsement policy.
    pub policy: SignaturePolicyEnvelope,
    pub endorsement_plugin: String,
    pub validation_plugin: String,
    pub collections: Option<CollectionConfigPackage>,
}
