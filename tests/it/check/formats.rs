//! Diagnostic output formats, and the options that control warnings.

use crate::support::Project;
use serde_json::Value;

/// A network with one warning, `FK0105` in line 1 of crypto-config.yaml.
fn project_with_a_warning() -> Project {
    let project = Project::sample();
    let text = project.read("crypto-config.yaml");
    project.write("crypto-config.yaml", &format!("Remark: none\n{text}"));
    project
}

#[test]
fn warnings_can_be_denied_and_allowed() {
    let project = project_with_a_warning();
    assert_contains!(project.stdout("check"), "warning[FK0105]");
    let denied = project.fabkube("render --deny-warnings").wrong();
    assert!(denied.stderr.contains("error[FK0105]") && denied.stdout.is_empty());
    let allowed = project.ok("check --deny-warnings --allow FK0105");
    assert!(
        allowed.stdout.starts_with("no problems"),
        "{}",
        allowed.stdout
    );
    let refused = project.fabkube("explain --allow FK9999");
    assert_eq!(refused.code, 2);
}

#[test]
fn values_allow_the_same_codes_as_the_option() {
    let project = project_with_a_warning();
    project.write("values.yaml", "allow: [FK0105]\n");
    project.ok("check --deny-warnings");

    project.write(
        "environments/staging/values.yaml",
        "namespaces: {name: fabric-staging}\n",
    );
    project.write("environments/prod/values.yaml", "allow: []\n");
    assert_contains!(project.stdout("check -e prod"), "warning[FK0105]");
    project.ok("render --deny-warnings -e staging");
}

#[test]
fn values_cannot_allow_an_error_that_is_accepted_for_one_run() {
    let project = Project::sample();
    project.write("values.yaml", "allow: [FK1122, FK9999]\n");
    let refusal = project.refusal("render");
    assert_contains!(refusal, "add `--allow FK1122` to the one command");
    assert_contains!(refusal, "unknown code `FK9999`");
}

#[test]
fn quiet_prints_only_warnings() {
    let project = project_with_a_warning();
    let ran = project.ok("render --quiet");
    let heads = ran
        .stderr
        .lines()
        .filter(|line| !line.starts_with(' ') && !line.is_empty() && !line.contains(" | "));
    assert_eq!(heads.collect::<Vec<_>>().len(), 2, "{}", ran.stderr);
}

#[test]
fn colors_are_printed_only_on_request() {
    let project = project_with_a_warning();
    assert_lacks!(project.stdout("check"), '\u{1b}');
    assert_contains!(project.stdout("check --color always"), '\u{1b}');
}

#[test]
fn problems_are_printed_in_machine_readable_formats() {
    let project = project_with_a_warning();
    let json: Value = serde_json::from_str(&project.stdout("check -o json")).unwrap();
    assert_eq!(json["problems"][0]["code"], "FK0105");
    assert_eq!(json["problems"][0]["places"][0]["line"], 1);
    let github = project.stdout("check -o github");
    assert!(
        github.starts_with("::warning title=FK0105,file=crypto-config.yaml,line=1::"),
        "{github}"
    );
}

#[test]
fn completions_and_help_cover_commands() {
    let project = Project::empty();
    assert_contains!(project.stdout("completions bash"), "new-network");
    assert_contains!(project.stdout("help render"), "--new-network");
}
