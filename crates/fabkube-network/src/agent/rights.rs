//! The Roles of agents, with only the requests that they send.

use super::{Agent, AgentKind};
use crate::backup::BackupLocation;
use crate::{Addressing, Network, Org, names};
use serde::Serialize;

/// A Role for an agent, and its RoleBinding.
#[derive(Clone, Debug, Serialize)]
pub struct Grant {
    pub name: String,
    pub namespace: String,
    pub rules: Vec<RoleRule>,
    /// The namespaces whose agents' ServiceAccounts are bound to the Role.
    pub subjects: Vec<String>,
}

/// A rule of a Role.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RoleRule {
    api_groups: [&'static str; 1],
    resources: Vec<&'static str>,
    /// The names of the objects that the rule covers; `None` for all objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    resource_names: Option<Vec<String>>,
    verbs: Vec<&'static str>,
    #[serde(skip)]
    is_for_nodes: bool,
}

impl RoleRule {
    /// A rule for all objects of some resources. `resources` and `verbs` are separated by spaces.
    fn new(group: &'static str, resources: &'static str, verbs: &'static str) -> Self {
        Self {
            api_groups: [group],
            resources: resources.split(' ').collect(),
            resource_names: None,
            verbs: verbs.split(' ').collect(),
            is_for_nodes: false,
        }
    }

    /// A rule for resources of Kubernetes' core API group.
    fn core(resources: &'static str, verbs: &'static str) -> Self {
        Self::new("", resources, verbs)
    }

    fn restricted_to(self, names: impl IntoIterator<Item = String>) -> Self {
        Self {
            resource_names: Some(names.into_iter().collect()),
            ..self
        }
    }

    /// Limits the rule to these names, like [`Self::restricted_to`], and notes that they follow
    /// from the nodes in the namespace.
    fn restricted_to_node_objects(self, names: impl IntoIterator<Item = String>) -> Self {
        Self {
            is_for_nodes: true,
            ..self.restricted_to(names)
        }
    }

    /// The rule's `resourceNames` if they follow from the list of nodes; otherwise empty.
    pub fn node_resource_names(&self) -> &[String] {
        match &self.resource_names {
            Some(names) if self.is_for_nodes => names,
            _ => &[],
        }
    }
}

impl Grant {
    fn new(
        name: &str,
        namespace: &str,
        mut rules: Vec<RoleRule>,
        subject_namespaces: &[&str],
    ) -> Self {
        // Drop rules restricted to no objects: to Kubernetes, empty `resourceNames` allow all.
        rules.retain(|rule| !rule.resource_names.as_ref().is_some_and(Vec::is_empty));

        Self {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            rules,
            subjects: subject_namespaces.iter().map(ToString::to_string).collect(),
        }
    }
}

fn lease_rules() -> [RoleRule; 2] {
    let rule = |verbs| RoleRule::new("coordination.k8s.io", "leases", verbs);
    [
        rule("create"),
        rule("get update delete").restricted_to([names::LEASE.to_owned()]),
    ]
}

/// The right to read ConfigMaps, for bundles, records and signatures.
fn read_config_maps_rule() -> RoleRule {
    RoleRule::core("configmaps", "get list")
}

/// The rights to observe the network and to hold the Lease.
fn observer_rules() -> Vec<RoleRule> {
    let rules = [
        read_config_maps_rule(),
        RoleRule::core("pods persistentvolumeclaims events", "list"),
        RoleRule::core("pods/log", "get"),
        RoleRule::new("apps", "statefulsets deployments", "list"),
    ];
    rules.into_iter().chain(lease_rules()).collect()
}

