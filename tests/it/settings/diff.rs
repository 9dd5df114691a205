//! Edits each section of the settings at random, and compares the report of `fabkube diff` with the
//! text that `render` prints for both sides. This oracle uses no code of fabkube.

use super::effects::Expectations;
use super::{Mode, Setting, TRIED_FILE, read_data};
use crate::support::Project;
use fabkube_project::test_sampling;
use fastrand::Rng;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The text of each rendered object, by its kind, namespace and name.
type Rendered = BTreeMap<[String; 3], String>;

fn render(project: &Project, values: &Value) -> Option<Rendered> {
    project.write(TRIED_FILE, &format!("{values:#}"));
    let ran = project.fabkube(&format!("render -f {TRIED_FILE}"));
    let objects = ran.stdout.split("\n---\n").map(|text| {
        let mut key = ["kind: ", "  namespace: ", "  name: "].map(|prefix| {
            let value = text.lines().find_map(|line| line.strip_prefix(prefix));
            value.unwrap_or_default().trim_matches('"').to_owned()
        });
        if key[0] == "Job" {
            key[2] = key[2].rsplit_once('-').unwrap().0.into();
        }
        (key, text.trim_start_matches("---\n").trim_end().to_owned())
    });
    (ran.code == 0).then(|| objects.collect())
}

/// The words of a manifest, except for its checksums.
fn without_checksums(text: &str) -> Vec<&str> {
    text.split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| word.len() < 10 || !word.chars().all(|c| c.is_ascii_hexdigit()))
        .chain(text.matches(['{', '[']))
        .collect()
}

/// The pod template of a StatefulSet, with its fields in a fixed order.
fn pod_template(text: &str) -> Value {
    serde_yaml::from_str::<Value>(text).unwrap()["spec"]["template"].take()
}

/// The numbers by which `effects.yaml` and [`patch`] mark their values.
fn markers(text: &str) -> BTreeSet<&str> {
    text.split(|c: char| !c.is_ascii_alphanumeric())
        .map(|word| {
            word.trim_start_matches('x')
                .trim_end_matches(['M', 'i', 'm', 's', 'h'])
        })
        .filter(|word| word.len() == 5 && word.starts_with("31") && word.parse::<u16>().is_ok())
        .collect()
}

/// What the report in `diff` lacks or invents, for the step from `old` to `new`.
fn mistakes(old: &Rendered, new: &Rendered, diff: &Value, text: &str) -> Vec<String> {
    let mut mistakes = Vec::new();
    if (diff["verdict"] == "none") != (old == new) {
        mistakes.push(format!("the verdict is {}", diff["verdict"]));
    }

    for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
        let [kind, namespace, name] = key;
        let has_step = |title: &str| {
            diff["steps"].as_array().unwrap().iter().any(|step| {
                let subject = step["subject"].as_str().unwrap();
                step["title"].as_str().unwrap().ends_with(title)
                    && (subject == name || subject == format!("{namespace}/{name}"))
            })
        };
        let mut expect = |is_right: bool, what: &str| {
            if !is_right {
                mistakes.push(format!("{kind} {name}: {what}"));
            }
        };

        let has_line = has_step(&format!(" {kind}")) && text.contains(name);
        let (Some(old), Some(new)) = (old.get(key), new.get(key)) else {
            expect(has_line, "it comes or goes without a line");
            continue;
        };
        if old == new {
            expect(!has_step(&format!("update {kind}")), "a false alarm");
            continue;
        }
        if without_checksums(old) != without_checksums(new) {
            expect(has_line, "it changes without a line");
        }
        if kind == "StatefulSet" && pod_template(old) != pod_template(new) {
            let is_node = new.contains("# Source: peer/") || new.contains("# Source: orderer/");
            let is_shown = if is_node {
                has_step("restart")
            } else {
                has_line
            };
            expect(is_shown, "it restarts without a line");
        }
        let has_copies = kind == "ConfigMap" && new.contains("component: flow")
            || new.contains("# Source: agent/configmap");
        if kind != "Secret" && !has_copies {
            for marker in markers(new).difference(&markers(old)) {
                expect(text.contains(marker), &format!("{marker} is not shown"));
            }
        }
    }
    mistakes
}

/// A value with the same shape, and without text.
fn emptied(value: &Value) -> Value {
    match value {
        Value::Object(map) => map.iter().map(|(k, v)| (k, emptied(v))).collect(),
        Value::Array(items) => items.iter().map(emptied).collect(),
        Value::String(_) => json!(""),
        other => other.clone(),
    }
}

