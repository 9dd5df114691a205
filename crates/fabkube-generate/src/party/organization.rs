//! The description of an organization in a party's file, and its checks.

use crate::crypto::{self, MspFolder};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::lock::ToldNode;
use fabkube_model::network::{HostPort, Network, OrgKind, Role};
use fabkube_model::store::Store;
use fabkube_model::yaml::Spanned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The public data of an organization.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Organization {
    pub name: String,
    pub msp_id: String,
    pub domain: String,
    /// `peer` or `orderer`, like the sections of crypto-config.yaml.
    pub role: String,
    /// Public files by their paths in the org's folder, in cryptogen's layout.
    pub files: BTreeMap<String, String>,
    pub nodes: Vec<PartyNode>,
    /// The fingerprints of the CAs that it has replaced, which genesis blocks can still contain.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_cas: Vec<String>,
}

impl Organization {
    /// Its MSP, from `files`.
    pub fn msp(&self) -> MspFolder {
        let files = self.files.iter();
        MspFolder::among(files.map(|(path, text)| (Path::new(path), text.as_bytes())))
    }

    /// Its nodes by name, as the lock file has them.
    pub fn addresses(&self) -> BTreeMap<String, ToldNode> {
        let told = |node: &PartyNode| ToldNode {
            address: node.address().to_string(),
            at: node.at.clone(),
        };
        let nodes = self.nodes.iter();
        nodes.map(|node| (node.name.clone(), told(node))).collect()
    }

    pub fn kind(&self) -> Option<OrgKind> {
        [OrgKind::Orderer, OrgKind::Peer]
            .into_iter()
            .find(|kind| role_name(*kind) == self.role)
    }

    /// Its folder in cryptogen's layout.
    pub fn dir(&self) -> PathBuf {
        let kind = self.kind().unwrap_or(OrgKind::Peer);
        kind.dir(&self.domain)
    }
}

/// A node and its address for others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PartyNode {
    /// Its common name.
    pub name: String,
    pub host: String,
    pub port: u16,
    /// Its real address, if DNS does not resolve its host: `203.0.113.7:30000`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
}

impl PartyNode {
    pub fn address(&self) -> HostPort {
        HostPort {
            host: self.host.clone(),
            port: self.port,
        }
    }
}

/// The value of `role` for a kind of organization.
pub fn role_name(kind: OrgKind) -> &'static str {
    match kind {
        OrgKind::Orderer => Role::Orderer.as_str(),
        OrgKind::Peer => Role::Peer.as_str(),
    }
}

/// Checks a single organization, and returns whether it is valid.
pub fn check(
    organization: &Spanned<Organization>,
    network: &Network,
    problems: &mut Problems,
) -> bool {
    let Organization {
        name,
        msp_id,
        domain,
        role,
        files,
        nodes,
        former_cas: _,
    } = &organization.value;
    let mut refused = |message: String, help: &str| {
        problems.push(
            Problem::new(Code::FK0914, message)
                .at(&organization.place)
                .help(help),
        );
        false
    };
    let mut words = [msp_id, domain]
        .into_iter()
        .chain(nodes.iter().flat_map(|node| [&node.name, &node.host]));
    let places: Vec<String> = nodes
        .iter()
        .flat_map(|node| [Some(node.address().to_string()), node.at.clone()])
        .flatten()
        .collect();
    let strange = words
        .find(|word| !is_plain(word))
        .or(Some(name).filter(|name| name.contains(char::is_control)));
    let strange = strange.or_else(|| files.keys().find(|path| !is_exported(path)));
    let strange = strange.or_else(|| {
        places
            .iter()
            .find(|place| place.parse::<HostPort>().is_err())
    });
    let (Some(_), None) = (organization.kind(), strange) else {
        let message = format!(
            "an organization contains a value that `fabkube export` never writes: {:?}",
            strange.unwrap_or(role)
        );
        return refused(
            message,
            "ask the sender for the file again, and compare its `sha256sum` by phone",
        );
    };
    if let Some(own) = network
        .orgs
        .iter()
        .find(|org| org.domain == *domain || org.msp_id == *msp_id)
    {
        let message = format!(
            "your files already define the org `{}`, which has the same MSP ID (`{msp_id}`) or \
             domain (`{domain}`) as `{name}` in this file",
            own.short_name
        );
        return refused(
            message,
            "if you run this organization, do not import the file; if another company runs it, \
             remove it from crypto-config.yaml",
        );
    }
    match crypto::check_of_others(files, network.fabric_version) {
        Ok(()) => true,
        Err(reason) => refused(
            format!("the organization `{name}` cannot be imported: {reason}"),
            "ask the sender for the file again, and compare its `sha256sum` by phone",
        ),
    }
}

/// Reports an MSP that is only invalid together with the files that exist here, because its folder
/// will contain both.
pub fn check_together(
    organization: &Spanned<Organization>,
    network: &Network,
    keys: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let msp = organization.dir().join("msp");
    let mut files = super::files(&MspFolder::read_unchecked(keys, &msp)?);
    // If NodeOUs define the administrators now, the import removes the old ones.
    let is_listed = |path: &String| path.starts_with("msp/admincerts/");
    let lists_admins = organization.files.keys().any(is_listed);
    files.retain(|path, _| lists_admins || !is_listed(path));
    files.extend(organization.files.clone());
    if files.len() > organization.files.len()
        && let Err(reason) = crypto::check_of_others(&files, network.fabric_version)
    {
        let message = format!(
            "the certificates of `{}` do not match those that are already in the folder: {reason}",
            organization.name
        );
        let help = "if the organization has replaced certificates, move the old ones out of the \
                    folder, and import the file again";
        problems.push(
            Problem::new(Code::FK0915, message)
                .at(&organization.place)
                .at(&Place::file(&keys.path(&msp)))
                .help(help),
        );
    }
    Ok(())
}

/// Whether a word is safe as an ID, a host or the name of a node, which become parts of paths and
/// of text to copy.
fn is_plain(word: &str) -> bool {
    let is_usual = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    word.starts_with(|c: char| c.is_ascii_alphanumeric())
        && word.chars().all(is_usual)
        && !word.contains("..")
}

/// Whether `export` writes files with this path.
fn is_exported(path: &str) -> bool {
    let parts: Vec<&str> = path.split('/').collect();
    let is_usual = |name: &str| {
        !name.is_empty()
            && !name.starts_with('.')
            && !name.contains(|c: char| c.is_control() || c == '\\')
    };
    match parts.as_slice() {
        ["msp", "config.yaml"] => true,
        ["msp", folder, name] => MSP_FOLDERS.contains(folder) && is_usual(name),
        ["orderers", node, "tls", "server.crt"] => is_plain(node),
        ["orderers", node, "msp", "signcerts", name] => is_plain(node) && is_usual(name),
        _ => false,
    }
}

/// The folders of a verifying MSP.
const MSP_FOLDERS: [&str; 6] = [
    "cacerts",
    "intermediatecerts",
    "admincerts",
    "crls",
    "tlscacerts",
    "tlsintermediatecerts",
];
