//! The scripts of the Jobs set up real networks, even if answers get lost. `tests/e2e` has the edits.

use super::cluster::{Cluster, Peers};
use super::jobs::{ALL, Answers, Jobs, ORDERERS, PEERS};
use super::manifests::Manifests;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::process::Invocation;
use super::programs::{
    ccaas_builder, legacy_programs, programs_from, programs_with_system_channel, version,
};
use super::{lifecycle, system_channel};
use crate::support::indented;
use indoc::formatdoc;

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn jobs_set_up_a_network_and_refuse_a_damaged_one() {
    let bin = programs_from(2, 5);
    let builder = ccaas_builder(&bin);
    // The Jobs for Fabric 2.5 ask for instantiated chaincodes, which Fabric 3 does not know.
    let project = lifecycle::project(&format!("fabric: {{version: {}}}\n", version(&bin)));
    let collections = "      collections: [{name: prices, policy: \"OR('Org1MSP.member')\", \
                       memberOnlyRead: false, memberOnlyWrite: false}]\n";
    project.replace(
        "network.yaml",
        "      image:",
        &format!("{collections}      image:"),
    );
    // Only one org runs it, but both must approve it. It starts at sequence 2 and requires `Init`.
    let audit = indented(
        4,
        &formatdoc! {r#"
            - name: audit
              image: {}
              orgs: [Org2]
              sequence: 2
              initRequired: true
              channels: [{{name: mychannel, policy: "OR('Org2MSP.peer')"}}]
        "#, lifecycle::IMAGE},
    );
    project.append("network.yaml", &audit);

    let (mut cluster, program) = lifecycle::lay_out(&project, &bin, Peers::All);
    leave_couchdb_out(&mut cluster, "jobs");
    lifecycle::serve(&mut cluster, &program, &builder);
    for component in ["orderer", "peer", "chaincode"] {
        cluster.start(component);
    }

    let jobs = Jobs::of(&project, &cluster);
    let unreliable = Jobs {
        answers: Answers::AreLost,
        ..jobs
    };
    for jobs in [unreliable, jobs] {
        jobs.run(ALL);
        let committed = jobs
            .shell("peer lifecycle chaincode querycommitted -C mychannel")
            .unwrap();
        assert_contains!(committed, "store, Version: 1.0, Sequence: 1,");
        assert_contains!(committed, "audit, Version: 1.0, Sequence: 2,");
        // Peers refuse all other calls before `Init`.
        let put = r#"peer chaincode invoke -C mychannel -n audit -c '{"Args":["put","a","b"]}' --waitForEvent $orderer"#;
        jobs.shell(put).unwrap();
    }
    lifecycle::put_and_get(&cluster, &project);

    refuse_another_genesis_block(jobs);
    refuse_an_empty_orderer(jobs);
    no_secret_is_logged(&cluster);
}

/// If all orderers are empty, only the peers show that the channel is in use.
fn refuse_an_empty_orderer(jobs: Jobs) {
    let orderers = jobs.cluster.nodes("orderer");
    for emptied in [&orderers[2..], &orderers[..2]] {
        for orderer in emptied {
            jobs.cluster.end(orderer);
            let volume = jobs.cluster.folder(&orderer.name).join("volumes/data");
            std::fs::remove_dir_all(&volume).unwrap();
            std::fs::create_dir(&volume).unwrap();
            jobs.cluster.begin(orderer);
        }
        let said = jobs.start(&[ORDERERS]).end_with(3);
        let line = format!(
            "the channel is in use, but the orderer at {}.",
            emptied[0].name
        );
        assert_contains!(said, &line);
        assert_contains!(said, "`fabkube apply`");
    }
}

fn refuse_another_genesis_block(jobs: Jobs) {
    jobs.project
        .replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    jobs.project
        .ok("channel genesis --replace --channel mychannel");
    jobs.project
        .replace("configtx.yaml", "BatchTimeout: 1s", "BatchTimeout: 2s");
    let said = jobs.start(&[PEERS]).end_with(3);
    assert_contains!(said, "has joined another channel with the same name");
}

/// Up to Fabric 2.5, a transaction makes the orderers create a channel.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn jobs_create_a_channel_with_a_system_channel() {
    let bin = programs_with_system_channel();
    let of_version = version(&bin);
    let project = system_channel::raft();
    let settings = format!("fabric.version={of_version},chaincode.runtime=none");
    let set = ["--set", &settings];
    let cluster = Cluster::with(Manifests::of(&project, &set), &bin, &[], Peers::All);
    cluster.start("orderer");
    cluster.start("peer");

    let jobs = Jobs {
        set: &set,
        ..Jobs::of(&project, &cluster)
    };
    for answers in [Answers::AreLost, Answers::Come] {
        Jobs { answers, ..jobs }.run(ALL);
        assert_contains!(jobs.shell("peer channel list").unwrap(), "mychannel");
        // One update sets the anchor peers of all orgs.
        cluster.wait("two blocks", || {
            let fetched =
                jobs.shell("peer channel fetch newest newest.block -c mychannel $orderer 2>&1")?;
            fetched.contains("block: 1\n").then_some(()).ok_or(fetched)
        });
    }
    no_secret_is_logged(&cluster);
}

