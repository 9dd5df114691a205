//! Plays the pipeline for GitLab: it promotes a chaincode's image, and removes a peer.

use crate::host::Host;
use crate::page::{Action, Step};
use crate::pages::outline::ci;
use crate::process::{program, within};
use crate::project::Project;
use indoc::formatdoc;
use std::collections::BTreeMap;

/// The namespaces of staging and production.
const NAMESPACES: [&str; 2] = ["e2e-gitlab-fabric", "e2e-gitlab-prod"];

pub fn pipeline_promotes_an_image() {
    let mut project = Project::new("gitlab", &NAMESPACES.join(" "));
    crate::images::assets();
    let [change] = &ci::CHANGE.steps().map(adapt);
    let promote = |name| {
        let values = r#"network: {chaincodes: {assets: {image: "assets:2.0"}}}"#;
        format!("echo '{values}' >>environments/{name}/values.yaml")
    };

    project.sh(
        "fabkube init e2e-gitlab --org Org1 --peers 2 --orderers 1 --database leveldb \
         --chaincode assets=assets:1.0",
    );
    project.sh("cd e2e-gitlab; git init --initial-branch main");
    for step in ci::CHANGE.earlier_steps() {
        project.follow_verbatim(&adapt(step));
    }

    // Staging already runs 1.0, and this first pipeline creates production.
    let host = host_for(&mut project);
    project.sh(&promote("staging"));
    project.follow_verbatim(change);
    merge(&mut project, &host);
    assert_eq!(deployed_tags(&project), ["2.0", "1.0"]);
    project.sh("fabkube chaincode invoke -e prod assets Create car1 Ada");

    project.sh(&promote("prod"));
    project.follow_verbatim(change);
    merge(&mut project, &host);
    assert_eq!(deployed_tags(&project), ["2.0", "2.0"]);
    within(60, || {
        project.stdout("fabkube chaincode query -e prod assets Read car1 | grep Ada")
    });

    project.replace("crypto-config.yaml", "Count: 2", "Count: 1");
    project.follow_verbatim(change);
    push(&mut project, &host);
    let log = host.run("deploy-prod", "main", "").unwrap_err();
    let digest = &log
        .split_once("digest of the destructive steps: ")
        .expect(&log)
        .1[..12];
    let log = host.run("deploy-prod", "main", "000000000000").unwrap_err();
    assert!(
        log.contains("not the ones that you have confirmed"),
        "{log}"
    );
    let has_peer = "kubectl -n e2e-gitlab-prod get statefulset org1-peer1";
    project.sh(has_peer);
    let log = host.run("deploy-prod", "main", digest).unwrap();
    assert!(!log.contains("closing-prod"), "{log}");
    assert_eq!(project.sh(&format!("{has_peer} --ignore-not-found")), "");
}

/// Gives a step of the page this test's service.
fn adapt(mut step: Step) -> Step {
    if let Action::Run { script, .. } = &mut step.action {
        *script = script.replace("ci github", "ci gitlab");
    }
    step
}

/// The tag of the chaincode's image in each of the [`NAMESPACES`], after its rollout.
fn deployed_tags(project: &Project) -> [String; 2] {
    NAMESPACES.map(|namespace| {
        let script = formatdoc! {"
            server=deployment/org1-cc-assets-1-0
            kubectl -n {namespace} rollout status $server --timeout 1m >&2
            kubectl -n {namespace} get $server -o 'jsonpath={{.spec.template.spec.containers[0].image}}'
        "};
        let image = project.stdout(&script).unwrap();
        image.rsplit_once(':').unwrap().1.to_owned()
    })
}

/// A service with an empty repository, whose secrets have the project's cluster.
pub fn host_for(project: &mut Project) -> Host {
    let folder = project.folder.join("host");
    project.sh(&format!(
        "git init --bare '{}/origin.git'",
        folder.display()
    ));
    let value = |script: &str| project.stdout(script).unwrap().trim().to_owned();
    // The stand-in for Docker needs the variables of the test.
    let mut variables: BTreeMap<_, _> = std::env::vars()
        .filter(|(name, _)| name != "KUBECONFIG")
        .collect();
    for name in ["PATH", "GOCACHE", "GOMODCACHE", "GOENV"] {
        variables.insert(name.into(), value(&format!("echo \"${{{name}:-}}\"")));
    }
    Host {
        folder,
        program: program(),
        home: value("echo ~").into(),
        secrets: [("KUBECONFIG_BASE64".into(), value("base64 <$KUBECONFIG"))].into(),
        variables,
    }
}

fn push(project: &mut Project, host: &Host) {
    let origin = host.folder.join("origin.git");
    project.sh(&format!(
        "git add --all; git commit -m Edit; git push '{}' HEAD:main",
        origin.display()
    ));
}

/// Commits everything, and runs the jobs of the default branch.
pub fn merge(project: &mut Project, host: &Host) {
    push(project, host);
    for job in ["check", "deploy-staging", "deploy-prod"] {
        if let Err(log) = host.run(job, "main", "") {
            panic!("the job `{job}` failed:\n{log}");
        }
    }
}
