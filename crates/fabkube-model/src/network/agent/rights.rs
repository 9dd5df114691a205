//! The Roles of agents, with only the requests that they send.

use super::{Agent, Kind};
use crate::network::backup::Store;
use crate::network::{Network, Org, names};
use serde::Serialize;

/// A Role and its binding.
#[derive(Clone, Debug, Serialize)]
pub struct Grant {
    pub name: String,
    pub namespace: String,
    pub rules: Vec<Rule>,
    /// The namespaces in which the agent's account gets it.
    pub subjects: Vec<String>,
}

/// A rule of a Role.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Rule {
    api_groups: [&'static str; 1],
    resources: Vec<&'static str>,
    /// `None`: all objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    resource_names: Option<Vec<String>>,
    verbs: Vec<&'static str>,
}

impl Rule {
    /// `resources` and `verbs` are separated by spaces.
    fn new(group: &'static str, resources: &'static str, verbs: &'static str) -> Self {
        Self {
            api_groups: [group],
            resources: resources.split(' ').collect(),
            resource_names: None,
            verbs: verbs.split(' ').collect(),
        }
    }

    fn only(self, names: impl IntoIterator<Item = String>) -> Self {
        Self {
            resource_names: Some(names.into_iter().collect()),
            ..self
        }
    }
}

impl Grant {
    fn new(name: &str, namespace: &str, mut rules: Vec<Rule>, subjects: &[&str]) -> Self {
        // For Kubernetes, an empty list means all objects.
        rules.retain(|rule| {
            rule.resource_names
                .as_ref()
                .is_none_or(|names| !names.is_empty())
        });
        Self {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            rules,
            subjects: subjects.iter().map(ToString::to_string).collect(),
        }
    }
}

fn lease() -> [Rule; 2] {
    let rule = |verbs| Rule::new("coordination.k8s.io", "leases", verbs);
    [
        rule("create"),
        rule("get update delete").only([names::LEASE.to_owned()]),
    ]
}

/// For bundles, records and signatures.
fn config_maps() -> Rule {
    Rule::new("", "configmaps", "get list")
}

/// For an observation, and for the Lease.
fn observe() -> Vec<Rule> {
    let rules = [
        config_maps(),
        Rule::new("", "pods persistentvolumeclaims events", "list"),
        Rule::new("", "pods/log", "get"),
        Rule::new("apps", "statefulsets deployments", "list"),
    ];
    rules.into_iter().chain(lease()).collect()
}

/// For the operator or a flow, in its own namespace. The Secrets of Fabric CAs are not among its
/// rights.
pub(super) fn of_engine(network: &Network, agent: &Agent) -> Vec<Grant> {
    let name = &agent.account;
    let namespace = &*agent.workload.namespace;
    let nodes = || network.orgs_in(namespace).flat_map(|org| &org.nodes);
    let of_nodes = nodes().flat_map(|node| [node.secrets.msp.clone(), node.secrets.tls.clone()]);
    let records = network.channels.iter().flat_map(|channel| {
        [names::record, names::signatures].map(|name| name(&network.name, &channel.name))
    });

    let authorities = network.orgs_in(namespace).flat_map(|org| &org.fabric_ca);
    let stateful = (nodes().map(|node| &node.name)).chain(authorities.map(|ca| &ca.workload.name));

    let mut rules = observe();
    rules.extend([
        Rule::new("", "secrets", "get").only(roots(network.orgs_in(namespace)).chain(of_nodes)),
        Rule::new("", "pods", "delete").only(nodes().map(|node| format!("{}-0", node.name))),
        Rule::new("", "configmaps", "create patch")
            .only(records.chain([names::history(&network.name)])),
        // Restarts the nodes that an interrupted backup has stopped.
        Rule::new("apps", "statefulsets/scale", "patch").only(stateful.cloned()),
    ]);
    match agent.kind {
        Kind::Operator { .. } => rules.extend([
            Rule::new("", "events", "create"),
            Rule::new("apps", "deployments", "get").only([name.clone()]),
        ]),
        // Jobs and Workflows share the Role. Argo's own container reports the result.
        _ => rules.push(Rule::new(
            "argoproj.io",
            "workflowtaskresults",
            "create patch",
        )),
    }
    let mut grants = vec![Grant::new(name, namespace, rules, &[namespace])];

    let mut others = network.org_namespaces();
    let is_first = others.first() == Some(&namespace);
    others.retain(|other| *other != namespace);
    if !others.is_empty() {
        let mut rules = vec![config_maps()];
        if is_first {
            rules.extend(lease());
        }
        grants.push(Grant::new(
            &format!("{name}-partners"),
            namespace,
            rules,
            &others,
        ));
    }
    grants
}

/// For scheduled backups, in each namespace with workloads.
pub(super) fn of_backup(network: &Network, name: &str) -> Vec<Grant> {
    let mut namespaces = network.org_namespaces();
    let first = namespaces.first().copied().unwrap_or_default();
    let kafka = network.kafka.as_ref().map(|kafka| &*kafka.pods.namespace);
    namespaces.extend(kafka.filter(|namespace| !namespaces.contains(namespace)));
    let credentials = match &network.agents.backups.store {
        Store::S3 { secret, .. } | Store::Azure { secret, .. } => secret.clone(),
        Store::Folder { .. } | Store::Claim { .. } => None,
    };

    let mut grants = Vec::new();
    for namespace in namespaces {
        let mut secrets: Vec<String> = roots(network.orgs_in(namespace)).collect();
        if namespace == first {
            secrets.extend(credentials.clone());
            secrets.push(name.to_owned());
        }
        let mut rules = observe();
        rules.extend([
            Rule::new("", "secrets", "get").only(secrets),
            Rule::new("", "configmaps", "create patch").only([names::stop_marker(&network.name)]),
            Rule::new("", "pods", "get create delete"),
            Rule::new("", "pods/exec", "get create"),
            Rule::new("apps", "statefulsets", "get"),
            Rule::new("apps", "statefulsets/scale", "patch"),
        ]);
        grants.push(Grant::new(name, namespace, rules, &[first]));
    }
    grants
}

fn roots<'a>(orgs: impl Iterator<Item = &'a Org>) -> impl Iterator<Item = String> {
    orgs.map(|org| org.secrets.msp.clone())
}
