//! Reads a definition that somebody has approved or committed, and compares it with that of the
//! files. Peers count two approvals as the same only if their bytes are equal, so the order of
//! names matters (fabric `core/chaincode/lifecycle/lifecycle.go`, `ChaincodeParameters.Equal`).

use super::definition_lines::{collections, definition_diff_lines};
use crate::config::policy::{decode_policy, encode_endorsement, signature_policy, signature_rule};
use fabkube_network::{Policy, Rule};
use fabric_proto::names::{DEFAULT_ENDORSEMENT_PLUGIN, DEFAULT_VALIDATION_PLUGIN};
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::policies::{self, POLICY_SIGNATURE, SignaturePolicyEnvelope};
use fabric_proto::rpc::lifecycle::Definition;
use prost::Message;

/// Decodes the argument of an approval or a commit, and fills in the defaults as peers do
/// (`SetChaincodeDefinitionDefaults`). `None` if it is malformed.
pub fn decode_definition_argument(argument: &[u8]) -> Option<Definition> {
    let mut definition = Definition::decode(argument).ok()?;
    if definition.endorsement_plugin.is_empty() {
        DEFAULT_ENDORSEMENT_PLUGIN.clone_into(&mut definition.endorsement_plugin);
    }
    if definition.validation_plugin.is_empty() {
        DEFAULT_VALIDATION_PLUGIN.clone_into(&mut definition.validation_plugin);
    }
    if definition.validation_parameter.is_empty() {
        definition.validation_parameter = encode_endorsement(None);
    }
    definition.collections.get_or_insert_default();
    Some(definition)
}

/// How an approved definition differs from the one in the files, apart from sequence and package.
#[derive(Clone, Debug, Default)]
pub struct DefinitionDifference {
    /// The changes that lead from the files to the approval. Empty only if peers see no difference.
    pub lines: Vec<String>,
    /// Whether both have the same meaning, but list organizations or collections in another order.
    pub is_only_order: bool,
}

impl DefinitionDifference {
    pub fn new(files: &Definition, approved: &Definition) -> Self {
        if content(files) == content(approved) {
            return Self::default();
        }

        let mut lines = definition_diff_lines(Some(files), approved);
        let old_order = shared_collection_names(files, approved);
        let new_order = shared_collection_names(approved, files);
        if old_order != new_order {
            lines.push(format!(
                "~ order of collections {old_order:?} → {new_order:?}"
            ));
        }
        if lines.is_empty() {
            lines.push("~ the encoding of a policy".to_owned());
            return Self {
                lines,
                is_only_order: false,
            };
        }
        Self {
            lines,
            is_only_order: sorted_content(files) == sorted_content(approved),
        }
    }
}

/// Whether lines of network.yaml can give exactly this definition. Fabric's SDKs can build policies
/// that `peer` and fabkube cannot.
pub fn can_write_definition(definition: &Definition) -> bool {
    let parameter = &definition.validation_parameter;
    let can_write_endorsement = ApplicationPolicy::decode(parameter.as_slice())
        .is_ok_and(|policy| policy.encode_to_vec() == *parameter && can_write_policy(&policy));

    can_write_endorsement
        && collections(definition).all(|config| {
            config.member_policy().is_some_and(can_write_rule)
                && config.endorsement_policy.iter().all(can_write_policy)
        })
}

fn can_write_policy(policy: &ApplicationPolicy) -> bool {
    match (
        &policy.signature_policy,
        &policy.channel_config_policy_reference,
    ) {
        (Some(envelope), None) => can_write_rule(envelope),
        (None, Some(path)) => path.starts_with('/'),
        _ => false,
    }
}

fn can_write_rule(envelope: &SignaturePolicyEnvelope) -> bool {
    let Some(rule @ Rule::OutOf { .. }) = exact_rule(envelope) else {
        return false;
    };
    // With other characters, a name could pose as a part of the rule.
    let is_name_character = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-');
    let has_plain_names = rule
        .principals()
        .iter()
        .all(|principal| principal.msp_id.chars().all(is_name_character));
    has_plain_names && signature_policy(&rule) == *envelope
}

/// The rule with all its gates, unlike that of `signature_rule`.
fn exact_rule(envelope: &SignaturePolicyEnvelope) -> Option<Rule> {
    // This refuses policies that would fill the memory.
    signature_rule(envelope)?;
    let policy = policies::Policy {
        r#type: POLICY_SIGNATURE,
        value: envelope.encode_to_vec(),
    };
    match decode_policy(&policy)? {
        Policy::Signature(rule) => Some(rule),
        Policy::ImplicitMeta { .. } => None,
    }
}

/// The names of the collections of `definition` that `other` also has, in their order.
fn shared_collection_names<'a>(definition: &'a Definition, other: &Definition) -> Vec<&'a str> {
    collections(definition)
        .map(|config| config.name.as_str())
        .filter(|name| collections(other).any(|config| config.name == *name))
        .collect()
}

fn content(definition: &Definition) -> Definition {
    Definition {
        sequence: 0,
        source: None,
        ..definition.clone()
    }
}

/// The content of a definition, with its collections and the operands of its rules sorted.
fn sorted_content(definition: &Definition) -> Definition {
    let mut sorted = content(definition);
    if let Ok(mut policy) = ApplicationPolicy::decode(sorted.validation_parameter.as_slice()) {
        sort_policy(&mut policy.signature_policy);
        sorted.validation_parameter = policy.encode_to_vec();
    }

    let entries = &mut sorted.collections.get_or_insert_default().config;
    let configs = entries
        .iter_mut()
        .filter_map(|entry| entry.static_collection_config.as_mut());
    for config in configs {
        if let Some(members) = &mut config.member_orgs_policy {
            sort_policy(&mut members.signature_policy);
        }
        if let Some(endorsement) = &mut config.endorsement_policy {
            sort_policy(&mut endorsement.signature_policy);
        }
    }
    entries.sort_by_cached_key(Message::encode_to_vec);
    sorted
}

fn sort_policy(envelope: &mut Option<SignaturePolicyEnvelope>) {
    if let Some(mut rule) = envelope.as_ref().and_then(exact_rule) {
        sort_operands(&mut rule);
        *envelope = Some(signature_policy(&rule));
    }
}

fn sort_operands(rule: &mut Rule) {
    if let Rule::OutOf { rules, .. } = rule {
        rules.iter_mut().for_each(sort_operands);
        rules.sort_by_cached_key(ToString::to_string);
    }
}
