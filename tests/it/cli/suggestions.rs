//! Commands that messages suggest get the options with which the user has selected the network.

use crate::support::{Project, files, has_extension, root};
use std::collections::BTreeSet;

/// Commands that need no options, or that a sentence only names.
const ALWAYS_LITERAL: &[&str] = &[
    "fabkube --help",
    "fabkube explain",
    "fabkube init",
    "fabkube templates list",
    "fabkube values",
    "kubectl apply`",
    "kubectl config",
];

/// The other commands that may be plain text, with the end of the path of their file.
const LITERAL: &[(&str, &str)] = &[
    // Other people run these, in their own projects.
    ("cli/import.rs", "fabkube export`"),
    ("cli/live/apply/proposals.rs", "fabkube apply --proposal"),
    ("cli/live/apply/proposals.rs", "fabkube channel sign"),
    ("deploy/src/proposals.rs", "fabkube apply`"),
    ("world_state/disagreement.rs", "fabkube status`"),
    ("status/partners.rs", "fabkube chaincode approvals"),
    ("consortium/src/first_blocks.rs", "fabkube export"),
    ("consortium/src/party_file.rs", "fabkube export"),
    ("consortium/src/organization.rs", "fabkube export`"),
    // These are in files, in manifests or in the Job's log, which no option may change.
    ("cli/live/agent.rs", ""),
    ("inspect/summary/update.rs", "fabkube plan --proposal"),
    ("output/directory.rs", "fabkube plan`"),
    ("pipeline/src/assemble/jobs/document.rs", ""),
    ("render/src/ejected.rs", "fabkube check`"),
    ("cli/pipeline/files.rs", "fabkube ci`"),
    ("sealed/list.rs", "fabkube crypto seal`"),
    ("status/activity.rs", "fabkube apply`"),
    // These are in the report of `diff`, which covers all environments, and goes into pull requests.
    ("cli/live/diff/mod.rs", "fabkube destroy`"),
    ("cli/live/diff/report.rs", "fabkube apply`"),
    ("forecast/mod.rs", "fabkube apply`"),
    ("forecast/pipe.rs", "fabkube chaincode build`"),
    // These follow a change to the project's folder.
    ("cli/init.rs", "fabkube chaincode invoke"),
    ("cli/init.rs", "fabkube ui`"),
    // These describe a command; they do not suggest running it.
    ("bench/src/limit.rs", "fabkube bench`"),
    ("cli/live/user.rs", "fabkube apply` would"),
    ("cli/crypto/seal.rs", "fabkube ci`, or have seen"),
    ("project/src/pivt.rs", ""),
    ("consortium/src/external_access.rs", "kubectl get services"),
    ("endpoints/external_nodes.rs", "fabkube import` prints"),
    ("status/serving.rs", "kubectl apply --prune`"),
    ("ui/server.rs", "fabkube ui`"),
];

/// A file of the program without its comments and tests, on one line.
struct Source {
    path: String,
    code: String,
}

fn sources() -> Vec<Source> {
    let mut sources = Vec::new();
    for dir in ["src", "crates"] {
        for (path, bytes) in files(&root().join(dir)) {
            let path = path.to_string_lossy().into_owned();
            if !has_extension(&path, "rs") || path.contains("test") || path.contains("simulation") {
                continue;
            }
            let text = String::from_utf8(bytes).unwrap();
            let code = text
                .split("mod tests {")
                .next()
                .unwrap()
                .lines()
                .map(str::trim)
                .filter(|line| !line.starts_with("//"))
                .map(|line| line.trim_end_matches('\\'))
                .collect();
            sources.push(Source { path, code });
        }
    }
    sources
}

#[test]
fn no_message_has_a_command_as_plain_text() {
    let mut wrong = Vec::new();
    let mut unused: BTreeSet<_> = LITERAL.iter().collect();
    for Source { path, code } in sources() {
        for (at, _) in code.match_indices('`') {
            let rest = &code[at + 1..];
            if !rest.starts_with("fabkube ") && !rest.starts_with("kubectl ")
                || ALWAYS_LITERAL.iter().any(|start| rest.starts_with(start))
            {
                continue;
            }
            let exception = LITERAL
                .iter()
                .find(|(file, start)| path.ends_with(file) && rest.starts_with(start));
            match exception {
                Some(exception) => drop(unused.remove(exception)),
                None => wrong.push(format!("{path}: {rest:.40}")),
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "write these with `advice!` and `command`, so that they get the user's options: {wrong:#?}"
    );
    assert!(unused.is_empty(), "needless exceptions: {unused:#?}");
}

#[test]
fn exactly_the_commands_that_know_a_context_get_one() {
    let project = Project::empty();
    let code: String = sources().into_iter().map(|source| source.code).collect();
    let code = code.replace("(format!(", "(");
    for (call, has_context) in [("command::fabkube(\"", false), ("on_cluster(\"", true)] {
        let names: BTreeSet<_> = code.split(call).skip(1).map(subcommand).collect();
        assert!(names.len() > 10);
        for name in names {
            let help = project.stdout(format!("{name} --help").trim());
            assert_eq!(help.contains("--context <"), has_context, "{call}{name}");
        }
    }
}

/// The words at the start of a literal that name a command, such as `crypto renew`.
fn subcommand(literal: &str) -> String {
    let words = literal.split('"').next().unwrap().split(' ');
    words
        .take_while(|word| word.chars().all(|c| c.is_ascii_lowercase()))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn a_remedy_has_the_options_that_select_the_project() {
    let project = Project::sample();
    project.write("environments/a/values.yaml", "");
    project.write("environments/b/values.yaml", "");
    let command = ["crypto", "verify", "-C", "..", "-e", "b", "-n", "c"];
    let said = project.run_in("environments", &command).wrong().stderr;
    assert_contains!(said, "`fabkube crypto generate -C .. -e b -n c`");
}

#[test]
fn a_name_that_looks_like_a_command_is_not_rewritten() {
    let project = Project::sample();
    project.write("environments/a/values.yaml", "fabkube apply: 1\n");
    assert_contains!(project.refusal("render -e a"), "key `fabkube apply`");
}

#[test]
fn a_remedy_leaves_out_passwords() {
    let project = Project::sample();
    let said = project.refusal("crypto verify --set ca.initialPassword=hunter2");
    assert_contains!(said, "`fabkube crypto generate --set ...`");
}

#[test]
fn a_remedy_has_the_context_before_any_connection() {
    let project = Project::sample();
    project.ok("render");
    let said = project.refusal("plan --context staging -n other");
    assert_contains!(said, "destroy --delete-volumes -n fabric --context staging");
}
