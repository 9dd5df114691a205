//! Probes repeat for as long as a pod runs, so they must leave nothing in its log.

use super::case::Case;
use crate::support::cluster::containers;

/// These servers log nothing if a client connects and leaves. For chaincodes, this holds for the
/// libraries of Go, Node and Java, also with TLS. Fabric's nodes log a failed TLS handshake.
const SILENT: [&str; 3] = ["chaincode", "dind", "kafka"];

pub fn do_not_flood_logs(Case { name, cluster, .. }: &Case) {
    for set in cluster.workloads() {
        let of = &set["metadata"]["name"];
        for container in containers(set) {
            let only_connects = ["readinessProbe", "livenessProbe"]
                .iter()
                .any(|probe| container[probe]["tcpSocket"].is_object());
            let server = container["name"].as_str().unwrap();
            if !only_connects || SILENT.contains(&server) {
                continue;
            }
            assert_eq!(server, "zookeeper", "{name}: {of} logs its probes");
            let settings = cluster.find(set, "ConfigMap", of.as_str().unwrap());
            let levels = settings.unwrap()["data"]["log4j.properties"].to_string();
            assert!(levels.contains("NIOServerCnxn=WARN"), "{name}: {levels}");
        }
    }
}
