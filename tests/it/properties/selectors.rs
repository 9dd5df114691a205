//! Every selector matches exactly the intended pods or Services.

use super::case::Case;
use crate::support::cluster::{Cluster, entries, selects, services_of_monitor};
use fabkube_network::{Network, Node, Role};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// A namespace and a name.
type Name = (String, String);

fn name_of(object: &Value) -> Name {
    let text = |key: &str| object["metadata"][key].as_str().unwrap().to_owned();
    (text("namespace"), text("name"))
}

fn names(objects: Vec<&Value>) -> BTreeSet<Name> {
    objects.into_iter().map(name_of).collect()
}

fn selected(cluster: &Cluster, service: &Value) -> BTreeSet<Name> {
    names(cluster.selected(service, &service["spec"]["selector"]))
}

fn named(node: &Node) -> Name {
    (node.namespace.clone(), node.name.clone())
}

/// The in-cluster Services that a network should have, and the workloads behind each.
fn meant(network: &Network) -> BTreeMap<Name, BTreeSet<Name>> {
    let mut meant = BTreeMap::new();
    let mut add = |namespace: &str, name: &str, workloads: &[&str]| {
        let key = |name: &str| (namespace.to_owned(), name.to_owned());
        let earlier = meant.insert(key(name), workloads.iter().copied().map(key).collect());
        assert!(earlier.is_none(), "duplicate Service `{name}`");
    };
    for org in &network.orgs {
        for node in org.all_nodes() {
            add(&node.namespace, &node.name, &[&node.name]);
        }
        if let Some(service) = &org.service {
            let nodes: Vec<&str> = org.all_nodes().iter().map(|node| &*node.name).collect();
            add(&org.namespace, &service.name, &nodes);
        }
        for server in &org.chaincode_servers {
            add(&server.namespace, &server.name, &[&server.name]);
        }
        if let Some(docker) = &org.docker {
            add(&docker.namespace, &docker.name, &[&docker.name]);
        }
        if let Some(ca) = &org.fabric_ca {
            add(&ca.namespace, &ca.name, &[&ca.name]);
        }
    }
    if let Some(kafka) = &network.kafka {
        for pods in [&kafka.pods, &kafka.zookeeper.pods] {
            add(&pods.namespace, &pods.headless_service, &[&pods.name]);
        }
        if let Some(service) = &kafka.shared_service {
            add(&kafka.pods.namespace, service, &[&kafka.pods.name]);
        }
    }
    meant
}

pub fn services_select_only_their_pods(case: &Case) {
    let Case { name, cluster, .. } = case;
    let network = &case.made.generated.network;
    let mut meant = meant(network);
    for service in cluster.of_kind("Service") {
        let (namespace, service_name) = name_of(service);
        let selected_pods = selected(cluster, service);
        // An external Service selects the same pods as the internal one, and exposes only public
        // ports.
        if let Some(inner) = service_name.strip_suffix("-external") {
            let inner = cluster.find(service, "Service", inner).unwrap();
            assert_eq!(
                selected_pods,
                selected(cluster, inner),
                "{name}: {service_name}"
            );
            // Some clusters refuse two Services with the same selector and a common port.
            assert_ne!(
                service["spec"]["selector"], inner["spec"]["selector"],
                "{name}"
            );
            let targets = service["spec"]["ports"]
                .as_array()
                .unwrap()
                .iter()
                .map(|port| port["targetPort"].as_str().unwrap());
            assert!(
                targets
                    .into_iter()
                    .all(|target| ["grpc", "cluster"].contains(&target)),
                "{name}: {service}"
            );
        } else {
            assert_eq!(
                Some(selected_pods),
                meant.remove(&(namespace, service_name.clone())),
                "{name}: {service_name}"
            );
        }
    }
    assert!(meant.is_empty(), "{name}: no Service for {meant:?}");
    for set in cluster.workloads() {
        let matched = cluster.selected(set, &set["spec"]["selector"]["matchLabels"]);
        assert_eq!(names(matched), names(vec![set]), "{name}");
        check_anti_affinity(name, cluster, set);
    }
}

