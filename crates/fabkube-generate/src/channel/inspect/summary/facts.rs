//! Describes the values of a configuration, for summaries and differences. Settings have their
//! names from configtx.yaml, certificates the names of their MSP folders.

use super::page::bytes;
use super::{list, members, policy, text};
use crate::crypto::{Certificate, MspFolder, Revocations};
use fabric_proto::msp::FabricMspConfig;
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The parts of a configuration value as texts for people, by the name of each part. Items of a
/// list are names with an empty text. A value with a single content has an empty name.
pub(crate) type Facts = BTreeMap<String, String>;

/// The prefix of the name of the fact for each certificate that an MSP has revoked.
pub(crate) const REVOKED: &str = "revoked ";
/// The prefix of the name of the fact for a revocation list whose signature is wrong or of an
/// unknown type.
const UNVERIFIED: &str = "crls ";

/// Whether a fact of an MSP is, or can be, a revocation.
pub(crate) fn is_revocation(name: &str) -> bool {
    name.starts_with(REVOKED) || name.starts_with(UNVERIFIED)
}

/// Describes a configuration value, given its key, such as `BatchSize`, and its JSON. A value with
/// an unknown key is shown by its digest.
pub(crate) fn facts(key: &str, value: &Value) -> Facts {
    match key {
        "HashingAlgorithm" | "Consortium" => one(scalar(&value["name"])),
        "BlockDataHashingStructure" => one(scalar(&value["width"])),
        "BatchTimeout" => one(scalar(&value["timeout"])),
        "ChannelRestrictions" => one(match scalar(&value["max_count"]).as_str() {
            "" | "0" => "any number of channels".to_owned(),
            count => format!("at most {count} channels"),
        }),
        "ChannelCreationPolicy" => one(policy::policy(value)),
        "OrdererAddresses" | "Endpoints" => items(list(&value["addresses"]).iter().map(scalar)),
        "KafkaBrokers" => items(list(&value["brokers"]).iter().map(scalar)),
        "AnchorPeers" => items(list(&value["anchor_peers"]).iter().map(address)),
        "Capabilities" => items(members(&value["capabilities"]).map(|(name, _)| name.to_owned())),
        "ACLs" => members(&value["acls"])
            .map(|(resource, acl)| (resource.to_owned(), scalar(&acl["policy_ref"])))
            .collect(),
        "BatchSize" => settings(value).collect(),
        "ConsensusType" => consensus(value),
        "Orderers" => orderers(value),
        "MSP" => msp(value, certificate),
        _ => one(digest(&bytes(value))),
    }
}

/// The facts of `ConsensusType`: its type, state and options, and Raft's consenters. Those of BFT
/// are a separate value.
fn consensus(value: &Value) -> Facts {
    let metadata = &value["metadata"];
    let consenters = list(&metadata["consenters"])
        .iter()
        .map(|consenter| (format!("consenter {}", address(consenter)), tls(consenter)));
    let state = scalar(&value["state"]);
    let mut facts = Facts::from([
        ("type".to_owned(), scalar(&value["type"])),
        (
            "state".to_owned(),
            state.trim_start_matches("STATE_").to_owned(),
        ),
    ]);
    facts.extend(settings(metadata));
    facts.extend(settings(&metadata["options"]));
    facts.extend(numbered(consenters));
    if metadata.is_string() {
        facts.insert("metadata".to_owned(), digest(&bytes(metadata)));
    }
    facts
}

/// Lists BFT's consenters by their IDs, which stay the same when their address changes.
fn orderers(value: &Value) -> Facts {
    let consenters = list(&value["consenter_mapping"]).iter().map(|consenter| {
        let text = format!(
            "{}, {}, identity {}, TLS {}",
            address(consenter),
            text(&consenter["msp_id"]),
            certificate(&consenter["identity"]),
            tls(consenter)
        );
        (format!("consenter {}", consenter["id"]), text)
    });
    numbered(consenters).collect()
}

