//! Runs every command in README.md and docs/, and checks that it prints what the page shows.
//!
//! Each page starts in a rendered project that contains a copy of `samples`. In a `console` block,
//! a line starting with `$ ` is a command, a line starting with `> ` continues it, and the rest is
//! its output; `…` matches anything. Every line of an `sh` block is a command. A block such as
//! `yaml values.yaml` is written to that file. A command must fail if and only if its output has a
//! line that starts with `error`.
//!
//! External programs are replaced by stubs that do nothing. Only the ignored test
//! `readme_and_tutorial_run_on_a_cluster` uses a cluster, and the real programs on the PATH.

use crate::support::{Project, copy_tree, has_extension, read, root, write_program};
use std::path::Path;
use std::process::{Command, Stdio};

/// Defines one test for each handwritten page.
macro_rules! pages {
    ($($name:ident $file:literal)*) => {
        $(#[test]
        fn $name() {
            run_page($file, Target::Stubs);
        })*

        const PAGES: &[&str] = &[$($file),*];
    };
}

pages! {
    readme "README.md"
    addresses "docs/addresses.md"
    apply "docs/apply.md"
    architecture "docs/architecture.md"
    backup "docs/backup.md"
    chaincode "docs/chaincode.md"
    channels "docs/channels.md"
    ci "docs/ci.md"
    clients "docs/clients.md"
    damage "docs/damage.md"
    deploy "docs/deploy.md"
    exposure "docs/exposure.md"
    fabric_ca "docs/fabric-ca.md"
    guides "docs/README.md"
    growth "docs/growth.md"
    keys "docs/keys.md"
    leak "docs/leak.md"
    ledger "docs/ledger.md"
    machines "docs/machines.md"
    monitoring "docs/monitoring.md"
    environments "docs/environments.md"
    namespaces "docs/namespaces.md"
    operator "docs/operator.md"
    ordering "docs/ordering.md"
    parties "docs/parties.md"
    performance "docs/performance.md"
    pivt "docs/pivt.md"
    production "docs/production.md"
    reconciler "docs/reconciler.md"
    sealing "docs/sealing.md"
    security "docs/security.md"
    settings "docs/settings.md"
    takeover "docs/takeover.md"
    teardown "docs/teardown.md"
    templates "docs/templates.md"
    test_network "docs/test-network.md"
    troubleshoot "docs/troubleshoot.md"
    tutorial "docs/tutorial.md"
    upgrade "docs/upgrade.md"
    versions "docs/versions.md"
}

/// Generated pages. Their commands are not run.
const GENERATED: &[&str] = &[
    "docs/SUMMARY.md",
    "docs/cli.md",
    "docs/problems.md",
    "docs/values.md",
];

#[test]
fn every_page_is_listed() {
    for entry in std::fs::read_dir(root().join("docs")).unwrap() {
        let name = format!("docs/{}", entry.unwrap().file_name().to_str().unwrap());
        let is_known = PAGES.contains(&name.as_str()) || GENERATED.contains(&name.as_str());
        assert!(
            is_known || !has_extension(&name, "md"),
            "add {name} to pages.rs"
        );
    }
}

/// These pages start from scratch, while guides assume a running network. They delete their
/// namespaces and kind's default cluster.
#[test]
#[ignore = "needs KUBECONFIG"]
fn readme_and_tutorial_run_on_a_cluster() {
    assert!(
        std::env::var_os("KUBECONFIG").is_some_and(|paths| !paths.is_empty()),
        "KUBECONFIG is not set: see CONTRIBUTING.md"
    );
    run_page("README.md", Target::Cluster);
    run_page("docs/tutorial.md", Target::Cluster);
}

/// What the commands of a page run against.
#[derive(Clone, Copy, PartialEq)]
enum Target {
    Stubs,
    Cluster,
}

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
    "fabkube backup restore",
    "fabkube repair",
    "fabkube status",
    "fabkube logs",
    "fabkube connect",
    "fabkube chaincode build",
    "fabkube chaincode invoke",
    "fabkube chaincode query",
    "fabkube chaincode events",
    "fabkube ledger",
    "fabkube ui",
    "fabkube bench",
    "fabkube channel fetch",
];

const NO_CLUSTER: &str = "no cluster is configured";

/// A command on a page, or a file that the reader is asked to write.
struct Step {
    line: usize,
    script: String,
    /// The output shown on the page.
    output: Option<String>,
}

