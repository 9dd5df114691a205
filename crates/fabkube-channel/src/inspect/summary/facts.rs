//! Describes the values of a configuration, for summaries and differences. Settings have their
//! names from configtx.yaml, certificates the names of their MSP folders.

use super::page::{display_name, fingerprint_and_checksum, json_bytes, short_digest};
use super::{Facts, json_array, json_entries, json_str, policy};
use crate::inspect::content::{ConsenterEntry, SettingContent, host_and_port};
use crate::inspect::json;
use crate::inspect::msp::{MspContent, MspPart, NodeOu, OrganizationalUnit};
use fabkube_crypto::Certificate;
use fabric_proto::policies::Policy;
use fabric_proto::schema::{Declared, MajorVersion};
use serde_json::Value;
use std::collections::BTreeMap;

/// The facts of `ConsensusType` that are not options. Callers match on these, and not on names.
#[derive(Clone, Copy)]
pub(crate) enum ConsensusFact {
    Type,
    State,
    Consenter,
}

impl ConsensusFact {
    /// The kind of the fact with this name; `None` for an option.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        [Self::Type, Self::State, Self::Consenter]
            .into_iter()
            .find(|fact| {
                name.strip_prefix(fact.label())
                    .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
            })
    }

    fn label(self) -> &'static str {
        match self {
            Self::Type => "type",
            Self::State => "state",
            Self::Consenter => "consenter",
        }
    }
}

/// Describes a configuration value, given its key, such as `BatchSize`, and its JSON. A value with
/// an unknown key is shown by its digest.
pub(crate) fn value_facts(key: &str, value: &Value) -> Facts {
    match key {
        "ConsensusType" => consensus_facts(value),
        "Orderers" => bft_consenter_facts(value),
        _ => content_facts(&SettingContent::from_json(key, value)),
    }
}

/// Describes the content of a setting.
pub(crate) fn content_facts(content: &SettingContent) -> Facts {
    match content {
        SettingContent::Group => Facts::new(),
        SettingContent::Msp(msp) => msp_facts(msp),
        SettingContent::Consensus {
            orderer_type,
            metadata,
        } => consensus_option_facts(orderer_type.name(), metadata),
        SettingContent::Consenter(consenter) => consenter_facts(consenter),
        SettingContent::Addresses(items) | SettingContent::Capabilities(items) => {
            items.iter().cloned().map(name_only_fact).collect()
        }
        SettingContent::Acls(policies) => policies.clone(),
        SettingContent::Policy(None) => single_fact("nothing".to_owned()),
        SettingContent::Policy(Some(bytes)) => single_fact(describe_policy(bytes)),
        SettingContent::ConsenterQuorum => single_fact("a quorum of the consenters".to_owned()),
        SettingContent::Other { key, value } => other_value_facts(key, value),
        SettingContent::Unreadable(bytes) => single_fact(short_digest(bytes)),
    }
}

/// The rule of an encoded policy, or its digest if it cannot be decoded.
fn describe_policy(bytes: &[u8]) -> String {
    // The version only selects the JSON dialect, so it need not be the channel's.
    match json::decode(bytes, Policy::schema(), MajorVersion::V3) {
        Ok(decoded) => policy::format_policy(&decoded.value),
        Err(_) => short_digest(bytes),
    }
}

fn name_only_fact(name: String) -> (String, String) {
    (name, String::new())
}

fn other_value_facts(key: &str, value: &Value) -> Facts {
    match key {
        "HashingAlgorithm" | "Consortium" => single_fact(scalar_text(&value["name"])),
        "BlockDataHashingStructure" => single_fact(scalar_text(&value["width"])),
        "BatchTimeout" => single_fact(scalar_text(&value["timeout"])),
        "ChannelRestrictions" => single_fact(match scalar_text(&value["max_count"]).as_str() {
            "" | "0" => "any number of channels".to_owned(),
            count => format!("at most {count} channels"),
        }),
        "ChannelCreationPolicy" => single_fact(policy::format_policy(value)),
        "BatchSize" => setting_facts(value).collect(),
        _ => single_fact(short_digest(&json_bytes(value))),
    }
}

