//! Projects of PIVT's Helm charts follow docs/guides/migrate.md. They run Fabric 1.4, whose peers
//! build their chaincodes in Docker.

use crate::needs;
use crate::pages::outline::migrate;
use crate::process::{REPOSITORY, within};
use crate::project::Project;
use std::path::Path;

pub fn long_grow_through_workflows_and_restore() {
    needs::custom_resource("workflows.argoproj.io");
    let samples = Path::new(REPOSITORY).join("tests/fixtures/pivt");
    let mut project = prepare("pivt", &samples, "small");
    project.set("peer: {stateDatabase: leveldb, terminationGracePeriodSeconds: 2}");
    follow_the_move(&mut project);
    put(&mut project, "mychannel", "first");

    project.sh("cp extended/* .");
    project.follow(&migrate::WORKFLOWS.steps());
    project.sh(
        "kubectl -n $NS wait workflows --all --for jsonpath={.status.phase}=Succeeded --timeout 2m",
    );
    put(&mut project, "second", "first");
    let both = format!("{}; {}", get("mychannel", "first"), get("second", "first"));
    project.expect(&both, "Ada\nAda\n");

    project.sh("fabkube backup create friday");
    put(&mut project, "second", "late");
    project.sh("fabkube backup restore friday; fabkube apply");
    project.wait();
    project.expect(
        &format!("{both}; {}", get("second", "late")),
        "Ada\nAda\n\n",
    );
    put(&mut project, "second", "last");
}

pub fn long_pivts_own_samples() {
    let samples = needs::path("FABKUBE_PIVT").join("fabric-kube/samples");
    for sample in ["simple", "scaled-raft-tls"] {
        let mut project = prepare(sample, &samples, sample);
        follow_the_move(&mut project);
        // They are written in Go and for Node.js.
        for chaincode in ["even-simpler", "very-simple"] {
            let answer = project.sh(&format!("fabkube chaincode invoke {chaincode} ping"));
            assert!(answer.contains("pong"), "{answer}");
        }
    }
}

/// Copies a sample with one peer per org, and does what PIVT's `init.sh` does.
fn prepare(name: &str, samples: &Path, sample: &str) -> Project {
    let bin = needs::path("FABKUBE_FABRIC_1_BIN");
    let (bin, samples) = (bin.display(), samples.display());
    let mut project = Project::empty(name);
    project.sh(&format!(
        "cp -r '{samples}'/* .; cd {sample}
        sed -i 's/Count: 2/Count: 1/' crypto-config.yaml
        '{bin}/cryptogen' generate --config crypto-config.yaml --output crypto-config
        mkdir channel-artifacts
        '{bin}/configtxgen' -configPath . -profile OrdererGenesis -channelID testchainid \
          -outputBlock channel-artifacts/genesis.block
        echo \"{{network: {{name: $NS}}, namespaces: {{name: $NS, create: true}}}}\" >values.yaml"
    ));
    project
}

/// The network must then run with the CAs that cryptogen has generated.
fn follow_the_move(project: &mut Project) {
    let authorities = "cat crypto-config/*Organizations/*/*ca/*.pem";
    let before = project.sh(authorities);
    project.follow(&migrate::FROM_PIVT.steps());
    project.sh("kubectl -n $NS wait jobs --all --for condition=Complete --timeout 2m");
    project.wait();
    assert_eq!(project.sh(authorities), before);
}

/// Writes a key, and waits until each peer has it.
#[track_caller]
fn put(project: &mut Project, channel: &str, key: &str) {
    let invoke = format!("fabkube chaincode invoke --channel {channel} store put {key} Ada");
    // After a restart, each peer first builds the chaincode again.
    within(300, || project.try_sh(&invoke));
    project.expect(&get(channel, key), "Ada\n");
}

/// The command that reads a key in a peer's container.
fn get(channel: &str, key: &str) -> String {
    format!(r#"peer chaincode query -C {channel} -n store -c '{{"Args":["get","{key}"]}}'"#)
}