/// The two sides of an edit of a setting that accepts `value`. `None` leaves the setting out.
fn sides(value: &Value, random: &mut Rng) -> [Option<Value>; 2] {
    let mut sides = match (value, random.u8(..3)) {
        (Value::Array(items), 0) if !items.is_empty() => {
            let second = items[0].to_string().replace("31", "32");
            let second: Value = serde_json::from_str(&second).unwrap();
            [json!([items[0], second]), json!([second, items[0]])].map(Some)
        }
        (Value::Object(_), 0) => [None, Some(emptied(value))],
        _ => [None, Some(value.clone())],
    };
    if random.u8(..4) == 0 {
        sides.reverse();
    }
    sides
}

/// The two sides of an edit of `patches`, for each number.
fn patch(number: usize) -> [Value; 2] {
    let metadata = |fields: Value| json!({"metadata": fields});
    let pod = |fields: Value| json!({"spec": {"template": {"spec": fields}}});
    let aliases = |names: [&str; 2]| {
        pod(json!({"imagePullSecrets": names.map(|name| json!({"name": name}))}))
    };
    let annotation = |value: &str| metadata(json!({"annotations": {"note": value}}));
    let patches = [
        ("Job", annotation("a"), annotation("x31999")),
        (
            "StatefulSet",
            annotation("a"),
            pod(json!({"nodeSelector": {"fabric": ""}})),
        ),
        ("StatefulSet", aliases(["a", "b"]), aliases(["b", "a"])),
        (
            "Job",
            annotation(""),
            pod(json!({"priorityClassName": "x31999"})),
        ),
        ("Role", annotation("a"), annotation("")),
        ("Secret", annotation("a"), annotation("x31999")),
        ("ConfigMap", annotation("a"), annotation("b")),
        (
            "Service",
            annotation("a"),
            json!({"spec": {"sessionAffinityConfig": {}}}),
        ),
    ];
    let (kind, old, new) = patches[number % patches.len()].clone();
    [old, new].map(|patch| json!({"patches": [{"target": {"kind": kind}, "patch": patch}]}))
}

/// Checks the report for one edit. False if `render` refuses a side, or `diff` has no steps.
fn check(deployed: &Project, values: &[Value; 2], place: &str) -> bool {
    let base = Project::copy_of(deployed.path());
    let Some(old) = render(&base, &values[0]) else {
        return false;
    };
    let head = Project::copy_of(base.path());
    let Some(new) = render(&head, &values[1]) else {
        return false;
    };

    let command = format!("diff {} -f {TRIED_FILE}", base.path().display());
    let diff: Value =
        serde_json::from_str(&head.fabkube(&format!("{command} -o json")).stdout).unwrap();
    if diff["verdict"] == "impossible"
        || (diff["verdict"] == "unknown" && diff["steps"] == json!([]))
    {
        return false;
    }
    let text = head.fabkube(&command).stdout;
    let mistakes = mistakes(&old, &new, &diff, &text);
    assert!(
        mistakes.is_empty(),
        "{place}: {} → {}\n{mistakes:#?}\n{text}",
        values[0],
        values[1]
    );
    true
}

#[test]
fn each_edit_of_a_section_has_its_lines() {
    let expectations: Expectations = read_data("effects.yaml");
    let settings = Setting::all();
    let seed = test_sampling::seed();
    let mut random = Rng::with_seed(seed);
    let (mut tried, mut checked) = (0, 0);

    for mode in test_sampling::cases(Mode::all(), 20) {
        let deployed = mode.project_with_stores();
        for section in &mode.sections {
            let trials = expectations.trials(&mode, section, &settings);
            let is_sampled =
                ["commonLabels", "defaults", "peer", "gateway", "jobs"].contains(&&**section);
            if trials.is_empty() || !(is_sampled || test_sampling::is_full()) {
                continue;
            }
            // Some values contradict each other, or cannot reach a running network.
            tried += 1;
            let is_checked = [3, 2, 1].into_iter().any(|count| {
                let mut values = [json!({}), json!({})];
                for trial in random.choose_multiple(&trials, count) {
                    for (values, value) in values.iter_mut().zip(sides(&trial.value, &mut random)) {
                        if let Some(value) = value {
                            trial.setting.set(values, value);
                        }
                    }
                }
                check(&deployed, &values, &format!("seed {seed}, {}", mode.name))
            });
            checked += usize::from(is_checked);
        }
    }
    assert!(checked * 3 > tried * 2, "only {checked} of {tried}");
}

#[test]
fn each_patch_and_each_object_that_comes_or_goes_has_its_lines() {
    let deployed = Mode::all()[0].project_with_stores();
    for number in 0..test_sampling::size(3, 8) {
        assert!(check(&deployed, &patch(number), "a patch"), "{number}");
    }
    let [with_job, without_job] =
        [true, false].map(|is_on| json!({"jobs": {"enabled": is_on}, "cli": {"enabled": is_on}}));
    assert!(check(
        &deployed,
        &[with_job.clone(), without_job.clone()],
        "no Job"
    ));
    assert!(check(&deployed, &[without_job, with_job], "a Job"));
}