/// An anti-affinity selector must match the pod itself, or it has no effect, and must match only
/// pods of the same component.
fn check_anti_affinity(name: &str, cluster: &Cluster, set: &Value) {
    let affinity = &set["spec"]["template"]["spec"]["affinity"]["podAntiAffinity"];
    let hard = entries(&affinity["requiredDuringSchedulingIgnoredDuringExecution"]);
    let soft = entries(&affinity["preferredDuringSchedulingIgnoredDuringExecution"]);
    for term in hard.chain(soft.map(|weighted| &weighted["podAffinityTerm"])) {
        let labels = |set: &Value| set["spec"]["template"]["metadata"]["labels"].clone();
        let component = |set: &Value| labels(set)["app.kubernetes.io/component"].clone();
        assert!(
            selects(&term["labelSelector"], &labels(set)),
            "{name}: anti-affinity of {} does not match its own pods",
            set["metadata"]["name"]
        );
        let others = cluster
            .workloads()
            .filter(|other| selects(&term["labelSelector"], &labels(other)));
        others.for_each(|other| {
            assert_eq!(
                component(other),
                component(set),
                "{name}: {}",
                set["metadata"]["name"]
            );
        });
    }
}

/// A pod with two budgets cannot be evicted, and a budget that mixes node types protects neither.
pub fn budgets_cover_one_node_type_and_do_not_overlap(case: &Case) {
    let Case { name, cluster, .. } = case;
    let network = &case.made.generated.network;
    let mut groups: BTreeSet<BTreeSet<Name>> = BTreeSet::new();
    for org in &network.orgs {
        groups.insert(
            org.all_nodes()
                .iter()
                .filter(|node| node.role == Role::Peer)
                .map(named)
                .collect(),
        );
        let there = network
            .nodes()
            .filter(|node| node.role == Role::Orderer && node.namespace == org.namespace);
        groups.insert(there.map(named).collect());
    }
    if let Some(kafka) = &network.kafka {
        for pods in [&kafka.pods, &kafka.zookeeper.pods] {
            groups.insert([(pods.namespace.clone(), pods.name.clone())].into());
        }
    }
    let mut budgeted = BTreeSet::new();
    for budget in cluster.of_kind("PodDisruptionBudget") {
        let over = names(cluster.selected(budget, &budget["spec"]["selector"]["matchLabels"]));
        assert!(
            !over.is_empty() && groups.contains(&over),
            "{name}: a budget selects {over:?}"
        );
        for pod in over {
            assert!(
                budgeted.insert(pod.clone()),
                "{name}: two budgets select {pod:?}"
            );
        }
    }
}

/// A policy that selects no pods has no effect, and a ServiceMonitor that selects too much scrapes
/// Services without metrics.
pub fn policies_and_monitors_select_their_targets(case: &Case) {
    let Case { name, cluster, .. } = case;
    let network = &case.made.generated.network;
    for policy in cluster.of_kind("NetworkPolicy") {
        let selected_pods = cluster.selected(policy, &policy["spec"]["podSelector"]["matchLabels"]);
        let components: BTreeSet<&str> = selected_pods
            .iter()
            .map(|set| {
                set["metadata"]["labels"]["app.kubernetes.io/component"]
                    .as_str()
                    .unwrap()
            })
            .collect();
        // The rule for probes comes last, so if it is also the first, it is the only rule.
        let first_source = &policy["spec"]["ingress"][0]["from"][0];
        let admits_only_probes = first_source["ipBlock"]["cidr"] == "169.254.7.127/32";
        if policy["spec"].get("ingress").is_some() && !admits_only_probes {
            assert_eq!(
                components.len(),
                1,
                "{name}: {} selects {components:?}",
                policy["metadata"]["name"]
            );
        } else {
            let beside = cluster
                .workloads()
                .filter(|set| set["metadata"]["namespace"] == policy["metadata"]["namespace"]);
            assert_eq!(
                names(selected_pods),
                names(beside.collect()),
                "{name}: {}",
                policy["metadata"]["name"]
            );
        }
    }
    for org in &network.orgs {
        let monitors = cluster.of_kind("ServiceMonitor").filter(|monitor| {
            monitor["metadata"]["namespace"] == org.namespace.as_str()
                && monitor["metadata"]["labels"]["org"] == org.name.as_str()
        });
        for monitor in monitors {
            let scraped = names(services_of_monitor(cluster, monitor));
            let of_ca = org
                .fabric_ca
                .iter()
                .filter(|ca| monitor["metadata"]["name"] == ca.name.as_str());
            let wanted: BTreeSet<Name> = match of_ca
                .map(|ca| (ca.namespace.clone(), ca.name.clone()))
                .next()
            {
                Some(ca) => [ca].into(),
                None => org.all_nodes().iter().map(named).collect(),
            };
            assert_eq!(scraped, wanted, "{name}: scrape targets of {}", org.name);
        }
    }
}
