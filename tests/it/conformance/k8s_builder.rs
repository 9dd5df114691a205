//! Chaincodes that peers have Kubernetes run: the programs of fabric-builder-k8s ask a stand-in for its API, may do so by the Roles that
//! were rendered, and get an answer. It takes `go`, and those programs in the folder `bin` that `FABKUBE_K8S_BUILDER_BIN` names.

use super::cluster::Peers;
use super::kubernetes::Kubernetes;
use super::lifecycle;
use super::network::{leave_couchdb_out, no_secret_is_logged};
use super::programs::{programs_from, programs_of_k8s_builder, say};
use crate::cluster::{Cluster, Request};
use crate::network_policies::OF_JOBS;
use crate::properties::restricted::violations;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Instant;

/// Where Jobs run.
const NAMESPACE: &str = "fabric-chaincode";

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN and FABKUBE_K8S_BUILDER_BIN"]
fn a_chaincode_that_kubernetes_runs_answers() {
    let Some(bin) = programs_from(2, 5) else {
        return;
    };
    let builder = programs_of_k8s_builder();
    let (case, begun) = ("a chaincode that Kubernetes runs", Instant::now());
    let project = lifecycle::project("chaincode: {runtime: k8s}");
    let (mut cluster, program) = lifecycle::lay_out(&project, bin, Peers::OneOfEach);
    let (sandbox, jobs) = (cluster.sandbox.clone(), cluster.folder("jobs"));
    // One for each peer, so that it is known who asked.
    let mut apis = Vec::new();
    for pod in cluster
        .pods
        .iter_mut()
        .filter(|pod| pod.label("app.kubernetes.io/component") == "peer")
    {
        pod.initialize("k8s-builder", "/opt/hyperledger/k8s_builder/bin", &builder);
        let api = Kubernetes::start(sandbox.clone(), program.clone(), jobs.join(&pod.name));
        let config = PathBuf::from(pod.variable("FABRIC_CFG_PATH"));
        // In a cluster, Kubernetes itself tells pods where it is.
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

    let rendered = Cluster::read(&project.run(&["render"]).ok().stdout);
    for (peer, api) in &apis {
        let asked = api.asked();
        may_ask(&rendered, peer, &asked);
        let job = asked
            .iter()
            .find(|(request, _)| request.resource == "jobs" && request.verb == "create");
        is_admitted(&rendered, &job.unwrap().1["spec"]["template"]);
    }
    no_secret_is_logged(&cluster);
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// Roles let a peer's builder have all that it asked for.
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
    let known = [
        ("jobs", "create"),
        ("jobs", "list"),
        ("jobs", "watch"),
        ("secrets", "create"),
        ("secrets", "patch"),
    ];
    assert_eq!(asked, BTreeSet::from(known));
}

/// The namespace takes a Job's pod, whose account is there, and which network policies know.
fn is_admitted(rendered: &Cluster, template: &Value) {
    let (labels, pod) = (&template["metadata"]["labels"], &template["spec"]);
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
        "there is no {account}"
    );
    assert_eq!(pod["containers"][0]["image"], lifecycle::IMAGE);
    assert!(
        OF_JOBS.iter().all(|(label, value)| labels[label] == *value),
        "{labels}"
    );
}
