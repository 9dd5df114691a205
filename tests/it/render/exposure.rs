//! How each expose type affects manifests, certificates and blocks. `node_ports` tests that node
//! ports stay stable.

use crate::render::values::{Objects, changes, find, objects_without, parsed, sample};
use crate::schemas;
use crate::support::{Project, block, indented, unlines};
use indoc::{formatdoc, indoc};
use insta::assert_snapshot;
use std::collections::BTreeSet;

/// The sample with other values and fresh keys.
pub fn project(values: &str) -> Project {
    Project::sample().with_values(values)
}

pub const WITH_OWN: &[&str] = &["--secrets", "omit", "-f", "own.yaml"];

pub fn rendered(project: &Project) -> Objects {
    parsed(&project.stdout("render --secrets omit -f own.yaml"))
}

/// The manifest changes these values cause, ignoring key checksums. New objects are listed by name.
fn with(values: &str) -> (Project, String) {
    let project = project(values);
    let objects = rendered(&project);
    for (name, text) in &objects {
        if !name.starts_with("TLSRoute/") {
            let manifest = serde_yaml::from_str(text).unwrap();
            schemas::check(&manifest).unwrap_or_else(|reason| panic!("{name}: {reason}"));
        }
    }
    let [old, new] =
        [sample(), &objects].map(|objects| objects_without(objects, "checksum/material:"));
    let text = changes(&old, &new);
    (project, text)
}

/// A rendered object without its labels, which are the same as its node's.
pub fn object(project: &Project, name: &str) -> String {
    let objects = rendered(project);
    let text = find(&objects, name);
    let mut lines: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();
    let labels = lines.iter().position(|line| *line == "  labels:").unwrap();
    let after = lines[labels + 1..]
        .iter()
        .take_while(|line| line.starts_with("    "))
        .count();
    lines.drain(labels..=labels + after);
    unlines(lines.into_iter())
}

/// The addresses in the channel's block.
pub fn addresses(project: &Project) -> BTreeSet<String> {
    block::addresses_in(project, "channel-artifacts/mychannel.block")
        .into_iter()
        .collect()
}

