//! Simulates a cluster on loopback addresses: Services forward to pods, names resolve, and pods are
//! started and probed.

use super::manifests::{Manifests, name_of, namespace_of};
use super::net::{self, Listener, Tls};
use super::pod::{Pod, write_files};
use super::process::{Processes, Sandbox};
use crate::support::objects::{IntOrString, Probe, Service, ServicePort, StatefulSet};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

pub struct Cluster {
    // Fields are dropped in this order.
    processes: Processes,
    services: Vec<Listener>,
    pub sandbox: Sandbox,
    pub manifests: Manifests,
    /// The pods that are run.
    pub pods: Vec<Pod>,
    /// The names and addresses of the Kafka pods, which are not run.
    pub brokers: BTreeMap<String, Ipv4Addr>,
    folder: Option<tempfile::TempDir>,
}

impl Cluster {
    /// Lays out all orderers, plus one peer and the Fabric CA of each org, without starting them.
    /// `dns` lists extra DNS names, each with the Service it resolves to.
    pub fn new(manifests: Manifests, bin: &Path, dns: &[(&str, &str)]) -> Self {
        Self::with(manifests, bin, dns, Peers::OneOfEach)
    }

    /// Like [`Self::new`], with a choice of peers.
    pub fn with(manifests: Manifests, bin: &Path, dns: &[(&str, &str)], peers: Peers) -> Self {
        Self::beside_others(manifests, bin, dns, peers, &World::default())
    }

    /// Like [`Self::with`], alongside other clusters. Names in `world` that are also in `dns`
    /// belong to this cluster.
    pub fn beside_others(
        manifests: Manifests,
        bin: &Path,
        dns: &[(&str, &str)],
        peers: Peers,
        world: &World,
    ) -> Self {
        let folder = tempfile::Builder::new()
            .prefix("conformance-")
            .tempdir()
            .unwrap();
        let mut addresses: BTreeMap<&str, Ipv4Addr> = BTreeMap::new();
        // All pods share one hosts file. A bare name refers to a Service in the pod's own
        // namespace, so bare names are omitted if there are several namespaces.
        let mut hosts = "127.0.0.1 localhost\n".to_owned();
        for service in &manifests.services {
            let name = name_of(service);
            let alias_address = dns
                .iter()
                .filter(|(_, of)| *of == name)
                .find_map(|(alias, _)| world.names.get(*alias));
            let address = alias_address.copied().unwrap_or_else(net::loopback);
            addresses.insert(name, address);
            let namespace = namespace_of(service);
            let full_name = host(service);
            hosts += &format!("{address} {name}.{namespace} {name}.{namespace}.svc {full_name}\n");
            if manifests
                .services
                .iter()
                .all(|other| namespace_of(other) == namespace)
            {
                writeln!(hosts, "{address} {name}").unwrap();
            }
            for (alias, _) in dns.iter().filter(|(_, of)| *of == name) {
                writeln!(hosts, "{address} {alias}").unwrap();
            }
        }
        for (name, address) in world
            .names
            .iter()
            .filter(|(name, _)| !dns.iter().any(|(alias, _)| alias == name))
        {
            writeln!(hosts, "{address} {name}").unwrap();
        }
        let brokers = brokers(&manifests);
        for (name, address) in &brokers {
            hosts += &format!("{address} {name} {name}.svc {name}.svc.cluster.local\n");
        }
        let sandbox = Sandbox::new(bin, &folder.path().join("etc"), &hosts);
        let pods = Self::lay_out_pods(&manifests, peers, folder.path());
        Self {
            processes: Processes::default(),
            services: Self::forward_services(&manifests, &pods, &addresses, world),
            sandbox,
            manifests,
            pods,
            brokers,
            folder: Some(folder),
        }
    }

    fn lay_out_pods(manifests: &Manifests, peers: Peers, folder: &Path) -> Vec<Pod> {
        let mut pods: Vec<Pod> = Vec::new();
        let chaincodes = manifests
            .deployments
            .iter()
            .filter(|set| component(set) == "chaincode");
        for set in manifests
            .stateful_sets
            .iter()
            .filter(|set| is_of_fabric(set))
            .chain(chaincodes)
        {
            let pod = Pod::lay_out(set, manifests, net::loopback(), &folder.join(name_of(set)));
            let is_first = !pods.iter().any(|other| {
                ["org", COMPONENT]
                    .iter()
                    .all(|label| other.label(label) == pod.label(label))
            });
            if pod.label(COMPONENT) == "orderer" || peers == Peers::All || is_first {
                pods.push(pod);
            }
        }
        pods
    }

