//! Network policies: who can connect to each pod. Outgoing connections are not restricted.

use crate::context::Context;
use fabkube_network::{
    AllowedClients, ChaincodeRuntime, DockerHost, DockerServer, FabricCa, Ingress, Kafka, Labels,
    Listener, Namespace, NetworkPolicy, Node, Org, PodSource, Port, Role, Workload, agent, names,
};
use fabkube_project::is_non_empty;
use fabkube_project::values::NetworkPolicySettings;
use fabkube_yaml::{FreeMap, Spanned, Value};
use std::collections::BTreeSet;

/// Reports traffic sources in `networkPolicies` that Kubernetes would refuse.
pub(crate) fn check(cx: &Context<'_>) {
    let NetworkPolicySettings {
        enabled: _,
        protect_servers: _,
        clients,
        monitoring,
        admins,
        chaincodes,
        consenters,
    } = &cx.inputs.values.settings.network_policies;
    for sources in [clients, monitoring, admins, chaincodes, consenters] {
        for source in sources {
            cx.check_kubernetes_structure("NetworkPolicyPeer", source);
        }
    }
}

/// The data from which all policies of a network are built.
pub(crate) struct PolicyBuilder<'a> {
    settings: &'a NetworkPolicySettings,
    network_name: &'a str,
    /// The namespaces of the network's own pods.
    namespaces: Vec<String>,
    orgs: &'a [Org],
    kafka: Option<&'a Kafka>,
    /// The component labels of the enabled agents, which call nodes: flows, the operator and
    /// scheduled backups.
    agent_components: Vec<&'static str>,
}

impl<'a> PolicyBuilder<'a> {
    pub(crate) fn new(
        cx: &'a Context<'_>,
        all_namespaces: &[Namespace],
        orgs: &'a [Org],
        kafka: Option<&'a Kafka>,
    ) -> Self {
        let namespaces = all_namespaces
            .iter()
            .filter(|namespace| !namespace.has_only_chaincode_jobs())
            .map(|namespace| namespace.name.clone())
            .collect();

        let settings = &cx.inputs.values.settings;
        let mut agent_components = vec![names::FLOW];
        if settings.operator.enabled.value {
            agent_components.push(names::OPERATOR);
        }
        if is_non_empty(&settings.backup.schedule) {
            agent_components.push(names::BACKUP);
        }

        Self {
            agent_components,
            settings: &settings.network_policies,
            network_name: &cx.network_name,
            namespaces,
            orgs,
            kafka,
        }
    }

    /// The NetworkPolicies of one namespace. If network policies are disabled, only those for
    /// servers without a login are returned.
    pub(crate) fn for_namespace(&self, namespace: &Namespace) -> Vec<NetworkPolicy> {
        let resident_orgs: Vec<&Org> = self
            .orgs
            .iter()
            .filter(|org| org.namespace == namespace.name)
            .collect();

        let mut policies = Vec::new();
        // Access to Docker gives control of its machine, so Docker gets a policy even if network
        // policies are disabled.
        for org in &resident_orgs {
            if let Some(docker) = &org.docker {
                policies.push(self.docker_policy(org, docker));
            }
        }
        if !self.settings.enabled.value {
            if self.settings.protect_servers.value {
                let server_policies = self.server_policies(namespace, &resident_orgs);
                policies.extend(server_policies.into_iter().map(for_any_port));
            }
            return policies;
        }

        if !namespace.has_only_chaincode_jobs() {
            policies.push(self.default_deny_policy());
        }
        if let Some(policy) = self.orderer_policy(&resident_orgs) {
            policies.push(policy);
        }
        for org in resident_orgs.iter().filter(|org| org.has_peers()) {
            policies.push(self.peer_policy(org));
        }
        policies.extend(self.server_policies(namespace, &resident_orgs));

        // An org's chaincode Jobs can run in another namespace than the org itself.
        let has_chaincode_jobs = self
            .orgs
            .iter()
            .filter_map(Org::k8s_builder)
            .any(|builder| builder.namespace == namespace.name);
        if has_chaincode_jobs {
            policies.push(self.chaincode_job_policy());
        }
        for ca in resident_orgs
            .iter()
            .filter_map(|org| org.fabric_ca.as_ref())
        {
            policies.push(self.fabric_ca_policy(ca));
        }
        if !resident_orgs.is_empty()
            && let Some(policy) = self.operator_policy()
        {
            policies.push(policy);
        }
        policies
    }

