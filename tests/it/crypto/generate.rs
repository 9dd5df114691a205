//! `fabkube generate` in a project with two environments.

use super::recipients::{add_peer, as_owner, seal_for};
use super::seal::{clone, committed, fixture, run_as};
use crate::git::merges::git;
use crate::support::Project;

fn two_environments() -> Project {
    let project = Project::empty();
    project.ok("init --org Org1 --peers 1 --orderers 1");
    for name in ["prod", "staging"] {
        let values = format!("namespaces: {{name: {name}-fabric}}\n");
        project.write(&format!("environments/{name}/values.yaml"), &values);
    }
    project.ok("generate");
    for name in ["prod", "staging"] {
        seal_for(&project, &format!("-e {name} --to owner.pub ssh.pub")).ok();
    }
    project.ok("generate");
    clone(&project)
}

#[test]
fn it_writes_what_render_would_and_check_notices_each_edit() {
    let project = two_environments();
    project.ok("generate --check");
    project.replace("configtx.yaml", "BatchTimeout: ", "BatchTimeout: 1");
    let before = project.state();
    let ran = project.fabkube("generate --check").wrong();
    assert_contains!(ran.stdout, "BatchTimeout: 1");
    assert!(project.state() == before);

    assert_contains!(project.stderr("generate"), "next: commit");
    for name in ["prod", "staging"] {
        project.ok(&format!(
            "render -e {name} --output-dir manifests/{name} --secrets redact --check"
        ));
    }
    let before = project.tree("");
    assert_lacks!(project.stderr("generate"), "next: commit");
    assert!(project.tree("") == before);

    project.remove("environments/staging");
    project.fabkube("generate --check").wrong();
    assert_contains!(project.stderr("generate"), "next: commit");
    project.ok("generate --check");
}

#[test]
fn a_mistake_in_one_environment_writes_nothing_in_the_other() {
    let project = two_environments();
    add_peer(&project);
    project.append("environments/staging/values.yaml", "peeer: {}\n");
    let before = project.tree("");
    assert_contains!(as_owner(&project, "generate").wrong().stderr, "staging: ");
    assert!(project.tree("") == before);

    project.write(
        "environments/staging/values.yaml",
        "namespaces: {name: default}\n",
    );
    assert_contains!(as_owner(&project, "generate").wrong().stderr, "error[");
}

#[test]
fn a_new_key_needs_an_owner_and_only_its_environment_is_unsealed() {
    let project = two_environments();
    seal_for(&project, "-e prod --remove ssh.pub").ok();
    let carol = "orgs: {Org1: {users: {carol: {}}}}\n";
    project.append("environments/staging/values.yaml", carol);
    let before = committed(&project);
    assert_contains!(project.refusal("generate"), "FABKUBE_IDENTITY");
    project.refusal("generate --check");
    assert!(committed(&project) == before);

    run_as(&project, &fixture("ssh"), "generate").ok();
    clone(&project).ok("generate --check");
}

#[test]
#[ignore = "needs git"]
fn it_resolves_the_conflicts_of_two_branches_with_git() {
    let project = two_environments();
    let commit = || {
        as_owner(&project, "generate").ok();
        git(&project, "add -A").ok();
        git(&project, "commit -qm change").ok();
    };
    git(&project, "init -qb main").ok();
    commit();
    for name in ["north", "south"] {
        git(&project, &format!("switch -qc {name} main")).ok();
        project.append(
            "values.yaml",
            &format!("orgs:\n  Org1:\n    users:\n      {name}: {{role: admin}}\n"),
        );
        commit();
    }
    project.write(".git/info/attributes", "/*.yaml merge=union\n");
    git(&project, "merge north").wrong();
    commit();
    assert_eq!(git(&project, "grep -l ^<<<<<<<").stdout, "");
    let clone = clone(&project);
    clone.ok("generate --check");
    clone.ok("check --deny-warnings");
}
