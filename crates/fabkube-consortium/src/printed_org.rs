//! Reads an organization from the JSON of `configtxgen -printOrg`, and turns its MSP into the
//! folder that configtx.yaml needs.

use crate::organization::{ConfigtxgenOrg, Organization, PartyNode, is_safe_name, role_name};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_crypto::TrustedItem;
use fabkube_network::{HostPort, OrgKind, Policy};
use fabric_proto::policies::{POLICY_IMPLICIT_META, POLICY_SIGNATURE};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv6Addr;

/// The lists of an MSP, each with its folder (fabric `msp/configbuilder.go`).
const FOLDER_BY_FIELD: [(&str, &str); 6] = [
    ("root_certs", "cacerts"),
    ("intermediate_certs", "intermediatecerts"),
    ("admins", "admincerts"),
    ("revocation_list", "crls"),
    ("tls_root_certs", "tlscacerts"),
    ("tls_intermediate_certs", "tlsintermediatecerts"),
];

/// The roles of NodeOUs in the JSON, and in `config.yaml`.
const NODE_OU_KEYS: [(&str, &str); 4] = [
    ("client_ou_identifier", "ClientOUIdentifier"),
    ("peer_ou_identifier", "PeerOUIdentifier"),
    ("admin_ou_identifier", "AdminOUIdentifier"),
    ("orderer_ou_identifier", "OrdererOUIdentifier"),
];

/// The most files in one folder of an MSP, and the most units. No real MSP has more.
const MAX_ENTRIES: usize = 1000;

/// The length that the JSON of a policy's identity must stay below.
const IDENTITY_LENGTH_LIMIT: usize = 256;

/// Reads an organization from the JSON of `configtxgen -printOrg`, or returns why it is not one.
pub(crate) fn read(json: &str, domain: &str) -> Result<Organization, String> {
    let group: Value =
        serde_json::from_str(json).map_err(|error| format!("invalid JSON: {error}"))?;
    let values = &group["values"];
    let msp = &values["MSP"]["value"]["config"];
    let (Value::String(msp_id), Value::Array(_)) = (&msp["name"], &msp["root_certs"]) else {
        return Err("it has no MSP with certificates".to_owned());
    };

    let mut files = read_pem_files(msp)?;
    if let Some(yaml) = ou_config_yaml(msp, &files)? {
        files.insert("msp/config.yaml".to_owned(), yaml);
    }

    let orderer_endpoints = array_or_empty(&values["Endpoints"]["value"]["addresses"]);
    let (kind, addresses) = if orderer_endpoints.is_empty() {
        (OrgKind::Peer, anchor_peer_addresses(values))
    } else {
        let addresses = orderer_endpoints
            .iter()
            .map(|address| str_or_empty(address).to_owned())
            .collect();
        (OrgKind::Orderer, addresses)
    };

    Ok(Organization {
        name: msp_id.clone(),
        msp_id: msp_id.clone(),
        domain: domain.to_owned(),
        role: role_name(kind).to_owned(),
        files,
        nodes: addresses
            .iter()
            .map(|address| parse_node(address))
            .collect::<Result<_, _>>()?,
        former_cas: Vec::new(),
        databases: BTreeSet::new(),
        configtxgen_org: Some(ConfigtxgenOrg {
            policies: read_policies(&group["policies"])?,
        }),
    })
}

fn anchor_peer_addresses(org_values: &Value) -> Vec<String> {
    // The entry that `import` prints for configtx.yaml has no notation for IPv6, and the company
    // sets its own anchor peers anyway.
    let has_ipv6_host = |peer: &Value| str_or_empty(&peer["host"]).parse::<Ipv6Addr>().is_ok();
    array_or_empty(&org_values["AnchorPeers"]["value"]["anchor_peers"])
        .iter()
        .filter(|peer| !has_ipv6_host(peer))
        .map(|peer| format!("{}:{}", str_or_empty(&peer["host"]), peer["port"]))
        .collect()
}

fn parse_node(address: &str) -> Result<PartyNode, String> {
    let HostPort { host, port } = address
        .parse()
        .map_err(|_| format!("it has the invalid address {address:?}"))?;
    Ok(PartyNode {
        name: host.clone(),
        host,
        port,
        real_address: None,
        role: None,
    })
}