    /// The policies for the servers that authenticate nobody: those of chaincodes, Kafka and
    /// ZooKeeper.
    fn server_policies(&self, namespace: &Namespace, orgs: &[&Org]) -> Vec<NetworkPolicy> {
        let mut policies: Vec<NetworkPolicy> = orgs
            .iter()
            .filter(|org| !org.chaincode_servers.is_empty())
            .map(|org| self.chaincode_server_policy(org))
            .collect();
        if let Some(kafka) = self.kafka
            && kafka.pods.namespace == namespace.name
        {
            policies.extend(self.kafka_policies(kafka));
        }
        for policy in &mut policies {
            policy.ingress.push(ambient_probes());
        }
        policies
    }

    /// The policy that denies all connections to the network's pods that no other policy allows.
    fn default_deny_policy(&self) -> NetworkPolicy {
        NetworkPolicy {
            name: names::default_deny(self.network_name),
            labels: names::network_wide_labels(self.network_name, "fabric", "network"),
            selector: names::pods_selector(self.network_name),
            ingress: vec![ambient_probes()],
        }
    }

    /// The policy for all orderers of a namespace, whichever org they belong to; `None` if it has
    /// none.
    fn orderer_policy(&self, orgs: &[&Org]) -> Option<NetworkPolicy> {
        let orderers: Vec<&Node> = orgs.iter().flat_map(|org| org.orderers()).collect();
        if orderers.is_empty() {
            return None;
        }

        let consenter_sources = &self.settings.consenters;
        let grpc_components = self.with_agent_components(&["peer", "orderer", "cli"]);
        // Orderers without a separate cluster port accept external consenters on the gRPC port.
        let grpc_clients = self.allow_clients(&grpc_components, consenter_sources);
        let cluster_clients = allow_only(self.component_pods(&["orderer"]), consenter_sources);
        let admin_pods = self.component_pods(&self.with_agent_components(&["cli"]));
        let admin_clients = allow_only(admin_pods, &self.settings.admins);
        let operations_clients = self.allow_monitors(&self.agent_components);
        let rules = [
            (Listener::Grpc, grpc_clients),
            (Listener::Cluster, cluster_clients),
            (Listener::Admin, admin_clients),
            (Listener::Operations, operations_clients),
        ];

        let no_org = None;
        Some(NetworkPolicy {
            name: names::node_group(self.network_name, Role::Orderer),
            labels: names::node_labels(self.network_name, Role::Orderer, no_org),
            selector: names::orderers_selector(self.network_name),
            ingress: ingress_rules(orderers.iter().flat_map(|node| &node.ports), rules),
        })
    }

    /// The policy for an org's peers.
    fn peer_policy(&self, org: &Org) -> NetworkPolicy {
        let selector =
            self.with_instance_label(names::org_selector(&org.name, Role::Peer.as_str()));

        let grpc_components = self.with_agent_components(&["peer", "cli"]);
        let no_extra_sources = &[];
        let grpc_clients = self.allow_clients(&grpc_components, no_extra_sources);
        let chaincode_clients = allow_only(
            self.chaincode_pods_dialling_peers(org),
            &self.settings.chaincodes,
        );
        let operations_clients = self.allow_monitors(&self.agent_components);
        let rules = [
            (Listener::Grpc, grpc_clients),
            (Listener::Chaincode, chaincode_clients),
            (Listener::Operations, operations_clients),
        ];

        NetworkPolicy {
            name: names::node_group(&org.name, Role::Peer),
            labels: names::node_labels(self.network_name, Role::Peer, Some(&org.name)),
            selector,
            ingress: ingress_rules(org.peers().flat_map(|node| &node.ports), rules),
        }
    }

    fn chaincode_pods_dialling_peers(&self, org: &Org) -> Vec<PodSource> {
        match org.chaincode_runtime() {
            Some(ChaincodeRuntime::Docker(docker)) => match docker.host {
                // Chaincodes have the IP address of the pod in which their Docker runs.
                DockerHost::Pod(_) => vec![self.org_pods(org, Role::Peer.as_str())],
                DockerHost::Org => vec![self.org_pods(org, names::DOCKER)],
                // Kubernetes always allows connections from a pod's own machine.
                DockerHost::Machine(_) => Vec::new(),
            },
            Some(ChaincodeRuntime::K8s(builder)) => vec![PodSource {
                namespaces: vec![builder.namespace.clone()],
                selector: names::chaincode_jobs_selector(),
            }],
            // A chaincode that runs as a service never dials a peer: the peer dials it.
            Some(ChaincodeRuntime::Ccaas | ChaincodeRuntime::None) | None => Vec::new(),
        }
    }

