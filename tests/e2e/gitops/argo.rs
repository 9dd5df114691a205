//! The life of a network under Argo CD, which prunes and heals.

use super::controller::{self, APPLICATION, ArgoCd};
use crate::files::Files;
use crate::needs;
use crate::network::Network;
use crate::pages::outline::gitops;
use crate::scenarios::{edit_settings, settings};
use serde_json::json;

const APPLY_SECRETS: &str = "fabkube render --secrets only | kubectl apply -f -";

pub fn long_tracking_by_label() {
    all_steps("label");
}

pub fn long_tracking_by_annotation() {
    all_steps("annotation");
}

fn all_steps(tracking: &str) {
    needs::path("FABKUBE_ARGO_CD_BIN");
    let files = Files {
        // With fewer, no orderer can get a new key.
        orderers: vec![0, 1, 2],
        orgs: [(1, 2)].into(),
        ..Files::default()
    };
    let mut network = Network::new(tracking, files);
    let _argo = ArgoCd::start(&network, tracking);

    deploy(&network, tracking);
    new_peer_keys(&network);
    new_orderer_keys(&network);
    configuration_and_revert(&mut network);
    removed_peer(&mut network);
    overlay(&network);
    other_edits(&mut network);
    delete_application(&network);
}

fn render(network: &Network) {
    network.write();
    network.sh(&gitops::RENDER.content());
}

fn commit(network: &Network, message: &str) {
    eprintln!("{}: {message}", network.name);
    network.sh(&format!(
        "git add . && git commit --allow-empty -m '{message}'"
    ));
}

/// Renders and commits an edit, which must not look deployed before Argo CD can see it.
#[track_caller]
fn publish(network: &Network, message: &str) {
    render(network);
    network.exits(1, "fabkube status --wait --timeout 5s");
    commit(network, message);
}

/// A person applies the Secrets, so they can arrive after the manifests.
#[track_caller]
fn sync_and_apply_secrets(network: &Network) {
    controller::sync(network);
    network.sh(APPLY_SECRETS);
}

/// Argo CD and fabkube must agree that the last commit is deployed and healthy.
#[track_caller]
fn green(network: &Network) {
    controller::sync(network);
    network.sh("fabkube status --wait --timeout 10m");
    controller::wait(network, |application| {
        let status = &application["status"];
        status["sync"]["status"] == "Synced" && status["health"]["status"] == "Healthy"
    });
    network.sh(&format!("{} --check", gitops::RENDER.content().trim()));
}

