//! `fabkube diff`.

mod base;
mod edits;
mod openings;
mod refusals;
mod renewal;
mod reports;
mod shared;
mod verdicts;
mod warnings;

use crate::support::{Project, Ran};
use serde_json::Value;

/// A rendered project, and a copy of it that stands for the running network.
struct Pair {
    base: Project,
    head: Project,
}

impl Pair {
    fn of(base: Project) -> Self {
        Self {
            head: Project::copy_of(base.path()),
            base,
        }
    }

    fn sample() -> Self {
        Self::of(Project::sample_with_stores())
    }

    fn diff(&self, options: &str) -> Ran {
        let base = self.base.path().display();
        self.head.fabkube(&format!("diff {base} {options}"))
    }

    #[track_caller]
    fn json(&self) -> Value {
        let ran = self.diff("-o json");
        serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{ran:?}"))
    }
}

/// The subjects of the steps with this title in the JSON of a diff.
fn subjects<'a>(diff: &'a Value, title: &str) -> Vec<&'a str> {
    let steps = diff["steps"].as_array().unwrap();
    steps
        .iter()
        .filter(|step| step["title"] == title)
        .map(|step| step["subject"].as_str().unwrap())
        .collect()
}

#[test]
fn a_clone_without_keys_gets_the_steps_and_a_verdict_and_stays_unchanged() {
    let pair = Pair::sample();
    pair.head
        .replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 1s");
    pair.head.append(
        "values.yaml",
        "  org2.example.com: {peer: {logSpec: debug}}\n",
    );
    for project in [&pair.base, &pair.head] {
        project.remove_private_keys("crypto-config");
    }
    let before = [pair.base.state(), pair.head.state()];

    let base = pair.base.path().display().to_string();
    let text = pair.diff("").ok().stdout.replace(&base, "BASE");
    let markdown = pair.diff("-o markdown").ok().stdout.replace(&base, "BASE");
    insta::assert_snapshot!(text);
    assert_eq!(
        markdown,
        format!("### fabkube diff: pipe\n\n```diff\n{text}```\n")
    );
    assert_eq!(
        subjects(&pair.json(), "restart"),
        ["org2-peer0", "org2-peer1"]
    );
    assert_eq!([pair.base.state(), pair.head.state()], before);
}

#[test]
fn the_exit_code_follows_the_verdict_and_accept() {
    let accepted = [
        "--accept pipe",
        "--accept apply",
        "--accept destructive",
        "",
    ];
    for (verdict, file, old, new, codes) in [
        (
            "none",
            "values.yaml",
            "# Settings",
            "# The settings",
            [0, 0, 0, 0],
        ),
        ("pipe", "values.yaml", "250m", "300m", [0, 0, 0, 0]),
        (
            "apply",
            "values.yaml",
            "orgs:",
            "peer: {storage: {size: 99Gi}}\norgs:",
            [1, 0, 0, 0],
        ),
        (
            "destructive",
            "crypto-config.yaml",
            "Count: 2",
            "Count: 1",
            [1, 1, 0, 0],
        ),
        (
            "impossible",
            "values.yaml",
            "orgs:",
            "peer: {storage: {className: fast}}\norgs:",
            [1; 4],
        ),
        (
            "impossible",
            "values.yaml",
            "orgs:",
            "peeer: {}\norgs:",
            [1; 4],
        ),
    ] {
        let pair = Pair::sample();
        pair.head.replace(file, old, new);
        assert_eq!(pair.json()["verdict"], verdict);
        assert_eq!(
            accepted.map(|option| pair.diff(option).code),
            codes,
            "{verdict}"
        );
    }
}

#[test]
fn every_sample_equals_itself() {
    for name in [
        "bft",
        "chaincode",
        "docker",
        "k8s",
        "kafka",
        "namespaces",
        "production",
        "solo",
        "parties/harbor",
        "parties/mill",
    ] {
        let project = Project::other_sample_with_stores(name);
        assert_contains!(project.stdout("diff ."), "nothing needs to be deployed");
    }
}

#[test]
fn a_doubt_never_gives_the_pipe() {
    let edited = || {
        let pair = Pair::sample();
        pair.head.replace("values.yaml", "250m", "300m");
        pair
    };
    let assert_unknown = |pair: &Pair, cause: &str| {
        let ran = pair.diff("--accept destructive");
        assert_eq!(ran.code, 2, "{ran:?}");
        assert_contains!(ran.stdout.lines().last().unwrap(), cause);
    };

    let pair = edited();
    pair.base.append("values.yaml", "peeer: {}\n");
    assert_unknown(&pair, "`peeer`");

    let pair = edited();
    pair.base.remove("fabkube.lock");
    assert_unknown(&pair, "BASE lacks `fabkube.lock`");

    let pair = Pair {
        base: Project::empty(),
        ..edited()
    };
    assert_unknown(&pair, "BASE is not a project");

    let pair = edited();
    pair.head.ok("templates eject job/_nodes.sh");
    pair.diff("--accept pipe").ok();
    pair.head.append("templates/job/_nodes.sh", "true\n");
    assert_unknown(&pair, "`job/_nodes.sh`");

    let pair = edited();
    let patch = "[{op: replace, path: /spec/template/spec/containers/0/command, value: ['true']}]";
    pair.head.append(
        "values.yaml",
        &format!("patches: [{{target: {{kind: Job}}, patch: \"{patch}\"}}]\n"),
    );
    assert_unknown(&pair, "a command from your patches");

    let pair = edited();
    pair.base.append("values.yaml", "kubeContext: one\n");
    pair.head.append("values.yaml", "kubeContext: two\n");
    assert_unknown(&pair, "another cluster");

    let pair = edited();
    pair.head
        .append("values.yaml", "peer: {image: {tag: 2.2.15}}\n");
    assert_unknown(&pair, "2.2.15");

    let pair = edited();
    pair.base.remove("network.yaml");
    assert_unknown(&pair, "network.yaml");

    let pair = edited();
    pair.head
        .write(".fabkube-version", &pair.head.stdout("version"));
    // Pinning the version for the first time does not count as an upgrade.
    pair.diff("--accept pipe").ok();
    pair.base.write(".fabkube-version", "60c87f4c0\n");
    assert_unknown(&pair, "another `.fabkube-version`");
    pair.head.write(".fabkube-version", "v9.0.0");
    assert_unknown(&pair, "needs fabkube `v9.0.0`");
    // An upgrade does not hide an impossible edit.
    pair.head
        .append("values.yaml", "peer: {storage: {size: 1Mi}}\n");
    pair.diff("").wrong();
}

