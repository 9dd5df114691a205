//! Generates networks from seeds, and tests that those which `check` accepts work.
//!
//! A failure is reported with the smallest network that still fails.

mod choices;
pub mod names;
mod rules;

use crate::properties;
use crate::support::{Project, copy_tree, program, root};
use choices::Choices;
use fabkube_project::test_sampling;
use rayon::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::Command;

fn is_accepted(project: &Project) -> bool {
    project.fabkube("check --deny-warnings").code == 0
}

/// Copies a project to a folder that outlives the test.
fn keep(project: &Project, name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join("networks")
        .join(name);
    let _ = std::fs::remove_dir_all(&folder);
    copy_tree(project.path(), &folder);
    folder
}

/// Fails the test with the smallest variant of a seed's network for which `fails` is still true.
fn shrink(seed: u64, fails: impl Fn(Project) -> bool) -> ! {
    let mut choices = Choices::random(seed);
    rules::network(&mut choices);
    let mut smallest = choices.shrink(|choices| fails(rules::network(choices)));
    let folder = keep(&rules::network(&mut smallest), "smallest");
    panic!(
        "seed {seed} fails with only `{smallest}`: see {}",
        folder.display()
    );
}

#[test]
fn render_agrees_with_check() {
    let fails = |project| catch_unwind(AssertUnwindSafe(|| assert_one_verdict(project))).is_err();
    let failure = test_sampling::seeds(test_sampling::size(2, 8))
        .into_par_iter()
        .find_first(|seed| fails(rules::network(&mut Choices::random(*seed))));
    if let Some(seed) = failure {
        shrink(seed, fails);
    }
}

fn assert_one_verdict(project: Project) {
    let before = project.fabkube("check");
    let render = project.fabkube("render");
    let after = project.fabkube("check");
    assert_eq!(before.code, render.code, "{}", render.stderr);
    assert_eq!(verdict(&before.stdout), verdict(&render.stderr));
    assert_eq!(verdict(&before.stdout), verdict(&after.stdout));
    if render.code == 0 {
        properties::assert_invariants_of(project);
    }
}

/// The first line of each error and warning.
fn verdict(report: &str) -> Vec<&str> {
    report
        .lines()
        .filter(|line| line.starts_with("error") || line.starts_with("warning"))
        .collect()
}

#[test]
#[ignore = "needs KUBECONFIG, and the image `store:1.0` of tests/chaincode"]
fn accepted_networks_work_on_a_cluster() {
    let mut networks: Vec<_> = (test_sampling::seed()..)
        .map(|seed| (seed, rules::network(&mut Choices::random(seed))))
        .filter(|(_, project)| is_accepted(project))
        .map(|(seed, project)| (seed, keep(&project, &seed.to_string())))
        .take(test_sampling::seeds(50).count())
        .collect();
    networks.retain(|(seed, folder)| !works(folder, *seed));
    if let Some(&(seed, _)) = networks.first() {
        shrink(seed, |project| {
            is_accepted(&project) && !works(project.path(), seed)
        });
    }
}

/// Deploys the networks of even seeds by the pipe, and the others by `apply`.
fn works(folder: &Path, seed: u64) -> bool {
    let programs = program().parent().unwrap().display();
    let copy = Project::copy_of(folder);
    let status = Command::new(root().join("tests/it/generated/deploy"))
        .arg(if seed.is_multiple_of(2) {
            "pipe"
        } else {
            "apply"
        })
        .current_dir(copy.path())
        .env(
            "PATH",
            format!("{programs}:{}", std::env::var("PATH").unwrap()),
        )
        .status()
        .unwrap();
    assert_ne!(status.code(), Some(2), "the script cannot run");
    status.success()
}
