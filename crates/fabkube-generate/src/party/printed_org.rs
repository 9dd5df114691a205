//! Reads an organization from the JSON of `configtxgen -printOrg`, and turns its MSP into the
//! folder that configtx.yaml needs.

use super::organization::{Organization, PartyNode, Printed, is_plain, role_name};
use crate::channel;
use crate::crypto::Trusted;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_model::network::{HostPort, OrgKind, Policy};
use fabric_proto::policies::{POLICY_IMPLICIT_META, POLICY_SIGNATURE};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::net::Ipv6Addr;

/// The lists of an MSP, each with its folder (fabric `msp/configbuilder.go`).
const FOLDERS: [(&str, &str); 6] = [
    ("root_certs", "cacerts"),
    ("intermediate_certs", "intermediatecerts"),
    ("admins", "admincerts"),
    ("revocation_list", "crls"),
    ("tls_root_certs", "tlscacerts"),
    ("tls_intermediate_certs", "tlsintermediatecerts"),
];

/// The roles of NodeOUs in the JSON, and in `config.yaml`.
const ROLES: [(&str, &str); 4] = [
    ("client_ou_identifier", "ClientOUIdentifier"),
    ("peer_ou_identifier", "PeerOUIdentifier"),
    ("admin_ou_identifier", "AdminOUIdentifier"),
    ("orderer_ou_identifier", "OrdererOUIdentifier"),
];

/// The most files in one folder of an MSP, and the most units. No real MSP has more.
const MOST_FILES: usize = 1000;

/// Reads an organization from the JSON of `configtxgen -printOrg`, or returns why the bytes are not
/// one.
pub(super) fn read(bytes: &[u8], domain: &str) -> Result<Organization, String> {
    // PowerShell writes a byte order mark.
    let json = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    let group: Value =
        serde_json::from_slice(json).map_err(|error| format!("invalid JSON: {error}"))?;
    let values = &group["values"];
    let msp = &values["MSP"]["value"]["config"];
    let Some(msp_id) = msp["name"]
        .as_str()
        .filter(|_| msp["root_certs"].is_array())
    else {
        return Err("it has no MSP with certificates".to_owned());
    };

    let mut files = files(msp)?;
    if let Some(config) = ou_config(msp, &files)? {
        files.insert("msp/config.yaml".to_owned(), config);
    }
    let endpoints = list(&values["Endpoints"]["value"]["addresses"]);
    let (kind, addresses): (_, Vec<String>) = if endpoints.is_empty() {
        let anchors = list(&values["AnchorPeers"]["value"]["anchor_peers"]).iter();
        // The printed entry has no notation for IPv6, and the company sets its own anchor peers.
        let anchors = anchors.filter(|peer| text(&peer["host"]).parse::<Ipv6Addr>().is_err());
        let address = |peer: &Value| format!("{}:{}", text(&peer["host"]), peer["port"]);
        (OrgKind::Peer, anchors.map(address).collect())
    } else {
        let addresses = endpoints.iter().map(|address| text(address).to_owned());
        (OrgKind::Orderer, addresses.collect())
    };
    Ok(Organization {
        name: msp_id.to_owned(),
        msp_id: msp_id.to_owned(),
        domain: domain.to_owned(),
        role: role_name(kind).to_owned(),
        files,
        nodes: addresses
            .iter()
            .map(|one| node(one))
            .collect::<Result<_, _>>()?,
        former_cas: Vec::new(),
        printed: Some(Printed {
            file_fingerprint: channel::sha256(bytes),
            policies: policies(&group["policies"])?,
        }),
    })
}

fn node(address: &str) -> Result<PartyNode, String> {
    let HostPort { host, port } = address
        .parse()
        .map_err(|_| format!("it has the invalid address {address:?}"))?;
    Ok(PartyNode {
        name: host.clone(),
        host,
        port,
        at: None,
    })
}

