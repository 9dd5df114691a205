//! What one run may change, and which part of the network that is.

use fabkube_desired::{
    Desired, DesiredNode, DesiredOrg, DesiredWorkload, NamespacedName, ObjectKey,
};
use fabkube_diagnostics::Problem;
use std::collections::{BTreeMap, BTreeSet};

/// What one run may change, and by which means. By default: the whole network, without signatures.
#[derive(Clone, Debug, Default)]
pub struct RunLimits {
    pub mode: RunMode,
    /// The orgs that may change, by [`DesiredOrg::name`]; `None` for all.
    pub orgs: Option<BTreeSet<String>>,
    /// The chaincodes that may change, by name; `None` for all.
    pub chaincodes: Option<BTreeSet<String>>,
    /// The MSP IDs of the orgs whose administrators sign in this run.
    pub signer_msp_ids: BTreeSet<String>,
    /// An MSP ID for each additional administrator who can sign if a policy needs several of one
    /// org. An ID can occur more than once.
    pub additional_admins: Vec<String>,
    /// The checksum of the bundle that the files render to. Empty if no pod runs fabkube.
    pub bundle_checksum: String,
    /// The problem that forbids creating a channel, by channel name. A plan reports it only if the
    /// channel does not exist yet.
    pub creation_problems: BTreeMap<String, Problem>,
    /// The agent that this run is, if it deletes the chaincode servers that nothing uses.
    pub cleans_up_as: Option<Deployer>,
    /// The names of the external Services that this agent deletes in its namespace, if they exist.
    pub closed_services: Vec<String>,
}

/// An agent that is part of the manifests. Unlike a flow, it can tell whether newer ones exist.
#[derive(Clone, Debug)]
pub enum Deployer {
    Operator,
    Job { name: String },
}

/// Who runs fabkube, and who applies the manifests.
#[derive(Clone, Debug, Default)]
pub enum RunMode {
    /// A person runs fabkube, and fabkube applies the manifests of these objects.
    WithManifests(Vec<ObjectKey>),
    /// A person runs fabkube, and another tool applies the manifests.
    #[default]
    WithoutManifests,
    /// fabkube runs in the cluster, in the namespace of this bundle, and another tool applies the
    /// manifests.
    Agent { bundle: NamespacedName },
}

/// A network together with the limits of a run. It answers what that run may see and change.
#[derive(Clone, Copy)]
pub struct RunScope<'a> {
    pub desired: &'a Desired,
    pub limits: &'a RunLimits,
}

impl<'a> RunScope<'a> {
    /// Whether this run applies the manifests itself.
    pub fn applies_manifests(self) -> bool {
        matches!(self.limits.mode, RunMode::WithManifests(_))
    }

    /// The objects that this run applies. Empty if another tool applies the manifests.
    pub fn objects(self) -> &'a [ObjectKey] {
        match &self.limits.mode {
            RunMode::WithManifests(objects) => objects,
            RunMode::WithoutManifests | RunMode::Agent { .. } => &[],
        }
    }

    /// The namespace and name of this run's bundle. `None` if the run is not an agent.
    pub fn agent_bundle_key(self) -> Option<&'a NamespacedName> {
        match &self.limits.mode {
            RunMode::Agent { bundle } => Some(bundle),
            RunMode::WithManifests(_) | RunMode::WithoutManifests => None,
        }
    }

    /// Whether fabkube runs in the cluster, without a person.
    pub fn is_agent(self) -> bool {
        self.agent_bundle_key().is_some()
    }

    /// The workloads that this run may change.
    pub fn managed_workloads(self) -> impl Iterator<Item = &'a DesiredWorkload> {
        self.desired
            .workloads
            .iter()
            .filter(move |workload| self.manages(&workload.org))
    }

    /// The nodes that this run may change.
    pub fn managed_nodes(self) -> impl Iterator<Item = &'a DesiredNode> {
        self.desired
            .nodes
            .iter()
            .filter(move |node| self.manages(&node.org))
    }

    /// The orgs whose objects and nodes this run may change.
    pub fn managed_orgs(self) -> impl Iterator<Item = &'a DesiredOrg> {
        self.desired
            .orgs
            .iter()
            .filter(move |org| self.manages(&org.name))
    }

    /// The StatefulSets that this run may stop.
    pub fn stateful_sets(self) -> impl Iterator<Item = &'a DesiredWorkload> {
        self.managed_workloads()
            .filter(|workload| workload.is_stateful_set())
    }

    /// Whether this run may change the objects and nodes of the org with this name.
    pub fn manages(self, org: &str) -> bool {
        self.limits
            .orgs
            .as_ref()
            .is_none_or(|orgs| orgs.contains(org))
    }

    /// Whether this run is an agent, and `namespace` is not its own, so that a partner (another
    /// agent) acts there. Agents see only their own namespace, and each has only the keys of its
    /// own administrators.
    pub fn is_partner_namespace(self, namespace: &str) -> bool {
        self.agent_bundle_key()
            .is_some_and(|agent| agent.namespace != namespace)
    }

    /// The orgs in the namespaces of other agents. Empty if this run is not an agent.
    pub fn partners(self) -> impl Iterator<Item = &'a DesiredOrg> {
        self.desired
            .orgs
            .iter()
            .filter(move |org| self.is_partner_namespace(&org.msp_secret.namespace))
    }

    /// The namespace that has brokers but no agent, if this run is the first agent, which protects
    /// their volumes.
    pub fn namespace_of_only_brokers(self) -> Option<&'a str> {
        let org_namespaces = || {
            self.desired
                .orgs
                .iter()
                .map(|org| &org.msp_secret.namespace)
        };
        let is_first_agent = org_namespaces().next() == Some(&self.agent_bundle_key()?.namespace);
        let is_kafka =
            |workload: &&DesiredWorkload| workload.is_broker() && workload.is_stateful_set();
        let namespace = &self.desired.workloads.iter().find(is_kafka)?.key.namespace;
        (is_first_agent && org_namespaces().all(|other| other != namespace)).then_some(namespace)
    }

    /// Whether [`Self::partners`] has any org.
    pub fn has_partners(self) -> bool {
        self.partners().next().is_some()
    }

    /// The namespaces in which objects and nodes may change.
    pub fn managed_namespaces(self) -> BTreeSet<&'a str> {
        self.managed_workloads()
            .map(|workload| &workload.key)
            .chain(self.agent_bundle_key())
            .map(|key| &*key.namespace)
            .collect()
    }

    /// The namespaces that the files give to this run. Deleting anywhere else needs consent.
    pub fn project_namespaces(self) -> BTreeSet<&'a str> {
        let mut namespaces = self.managed_namespaces();
        namespaces.extend(self.objects().iter().map(|object| &*object.key.namespace));
        if self.limits.orgs.is_none() {
            namespaces.extend(self.desired.other_namespaces.iter().map(String::as_str));
        }
        // Cluster-wide objects have no namespace.
        namespaces.remove("");
        namespaces
    }

    /// The namespace in which this run keeps its records: the agent's own, or else that of the
    /// first managed node; empty if there is neither. The orderers come first, and their namespace
    /// is the least likely to be removed.
    pub fn record_namespace(self) -> &'a str {
        let first_node = self.managed_nodes().next().map(|node| &node.key);
        self.agent_bundle_key()
            .or(first_node)
            .map_or("", |key| &key.namespace)
    }
}
