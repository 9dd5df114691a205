//! A chaincode's definition as `peer lifecycle chaincode querycommitted --output json` prints it.
//! That uses Go's `encoding/json`, which names choices by their Go types and omits empty fields.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_network::Lifecycle;
use fabric_proto::policies::{SignaturePolicy, SignaturePolicyEnvelope};
use fabric_proto::rpc::lifecycle::{Definition, StaticCollectionConfig};
use serde_json::{Value, json};

/// A chaincode definition as JSON with sorted keys, equal to what `definition` in
/// `templates/job/_compare.jq` computes from the output of `peer`. For Fabric 1.4, `peer` shows
/// only the version.
pub fn definition_json(definition: &Definition, lifecycle: Lifecycle) -> Value {
    if lifecycle == Lifecycle::Instantiation {
        return json!({"version": definition.version});
    }

    let mut collections: Vec<_> = definition
        .collections
        .iter()
        .flat_map(|package| &package.config)
        .filter_map(|config| config.static_collection_config.as_ref())
        .collect();
    collections.sort_by_key(|collection| &collection.name);

    let mut object = without_empty_fields(json!({
        "version": definition.version,
        "endorsement_plugin": definition.endorsement_plugin,
        "validation_plugin": definition.validation_plugin,
        "validation_parameter": BASE64_STANDARD.encode(&definition.validation_parameter),
        "init_required": definition.init_required,
        "collections": collections.into_iter().map(collection_json).collect::<Value>(),
    }));
    object.sort_all_objects();
    object
}

fn collection_json(config: &StaticCollectionConfig) -> Value {
    let member_policy = config.member_policy().map(policy_json);
    let endorsement = config.endorsement_policy.as_ref().map(|policy| {
        let policy_fields = without_empty_fields(json!({
            "SignaturePolicy": policy.signature_policy.as_ref().map(policy_json),
            "ChannelConfigPolicyReference": policy.channel_config_policy_reference,
        }));
        json!({"Type": policy_fields})
    });

    without_empty_fields(json!({
        "name": config.name,
        "member_orgs_policy": {"Payload": {"SignaturePolicy": member_policy}},
        "required_peer_count": config.required_peer_count,
        "maximum_peer_count": config.maximum_peer_count,
        "block_to_live": config.block_to_live,
        "member_only_read": config.member_only_read,
        "member_only_write": config.member_only_write,
        "endorsement_policy": endorsement,
    }))
}

fn policy_json(policy: &SignaturePolicyEnvelope) -> Value {
    let identities: Value = policy
        .identities
        .iter()
        .map(|identity| json!({"principal": BASE64_STANDARD.encode(&identity.principal)}))
        .collect();
    json!({"rule": policy.rule.as_ref().map(rule_json), "identities": identities})
}

fn rule_json(policy: &SignaturePolicy) -> Value {
    match &policy.n_out_of {
        Some(gate) => {
            let rules: Value = gate.rules.iter().map(rule_json).collect();
            json!({"Type": {"NOutOf": without_empty_fields(json!({"n": gate.n, "rules": rules}))}})
        }
        None => json!({"Type": {"SignedBy": policy.signed_by}}),
    }
}

fn without_empty_fields(mut object: Value) -> Value {
    let empty_values = [json!(null), json!(false), json!(0), json!([])];
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|_, value| !empty_values.contains(value));
    }
    object
}
