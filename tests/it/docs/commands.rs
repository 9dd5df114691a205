//! Follows README.md and the pages of docs/ without a cluster.
//!
//! Offline commands really run, and must print what the page shows. For a live command, which needs
//! a cluster, these tests only show that fabkube accepts its arguments and the project. External
//! programs do nothing. `tests/e2e` follows the README and the three guides on a cluster, and
//! `tests/e2e/pages` most other pages with live commands.
//!
//! An `output` block shows what the `sh` block before it prints. Only these tests read it.

use super::page::{self, Action, Terminal};
use crate::support::{Project, copy_tree, program, read, root};

/// Defines one test for each page. It starts in a rendered project with a copy of `samples`.
macro_rules! pages {
    ($($group:ident { $($name:ident $file:literal)* })*) => {
        $(mod $group {
            $(#[test]
            fn $name() {
                super::follow_in_sample($file);
            })*
        })*

        /// Each page, with the name of its group.
        const PAGES: &[(&str, &str)] = &[$($(($file, stringify!($group)),)*)*];
    };
}

pages! {
    offline_commands_work {
        access "docs/guides/access.md"
        backup "docs/guides/backup.md"
        certificates "docs/guides/certificates.md"
        chaincode "docs/guides/chaincode.md"
        channels "docs/guides/channels.md"
        clients "docs/guides/clients.md"
        environments "docs/guides/environments.md"
        exposure "docs/guides/exposure.md"
        fabric_ca "docs/guides/fabric-ca.md"
        gitops "docs/guides/gitops.md"
        keys "docs/guides/keys.md"
        leak "docs/guides/leak.md"
        manifests "docs/concepts/manifests.md"
        migrate "docs/guides/migrate.md"
        monitoring "docs/guides/monitoring.md"
        operator "docs/guides/operator.md"
        orderers "docs/guides/orderers.md"
        own_ca "docs/guides/own-ca.md"
        parties "docs/guides/parties.md"
        peers "docs/guides/peers.md"
        production "docs/guides/production.md"
        reviews "docs/guides/reviews.md"
        scheduling "docs/guides/scheduling.md"
        sealing "docs/guides/sealing.md"
        security "docs/guides/security.md"
        settings "docs/guides/settings.md"
        teardown "docs/guides/teardown.md"
        templates "docs/guides/templates.md"
        troubleshoot "docs/guides/troubleshoot.md"
        upgrade "docs/guides/upgrade.md"
    }
    live_commands_have_valid_arguments {
        apply "docs/guides/apply.md"
        damage "docs/guides/damage.md"
        ledger "docs/guides/ledger.md"
    }
}

/// These pages continue in one project.
const GUIDES: &[&str] = &[
    "docs/getting-started/tutorial.md",
    "docs/getting-started/changes.md",
    "docs/getting-started/ci.md",
];

/// Generated pages. Their commands are not run.
const GENERATED: &[&str] = &[
    "docs/reference/cli.md",
    "docs/reference/problems.md",
    "docs/reference/values.md",
];

/// External programs that the pages use.
const OUTSIDE: &[&str] = &[
    "age",
    "argo",
    "cargo",
    "curl",
    "docker",
    "fabric-ca-client",
    "go",
    "helm",
    "kind",
    "kubectl",
    "nc",
    "osnadmin",
    "peer",
    "sops",
    "vault",
];

/// Commands that need a running network.
const LIVE: &[&str] = &[
    "fabkube plan",
    "fabkube apply",
    "fabkube destroy",
    "fabkube backup create",
    "fabkube backup list",
    "fabkube backup verify",
    "fabkube backup restore",
    "fabkube repair",
    "fabkube status",
    "fabkube history",
    "fabkube logs",
    "fabkube connect",
    "fabkube chaincode build",
    "fabkube chaincode invoke",
    "fabkube chaincode query",
    "fabkube chaincode events",
    "fabkube chaincode approvals",
    "fabkube ledger",
    "fabkube ui",
    "fabkube bench",
    "fabkube channel fetch",
];

/// Runs a live command, which checks its arguments and the project before it looks for a cluster.
const CHECK_ARGUMENTS: &str = r#"said=$("$@" 2>&1)
[[ $said = *'no cluster is configured'* ]] || { echo "$said" >&2; exit 1; }"#;

/// Copies a key pair of the fixtures to the last argument, so that the tests need no OpenSSH.
const SSH_KEYGEN: &str = r#"file=${!#}; who=ci; [[ $file = */me* ]] && who=owner
cp "$FIXTURES/age/$who.txt" "$file" && cp "$FIXTURES/age/$who.pub" "$file.pub""#;

/// Lets `git commit` copy the project to a folder `HEAD`, which `fabkube diff` takes without git.
const GIT: &str = r#"[[ $1 = commit ]] || exit 0
cp -R . "$SCRATCH/commit" && ln -s "$SCRATCH/commit" HEAD"#;

#[test]
fn offline_commands_of_the_guides_work_in_one_project() {
    let project = Project::empty();
    let mut terminal = offline_terminal(&project);
    for guide in GUIDES {
        follow(&mut terminal, guide);
    }
    // A debug build does not know the commit that `.fabkube-version` should have.
    terminal
        .run("fabkube check --deny-warnings --allow FK1251")
        .unwrap();
}

#[test]
fn the_readme_works_in_a_fresh_clone_and_shows_the_diff_of_its_edit() {
    let clone = Project::empty();
    copy_tree(&root().join("samples"), &clone.join("samples"));
    let mut terminal = offline_terminal(&clone);
    follow(&mut terminal, "README.md");
    assert!(
        !terminal.dir.starts_with(clone.path()),
        "readers cannot commit a network in the clone"
    );

    let diff = terminal
        .run("fabkube render --output-dir manifests --secrets redact --check")
        .unwrap_err();
    let readme = read(&root().join("README.md"));
    let (_, rest) = readme.split_once("```diff\n").unwrap();
    assert_contains!(diff, rest.split_once("```").unwrap().0);
}

