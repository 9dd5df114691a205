//! The definitions of a chaincode that a channel has committed, or that orgs have approved.

use super::Fact;
use fabkube_generate::channel::definition_lines;
use fabkube_generate::desired;
use fabric_client::peer::Approvals;
use fabric_proto::rpc::lifecycle;
use std::collections::BTreeMap;

/// What an org has approved.
#[derive(Clone, Debug, Default)]
pub struct Approved {
    /// For the committed sequence.
    pub current: Option<lifecycle::Definition>,
    /// For the next one; only known if the files need it, or if others could commit it.
    pub next: Option<lifecycle::Definition>,
    /// Whether none of its peers knows which package it has approved. That is private data, which
    /// they lose with their volumes.
    pub is_lost: bool,
}

/// The definitions of a chaincode in a channel.
#[derive(Clone, Debug, Default)]
pub struct ObservedChaincode {
    pub committed: Option<Definition>,
    /// The next one, if the files want another definition and an org of theirs has approved it.
    pub pending: Option<Definition>,
    /// By MSP ID, for orgs with a peer that has all blocks.
    pub approved: BTreeMap<String, Approved>,
    /// For a plan, if the committed definition requires a first call.
    pub is_initialized: Option<Fact<bool>>,
    /// Whether its first definition replaces a chaincode of Fabric 1.4, with its data. Only asked if
    /// the files require `Init`.
    pub is_instantiated: bool,
}

impl ObservedChaincode {
    /// Whether no other version has run before the committed one, so that it started without data.
    pub fn is_first(&self) -> bool {
        let sequence = self.committed.as_ref().and_then(|found| found.sequence);
        sequence == Some(1) && !self.is_instantiated
    }

    /// Whether an org has approved the definition in the files as the next one.
    pub fn is_approved_by(&self, msp_id: &str) -> bool {
        self.pending
            .iter()
            .any(|definition| definition.approvals.get(msp_id) == Some(&true))
    }
}

/// The collections of a definition, by name.
pub fn collections(
    of: &lifecycle::Definition,
) -> BTreeMap<&str, &lifecycle::StaticCollectionConfig> {
    let all = of.collections.iter().flat_map(|package| &package.config);
    all.filter_map(|config| config.static_collection_config.as_ref())
        .map(|collection| (&*collection.name, collection))
        .collect()
}

/// A chaincode definition.
#[derive(Clone, Debug, Default, serde::Serialize)]
pub struct Definition {
    pub version: String,
    /// Fabric 1.4 has neither sequences nor approvals.
    pub sequence: Option<u64>,
    pub approvals: Approvals,
    /// All its fields.
    #[serde(skip)]
    pub content: lifecycle::Definition,
}

impl Definition {
    /// From a peer's answers.
    pub fn new(content: lifecycle::Definition, approvals: Approvals) -> Self {
        Self {
            version: content.version.clone(),
            sequence: content
                .sequence
                .try_into()
                .ok()
                .filter(|sequence| *sequence > 0),
            approvals,
            content,
        }
    }

    /// The first key of network.yaml in which it differs from the files.
    pub fn difference(&self, desired: &desired::DesiredChaincode) -> Option<&'static str> {
        let wanted = &desired.definition;
        if self.version != wanted.version {
            return Some("version");
        }

        let found = &self.content;
        let differences = [
            (
                "policy",
                found.validation_parameter != wanted.validation_parameter,
            ),
            ("collections", collections(found) != collections(wanted)),
            ("initRequired", found.init_required != wanted.init_required),
            (
                "endorsementPlugin",
                found.endorsement_plugin != wanted.endorsement_plugin,
            ),
            (
                "validationPlugin",
                found.validation_plugin != wanted.validation_plugin,
            ),
            ("sequence", found.sequence < wanted.sequence),
        ];
        differences
            .iter()
            .find(|(_, differs)| *differs)
            .map(|(what, _)| *what)
    }

    /// The end of a help, with the lines of network.yaml that lead to this definition.
    pub fn how_to_accept(&self, channel: &str) -> String {
        format!(
            "to accept the committed definition, write these keys in the chaincode's entry:\n{}",
            definition_lines(&self.content, channel)
        )
    }

    /// Whether it is the definition in the files.
    pub fn is(&self, desired: &desired::DesiredChaincode) -> bool {
        self.difference(desired).is_none()
    }

    /// Whether it is the definition in the files, possibly with a lower sequence.
    pub fn has_content_of(&self, desired: &desired::DesiredChaincode) -> bool {
        matches!(self.difference(desired), None | Some("sequence"))
    }
}