    /// The policy for an org's chaincode servers: its peers dial them, and the Jobs check whether
    /// they run.
    fn chaincode_server_policy(&self, org: &Org) -> NetworkPolicy {
        let selector = self.with_instance_label(names::org_selector(&org.name, names::CHAINCODE));
        let unique_ports: BTreeSet<u16> = org
            .chaincode_servers
            .iter()
            .map(|server| server.port)
            .collect();
        let peer_pods = self.org_pods(org, Role::Peer.as_str());
        let job_and_flow_pods = PodSource {
            namespaces: vec![org.namespace.clone()],
            selector: names::component_selector(self.network_name, names::FLOW),
        };

        NetworkPolicy {
            name: names::chaincode_servers(&org.name),
            labels: names::chaincode_labels(self.network_name, Some(&org.name)),
            selector,
            ingress: vec![ingress_from_pods(
                &Vec::from_iter(unique_ports),
                vec![peer_pods, job_and_flow_pods],
            )],
        }
    }

    /// The policy for the operator's metrics; `None` without an operator or without `monitoring`
    /// sources.
    fn operator_policy(&self) -> Option<NetworkPolicy> {
        let is_needed = self.agent_components.contains(&names::OPERATOR)
            && !self.settings.monitoring.is_empty();
        let no_components = &[];
        is_needed.then(|| NetworkPolicy {
            name: names::operator(self.network_name),
            labels: names::network_wide_labels(self.network_name, "fabkube", names::OPERATOR),
            selector: names::component_selector(self.network_name, names::OPERATOR),
            ingress: vec![Ingress {
                ports: vec![agent::OPERATOR_PORT],
                from: self.allow_monitors(no_components),
            }],
        })
    }

