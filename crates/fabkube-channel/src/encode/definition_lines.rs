//! A chaincode's definition as the keys of network.yaml that lead to it, and the difference between
//! two definitions in these keys.

use crate::config::policy::{decode_policy, encode_endorsement, signature_rule};
use fabric_proto::names::{DEFAULT_ENDORSEMENT_PLUGIN, DEFAULT_VALIDATION_PLUGIN};
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::policies::{POLICY_SIGNATURE, Policy, SignaturePolicyEnvelope};
use fabric_proto::rpc::lifecycle::{Definition, StaticCollectionConfig};
use prost::Message;
use serde_json::{Value, json};

/// Keys of network.yaml with their values as YAML, in the usual order.
type Entries = Vec<(String, String)>;

/// The YAML that gives a key of network.yaml the value that it has in a definition, such as
/// `version: "1.1"`; several lines for `collections`. Other companies have chosen the values, so
/// they are written as JSON.
pub fn definition_yaml(definition: &Definition, key: &str) -> String {
    if key == "sequence" {
        return format!("sequence: {}", definition.sequence);
    }
    match chaincode_entries(definition)
        .into_iter()
        .find(|(name, _)| name == key)
    {
        Some((_, value)) => format!("{key}: {value}"),
        None => collections_yaml(definition),
    }
}

/// The keys of a chaincode in network.yaml that are part of its definition, and have defaults.
pub const OPTIONAL_DEFINITION_KEYS: [&str; 5] = [
    "policy",
    "initRequired",
    "endorsementPlugin",
    "validationPlugin",
    "collections",
];

/// The lines of network.yaml that give a definition: `version`, `sequence`, and each key that is
/// not the default.
pub fn definition_yaml_lines(definition: &Definition) -> Vec<String> {
    let default = default_definition(&definition.version);
    let needed_keys = OPTIONAL_DEFINITION_KEYS
        .into_iter()
        .filter(|key| definition_yaml(definition, key) != definition_yaml(&default, key));

    let entries: Vec<_> = ["version", "sequence"]
        .into_iter()
        .chain(needed_keys)
        .map(|key| definition_yaml(definition, key))
        .collect();
    entries.join("\n").lines().map(str::to_owned).collect()
}

/// A line for each key of a chaincode and of its collections that `new` changes, such as
/// `~ version "1.0" → "1.1"`. For a first definition, these are the keys that are not the defaults.
pub fn definition_diff_lines(old: Option<&Definition>, new: &Definition) -> Vec<String> {
    let new_entries = all_entries(new);
    let Some(old_entries) = old.map(all_entries) else {
        let default_entries = chaincode_entries(&default_definition(&new.version));
        return new_entries
            .iter()
            .filter(|entry| !default_entries.contains(entry))
            .map(|(key, value)| format!("+ {key} {value}"))
            .collect();
    };

    let mut lines = Vec::new();
    for (key, value) in &new_entries {
        match old_entries.iter().find(|(old_key, _)| old_key == key) {
            Some((_, old_value)) if old_value == value => {}
            Some((_, old_value)) => lines.push(format!("~ {key} {old_value} → {value}")),
            None => lines.push(format!("+ {key} {value}")),
        }
    }
    for (key, value) in &old_entries {
        if new_entries.iter().all(|(new_key, _)| new_key != key) {
            lines.push(format!("- {key} {value}"));
        }
    }
    lines
}

/// The definition of a chaincode that has only a `version` in network.yaml.
pub fn default_definition(version: &str) -> Definition {
    Definition {
        version: version.to_owned(),
        validation_parameter: encode_endorsement(None),
        endorsement_plugin: DEFAULT_ENDORSEMENT_PLUGIN.to_owned(),
        validation_plugin: DEFAULT_VALIDATION_PLUGIN.to_owned(),
        ..Definition::default()
    }
}

fn all_entries(definition: &Definition) -> Entries {
    let mut entries = chaincode_entries(definition);
    for config in collections(definition) {
        for (key, value) in collection_entries(config) {
            entries.push((format!("collection `{}` {key}", config.name), value));
        }
    }
    entries
}

fn to_entries<const N: usize>(values: [(&str, Value); N]) -> Entries {
    values
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value.to_string()))
        .collect()
}

fn chaincode_entries(definition: &Definition) -> Entries {
    to_entries([
        ("version", quoted(&definition.version)),
        ("policy", quoted_policy(definition)),
        ("initRequired", definition.init_required.into()),
        ("endorsementPlugin", quoted(&definition.endorsement_plugin)),
        ("validationPlugin", quoted(&definition.validation_plugin)),
    ])
}

pub(super) fn collections(
    definition: &Definition,
) -> impl Iterator<Item = &StaticCollectionConfig> {
    definition
        .collections
        .iter()
        .flat_map(|package| &package.config)
        .filter_map(|config| config.static_collection_config.as_ref())
}

fn collections_yaml(definition: &Definition) -> String {
    let collections: Vec<String> = collections(definition).map(collection_yaml).collect();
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
    let mut lines = vec![format!("- name: {}", quoted(&config.name))];
    for (key, value) in collection_entries(config) {
        lines.push(format!("{key}: {value}"));
    }
    lines.join("\n  ")
}

fn collection_entries(config: &StaticCollectionConfig) -> Entries {
    let mut entries = to_entries([
        ("policy", quoted_rule(config.member_policy())),
        ("requiredPeerCount", config.required_peer_count.into()),
        ("maxPeerCount", config.maximum_peer_count.into()),
        ("blockToLive", config.block_to_live.into()),
        ("memberOnlyRead", config.member_only_read.into()),
        ("memberOnlyWrite", config.member_only_write.into()),
    ]);

    if let Some(policy) = &config.endorsement_policy {
        let entry = match &policy.channel_config_policy_reference {
            Some(path) => format!("channelConfigPolicy: {}", quoted(path)),
            None => format!(
                "signaturePolicy: {}",
                quoted_rule(policy.signature_policy.as_ref())
            ),
        };
        entries.push(("endorsementPolicy".to_owned(), format!("{{{entry}}}")));
    }
    entries
}

fn quoted_rule(envelope: Option<&SignaturePolicyEnvelope>) -> Value {
    // `signature_rule` refuses policies whose text would fill the memory.
    let envelope = envelope.filter(|envelope| signature_rule(envelope).is_some());
    let policy = Policy {
        r#type: POLICY_SIGNATURE,
        value: envelope.map(Message::encode_to_vec).unwrap_or_default(),
    };
    match decode_policy(&policy) {
        Some(policy) => policy.to_string().into(),
        None => "(network.yaml has no notation for this policy)".into(),
    }
}