/// The PEM files of an MSP, by their paths in the org's folder. They are named after their keys, so
/// that a renewed certificate replaces the old one.
fn read_pem_files(msp: &Value) -> Result<BTreeMap<String, String>, String> {
    let mut files = BTreeMap::new();
    for (field, folder) in FOLDER_BY_FIELD {
        let entries = array_or_empty(&msp[field]);
        if entries.len() > MAX_ENTRIES {
            return Err(format!("its `{field}` has more than {MAX_ENTRIES} entries"));
        }

        for (index, entry) in entries.iter().enumerate() {
            let pem = decode_pem_field(entry)?;
            // A file is named after its key, so that a renewed certificate replaces the old one.
            let stem = format!("msp/{folder}/{}", short_key_fingerprint(&pem));
            let mut path = format!("{stem}.pem");
            if files.contains_key(&path) {
                path = format!("{stem}-{index}.pem");
            }
            files.insert(path, pem);
        }
    }
    Ok(files)
}

/// The first 16 digits of the key fingerprint of the first certificate; empty if there is none.
fn short_key_fingerprint(pem: &str) -> String {
    let unused_label = "";
    match TrustedItem::all_from_pem(unused_label, pem.as_bytes()).first() {
        Some(key) => format!("{:.16}", key.fingerprint.trim_start_matches("sha256:")),
        None => String::new(),
    }
}

/// `config.yaml`, if the MSP has organizational units.
fn ou_config_yaml(msp: &Value, files: &BTreeMap<String, String>) -> Result<Option<String>, String> {
    let mut config = json!({});
    let ous = array_or_empty(&msp["organizational_unit_identifiers"]);
    if ous.len() > MAX_ENTRIES {
        return Err(format!("it has more than {MAX_ENTRIES} units"));
    }
    if !ous.is_empty() {
        config["OrganizationalUnitIdentifiers"] = ous
            .iter()
            .map(|ou| ou_entry(ou, files))
            .collect::<Result<_, _>>()?;
    }

    let node_ous = &msp["fabric_node_ous"];
    if node_ous["enable"] == true {
        config["NodeOUs"] = json!({ "Enable": true });
        for (json_key, yaml_key) in NODE_OU_KEYS {
            let role_ou = &node_ous[json_key];
            if role_ou.is_object() {
                config["NodeOUs"][yaml_key] = ou_entry(role_ou, files)?;
            }
        }
    }

    if config == json!({}) {
        return Ok(None);
    }
    // JSON is valid YAML.
    Ok(Some(format!("{config:#}\n")))
}

/// An OU as `config.yaml` has it, which names its CA by a path among `files`.
fn ou_entry(ou: &Value, files: &BTreeMap<String, String>) -> Result<Value, String> {
    let ou_name = str_or_empty(&ou["organizational_unit_identifier"]);
    let mut entry = json!({ "OrganizationalUnitIdentifier": ou_name });

    let ca_pem = decode_pem_field(&ou["certificate"])?;
    if !ca_pem.is_empty() {
        let is_ca_path = |path: &str| {
            path.starts_with("msp/cacerts/") || path.starts_with("msp/intermediatecerts/")
        };
        let (ca_path, _) = files
            .iter()
            .find(|(path, pem)| is_ca_path(path) && pem.trim() == ca_pem.trim())
            .ok_or_else(|| format!("its unit {ou_name:?} does not name one of its CAs"))?;
        entry["Certificate"] = ca_path.trim_start_matches("msp/").into();
    }
    Ok(entry)
}

fn read_policies(policies_json: &Value) -> Result<BTreeMap<String, Policy>, String> {
    let mut policies = BTreeMap::new();
    for (name, entry) in policies_json.as_object().into_iter().flatten() {
        if let Some(policy) = parse_policy(&entry["policy"])
            && is_safe_name(name)
        {
            policies.insert(name.clone(), policy);
        } else {
            return Err(format!("configtx.yaml cannot express its policy {name:?}"));
        }
    }
    Ok(policies)
}

/// A policy from its JSON; `None` if configtx.yaml cannot express it.
fn parse_policy(policy: &Value) -> Option<Policy> {
    // A rule can refer to an identity many times, so formatting a huge one could exhaust memory.
    let has_huge_identity = array_or_empty(&policy["value"]["identities"])
        .iter()
        .any(|identity| identity.to_string().len() >= IDENTITY_LENGTH_LIMIT);
    if has_huge_identity {
        return None;
    }

    let type_number = policy["type"]
        .as_i64()
        .and_then(|number| number.try_into().ok());
    let type_name = match type_number {
        Some(POLICY_SIGNATURE) => "Signature",
        Some(POLICY_IMPLICIT_META) => "ImplicitMeta",
        _ => return None,
    };
    Policy::parse(type_name, &fabkube_channel::format_json_policy(policy)).ok()
}

/// The PEM in a field of bytes; empty if the field is not set.
fn decode_pem_field(field: &Value) -> Result<String, String> {
    BASE64_STANDARD
        .decode(str_or_empty(field))
        .ok()
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .ok_or_else(|| "one of its certificates is damaged".to_owned())
}

fn array_or_empty(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn str_or_empty(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
