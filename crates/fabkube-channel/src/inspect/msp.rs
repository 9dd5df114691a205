//! The MSP of an organization in a channel, as canonical data.

use super::summary::{json_array, json_bytes, json_entries, json_str};
use fabkube_crypto::{Certificate, MspFolder, Revocations, TrustedItem};
use fabric_proto::msp::FabricMspConfig;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// The hash algorithms that Fabric uses if an MSP names none.
const DEFAULT_HASHES: [&str; 2] = ["SHA256", "SHA2"];

/// The content of an MSP in a channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct MspContent {
    /// The MSP ID; empty if the MSP is unreadable.
    pub id: String,
    /// The MSP's certificates, revocations and options.
    pub parts: BTreeSet<MspPart>,
    /// The key fingerprints of the root CAs and TLS root CAs.
    pub root_ca_keys: BTreeSet<String>,
}

/// A part that an update can add to an MSP, or remove from it. Certificates are PEM.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum MspPart {
    RootCa(Vec<u8>),
    IntermediateCa(Vec<u8>),
    TlsRootCa(Vec<u8>),
    TlsIntermediateCa(Vec<u8>),
    Admin(Vec<u8>),
    /// A revoked certificate, whichever list names it.
    Revocation {
        /// The certificate's serial number, in hex.
        serial: String,
        /// The common name of the CA that has revoked it.
        ca_name: String,
        /// The key fingerprint of that CA.
        ca_key: String,
    },
    /// A revocation list whose signature is wrong, or of an unknown type.
    UnverifiedCrl(Vec<u8>),
    /// One of the units to which members must belong.
    Unit(OrganizationalUnit),
    /// The units that define roles.
    NodeOus(Vec<NodeOu>),
    DisabledNodeOus,
    /// The hash algorithms, unless they are Fabric's defaults.
    Hashes(Vec<String>),
    IdemixIssuerKey(Vec<u8>),
    IdemixRevocationKey(Vec<u8>),
    /// The whole configuration of an MSP that is invalid, or of an unknown type.
    Unreadable {
        msp_type: i64,
        config: Vec<u8>,
    },
}

/// An organizational unit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct OrganizationalUnit {
    pub name: String,
    /// The certificate of the CA that must issue those of the unit; empty if any CA may.
    pub issuer: Vec<u8>,
}

/// The unit whose members have a role.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct NodeOu {
    /// Fabric's name for the role, such as `admin`.
    pub role: &'static str,
    pub unit: OrganizationalUnit,
}

impl MspContent {
    /// Reads the value `MSP` from configtxlator's JSON.
    pub(super) fn from_json(msp: &Value) -> Self {
        let config = &msp["config"];
        let certificates = |field: &str| json_array(&config[field]).iter().map(canonical_pem);
        let bytes_if_string = |value: &Value| value.is_string().then(|| json_bytes(value));
        let ou_identifiers = json_array(&config["organizational_unit_identifiers"]);

        let mut parts = revocation_parts(config);
        parts.extend(certificates("root_certs").map(MspPart::RootCa));
        parts.extend(certificates("intermediate_certs").map(MspPart::IntermediateCa));
        parts.extend(certificates("tls_root_certs").map(MspPart::TlsRootCa));
        parts.extend(certificates("tls_intermediate_certs").map(MspPart::TlsIntermediateCa));
        parts.extend(certificates("admins").map(MspPart::Admin));
        parts.extend(
            ou_identifiers
                .iter()
                .map(OrganizationalUnit::from_json)
                .map(MspPart::Unit),
        );

        if let Some(part) = node_ous_part(&config["fabric_node_ous"]) {
            parts.insert(part);
        }
        if let Some(part) = custom_hashes_part(&config["crypto_config"]) {
            parts.insert(part);
        }
        if let Some(key) = bytes_if_string(&config["ipk"]) {
            parts.insert(MspPart::IdemixIssuerKey(key));
        }
        if let Some(key) = bytes_if_string(&config["revocation_pk"]) {
            parts.insert(MspPart::IdemixRevocationKey(key));
        }
        // A `config` that could not be decoded is a base64 string instead of an object.
        if config.is_string() {
            parts.insert(MspPart::Unreadable {
                msp_type: msp["type"].as_i64().unwrap_or_default(),
                config: json_bytes(config),
            });
        }

        Self {
            id: json_str(&config["name"]).to_owned(),
            parts,
            root_ca_keys: root_ca_keys(config),
        }
    }

