//! Peers install the chaincodes of network.yaml, their orgs approve the definitions, and one org
//! commits each.

use super::endorsers::{condition, external_peers, of_first_call, own_peers};
use super::instantiation::instantiation;
use super::variables::{Variables, with_peers};
use crate::network::{
    Chaincode, ChaincodeChannel, Endorsement, Lifecycle, Network, Node, Org, OrgId, addresses,
    names,
};

fn label(chaincode: &Chaincode) -> String {
    names::package_label(&chaincode.name, &chaincode.version)
}

/// A package that an org installs.
#[derive(Clone, Debug)]
pub struct Packaged {
    pub org: OrgId,
    pub chaincode: String,
    pub version: String,
    pub id: String,
    /// Its file: `<MSP ID>.<label>.tgz`.
    pub file: String,
}

impl Packaged {
    fn is_of(&self, chaincode: &Chaincode) -> bool {
        (&self.chaincode, &self.version) == (&chaincode.name, &chaincode.version)
    }
}

/// The variables with which an org installs its `packages`, and defines their chaincodes.
pub(super) fn variables(network: &Network, org: &Org, packages: &[Packaged]) -> Variables {
    let chosen: Vec<_> = network.installed_chaincodes().collect();
    let packages: Vec<&Packaged> = packages
        .iter()
        .filter(|package| package.org == org.id)
        .collect();
    let installs: Vec<String> = packages
        .iter()
        .flat_map(|package| org.nodes.iter().map(move |node| install(package, node)))
        .collect();
    let definitions: Vec<String> = defined(&chosen, None)
        .iter()
        .filter_map(|defined| match defined.chaincode.lifecycle {
            Lifecycle::Definition => definition(network, defined, org, &packages),
            Lifecycle::Instantiation => instantiation(network, defined, org),
        })
        .collect();
    vec![
        ("INSTALLS", installs.join("\n")),
        ("DEFINITIONS", definitions.join("\n")),
        ("SERVERS", servers(network, org)),
    ]
}

/// The ConfigMap with a package.
pub fn files_of(network: &Network, packaged: &Packaged) -> String {
    let org = &network.org(packaged.org).name;
    format!(
        "{}-package",
        names::chaincode_server(org, &packaged.chaincode, &packaged.version)
    )
}

/// The file with a chaincode's collections, in Fabric's format.
pub fn collections_file(chaincode: &Chaincode) -> String {
    file_name(&format!("{}.collections.json", label(chaincode)))
}

/// A valid file name for a ConfigMap: versions may contain `+`, but none differ only in that
/// (`FK0802`).
pub fn file_name(name: &str) -> String {
    name.replace('+', "_")
}

fn install(packaged: &Packaged, node: &Node) -> String {
    format!("{} {} {}", packaged.id, packaged.file, node.address)
}

/// The addresses of an org's chaincode servers, one line per server.
fn servers(network: &Network, org: &Org) -> String {
    let mut lines = Vec::new();
    for server in org.chaincodes.iter().filter(|server| server.replicas > 0) {
        let host =
            addresses::service_fqdn(&server.name, &server.namespace, &network.cluster_domain);
        lines.push(format!(
            "{} {} {host}:{}",
            server.chaincode, server.version, server.port
        ));
    }
    lines.join("\n")
}

/// A line of fields separated by `|`; the last one, the policy, may contain spaces. `None` if the
/// org is not in the channel, or if the channel accepts no definitions. All members of the channel
/// approve, as it requires, even those that install no package.
fn definition(
    network: &Network,
    Defined { chaincode, of }: &Defined<'_>,
    org: &Org,
    packages: &[&Packaged],
) -> Option<String> {
    let channel = network
        .channel(&of.name)
        .filter(|channel| channel.takes_definitions())?;
    let application = channel.config.application.as_ref()?;
    let approving: Vec<&Org> = with_peers(network, &channel.members).collect();
    if !approving.iter().any(|member| member.id == org.id) {
        return None;
    }
    let mut peers = own_peers(network, &channel.members);
    peers.extend(application.orgs.iter().flat_map(external_peers));
    let member = application
        .orgs
        .iter()
        .find(|member| member.msp_id == org.msp_id);
    let approvers = member
        .and_then(|member| member.rule("Endorsement"))
        .filter(|rule| !rule.is_endorsed_by(&[&org.msp_id]))
        .map(|rule| condition(&rule, &own_peers(network, &[org.id])));
    let commit = application.commit_rule();
    // One org commits, and the others wait for it.
    let endorsers = if !commit.can_be_endorsed_by(&peers) {
        "others".to_owned()
    } else if approving[0].id == org.id {
        condition(&commit, &peers)
    } else {
        String::new()
    };
    let initializers = if chaincode.init_required {
        of_first_call(network, application, of)
    } else {
        String::new()
    };
    let (kind, policy) = match &of.endorsement {
        None => ("", String::new()),
        Some(Endorsement::Signature(policy)) => ("--signature-policy", policy.to_string()),
        Some(Endorsement::Channel(path)) => ("--channel-config-policy", path.clone()),
    };
    let package = packages.iter().find(|package| package.is_of(chaincode));
    let fields = [
        of.name.clone(),
        chaincode.name.clone(),
        chaincode.version.clone(),
        chaincode
            .sequence
            .map(|sequence| sequence.to_string())
            .unwrap_or_default(),
        initializers,
        initialization(chaincode),
        chaincode.plugins.endorsement.clone().unwrap_or_default(),
        chaincode.plugins.validation.clone().unwrap_or_default(),
        given_collections(chaincode),
        package.map_or_else(String::new, |package| package.id.clone()),
        approvers.unwrap_or_default(),
        endorsers,
        kind.to_owned(),
        policy,
    ];
    Some(fields.join("|"))
}

/// A chaincode, and a channel that it is defined in.
#[derive(Clone, Copy, Debug)]
pub struct Defined<'n> {
    pub chaincode: &'n Chaincode,
    pub of: &'n ChaincodeChannel,
}

/// The definitions of the chosen chaincodes that are installed here. Each channel gets only the
/// last version in the list.
pub fn defined<'n>(chosen: &[&'n Chaincode], channel: Option<&str>) -> Vec<Defined<'n>> {
    let mut defined: Vec<Defined<'n>> = Vec::new();
    for &chaincode in chosen {
        if chaincode.installs.is_empty() {
            continue;
        }
        for of in &chaincode.channels {
            if channel.is_none_or(|name| of.name == name) {
                defined.retain(|earlier| {
                    earlier.chaincode.name != chaincode.name || earlier.of.name != of.name
                });
                defined.push(Defined { chaincode, of });
            }
        }
    }
    defined
}

/// The arguments of `Init` in the format of `peer`, without `|`, which separates fields.
pub(super) fn initialization(chaincode: &Chaincode) -> String {
    serde_json::json!({ "Args": chaincode.init_arguments })
        .to_string()
        .replace('|', r"\u007c")
}

/// The file with its collections, if it has any.
pub(super) fn given_collections(chaincode: &Chaincode) -> String {
    if chaincode.collections.is_empty() {
        String::new()
    } else {
        collections_file(chaincode)
    }
}