fn run_page(file: &str, target: Target) {
    let page = read(&root().join(file));
    let steps = steps(&page);
    let project = Project::sample_with_stores();
    copy_tree(&root().join("samples"), &project.join("samples"));
    let outside = tempfile::tempdir().unwrap();
    let stand_ins = write_stand_ins(outside.path(), target);

    let mut script = String::from("set -eo pipefail\n");
    if target == Target::Stubs {
        // Without KUBECONFIG, fabkube would use `~/.kube/config`, or the cluster that it runs in.
        script += "export KUBECONFIG=none KUBERNETES_SERVICE_PORT=\n";
    }
    // Live commands check their arguments and the project before they look for a cluster.
    script += &format!(
        "offline() {{ said=$(\"$@\" 2>&1) || true; echo \"$said\"; [[ $said = *'{NO_CLUSTER}'* \
         ]]; }}\n"
    );
    for (i, step) in steps.iter().enumerate() {
        let out = outside.path().join(format!("{i}.out"));
        let is_refused = step.output.as_deref().is_some_and(shows_an_error);
        let mut text = step.script.clone();
        if target == Target::Stubs {
            for command in LIVE {
                text = text.replace(command, &format!("offline {command}"));
            }
        }
        let redirected = format!("{{\n{text}\n}} > {} 2>&1", out.display());
        if is_refused && text == step.script {
            script += &format!("if {redirected}; then exit 99; fi\n");
        } else {
            script += &format!("{redirected}\n");
        }
    }
    let path = format!(
        "{}:{}:{}",
        outside.path().display(),
        Path::new(env!("CARGO_BIN_EXE_fabkube"))
            .parent()
            .unwrap()
            .display(),
        std::env::var("PATH").unwrap()
    );
    let ended = Command::new("bash")
        .args(["-c", &script])
        .current_dir(project.path())
        .env("PATH", path)
        .env("FIXTURES", root().join("tests/fixtures"))
        .stdin(Stdio::null())
        .output()
        .unwrap();
    for (i, step) in steps.iter().enumerate() {
        let place = format!("{file}:{}: `{}`", step.line, step.script);
        let printed = outside.path().join(format!("{i}.out"));
        assert!(printed.exists(), "{place} did not run: {ended:?}");
        let printed = read(&printed);
        let is_last = !outside.path().join(format!("{}.out", i + 1)).exists();
        assert!(
            !is_last || ended.status.success(),
            "{place} failed:\n{printed}"
        );
        let has_stand_in =
            stand_ins.iter().any(|name| calls(&step.script, name)) || printed.contains(NO_CLUSTER);
        if !has_stand_in && let Some(shown) = &step.output {
            assert!(
                is_like(&printed, shown),
                "{place} prints\n{printed}\nbut the page says\n{shown}"
            );
        }
    }
}

/// Writes a stub for each program that should not really run, and returns their names.
fn write_stand_ins(dir: &Path, target: Target) -> Vec<&'static str> {
    let is_installed = |name: &str| {
        std::env::split_paths(&std::env::var_os("PATH").unwrap()).any(|dir| dir.join(name).exists())
    };
    let mut written = Vec::new();
    for name in OUTSIDE
        .iter()
        // `cargo test` would start this test again.
        .filter(|name| **name == "cargo" || target == Target::Stubs || !is_installed(name))
    {
        write_program(&dir.join(name), "#!/bin/sh\ncat > /dev/null\n");
        written.push(*name);
    }
    written
}

/// Whether the script contains the name as a whole word.
fn calls(script: &str, name: &str) -> bool {
    script
        .split(|c: char| !(c.is_ascii_alphanumeric() || "-_./".contains(c)))
        .any(|word| word == name)
}

fn shows_an_error(output: &str) -> bool {
    output.lines().any(|line| line.starts_with("error"))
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

/// The steps of a page, in order.
fn steps(page: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    let mut lines = page.lines().enumerate();
    while let Some((at, line)) = lines.next() {
        let Some(info) = line.trim_start().strip_prefix("```") else {
            continue;
        };
        let indent = line.len() - line.trim_start().len();
        let block: Vec<&str> = lines
            .by_ref()
            .map(|(_, line)| line.get(indent..).unwrap_or_default())
            .take_while(|line| !line.starts_with("```"))
            .collect();
        match info.split_once(' ').unwrap_or((info, "")) {
            ("sh", _) => steps.push(Step {
                line: at + 2,
                script: block.join("\n"),
                output: None,
            }),
            ("console", _) => steps.extend(console(at + 2, &block)),
            (_, "") => {}
            (_, file) => steps.push(Step {
                line: at + 1,
                script: format!(
                    "mkdir -p \"$(dirname {file})\"\ncat > {file} <<'END OF FILE'\n{}\nEND OF FILE",
                    block.join("\n")
                ),
                output: None,
            }),
        }
    }
    steps
}

/// The commands of a terminal session, each with its output.
fn console(first_line: usize, block: &[&str]) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for (i, line) in block.iter().enumerate() {
        if let Some(command) = line.strip_prefix("$ ") {
            steps.push(Step {
                line: first_line + i,
                script: command.to_owned(),
                output: Some(String::new()),
            });
        } else if let Some(step) = steps.last_mut() {
            let output = step.output.get_or_insert_default();
            match line.strip_prefix("> ") {
                Some(more) if output.is_empty() => step.script += &format!("\n{more}"),
                _ => *output += &format!("{line}\n"),
            }
        }
    }
    steps
}