#[test]
fn each_environment_gets_a_verdict_and_the_worst_counts() {
    let pair = Pair::sample();
    // The running network becomes `staging`, and `prod` is new.
    pair.head.write("environments/staging/values.yaml", "");
    pair.head.write(
        "environments/prod/values.yaml",
        "namespaces: {name: fabric-prod}",
    );
    for name in ["crypto-config", "channel-artifacts", "fabkube.lock"] {
        let moved = pair.head.join("environments/staging").join(name);
        std::fs::rename(pair.head.join(name), moved).unwrap();
    }
    let verdicts = |pair: &Pair| -> Vec<String> {
        let diff = pair.json();
        let networks = diff["networks"].as_array().unwrap().iter();
        networks
            .chain([&diff])
            .map(|network| {
                format!("{} {}", network["environment"], network["verdict"]).replace('"', "")
            })
            .collect()
    };
    assert_eq!(verdicts(&pair), ["prod pipe", "staging none", "null pipe"]);

    pair.head.ok("render -e prod");
    let pair = Pair::of(pair.head);
    pair.head.write(
        "environments/staging/values.yaml",
        "peer: {storage: {size: 99Gi}}",
    );
    assert_eq!(
        verdicts(&pair),
        ["prod none", "staging apply", "null apply"]
    );
    pair.diff("-e prod --accept pipe").ok();
    assert_contains!(
        pair.diff("--accept pipe").wrong().stdout,
        "\nstaging: this change needs"
    );

    // Only the new files of `prod` have the namespace of `staging`.
    pair.head.write("environments/prod/values.yaml", "");
    assert_eq!(
        verdicts(&pair),
        ["prod impossible", "staging impossible", "null impossible"]
    );

    pair.head.remove("environments/prod");
    assert_eq!(
        verdicts(&pair),
        ["staging apply", "prod destructive", "null destructive"]
    );
}

#[test]
fn a_suggested_command_selects_the_environment_of_its_problem() {
    let project = Project::sample();
    for name in ["prod", "staging"] {
        let values = format!("namespaces: {{name: fabric-{name}}}");
        project.write(&format!("environments/{name}/values.yaml"), &values);
        project.ok(&format!("render -e {name}"));
    }
    let pair = Pair::of(project);
    pair.head.write(
        "environments/staging/values.yaml",
        "namespaces: {name: fabric-moved}",
    );

    assert_contains!(pair.diff("").wrong().stdout, " -e staging");
    assert_contains!(
        pair.json()["problems"][0]["help"].to_string(),
        " -e staging"
    );
}

#[test]
fn a_file_in_the_project_is_compared_and_other_options_apply_to_both_sides() {
    let pair = Pair::of(Project::sample_with_stores().with_values("peer: {logSpec: info}"));
    pair.head.write("own.yaml", "peer: {logSpec: debug}");
    assert_contains!(pair.diff("-f own.yaml").ok().stdout, "~ restart");

    let outside = Project::empty().with_values("peer: {logSpec: debug}");
    let options = format!(
        "-f {} --set orderer.logSpec=debug",
        outside.join("own.yaml").display()
    );
    assert_contains!(pair.diff(&options).ok().stdout, "nothing needs");
}

#[test]
fn the_text_of_a_pull_request_cannot_end_the_block_of_markdown() {
    let pair = Pair::sample();
    pair.head.append("values.yaml", "\"x\\n```\\n# <b>\": 1\n");
    let markdown = pair.diff("-o markdown").wrong().stdout;
    assert_count!(markdown, "```", 2);
    assert!(markdown.ends_with("\n```\n"), "{markdown}");
}

#[test]
fn objects_that_apply_does_not_delete_are_named() {
    const FILE: &str = "templates/network/route.yaml";
    let base = Project::sample_with_stores();
    base.write(
        FILE,
        "{apiVersion: example.com/v1, kind: Route, metadata: {name: open}}",
    );
    base.ok("render");
    let pair = Pair::of(base);
    pair.head
        .append("values.yaml", "namespaces: {create: false}\n");
    assert_contains!(pair.diff("--accept pipe").ok().stdout, "`--prune`");

    pair.head.remove(FILE);
    pair.head.ok("render");
    assert_contains!(
        pair.diff("--accept pipe").wrong().stdout,
        "the Route `open`"
    );
}

#[test]
fn a_new_environment_in_place_of_another_is_unknown() {
    let base = Project::sample();
    base.write("environments/prod/values.yaml", "");
    base.ok("render");
    let pair = Pair::of(base);
    pair.head.remove("environments/prod");
    pair.head.write("environments/production/values.yaml", "");
    pair.head.ok("render");
    let ran = pair.diff("-e production");
    assert!(
        ran.code == 2 && ran.stdout.contains("may replace"),
        "{ran:?}"
    );
}
