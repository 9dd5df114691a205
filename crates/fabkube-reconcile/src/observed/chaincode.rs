//! The definitions of a chaincode that a channel has committed, or that orgs have approved.

use super::{Observed, QueryResult};
use fabkube_channel::definition_yaml;
use fabkube_desired::{DesiredChaincode, DesiredChannel};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use fabric_client::peer::Approvals;
use fabric_proto::rpc::lifecycle;
use std::collections::{BTreeMap, BTreeSet};

/// The definitions of one chaincode that an org has approved.
#[derive(Clone, Debug, Default)]
pub struct OrgApprovals {
    /// The definition that the org has approved for the committed sequence, if any.
    pub current: Option<lifecycle::Definition>,
    /// The definition that the org has approved for the next sequence, if any. It is queried only
    /// if the files need that sequence, or if others could commit it.
    pub for_next_sequence: Option<lifecycle::Definition>,
    /// Whether none of the org's peers knows which package the org has approved. That is private
    /// data, which peers lose with their volumes.
    pub is_package_id_lost: bool,
}

/// The definitions of a chaincode in a channel.
#[derive(Clone, Debug, Default)]
pub struct ObservedChaincode {
    /// The definition that the channel uses. `None` if none has been committed.
    pub committed: Option<ObservedDefinition>,
    /// The definition for the next sequence, if the files want another definition than the
    /// committed one, and one of the project's orgs has approved it.
    pub pending: Option<ObservedDefinition>,
    /// The approvals of each org, by MSP ID. Only orgs with a peer that has all blocks are listed.
    pub approvals_by_org: BTreeMap<String, OrgApprovals>,
    /// Whether `Init` has been called for the committed definition. `None` if the definition does
    /// not require `Init`, or if the observation is not for a plan.
    pub is_initialized: Option<QueryResult<bool>>,
    /// Whether the chaincode was instantiated in Fabric 1.4, so that its first definition finds
    /// existing data. It is queried only if the files require `Init`.
    pub is_instantiated: bool,
}

impl Observed {
    /// The definitions of a chaincode in a channel, if they were read.
    pub fn chaincode(&self, channel: &str, name: &str) -> Option<&ObservedChaincode> {
        self.channels
            .get(channel)?
            .chaincodes
            .get(name)?
            .as_ref()
            .ok()
    }

    /// The committed definition of a chaincode in a channel, if it is known to have one.
    pub fn committed(&self, channel: &str, name: &str) -> Option<&ObservedDefinition> {
        self.chaincode(channel, name)?.committed.as_ref()
    }

    /// The MSP IDs that the endorsement policy of a definition names. Empty if that is unknown.
    pub fn endorsing_orgs(
        &self,
        channel: &str,
        definition: &ObservedDefinition,
    ) -> BTreeSet<String> {
        let rule = self
            .running_config(channel)
            .and_then(|config| config.endorsement_rule(&definition.content));
        let msp_ids = rule.iter().flat_map(|rule| rule.msp_ids());
        msp_ids.map(str::to_owned).collect()
    }
}

impl ObservedChaincode {
    /// The message and the help if the files of a shared channel have the committed definition with
    /// a later sequence, although one of our orgs has yet to approve the committed one. `None` if
    /// another company has approved that later sequence too.
    pub(crate) fn skipped_sequence(
        &self,
        channel: &DesiredChannel,
        chaincode: &DesiredChaincode,
    ) -> Option<(String, Advice)> {
        let committed = self.committed.as_ref()?;
        let lacks_own_approval = chaincode
            .orgs
            .iter()
            .any(|org| committed.approvals.get(org) == Some(&false));
        let is_wanted_by_others = channel
            .external_msp_ids
            .iter()
            .any(|org| self.is_next_approved_by(org));
        let is_skipped = !channel.external_msp_ids.is_empty()
            && committed.first_differing_field(chaincode) == Some("sequence")
            && lacks_own_approval
            && !is_wanted_by_others;
        if !is_skipped {
            return None;
        }

        let sequence = committed.content.sequence;
        let message = format!(
            "`{}` has committed your definition of `{}` as sequence {sequence}, but your files say \
             {}, so your peers do not endorse it",
            channel.name, chaincode.name, chaincode.definition.sequence
        );
        let help = advice!(
            "write {}, and run {}",
            chaincode.item.sequence_setting(sequence),
            command::apply()
        );
        Some((message, help))
    }

    /// Whether an org has approved the committed definition.
    pub fn is_committed_with_approval_of(&self, msp_id: &str) -> bool {
        self.committed
            .as_ref()
            .is_some_and(|committed| committed.approvals.get(msp_id) == Some(&true))
    }

