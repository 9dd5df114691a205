//! The chaincode lifecycle of Fabric 1.4 (`lscc`).

use crate::peer::{NO_CHANNEL, PeerClient};
use crate::proposal::Invocation;
use crate::{Error, Result};
use fabric_proto::definition::Instantiation;
use fabric_proto::peer::{ApplicationPolicy, ChaincodeDeploymentSpec};
use fabric_proto::rpc::lifecycle::{CollectionConfigPackage, Definition};
use fabric_proto::rpc::peer::{ChaincodeData, ChaincodeInfo, ChaincodeQueryResponse};
use prost::Message;

impl PeerClient {
    /// Installs an encoded `ChaincodeDeploymentSpec`. Needs an administrator.
    pub async fn install_legacy(&self, package: &[u8]) -> Result<()> {
        let call = Invocation::new(NO_CHANNEL, "lscc", &[b"install", package]);
        self.call_system_chaincode(call).await.map(drop)
    }

    /// The chaincode packages in the format of Fabric 1.4 that are installed on the peer. Needs an
    /// administrator.
    pub async fn installed_legacy_packages(&self) -> Result<Vec<ChaincodeInfo>> {
        let call = Invocation::new(NO_CHANNEL, "lscc", &[b"getinstalledchaincodes"]);
        Ok(self.query::<ChaincodeQueryResponse>(call).await?.chaincodes)
    }

    /// The chaincodes that are instantiated in a channel.
    pub async fn instantiated_chaincodes(&self, channel: &str) -> Result<Vec<ChaincodeInfo>> {
        let call = Invocation::new(channel, "lscc", &[b"getchaincodes"]);
        Ok(self.query::<ChaincodeQueryResponse>(call).await?.chaincodes)
    }

    /// An instantiated chaincode as a definition with the sequence 0, or [`Error::NotFound`].
    pub async fn instantiated_definition(&self, channel: &str, name: &str) -> Result<Definition> {
        let arguments = [b"getccdata", channel.as_bytes(), name.as_bytes()];
        let call = Invocation::new(channel, "lscc", &arguments);
        let data: ChaincodeData = self.query(call).await?;

        let call = Invocation::new(channel, "lscc", &[b"getcollectionsconfig", name.as_bytes()]);
        let collections = match self.query(call).await {
            Err(Error::NotFound(_)) => CollectionConfigPackage::default(),
            result => result?,
        };

        let policy = ApplicationPolicy {
            signature_policy: data.policy,
            ..ApplicationPolicy::default()
        };
        Ok(Definition {
            name: name.to_owned(),
            version: data.version,
            endorsement_plugin: data.escc,
            validation_plugin: data.vscc,
            validation_parameter: policy.encode_to_vec(),
            collections: Some(collections),
            ..Definition::default()
        })
    }
}

impl Invocation {
    /// The call that starts the first version of a chaincode in a channel, in Fabric 1.4's
    /// lifecycle.
    pub fn instantiate(channel: &str, chaincode: &Instantiation) -> Self {
        lscc_invocation("deploy", channel, chaincode)
    }

    /// The call that replaces the version of a chaincode in a channel, in Fabric 1.4's lifecycle.
    pub fn upgrade(channel: &str, chaincode: &Instantiation) -> Self {
        lscc_invocation("upgrade", channel, chaincode)
    }
}

/// The call of `lscc` that deploys or upgrades a chaincode (fabric 1.4 `protos/utils/proputils.go`,
/// createProposalFromCDS).
fn lscc_invocation(function: &str, channel: &str, instantiation: &Instantiation) -> Invocation {
    let deployment = ChaincodeDeploymentSpec {
        chaincode_spec: Some(instantiation.spec.clone()),
        code_package: Vec::new(),
    };
    let arguments = [
        function.as_bytes(),
        channel.as_bytes(),
        &deployment.encode_to_vec(),
        &instantiation.policy.encode_to_vec(),
        instantiation.endorsement_plugin.as_bytes(),
        instantiation.validation_plugin.as_bytes(),
    ];

    let mut invocation = Invocation::new(channel, "lscc", &arguments);
    if let Some(collections) = &instantiation.collections {
        invocation.arguments.push(collections.encode_to_vec());
    }
    invocation
}
