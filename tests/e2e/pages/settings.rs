//! docs/guides/settings.md and docs/guides/troubleshoot.md.

use super::Project;
use super::outline::{settings, troubleshoot};
use super::procedures::PIPE;
use serde_json::{Value, json};

pub fn long_settings_and_troubleshoot() {
    let mut project = Project::smallest("settings");
    settings(&mut project);
    troubleshoot(&mut project);
    project.finish();
}

fn settings(project: &mut Project) {
    project.procedure(&settings::RESOURCES.steps());
    let limit = "kubectl -n $NS get pod org1-peer0-0 -o jsonpath={..limits.memory} | grep 4Gi";
    project.sh(limit);

    project.follow(&settings::EDITOR.steps());
    assert!(project.json("cat values.schema.json")["properties"]["peer"].is_object());

    project.follow(&settings::COMMAND_LINE.steps());
    project.sh("fabkube plan --check");

    project.write();
    for example in [
        settings::LOGGING,
        settings::MESH,
        settings::PROXY,
        settings::IPV6,
    ] {
        project.set(&example.content());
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
    let rules = troubleshoot::RIGHTS.content()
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
    project.follow(&troubleshoot::FIRST_LOOK.steps());
    project.sh("fabkube logs job");
    let pod_uid = "kubectl -n $NS get pod org1-peer0-0 -o 'jsonpath={.metadata.uid}'";
    let old_pod = project.sh(pod_uid);
    project.follow(&troubleshoot::RESTART.steps());
    assert_ne!(project.sh(pod_uid), old_pod);
    project.follow(&troubleshoot::SILENT_CHAINCODE.steps());
    project.follow(&troubleshoot::TLS_ERRORS.steps());
    project.sh("fabkube repair org1-peer0; fabkube destroy; fabkube apply; KUBECONFIG=$ADMIN");
    project.check();
}