/// The Roles in the namespace of the operator, a Job or a flow: one with the agent's own rights,
/// and one for the agents of the other namespaces, if there are any.
pub(super) fn agent_grants(network: &Network, agent: &Agent) -> Vec<Grant> {
    let account = &agent.account;
    let namespace = &*agent.workload.namespace;
    let mut rules = match agent.kind {
        AgentKind::Scripts { .. } => script_rules(network),
        _ => reconcile_loop_rules(network, namespace),
    };
    rules.extend(common_agent_rules(network, namespace));
    // A claim gets the mark of its ledgers, and a finalizer.
    let patch_claims = |names: Vec<String>| {
        RoleRule::core("persistentvolumeclaims", "patch").restricted_to_node_objects(names)
    };
    let mut claims = network.claims_of_agent(namespace);
    rules.extend(claims.remove(namespace).map(patch_claims));
    rules.extend(kind_specific_rules(network, &agent.kind));
    rules.push(
        RoleRule::core("services", "get delete")
            .restricted_to_node_objects(agent.closed_services.iter().cloned()),
    );
    let deletes_servers = network
        .orgs_in(namespace)
        .any(|org| network.deletes_servers_of(org));
    if agent.kind.cleans_up() && deletes_servers {
        // The names of earlier versions are unknown, and a Role cannot select by annotation.
        rules.extend([
            RoleRule::new("apps", "deployments", "list delete"),
            RoleRule::core("services", "delete"),
        ]);
    }

    let subject_namespaces = [namespace];
    let mut grants = vec![Grant::new(account, namespace, rules, &subject_namespaces)];
    if let Some(grant) = grant_for_other_namespaces(network, agent) {
        grants.push(grant);
    }
    for (broker_namespace, names) in claims {
        let rules = vec![
            RoleRule::core("persistentvolumeclaims", "list"),
            patch_claims(names),
        ];
        grants.push(Grant::new(
            account,
            &broker_namespace,
            rules,
            &subject_namespaces,
        ));
    }
    grants
}

/// What the agents of the other namespaces may do in this agent's namespace, if there are any.
fn grant_for_other_namespaces(network: &Network, agent: &Agent) -> Option<Grant> {
    let namespace = agent.workload.namespace.as_str();
    let org_namespaces = network.org_namespaces();
    let other_namespaces: Vec<&str> = org_namespaces
        .iter()
        .copied()
        .filter(|org_namespace| *org_namespace != namespace)
        .collect();
    if other_namespaces.is_empty() {
        return None;
    }

    let mut rules = match agent.kind {
        AgentKind::Scripts { .. } => node_listing_rules(),
        _ => vec![read_config_maps_rule()],
    };
    // All agents share the Lease in the namespace of the first org.
    let is_lease_namespace = org_namespaces.first() == Some(&namespace);
    if is_lease_namespace {
        rules.extend(lease_rules());
    }

    let role_name = format!("{}-partners", agent.account);
    Some(Grant::new(&role_name, namespace, rules, &other_namespaces))
}

fn common_agent_rules(network: &Network, namespace: &str) -> [RoleRule; 2] {
    let nodes = || network.orgs_in(namespace).flat_map(Org::all_nodes);
    let pod_names = nodes().map(|node| format!("{}-0", node.name));
    [
        RoleRule::core("pods", "delete").restricted_to_node_objects(pod_names),
        // The names of earlier Jobs are unknown, and a Role cannot select by label.
        RoleRule::new("batch", "jobs", "list delete"),
    ]
}

fn kind_specific_rules(network: &Network, kind: &AgentKind) -> Vec<RoleRule> {
    let operator_name = names::operator(&network.name);
    match kind {
        AgentKind::Operator { .. } => vec![
            RoleRule::core("events", "create"),
            RoleRule::new("apps", "deployments", "get").restricted_to([operator_name]),
        ],
        // Argo's executor sidecar needs this rule to report each step's result.
        AgentKind::Workflow => vec![RoleRule::new(
            "argoproj.io",
            "workflowtaskresults",
            "create patch",
        )],
        // A Job removes an operator that is no longer enabled.
        AgentKind::Job | AgentKind::Scripts { .. } => {
            // Without its first part, the operator's bundle counts as absent.
            let first_bundle_part = names::bundle_part(&operator_name, 0);
            vec![
                RoleRule::core("configmaps", "delete").restricted_to([first_bundle_part]),
                RoleRule::new("apps", "deployments", "delete").restricted_to([operator_name]),
            ]
        }
        AgentKind::Backup { .. } => Vec::new(),
    }
}

fn node_listing_rules() -> Vec<RoleRule> {
    vec![
        RoleRule::core("pods", "list"),
        RoleRule::new("apps", "statefulsets", "list"),
    ]
}

/// The name of one kind of ConfigMap, such as the record, for each channel.
fn names_per_channel(
    network: &Network,
    name_for: fn(&str, &str) -> String,
) -> impl Iterator<Item = String> {
    network
        .channels
        .iter()
        .map(move |channel| name_for(&network.name, &channel.name))
}

/// The name of the record of hosts, if pods read one.
fn hosts_record(network: &Network) -> Option<String> {
    (network.addressing == Addressing::Domain).then(|| names::hosts_record(&network.name))
}