    /// Forwards each port of each Service to its pods, or to its endpoints in other clusters.
    fn forward_services(
        manifests: &Manifests,
        pods: &[Pod],
        addresses: &BTreeMap<&str, Ipv4Addr>,
        world: &World,
    ) -> Vec<Listener> {
        let mut services = Vec::new();
        for service in &manifests.services {
            let selector = service
                .spec
                .as_ref()
                .and_then(|spec| spec.selector.clone())
                .unwrap_or_default();
            let selected = |pod: &&Pod| {
                selector
                    .iter()
                    .all(|(key, value)| pod.labels.get(key) == Some(value))
            };
            let selected: Vec<&Pod> = if selector.is_empty() {
                Vec::new()
            } else {
                pods.iter().filter(selected).collect()
            };
            for port in ports(service) {
                let target = port
                    .target_port
                    .clone()
                    .unwrap_or(IntOrString::Int(port.port));
                let mut to: Vec<_> = selected.iter().map(|pod| pod.port(&target)).collect();
                to.extend(
                    manifests
                        .endpoints(name_of(service))
                        .into_iter()
                        .map(|(ip, port)| (world.machines[&ip], port)),
                );
                let at_machine = world.machine.zip(port.node_port);
                for (address, port) in [(addresses[name_of(service)], port.port)]
                    .into_iter()
                    .chain(at_machine)
                {
                    if !to.is_empty() {
                        services.push(net::forward(
                            (address, u16::try_from(port).unwrap()),
                            to.clone(),
                        ));
                    }
                }
            }
        }
        services
    }

    /// Creates a directory for files that belong to no pod.
    pub fn folder(&self, name: &str) -> PathBuf {
        let folder = self.folder.as_ref().unwrap().path().join(name);
        std::fs::create_dir_all(&folder).unwrap();
        folder
    }

    /// Writes each entry of a Secret to a file in this directory.
    pub fn write_secret(&self, name: &str, folder: &Path) {
        write_files(&self.manifests.secret(name), None, None, folder);
    }

    /// The pods of a component.
    pub fn nodes(&self, component: &str) -> Vec<&Pod> {
        self.pods
            .iter()
            .filter(|pod| pod.label(COMPONENT) == component)
            .collect()
    }

    /// Starts a component's pods and waits until all their probes succeed.
    pub fn start(&self, component: &str) {
        for pod in self.nodes(component) {
            self.launch(pod);
        }
        self.are_well(component);
    }

    /// Waits until all probes of a component's pods succeed.
    pub fn are_well(&self, component: &str) {
        self.nodes(component)
            .into_iter()
            .for_each(|pod| self.is_well(pod));
    }

    pub fn is_well(&self, pod: &Pod) {
        for (kind, asked) in pod.probes() {
            self.wait(&format!("the {kind} of {}", pod.name), || probe(pod, asked));
        }
    }

    /// Starts a component's pods and waits until they are live, but unready for the given reason.
    pub fn start_but_ready(&self, component: &str, reason: &str) {
        for pod in self.nodes(component) {
            self.launch(pod);
        }
        for pod in self.nodes(component) {
            for (kind, asked) in pod.probes() {
                self.wait(&format!("the {kind} of {}", pod.name), || {
                    match (kind, probe(pod, asked)) {
                        // The probe can run before all health checks are registered.
                        ("readinessProbe", Ok(())) => Err("it is ready".to_owned()),
                        ("readinessProbe", Err(answer)) if answer.contains(reason) => Ok(()),
                        (_, answer) => answer,
                    }
                });
            }
        }
    }

    /// Stops a pod and keeps its volumes.
    pub fn end(&self, pod: &Pod) {
        self.processes.end(&pod.name);
    }

    /// Stops all pods and keeps their volumes.
    pub fn end_all(&self) {
        self.processes.end_all();
    }

    pub fn launch(&self, pod: &Pod) {
        let log = pod.invocation().working_dir.with_file_name("log");
        self.processes
            .add(self.sandbox.start(&pod.name, &pod.invocation(), log));
    }

    /// Restarts a pod with its volumes and waits until all its probes succeed.
    pub fn restart(&self, pod: &Pod) {
        self.end(pod);
        self.begin(pod);
    }

