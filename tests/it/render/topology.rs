//! How changes to addresses, ports, names and network size affect the sample's manifests.

use crate::render::values::{Objects, changes, find, parsed, render, sample};
use crate::support::{Project, without_lines};
use indoc::indoc;
use insta::assert_snapshot;

#[test]
fn domain_addressing_keeps_host_names_and_mounts_a_hosts_file() {
    let project = Project::sample_with_stores().with_values("addressing: domain");
    let ran = project.ok("render --frozen --secrets omit -f own.yaml");
    for line in [
        "orderer2.example.com orderer-orderer2.fabric.svc.cluster.local.",
        "peer1.org2.example.com org2-peer1.fabric.svc.cluster.local.",
    ] {
        assert_contains!(ran.stdout, line);
    }
    let peer1 = |objects: Objects| find(&objects, "StatefulSet/org1-peer1").to_owned();
    let before = peer1(parsed(&ran.stdout));
    for part in [
        "value: peer1.org1.example.com:7051",
        "mountPath: /etc/hosts",
        "restartPolicy: Always",
    ] {
        assert_contains!(before, part);
    }
    // Adding an org restarts nothing, because pod specs do not contain the host list.
    let more = indoc! {"
        PeerOrgs:
          - {Name: Org3, Domain: org3.example.com, EnableNodeOUs: true, Template: {Count: 1}}
    "};
    project.replace("crypto-config.yaml", "PeerOrgs:", more);
    project.ok("crypto generate -f own.yaml");
    assert_eq!(peer1(render(&project, &["-f", "own.yaml"])), before);
}

#[test]
fn custom_port_maps_to_grpc_and_moves_conflicting_ports() {
    let project = Project::sample_with_stores();
    project.replace(
        "configtx.yaml",
        "- orderer0.example.com:7050",
        "- orderer0.example.com:7053",
    );
    project.replace(
        "configtx.yaml",
        "- orderer1.example.com:7050",
        "- orderer1.example.com:9443",
    );
    project.replace(
        "configtx.yaml",
        "Host: peer0.org1.example.com\n        Port: 7051",
        "Host: peer0.org1.example.com\n        Port: 7052",
    );
    // Peers would get overrides for the addresses in the old block.
    project.ok("channel genesis --replace --channel mychannel");
    assert_snapshot!(changes(sample(), &render(&project, &[])));
}

/// Renders the changed sample with fresh keys, and drops the checksums that depend on them.
fn fresh(change: impl Fn(&Project), more: &[&str]) -> (Project, String) {
    let project = Project::sample();
    change(&project);
    let stream = project
        .run(&[&["render", "--secrets", "omit"], more].concat())
        .ok()
        .stdout;
    (project, without_lines(&stream, "checksum/material:"))
}

#[test]
fn names_follow_namespace_cluster_domain_and_org_name() {
    let (_, usual) = fresh(|_| {}, &[]);
    let values = "clusterDomain: k8s.test\norgs: {org1.example.com: {name: acme}}\n";
    let (project, other) = fresh(
        |project| project.write("own.yaml", values),
        &[
            "-n",
            "trade",
            "-f",
            "own.yaml",
            "--set",
            "namespaces.create=true",
        ],
    );
    let renamed = [
        ("org1-", "acme-"),
        ("org: org1\n", "org: acme\n"),
        (".fabric.svc.cluster.local", ".trade.svc.k8s.test"),
        ("namespace: fabric\n", "namespace: trade\n"),
        ("  name: fabric\n", "  name: trade\n"),
    ];
    let expected = renamed
        .into_iter()
        .fold(usual, |text, (old, new)| text.replace(old, new));
    assert_eq!(changes(&parsed(&expected), &parsed(&other)), "");
    let hosts = crate::support::block::addresses_in(&project, "channel-artifacts/mychannel.block");
    assert!(
        hosts.contains(&"acme-peer0.trade.svc.k8s.test:7051".to_owned()),
        "{hosts:?}"
    );
    assert!(
        hosts
            .iter()
            .all(|host| host.contains(".trade.svc.k8s.test:")),
        "{hosts:?}"
    );
}

#[test]
fn loopback_addresses_become_service_addresses() {
    let loopback = |project: &Project| {
        for i in 0..3 {
            let consenter = format!("Host: orderer{i}.example.com\n        Port: 7050");
            let port = 7050 + 1000 * i;
            project.replace(
                "configtx.yaml",
                &consenter,
                &format!("Host: 127.0.0.1\n        Port: {port}"),
            );
            project.replace(
                "configtx.yaml",
                &format!("- orderer{i}.example.com:7050"),
                &format!("- 127.0.0.1:{port}"),
            );
        }
    };
    let (_, usual) = fresh(|_| {}, &[]);
    let (project, other) = fresh(loopback, &[]);
    assert_snapshot!(changes(&parsed(&usual), &parsed(&other)));
    let block = project.bytes("channel-artifacts/mychannel.block");
    let consenters = crate::support::block::addresses(&block)
        .into_iter()
        .filter(|dialled| dialled.certificate.is_some());
    assert_eq!(
        consenters
            .map(|dialled| dialled.address)
            .collect::<Vec<_>>(),
        [
            "orderer-orderer0.fabric.svc.cluster.local:7050",
            "orderer-orderer1.fabric.svc.cluster.local:8050",
            "orderer-orderer2.fabric.svc.cluster.local:9050",
        ]
    );
}

/// Applies a change that grows the sample. Returns the manifest diff, including Secrets, and
/// stderr.
fn grown(change: impl Fn(&Project)) -> (String, String) {
    let project = Project::sample_with_stores();
    let before = parsed(&project.stdout("render"));
    change(&project);
    let ran = project.ok("render");
    (changes(&before, &parsed(&ran.stdout)), ran.stderr)
}

#[test]
fn adding_a_peer_changes_only_its_budget() {
    let (changes, _) = grown(|project| {
        project.replace(
            "crypto-config.yaml",
            "Count: 2\n    Users:\n      Count: 1\n  - Name: Org2",
            "Count: 3\n    Users:\n      Count: 1\n  - Name: Org2",
        );
    });
    assert_snapshot!(changes);
}

#[test]
fn adding_a_non_consenter_orderer_changes_only_its_budget() {
    let (changes, _) = grown(|project| {
        project.replace(
            "crypto-config.yaml",
            "- Hostname: orderer2",
            "- Hostname: orderer2\n      - Hostname: orderer3",
        );
    });
    assert_snapshot!(changes);
}

#[test]
fn adding_a_channel_only_generates_its_block() {
    let (changes, stderr) = grown(|project| {
        project.replace(
            "network.yaml",
            "channels:",
            "channels:\n    - {name: second, profile: TwoOrgs}",
        );
    });
    assert_eq!(changes, "");
    assert_contains!(stderr, "generated channel-artifacts/second.block");
    assert_lacks!(stderr, "mychannel");
}

#[test]
fn adding_an_org_changes_no_existing_object() {
    let more = indoc! {"
        PeerOrgs:
          - {Name: Org3, Domain: org3.example.com, EnableNodeOUs: true, Template: {Count: 1}}
    "};
    let (changes, _) = grown(|project| project.replace("crypto-config.yaml", "PeerOrgs:", more));
    let (names, what) = changes.trim_end().rsplit_once('\n').unwrap();
    assert!(
        what == "(new)" && names.split(' ').all(|name| name.contains("/org3-")),
        "{changes}"
    );
}

/// Any of an org's MSP folders validates the same members, and some configs point to a node's.
#[test]
fn node_or_user_msp_dir_resolves_to_the_org_msp() {
    let project = Project::sample_with_stores();
    project.replace(
        "configtx.yaml",
        "org1.example.com/msp",
        "org1.example.com/peers/peer0.org1.example.com/msp",
    );
    project.replace(
        "configtx.yaml",
        "ordererOrganizations/example.com/msp",
        "ordererOrganizations/example.com/users/Admin@example.com/msp",
    );
    assert_eq!(changes(sample(), &render(&project, &[])), "");
}
