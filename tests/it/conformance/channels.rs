//! Tests channels of every consensus type against Fabric: orderers must accept the output of
//! `channel genesis`, `channel tx` and `channel update`.

use super::by_hand::{ByHand, Orderer, Org, Start, fabric};
use super::programs::{passed, programs_from, programs_of, programs_with_system_channel};
use crate::support::{Project, indented};
use fabkube_network::FabricVersion;
use indoc::indoc;
use std::time::Instant;

const ALPHA: Org = Org {
    folder: "ordererOrganizations/alpha.example.org",
    msp_id: "AlphaOrdererMSP",
};
const BETA: Org = Org {
    folder: "ordererOrganizations/beta.example.org",
    msp_id: "BetaOrdererMSP",
};
const GAMMA: Org = Org {
    folder: "ordererOrganizations/gamma.example.org",
    msp_id: "GammaOrdererMSP",
};
const DELTA: Org = Org {
    folder: "ordererOrganizations/delta.example.org",
    msp_id: "DeltaOrdererMSP",
};

const ORDERER_ORG: Org = Org {
    folder: "ordererOrganizations/example.com",
    msp_id: "OrdererMSP",
};
const ORG1: Org = Org {
    folder: "peerOrganizations/org1.example.com",
    msp_id: "Org1MSP",
};
const ORG2: Org = Org {
    folder: "peerOrganizations/org2.example.com",
    msp_id: "Org2MSP",
};
const ORDERERS: [Orderer; 3] = [
    Orderer {
        host: "orderer0.example.com",
        org: ORDERER_ORG,
    },
    Orderer {
        host: "orderer1.example.com",
        org: ORDERER_ORG,
    },
    Orderer {
        host: "orderer2.example.com",
        org: ORDERER_ORG,
    },
];

const BFT_ORDERERS: [Orderer; 4] = [
    Orderer {
        host: "orderer.alpha.example.org",
        org: ALPHA,
    },
    Orderer {
        host: "orderer.beta.example.org",
        org: BETA,
    },
    Orderer {
        host: "orderer.gamma.example.org",
        org: GAMMA,
    },
    Orderer {
        host: "orderer.delta.example.org",
        org: DELTA,
    },
];

/// A fixture's project files, with freshly generated keys.
fn project(fixture: &str, change: impl Fn(&Project)) -> Project {
    let project = Project::fixture(fixture);
    change(&project);
    project.ok("crypto generate");
    project
}

/// Keeps the hosts from configtx.yaml instead of those that `render` would deploy.
const AS_WRITTEN: &[&str] = &["--as-written"];