    /// Starts a stopped pod and waits until all its probes succeed.
    pub fn begin(&self, pod: &Pod) {
        self.launch(pod);
        self.is_well(pod);
    }

    /// Polls until `ask` succeeds. Panics on timeout or if a pod exits.
    pub fn wait<T>(&self, what: &str, ask: impl Fn() -> Result<T, String>) -> T {
        self.processes.wait(what, ask)
    }

    /// The last lines of every log.
    pub fn tails(&self) -> String {
        self.processes.tails()
    }

    /// Every line of a log, with its pod's name.
    pub fn log_lines(&self) -> Vec<(String, String)> {
        self.processes.log_lines()
    }
}

impl Drop for Cluster {
    /// Keeps the files of a failed test for inspection.
    fn drop(&mut self) {
        self.processes.end_all();
        self.services.clear();
        if std::thread::panicking()
            && let Some(folder) = self.folder.take()
        {
            super::say(&format!(
                "pod files of the failed test are kept in {}",
                folder.keep().display()
            ));
        }
    }
}

/// The environment outside a cluster.
#[derive(Default)]
pub struct World {
    /// Names that resolve to the same address in every cluster.
    pub names: BTreeMap<String, Ipv4Addr>,
    /// The address that serves this cluster's node ports.
    pub machine: Option<Ipv4Addr>,
    /// Maps the machines' external addresses to their loopback addresses.
    pub machines: BTreeMap<Ipv4Addr, Ipv4Addr>,
}

/// How many peers of an org are run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Peers {
    OneOfEach,
    All,
}

/// The label that identifies a node's type.
const COMPONENT: &str = "app.kubernetes.io/component";

/// Whether the pods run Fabric. Kafka and ZooKeeper are not run.
fn is_of_fabric(set: &StatefulSet) -> bool {
    matches!(component(set), "orderer" | "peer" | "ca")
}

fn component(set: &StatefulSet) -> &str {
    set.metadata
        .labels
        .as_ref()
        .and_then(|labels| labels.get(COMPONENT))
        .map_or("", String::as_str)
}

/// Assigns addresses to the Kafka pods, by their names under the headless Service:
/// `<set>-<number>.<service>.<namespace>`.
fn brokers(manifests: &Manifests) -> BTreeMap<String, Ipv4Addr> {
    let mut addresses = BTreeMap::new();
    for set in manifests
        .stateful_sets
        .iter()
        .filter(|set| component(set) == "kafka")
    {
        let spec = set.spec.as_ref().expect("a StatefulSet has a spec");
        let service = manifests.service(&spec.service_name);
        let is_headless = service
            .spec
            .as_ref()
            .and_then(|spec| spec.cluster_ip.as_deref())
            == Some("None");
        assert!(is_headless, "{} is not headless", name_of(service));
        for number in 0..spec.replicas.unwrap_or(1) {
            let name = format!(
                "{}-{number}.{}.{}",
                name_of(set),
                name_of(service),
                namespace_of(service)
            );
            addresses.insert(name, net::loopback());
        }
    }
    addresses
}

/// The ports of a Service.
pub fn ports(service: &Service) -> &[ServicePort] {
    service
        .spec
        .as_ref()
        .and_then(|spec| spec.ports.as_deref())
        .unwrap_or_default()
}

/// The cluster DNS name of a Service.
pub fn host(service: &Service) -> String {
    format!(
        "{}.{}.svc.cluster.local",
        name_of(service),
        namespace_of(service)
    )
}

/// Runs a probe as the kubelet would.
fn probe(pod: &Pod, probe: &Probe) -> Result<(), String> {
    if let Some(socket) = &probe.tcp_socket {
        return net::connect(pod.port(&socket.port)).map(drop);
    }
    let Some(http) = &probe.http_get else {
        // An exec probe checks that the peer has joined a channel. Tests join it later, so only
        // check that it listens.
        let port = IntOrString::String("grpc".to_owned());
        return net::connect(pod.port(&port)).map(drop);
    };
    let at = pod.port(&http.port);
    let path = http.path.as_deref().unwrap_or("/");
    match http.scheme.as_deref() {
        Some("HTTPS") => net::get_by_tls(at, path, &Tls::default()).map(drop),
        _ => net::get(at, path).map(drop),
    }
}