fn script_rules(network: &Network) -> Vec<RoleRule> {
    let read_only_config_maps = [
        names::current_job_config_map(&network.name),
        names::restore_marker(&network.name),
    ];
    let writable_config_maps =
        names_per_channel(network, names::digests_config_map).chain(hosts_record(network));
    let mut rules = node_listing_rules();
    rules.extend(lease_rules());
    rules.extend([
        RoleRule::core("persistentvolumeclaims", "list"),
        RoleRule::core("configmaps", "get").restricted_to(read_only_config_maps),
        // No `create`: the scripts only patch the genesis entry of records that `apply` wrote.
        RoleRule::core("configmaps", "get patch")
            .restricted_to(names_per_channel(network, names::record_config_map)),
        RoleRule::core("configmaps", "get create patch").restricted_to(writable_config_maps),
    ]);
    rules
}

/// The rights that the loop needs in its own namespace. They do not cover the Secrets of Fabric
/// CAs.
fn reconcile_loop_rules(network: &Network, namespace: &str) -> Vec<RoleRule> {
    let nodes = || network.orgs_in(namespace).flat_map(Org::all_nodes);
    let node_secrets =
        nodes().flat_map(|node| [node.secrets.msp.clone(), node.secrets.tls.clone()]);
    let secret_names = org_secrets(network.orgs_in(namespace)).chain(node_secrets);
    let writable_config_maps = names_per_channel(network, names::record_config_map)
        .chain(names_per_channel(network, names::signatures_config_map))
        .chain(names_per_channel(network, names::digests_config_map))
        .chain([names::history_config_map(&network.name)])
        .chain(hosts_record(network));
    let fabric_cas = network.orgs_in(namespace).flat_map(|org| &org.fabric_ca);
    let stateful_set_names = nodes()
        .map(|node| &node.name)
        .chain(fabric_cas.map(|ca| &ca.workload.name));

    let mut rules = observer_rules();
    rules.extend([
        RoleRule::core("secrets", "get").restricted_to_node_objects(secret_names),
        RoleRule::core("configmaps", "create patch").restricted_to(writable_config_maps),
        // The agent scales up the nodes that an interrupted backup has left stopped.
        RoleRule::new("apps", "statefulsets/scale", "patch")
            .restricted_to_node_objects(stateful_set_names.cloned()),
    ]);
    rules
}

/// The Roles of scheduled backups, one in each namespace with workloads.
pub(super) fn backup_grants(network: &Network, agent_name: &str) -> Vec<Grant> {
    let mut namespaces = network.org_namespaces();
    let agent_namespace = namespaces.first().copied().unwrap_or_default();
    if let Some(kafka) = &network.kafka
        && !namespaces.contains(&kafka.pods.namespace.as_str())
    {
        namespaces.push(&kafka.pods.namespace);
    }
    let credentials_secret = match &network.agents.backups.location {
        BackupLocation::S3 { secret, .. } | BackupLocation::Azure { secret, .. } => secret.clone(),
        BackupLocation::Folder { .. } | BackupLocation::Claim { .. } => None,
    };

    let mut grants = Vec::new();
    for namespace in namespaces {
        let mut secret_names: Vec<String> = org_secrets(network.orgs_in(namespace)).collect();
        if namespace == agent_namespace {
            if let Some(secret) = &credentials_secret {
                secret_names.push(secret.clone());
            }
            // The agent's own Secret has the same name as the agent.
            secret_names.push(agent_name.to_owned());
        }

        let mut rules = observer_rules();
        rules.extend([
            RoleRule::core("secrets", "get").restricted_to(secret_names),
            RoleRule::core("configmaps", "create patch")
                .restricted_to([names::stop_marker(&network.name)]),
            RoleRule::core("pods", "get create delete"),
            RoleRule::core("pods/exec", "get create"),
            RoleRule::new("apps", "statefulsets", "get"),
            RoleRule::new("apps", "statefulsets/scale", "patch"),
        ]);
        grants.push(Grant::new(agent_name, namespace, rules, &[agent_namespace]));
    }
    grants
}

/// The Secrets with the orgs' root certificates, and those with which their nodes show metrics.
fn org_secrets<'a>(orgs: impl Iterator<Item = &'a Org>) -> impl Iterator<Item = String> {
    orgs.flat_map(|org| std::iter::once(org.secrets.msp.clone()).chain(org.prometheus_secret()))
}