/// Fabric 1.4 runs chaincodes with Docker. Here, peers are in development mode instead.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn jobs_instantiate_and_upgrade_a_chaincode_on_fabric_1_4() {
    let bin = legacy_programs();
    let of_version = version(&bin);
    let project = system_channel::without_tls(system_channel::solo());
    project.write("store/main.go", "package main\n");
    let policy = "OR('Org1MSP.peer', 'Org2MSP.peer')";
    let chaincode = indented(
        4,
        &formatdoc! {r#"
            - name: store
              version: v1
              language: golang
              path: store
              channels: [{{name: mychannel, policy: "{policy}"}}]
        "#},
    );
    project.append("network.yaml", &format!("  chaincodes:\n{chaincode}"));
    let of_version = format!("fabric.version={of_version}");
    let set = ["--set", &of_version];
    let manifests = Manifests::of(&project, &set);
    let mut cluster = Cluster::with(manifests, &bin, &[], Peers::All);
    let program = lifecycle::build(&cluster);
    for pod in &mut cluster.pods {
        pod.env
            .insert("CORE_CHAINCODE_MODE".to_owned(), "dev".to_owned());
    }
    cluster.start("orderer");
    cluster.start_but_ready("peer", r#""component":"docker""#);
    let command = [program.to_str().unwrap().to_owned()];
    let mut running = Vec::new();
    let peers = cluster.nodes("peer");
    for (peer, id) in peers
        .iter()
        .flat_map(|peer| [(peer, "store:v1"), (peer, "store:v2")])
    {
        let variables = [
            (
                "CORE_PEER_ADDRESS",
                peer.variable("CORE_PEER_CHAINCODELISTENADDRESS"),
            ),
            ("CORE_CHAINCODE_ID_NAME", id),
            ("CORE_PEER_TLS_ENABLED", "false"),
        ];
        let env = variables
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into();
        let folder = cluster.folder(&format!("{}-{id}", peer.name));
        let invocation = Invocation {
            command: &command,
            env: &env,
            folders: Vec::new(),
            working_dir: &folder,
        };
        running.push(cluster.sandbox.start(id, &invocation, folder.join("log")));
    }

    let jobs = Jobs {
        set: &set,
        ..Jobs::of(&project, &cluster)
    };
    for answers in [Answers::AreLost, Answers::Come] {
        let said = Jobs { answers, ..jobs }.run(ALL);
        assert_contains!(said, "mychannel: store v1 is ready");
    }
    let call = r#"peer chaincode invoke -C mychannel -n store -c '{"Args":["put","what","1.4"]}' --waitForEvent $orderer &&
        peer chaincode query -C mychannel -n store -c '{"Args":["get","what"]}'"#;
    assert_eq!(jobs.shell(call).unwrap(), "1.4\n");

    project.replace("network.yaml", "version: v1", "version: v2");
    project.append("network.yaml", "      initArguments: [init]\n");
    assert_contains!(jobs.start(ALL).end_with(3), "upgradeArguments");
    project.append("network.yaml", "      upgradeArguments: []\n");
    jobs.run(ALL);
    cluster.wait("the new version", || {
        let listed = jobs.shell("peer chaincode list --instantiated -C mychannel")?;
        listed.contains("Version: v2,").then_some(()).ok_or(listed)
    });
    drop(running);
    no_secret_is_logged(&cluster);
}
