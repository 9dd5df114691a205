//! docs/guides/gitops.md with Kustomize and a pipeline, and docs/guides/environments.md.

use super::Project;
use super::outline::{environments, gitops};
use crate::process::within;

pub fn long_gitops_and_environments() {
    let mut project = Project::init("gitops", "--orderers 1 --peers 1");
    gitops(&mut project);
    environments(&mut project);
}

fn gitops(project: &mut Project) {
    let [render, secrets] = gitops::KUSTOMIZE.steps();
    project.follow([&render]);
    project.sh("kubectl apply -k deploy");
    project.follow([&secrets]);

    project.replace(
        "configtx.yaml",
        "BatchTimeout: 300ms",
        "BatchTimeout: 200ms",
    );
    project.procedure(&gitops::PIPELINE.steps());
    let timeout = "/groups/Orderer/values/BatchTimeout/value/timeout";
    assert_eq!(project.config().pointer(timeout).unwrap(), "200ms");
}

fn environments(project: &mut Project) {
    project.follow(&environments::FIRST.steps());
    project.sh(r#"echo "namespaces: {name: $NS}" >environments/prod/values.yaml"#);
    project.edit("values.yaml", |values| {
        values.as_object_mut().unwrap().remove("namespaces");
    });
    project.sh("fabkube plan -e prod --check");
    project.read();

    project.add_namespace("fabric-staging");
    project.sh(r#"kubectl config rename-context "$(kubectl config current-context)" staging"#);
    project.follow(&environments::ADD.steps());
    project.follow(&environments::OWN_CHANNELS.steps());
    project.sh("fabkube check
        fabkube status -e staging --wait
        fabkube chaincode invoke -e staging store put key0 Bob
        fabkube plan -e prod --check");
    for (namespace, owner) in [("$NS", "Ada\n"), ("fabric-staging", "Bob\n")] {
        let peer = format!("-n {namespace} org1-peer0-0");
        assert_eq!(
            within(60, || project.in_peer(&peer, "store get key0")),
            owner
        );
    }
}