/// The facts of `ConsensusType`: its type, state and options, and Raft's consenters. Those of BFT
/// are a separate value.
fn consensus_facts(consensus_type: &Value) -> Facts {
    let metadata = &consensus_type["metadata"];
    let consenter_facts = json_array(&metadata["consenters"]).iter().map(|consenter| {
        let label = ConsensusFact::Consenter.label();
        (
            format!("{label} {}", host_and_port(consenter)),
            describe_tls_certificates(consenter),
        )
    });
    let state = scalar_text(&consensus_type["state"]);

    let mut facts = consensus_option_facts(json_str(&consensus_type["type"]), metadata);
    facts.insert(
        ConsensusFact::State.label().to_owned(),
        state.trim_start_matches("STATE_").to_owned(),
    );
    facts.extend(with_numbered_duplicates(consenter_facts));
    facts
}

fn consensus_option_facts(orderer_type: &str, metadata: &Value) -> Facts {
    let mut facts = Facts::from([(
        ConsensusFact::Type.label().to_owned(),
        orderer_type.to_owned(),
    )]);
    facts.extend(setting_facts(metadata));
    facts.extend(setting_facts(&metadata["options"]));
    let is_metadata_undecoded = metadata.is_string();
    if is_metadata_undecoded {
        facts.insert("metadata".to_owned(), short_digest(&json_bytes(metadata)));
    }
    facts
}

/// Lists BFT's consenters by their IDs, which stay the same when their address changes.
fn bft_consenter_facts(value: &Value) -> Facts {
    let consenters = json_array(&value["consenter_mapping"])
        .iter()
        .map(|consenter| {
            let description = format!(
                "{}, {}, identity {}, TLS {}",
                host_and_port(consenter),
                json_str(&consenter["msp_id"]),
                describe_certificates(&json_bytes(&consenter["identity"])),
                describe_tls_certificates(consenter)
            );
            (format!("consenter {}", consenter["id"]), description)
        });
    with_numbered_duplicates(consenters).collect()
}

/// Numbers repeated names, so that no fact hides another.
fn with_numbered_duplicates(
    facts: impl Iterator<Item = (String, String)>,
) -> impl Iterator<Item = (String, String)> {
    let mut counts = BTreeMap::new();
    facts.map(move |(name, text)| {
        let count = counts.entry(name.clone()).or_insert(0);
        *count += 1;
        match count {
            1 => (name, text),
            _ => (format!("{name} ({count})"), text),
        }
    })
}

fn consenter_facts(consenter: &ConsenterEntry) -> Facts {
    let ConsenterEntry {
        address,
        id,
        msp_id,
        certificates,
    } = consenter;
    let mut facts = Facts::from([
        ("address".to_owned(), address.clone()),
        (
            "certificates".to_owned(),
            short_digest(&certificates.concat()),
        ),
    ]);
    let is_bft_consenter = !msp_id.is_empty();
    if is_bft_consenter {
        facts.insert("ID".to_owned(), format!("{id} of {msp_id}"));
    }
    facts
}

/// An org with more revocations gets one fact for all, so that a channel's description fits into its
/// ConfigMap.
const MAX_LISTED_REVOCATIONS: usize = 100;

fn msp_facts(msp: &MspContent) -> Facts {
    let certificate_fact = |folder: &str, pem: &[u8]| {
        name_only_fact(format!("{folder} {}", describe_certificates(pem)))
    };

    let mut facts = Facts::from([("ID".to_owned(), msp.id.clone())]);
    let mut revocations = Vec::new();
    for part in &msp.parts {
        let (name, text) = match part {
            MspPart::RootCa(pem) => certificate_fact("cacerts", pem),
            MspPart::IntermediateCa(pem) => certificate_fact("intermediatecerts", pem),
            MspPart::TlsRootCa(pem) => certificate_fact("tlscacerts", pem),
            MspPart::TlsIntermediateCa(pem) => certificate_fact("tlsintermediatecerts", pem),
            MspPart::Admin(pem) => certificate_fact("admincerts", pem),
            MspPart::Revocation {
                serial, ca_name, ..
            } => {
                revocations.push(format!("revoked {serial} of {ca_name}"));
                continue;
            }
            MspPart::UnverifiedCrl(crl) => name_only_fact(format!("crls {}", short_digest(crl))),
            MspPart::Unit(unit) => {
                name_only_fact(format!("OU {}{}", unit.name, issuer_suffix(unit)))
            }
            MspPart::NodeOus(units) => ("NodeOUs".to_owned(), describe_node_ous(units)),
            MspPart::DisabledNodeOus => ("NodeOUs".to_owned(), "off".to_owned()),
            MspPart::Hashes(hashes) => ("hashes".to_owned(), hashes.join(", ")),
            MspPart::IdemixIssuerKey(key) => ("IssuerPublicKey".to_owned(), short_digest(key)),
            MspPart::IdemixRevocationKey(key) => {
                ("RevocationPublicKey".to_owned(), short_digest(key))
            }
            MspPart::Unreadable { msp_type, config } => {
                facts.insert("type".to_owned(), msp_type.to_string());
                ("config".to_owned(), short_digest(config))
            }
        };
        facts.insert(name, text);
    }

    if revocations.len() > MAX_LISTED_REVOCATIONS {
        let checksum = short_digest(revocations.join("\n").as_bytes());
        let text = format!("{} certificates, {checksum}", revocations.len());
        facts.insert("revoked".to_owned(), text);
    } else {
        facts.extend(revocations.into_iter().map(name_only_fact));
    }
    facts
}

