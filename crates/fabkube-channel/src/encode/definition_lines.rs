//! A chaincode's definition as the lines of network.yaml that lead to it.

use crate::config::policy::{decode_policy, encode_endorsement};
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::policies::{POLICY_SIGNATURE, Policy, SignaturePolicyEnvelope};
use fabric_proto::rpc::lifecycle::{Definition, StaticCollectionConfig};
use prost::Message;
use serde_json::{Value, json};

/// The YAML lines for a chaincode's entry in network.yaml that lead to this definition in a
/// channel. Other companies have chosen the values, so they are written as JSON.
pub fn definition_yaml(definition: &Definition, channel: &str) -> String {
    let mut lines = vec![format!("version: {}", quoted(&definition.version))];
    // A chaincode that Fabric 1.4 has instantiated has no sequence.
    if definition.sequence > 0 {
        lines.push(format!("sequence: {}", definition.sequence));
    }
    lines.push(format!("initRequired: {}", definition.init_required));
    for (key, plugin, default_plugin) in [
        ("endorsementPlugin", &definition.endorsement_plugin, "escc"),
        ("validationPlugin", &definition.validation_plugin, "vscc"),
    ] {
        if plugin != default_plugin {
            lines.push(format!("{key}: {}", quoted(plugin)));
        }
    }
    lines.push(format!("channels: [{}]", channel_yaml(definition, channel)));

    let collections: Vec<String> = definition
        .collections
        .iter()
        .flat_map(|package| &package.config)
        .filter_map(|config| config.static_collection_config.as_ref())
        .map(collection_yaml)
        .collect();
    if collections.is_empty() {
        lines.push("collections: []".to_owned());
    } else {
        lines.push(format!("collections:\n{}", collections.join("\n")));
    }
    lines.join("\n")
}

fn channel_yaml(definition: &Definition, channel: &str) -> String {
    let default_policy = encode_endorsement(None);
    if definition.validation_parameter == default_policy {
        return format!("{{name: {channel}}}");
    }

    let policy =
        ApplicationPolicy::decode(definition.validation_parameter.as_slice()).unwrap_or_default();
    let quoted_policy = match &policy.channel_config_policy_reference {
        Some(path) => quoted(path),
        None => quoted_rule(policy.signature_policy.as_ref()),
    };
    format!("{{name: {channel}, policy: {quoted_policy}}}")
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