#[test]
fn channel_config_uses_orderer_node_ports() {
    let (project, changed) = with(indoc! {"
        nodePorts: {range: 30100-30199}
        orderer: {expose: {type: nodePort, host: node.example.net}}
    "});
    assert_snapshot!(changed);
    assert_snapshot!(object(&project, "Service/orderer-orderer1-external"));
    let peers = [
        "org1-peer0.fabric.svc.cluster.local:7051",
        "org2-peer0.fabric.svc.cluster.local:7051",
    ];
    let orderers = [
        "node.example.net:30100",
        "node.example.net:30101",
        "node.example.net:30102",
    ];
    assert_eq!(
        addresses(&project),
        peers
            .into_iter()
            .chain(orderers)
            .map(str::to_owned)
            .collect()
    );
}

#[test]
fn peers_advertise_their_load_balancers() {
    let (project, changed) = with(indoc! {r#"
        peer:
          expose:
            type: loadBalancer
            domain: fabric.example.net
            externalTrafficPolicy: Local
            annotations: {dns/of: peers}
        orgs:
          org1.example.com:
            peer:
              expose:
                loadBalancerClass: example.net/lb
                loadBalancerSourceRanges: [192.0.2.0/24]
            nodes:
              peer1:
                expose: {host: 203.0.113.7, port: 17051, annotations: {dns/own: "yes"}}
          org2.example.com: {peer: {expose: {type: none}}}
    "#});
    assert_snapshot!(changed);
    assert_snapshot!(object(&project, "Service/org1-peer1-external"));
    assert!(addresses(&project).contains("org1-peer0.fabric.example.net:7051"));
    assert!(addresses(&project).contains("org2-peer0.fabric.svc.cluster.local:7051"));
    let shown = project.stdout("show -f own.yaml");
    assert_contains!(shown, "exposed by loadBalancer [grpc 203.0.113.7:17051]");
}

#[test]
fn ingress_passes_tls_through_to_node_and_gateway_hosts() {
    let (project, changed) = with(indoc! {r#"
        gateway:
          expose:
            type: ingress
            className: nginx
            annotations: {nginx.ingress.kubernetes.io/ssl-passthrough: "false"}
        orgs:
          org1.example.com:
            peer: {expose: {type: ingress}}
            gateway: {expose: {host: gateway.org1.example.com}}
          org2.example.com: {gateway: {expose: {type: none}}}
    "#});
    assert_snapshot!(changed);
    assert_snapshot!(object(&project, "Ingress/org1-peer0-external"));
    let of_gateway = object(&project, "Ingress/org1-peer-gateway-svc-external");
    assert_contains!(of_gateway, "ssl-passthrough: \"false\"\n");
    assert!(
        of_gateway.contains("ingressClassName: nginx\n")
            && of_gateway.contains("name: org1-peer-gateway-svc\n")
    );
    assert!(addresses(&project).contains("peer0.org1.example.com:443"));
}

#[test]
fn tls_route_attaches_to_a_cluster_gateway() {
    let (project, changed) = with(indoc! {"
        orgs:
          org2.example.com:
            gateway:
              expose:
                type: tlsRoute
                domain: fabric.example.net
                port: 8443
                gateway: {name: edge, namespace: infra, sectionName: tls}
    "});
    assert_snapshot!(changed);
    assert_snapshot!(object(&project, "TLSRoute/org2-peer-gateway-svc-external"));
}

#[test]
fn exposing_later_requires_new_certificates_and_a_channel_update() {
    let project = Project::sample_with_stores();
    project.write(
        "own.yaml",
        indoc! {"
            peer: {expose: &by {type: loadBalancer, domain: example.net}}
            orderer: {expose: *by}
            gateway: {expose: *by}
        "},
    );
    let ran = project.fabkube("render --frozen -f own.yaml").wrong();
    assert_count!(ran.stderr, "error[FK0312]", 3);
    let of_peer = "is not valid for `org1-peer0.example.net`, `org1-peer-gateway-svc.example.net`";
    assert_contains!(ran.stderr, of_peer);
    assert_contains!(ran.stderr, "crypto renew --missing-sans");

    project.ok("crypto renew --missing-sans -f own.yaml");
    let ran = project.ok("render --frozen -f own.yaml");
    let said = project.ok("channel update --from channel-artifacts/mychannel.block -f own.yaml");
    assert!((said.stdout + &said.stderr).contains("org1-peer0.example.net"));
    assert_contains!(ran.stdout, "value: org1-peer0.example.net:7051\n");
}

#[test]
fn exposed_host_in_configtx_resolves_to_its_node() {
    let project =
        project("{peer: {expose: {type: loadBalancer, domain: org1.example.com, port: 17051}}}");
    project.replace(
        "configtx.yaml",
        "Host: peer0.org1.example.com",
        "Host: org1-peer0.org1.example.com",
    );
    let ran = project.ok("render --secrets omit -f own.yaml");
    assert_lacks!(ran.stderr, "[FK02");
    assert!(
        addresses(&project).contains("org1-peer0.org1.example.com:17051"),
        "{:?}",
        addresses(&project)
    );
}

#[test]
fn session_affinity_applies_to_internal_and_external_services() {
    for kind in ["nodePort", "loadBalancer"] {
        let values = formatdoc! {"
            gateway: {{expose: {{type: {kind}}}}}
            orgs:
              org1.example.com:
                gateway: {{sessionAffinity: ClientIP, sessionAffinityTimeoutSeconds: 600}}
        "};
        let project = project(&values);
        for service in ["org1-peer-gateway-svc", "org1-peer-gateway-svc-external"] {
            let service = object(&project, &format!("Service/{service}"));
            let affinity = &indented(
                2,
                indoc! {"
                    sessionAffinity: ClientIP
                    sessionAffinityConfig:
                      clientIP:
                        timeoutSeconds: 600
                "},
            );
            assert_contains!(service, affinity);
        }
        let other = object(&project, "Service/org2-peer-gateway-svc-external");
        assert_lacks!(other, "sessionAffinity");
    }
}

#[test]
fn dedicated_and_shared_hosts_do_not_conflict() {
    // The peers also list the shared host in their SANS, and the gateway uses it too.
    let project = project(
        "
        peer: {expose: {type: nodePort, host: node.example.net}}
        orderer: {expose: {type: nodePort, host: node.example.net}}
        gateway: {expose: {type: nodePort, host: node.example.net}}
        orgs: {example.com: {nodes: {orderer0: {expose: {host: orderer0.example.com}}}}}
        ",
    );
    project.replace(
        "crypto-config.yaml",
        "Count: 2\n    Users:",
        "Count: 2\n      SANS: [node.example.net]\n    Users:",
    );
    let dialled = addresses_of(&project);
    assert!(
        dialled.contains("orderer0.example.com:30000")
            && dialled.contains("node.example.net:30001"),
        "{dialled:?}"
    );
}

/// Only one node lists the host in its SANS and is exposed there. Other nodes can share the host on
/// their own ports.
#[test]
fn host_in_one_nodes_sans_can_be_shared() {
    let project = project(
        "
        orderer: {expose: {type: nodePort, host: machine1.example.net}}
        orgs: {org1.example.com: {peer: {expose: {type: nodePort, host: machine1.example.net}}}}
        ",
    );
    project.replace(
        "crypto-config.yaml",
        "Hostname: orderer0\n",
        "Hostname: orderer0\n        SANS: [machine1.example.net]\n",
    );
    assert!(addresses_of(&project).contains("machine1.example.net:30003"));
}

fn addresses_of(project: &Project) -> BTreeSet<String> {
    rendered(project);
    addresses(project)
}
