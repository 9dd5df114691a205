//! Policies as written in configtx.yaml. Units and identities, such as those of BFT's consenters,
//! have no notation there, so their names are printed.

use super::page::{display_name, fingerprint_and_checksum, json_bytes};
use super::{json_array, json_str, undescribed_fields};
use fabkube_crypto::Certificate;
use fabkube_network::{ImplicitRule, Policy, Principal, PrincipalRole, format_n_out_of};
use fabric_proto::policies::{POLICY_IMPLICIT_META, POLICY_SIGNATURE};
use serde_json::Value;

/// Formats the JSON of a policy as configtx.yaml writes it, such as `MAJORITY Admins`,
/// `OR('Org1MSP.admin')`, `OutOf(3, 'OrdererMSP orderer0.example.com', …)`.
pub fn format_policy(policy: &Value) -> String {
    let value = &policy["value"];
    let policy_type = policy["type"]
        .as_i64()
        .and_then(|number| i32::try_from(number).ok());
    match policy_type {
        Some(POLICY_SIGNATURE) => {
            let rule = &value["rule"];
            let needs_no_signature = rule["n_out_of"]["n"] == 0;
            if needs_no_signature {
                "always satisfied".to_owned()
            } else {
                format_rule(rule, json_array(&value["identities"]))
            }
        }
        Some(POLICY_IMPLICIT_META) => match parse_implicit_rule(json_str(&value["rule"])) {
            Some(rule) => Policy::ImplicitMeta {
                rule,
                sub_policy: json_str(&value["sub_policy"]).to_owned(),
            }
            .to_string(),
            None => "ImplicitMeta policy with an unknown rule".to_owned(),
        },
        Some(unknown_type) => format!("unknown type {unknown_type}"),
        None => "none".to_owned(),
    }
}

/// Formats the JSON of a policy like [`format_policy`], followed by the fields that this notation
/// omits.
pub(crate) fn format_policy_in_full(value: &Value) -> String {
    let mut parts = vec![format_policy(value)];
    for (name, text) in undescribed_fields(value, format_policy) {
        parts.push(format!("{name}: {text}"));
    }
    parts.join("; ")
}

fn parse_implicit_rule(name: &str) -> Option<ImplicitRule> {
    [ImplicitRule::Any, ImplicitRule::All, ImplicitRule::Majority]
        .into_iter()
        .find(|rule| rule.to_string() == name)
}

/// Formats a signature rule. The recursion is bounded, because the decoder limits how deep JSON is
/// nested.
fn format_rule(rule: &Value, identities: &[Value]) -> String {
    let n_out_of = &rule["n_out_of"];
    if n_out_of.is_object() {
        let rules: Vec<String> = json_array(&n_out_of["rules"])
            .iter()
            .map(|subrule| format_rule(subrule, identities))
            .collect();
        let threshold = n_out_of["n"]
            .as_i64()
            .and_then(|n| u32::try_from(n).ok())
            .unwrap_or_default();
        return format_n_out_of(threshold, &rules);
    }

    let signer = rule["signed_by"]
        .as_u64()
        .and_then(|index| usize::try_from(index).ok())
        .and_then(|index| identities.get(index));
    match signer {
        // Unescaped quotes in an MSP ID could make one principal look like two.
        Some(identity) => format!("'{}'", format_principal(identity).escape_debug()),
        None => "nobody".to_owned(),
    }
}

/// A role as configtx.yaml writes it, an organizational unit, or the name in a certificate.
fn format_principal(msp_principal: &Value) -> String {
    let principal = &msp_principal["principal"];
    let kind = json_str(&msp_principal["principal_classification"]);
    if !["ROLE", "ORGANIZATION_UNIT", "IDENTITY"].contains(&kind) {
        return "unknown principal".to_owned();
    }

    // Each of the three kinds is recognized by its own fields.
    let msp_id = json_str(&principal["msp_identifier"]);
    let role_name = json_str(&principal["role"]).to_lowercase();
    let role = PrincipalRole::ALL
        .into_iter()
        .find(|role| role.as_str() == role_name);
    if let Some(role) = role {
        return Principal::new(msp_id, role).to_string();
    }

    let ou_name = json_str(&principal["organizational_unit_identifier"]);
    if !ou_name.is_empty() {
        return format!("{msp_id} unit {ou_name}");
    }

    match Certificate::parse(&json_bytes(&principal["id_bytes"])) {
        Ok(certificate) => format!(
            "{} {} ({})",
            json_str(&principal["mspid"]),
            display_name(&certificate),
            fingerprint_and_checksum(&certificate)
        ),
        Err(_) => "unknown principal".to_owned(),
    }
}
