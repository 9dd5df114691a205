//! A chaincode's definition as the keys of network.yaml that lead to it.

use crate::config::policy::decode_policy;
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::policies::{POLICY_SIGNATURE, Policy, SignaturePolicyEnvelope};
use fabric_proto::rpc::lifecycle::{Definition, StaticCollectionConfig};
use prost::Message;
use serde_json::{Value, json};

/// The YAML that gives a key of network.yaml the value that it has in a definition, such as
/// `version: "1.1"`; several lines for `collections`. Other companies have chosen the values, so
/// they are written as JSON.
pub fn definition_yaml(definition: &Definition, key: &str) -> String {
    let value = match key {
        "version" => quoted(&definition.version),
        "sequence" => definition.sequence.into(),
        "policy" => quoted_policy(definition),
        "initRequired" => definition.init_required.into(),
        "endorsementPlugin" => quoted(&definition.endorsement_plugin),
        "validationPlugin" => quoted(&definition.validation_plugin),
        _ => return collections_yaml(definition),
    };
    format!("{key}: {value}")
}

fn collections_yaml(definition: &Definition) -> String {
    let collections: Vec<String> = definition
        .collections
        .iter()
        .flat_map(|package| &package.config)
        .filter_map(|config| config.static_collection_config.as_ref())
        .map(collection_yaml)
        .collect();
    if collections.is_empty() {
        "collections: []".to_owned()
    } else {
        format!("collections:\n{}", collections.join("\n"))
    }
}

fn quoted_policy(definition: &Definition) -> Value {
    let policy =
        ApplicationPolicy::decode(definition.validation_parameter.as_slice()).unwrap_or_default();
    match &policy.channel_config_policy_reference {
        Some(path) => quoted(path),
        None => quoted_rule(policy.signature_policy.as_ref()),
    }
}

/// Quotes a text as in JSON, which is also valid YAML.
fn quoted(text: &str) -> Value {
    json!(text)
}

fn collection_yaml(config: &StaticCollectionConfig) -> String {
    let mut lines = vec![
        format!("- name: {}", quoted(&config.name)),
        format!("policy: {}", quoted_rule(config.member_policy())),
        format!("requiredPeerCount: {}", config.required_peer_count),
        format!("maxPeerCount: {}", config.maximum_peer_count),
        format!("blockToLive: {}", config.block_to_live),
        format!("memberOnlyRead: {}", config.member_only_read),
        format!("memberOnlyWrite: {}", config.member_only_write),
    ];

    if let Some(policy) = &config.endorsement_policy {
        let entry = match &policy.channel_config_policy_reference {
            Some(path) => format!("channelConfigPolicy: {}", quoted(path)),
            None => format!(
                "signaturePolicy: {}",
                quoted_rule(policy.signature_policy.as_ref())
            ),
        };
        lines.push(format!("endorsementPolicy: {{{entry}}}"));
    }
    lines.join("\n  ")
}

fn quoted_rule(envelope: Option<&SignaturePolicyEnvelope>) -> Value {
    let policy = Policy {
        r#type: POLICY_SIGNATURE,
        value: envelope.map(Message::encode_to_vec).unwrap_or_default(),
    };
    match decode_policy(&policy) {
        Some(policy) => policy.to_string().into(),
        None => "(network.yaml has no notation for this policy)".into(),
    }
}
