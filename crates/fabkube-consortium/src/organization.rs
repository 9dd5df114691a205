//! The description of an organization in a party's file, and its checks.

use fabkube_crypto::MspFolder;
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::{HostPort, Network, OrgKind, Policy, Role};
use fabkube_project::lock::{DatabaseEngine, ExternalNodeLock};
use fabkube_yaml::Spanned;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// An organization in a party's file: its MSP ID, its public files and the addresses of its nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Organization {
    pub name: String,
    pub msp_id: String,
    pub domain: String,
    /// The kind of organization: `peer` or `orderer`, like the sections of crypto-config.yaml.
    pub role: String,
    /// The text of each public file, by its path in the org's folder, in cryptogen's layout.
    pub files: BTreeMap<String, String>,
    pub nodes: Vec<PartyNode>,
    /// The key fingerprints of the CAs that the organization has replaced, which genesis blocks can
    /// still contain.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_cas: Vec<String>,
    /// The state databases of the organization's peers; empty if the file does not name them.
    #[serde(skip)]
    pub databases: BTreeSet<DatabaseEngine>,
    /// What the JSON of `configtxgen -printOrg` adds; `None` if the organization comes from an
    /// export.
    #[serde(skip)]
    pub configtxgen_org: Option<ConfigtxgenOrg>,
}

/// What only the JSON of `configtxgen -printOrg` says about an organization.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ConfigtxgenOrg {
    /// The organization's policies, by name.
    pub policies: BTreeMap<String, Policy>,
}

impl Organization {
    /// The organization's MSP folder, built from `files`.
    pub(crate) fn msp(&self) -> MspFolder {
        MspFolder::from_files(
            self.files
                .iter()
                .map(|(path, text)| (Path::new(path), text.as_bytes())),
        )
    }

    /// The address of each of the organization's nodes, by common name, as the lock file records
    /// it.
    pub(crate) fn addresses(&self) -> BTreeMap<String, ExternalNodeLock> {
        self.nodes
            .iter()
            .map(|node| {
                let locked_node = ExternalNodeLock {
                    address: node.address().to_string(),
                    real_address: node.real_address.clone(),
                    role: node.role,
                };
                (node.name.clone(), locked_node)
            })
            .collect()
    }

    /// The organization's nodes that have this role.
    pub(crate) fn nodes_with(&self, role: Role) -> impl Iterator<Item = &PartyNode> {
        let default_role = self.kind().map(OrgKind::default_role);
        self.nodes
            .iter()
            .filter(move |node| node.role.or(default_role) == Some(role))
    }

    /// The kind of organization that `role` names; `None` if `role` is invalid.
    pub(crate) fn kind(&self) -> Option<OrgKind> {
        [OrgKind::Orderer, OrgKind::Peer]
            .into_iter()
            .find(|kind| role_name(*kind) == self.role)
    }

    /// The organization's folder in cryptogen's layout, such as `peerOrganizations/acme.com`.
    pub(crate) fn dir(&self) -> PathBuf {
        self.kind().unwrap_or(OrgKind::Peer).dir(&self.domain)
    }

    /// Whether an `MSPDir` of configtx.yaml is the folder that an import of this organization
    /// writes.
    pub(crate) fn has_msp_dir(&self, msp_dir: &Path) -> bool {
        msp_dir.ends_with(self.dir().join("msp"))
    }

    /// The first value that `export` never writes, and that is unsafe to use.
    fn first_invalid_value(&self) -> Option<String> {
        let node_names = self.nodes.iter().flat_map(|node| [&node.name, &node.host]);
        let unsafe_name = [&self.msp_id, &self.domain]
            .into_iter()
            .chain(node_names)
            .find(|name| !is_safe_name(name));
        if let Some(name) = unsafe_name {
            return Some(name.clone());
        }
        if self.name.contains(char::is_control) {
            return Some(self.name.clone());
        }
        if let Some(path) = self.files.keys().find(|path| !is_exported_path(path)) {
            return Some(path.clone());
        }

        let is_invalid_address = |address: &str| address.parse::<HostPort>().is_err();
        for node in &self.nodes {
            let address = node.address().to_string();
            if is_invalid_address(&address) {
                return Some(address);
            }
            if let Some(real_address) = &node.real_address
                && is_invalid_address(real_address)
            {
                return Some(real_address.clone());
            }
        }

        let has_unknown_role = self.kind().is_none();
        has_unknown_role.then(|| self.role.clone())
    }
}

