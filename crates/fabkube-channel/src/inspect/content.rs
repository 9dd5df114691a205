//! The content of a channel's settings as canonical data. Plans compare and hash it, and `summary`
//! derives the words from it.

use super::json;
use super::msp::{MspContent, MspPart};
use super::summary::{json_array, json_entries, json_str};
use crate::config::consensus::OrdererType;
use crate::config::policy::{decode_policy, encode_policy};
use fabkube_crypto::Certificate;
use fabric_proto::policies::Policy;
use fabric_proto::smartbft::Consenter;
use prost::Message;
use serde::Serialize;
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The content of a setting, without the differences that tools cause, such as the order of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum SettingContent {
    /// A group, whose elements are settings of their own.
    Group,
    Msp(MspContent),
    /// The value `ConsensusType`, without its state and its consenters.
    Consensus {
        orderer_type: OrdererType,
        /// The options, in configtxlator's JSON.
        metadata: Value,
    },
    Consenter(ConsenterEntry),
    /// The addresses of orderers, anchor peers or Kafka brokers, each as `host:port`.
    Addresses(BTreeSet<String>),
    Capabilities(BTreeSet<String>),
    /// The path of the policy that guards each resource.
    Acls(BTreeMap<String, String>),
    /// An encoded policy; `None` if its entry in the configuration is empty.
    Policy(Option<Vec<u8>>),
    /// The policy `BlockValidation` of BFT, which follows from the consenters.
    ConsenterQuorum,
    /// A value that only counts as a whole, such as `BatchSize`, in configtxlator's JSON.
    Other {
        key: String,
        value: Value,
    },
    /// The bytes of a value that is unknown or invalid.
    Unreadable(Vec<u8>),
}

/// An entry in a channel's list of consenters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ConsenterEntry {
    /// The address at which other consenters reach this one, as `host:port`.
    pub address: String,
    /// The consenter's number in BFT; 0 for Raft.
    pub id: u32,
    /// The MSP ID of the consenter's org; empty for Raft.
    pub msp_id: String,
    /// The certificates with which the consenter dials, listens and signs.
    pub certificates: [Vec<u8>; 3],
}

impl ConsenterEntry {
    /// The host in the consenter's address.
    pub fn host(&self) -> &str {
        self.address.split(':').next().unwrap_or_default()
    }

    /// The host names in the certificate with which the consenter listens.
    pub fn certified_hosts(&self) -> Vec<String> {
        self.server_cert()
            .map(|certificate| certificate.dns_names.clone())
            .unwrap_or_default()
    }

    /// Whether a TLS CA of this MSP has issued the certificate with which the consenter listens.
    pub fn belongs_to(&self, msp: &MspContent) -> bool {
        let tls_cas: Vec<_> = msp
            .parts
            .iter()
            .filter_map(|part| match part {
                MspPart::TlsRootCa(pem) | MspPart::TlsIntermediateCa(pem) => {
                    Certificate::parse(pem).ok()
                }
                _ => None,
            })
            .collect();
        self.server_cert()
            .is_some_and(|certificate| certificate.is_issued_by_one_of(&tls_cas))
    }

    fn server_cert(&self) -> Option<Certificate> {
        let [_, server_cert, _] = &self.certificates;
        Certificate::parse(server_cert).ok()
    }
}

impl SettingContent {
    /// Decodes the value `key` of the group at this path below `/Channel`.
    pub(crate) fn from_value(group: &[&str], key: &str, bytes: &[u8]) -> Self {
        match json::decode_value(bytes, group, key) {
            Some(decoded) => Self::from_json(key, &decoded.value),
            None => Self::Unreadable(bytes.to_vec()),
        }
    }

    /// Reads the value `key` from configtxlator's JSON.
    pub(super) fn from_json(key: &str, value: &Value) -> Self {
        let strings_in = |field: &str| {
            json_array(&value[field])
                .iter()
                .map(|item| json_str(item).to_owned())
                .collect()
        };
        match key {
            "MSP" => Self::Msp(MspContent::from_json(value)),
            "ConsensusType" => {
                // The consenters are omitted here, because each is a setting of its own.
                let mut metadata = value["metadata"].clone();
                if let Some(fields) = metadata.as_object_mut() {
                    fields.remove("consenters");
                }
                Self::Consensus {
                    orderer_type: OrdererType::from_name(json_str(&value["type"])),
                    metadata: with_sorted_keys(metadata),
                }
            }
            "OrdererAddresses" | "Endpoints" => Self::Addresses(strings_in("addresses")),
            "KafkaBrokers" => Self::Addresses(strings_in("brokers")),
            "AnchorPeers" => Self::Addresses(
                json_array(&value["anchor_peers"])
                    .iter()
                    .map(host_and_port)
                    .collect(),
            ),
            "Capabilities" => Self::Capabilities(
                json_entries(&value["capabilities"])
                    .map(|(name, _)| name.to_owned())
                    .collect(),
            ),
            "ACLs" => Self::Acls(
                json_entries(&value["acls"])
                    .map(|(resource, acl)| (resource.into(), json_str(&acl["policy_ref"]).into()))
                    .collect(),
            ),
            _ => Self::Other {
                key: key.to_owned(),
                value: with_sorted_keys(value.clone()),
            },
        }
    }

    /// Encodes a policy again, because tools number the identities of a rule differently.
    pub(crate) fn from_policy(policy: Option<&Policy>) -> Self {
        let canonical = policy.and_then(decode_policy).as_ref().map(encode_policy);
        Self::Policy(canonical.as_ref().or(policy).map(Policy::encode_to_vec))
    }

    /// The entry of a consenter of Raft or BFT.
    pub(crate) fn from_consenter(consenter: Consenter) -> Self {
        Self::Consenter(ConsenterEntry {
            address: consenter.address(),
            id: consenter.id,
            msp_id: consenter.msp_id,
            certificates: [
                consenter.client_tls_cert,
                consenter.server_tls_cert,
                consenter.identity,
            ],
        })
    }

    /// A digest of the serialized content. Records store it, so another serialization needs a new
    /// `desired::DIGEST_FORMAT`.
    pub(crate) fn digest(&self) -> String {
        let serialized = serde_json::to_vec(self).unwrap_or_default();
        hex::encode(&Sha256::digest(serialized)[..16])
    }

    /// Whether this content has everything that `old` has, so that replacing `old` loses nothing.
    pub fn includes(&self, old: &Self) -> bool {
        match (self, old) {
            (Self::Msp(new), Self::Msp(old)) => {
                new.id == old.id && new.parts.is_superset(&old.parts)
            }
            (Self::Addresses(new), Self::Addresses(old))
            | (Self::Capabilities(new), Self::Capabilities(old)) => new.is_superset(old),
            (Self::Acls(new), Self::Acls(old)) => old
                .iter()
                .all(|(resource, policy)| new.get(resource) == Some(policy)),
            _ => self == old,
        }
    }
}

/// The address in the JSON of an anchor peer or a consenter.
pub(super) fn host_and_port(node: &Value) -> String {
    format!("{}:{}", json_str(&node["host"]), node["port"])
}

fn with_sorted_keys(mut value: Value) -> Value {
    value.sort_all_objects();
    value
}