/// The units that define roles, and the CAs that must issue their certificates.
fn describe_node_ous(node_ous: &[NodeOu]) -> String {
    let describe_role = |NodeOu { role, unit }: &NodeOu| {
        if unit.name == *role {
            unit.name.clone()
        } else {
            format!("{role} as {}", unit.name)
        }
    };
    let Some(first) = node_ous.first() else {
        return String::new();
    };

    let first_issuer_suffix = issuer_suffix(&first.unit);
    let have_same_issuer = node_ous.iter().all(|NodeOu { unit, .. }| {
        unit.issuer == first.unit.issuer || issuer_suffix(unit) == first_issuer_suffix
    });
    if have_same_issuer {
        let roles: Vec<_> = node_ous.iter().map(describe_role).collect();
        return roles.join(", ") + &first_issuer_suffix;
    }

    let descriptions: Vec<_> = node_ous
        .iter()
        .map(|node_ou| describe_role(node_ou) + &issuer_suffix(&node_ou.unit))
        .collect();
    descriptions.join("; ")
}

fn issuer_suffix(unit: &OrganizationalUnit) -> String {
    match unit.issuer.as_slice() {
        [] => String::new(),
        issuer => format!(" issued by {}", describe_certificates(issuer)),
    }
}

/// The TLS certificates of a consenter. Server and client certificate are usually the same.
fn describe_tls_certificates(consenter: &Value) -> String {
    let server = &json_bytes(&consenter["server_tls_cert"]);
    let client = &json_bytes(&consenter["client_tls_cert"]);
    if server == client {
        describe_certificates(server)
    } else {
        format!(
            "{}, client certificate {}",
            describe_certificates(server),
            describe_certificates(client)
        )
    }
}

/// Describes each certificate in a field by its name, expiry date, fingerprint and checksum. None
/// is left out, because TLS trusts them all.
fn describe_certificates(pem: &[u8]) -> String {
    if pem.is_empty() {
        return "no certificate".to_owned();
    }

    let mut descriptions = Vec::new();
    for certificate in Certificate::parse_all(pem) {
        let expiry = certificate.not_after.date();
        descriptions.push(format!(
            "{} (expires {expiry}, {})",
            display_name(&certificate),
            fingerprint_and_checksum(&certificate)
        ));
    }
    if descriptions.is_empty() {
        return format!("unreadable certificate ({})", short_digest(pem));
    }
    descriptions.join(", followed by ")
}

/// Texts, numbers and booleans with their names from configtx.yaml: `max_message_count` is
/// `MaxMessageCount` there.
fn setting_facts(value: &Value) -> impl Iterator<Item = (String, String)> {
    json_entries(value)
        .filter(|(_, value)| value.is_string() || value.is_number() || value.is_boolean())
        .map(|(name, value)| {
            let words = name.split('_').map(|word| {
                let (first, rest) = word.split_at(1);
                first.to_uppercase() + rest
            });
            (words.collect(), scalar_text(value))
        })
}

/// A text, a number or a boolean as text. Empty if it is missing.
fn scalar_text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        _ => value.to_string(),
    }
}

/// The facts of a value with a single content.
pub(crate) fn single_fact(text: String) -> Facts {
    Facts::from([(String::new(), text)])
}