#[test]
fn a_live_command_fails_with_invalid_arguments() {
    let project = Project::sample_with_stores();
    let mut terminal = offline_terminal(&project);
    let mut run = |script: &str| terminal.run(&without_cluster(script));
    run("fabkube status --wait").unwrap();
    run("fabkube status --wiat").unwrap_err();
    run("fabkube plan -e unknown").unwrap_err();
}

#[test]
fn each_page_is_listed_by_what_its_test_shows() {
    for name in super::links::pages() {
        let name = name.as_str();
        if GENERATED.contains(&name) || GUIDES.contains(&name) {
            continue;
        }
        let listed = PAGES.iter().find(|(file, _)| *file == name);
        assert_eq!(
            listed.map(|(_, group)| *group),
            group_of(name),
            "the group of {name} in `pages!`"
        );
    }
}

/// The group that a page belongs in. A page that does not call fabkube has nothing to test.
fn group_of(file: &str) -> Option<&'static str> {
    let (mut total, mut live) = (0, 0);
    for step in page::steps(&root().join(file)) {
        if let Action::Run { script, .. } = step.action {
            total += script.matches("fabkube ").count();
            live += LIVE
                .iter()
                .flat_map(|command| script.matches(*command))
                .count();
        }
    }
    match total {
        0 => None,
        _ if total == live => Some("live_commands_have_valid_arguments"),
        _ => Some("offline_commands_work"),
    }
}

fn follow_in_sample(file: &str) {
    let project = Project::sample_with_stores();
    copy_tree(&root().join("samples"), &project.join("samples"));
    follow(&mut offline_terminal(&project), file);
}

fn offline_terminal(project: &Project) -> Terminal {
    let mut terminal = Terminal::new(project.path(), program());
    for name in OUTSIDE {
        terminal.stand_in(name, "cat > /dev/null");
    }
    terminal.stand_in("git", GIT);
    terminal.stand_in("ssh-keygen", SSH_KEYGEN);
    terminal.stand_in("check-arguments", CHECK_ARGUMENTS);
    // Otherwise, fabkube would use the developer's cluster, or the one that it runs in.
    terminal
        .run("export KUBECONFIG=none KUBERNETES_SERVICE_PORT=")
        .unwrap();
    if let Some((variable, time)) = project.clock() {
        terminal.run(&format!("export {variable}={time}")).unwrap();
    }
    let fixtures = root().join("tests/fixtures");
    terminal
        .run(&format!("export FIXTURES='{}'", fixtures.display()))
        .unwrap();
    terminal
}

fn follow(terminal: &mut Terminal, file: &str) {
    let text = read(&root().join(file));
    for mut step in page::steps(&root().join(file)) {
        if let Action::Run { shown, .. } = &mut step.action
            && shown.is_none()
        {
            *shown = output_after(&text, &step.place);
        }
        if let Action::Run { script, shown } = &mut step.action
            && LIVE.iter().any(|command| script.contains(*command))
        {
            *script = without_cluster(script);
            *shown = None;
        }
        let printed = terminal.follow(&step);
        if let Action::Run {
            script,
            shown: Some(shown),
        } = &step.action
            && !OUTSIDE.iter().any(|name| calls(script, name))
        {
            assert!(
                is_like(&printed, shown),
                "{}: `{script}` prints\n{printed}\nbut the page says\n{shown}",
                step.place
            );
        }
    }
}

/// The content of the block after the one at `place`, if it is an `output` block.
fn output_after(page: &str, place: &str) -> Option<String> {
    let line = place.rsplit(':').next().unwrap().parse().unwrap();
    let rest: Vec<&str> = page.lines().skip(line).collect();
    let rest = rest.join("\n");

    // The parts are the commands, the prose after them, and the next block.
    let next_block = rest.split("```").nth(2)?;
    Some(without_indentation(next_block.strip_prefix("output\n")?))
}

/// Removes the indentation of a block in a list, which its last line has before the fence.
fn without_indentation(block: &str) -> String {
    let indent = block.rsplit('\n').next().unwrap_or_default();
    let lines: Vec<&str> = block
        .lines()
        .map(|line| line.strip_prefix(indent).unwrap_or(line))
        .collect();
    lines.join("\n")
}

/// Replaces each live command with a check of its arguments.
fn without_cluster(script: &str) -> String {
    LIVE.iter().fold(script.to_owned(), |script, command| {
        script.replace(*command, &format!("check-arguments {command}"))
    })
}

/// Whether the script contains the name as a whole word.
fn calls(script: &str, name: &str) -> bool {
    script
        .split(|c: char| !(c.is_ascii_alphanumeric() || "-_./".contains(c)))
        .any(|word| word == name)
}

/// Whether the text matches the output shown on a page, where `…` matches anything.
fn is_like(text: &str, shown: &str) -> bool {
    let mut rest = text.trim_end();
    let mut parts = shown
        .trim_end()
        .split('…')
        .map(|part| part.trim_matches('\n'));
    let Some(after) = parts.next().and_then(|first| rest.strip_prefix(first)) else {
        return false;
    };
    rest = after;
    let mut last = None;
    for part in parts {
        let Some(at) = rest.find(part) else {
            return false;
        };
        rest = &rest[at + part.len()..];
        last = Some(part);
    }
    rest.is_empty() || last.is_some_and(|part| part.is_empty() || text.trim_end().ends_with(part))
}
