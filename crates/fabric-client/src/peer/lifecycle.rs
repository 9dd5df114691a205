//! The chaincode lifecycle of Fabric 2 and 3 (`_lifecycle`).

use crate::peer::{NO_CHANNEL, PeerClient};
use crate::proposal::Invocation;
use crate::{Error, Result};
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::rpc::lifecycle::{
    ApprovedResult, CheckCommitReadinessResult, CommittedChaincodes, CommittedResult, Definition,
    DefinitionQuery, DefinitionResult, InstallChaincodeArgs, InstalledChaincode,
    InstalledChaincodes,
};
use prost::Message;
use std::collections::BTreeMap;

/// Whether each organization of a channel has approved a definition, by MSP ID.
pub type Approvals = BTreeMap<String, bool>;

/// The committed definition of a chaincode in a channel, and which organizations have approved it.
#[derive(Clone, Debug, PartialEq)]
pub struct CommittedDefinition {
    pub definition: Definition,
    pub approvals: Approvals,
}

impl PeerClient {
    /// Installs a package and returns its ID, or fails with [`crate::Error::AlreadyExists`]. Needs
    /// an administrator.
    pub async fn install(&self, package: Vec<u8>) -> Result<String> {
        let arguments = InstallChaincodeArgs {
            chaincode_install_package: package,
        };
        let call = lifecycle_invocation(NO_CHANNEL, "InstallChaincode", &arguments);
        Ok(self.query::<InstalledChaincode>(call).await?.package_id)
    }

    /// The chaincode packages that are installed on the peer. Needs an administrator.
    pub async fn installed_packages(&self) -> Result<Vec<InstalledChaincode>> {
        let answer: InstalledChaincodes = self
            .query(lifecycle_invocation(
                NO_CHANNEL,
                "QueryInstalledChaincodes",
                &(),
            ))
            .await?;
        Ok(answer.installed_chaincodes)
    }

    /// The names of the chaincodes that have a committed definition in a channel.
    pub async fn committed_chaincodes(&self, channel: &str) -> Result<Vec<String>> {
        let call = lifecycle_invocation(channel, "QueryChaincodeDefinitions", &());
        let answer: CommittedChaincodes = self.query(call).await?;
        Ok(answer
            .chaincode_definitions
            .into_iter()
            .map(|chaincode| chaincode.name)
            .collect())
    }

    /// The committed definition of a chaincode, with its approvals. Fails with
    /// [`crate::Error::NotFound`] if the channel does not define the chaincode.
    pub async fn committed_definition(
        &self,
        channel: &str,
        name: &str,
    ) -> Result<CommittedDefinition> {
        let query = DefinitionQuery {
            name: name.to_owned(),
            ..DefinitionQuery::default()
        };
        let invocation = lifecycle_invocation(channel, "QueryChaincodeDefinition", &query);
        let payload = self.call_system_chaincode(invocation).await?;
        // The payload is decoded twice, because each type declares only some of its fields.
        Ok(CommittedDefinition {
            definition: decode_definition(query.name, &payload)?,
            approvals: CommittedResult::decode(&*payload)?.approvals,
        })
    }

    /// The endorsement policy of a chaincode, in either lifecycle.
    pub async fn endorsement_policy(&self, channel: &str, name: &str) -> Result<ApplicationPolicy> {
        let definition = match self.committed_definition(channel, name).await {
            Ok(committed) => committed.definition,
            Err(_) => self.instantiated_definition(channel, name).await?,
        };
        Ok(ApplicationPolicy::decode(
            &*definition.validation_parameter,
        )?)
    }

    /// The chaincode definition that the peer's organization has approved for a sequence, or
    /// [`crate::Error::NotFound`]. Needs an administrator, and Fabric 2.2 or later.
    pub async fn approved_definition(
        &self,
        channel: &str,
        name: &str,
        sequence: i64,
    ) -> Result<Definition> {
        let query = DefinitionQuery {
            name: name.to_owned(),
            sequence,
        };
        let invocation = lifecycle_invocation(channel, "QueryApprovedChaincodeDefinition", &query);
        let payload = self.call_system_chaincode(invocation).await?;
        // The payload is decoded twice, because each type declares only some of its fields.
        Ok(Definition {
            source: ApprovedResult::decode(&*payload)?.source,
            ..decode_definition(query.name, &payload)?
        })
    }

    /// Whether `Init` has been called for a chaincode that requires it. To find out, this proposes
    /// the call: if it is the first, the peer runs `Init`, but nothing is committed.
    pub async fn is_initialized(&self, channel: &str, name: &str) -> Result<bool> {
        let call = Invocation {
            is_init: true,
            ..Invocation::new(channel, name, &[])
        };
        match self.call_system_chaincode(call).await {
            Err(Error::AlreadyExists(_)) => Ok(true),
            Ok(_) | Err(Error::Chaincode(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Whether each organization has approved `definition`, by MSP ID. The definition must have the
    /// chaincode's next sequence.
    pub async fn commit_readiness(
        &self,
        channel: &str,
        definition: &Definition,
    ) -> Result<Approvals> {
        let call =
            lifecycle_invocation(channel, "CheckCommitReadiness", &without_source(definition));
        let answer: CheckCommitReadinessResult = self.query(call).await?;
        Ok(answer.approvals)
    }
}

impl Invocation {
    /// The call that approves a chaincode definition for an organization. Its administrator must
    /// sign the call, and one of its peers must endorse it.
    pub fn approve(channel: &str, definition: &Definition) -> Self {
        lifecycle_invocation(channel, "ApproveChaincodeDefinitionForMyOrg", definition)
    }

    /// The call that commits a chaincode definition. Its endorsers must satisfy the channel's
    /// `LifecycleEndorsement`.
    pub fn commit(channel: &str, definition: &Definition) -> Self {
        let definition = without_source(definition);
        lifecycle_invocation(channel, "CommitChaincodeDefinition", &definition)
    }
}

fn lifecycle_invocation(channel: &str, function: &str, arguments: &impl Message) -> Invocation {
    let arguments = arguments.encode_to_vec();
    Invocation::new(
        channel,
        LIFECYCLE_CHAINCODE,
        &[function.as_bytes(), &arguments],
    )
}

fn without_source(definition: &Definition) -> Definition {
    Definition {
        source: None,
        ..definition.clone()
    }
}

fn decode_definition(name: String, payload: &[u8]) -> Result<Definition> {
    let result = DefinitionResult::decode(payload)?;
    Ok(Definition {
        name,
        sequence: result.sequence,
        version: result.version,
        endorsement_plugin: result.endorsement_plugin,
        validation_plugin: result.validation_plugin,
        validation_parameter: result.validation_parameter,
        collections: result.collections,
        init_required: result.init_required,
        source: None,
    })
}