    fn with_agent_components(&self, components: &[&'static str]) -> Vec<&'static str> {
        [components, &self.agent_components].concat()
    }

    /// The policy for chaincode Jobs: they dial peers, and nobody dials them.
    fn chaincode_job_policy(&self) -> NetworkPolicy {
        NetworkPolicy {
            name: names::chaincode_servers(self.network_name),
            labels: names::chaincode_labels(self.network_name, None),
            selector: names::chaincode_jobs_selector(),
            ingress: Vec::new(),
        }
    }

    /// The policy for the Docker that an org's peers share. It admits only these peers, because
    /// Docker accepts commands from everyone who reaches it.
    fn docker_policy(&self, org: &Org, docker: &DockerServer) -> NetworkPolicy {
        let peers = self.org_pods(org, Role::Peer.as_str());
        self.workload_policy(docker, vec![ingress_from_pods(&[docker.port], vec![peers])])
    }

    /// The policy for an org's Fabric CA, which everyone who has or needs a certificate calls.
    fn fabric_ca_policy(&self, ca: &FabricCa) -> NetworkPolicy {
        let rules = [
            (Listener::Https, self.allow_clients(&["cli"], &[])),
            (Listener::Operations, self.allow_monitors(&[])),
        ];
        self.workload_policy(ca, ingress_rules(ca.ports.iter(), rules))
    }

    /// The policies for Kafka's brokers, which admit orderers and other brokers, and for
    /// ZooKeeper's servers, which admit brokers and other servers.
    fn kafka_policies(&self, kafka: &Kafka) -> [NetworkPolicy; 2] {
        let brokers = &kafka.pods;
        let zookeepers = &kafka.zookeeper.pods;
        let source_for = |pods: &Workload| PodSource {
            namespaces: vec![pods.namespace.clone()],
            selector: self.with_instance_label(pods.selector.clone()),
        };

        let mut broker_clients = self.component_pods(&["orderer"]);
        broker_clients.push(source_for(brokers));
        let broker_rules = vec![ingress_from_pods(&[kafka.port], broker_clients)];

        let zookeeper_ports = kafka.zookeeper.ports;
        let zookeeper_rules = vec![
            ingress_from_pods(&[zookeeper_ports.client], vec![source_for(brokers)]),
            ingress_from_pods(
                &[zookeeper_ports.peer, zookeeper_ports.election],
                vec![source_for(zookeepers)],
            ),
        ];

        [
            self.workload_policy(brokers, broker_rules),
            self.workload_policy(zookeepers, zookeeper_rules),
        ]
    }

    fn workload_policy(&self, pods: &Workload, ingress: Vec<Ingress>) -> NetworkPolicy {
        NetworkPolicy {
            name: pods.name.clone(),
            labels: pods.labels.clone(),
            selector: self.with_instance_label(pods.selector.clone()),
            ingress,
        }
    }

    /// An org's pods with one component.
    fn org_pods(&self, org: &Org, component: &str) -> PodSource {
        PodSource {
            namespaces: vec![org.namespace.clone()],
            selector: self.with_instance_label(names::org_selector(&org.name, component)),
        }
    }

    /// Limits a selector to the network's own pods: other pods in the namespace may have similar
    /// labels.
    fn with_instance_label(&self, mut selector: Labels) -> Labels {
        let instance = "app.kubernetes.io/instance".to_owned();
        selector.insert(instance, self.network_name.to_owned());
        selector
    }

    /// Who may connect to the ports for clients: everybody, or the clients that the user lists and
    /// those of the network's own pods that need it.
    fn allow_clients(
        &self,
        components: &[&str],
        extra_sources: &[Spanned<FreeMap>],
    ) -> AllowedClients {
        match self.settings.clients.as_slice() {
            [] => AllowedClients::Everywhere,
            clients => allow_only(
                self.component_pods(components),
                &[clients, extra_sources].concat(),
            ),
        }
    }

    /// Who may read metrics: the sources that the user lists, and these components.
    fn allow_monitors(&self, components: &[&str]) -> AllowedClients {
        allow_only(self.component_pods(components), &self.settings.monitoring)
    }

    /// The network's pods with one of these components, in all of its namespaces.
    fn component_pods(&self, components: &[&str]) -> Vec<PodSource> {
        components
            .iter()
            .map(|component| PodSource {
                namespaces: self.namespaces.clone(),
                selector: names::component_selector(self.network_name, component),
            })
            .collect()
    }
}

/// Opens all ports to the sources of a policy, because a service mesh sends their connections
/// through a tunnel with a port of its own.
fn for_any_port(mut policy: NetworkPolicy) -> NetworkPolicy {
    for rule in &mut policy.ingress {
        rule.ports.clear();
    }
    policy
}

/// The rule for the kubelet's probes under Istio ambient, which gives them addresses of its own
/// (istio.io, "Ambient and Kubernetes NetworkPolicy").
fn ambient_probes() -> Ingress {
    let map = |key: &str, value: Value| Value::Mapping([(key.into(), value)].into_iter().collect());
    let sources = [
        "169.254.7.127/32",
        "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128",
    ];
    Ingress {
        ports: Vec::new(),
        from: AllowedClients::Only {
            pods: Vec::new(),
            written: sources
                .map(|cidr| map("ipBlock", map("cidr", cidr.into())))
                .into(),
        },
    }
}

/// A rule that admits only these pods.
fn ingress_from_pods(ports: &[u16], pods: Vec<PodSource>) -> Ingress {
    Ingress {
        ports: ports.to_vec(),
        from: allow_only(pods, &[]),
    }
}

fn allow_only(pods: Vec<PodSource>, user_sources: &[Spanned<FreeMap>]) -> AllowedClients {
    AllowedClients::Only {
        pods,
        written: user_sources
            .iter()
            .map(|source| source.to_value())
            .collect(),
    }
}

/// The rules for the listeners of the pods. Kubernetes would read a rule without sources as one for
/// everybody, so it is left out.
fn ingress_rules<'a, const N: usize>(
    ports: impl Iterator<Item = &'a Port>,
    rules: [(Listener, AllowedClients); N],
) -> Vec<Ingress> {
    let ports: Vec<&Port> = ports.collect();
    let mut ingress = Vec::new();
    for (listener, allowed_clients) in rules {
        let has_sources = match &allowed_clients {
            AllowedClients::Everywhere => true,
            AllowedClients::Only { pods, written } => !pods.is_empty() || !written.is_empty(),
        };
        let port_numbers: BTreeSet<u16> = ports
            .iter()
            .filter(|port| port.name == listener)
            .map(|port| port.port)
            .collect();
        // To Kubernetes, an empty list of sources or ports would allow all of them.
        if has_sources && !port_numbers.is_empty() {
            ingress.push(Ingress {
                ports: port_numbers.into_iter().collect(),
                from: allowed_clients,
            });
        }
    }
    ingress
}
