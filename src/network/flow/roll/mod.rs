//! `flow roll`: restarts nodes one by one. This file chooses them and the Job's permissions; the script is in
//! templates/flow/roll.

#[cfg(test)]
mod tests;

use super::{Engine, Run, is_chosen, steps};
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::network::{
    Listener, Network, Node, Org, OrgId, OrgRoot, Role, ServicePort, addresses, names,
};
use serde::Serialize;
use std::collections::BTreeSet;

/// Mount paths of the root certificates and of the client certificates.
const ROOTS: &str = "/etc/hyperledger/roots";
const CLIENTS: &str = "/etc/hyperledger/clients";

/// The user's choice of nodes; by default all.
#[derive(Clone, Copy, Debug)]
pub struct Choice<'a> {
    /// Only those of one org: its name, Domain or MSP ID.
    pub org: Option<&'a str>,
    /// Only these, by their names in Kubernetes or their common names. They restart even if nothing has changed.
    pub nodes: &'a [String],
    pub which: Which,
}

/// Which of the chosen nodes restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Which {
    /// Those whose pods are older than their StatefulSets.
    Changed,
    All,
}

/// A Job, or a Workflow, that restarts nodes.
#[derive(Clone, Debug, Serialize)]
pub struct Roll {
    pub engine: Engine,
    /// The name of the Job or Workflow. It differs in each run, because a Job cannot be changed and runs only once.
    pub name: String,
    /// The name of the ServiceAccount, the Roles and the RoleBindings: the same in every run.
    pub account: String,
    /// Its namespace: that of the first node that it may restart.
    pub namespace: String,
    pub timeout: u32,
    /// A line for the script per orderer. If it may restart one, all are listed, because it checks the others.
    pub orderers: String,
    /// A line for the script per peer, of each org with one that it may restart.
    pub peers: String,
    pub grants: Vec<Grant>,
    /// `None`: orderers serve metrics over plain HTTP.
    pub tls: Option<RollTls>,
}

/// TLS between the Job and orderers: Secrets in the Job's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RollTls {
    /// With the root certificates of all ordering orgs.
    pub roots_secret: String,
    pub roots_path: &'static str,
    /// Each with a certificate and its key.
    pub client_secrets: Vec<String>,
    /// Each Secret is a folder there.
    pub clients_path: &'static str,
}

/// A node that is restarted, or only checked.
struct Rolled<'a> {
    node: &'a Node,
    when: When,
}

/// When a node is restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum When {
    /// If its pod is older than its StatefulSet.
    Changed,
    Always,
    Never,
}

impl When {
    /// The script's word.
    fn as_str(self) -> &'static str {
        match self {
            When::Changed => "changed",
            When::Always => "always",
            When::Never => "never",
        }
    }
}

/// The permissions of the Job in a namespace, object by object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Grant {
    pub namespace: String,
    /// StatefulSets that it reads.
    pub stateful_sets: Vec<String>,
    /// Pods that it reads.
    pub pods: Vec<String>,
    /// Those among them that it may delete.
    pub restarted: Vec<String>,
}

/// The Job that restarts the chosen nodes of a network.
pub fn roll(
    network: &Network,
    choice: Choice<'_>,
    run: Run<'_>,
    problems: &mut Problems,
) -> Result<Roll, Stop> {
    check(network, choice, problems);
    let orderers = restarted(network, Role::Orderer, choice);
    let peers = restarted(network, Role::Peer, choice);
    let all = || orderers.iter().chain(&peers);
    let account = format!("{}-flow-roll", network.name);
    let first = all().find(|rolled| rolled.when != When::Never);
    let namespace = first.map(|rolled| rolled.node.namespace.clone());
    if let Some(node) = network
        .nodes()
        .find(|node| node.name == account && Some(&node.namespace) == namespace.as_ref())
    {
        let problem = Problem::new(
            Code::FK0214,
            format!("the ServiceAccounts of the flow and of a node have the same name `{account}`"),
        );
        problems.push(
            problem
                .at(&node.place)
                .help("change the name of the network in values.yaml: `network: {name: …}`"),
        );
    }
    if let Some(namespace) = &namespace {
        check_clients(network, &orderers, namespace, problems);
    }
    problems.stop_on_errors()?;
    let peer = |rolled: &Rolled<'_>| {
        let node = rolled.node;
        let org = &network.org(node.id.org()).name;
        let (name, namespace) = (&node.name, &node.namespace);
        format!("{name} {namespace} {} {org}\n", rolled.when.as_str())
    };
    Ok(Roll {
        engine: run.engine,
        name: names::job(&network.name, "roll", run.mark),
        account,
        namespace: namespace.ok_or_else(|| Stop::Internal("no node to restart".to_owned()))?,
        timeout: run.timeout,
        grants: grants(all()),
        tls: roll_tls(network, &orderers),
        orderers: orderers.iter().map(|rolled| rolled.line(network)).collect(),
        peers: peers.iter().map(peer).collect(),
    })
}

