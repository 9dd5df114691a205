//! The verdict `pipe` must agree with the rules that the Job runs in jq, in each kind of network.

use super::Pair;
use super::edits::{EDITS, Edit, running};
use crate::import::control::Admission;
use crate::render::drafts::Files;
use crate::support::cluster::Cluster;
use crate::support::{Project, root, stdout_of};
use fabkube_project::test_sampling;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::process::Command;

/// The rules of `check_record`, for the documents of the Jobs before and after an edit.
const JOB_ACCEPTS: &str = r#"include "_record";
    all(.after | to_entries[] | .key as $namespace | .value as $document | $document.channels[] | .name as $name
        | (first($input[0].before[$namespace].channels[]? | select(.name == $name) | finished({})) // first_record) as $record
        | [$document.obstacle // empty, newer_keys($record), removed_collections($record), refused_edits($record)];
      . == [""])"#;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Drafts,
    Pinned,
    Bft,
    Kafka,
    NamespacePerOrg,
    Image,
    Operator,
    OperatorPerOrg,
}

impl Kind {
    fn files(self) -> Files {
        let mut files = running();
        if self == Self::Bft {
            files.fabric = "3.1";
            files.consensus = "BFT";
            files.orderers = vec![0, 1, 2, 3, 4];
        }
        if matches!(self, Self::NamespacePerOrg | Self::OperatorPerOrg) {
            files.values["namespaces"]["mode"] = "per-org".into();
            files.values["namespaces"]["create"] = true.into();
        }
        if self.runs_fabkube() {
            files.values["fabkube"]["image"] = json!({"repository": "fabkube", "tag": "dev"});
            files.values["operator"]["enabled"] = (self != Self::Image).into();
        }
        files
    }

    fn runs_fabkube(self) -> bool {
        matches!(self, Self::Image | Self::Operator | Self::OperatorPerOrg)
    }

    fn write(self, files: &Files, project: &Project) {
        files.write(project.path(), "net");
        if self == Self::Kafka {
            order_by_kafka(project);
        }
    }

    fn deploy(self) -> Project {
        let project = Project::empty();
        self.write(&self.files(), &project);
        project.ok(match self {
            Self::Drafts => "render",
            _ => "render --secrets omit",
        });
        project
    }
}

/// Moves the orderers of all profiles into a system channel with Kafka.
fn order_by_kafka(project: &Project) {
    let read = |file| serde_yaml::from_str::<Value>(&project.read(file)).unwrap();
    let mut configtx = read("configtx.yaml");
    let mut system = configtx["Profiles"]["trade"].clone();
    let orgs = system["Application"].take()["Organizations"].take();
    system["Consortiums"]["All"]["Organizations"] = orgs;
    system["Orderer"]["OrdererType"] = "kafka".into();
    system["Orderer"]["EtcdRaft"].take();
    system["Orderer"]["Kafka"]["Brokers"] = json!(["kafka-0.kafka-headless:9092"]);
    for profile in configtx["Profiles"].as_object_mut().unwrap().values_mut() {
        profile["Orderer"].take();
        profile["Consortium"] = "All".into();
    }
    configtx["Profiles"]["System"] = system;
    project.write("configtx.yaml", &configtx.to_string());

    let mut network = read("network.yaml");
    network["network"]["genesisProfile"] = "System".into();
    project.write("network.yaml", &network.to_string());
}

/// Renders a project, and returns the document of each Job by its namespace; `None` if `render`
/// refuses.
fn job_documents(project: &Project) -> Option<Value> {
    let ran = project.fabkube("render -s ConfigMap/*-job-document*");
    if ran.code != 0 {
        return None;
    }
    // A long document has several parts, which are rendered in their order.
    let mut texts = BTreeMap::<String, String>::new();
    for map in Cluster::read(&ran.stdout).objects {
        let namespace = map["metadata"]["namespace"].as_str().unwrap();
        let parts = map["data"].as_object().unwrap().values();
        let text = texts.entry(namespace.to_owned()).or_default();
        text.extend(parts.map(|part| part.as_str().unwrap()));
    }
    let parse = |text: String| serde_json::from_str::<Value>(&text).unwrap();
    let documents = texts.into_iter().map(|(name, text)| (name, parse(text)));
    Some(documents.collect())
}

/// Whether the Jobs' own rules let the pipe go on after an edit. `before` has their documents in BASE.
fn job_accepts(pair: &Pair, before: &Value) -> bool {
    let Some(after) = job_documents(&pair.head) else {
        return false;
    };
    let scratch = Project::empty();
    let input = json!({"before": before, "after": after});
    scratch.write("input", &input.to_string());
    let mut jq = Command::new("jq");
    jq.arg("-L")
        .arg(root().join("templates/job"))
        .args(["--slurpfile", "input", "input", JOB_ACCEPTS, "input"])
        .current_dir(scratch.path());
    stdout_of(&mut jq) == "true\n"
}

/// Makes edits in a copy of `base`, and renders it, as before a commit.
fn edited(kind: Kind, base: &Project, edits: &[&Edit]) -> Pair {
    let pair = Pair::of(Project::copy_of(base.path()));
    let mut files = kind.files();
    for edit in edits.iter().filter(|edit| !edit.command.is_empty()) {
        pair.head.ok(edit.command);
    }
    for edit in edits {
        (edit.change)(&mut files);
    }
    kind.write(&files, &pair.head);
    pair.head.fabkube("render --allow FK1122");
    pair
}

/// Describes how a diff disagrees with the Job's rules, if it does.
fn disagreement(is_accepted: bool, diff: &Value, is_judged_by_record: bool) -> Option<String> {
    let is_for_pipe = diff["verdict"] == "pipe" || diff["verdict"] == "none";
    let agrees = is_for_pipe == is_accepted || (is_accepted && !is_judged_by_record);
    (!agrees || diff["verdict"] == "unknown").then(|| {
        format!(
            "jq says {is_accepted}, but {}: {}",
            diff["verdict"], diff["reason"]
        )
    })
}

fn assert_expected_verdicts(kind: Kind) {
    let base = kind.deploy();
    let mut mistakes = Vec::new();
    // Each kind takes another sample.
    let offset = test_sampling::size(kind as usize % 3, 0);
    for edit in test_sampling::cases(&EDITS[1 + offset..], 8) {
        let diff = edited(kind, &base, &[edit]).json();
        let expected = if kind.runs_fabkube() {
            edit.with_image
        } else {
            edit.with_scripts
        };
        if diff["verdict"] != expected {
            mistakes.push(format!(
                "{}: {}: {}",
                edit.name, diff["verdict"], diff["reason"]
            ));
        }
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

fn assert_agrees_with_jq(kind: Kind) {
    let base = kind.deploy();
    let before = job_documents(&base).unwrap();
    let mut cases: Vec<_> = test_sampling::cases(EDITS, 6)
        .into_iter()
        .map(|edit| vec![edit])
        .collect();
    for seed in test_sampling::seeds(test_sampling::size(2, 12)) {
        let mut random = fastrand::Rng::with_seed(seed * 8 + kind as u64);
        cases.push(random.choose_multiple(EDITS, 2));
    }

    let mut mistakes = Vec::new();
    for edits in cases {
        let pair = edited(kind, &base, &edits);
        let is_judged_by_record = edits.iter().all(|edit| edit.is_judged_by_record);
        if let Some(mistake) = disagreement(
            job_accepts(&pair, &before),
            &pair.json(),
            is_judged_by_record,
        ) {
            let names: Vec<_> = edits.iter().map(|edit| edit.name).collect();
            mistakes.push(format!("{names:?}: {mistake}"));
        }
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

macro_rules! tests {
    ($check:ident $(#[$attribute:meta])? {}) => {};
    ($check:ident $(#[$attribute:meta])? { $name:ident $kind:ident $($rest:tt)* }) => {
        #[test]
        $(#[$attribute])?
        fn $name() {
            $check(Kind::$kind);
        }
        tests!($check $(#[$attribute])? { $($rest)* });
    };
}

tests!(assert_expected_verdicts {
    each_edit_of_drafts_has_its_verdict Drafts
    each_edit_of_pinned_blocks_has_its_verdict Pinned
    each_edit_has_its_verdict_with_the_image Image
    each_edit_has_its_verdict_with_the_operator Operator
    each_edit_has_its_verdict_with_an_operator_per_org OperatorPerOrg
});

tests!(assert_agrees_with_jq #[ignore = "needs jq"] {
    drafts_agree_with_jq Drafts
    pinned_blocks_agree_with_jq Pinned
    bft_agrees_with_jq Bft
    kafka_agrees_with_jq Kafka
    a_namespace_per_org_agrees_with_jq NamespacePerOrg
});

#[test]
#[ignore = "needs jq"]
fn a_followed_channel_agrees_with_jq() {
    let base = Admission::new().follower();
    let chaincode =
        "chaincodes: [{name: assets, version: '1.0', image: 'assets:1.0', sequence: 1}]";
    base.write(
        "network.yaml",
        &format!("network: {{channels: [trade], {chaincode}}}"),
    );
    base.write(
        "values.yaml",
        &format!("{}\n#end", base.read("values.yaml")),
    );
    base.ok("render");
    let before = job_documents(&base).unwrap();

    for (file, old, new, verdict) in [
        ("values.yaml", "#end", "", "none"),
        ("values.yaml", "#end", "commonLabels: {team: a}", "pipe"),
        ("network.yaml", "assets:1.0", "assets:2.0", "pipe"),
        (
            "network.yaml",
            "'1.0', image: 'assets:1.0', sequence: 1",
            "'2.0', image: 'assets:2.0', sequence: 2",
            "apply",
        ),
        (
            "configtx.yaml",
            "'MillMSP.client'",
            "'MillMSP.member'",
            "apply",
        ),
        (
            "network.yaml",
            "}]",
            "}, {name: new, version: '1', image: 'new:1', sequence: 1}]",
            "apply",
        ),
    ] {
        let pair = Pair::of(Project::copy_of(base.path()));
        pair.head.replace(file, old, new);
        let diff = pair.json();
        // The record accepts a new chaincode, but the Job fails later if no member commits it.
        let is_judged_by_record = !new.contains("name: new");
        let is_accepted = job_accepts(&pair, &before);
        assert_eq!(
            disagreement(is_accepted, &diff, is_judged_by_record),
            None,
            "{new}"
        );
        assert_eq!(diff["verdict"], verdict, "{new}: {diff:#}");
    }
}

#[test]
fn without_a_job_the_pipe_changes_only_objects() {
    let mut files = running();
    files.values["jobs"]["enabled"] = false.into();
    let base = Project::empty();
    files.write(base.path(), "net");
    base.ok("render");
    for (key, value, verdict) in [("image", "assets:2.0", "pipe"), ("version", "1.1", "apply")] {
        let pair = Pair::of(Project::copy_of(base.path()));
        let mut files = files.clone();
        files.chaincode[key] = value.into();
        files.write(pair.head.path(), "net");
        assert_eq!(pair.json()["verdict"], verdict);
    }
}

#[test]
fn an_orderer_that_was_not_rendered_is_unknown_until_it_is() {
    let pair = Pair::of(Kind::Pinned.deploy());
    let mut files = running();
    files.orderers.push(3);
    files.write(pair.head.path(), "net");
    let ran = pair.diff("");
    assert_eq!(ran.code, 2, "{ran:?}");
    assert_contains!(ran.stdout, "fabkube render");

    pair.head.ok("render");
    let last_line = "this change needs `fabkube apply`, because the Job cannot add a consenter\n";
    assert!(pair.diff("").ok().stdout.ends_with(last_line));
}

#[test]
fn the_running_policy_decides_who_must_sign() {
    let kind = Kind::NamespacePerOrg;
    let pair = Pair::of(kind.deploy());
    let mut files = kind.files();
    files.signature_policies = vec![("Admins", "'Org1MSP.admin'")];
    kind.write(&files, &pair.head);
    assert_contains!(
        pair.diff("--accept pipe").wrong().stdout,
        "no namespace has all the keys"
    );
}
