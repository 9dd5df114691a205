//! docs/guides/damage.md.

use super::Project;
use super::outline::damage;
use super::procedures::script;
use crate::page::Step;
use crate::process::within;
use serde_json::json;

pub fn long_damage_with_couchdb() {
    let mut project = Project::init("damage", "--orderers 3 --peers 2");
    project.set("peer: {stateDatabase: couchdb}");
    project.deploy();

    // The first step deletes a machine, which the cluster needs.
    let [_, empty, join] = damage::LOST_MACHINE.steps();
    project.procedure([&empty, &join]);

    // Its CouchDB stays, and is then ahead of its blocks.
    project.write();
    lose_volume(&mut project, "org1-peer0");
    project.sh("fabkube apply");
    project.check();

    let [start] = damage::RECOVER.steps();
    project.write();
    // With this folder, the peer does not notice that its CouchDB is older than its volume.
    let decoy = "rm -r ledgersData; mkdir -p ledgersData/chains/chains/decoy";
    in_volume(&mut project, "org1-peer1", decoy);
    await_damage(&mut project);
    project.refused("fabkube repair");
    project.consenting(|project| {
        // The files lack the channel `decoy`, so no other peer would keep its private data.
        let refusal = project.refused("fabkube repair");
        assert!(refusal.contains("FK1220"), "{refusal}");
        project.sh("CONSENT+=' --allow FK1220'");
        repair(project, &start);
    });

    project.write();
    let truncate = "truncate -s 9 $(find . -path '*/index/MANIFEST-*')";
    in_volume(&mut project, "orderer-orderer1", truncate);
    in_volume(&mut project, "org1-peer0", truncate);
    await_damage(&mut project);
    repair(&mut project, &start);

    project.write();
    lose_volume(&mut project, "orderer-orderer1");
    lose_volume(&mut project, "orderer-orderer2");
    await_damage(&mut project);
    repair(&mut project, &start);

    project.sh("mv channel-artifacts .lost
        fabkube channel fetch 0 -o channel-artifacts/mychannel.block
        fabkube plan --check");
    project.finish();
}

pub fn long_lost_blocks() {
    let mut project = Project::smallest("blocks");
    project.write();
    let orderer = "orderer-orderer0";
    in_volume(&mut project, orderer, "mkdir .old; cp -a * .old");
    project.write();
    in_volume(&mut project, orderer, "rm -r *; mv .old/* .");
    await_damage(&mut project);

    project.follow(&damage::LOST_BLOCKS.steps());
    project.wait();
    // As the page says, this costs the newer blocks and all private data.
    project.expect("store get key0; store get key1", "Ada\n\n");
    project.keys.clear();
    project.finish();
}

pub fn long_deleted_claims() {
    let [retain, release, restart, apply] = damage::DELETED_CLAIM.steps();
    let mut project = Project::init("claims", "--orderers 1 --peers 2");
    project.set("peer: {stateDatabase: couchdb}");
    project.deploy();
    project.write();
    let pods = project.pods();
    project.sh("kubectl -n $NS delete pvc --all --wait=false");

    let assert_names_claim = |project: &mut Project, commands: &str| {
        let output = project.try_sh(commands).unwrap_err();
        assert!(output.contains("data-orderer-orderer0-0"), "{output}");
        assert_eq!(project.pods(), pods, "{commands}");
    };
    for command in ["status", "backup create", "repair org1-peer0", "destroy"] {
        assert_names_claim(&mut project, &format!("fabkube {command}"));
    }

    project.set("{peer: {logSpec: warning}, orderer: {logSpec: warning}}");
    project.sh("fabkube render | kubectl apply -f -");
    within(300, || {
        project.try_sh("kubectl -n $NS get jobs | grep Failed")
    });
    assert_names_claim(&mut project, "fabkube logs job; false");

    project.set("peer: {rollout: rolling}");
    assert_names_claim(&mut project, "fabkube apply --allow-destructive");

    project.set("{peer: {rollout: ordered}, operator: {enabled: true}, fabkube: {image: own}}");
    project.sh("fabkube render | kubectl apply -f -");
    within(200, || {
        project.try_sh("fabkube logs operator | grep FK1130")
    });
    assert_eq!(project.pods(), pods);

    project.sh(
        "volume=$(kubectl -n $NS get pvc data-orderer-orderer0-0 -o 'jsonpath={.spec.volumeName}')
        kubectl delete pv $volume --wait=false",
    );
    project.follow([&retain]);
    project.sh("kubectl wait --for delete pv/$volume --timeout 1m
        (kubectl create -f volumes.json || :) | grep created
        kubectl wait --for 'jsonpath={.status.phase}=Available' pv $volumes --timeout 1m");
    project.follow([&release]);
    for node in ["orderer-orderer0", "org1-peer1"] {
        project.sh(&format!("kubectl -n $NS delete pod {node}-0"));
    }
    project.follow([&restart, &apply]);
    project.check();
    project.write();
    // The rescued volumes would outlive the namespace.
    project.sh("kubectl delete pv --wait=false $volumes");
}

/// The pipe protects the volumes of a project whose blocks are pinned, here by sealing its keys.
pub fn long_deleted_namespace() {
    let [retain, release, _, apply] = damage::DELETED_CLAIM.steps();
    let mut project = Project::smallest("rescue");
    project.write();
    project.sh("ssh-keygen -q -t ed25519 -N '' -f ~/me.key; fabkube crypto seal --to ~/me.key.pub");
    project.deploy();

    let delete = "kubectl delete namespace $NS --wait=false
        kubectl -n $NS wait pods,statefulsets --all --for delete --timeout 3m
        kubectl -n $NS wait pvc --all --for 'jsonpath={.metadata.deletionTimestamp}' --timeout 3m";
    project.sh(delete);
    let status = project.try_sh("fabkube status").unwrap_err();
    for output in [status, project.sh("fabkube destroy")] {
        for part in [
            "data-org1-peer0-0",
            "explain deleted claim",
            "destroy --delete-volumes",
        ] {
            assert!(output.contains(part), "{output}");
        }
    }

    project.follow([&retain]);
    project.sh("kubectl wait --for 'jsonpath={.status.phase}=Available' pv $volumes --timeout 1m");
    project.follow([&release]);
    let await_end = "kubectl wait namespace/$NS --for delete --timeout 3m";
    project.sh(await_end);
    project.follow([&apply]);
    project.check();

    project.sh(&format!(
        "{delete}; fabkube destroy --delete-volumes; {await_end}; kubectl delete pv --ignore-not-found $volumes"
    ));
}

/// `status` must fail, and the reader then goes on with `repair`.
#[track_caller]
fn repair(project: &mut Project, start: &Step) {
    let (status, repair) = script(start).split_once('\n').unwrap();
    project.refused(status);
    project.sh(repair);
    project.check();
}

/// Waits until `apply` reports damage that it cannot cure.
#[track_caller]
pub fn await_damage(project: &mut Project) {
    within(400, || match project.try_sh("fabkube apply --timeout 2m") {
        Err(output) if output.contains("FK0927") => Ok(()),
        other => Err(format!("{other:?}")),
    });
}

fn lose_volume(project: &mut Project, node: &str) {
    project.sh(&format!(
        "unprotect $NS; kubectl -n $NS delete pvc/data-{node}-0 pod/{node}-0 --now --timeout 3m"
    ));
}

/// Stops a node, runs a script in its volume, and starts it again.
pub fn in_volume(project: &mut Project, node: &str, script: &str) {
    let pod = project.json(&format!("kubectl -n $NS get pod {node}-0 -o json"));
    let mut containers = pod["spec"]["containers"].as_array().unwrap().iter();
    let owner = containers.find(|one| one["name"] != "couchdb").unwrap();
    project.sh(&format!(
        "kubectl -n $NS scale statefulset {node} --replicas 0
        kubectl -n $NS delete pod {node}-0 --now --ignore-not-found"
    ));
    project.create(&json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "vandal"}, "spec": {
        "restartPolicy": "Never", "securityContext": pod["spec"]["securityContext"],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": format!("data-{node}-0")}}],
        "containers": [{
            "name": "vandal", "image": owner["image"], "securityContext": owner["securityContext"],
            "command": ["sh", "-ec", script], "workingDir": "/data",
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        }],
    }}));
    project.sh(&format!(
        "kubectl -n $NS wait pod vandal --for jsonpath={{.status.phase}}=Succeeded --timeout 2m
        kubectl -n $NS delete pod vandal
        kubectl -n $NS scale statefulset {node} --replicas 1"
    ));
}
