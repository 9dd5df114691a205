//! The scripts that judge other tests must fail if they get no answer.

use crate::support::{Project, Ran, root, write_program};
use std::process::Command;

const NO_STEPS: &str = r#"echo '{"problems": [], "unreadChannels": [], "steps": []}'"#;
const NO_CHANGES: &str = r#"echo '{"verdict": "none", "networks": [], "steps": []}'"#;

/// Runs `tests/e2e/compare` with a fabkube whose commands are these scripts: `plan` of the deployed
/// files, `plan` of the edited ones, and `diff`. Returns the start of its line for the test.
fn compare([deployed, edited, diff]: [&str; 3]) -> String {
    let (project, scratch) = (Project::empty(), Project::empty());
    write_program(
        &scratch.join("fabkube"),
        &format!("#!/bin/sh\ncase $* in *-C*) {deployed};; plan*) {edited};; *) {diff};; esac"),
    );
    let output = Command::new("bash")
        .args([
            "-c",
            r#"PATH=$SCRATCH:$PATH; bash "$0" remember; bash "$0" check"#,
        ])
        .arg(root().join("tests/e2e/compare"))
        .env("SCRATCH", scratch.path())
        .env("COMPARISONS", scratch.join("log"))
        .current_dir(project.path())
        .output()
        .unwrap();
    let log = scratch.read("log");
    let (result, _) = log.split_once(':').unwrap();
    assert_eq!(output.status.success(), result != "failed", "{output:?}");
    result.to_owned()
}

#[test]
#[ignore = "needs jq"]
fn compare_fails_if_plan_or_diff_breaks_down_with_jq() {
    let working = [NO_STEPS, NO_STEPS, NO_CHANGES];
    assert_eq!(compare(working), "compared");
    for (position, answer) in working.into_iter().enumerate() {
        for breakdown in [
            "exit 0",
            "exit 1",
            "exit 124",
            "echo '{}'",
            "echo 'error: the cluster is unreachable' >&2; exit 2",
            &format!("{answer}; echo 'panicked at main.rs' >&2; exit 2"),
        ] {
            let mut scripts = working;
            scripts[position] = breakdown;
            assert_eq!(compare(scripts), "failed", "{scripts:?}");
        }
    }
}

#[test]
#[ignore = "needs jq"]
fn compare_counts_only_real_comparisons_with_jq() {
    let refusal = "echo 'error[FK0101]' >&2; exit 1";
    let restore = "echo 'help: run `fabkube backup restore NAME`' >&2; exit 2";
    let impossible = NO_CHANGES.replace("none", "impossible") + "; exit 1";
    let unknown = NO_CHANGES.replace("none", "unknown") + "; exit 2";
    for (scripts, expected) in [
        ([NO_STEPS, refusal, &impossible], "compared"),
        ([NO_STEPS, refusal, NO_CHANGES], "failed"),
        ([NO_STEPS, NO_STEPS, &unknown], "not compared"),
        ([refusal, NO_STEPS, NO_CHANGES], "not compared"),
        ([restore, restore, NO_CHANGES], "not compared"),
    ] {
        assert_eq!(compare(scripts), expected, "{scripts:?}");
    }
}

#[test]
fn a_name_that_selects_no_ignored_test_is_an_error() {
    let folder = Project::empty();
    write_program(
        &folder.join("cargo"),
        "#!/bin/sh\necho 'git::a_with_git: test'",
    );
    let run = |arguments: &str| {
        let script = format!(r#"PATH=$PWD:$PATH "$0" --test=it {arguments}"#);
        let output = Command::new("bash")
            .args(["-c", &script])
            .arg(root().join(".ci/run-ignored"))
            .current_dir(folder.path())
            .output();
        Ran::new(output.unwrap())
    };
    run("with_git --skip=hsm::").ok();
    assert_contains!(run("with_git with_age").wrong().stderr, "with_age");
}
