//! Node ports stay stable when nodes are added or removed, or the lock file is lost. `exposure`
//! tests the objects that use them.

use crate::render::exposure::{WITH_OWN, addresses, object, project, rendered};
use crate::support::{Project, block};
use indoc::{formatdoc, indoc};
use std::collections::BTreeSet;

fn set<const N: usize>(list: [&str; N]) -> BTreeSet<String> {
    list.map(str::to_owned).into()
}

#[test]
fn consenters_get_a_separate_node_port_without_client_tls() {
    let project = project("{orderer: {expose: {type: nodePort, host: 192.0.2.1}}}");
    project.write(
        "network.yaml",
        "tlsEnabled: false\nnetwork: {channels: [{name: mychannel, profile: TwoOrgs}]}\n",
    );
    let shown = object(&project, "Service/orderer-orderer0-external");
    assert_contains!(shown, "nodePort: 30000\n");
    assert_contains!(shown, "nodePort: 30001\n");
    let orderers = [
        "192.0.2.1:30000",
        "192.0.2.1:30001",
        "192.0.2.1:30002",
        "192.0.2.1:30003",
    ];
    assert!(
        orderers
            .iter()
            .all(|address| addresses(&project).contains(*address)),
        "{:?}",
        addresses(&project)
    );
    let lock = project.read("fabkube.lock");
    assert_contains!(
        lock,
        "/orderer0.example.com:\n    cluster: 30001\n    grpc: 30000\n"
    );
}

/// The node port of each external Service.
fn node_ports(project: &Project) -> BTreeSet<String> {
    let of = |(name, text): &(String, String)| {
        let port = text
            .lines()
            .find_map(|line| line.trim().strip_prefix("nodePort: "))?;
        Some(format!(
            "{} {port}",
            name.strip_prefix("Service/")?.strip_suffix("-external")?
        ))
    };
    rendered(project).iter().filter_map(of).collect()
}