/// The nodes of a role that may be restarted, with those that must be ready meanwhile: all orderers, and the peers of the same org.
fn restarted<'n>(network: &'n Network, role: Role, choice: Choice<'_>) -> Vec<Rolled<'n>> {
    let when = |node: &Node| {
        let is_of_org = is_chosen(network.org(node.id.org()), choice.org);
        let is_named = choice.nodes.iter().any(|name| is_node(node, name));
        match choice.which {
            _ if !is_of_org => When::Never,
            _ if is_named => When::Always,
            _ if !choice.nodes.is_empty() => When::Never,
            Which::All => When::Always,
            Which::Changed => When::Changed,
        }
    };
    let of_role = network.nodes().filter(|node| node.role == role);
    let mut nodes: Vec<Rolled<'n>> = of_role
        .map(|node| Rolled {
            node,
            when: when(node),
        })
        .collect();
    let restarts = nodes.iter().filter(|rolled| rolled.when != When::Never);
    let orgs: BTreeSet<OrgId> = restarts.map(|rolled| rolled.node.id.org()).collect();
    nodes.retain(|rolled| match role {
        Role::Orderer => !orgs.is_empty(),
        Role::Peer => orgs.contains(&rolled.node.id.org()),
    });
    nodes
}

impl Rolled<'_> {
    /// The line of an orderer for the script. The last three words exist only with TLS: where to connect to, since the URL has the
    /// host in the certificate, the file with the root certificate, and the folder with the client certificate.
    fn line(&self, network: &Network) -> String {
        let (name, namespace) = (&self.node.name, &self.node.namespace);
        let tls = client_secret(self.node, network).map_or(String::new(), |secret| {
            let root = OrgRoot::of(network.org(self.node.id.org())).file;
            format!(
                " {} {ROOTS}/{root} {CLIENTS}/{secret}",
                operations_at(self.node, network)
            )
        });
        let metrics = metrics(self.node, network);
        format!("{name} {namespace} {} {metrics}{tls}\n", self.when.as_str())
    }
}

/// The URL of a node's metrics. With TLS, it has the host by which other nodes dial the node: that name is in every certificate,
/// but the name of its Service may be missing in one that was not generated here.
pub(super) fn metrics(node: &Node, network: &Network) -> String {
    match &node.operations.tls {
        None => format!("http://{}/metrics", operations_at(node, network)),
        Some(_) => format!("https://{}:{}/metrics", node.host, operations_port(node)),
    }
}

/// `host:port` of its Service, which the cluster's DNS always resolves.
fn operations_at(node: &Node, network: &Network) -> String {
    format!("{}:{}", network.service_fqdn(node), operations_port(node))
}

fn operations_port(node: &Node) -> u16 {
    ServicePort::to(Listener::Operations, &node.service_ports)
        .unwrap_or(addresses::port::OPERATIONS)
}

/// The Secret with a client certificate that may read the node's metrics, as for Prometheus: the user's, or that of the org's
/// administrator. `None`: everybody may read them.
fn client_secret<'a>(node: &'a Node, network: &'a Network) -> Option<&'a str> {
    let tls = node.operations.tls.as_ref()?;
    Some(
        tls.client_secret
            .as_deref()
            .unwrap_or(&network.org(node.id.org()).secrets.admin_tls),
    )
}