/// A node and its address for others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PartyNode {
    /// The common name in the node's certificate.
    pub name: String,
    pub host: String,
    pub port: u16,
    /// The node's real address if DNS does not resolve `host`, such as `203.0.113.7:30000`.
    #[serde(rename = "at", skip_serializing_if = "Option::is_none")]
    pub real_address: Option<String>,
    /// The node's role; `None` if all nodes have the `role` of their organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
}

impl PartyNode {
    pub(crate) fn address(&self) -> HostPort {
        HostPort::new(self.host.clone(), self.port)
    }
}

/// The value of `role` for a kind of organization.
pub(crate) fn role_name(kind: OrgKind) -> &'static str {
    kind.default_role().as_str()
}

/// Checks that an organization can be imported. Fails if it has an unsafe value, the MSP ID or
/// domain of one of our orgs, or invalid certificates.
pub(crate) fn check(
    organization: &Spanned<Organization>,
    network: &Network,
) -> Result<(), Problem> {
    const ASK_AGAIN: &str =
        "ask the sender for the file again, and compare its `sha256sum` by phone";

    let name = &organization.name;
    let msp_id = &organization.msp_id;
    let domain = &organization.domain;
    let import_problem =
        |message: String| Problem::new(Code::InvalidImport, message).at(&organization.place);

    if let Some(value) = organization.first_invalid_value() {
        let is_from_configtxgen = organization.configtxgen_org.is_some();
        let message = if is_from_configtxgen {
            format!("the organization has an invalid name or address: {value:?}")
        } else {
            format!(
                "an organization contains a value that `fabkube export` never writes: {value:?}"
            )
        };
        return Err(import_problem(message).help(ASK_AGAIN));
    }

    let clashing_org = network
        .orgs
        .iter()
        .find(|org| org.domain == *domain || org.msp_id == *msp_id);
    if let Some(own_org) = clashing_org {
        let message = format!(
            "your files already define the org `{}`, which has the same MSP ID (`{msp_id}`) or \
             domain (`{domain}`) as `{name}` in this file",
            own_org.short_name
        );
        return Err(import_problem(message).help(
            "if you run this organization, do not import the file; if another company runs it, \
             remove it from crypto-config.yaml; if these are two organizations, rename the one that \
             has not run yet (`fabkube explain parties#bring-your-own-orderers`), or ask the \
             sender to leave this one out with `export --org NAME`",
        ));
    }

    fabkube_crypto::check_external_msp(&organization.files, network.fabric_version).map_err(
        |reason| {
            let message = format!("the organization `{name}` cannot be imported: {reason}");
            import_problem(message).help(ASK_AGAIN)
        },
    )
}

/// Whether a word is safe as an ID, a host or the name of a node, which become parts of paths and
/// of text to copy.
pub(crate) fn is_safe_name(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_alphanumeric())
        && word
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
        && !word.contains("..")
}

fn is_file_name(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with('.')
        && !name.contains(|c: char| c.is_control() || c == '\\')
}

/// Whether `export` writes files with this path.
fn is_exported_path(path: &str) -> bool {
    let parts: Vec<&str> = path.split('/').collect();
    match parts.as_slice() {
        ["msp", "config.yaml"] => true,
        ["msp", folder, name] => MSP_FOLDERS.contains(folder) && is_file_name(name),
        ["orderers" | "peers", node, "tls", "server.crt"] => is_safe_name(node),
        ["orderers" | "peers", node, "msp", "signcerts", name] => {
            is_safe_name(node) && is_file_name(name)
        }
        _ => false,
    }
}

/// The folders of an organization that can contain those of its orderers.
pub(crate) const NODE_FOLDERS: [&str; 2] = ["orderers", "peers"];

/// The folders of a verifying MSP.
const MSP_FOLDERS: [&str; 6] = [
    "cacerts",
    "intermediatecerts",
    "admincerts",
    "crls",
    "tlscacerts",
    "tlsintermediatecerts",
];