fn deploy(network: &Network, tracking: &str) {
    network.sh("git init -b main
        git config user.name Ada
        git config user.email ada@example.com
        git config commit.gpgSign false
        printf '%s\n' '*.log' /commands /core.yaml /config.block >.git/info/exclude");
    render(network);
    commit(network, "Deploy");
    controller::create_application(network);
    sync_and_apply_secrets(network);
    green(network);
    network.transact("first");

    let service = network.sh("kubectl -n $NS get service org1-peer0 -o json");
    assert_eq!(service.contains("tracking-id"), tracking == "annotation");
}

fn configuration_and_revert(network: &mut Network) {
    let (files, before) = (network.files.clone(), settings(network));
    let expected = edit_settings(network);
    publish(network, "Edit the channel");
    green(network);
    assert_eq!(settings(network), expected);

    network.files = files;
    network.sh("git revert --no-edit HEAD");
    green(network);
    assert_eq!(settings(network), before);
}

fn removed_peer(network: &mut Network) {
    let before = objects(network, "org1-peer1");
    network.files.orgs.insert(1, 1);
    publish(network, "Remove a peer");
    green(network);
    assert_eq!(objects(network, "org1-peer1"), before);
    remove(network, "org1-peer1");
    network.transact("smaller");
}

/// The objects that a node or a chaincode's server needs to run.
fn objects(network: &Network, name: &str) -> Vec<String> {
    let objects = network.sh(
        "kubectl -n $NS get statefulsets,deployments,services,serviceaccounts,configmaps -o name",
    );
    objects
        .lines()
        .filter(|line| line.contains(name))
        .map(str::to_owned)
        .collect()
}

/// `apply` deletes what Argo CD has kept, and it must not come back.
#[track_caller]
fn remove(network: &Network, name: &str) {
    assert!(!objects(network, name).is_empty());
    network.apply("--allow-destructive").unwrap();
    green(network);
    assert_eq!(objects(network, name), [""; 0]);
}

/// The Job keeps its name, and Kubernetes refuses to change its pod.
fn overlay(network: &Network) {
    let tolerations = json!([{"key": "pool", "operator": "Exists"}]);
    let patch =
        json!([{"op": "add", "path": "/spec/template/spec/tolerations", "value": tolerations}]);
    let overlay = json!({
        "resources": ["../deploy"],
        "patches": [{"target": {"kind": "Job"}, "patch": patch.to_string()}],
    });
    network.sh(&format!(
        "mkdir overlay; echo '{overlay}' >overlay/kustomization.yaml"
    ));
    commit(network, "Add an overlay");
    controller::patch(network, &json!({"spec": {"source": {"path": "overlay"}}}));
    green(network);
    let deployed = network.json("kubectl -n $NS get jobs -o jsonpath={..tolerations}");
    assert_eq!(deployed, tolerations);
}

/// Replaces the orderers' keys while Argo CD is paused, as docs/guides/leak.md says.
fn new_orderer_keys(network: &Network) {
    let policy = controller::application(network)["spec"]["syncPolicy"].take();
    network.sh("fabkube crypto renew --new-key --org Orderer");
    controller::patch(network, &json!({"spec": {"syncPolicy": null}}));
    publish(network, "Replace the keys of orderers");
    network.apply("--allow-destructive").unwrap();
    render(network);
    commit(network, "Render again");
    network.sh(APPLY_SECRETS);
    controller::patch(network, &json!({"spec": {"syncPolicy": policy}}));
    green(network);
    works_after_revocation(network, "Orderer", "OrdererMSP");
}

fn new_peer_keys(network: &Network) {
    network.sh("fabkube crypto renew --new-key --org Org1");
    publish(network, "Replace the keys of peers");
    sync_and_apply_secrets(network);
    network.apply("--skip-manifests").unwrap();
    green(network);
    works_after_revocation(network, "Application", "Org1MSP");
}

#[track_caller]
fn works_after_revocation(network: &Network, section: &str, org: &str) {
    let config = network.config();
    let msp = &config["groups"][section]["groups"][org]["values"]["MSP"]["value"]["config"];
    assert!(msp["revocation_list"][0].is_string());
    network.transact(org);
}

fn other_edits(network: &mut Network) {
    let (before, pods) = (network.definition(), network.project.pods());
    network.sh("fabkube crypto renew --node orderer0.example.com");
    network.files.orgs.insert(2, 1);
    network.files.chaincode["version"] = "1.1".into();
    network.files.chaincode["image"] = "assets:2.0".into();
    network
        .files
        .set_policy("AND('Org1MSP.peer', 'Org2MSP.peer')");
    network.files.add_collection();
    publish(network, "Renew, add an org, and upgrade the chaincode");
    sync_and_apply_secrets(network);
    green(network);

    let after = network.definition();
    assert_eq!(after["version"], "1.1");
    assert_eq!(
        after["approvals"],
        json!({"Org1MSP": true, "Org2MSP": true})
    );
    assert_ne!(
        after["validation_parameter"],
        before["validation_parameter"]
    );
    assert!(after["collections"].to_string().contains("private0"));
    assert!(
        !network.project.pods().contains(&pods[0]),
        "the orderer has not restarted"
    );

    assert_eq!(objects(network, "org1-cc-assets-1-0"), [""; 0]);
    network.transact("upgraded");
}

fn delete_application(network: &Network) {
    let data = "kubectl -n $NS get secrets,pvc -o name
        kubectl -n $NS get configmaps -o name | grep record";
    let before = (network.sh(data), network.project.pods());
    // With this finalizer, as with `argocd app delete`, Argo CD deletes the application's objects.
    let finalizers = ["resources-finalizer.argocd.argoproj.io"];
    controller::patch(network, &json!({"metadata": {"finalizers": finalizers}}));
    if let Err(reason) = network.try_sh(&format!("kubectl delete {APPLICATION} --timeout 3m")) {
        // Otherwise, the next run could not delete the namespace.
        controller::patch(network, &json!({"metadata": {"finalizers": null}}));
        panic!("{reason}");
    }
    assert_eq!(network.sh("kubectl -n $NS get jobs -o name"), "");
    assert_eq!((network.sh(data), network.project.pods()), before);
    network.has_asset("first");
    network.transact("orphaned");

    network.sh("fabkube destroy --yes");
    assert_eq!(
        network.sh("kubectl -n $NS get statefulsets,deployments -o name"),
        ""
    );
}
