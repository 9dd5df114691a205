//! Runs chaincode through fabric-builder-k8s against a fake Kubernetes API, and checks that the
//! rendered Roles allow its requests. Requires `go`, and the builder's `bin` directory in
//! `FABKUBE_K8S_BUILDER_BIN`.

use super::cluster::Peers;
use super::kubernetes::Kubernetes;
use super::lifecycle;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{passed, programs_from, programs_of_k8s_builder};
use crate::properties::restricted::violations;
use crate::render::network_policies::OF_JOBS;
use crate::support::cluster::{Cluster, Request};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Instant;

/// The namespace of the chaincode Jobs.
const NAMESPACE: &str = "fabric-chaincode";

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN and FABKUBE_K8S_BUILDER_BIN"]
fn k8s_builder_runs_chaincode() {
    let bin = programs_from(2, 5);
    let builder = programs_of_k8s_builder();
    let case = "a chaincode that Kubernetes runs";
    let begun = Instant::now();
    let project = lifecycle::project("chaincode: {runtime: k8s}");
    let (mut cluster, program) = lifecycle::lay_out(&project, &bin, Peers::OneOfEach);
    let sandbox = cluster.sandbox.clone();
    let jobs = cluster.folder("jobs");
    // One API server per peer, so that each request can be attributed.
    let mut apis = Vec::new();
    for pod in cluster
        .pods
        .iter_mut()
        .filter(|pod| pod.label("app.kubernetes.io/component") == "peer")
    {
        pod.initialize("k8s-builder", "/opt/hyperledger/k8s_builder/bin", &builder);
        let api = Kubernetes::start(sandbox.clone(), program.clone(), jobs.join(&pod.name));
        let config = PathBuf::from(pod.variable("FABRIC_CFG_PATH"));
        // In a cluster, Kubernetes gives pods the address of its API.
        pod.replace_in(
            &config,
            "core.yaml",
            "KUBERNETES_SERVICE_HOST",
            "KUBECONFIG_PATH",
        );
        pod.env
            .insert("KUBECONFIG_PATH".to_owned(), api.write_kubeconfig(&config));
        apis.push((pod.name.clone(), api));
    }
    leave_couchdb_out(&mut cluster, case);
    lifecycle::answers(&cluster, &project);

    let rendered = Cluster::read(&project.stdout("render"));
    for (peer, api) in &apis {
        let asked = api.asked();
        may_ask(&rendered, peer, &asked);
        let job = asked
            .iter()
            .find(|(request, _)| request.resource == "jobs" && request.verb == "create");
        is_admitted(&rendered, &job.unwrap().1["spec"]["template"]);
    }
    no_secret_is_logged(&cluster);
    passed(case, begun);
}

/// Checks that the Roles allow every request from a peer's builder.
fn may_ask(rendered: &Cluster, peer: &str, asked: &[(Request, Value)]) {
    let peer = rendered
        .of_kind("StatefulSet")
        .find(|set| set["metadata"]["name"] == peer)
        .unwrap();
    for (request, _) in asked {
        assert!(
            request.namespace == NAMESPACE && rendered.allows(peer, request),
            "{request:?}"
        );
    }
    let asked: BTreeSet<(&str, &str)> = asked
        .iter()
        .map(|(request, _)| (request.resource.as_str(), request.verb))
        .collect();
    let expected_requests = [
        ("jobs", "create"),
        ("jobs", "list"),
        ("jobs", "watch"),
        ("secrets", "create"),
        ("secrets", "patch"),
    ];
    assert_eq!(asked, BTreeSet::from(expected_requests));
}

/// Checks that the namespace admits a Job's pod, that its service account exists, and that network
/// policies select it.
fn is_admitted(rendered: &Cluster, template: &Value) {
    let labels = &template["metadata"]["labels"];
    let pod = &template["spec"];
    let namespace = rendered
        .of_kind("Namespace")
        .find(|namespace| namespace["metadata"]["name"] == NAMESPACE)
        .unwrap();
    let level = namespace["metadata"]["labels"]["pod-security.kubernetes.io/enforce"]
        .as_str()
        .unwrap();
    assert_eq!(violations(pod, level), Vec::<String>::new());
    let account = pod["serviceAccountName"].as_str().unwrap();
    assert!(
        rendered
            .find_in(NAMESPACE, "ServiceAccount", account)
            .is_some(),
        "ServiceAccount {account} not found"
    );
    assert_eq!(pod["containers"][0]["image"], lifecycle::IMAGE);
    assert!(
        OF_JOBS.iter().all(|(label, value)| labels[label] == *value),
        "{labels}"
    );
}