/// Computes a channel update, signs it as each signer and submits it as the first.
fn update(
    network: &ByHand,
    (from, args): (&str, &[&str]),
    signers: &[Org],
    orderer: Orderer,
    channel: &str,
) -> String {
    let file = format!("{from}.pb");
    let update = ["channel", "update", "--from", from, "-o", &file];
    let said = network.project.run(&[&update, args].concat()).ok().stderr;
    for (i, org) in signers.iter().enumerate() {
        let msp = org.admin();
        let envelope: &[&str] = if i + 1 == signers.len() {
            &["--envelope"]
        } else {
            &[]
        };
        let sign = [
            "channel",
            "sign",
            &file,
            "--msp-dir",
            &msp,
            "--msp-id",
            org.msp_id,
        ];
        network.project.run(&[&sign, envelope].concat()).ok();
    }
    let path = network.project.join(&file);
    network.peer_channel(
        signers[0],
        orderer,
        &["update", "-f", path.to_str().unwrap(), "-c", channel],
    );
    said
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_3_orders_with_bft() {
    programs_of("3.1.2 or later", |version| {
        version.features().bft_matches_by_public_key
    });
    let version = fabric();
    let begun = Instant::now();
    let project = project("bft-four-orgs", |_| {});
    let orderers = BFT_ORDERERS;
    let fifth = Orderer {
        host: "orderer2.alpha.example.org",
        org: ALPHA,
    };
    let hosts: Vec<&str> = orderers
        .iter()
        .chain([&fifth])
        .map(|orderer| orderer.host)
        .collect();
    project.ok("channel genesis --as-written --profile trade --channel trade -o 0.block");
    let network = ByHand::new(project, &hosts);
    for orderer in orderers {
        network.start(orderer, Start::Empty);
    }
    for orderer in orderers {
        network.join(orderer, "trade", "0.block");
    }

    // Change the batch size, which needs a quorum.
    network.project.replace(
        "configtx.yaml",
        "MaxMessageCount: 10",
        "MaxMessageCount: 20",
    );
    let said = update(
        &network,
        ("0.block", AS_WRITTEN),
        &[ALPHA, BETA, GAMMA],
        orderers[0],
        "trade",
    );
    assert_contains!(
        said,
        "  /Channel/Orderer BatchSize MaxMessageCount 10 → 20\n"
    );
    for orderer in orderers {
        network.has(orderer, "trade", 2);
    }

    // Add a consenter after renewing all certificates with the same keys. The channel keeps the old
    // certificates.
    add_fifth_consenter(&network.project);
    network.fetch((ALPHA, orderers[1]), "trade", ("1.block", 1));
    let said = update(
        &network,
        ("1.block", AS_WRITTEN),
        &[BETA, GAMMA, ALPHA],
        orderers[1],
        "trade",
    );
    let consenters: Vec<&str> = said
        .lines()
        .filter(|line| line.contains(" consenter "))
        .collect();
    assert!(
        matches!(consenters[..], [line] if line.starts_with("+ /Channel/Orderer Orderers consenter 5 ")),
        "{said}"
    );
    for orderer in orderers {
        network.has(orderer, "trade", 3);
    }
    network.fetch((ALPHA, orderers[2]), "trade", ("2.block", 2));
    network.start(fifth, Start::Empty);
    network.join(fifth, "trade", "2.block");
    network.has(fifth, "trade", 3);

    // Orderers keep their identity with renewed certificates. Before 3.1.2 they would become
    // followers (FK0347).
    let five_orderers = [&orderers[..], &[fifth]].concat();
    network.stop();
    for &orderer in &five_orderers {
        network.start(orderer, Start::Empty);
    }
    for &orderer in &five_orderers {
        network.has(orderer, "trade", 3);
    }
    network
        .project
        .replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    update(
        &network,
        ("2.block", AS_WRITTEN),
        &[GAMMA, ALPHA, BETA],
        orderers[2],
        "trade",
    );
    for &orderer in &five_orderers {
        network.has(orderer, "trade", 4);
    }
    passed(&format!("BFT on {version}"), begun);
}

fn add_fifth_consenter(project: &Project) {
    let specs = "Domain: alpha.example.org\n    EnableNodeOUs: true\n    Specs:\n";
    let more = format!("{specs}      - Hostname: orderer2\n");
    project.replace("crypto-config.yaml", specs, &more);
    project.ok("crypto renew --expiring 20y --set certificates.lifetime=1y");

    let first = "    - ID: 1\n";
    let consenter = super::updates::section(&project.read("configtx.yaml"), first, "    - ID: 2\n")
        .replace("ID: 1", "ID: 5")
        .replace("orderer.alpha", "orderer2.alpha");
    project.replace("configtx.yaml", first, &(consenter + first));
    let endpoint = "      - orderer.alpha.example.org:7050\n";
    let both = format!("{endpoint}      - orderer2.alpha.example.org:7050\n");
    project.replace("configtx.yaml", endpoint, &both);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_2_3_and_later_order_with_raft() {
    programs_from(2, 3);
    let version = fabric();
    let begun = Instant::now();
    let project = project("raft-two-orgs", |project| {
        if version.starts_with("3.") {
            for_fabric_3(project);
        }
        without_newer_capabilities(project, &version);
    });
    let profile = "TwoOrgsApplicationGenesis";
    project.ok(&format!(
        "channel genesis --as-written --profile {profile} --channel common -o 0.block"
    ));
    let network = ByHand::new(project, &ORDERERS.map(|orderer| orderer.host));
    for orderer in ORDERERS {
        network.start(orderer, Start::Empty);
    }
    for orderer in ORDERERS {
        network.join(orderer, "common", "0.block");
    }
    network
        .project
        .replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    update(
        &network,
        ("0.block", &["--as-written", "--profile", profile]),
        &[ORDERER_ORG],
        ORDERERS[0],
        "common",
    );
    for orderer in ORDERERS {
        network.has(orderer, "common", 2);
    }
    passed(&format!("Raft on {version}"), begun);
}

/// Enables Fabric 3 capabilities and removes the channel-wide addresses, which they do not allow.
fn for_fabric_3(project: &Project) {
    project.replace(
        "configtx.yaml",
        "&ChannelCapabilities\n    V2_0",
        "&ChannelCapabilities\n    V3_0",
    );
    let text = project.read("configtx.yaml");
    let from = text.find("  Addresses:\n").unwrap();
    let to = text.find("  BatchTimeout:").unwrap();
    project.write(
        "configtx.yaml",
        &format!("{}{}", &text[..from], &text[to..]),
    );
}

/// Sets the project's Fabric version and lowers the capabilities to those it supports.
fn without_newer_capabilities(project: &Project, version: &str) {
    let older: &[(&str, &str, &str)] = if version.starts_with("1.") {
        &[
            ("Channel", "V2_0", "V1_4_3"),
            ("Orderer", "V2_0", "V1_4_2"),
            ("Application", "V2_5", "V1_4_2"),
        ]
    } else if parsed(version).is_at_least(2, 5) {
        &[]
    } else {
        &[("Application", "V2_5", "V2_0")]
    };
    for (of, newer, older) in older {
        let of = format!("&{of}Capabilities\n    ");
        project.replace(
            "configtx.yaml",
            &format!("{of}{newer}"),
            &format!("{of}{older}"),
        );
    }
    project.write("values.yaml", &format!("fabric: {{version: {version}}}\n"));
}

fn parsed(version: &str) -> FabricVersion {
    version.parse().unwrap_or_else(|e| panic!("{e}"))
}

/// A project with a system channel (`genesis.block`) and the application channel `mychannel`.
fn with_system_channel(version: &str, orderer_type: &str) -> Project {
    let project = project("raft-two-orgs", |project| {
        let network = indoc! {"
            network:
              genesisProfile: SystemChannelGenesis
              systemChannelID: ordering
              channels:
                - name: mychannel
        "};
        project.write("network.yaml", network);
        project.replace("configtx.yaml", "OrdererType: etcdraft", orderer_type);
        without_newer_capabilities(project, version);
    });
    project.ok("channel genesis --channel ordering -o genesis.block");
    project
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_starts_from_a_solo_system_channel() {
    programs_with_system_channel();
    let version = fabric();
    let begun = Instant::now();
    let project = with_system_channel(&version, "OrdererType: solo");
    project.ok("channel tx --channel mychannel -o mychannel.tx");
    for org in ["Org1", "Org2"] {
        let file = format!("{org}.tx");
        project.ok(&format!(
            "channel anchors --channel mychannel --org {org} -o {file}"
        ));
    }
    let orderer = ORDERERS[0];
    let network = ByHand::new(project, &[orderer.host]);
    network.start(orderer, Start::From("genesis.block"));
    network.listens(orderer);
    let path = |name: &str| network.project.join(name).to_str().unwrap().to_owned();
    let first = network.writable("mychannel.block");
    let create = [
        "create",
        "-c",
        "mychannel",
        "-f",
        &path("mychannel.tx"),
        "--outputBlock",
        first.to_str().unwrap(),
    ];
    network.peer_channel(ORG1, orderer, &create);
    for (org, file) in [(ORG1, "Org1.tx"), (ORG2, "Org2.tx")] {
        network.peer_channel(
            org,
            orderer,
            &["update", "-c", "mychannel", "-f", &path(file)],
        );
    }
    network.fetch((ORG1, orderer), "mychannel", ("2.block", 2));
    let summary = network.project.stdout("channel inspect --summary 2.block");
    for peer in [
        "org1-peer0.fabric.svc.cluster.local:7051",
        "org2-peer0.fabric.svc.cluster.local:7051",
    ] {
        assert_contains!(summary, peer);
    }

    // Both the system channel and the application channel, whose profile only has an Application
    // section, accept updates.
    let same = network.project.ok("channel update --from 2.block");
    assert_contains!(same.stderr, "no update needed");
    network.project.replace(
        "configtx.yaml",
        "Rule: \"MAJORITY Admins\"",
        "Rule: \"ALL Admins\"",
    );
    let said = update(
        &network,
        ("2.block", &[]),
        &[ORG1, ORG2],
        orderer,
        "mychannel",
    );
    let changes: Vec<&str> = said
        .lines()
        .filter(|line| line.contains(" /Channel/"))
        .collect();
    assert_eq!(
        changes,
        ["  /Channel/Application policy Admins MAJORITY Admins → ALL Admins"]
    );
    network.fetch((ORG2, orderer), "mychannel", ("3.block", 3));
    network.project.replace(
        "configtx.yaml",
        "      SampleConsortium:\n",
        &indented(
            6,
            indoc! {"
                OtherConsortium:
                  Organizations:
                    - *Org2
                SampleConsortium:
            "},
        ),
    );
    let said = update(
        &network,
        ("genesis.block", &[]),
        &[ORDERER_ORG],
        orderer,
        "ordering",
    );
    assert_contains!(said, "+ /Channel/Consortiums/OtherConsortium/Org2MSP\n");
    network.fetch((ORDERER_ORG, orderer), "ordering", ("ordering.block", 2));
    passed(&format!("Solo system channel on {version}"), begun);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn fabric_starts_from_a_kafka_system_channel_and_dials_brokers() {
    programs_with_system_channel();
    let version = fabric();
    let begun = Instant::now();
    let brokers = indoc! {"
        OrdererType: kafka
          Kafka:
            Brokers:
              - kafka0.brokers.test:9092
              - kafka1.brokers.test:9092
    "};
    let project = with_system_channel(&version, brokers);
    let orderer = ORDERERS[0];
    let hosts = [orderer.host, "kafka0.brokers.test", "kafka1.brokers.test"];
    let network = ByHand::new(project, &hosts);
    network.start(orderer, Start::From("genesis.block"));
    for broker in ["kafka0.brokers.test:9092", "kafka1.brokers.test:9092"] {
        network.logs(&format!("Failed to connect to broker {broker}"));
    }
    passed(&format!("Kafka system channel on {version}"), begun);
}
