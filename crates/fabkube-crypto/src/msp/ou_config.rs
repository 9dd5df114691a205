//! Reads `config.yaml` of an MSP folder, which defines roles by organizational units (OUs).

use fabkube_diagnostics::Problems;
use fabkube_network::PrincipalRole;
use fabkube_yaml::{Dialect, KeyMatching, OnUnknownKey, Rules, Typing};
use serde::Deserialize;
use serde_json::json;
use std::path::Path;

/// The content of an MSP's `config.yaml` (fabric `msp/configbuilder.go`, `Configuration`).
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct OuConfig {
    /// The OUs of which every valid identity needs one. `None` or empty if no OU is required.
    #[serde(rename = "OrganizationalUnitIdentifiers")]
    pub organizational_unit_identifiers: Option<Vec<OuIdentifier>>,
    #[serde(rename = "NodeOUs")]
    pub node_ous: Option<RoleOus>,
}

/// An OU, and the CA that must have issued its certificates.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct OuIdentifier {
    /// The path of the CA's certificate in the MSP folder. `None` or empty allows any CA.
    #[serde(rename = "Certificate")]
    pub certificate: Option<String>,
    #[serde(rename = "OrganizationalUnitIdentifier")]
    pub organizational_unit_identifier: Option<String>,
}

/// The `NodeOUs` section of `config.yaml`: the OUs of clients, peers, admins and orderers.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct RoleOus {
    #[serde(rename = "Enable")]
    pub enable: Option<bool>,
    #[serde(rename = "ClientOUIdentifier")]
    pub client: Option<OuIdentifier>,
    #[serde(rename = "PeerOUIdentifier")]
    pub peer: Option<OuIdentifier>,
    #[serde(rename = "AdminOUIdentifier")]
    pub admin: Option<OuIdentifier>,
    #[serde(rename = "OrdererOUIdentifier")]
    pub orderer: Option<OuIdentifier>,
}

impl OuConfig {
    /// Whether NodeOUs are enabled, so that the OU of a certificate defines its role.
    pub(crate) fn has_node_ous(&self) -> bool {
        self.node_ous
            .as_ref()
            .is_some_and(|ous| ous.enable == Some(true))
    }

    /// The OUs of which every valid identity needs one. Empty if no OU is required.
    pub(crate) fn required_ous(&self) -> &[OuIdentifier] {
        self.organizational_unit_identifiers
            .as_deref()
            .unwrap_or_default()
    }

    /// Each role that has a named OU, with that OU. Empty if NodeOUs are not enabled.
    pub fn role_ous(&self) -> Vec<(PrincipalRole, &OuIdentifier)> {
        let ous = match &self.node_ous {
            Some(ous) if ous.enable == Some(true) => ous,
            _ => return Vec::new(),
        };
        [
            (PrincipalRole::Client, &ous.client),
            (PrincipalRole::Peer, &ous.peer),
            (PrincipalRole::Admin, &ous.admin),
            (PrincipalRole::Orderer, &ous.orderer),
        ]
        .into_iter()
        .filter_map(|(role, identifier)| Some((role, identifier.as_ref()?)))
        .filter(|(_, identifier)| !identifier.name().is_empty())
        .collect()
    }

    /// The text of this `config.yaml` for an MSP in which the CA at `second_ca_path` also issues
    /// identities. A role can name only one CA, so the roles in the result name none.
    pub(crate) fn to_yaml_with_second_ca(&self, second_ca_path: &str) -> Vec<u8> {
        let mut required_ous = Vec::new();
        for ou in self.required_ous() {
            let name = ou.name();
            for ca_path in [ou.ca_path(), second_ca_path] {
                let entry = json!({"Certificate": ca_path, "OrganizationalUnitIdentifier": name});
                required_ous.push(entry);
            }
        }

        // A role can name only one CA, so the roles name none, which accepts both.
        let mut node_ous = json!({"Enable": self.has_node_ous()});
        for (role, ou) in self.role_ous() {
            // For example, `PeerOUIdentifier`.
            let key = format!("{role:?}OUIdentifier");
            node_ous[key] = json!({"OrganizationalUnitIdentifier": ou.name()});
        }

        // JSON is valid YAML, so both values are embedded as JSON.
        let required_ous = serde_json::Value::Array(required_ous);
        format!("OrganizationalUnitIdentifiers: {required_ous}\nNodeOUs: {node_ous}\n").into_bytes()
    }
}

impl OuIdentifier {
    pub fn name(&self) -> &str {
        self.organizational_unit_identifier
            .as_deref()
            .unwrap_or_default()
    }

    /// The path of the CA's certificate in the MSP folder; empty if any CA may issue this OU.
    pub fn ca_path(&self) -> &str {
        self.certificate.as_deref().unwrap_or_default()
    }
}

/// The rules by which Fabric reads `config.yaml`. It ignores unknown keys, so fabkube must too.
const FABRIC_YAML_RULES: Rules = Rules {
    key_matching: KeyMatching::Exact,
    on_unknown_key: OnUnknownKey::Ignore,
    typing: Typing::Go,
    dialect: Dialect::GoYamlV2,
    examples: &[],
    help_by_unknown_key: &[],
};

impl OuConfig {
    /// Parses the content of `config.yaml`, and reports its errors at `file`. A missing or
    /// unreadable file counts as empty.
    pub fn read(file: &Path, bytes: Option<&Vec<u8>>, problems: &mut Problems) -> Self {
        bytes
            .and_then(|bytes| parse_config(file, bytes, problems))
            .unwrap_or_default()
    }

    /// Parses the content of `config.yaml` without reporting problems. A missing or unreadable file
    /// counts as empty.
    pub fn parse_or_default(bytes: Option<&Vec<u8>>) -> Self {
        let mut ignored_problems = Problems::new();
        Self::read(Path::new("config.yaml"), bytes, &mut ignored_problems)
    }
}

fn parse_config(file: &Path, bytes: &[u8], problems: &mut Problems) -> Option<OuConfig> {
    let text = problems.decode(file, bytes)?;
    let tree = fabkube_yaml::parse_fabric_file(file, &text, problems)?;
    let tree = tree.apply_merges(Dialect::GoYamlV2Structs, problems);
    fabkube_yaml::read(&tree, FABRIC_YAML_RULES, problems)
}
