//! docs/guides/settings.md and docs/guides/troubleshoot.md.

use super::procedures::PIPE;
use super::{Page, Project};
use serde_json::{Value, json};

pub fn long_settings_and_troubleshoot() {
    let mut project = Project::smallest("settings");
    settings(&mut project);
    troubleshoot(&mut project);
    project.finish();
}

fn settings(project: &mut Project) {
    let mut page = Page::open("settings");
    project.procedure(&page.section("Set CPU and memory: resource requests and limits"));
    let limit = "kubectl -n $NS get pod org1-peer0-0 -o jsonpath={..limits.memory} | grep 4Gi";
    project.sh(limit);

    project.follow(&page.section("Let your editor check the file"));
    assert!(project.json("cat values.schema.json")["properties"]["peer"].is_object());

    project.follow(&page.section("Set values on the command line"));
    project.sh("fabkube plan --check");

    project.write();
    for example in ["logSpec: warning", "sidecar.istio.io", "NO_PROXY", "[::]"] {
        project.set(page.example(example));
    }
    project.set("peer: {config: {chaincode: {executetimeout: 60s}}}");
    project.sh(PIPE);
    project.check();
    project.expect("grep -zc FABRIC_LOGGING_SPEC=error /proc/1/environ", "1\n");

    project.write();
    project.edit("values.yaml", |values| values["orgs"] = json!({}));
    project.set("peer: {stateDatabase: couchdb}");
    project.sh("fabkube apply");
    project.check();
    project.sh("kubectl -n $NS get pod org1-peer0-0 -o jsonpath={.spec..name} | grep -w couchdb");
}

/// Everything here runs with only the rights that the page lists.
fn troubleshoot(project: &mut Project) {
    let mut page = Page::open("troubleshoot");
    let rules = page.example("pods/portforward").to_owned()
        + "- {apiGroups: [batch, rbac.authorization.k8s.io], resources: [jobs, roles, rolebindings], verbs: *all}\n"
        + "- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: *all}";
    project.create(&json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "ci"},
        "rules": serde_yaml::from_str::<Value>(&rules).unwrap(),
    }));
    project.set("namespaces: {create: false}");
    project.sh("kubectl -n $NS create serviceaccount ci
        kubectl -n $NS create rolebinding ci --role ci --serviceaccount $NS:ci
        cp $KUBECONFIG ~/ci; token=$(kubectl -n $NS create token ci)
        kubectl --kubeconfig ~/ci config set-credentials ci --token $token
        kubectl --kubeconfig ~/ci config set-context --current --user ci
        ADMIN=$KUBECONFIG KUBECONFIG=~/ci");

    project.set("peer: {logSpec: warning}");
    project.sh("fabkube plan; fabkube apply; fabkube history; fabkube backup create");
    project.replace(
        "configtx.yaml",
        "BatchTimeout: 300ms",
        "BatchTimeout: 200ms",
    );
    project.deploy();
    project.follow(&page.section("Troubleshoot"));
    project.sh("fabkube logs job");
    let pod_uid = "kubectl -n $NS get pod org1-peer0-0 -o 'jsonpath={.metadata.uid}'";
    let old_pod = project.sh(pod_uid);
    project.follow(&page.section("Restart a node"));
    assert_ne!(project.sh(pod_uid), old_pod);
    project.follow(&page.section("A chaincode does not answer"));
    project.follow(&page.section("TLS and `x509` errors"));
    project.sh("fabkube repair org1-peer0; fabkube destroy; fabkube apply; KUBECONFIG=$ADMIN");
    project.check();
}