/// The PEM files of an MSP, by their paths in the org's folder. They are named after their keys, so
/// that a renewed certificate replaces the old one.
fn files(msp: &Value) -> Result<BTreeMap<String, String>, String> {
    let mut files = BTreeMap::new();
    for (key, folder) in FOLDERS {
        let entries = list(&msp[key]);
        if entries.len() > MOST_FILES {
            return Err(format!("its `{key}` has more than {MOST_FILES} entries"));
        }
        for (index, entry) in entries.iter().enumerate() {
            let pem = decoded(entry)?;
            let trusted = Trusted::all("", pem.as_bytes());
            let digest = trusted.first().map_or("", |first| &first.fingerprint);
            let stem = format!("msp/{folder}/{:.16}", digest.trim_start_matches("sha256:"));
            let mut path = format!("{stem}.pem");
            if files.contains_key(&path) {
                path = format!("{stem}-{index}.pem");
            }
            files.insert(path, pem);
        }
    }
    Ok(files)
}

/// `config.yaml`, if the MSP has organizational units.
fn ou_config(msp: &Value, files: &BTreeMap<String, String>) -> Result<Option<String>, String> {
    let unit = |unit: &Value| -> Result<Value, String> {
        let name = text(&unit["organizational_unit_identifier"]);
        let mut entry = json!({ "OrganizationalUnitIdentifier": name });
        let certificate = decoded(&unit["certificate"])?;
        if !certificate.is_empty() {
            let is_issuer = |path: &str| {
                path.starts_with("msp/cacerts/") || path.starts_with("msp/intermediatecerts/")
            };
            let (path, _) = files
                .iter()
                .find(|(path, pem)| is_issuer(path) && pem.trim() == certificate.trim())
                .ok_or_else(|| format!("its unit {name:?} does not name one of its CAs"))?;
            entry["Certificate"] = path.trim_start_matches("msp/").into();
        }
        Ok(entry)
    };

    let mut config = json!({});
    let units = list(&msp["organizational_unit_identifiers"]);
    if units.len() > MOST_FILES {
        return Err(format!("it has more than {MOST_FILES} units"));
    }
    if !units.is_empty() {
        config["OrganizationalUnitIdentifiers"] =
            units.iter().map(unit).collect::<Result<_, _>>()?;
    }
    let roles = &msp["fabric_node_ous"];
    if roles["enable"] == true {
        config["NodeOUs"] = json!({ "Enable": true });
        for (key, name) in ROLES.into_iter().filter(|(key, _)| roles[key].is_object()) {
            config["NodeOUs"][name] = unit(&roles[key])?;
        }
    }
    Ok((config != json!({})).then(|| format!("{config:#}\n")))
}

fn policies(all: &Value) -> Result<BTreeMap<String, Policy>, String> {
    let mut policies = BTreeMap::new();
    for (name, entry) in all.as_object().into_iter().flatten() {
        let policy = &entry["policy"];
        // A rule could repeat a huge name until the memory is full.
        let identities = list(&policy["value"]["identities"]);
        let is_short = identities.iter().all(|one| one.to_string().len() < 256);
        let kind = match policy["type"]
            .as_i64()
            .and_then(|kind| kind.try_into().ok())
        {
            Some(POLICY_SIGNATURE) => "Signature",
            Some(POLICY_IMPLICIT_META) => "ImplicitMeta",
            _ => "",
        };
        let read = is_short.then(|| Policy::parse(kind, &channel::policy_in_json(policy)));
        match read {
            Some(Ok(policy)) if is_plain(name) => drop(policies.insert(name.clone(), policy)),
            _ => return Err(format!("configtx.yaml cannot express its policy {name:?}")),
        }
    }
    Ok(policies)
}

/// The PEM in a field of bytes; empty if the field is not set.
fn decoded(field: &Value) -> Result<String, String> {
    let bytes = BASE64_STANDARD.decode(text(field)).ok();
    bytes
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .ok_or_else(|| "one of its certificates is damaged".to_owned())
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