fn roll_tls(network: &Network, orderers: &[Rolled<'_>]) -> Option<RollTls> {
    let mut client_secrets: Vec<String> = orderers
        .iter()
        .filter_map(|rolled| client_secret(rolled.node, network))
        .map(str::to_owned)
        .collect();
    client_secrets.dedup();
    (!client_secrets.is_empty()).then_some(RollTls {
        roots_secret: names::flow_roots(&network.name),
        roots_path: ROOTS,
        client_secrets,
        clients_path: CLIENTS,
    })
}

/// Reports orgs whose administrator's key the Job would need in another namespace: the key must stay in that of its org.
fn check_clients(
    network: &Network,
    orderers: &[Rolled<'_>],
    namespace: &str,
    problems: &mut Problems,
) {
    let has_own =
        |node: &&Node| node.operations.tls.is_some() && node.operations.client_secret().is_none();
    let elsewhere = orderers
        .iter()
        .map(|rolled| rolled.node)
        .filter(has_own)
        .filter(|node| node.namespace != namespace);
    let mut orgs: Vec<&Org> = elsewhere.map(|node| network.org(node.id.org())).collect();
    orgs.dedup_by_key(|org| org.id);
    if orgs.is_empty() {
        return;
    }
    let names: Vec<&str> = orgs.iter().map(|org| org.short_name.as_str()).collect();
    let message = format!(
        "the flow cannot read the metrics of orderers of `{}`: their client certificates are not available in the namespace `{namespace}`",
        names.join("`, `")
    );
    let problem = Problem::new(Code::FK0761, message);
    let problem = orgs
        .iter()
        .fold(problem, |problem, org| problem.at(&org.place));
    problems.push(problem.help(
        "create a Secret with a client certificate in every namespace of the network, and write its name in values.yaml: `operations: {tls: {clientSecret: NAME}}` (`fabkube explain monitoring`)",
    ));
}

fn grants<'r>(nodes: impl Iterator<Item = &'r Rolled<'r>>) -> Vec<Grant> {
    let mut grants: Vec<Grant> = Vec::new();
    for Rolled { node, when } in nodes {
        let known = grants
            .iter()
            .position(|grant| grant.namespace == node.namespace);
        let at = known.unwrap_or_else(|| {
            grants.push(Grant {
                namespace: node.namespace.clone(),
                ..Grant::default()
            });
            grants.len() - 1
        });
        let pod = format!("{}-0", node.name);
        if *when != When::Never {
            grants[at].restarted.push(pod.clone());
        }
        grants[at].stateful_sets.push(node.name.clone());
        grants[at].pods.push(pod);
    }
    grants
}

/// Whether a node has this name in Kubernetes or this common name.
pub(super) fn is_node(node: &Node, name: &str) -> bool {
    node.name == name || node.common_name == name
}

fn check(network: &Network, choice: Choice<'_>, problems: &mut Problems) {
    let Some(first) = network.nodes().next() else {
        let problem = Problem::new(Code::FK0760, "the network has no node to restart");
        problems.push(problem.help("add nodes to crypto-config.yaml: `Template: {Count: 1}`"));
        return;
    };
    let with_nodes = || network.orgs.iter().filter(|org| !org.nodes.is_empty());
    if let Some(name) = choice.org
        && !with_nodes().any(|org| is_chosen(org, Some(name)))
    {
        let known: Vec<&str> = with_nodes().map(|org| org.short_name.as_str()).collect();
        let message = format!("unknown organization `{name}`");
        problems.push(steps::unknown(&format!("--org {name}"), message, &known));
    }
    let is_unknown = |name: &&String| !network.nodes().any(|node| is_node(node, name));
    for name in choice.nodes.iter().filter(is_unknown) {
        let problem = Problem::new(Code::FK0601, format!("unknown node `{name}`"));
        let help = format!(
            "`fabkube show` lists the nodes, for example `{}`",
            first.name
        );
        let place = Place::option(&format!("--node {name}"));
        problems.push(problem.at(&place).help(help));
    }
}