    /// Whether this MSP lacks a revocation that `other` has. Revocations by a CA that this MSP has
    /// dropped do not count, because all certificates of that CA are invalid.
    pub fn lacks_revocations_of(&self, other: &Self) -> bool {
        let is_dropped =
            |ca: &String| other.root_ca_keys.contains(ca) && !self.root_ca_keys.contains(ca);
        other.parts.difference(&self.parts).any(|part| match part {
            MspPart::Revocation { ca_key, .. } => !is_dropped(ca_key),
            _ => part.is_revocation(),
        })
    }

    /// Whether this MSP differs from its older version `old` only in revocations and
    /// administrators.
    pub fn only_revokes(&self, old: &Self) -> bool {
        self.id == old.id
            && self
                .parts
                .symmetric_difference(&old.parts)
                .all(|part| part.is_revocation() || matches!(part, MspPart::Admin(_)))
    }

    /// Whether this MSP revokes the certificate with this serial number, in hex.
    pub fn revokes(&self, serial_number: &str) -> bool {
        self.parts.iter().any(
            |part| matches!(part, MspPart::Revocation { serial, .. } if serial == serial_number),
        )
    }
}

impl MspPart {
    /// Whether this part is, or can be, a revocation.
    pub(super) fn is_revocation(&self) -> bool {
        matches!(self, Self::Revocation { .. } | Self::UnverifiedCrl(_))
    }
}

impl OrganizationalUnit {
    fn from_json(identifier: &Value) -> Self {
        Self {
            name: json_str(&identifier["organizational_unit_identifier"]).to_owned(),
            issuer: canonical_pem(&identifier["certificate"]),
        }
    }
}

/// A single certificate without the comments and line ends of its file. Other content is unchanged.
fn canonical_pem(field: &Value) -> Vec<u8> {
    let pem = json_bytes(field);
    match Certificate::parse_all(&pem).as_slice() {
        [certificate] => certificate.pem_block().into_bytes(),
        _ => pem,
    }
}

fn root_ca_keys(config: &Value) -> BTreeSet<String> {
    let keys_by_entry = |field: &str| {
        json_array(&config[field])
            .iter()
            .map(|entry| TrustedItem::all_from_pem("", &json_bytes(entry)))
    };
    // An MSP reads only the first certificate of each entry, and TLS reads all.
    keys_by_entry("root_certs")
        .filter_map(|keys| keys.into_iter().next())
        .chain(keys_by_entry("tls_root_certs").flatten())
        .map(|key| key.fingerprint)
        .collect()
}

/// The certificates that an MSP has revoked, and its revocation lists that cannot be verified.
fn revocation_parts(config: &Value) -> BTreeSet<MspPart> {
    if json_array(&config["revocation_list"]).is_empty() {
        return BTreeSet::new();
    }

    let pem_files = |field: &str| json_array(&config[field]).iter().map(json_bytes).collect();
    let msp_config = FabricMspConfig {
        root_certs: pem_files("root_certs"),
        intermediate_certs: pem_files("intermediate_certs"),
        revocation_list: pem_files("revocation_list"),
        ..FabricMspConfig::default()
    };
    let revocations = Revocations::from_msp(&MspFolder::from_channel_msp(&msp_config));

    let mut parts: BTreeSet<_> = revocations
        .serials_with_issuers()
        .map(|(serial, ca)| MspPart::Revocation {
            serial,
            ca_name: ca.common_name.clone(),
            ca_key: ca.key_fingerprint.clone(),
        })
        .collect();
    parts.extend(
        revocations
            .unverified_crls
            .into_iter()
            .map(MspPart::UnverifiedCrl),
    );
    parts
}

fn node_ous_part(value: &Value) -> Option<MspPart> {
    if !value.is_object() {
        return None;
    }
    if value["enable"] != true {
        return Some(MspPart::DisabledNodeOus);
    }

    let mut node_ous = Vec::new();
    for role in ["client", "peer", "admin", "orderer"] {
        let identifier = &value[format!("{role}_ou_identifier")];
        if identifier.is_object() {
            let unit = OrganizationalUnit::from_json(identifier);
            node_ous.push(NodeOu { role, unit });
        }
    }
    Some(MspPart::NodeOus(node_ous))
}

fn custom_hashes_part(crypto_config: &Value) -> Option<MspPart> {
    let hashes: Vec<_> = json_entries(crypto_config)
        .map(|(_, hash)| json_str(hash).to_owned())
        .collect();
    let is_custom = !hashes.is_empty() && hashes != DEFAULT_HASHES;
    is_custom.then_some(MspPart::Hashes(hashes))
}
