//! docs/guides/apply.md and docs/guides/teardown.md: a peer replaces another one, and then the
//! network ends.

use super::Project;
use super::outline::{apply, teardown};

pub fn long_apply_and_teardown() {
    let mut project = Project::init("apply", "--org Org2 --orderers 1 --peers 1");
    project.deploy();
    replace_peer(&mut project);

    project.procedure(&teardown::REMOVED_NODE.steps());
    assert_eq!(names(&mut project, "pvc -l app=org2-peer0"), "");

    project.follow(&teardown::STOP.steps());
    assert_eq!(names(&mut project, "sts,deploy,svc"), "");
    project.deploy();
    project.read();

    project.follow(&teardown::DELETE.steps());
    assert_eq!(names(&mut project, "pvc,secret"), "");

    project.sh("cp channel-artifacts/mychannel.block .old");
    project.replace(
        "configtx.yaml",
        "BatchTimeout: 300ms",
        "BatchTimeout: 200ms",
    );
    project.follow(&teardown::START_AGAIN.steps());
    project.wait();
    assert_ne!(
        project.bytes(".old"),
        project.bytes("channel-artifacts/mychannel.block")
    );
    project.expect("store get key0", "\n");
    project.keys.clear();
    project.finish();
}

fn replace_peer(project: &mut Project) {
    let apply = apply::NEED_APPLY.steps();
    project.follow(&apply::SNAPSHOT.steps());
    project.write();
    project.edit("crypto-config.yaml", |file| {
        file["PeerOrgs"][1]["Template"]["Count"] = 2.into();
    });
    project.follow(&apply);
    project.check();
    let block = r#"peer chaincode query -C mychannel -n qscc -c '{"Args":["GetBlockByNumber","mychannel","1"]}'"#;
    let answer = project.in_peer("-n $NS org2-peer1-0", block).unwrap_err();
    assert!(answer.contains("bootstrapped from a snapshot"), "{answer}");

    project.write();
    project.edit("crypto-config.yaml", |file| {
        file["PeerOrgs"][1]["Template"] = serde_json::json!({"Start": 1, "Count": 1});
    });
    project.replace("configtx.yaml", "peer0.org2", "peer1.org2");
    let refusal = project.try_sh("fabkube apply").unwrap_err();
    assert!(refusal.contains("FK0928"), "{refusal}");
    project.consenting(|project| project.follow(&apply));
    project.check();
    assert_eq!(names(project, "pods -l app=org2-peer0"), "");
    assert_ne!(names(project, "pvc -l app=org2-peer0"), "");
}

fn names(project: &mut Project, objects: &str) -> String {
    project.sh(&format!("kubectl -n $NS get {objects} -o name"))
}