/// Numbers repeated names, so that no fact hides another.
fn numbered(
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

/// The facts from which the digest of an MSP's setting is computed. Running networks have these
/// digests in their records, so other words would look like a change of the MSP.
pub(crate) fn recorded_msp(value: &Value) -> Facts {
    msp(value, recorded_certificate)
}

fn recorded_certificate(value: &Value) -> String {
    let pem = bytes(value);
    match Certificate::parse_all(&pem).as_slice() {
        [] if pem.is_empty() => "no certificate".to_owned(),
        [] => digest(&pem),
        [only] => format!(
            "{} (expires {}, {})",
            only.common_name,
            only.not_after.date(),
            digest(&only.der)
        ),
        [first, ..] => format!(
            "{} and more certificates ({})",
            first.common_name,
            digest(&pem)
        ),
    }
}

/// A function that describes a JSON field with certificates.
type Describe = fn(&Value) -> String;

fn msp(value: &Value, describe: Describe) -> Facts {
    let config = &value["config"];
    let mut facts = Facts::from([("ID".to_owned(), scalar(&config["name"]))]);
    for (key, folder) in [
        ("root_certs", "cacerts"),
        ("intermediate_certs", "intermediatecerts"),
        ("admins", "admincerts"),
        ("tls_root_certs", "tlscacerts"),
        ("tls_intermediate_certs", "tlsintermediatecerts"),
    ] {
        for pem in list(&config[key]) {
            facts.insert(format!("{folder} {}", describe(pem)), String::new());
        }
    }
    facts.extend(revocations(config));
    for identifier in list(&config["organizational_unit_identifiers"]) {
        facts.insert(format!("OU {}", unit(identifier, describe)), String::new());
    }

    let node_ous = &config["fabric_node_ous"];
    if node_ous["enable"] == true {
        facts.insert("NodeOUs".to_owned(), roles(node_ous, describe));
    } else if node_ous.is_object() {
        facts.insert("NodeOUs".to_owned(), "off".to_owned());
    }

    let hashes = members(&config["crypto_config"]).map(|(_, hash)| scalar(hash));
    let hashes = hashes.collect::<Vec<_>>().join(", ");
    if !["", USUAL_HASHES].contains(&hashes.as_str()) {
        facts.insert("hashes".to_owned(), hashes);
    }
    for (key, name) in [
        ("ipk", "IssuerPublicKey"),
        ("revocation_pk", "RevocationPublicKey"),
    ] {
        if config[key].is_string() {
            facts.insert(name.to_owned(), digest(&bytes(&config[key])));
        }
    }
    if config.is_string() {
        facts.insert("type".to_owned(), scalar(&value["type"]));
        facts.insert("config".to_owned(), digest(&bytes(config)));
    }
    facts
}

/// The certificates that an MSP has revoked, and its revocation lists that cannot be verified.
fn revocations(config: &Value) -> Facts {
    let files = |key| list(&config[key]).iter().map(bytes).collect();
    let revocations = Revocations::of(&MspFolder::of_channel(&FabricMspConfig {
        root_certs: files("root_certs"),
        intermediate_certs: files("intermediate_certs"),
        revocation_list: files("revocation_list"),
        ..FabricMspConfig::default()
    }));
    let mut facts = items(revocations.names().map(|name| format!("{REVOKED}{name}")));
    for list in &revocations.unverified {
        facts.insert(format!("{UNVERIFIED}{}", digest(list)), String::new());
    }
    facts
}

/// The hash algorithms in every MSP that Fabric's tools create. They are not printed.
const USUAL_HASHES: &str = "SHA256, SHA2";

/// The units that define roles, and the CAs that must issue their certificates.
fn roles(node_ous: &Value, describe: Describe) -> String {
    let mut names = Vec::new();
    let mut authorities = Vec::new();
    for role in ["client", "peer", "admin", "orderer"] {
        let unit = &node_ous[format!("{role}_ou_identifier")];
        if unit.is_object() {
            names.push(match text(&unit["organizational_unit_identifier"]) {
                name if name == role => name.to_owned(),
                name => format!("{role} as {name}"),
            });
            authorities.push(issued(&unit["certificate"], describe));
        }
    }
    if let Some(first) = authorities.first()
        && authorities.iter().all(|authority| authority == first)
    {
        return names.join(", ") + first;
    }
    let each = names
        .into_iter()
        .zip(&authorities)
        .map(|(name, authority)| name + authority);
    each.collect::<Vec<_>>().join("; ")
}

/// An organizational unit, and the CA that must issue its certificates, if one is set.
fn unit(identifier: &Value, describe: Describe) -> String {
    scalar(&identifier["organizational_unit_identifier"])
        + &issued(&identifier["certificate"], describe)
}

fn issued(authority: &Value, describe: Describe) -> String {
    match text(authority) {
        "" => String::new(),
        _ => format!(" issued by {}", describe(authority)),
    }
}

/// The TLS certificates of a consenter. Server and client certificate are usually the same.
fn tls(consenter: &Value) -> String {
    let server = &consenter["server_tls_cert"];
    let client = &consenter["client_tls_cert"];
    if server == client {
        certificate(server)
    } else {
        format!(
            "{}, client certificate {}",
            certificate(server),
            certificate(client)
        )
    }
}

/// Describes each certificate in a field by its name, expiry date, fingerprint and checksum. None
/// is left out, because TLS trusts them all.
fn certificate(value: &Value) -> String {
    let pem = bytes(value);
    if pem.is_empty() {
        return "no certificate".to_owned();
    }
    let mut texts = Vec::new();
    for read in Certificate::parse_all(&pem) {
        let expiry = read.not_after.date();
        texts.push(format!(
            "{} (expires {expiry}, {})",
            name_of(&read),
            fingerprint_and_checksum(&read)
        ));
    }
    if texts.is_empty() {
        return format!("unreadable certificate ({})", digest(&pem));
    }
    texts.join(", followed by ")
}

/// A certificate's common name, in quotes if it could pose as a fingerprint.
pub(super) fn name_of(certificate: &Certificate) -> String {
    let name = &certificate.common_name;
    if name.contains(':') {
        format!("{name:?}")
    } else {
        name.clone()
    }
}

/// Identifies a certificate for people: the first 128 bits of the key fingerprint that `export` and
/// `import` print, and the certificate's checksum.
pub(super) fn fingerprint_and_checksum(certificate: &Certificate) -> String {
    let start = &certificate.key_fingerprint[.."sha256:".len() + 32];
    format!("{start}…, checksum {}", certificate.checksum())
}

/// A short digest: `sha256:`, the first 128 bits of the SHA-256 in hex, and `…`. With fewer, an
/// attacker could forge a matching certificate.
pub(crate) fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}…", &hex::encode(Sha256::digest(bytes))[..32])
}

fn address(node: &Value) -> String {
    format!("{}:{}", text(&node["host"]), node["port"])
}

/// Texts, numbers and booleans with their names from configtx.yaml: `max_message_count` is
/// `MaxMessageCount` there.
fn settings(value: &Value) -> impl Iterator<Item = (String, String)> {
    members(value)
        .filter(|(_, value)| value.is_string() || value.is_number() || value.is_boolean())
        .map(|(name, value)| {
            let words = name.split('_').map(|word| {
                let (first, rest) = word.split_at(1);
                first.to_uppercase() + rest
            });
            (words.collect(), scalar(value))
        })
}

/// A text, a number or a boolean as text. Empty if it is missing.
fn scalar(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn one(text: String) -> Facts {
    Facts::from([(String::new(), text)])
}

fn items(items: impl Iterator<Item = String>) -> Facts {
    items.map(|item| (item, String::new())).collect()
}