#[test]
fn node_ports_are_stable_when_nodes_change() {
    let project = project("{peer: {expose: {type: nodePort}}}");
    let first = [
        "org1-peer0 30000",
        "org1-peer1 30001",
        "org2-peer0 30002",
        "org2-peer1 30003",
    ];
    assert_eq!(node_ports(&project), set(first));
    // Add an org at the start, and remove the last peer.
    project.replace(
        "crypto-config.yaml",
        "PeerOrgs:\n",
        "PeerOrgs:\n  - {Name: Zero, Domain: zero.example.com, Template: {Count: 1}}\n",
    );
    let crypto_config = project.read("crypto-config.yaml");
    let (before, last) = crypto_config.rsplit_once("Count: 2").unwrap();
    project.write("crypto-config.yaml", &format!("{before}Count: 1{last}"));
    assert_eq!(
        node_ports(&project),
        set(["zero-peer0 30004", first[0], first[1], first[2]])
    );
    // Restore the removed peer.
    project.write("crypto-config.yaml", &crypto_config);
    assert_eq!(
        node_ports(&project),
        set(["zero-peer0 30004", first[0], first[1], first[2], first[3]])
    );
    // Change the range, and set one port explicitly.
    project.write(
        "own.yaml",
        indoc! {"
            nodePorts: {range: 31000-31010}
            peer: {expose: {type: nodePort}}
            gateway: {expose: {type: nodePort}}
            orgs: {org1.example.com: {nodes: {peer0: {expose: {nodePort: 31000}}}}}
        "},
    );
    let gateways = [
        "zero-peer-gateway-svc 31001",
        "org1-peer-gateway-svc 31002",
        "org2-peer-gateway-svc 31003",
    ];
    let nodes = [
        "zero-peer0 30004",
        "org1-peer0 31000",
        first[1],
        first[2],
        first[3],
    ];
    assert_eq!(
        node_ports(&project),
        nodes
            .into_iter()
            .chain(gateways)
            .map(str::to_owned)
            .collect()
    );
    // Without the explicit port, the peer gets its previous one back.
    project.write("own.yaml", "{peer: {expose: {type: nodePort}}}");
    assert_eq!(
        node_ports(&project),
        set(["zero-peer0 30004", first[0], first[1], first[2], first[3]])
    );
}

#[test]
fn read_only_runs_do_not_allocate_ports() {
    let project = project("{orderer: {expose: {type: nodePort, host: 192.0.2.1}}}");
    let folder = ["render", "--output-dir", "out"];
    project.run(&[&folder[..], WITH_OWN].concat()).ok();
    project
        .run(&[&folder[..], WITH_OWN, &["--check"]].concat())
        .ok();
    let lock = project.read("fabkube.lock");
    let (made, ports) = lock.split_once("nodePorts:\n").unwrap();
    let (ports, end) = ports.split_once('#').unwrap();
    assert_eq!(ports.lines().count(), 6, "{ports}");

    // A truncated lock file is rejected, because ports could change.
    project.write("fabkube.lock", made);
    let refused = project.refusal("render --secrets omit -f own.yaml");
    assert_contains!(refused, "FK0113");
    assert_contains!(refused, "its last line is missing");
    // Simulate a lock file written before any node was exposed.
    let made = format!("{made}#{end}");
    project.write("fabkube.lock", &made);
    for option in ["--frozen", "--check"] {
        let ran = project
            .run(&[&folder[..], WITH_OWN, &[option]].concat())
            .wrong();
        assert_count!(ran.stderr, "error[FK0700]", 3);
    }
    for command in [
        &["check"][..],
        &["show"],
        &["show", "-o", "yaml"],
        &["crypto", "generate"],
    ] {
        project.run(&[command, &["-f", "own.yaml"]].concat()).ok();
        assert_eq!(project.read("fabkube.lock"), made, "{command:?}");
    }
    let ran = project.ok("render --secrets omit -f own.yaml");
    assert_contains!(
        ran.stderr,
        "generated node port 30000 of orderer-orderer0-external (grpc)\n"
    );
    assert_eq!(project.read("fabkube.lock"), lock);
}

#[test]
fn channel_genesis_records_its_ports_in_the_lock() {
    let project = project("{peer: {expose: {type: nodePort, host: node.example.net}}}");
    project.ok("crypto generate -f own.yaml");
    // Before Fabric 3, this output has no anchor peers, and so no port.
    project.ok("channel org Org1 -f own.yaml");
    for command in [
        "org Org1 --fabric-version 3.1.5",
        "anchors --channel mychannel --org Org1",
    ] {
        let ran = project
            .fabkube(&format!("channel {command} -f own.yaml"))
            .wrong();
        assert_contains!(ran.stderr, "error[FK0700]");
    }
    project.ok("channel genesis --channel mychannel -o own.block -f own.yaml");
    let lock = project.read("fabkube.lock");
    assert_contains!(lock, "/peer0.org2.example.com:\n    grpc: 30002\n");
    let block = project.bytes("own.block");
    assert!(
        block::addresses(&block)
            .iter()
            .any(|dialled| dialled.address == "node.example.net:30002")
    );
    project.ok("channel org Org1 --as-written -f own.yaml");
    project.ok("channel org Org1 -f own.yaml");
}

#[test]
fn ports_are_not_silently_reallocated_when_the_lock_is_lost() {
    let project = project(indoc! {"
        orderer: {expose: {type: nodePort, domain: example.net}}
        gateway: {expose: {type: nodePort}}
    "});
    let first = [
        "orderer-orderer0 30000",
        "orderer-orderer1 30001",
        "orderer-orderer2 30002",
    ];
    let gateways = ["org1-peer-gateway-svc 30003", "org2-peer-gateway-svc 30004"];
    let expected_ports = |gateways: [&str; 2]| {
        first
            .into_iter()
            .chain(gateways)
            .map(str::to_owned)
            .collect::<BTreeSet<_>>()
    };
    assert_eq!(node_ports(&project), expected_ports(gateways));
    let keys = project.tree("crypto-config/ordererOrganizations");
    project.remove("fabkube.lock");
    for command in [
        &["render"][..],
        &["render", "--frozen"],
        &["check"],
        &["crypto", "generate"],
    ] {
        let more = if command[0] == "render" {
            WITH_OWN
        } else {
            &["-f", "own.yaml"]
        };
        let ran = project.run(&[command, more].concat()).wrong();
        let said = ran.stdout + &ran.stderr;
        assert_eq!(
            (
                said.matches("error[FK0718]").count(),
                said.contains("FK0700")
            ),
            (1, false),
            "{said}"
        );
        assert!(!project.join("fabkube.lock").exists());
    }
    // Users who know the ports can set them explicitly.
    let orderers = [0, 1, 2]
        .map(|number| format!("orderer{number}: {{expose: {{nodePort: 3000{number}}}}}"))
        .join(", ");
    project.write(
        "own.yaml",
        &formatdoc! {"
            orderer: {{expose: {{type: nodePort, domain: example.net}}}}
            orgs: {{example.com: {{nodes: {{{orderers}}}}}}}
        "},
    );
    assert_eq!(node_ports(&project), set(first));
    // Or they can have the ports allocated again.
    project.remove("fabkube.lock");
    project.write(
        "own.yaml",
        indoc! {"
            orderer: {expose: {type: nodePort, domain: example.net}}
            gateway: {expose: {type: nodePort}}
        "},
    );
    project.ok("render --new-network --secrets omit -f own.yaml");
    assert_eq!(node_ports(&project), expected_ports(gateways));
    assert!(project.tree("crypto-config/ordererOrganizations") == keys);
}

#[test]
fn lost_lock_is_detected_from_keys_with_domain_addressing() {
    let project = project("{addressing: domain, gateway: {expose: {type: nodePort}}}");
    rendered(&project);
    project.remove("fabkube.lock");
    let ran = project.fabkube("render --secrets omit -f own.yaml").wrong();
    assert_contains!(ran.stderr, "error[FK0718]");
    assert_contains!(ran.stderr, "/tls/server.crt\n");
}

#[test]
fn ports_recorded_by_a_killed_run_are_reused() {
    let project = project("{gateway: {expose: {type: nodePort}}}");
    project.write(
        "fabkube.lock",
        "nodePorts:\n  peerOrganizations/org2.example.com:\n    grpc: 30007\n# The end.\n",
    );
    assert_eq!(
        node_ports(&project),
        set(["org1-peer-gateway-svc 30000", "org2-peer-gateway-svc 30007"])
    );
}

#[test]
fn show_marks_unallocated_ports() {
    let values = indoc! {"
        orderer: {expose: {type: nodePort, domain: example.net}}
        gateway: {expose: {type: nodePort}}
        orgs:
          example.com:
            nodes: {orderer0: {expose: {port: 443}}, orderer1: {expose: {nodePort: 30007}}}
    "};
    let project = project(values);
    let show = |more: &[&str]| {
        project
            .run(&[&["show", "-f", "own.yaml"], more].concat())
            .ok()
    };
    let awaits = "node port allocated by `render`";
    let shown = show(&[]).stdout;
    for line in [
        format!(
            "[grpc 7050, grpc 443, admin 7053, operations 9443]  exposed by nodePort [grpc \
             orderer-orderer0.example.net:443, {awaits}]"
        ),
        "grpc 30007, admin 7053, operations 9443]  exposed by nodePort [grpc \
         orderer-orderer1.example.net:30007]"
            .to_owned(),
        format!(
            "[grpc 7050, admin 7053, operations 9443]  exposed by nodePort [grpc \
             orderer-orderer2.example.net, {awaits}]"
        ),
        format!("exposed by nodePort [grpc, {awaits}]"),
    ] {
        assert!(shown.contains(&line), "{line}\n{shown}");
    }
    let note = "note: `render` has not allocated these node ports yet and may choose others: node \
                port 30000 of orderer-orderer0-external (grpc), ";
    assert!(show(&["-o", "json"]).stderr.contains(note));
    rendered(&project);
    let shown = show(&[]).stdout;
    assert_contains!(shown, "[grpc orderer-orderer2.example.net:30001]");
    assert_lacks!(shown, awaits);
    assert!(!show(&["-o", "json"]).stderr.contains("not allocated"));
}
