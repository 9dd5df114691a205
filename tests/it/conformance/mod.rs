//! Runs the rendered manifests with Fabric's `orderer`, `osnadmin` and `peer` from the directory
//! `FABKUBE_FABRIC_BIN`. Each release line runs the manifests rendered for it; Fabric 3 also runs
//! those rendered for 2.5.
//!
//! Processes are configured only from the manifests. Unlike in a cluster, mount paths are temporary
//! directories, addresses are loopback addresses, names resolve through a hosts file, and CouchDB
//! is omitted.
//!
//! A test fails if it does not apply to the given version, so `just conformance` selects tests by
//! name. Most need Fabric 2.5 or later. The others have `fabric_1_4`, `fabric_2_3`, `fabric_3` or
//! `system_channel` (2.5 or earlier) in their path; `calls` runs with 1.4, 2.5 and 3.1.

mod by_hand;
mod calls;
mod chaincode;
mod channels;
mod cli;
mod client;
mod cluster;
mod docker;
mod fabric_ca;
mod gateway;
mod hsm;
mod job;
mod jobs;
mod k8s_builder;
mod kubernetes;
mod lifecycle;
mod manifests;
mod net;
mod network;
mod odd_transactions;
mod operations;
mod parties;
mod pod;
mod set_up;
mod process;
mod programs;
mod sources;
mod system_channel;
mod trial;
mod updates;

use crate::crypto::authorities::{P384, company_ca};
use crate::support::{Project, root};
use client::CHANNEL;
use cluster::Cluster;
use indoc::indoc;
use manifests::Manifests;
use network::{join_orderers, leave_couchdb_out, no_secret_is_logged, transact};
use programs::{passed, programs, programs_from, programs_of, say, version};
use std::path::Path;
use std::time::Instant;

