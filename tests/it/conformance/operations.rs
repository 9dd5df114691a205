//! Queries the operations port over TLS as the kubelet and Prometheus do, and checks that nodes
//! export the metrics used by the alerts and the dashboard.

use super::client::CHANNEL;
use super::cluster::Cluster;
use super::manifests::Manifests;
use super::net::{self, Tls};
use super::network::leader_metrics;
use super::pod::Pod;
use super::programs::{programs, programs_from, say, version};
use super::up;
use crate::support::objects::IntOrString;
use crate::support::{Project, has_extension};
use fabkube_network::FabricVersion;
use indoc::indoc;
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;

/// Prefixes of metrics that the nodes do not export here: those of Prometheus, the kubelet,
/// recording rules and CouchDB.
const NOT_FABRICS: &[&str] = &["up", "fabkube_", "kubelet_", "couchdb_", "ALERTS"];

/// Values that enable all monitoring.
pub const WATCHED: &str = indoc! {"
    operations: {tls: {enabled: true}}
    monitoring:
      serviceMonitor: {enabled: true}
      prometheusRule: {enabled: true}
      dashboard: {enabled: true}
"};

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn prometheus_scrapes_monitored_metrics_over_tls() {
    programs_from(2, 5);
    watched("the sample, monitored over TLS", Project::sample());
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn prometheus_scrapes_monitored_bft_metrics_of_fabric_3() {
    programs_from(3, 0);
    watched(
        "the BFT sample, monitored over TLS",
        Project::other_sample("bft"),
    );
}

/// The CA in the user's Secret is trusted, and the node's TLS CA is not. This test uses the other org's.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn prometheus_uses_a_custom_client_certificate() {
    let bin = programs_from(2, 5);
    let project = Project::sample();
    project.write(
        "own.yaml",
        &WATCHED.replace(
            "{enabled: true}}\nm",
            "{enabled: true, clientSecret: prometheus}}\nm",
        ),
    );
    let stream = project.stdout("render -f own.yaml --set administrators.secrets=true");
    let mut manifests = Manifests::read(&stream);
    manifests.copy_secret("org2-admin-tls", "prometheus");
    let cluster = Cluster::new(manifests, &bin, &[]);
    cluster.start("orderer");
    for pod in cluster.nodes("orderer") {
        scrape(&cluster, pod).unwrap_or_else(|e| panic!("{e}"));
        let node_pair = own_pair(&cluster, pod);
        let refused = net::get_by_tls(operations_port(pod), "/metrics", &node_pair).unwrap_err();
        assert!(!refused.is_empty());
    }
    say("conformance: Prometheus client certificate from another CA: passed");
}

/// Starts a network and scrapes every node as its ServiceMonitor specifies.
fn watched(case: &str, project: Project) {
    let project = project.with_values(WATCHED);
    let stream = project.stdout("render -f own.yaml --set administrators.secrets=true");
    let block = project.join(format!("channel-artifacts/{CHANNEL}.block"));
    let cluster = up(case, &[], Manifests::read(&stream), &block);
    told(&cluster, case);
}

/// Checks that metrics require a client certificate, and that Prometheus gets every metric it
/// needs.
pub fn told(cluster: &Cluster, case: &str) {
    for pod in &cluster.pods {
        for path in ["/metrics", "/logspec"] {
            let refused = net::get_by_tls(operations_port(pod), path, &Tls::default()).unwrap_err();
            assert!(refused.contains("401"), "{}: {refused}", pod.name);
        }
        net::get_by_tls(operations_port(pod), "/logspec", &own_pair(cluster, pod)).unwrap_err();
        net::get_by_tls(operations_port(pod), "/version", &Tls::default())
            .unwrap_or_else(|e| panic!("{}: {e}", pod.name));
    }
    let by_bft = leader_metrics(cluster).0.contains("BFT");
    let version: FabricVersion = version(&programs()).parse().unwrap();
    let is_others = |name: &str| match name {
        // These two only silence alerts, as limits.md says.
        "consensus_etcdraft_active_nodes" if !version.is_at_least(2, 0) => true,
        "participation_consensus_relation" => !version.is_at_least(2, 3),
        _ => name.starts_with("consensus_") && name.starts_with("consensus_etcdraft_") == by_bft,
    };
    let is_told = |pages: &str, name: &str| {
        let name = name.strip_suffix("_bucket").unwrap_or(name);
        pages.lines().any(|line| {
            line.strip_prefix("# TYPE ")
                .and_then(|rest| rest.split(' ').next())
                == Some(name)
        })
    };
    let asked = asked_for(&cluster.manifests.monitoring);
    let of_fabric: Vec<&String> = asked
        .iter()
        .filter(|name| !NOT_FABRICS.iter().any(|other| name.starts_with(other)))
        .collect();
    assert!(of_fabric.len() > 9, "{of_fabric:?}");
    let of_this: Vec<&&String> = of_fabric.iter().filter(|name| !is_others(name)).collect();
    // Some metrics, such as gossip membership, only appear once they have a value.
    cluster.wait(
        &format!("the metrics for alerts and the dashboard: {case}"),
        || {
            let pages: Result<Vec<String>, String> = cluster
                .pods
                .iter()
                .map(|pod| scrape(cluster, pod))
                .collect();
            let pages = pages?.concat();
            let lacking: Vec<&&&String> = of_this
                .iter()
                .filter(|name| !is_told(&pages, name))
                .collect();
            if lacking.is_empty() {
                Ok(())
            } else {
                Err(format!("no node exports {lacking:?}"))
            }
        },
    );
    say(&format!(
        "conformance: {case}: checked {} alert and dashboard metrics: passed",
        of_this.len()
    ));
}

/// A node's metrics page.
pub fn metrics(pod: &Pod) -> Result<String, String> {
    if !pod
        .env
        .iter()
        .any(|(name, value)| name.ends_with("_OPERATIONS_TLS_ENABLED") && value == "true")
    {
        return net::get(operations_port(pod), "/metrics");
    }
    let client = pod.metrics_client.clone();
    let by_tls = net::get_by_tls(
        operations_port(pod),
        "/metrics",
        &Tls {
            server: None,
            client,
        },
    );
    // The node may still be running with its configuration from before TLS was enabled.
    by_tls.or_else(|refused| net::get(operations_port(pod), "/metrics").map_err(|_| refused))
}

/// The port that the kubelet and Prometheus query.
fn operations_port(pod: &Pod) -> (Ipv4Addr, u16) {
    pod.port(&IntOrString::String("operations".to_owned()))
}

/// Scrapes a node with the server name, CA and client certificate from its org's ServiceMonitor.
fn scrape(cluster: &Cluster, pod: &Pod) -> Result<String, String> {
    let monitors = cluster
        .manifests
        .monitoring
        .iter()
        .filter(|object| object["kind"] == "ServiceMonitor");
    let monitor = monitors
        .into_iter()
        .find(|monitor| monitor["spec"]["selector"]["matchLabels"]["org"] == pod.label("org"));
    let endpoint = &monitor.expect("each org has a ServiceMonitor")["spec"]["endpoints"][0];
    let tls = &endpoint["tlsConfig"];
    let file = |reference: &Value| {
        let name = reference["name"].as_str().unwrap();
        let key = reference["key"].as_str().unwrap();
        let folder = cluster.folder(&format!("secret-{name}"));
        cluster.write_secret(name, &folder);
        folder.join(key)
    };
    let by = Tls {
        server: Some((
            file(&tls["ca"]["secret"]),
            tls["serverName"].as_str().unwrap().to_owned(),
        )),
        client: Some((file(&tls["cert"]["secret"]), file(&tls["keySecret"]))),
    };
    assert_eq!(endpoint["scheme"], "https");
    net::get_by_tls(
        operations_port(pod),
        endpoint["path"].as_str().unwrap(),
        &by,
    )
}

/// Uses the node's own key pair as the client certificate.
fn own_pair(cluster: &Cluster, pod: &Pod) -> Tls {
    let folder = cluster.folder(&format!("own-{}", pod.name));
    cluster.write_secret(&format!("{}-tls", pod.name), &folder);
    Tls {
        server: None,
        client: Some((folder.join("tls.crt"), folder.join("tls.key"))),
    }
}

/// Every metric used by an alert or a dashboard panel.
fn asked_for(objects: &[Value]) -> BTreeSet<String> {
    let mut expressions = Vec::new();
    for object in objects {
        collect(object, &mut expressions);
    }
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let mut names = BTreeSet::new();
    for expression in expressions {
        // A metric name is the word directly before an opening brace.
        for (at, _) in expression.match_indices('{') {
            let before = &expression[..at];
            let begins = before.rfind(|c: char| !is_name(c)).map_or(0, |at| at + 1);
            names.insert(before[begins..].to_owned());
        }
    }
    names.retain(|name| !name.is_empty());
    names
}

/// Collects the expressions from rules and from dashboards in ConfigMaps.
fn collect(value: &Value, expressions: &mut Vec<String>) {
    match value {
        Value::Object(map) => {
            for (key, value) in map {
                match value.as_str() {
                    Some(text) if key == "expr" => expressions.push(text.to_owned()),
                    Some(text) if has_extension(key, "json") => {
                        collect(&serde_json::from_str(text).unwrap(), expressions);
                    }
                    _ => collect(value, expressions),
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, expressions)),
        _ => {}
    }
}