    /// The sequence of the committed definition; 0 if the channel has none.
    pub fn committed_sequence(&self) -> i64 {
        self.committed
            .as_ref()
            .map_or(0, |committed| committed.content.sequence)
    }

    /// Whether no other version has run before the committed one, so that it started without data.
    pub fn is_first_version(&self) -> bool {
        let sequence = self
            .committed
            .as_ref()
            .and_then(|committed| committed.sequence);
        sequence == Some(1) && !self.is_instantiated
    }

    /// Whether an org has approved the definition in the files as the next one.
    pub fn is_next_approved_by(&self, msp_id: &str) -> bool {
        self.pending
            .iter()
            .any(|definition| definition.approvals.get(msp_id) == Some(&true))
    }
}

/// The collections of a definition, by name.
pub fn collections_by_name(
    definition: &lifecycle::Definition,
) -> BTreeMap<&str, &lifecycle::StaticCollectionConfig> {
    definition
        .collections
        .iter()
        .flat_map(|package| &package.config)
        .filter_map(|config| config.static_collection_config.as_ref())
        .map(|collection| (&*collection.name, collection))
        .collect()
}

/// A chaincode definition that peers have reported, with its approvals.
#[derive(Clone, Debug, Default, serde::Serialize)]
pub struct ObservedDefinition {
    pub version: String,
    /// The sequence number of the definition. `None` in Fabric 1.4, which has no sequences.
    pub sequence: Option<u64>,
    /// Whether each org has approved the definition, by MSP ID. Empty in Fabric 1.4.
    pub approvals: Approvals,
    /// The complete definition, as Fabric's message.
    #[serde(skip)]
    pub content: lifecycle::Definition,
}

impl ObservedDefinition {
    /// Combines a peer's answers about a definition and its approvals.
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

    /// The keys of network.yaml in which this definition differs from the files.
    pub(crate) fn differing_keys(&self, desired: &DesiredChaincode) -> Vec<&'static str> {
        let expected = &desired.definition;
        let actual = &self.content;
        let differences = [
            ("version", actual.version != expected.version),
            (
                "policy",
                actual.validation_parameter != expected.validation_parameter,
            ),
            (
                "collections",
                collections_by_name(actual) != collections_by_name(expected),
            ),
            (
                "initRequired",
                actual.init_required != expected.init_required,
            ),
            (
                "endorsementPlugin",
                actual.endorsement_plugin != expected.endorsement_plugin,
            ),
            (
                "validationPlugin",
                actual.validation_plugin != expected.validation_plugin,
            ),
            // The sequence in the files is only a minimum.
            ("sequence", actual.sequence < expected.sequence),
        ];
        differences
            .into_iter()
            .filter_map(|(key, differs)| differs.then_some(key))
            .collect()
    }

    /// The first key of network.yaml in which this definition differs from the files. `None` if
    /// they match.
    pub fn first_differing_field(&self, desired: &DesiredChaincode) -> Option<&'static str> {
        self.differing_keys(desired).first().copied()
    }

    /// The last part of a help message, with the lines of network.yaml that give this definition
    /// to the channel of `desired`, and to no other.
    pub fn how_to_accept(&self, desired: &DesiredChaincode) -> String {
        let mut keys = self.differing_keys(desired);
        let has_outdated_sequence =
            (1..self.content.sequence).contains(&desired.definition.sequence);
        if has_outdated_sequence {
            keys.push("sequence");
        }
        let lines: Vec<_> = keys
            .iter()
            .map(|key| definition_yaml(&self.content, key))
            .collect();
        let lines = lines.join("\n");

        let item = &desired.item;
        let (place, yaml) = if keys.iter().any(|key| item.is_place_for(key)) {
            let indented_lines = lines.replace('\n', "\n  ");
            let yaml = format!("- name: {}\n  {indented_lines}", item.channel);
            ("this item of the chaincode's `channels`", yaml)
        } else {
            ("the chaincode's entry", lines)
        };
        let code = if keys.contains(&"version") {
            ", with the `image` or `path` of that version"
        } else {
            ""
        };
        format!("to accept the committed definition, write these keys in {place}{code}:\n{yaml}")
    }

    /// Whether this definition matches the one in the files.
    pub fn matches(&self, desired: &DesiredChaincode) -> bool {
        self.first_differing_field(desired).is_none()
    }

    /// Whether this definition matches the one in the files, apart from a lower sequence.
    pub fn has_content_of(&self, desired: &DesiredChaincode) -> bool {
        matches!(self.first_differing_field(desired), None | Some("sequence"))
    }
}