/// The entries in pods' hosts files when nodes are addressed by their hosts in configtx.yaml.
const AS_WRITTEN: [(&str, &str); 5] = [
    ("orderer0.example.com", "orderer-orderer0"),
    ("orderer1.example.com", "orderer-orderer1"),
    ("orderer2.example.com", "orderer-orderer2"),
    ("peer0.org1.example.com", "org1-peer0"),
    ("peer0.org2.example.com", "org2-peer0"),
];

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_the_sample() {
    conforms("the sample", &[], Project::sample);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_2_3_and_2_4_run_the_sample() {
    let bin = programs_of("2.3 or 2.4", |version| {
        version.is_at_least(2, 3) && !version.is_at_least(2, 5)
    });
    let line = &version(&bin)[..3];
    let project = Project::sample();
    // Fabric 2.3 peers default to a Docker sidecar, which is not available here.
    let runtime = if line == "2.3" { "none" } else { "ccaas" };
    let settings =
        format!("fabric: {{version: \"{line}\"}}\nchaincode: {{runtime: {runtime}}}\nnetwork:\n");
    project.replace("values.yaml", "network:\n", &settings);
    project.replace("configtx.yaml", "V2_5: true", "V2_0: true");
    brings_up(&format!("the sample in Fabric {line}"), &[], &project);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_starts_the_namespaces_sample() {
    let bin = programs_from(2, 5);
    let begun = Instant::now();
    let project = Project::other_sample("namespaces");
    let manifests = Manifests::of(&project, &[]);
    let cluster = Cluster::new(manifests, &bin, &[]);
    // The sample has one peer org, but `transact` needs two. Other tests cover traffic between
    // namespaces.
    cluster.start("orderer");
    join_orderers(
        &cluster,
        &[],
        project
            .join(format!("channel-artifacts/{CHANNEL}.block"))
            .to_str()
            .unwrap(),
    );
    no_secret_is_logged(&cluster);
    passed("orderers of the namespaces sample", begun);
}

/// Covers operations TLS, limits, custom settings, and nodes that connect to each other by their
/// external names.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_the_production_sample() {
    programs_from(2, 5);
    let project = Project::other_sample("production");
    // Match the version of the local binaries, and use a port that does not require root.
    project.replace("values.yaml", "version: 2.5.16", "version: \"2.5\"");
    project.replace(
        "values.yaml",
        "className: haproxy",
        "className: haproxy\n        port: 8443",
    );
    // This test uses the nodes' own certificates; `operations` covers a user-provided one.
    project.replace(
        "values.yaml",
        "clientSecret: prometheus-client",
        "clientSecret: ''",
    );
    let manifests = Manifests::of(&project, &[]);
    let nodes = [
        "orderer-orderer0",
        "orderer-orderer1",
        "orderer-orderer2",
        "org1-peer0",
        "org2-peer0",
    ];
    let hosts = nodes.map(|node| (format!("{node}.trade.example.org"), node));
    let dns: Vec<(&str, &str)> = hosts
        .iter()
        .map(|(host, node)| (host.as_str(), *node))
        .collect();
    let block = project.join(format!("channel-artifacts/{CHANNEL}.block"));
    runs("the production sample", &dns, manifests, &block);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_3_runs_the_bft_sample() {
    conforms_in_fabric_3("the BFT sample", || Project::other_sample("bft"));
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_3_runs_a_raft_network() {
    conforms_in_fabric_3("Raft in Fabric 3", || {
        let project = Project::sample();
        project.replace(
            "values.yaml",
            "network:\n",
            "fabric: {version: \"3.1\"}\nnetwork:\n",
        );
        project
    });
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_a_network_with_custom_settings() {
    conforms(
        "custom core.yaml and orderer.yaml settings, LevelDB",
        &[],
        || {
            let project = Project::sample();
            project.write(
                "values.yaml",
                indoc! {"
                    peer:
                      stateDatabase: leveldb
                      config:
                        peer: {Gossip: {pullInterval: 5s}}
                        chaincode: {externalBuilders: [{name: own, path: /opt/own}]}
                      extraEnv: [{name: CORE_PEER_GOSSIP_PULLPEERNUM, value: 2}]
                    orderer:
                      config:
                        General: {Cluster: {DialTimeout: 10s}, authentication: {timewindow: 10m}}
                        Consensus: {EvictionSuspicion: 20m}
                "},
            );
            project
        },
    );
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_two_orgs_with_fresh_keys() {
    conforms("two orgs, fresh keys", &[], || {
        Project::fixture("raft-two-orgs")
    });
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_with_per_org_namespaces() {
    conforms("a namespace for each org", &[], || {
        let project = Project::sample();
        project.replace(
            "values.yaml",
            "network:\n",
            "namespaces: {create: true, mode: per-org, of: {Orderer: ord}}\nnetwork:\n",
        );
        project
    });
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_after_moving_to_per_org_namespaces() {
    conforms("renewed certificates in other namespaces", &[], || {
        let project = Project::sample();
        project.ok("render");
        project.replace(
            "values.yaml",
            "network:\n",
            "namespaces: {create: true, mode: per-org}\nnetwork:\n",
        );
        project.ok("crypto renew --missing-sans");
        // Recreate the channel, because the old block contains the old addresses.
        project.remove("channel-artifacts");
        project.remove("fabkube.lock");
        project
    });
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_a_network_with_the_keys_of_cryptogen() {
    conforms("cryptogen keys", &AS_WRITTEN, with_keys_of_cryptogen);
}

/// A typical existing project: generated by Fabric's tools for containers on one machine, each with
/// its own port.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_unmodified_cryptogen_and_configtxgen_output() {
    let bin = programs_from(2, 5);
    for name in ["cryptogen", "configtxgen"] {
        assert!(
            bin.join(name).is_file(),
            "FABKUBE_FABRIC_BIN has no `{name}`"
        );
    }
    let project = Project::copy_of(&root().join("tests/fixtures/raft-two-orgs"));
    project.remove("crypto-config");
    let configtx = project.read("configtx.yaml");
    let ports = [("orderer1", 8050), ("orderer2", 9050)];
    let configtx = ports.iter().fold(configtx, |text, (name, port)| {
        let host = format!("{name}.example.com");
        text.replace(&format!("{host}:7050"), &format!("{host}:{port}"))
            .replace(
                &format!("Host: {host}\n        Port: 7050"),
                &format!("Host: {host}\n        Port: {port}"),
            )
    });
    assert_contains!(configtx, "Port: 9050");
    project.write("configtx.yaml", &configtx);
    std::fs::create_dir(project.join("channel-artifacts")).unwrap();
    let block = format!("channel-artifacts/{CHANNEL}.block");
    let run = |program: &str, args: &[&str]| {
        let ran = std::process::Command::new(bin.join(program))
            .args(args)
            .current_dir(project.path())
            .env("FABRIC_CFG_PATH", project.path())
            .output()
            .unwrap();
        assert!(ran.status.success(), "{ran:?}");
    };
    run("cryptogen", &["generate", "--config", "crypto-config.yaml"]);
    let profile = "TwoOrgsApplicationGenesis";
    run(
        "configtxgen",
        &[
            "-profile",
            profile,
            "-channelID",
            CHANNEL,
            "-outputBlock",
            &block,
        ],
    );
    let made = project.tree("channel-artifacts");
    let case = "cryptogen and configtxgen output";
    brings_up(case, &AS_WRITTEN, &project);
    assert_eq!(project.tree("channel-artifacts"), made);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_a_network_with_renewed_certificates_on_the_keys_of_cryptogen() {
    conforms("renewed certificates for cryptogen's keys", &[], || {
        let project = with_keys_of_cryptogen();
        project.write("values.yaml", "addressing: service\n");
        project.fabkube("render").wrong();
        project.ok("crypto renew --missing-sans");
        project
    });
}

/// The fixture network, with new keys from the real cryptogen.
fn with_keys_of_cryptogen() -> Project {
    let project = Project::copy_of(&root().join("tests/fixtures/raft-two-orgs"));
    project.remove("crypto-config");
    let mut cryptogen = std::process::Command::new(programs().join("cryptogen"));
    project.execute(cryptogen.args(["generate", "--config", "crypto-config.yaml"]));
    project
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_with_certificates_newer_than_the_block() {
    conforms("renewed certificates", &[], || {
        let project = Project::sample();
        project.ok("render");
        let block = project.tree("channel-artifacts");
        // The channel keeps the old CA certificates.
        let cas = [
            "ca.example.com",
            "tlsca.example.com",
            "ca.org1.example.com",
            "tlsca.org1.example.com",
            "ca.org2.example.com",
            "tlsca.org2.example.com",
        ];
        let cas = cas.join(" --ca ");
        project.ok(&format!("crypto renew --expiring 20y --ca {cas}"));
        let said = project.stderr("render --frozen");
        assert_lacks!(said, "warning");
        assert!(project.tree("channel-artifacts") == block);
        project
    });
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_a_network_under_a_company_ca() {
    conforms("a company's CAs", &[], || {
        let project = Project::sample();
        for org in [
            "ordererOrganizations/example.com",
            "peerOrganizations/org1.example.com",
            "peerOrganizations/org2.example.com",
        ] {
            for ca in ["ca", "tlsca"] {
                let dir = project.join("crypto-config").join(org).join(ca);
                company_ca(&dir, P384);
                for name in ["extensions", "root.key", "root.csr", "ca.csr"] {
                    std::fs::remove_file(dir.join(name)).unwrap();
                }
            }
        }
        project
    });
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_runs_a_network_defined_with_loopback_addresses() {
    conforms("loopback addresses", &[], || {
        let project = Project::sample();
        for (i, port) in ["7050", "8050", "9050"].into_iter().enumerate() {
            project.replace(
                "configtx.yaml",
                &format!("orderer{i}.example.com:7050"),
                &format!("127.0.0.1:{port}"),
            );
            let host = format!("Host: orderer{i}.example.com\n        Port: 7050");
            project.replace(
                "configtx.yaml",
                &host,
                &format!("Host: 127.0.0.1\n        Port: {port}"),
            );
        }
        for org in ["org1", "org2"] {
            project.replace(
                "configtx.yaml",
                &format!("Host: peer0.{org}.example.com"),
                "Host: 127.0.0.1",
            );
        }
        project
    });
}

/// As with cryptogen, TLS and CA keys are also Ed25519, while `Admin` has an ECDSA key.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_3_runs_a_network_with_ed25519_keys() {
    conforms_in_fabric_3("Ed25519 keys", || {
        let project = Project::sample();
        let with_ca = "EnableNodeOUs: true\n    CA: {PublicKeyAlgorithm: ed25519}";
        project.replace("crypto-config.yaml", "EnableNodeOUs: true", with_ca);
        for orderer in ["orderer0", "orderer1", "orderer2"] {
            let name = format!("Hostname: {orderer}");
            project.replace(
                "crypto-config.yaml",
                &name,
                &format!("{name}\n        PublicKeyAlgorithm: ed25519"),
            );
        }
        // Only Org2's peers get Ed25519 keys. Org1's have ECDSA keys, issued by Ed25519 CAs.
        let text = project.read("crypto-config.yaml");
        let (others, org2) = text.split_at(text.find("Name: Org2").expect("Org2 is defined"));
        let org2 = org2.replace("Count:", "PublicKeyAlgorithm: ed25519\n      Count:");
        project.write("crypto-config.yaml", &format!("{others}{org2}"));
        // Ed25519 keys need this capability, which requires Fabric 3.
        calls::raise_to_3(&project);
        project.ok("crypto generate");
        let listed = project.stdout("crypto list -o wide");
        // Six CAs, plus two key pairs each for three orderers, two peers and one user.
        assert_count!(listed, " Ed25519 ", 18);
        project
    });
}

/// Renders a project for Fabric 2.5 or later and starts its network. If `dns` adds names, the
/// certificates do not need to include the Service names.
fn conforms(case: &str, dns: &[(&str, &str)], project: impl Fn() -> Project) {
    programs_from(2, 5);
    brings_up(case, dns, &project());
}

/// Renders a project and starts its network.
fn brings_up(case: &str, dns: &[(&str, &str)], project: &Project) {
    let manifests = Manifests::of(project, &[]);
    runs(
        case,
        dns,
        manifests,
        &project.join(format!("channel-artifacts/{CHANNEL}.block")),
    );
}

/// Like [`conforms`], but only for Fabric 3.
fn conforms_in_fabric_3(case: &str, project: impl Fn() -> Project) {
    programs_from(3, 0);
    brings_up(case, &[], &project());
}

/// Starts a network, checks it and stops it.
fn runs(case: &str, dns: &[(&str, &str)], manifests: Manifests, block: &Path) {
    drop(up(case, dns, manifests, block));
}

/// Starts a network and commits transactions to its channel.
fn up(case: &str, dns: &[(&str, &str)], manifests: Manifests, block: &Path) -> Cluster {
    let bin = programs();
    let begun = Instant::now();
    let mut cluster = Cluster::new(manifests, &bin, dns);
    leave_couchdb_out(&mut cluster, case);
    cluster.start("orderer");
    join_orderers(&cluster, dns, block.to_str().unwrap());
    cluster.start("peer");
    transact(&cluster, dns, block.to_str().unwrap());
    no_secret_is_logged(&cluster);
    passed(case, begun);
    cluster
}
