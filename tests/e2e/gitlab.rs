//! Runs the commands of the GitLab pipeline in docs/getting-started/ci.md, and promotes a
//! chaincode's image.

use crate::page::{Action, Step};
use crate::pages::outline::ci;
use crate::process::within;
use crate::project::{Project, open_terminal, sh};
use indoc::formatdoc;
use std::fs;

/// The namespaces of staging and production.
const NAMESPACES: [&str; 2] = ["e2e-gitlab-fabric", "e2e-gitlab-prod"];

pub fn pipeline_promotes_an_image() {
    let mut project = Project::new("gitlab", &NAMESPACES.join(" "));
    crate::images::assets();
    let [change] = &ci::CHANGE.steps().map(adapt);
    let [edit_staging, edit_prod] = &ci::PROMOTE.steps().map(adapt);

    project.sh(
        "fabkube init e2e-gitlab --org Org1 --peers 1 --orderers 1 --database leveldb \
         --chaincode assets=assets:1.0",
    );
    project.sh("cd e2e-gitlab; git init --initial-branch main");
    for step in ci::CHANGE.earlier_steps() {
        project.follow_verbatim(&adapt(step));
    }

    // Staging already runs 1.0, and this first pipeline creates production.
    project.follow_verbatim(edit_staging);
    project.follow_verbatim(change);
    merge(&mut project);
    assert_eq!(deployed_tags(&project), ["2.0", "1.0"]);
    project.sh("fabkube chaincode invoke -e prod assets Create car1 Ada");

    project.follow_verbatim(edit_prod);
    project.follow_verbatim(change);
    merge(&mut project);
    assert_eq!(deployed_tags(&project), ["2.0", "2.0"]);
    within(60, || {
        project.stdout("fabkube chaincode query -e prod assets Read car1 | grep Ada")
    });

    // Somebody retries the job of the previous commit, which has the old image.
    let failure = run_job(&project, "prod", "HEAD~").unwrap_err();
    assert!(failure.starts_with("git ls-remote"), "{failure}");

    project.sh("git diff --quiet deployed-prod HEAD");
}

/// Gives a step of the page this test's namespaces and images.
fn adapt(mut step: Step) -> Step {
    if let Action::Run { script, .. } = &mut step.action {
        *script = script
            .replace("name: trade", "name: e2e-gitlab")
            .replace("registry.example.com/", "");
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

/// Commits everything, and runs the jobs of the default branch.
fn merge(project: &mut Project) {
    project.sh("git add --all; git -c user.name=Ada -c user.email=ada@example.com commit -m Edit");
    for name in ["check", "staging", "prod"] {
        if let Err(failure) = run_job(project, name, "HEAD") {
            panic!("the job `{name}` failed: {failure}");
        }
    }
}

/// Runs a job in a new clone, which gets keys and a cluster only if the job has an environment.
/// Returns the command that fails, followed by its output.
fn run_job(project: &Project, name: &str, commit: &str) -> Result<(), String> {
    let text = fs::read_to_string(project.dir().join(".gitlab-ci.yml")).unwrap();
    let pipeline: serde_yaml::Value = serde_yaml::from_str(&text).unwrap();
    let job = &pipeline[name];

    let clone = project.folder.join(name);
    fs::remove_dir_all(&clone).ok();
    let mut runner = open_terminal(&clone);
    let repository = project.dir().display();
    let checkout = formatdoc! {"
        git clone '{repository}' .
        git checkout --detach {commit}
        CI=true CI_REPOSITORY_URL='{repository}' CI_DEFAULT_BRANCH=main
        CI_COMMIT_SHA=$(git rev-parse HEAD) KUBECONFIG=none
    "};
    sh(&mut runner, &checkout);

    if let Some(environment) = job["environment"].as_str() {
        let print_variables = formatdoc! {"
            CI_ENVIRONMENT_NAME={environment} IDENTITY_FILE=~/trade-keys/{environment}
            declare -p CI_ENVIRONMENT_NAME IDENTITY_FILE KUBECONFIG
        "};
        sh(&mut runner, &project.stdout(&print_variables).unwrap());
    }

    // `before_script` only downloads fabkube, which tests/it/git/ci.rs tries.
    for command in job["script"].as_sequence().unwrap() {
        let command = command.as_str().unwrap();
        runner
            .run(command)
            .map_err(|output| format!("{command}\n{output}"))?;
    }
    Ok(())
}
