//! The diff of a redacted folder shows every edit, briefly and in words.

use crate::support::{Project, read, root};
use fabkube_channel::DesiredConfig;
use fabkube_crypto::Wallet;
use fabkube_desired::{AgentBundle, ManifestChecksums};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::JoinBy;
use fabkube_pipeline::{Build, BuildMode, BuildOptions};
use fabkube_project::test_sampling;
use fabkube_render::{Manifest, SecretsMode, Templates};
use serde_yaml::Value;

const RENDER: &str = "render --output-dir manifests --secrets redact";

fn committed() -> Project {
    let project = Project::other_sample_with_stores("chaincode");
    project.ok(RENDER);
    project
}

/// The changed lines, after which the folder is brought up to date.
fn diff(project: &Project) -> String {
    let text = project.fabkube(&format!("{RENDER} --check")).stdout;
    assert_lacks!(text, "/dev/null");
    let lines: Vec<_> = text
        .lines()
        .filter(|line| line.starts_with("+ ") || line.starts_with("- "))
        .collect();
    assert!(lines.len() <= 30, "{text}");
    project.ok(RENDER);
    lines.join("\n")
}

#[test]
fn a_small_edit_gives_a_small_diff_in_words() {
    let project = committed();
    project.replace("configtx.yaml", "MAJORITY Admins", "ANY Admins");
    assert_contains!(diff(&project), "/Channel/Application/Admins: ANY Admins");
    project.replace("network.yaml", "OR('Org2MSP.peer')", "OR('Org2MSP.member')");
    assert_contains!(diff(&project), "OR('Org2MSP.member')");
    project.ok("crypto renew --node peer0.org1.example.com");
    let renewed = diff(&project);
    assert_contains!(renewed, "checksum: ");
    assert_lacks!(renewed, "fingerprint");
}

#[test]
fn lines_are_short_and_kubernetes_accepts_no_redacted_file() {
    for (path, bytes) in committed().tree("manifests") {
        let text = String::from_utf8(bytes).unwrap();
        for line in text.lines() {
            assert!(line.chars().count() <= 200, "{}: {line}", path.display());
        }
        let object: Value = serde_yaml::from_str(&text).unwrap();
        let field = if object["kind"] == "Secret" {
            "data"
        } else {
            "binaryData"
        };
        for value in object[field]
            .as_mapping()
            .into_iter()
            .flat_map(|files| files.values())
        {
            assert!(value.as_str().unwrap().contains([':', ' ']), "{text}");
        }
    }
}

#[test]
fn a_redacted_folder_loses_only_its_own_stale_files() {
    let project = Project::sample_with_stores();
    project.ok(RENDER);
    project.write("manifests/fabric/notes.yaml", "kind: Note\n");
    project.replace("crypto-config.yaml", "Count: 2", "Count: 1");
    let file = project.join("manifests/fabric/org1-peer1.statefulset.yaml");
    assert!(file.exists());
    project.ok(RENDER);
    assert!(!file.exists() && project.join("manifests/fabric/notes.yaml").exists());
    project.ok(&format!("{RENDER} --check"));
}

#[test]
fn a_folder_with_other_manifests_is_refused() {
    let project = Project::sample_with_stores();
    project.ok("render --output-dir all/deploy --secrets omit");
    project.write(
        "stage/stage/a.service.yaml",
        "---\n# Source: peer/service.yaml.j2\n",
    );
    for folder in ["all", "all/deploy", "stage"] {
        let command = format!("render --output-dir {folder} --secrets redact");
        assert_contains!(project.refusal(&command), "FK1024");
    }
}

#[test]
fn a_folder_to_deploy_from_has_no_digest_of_the_whole() {
    let project = Project::sample_with_stores();
    let render = "render --output-dir deploy --secrets omit";
    project.ok(render);
    let text = project
        .fabkube(&format!("{render} --check --set peer.logSpec=debug"))
        .stdout;
    assert_contains!(text, "org1-peer0.statefulset.yaml");
    for unchanged in [
        "kustomization.yaml",
        "orderer0.statefulset.yaml",
        "/dev/null",
    ] {
        assert_lacks!(text, unchanged);
    }
}

fn generate(project: &Project) -> Result<Build, Stop> {
    let project = fabkube_project::Project::in_dir(project.path());
    let problems = &mut Problems::new();
    let network = fabkube_pipeline::load_network(&project, problems)?;
    let options = BuildOptions::new(&project, BuildMode::Plan);
    fabkube_pipeline::build_without_deploy_checks(
        options,
        network,
        &Templates::built_in(),
        problems,
    )
}

/// Everything of the files from which a plan can get a step: the objects, and the bundle.
fn input_of_plan(build: &Build) -> Result<String, Stop> {
    let problems = &mut Problems::new();
    let objects = build.manifests_without_jobs(SecretsMode::Include, problems)?;
    let wallets: Vec<_> = build
        .generated
        .material
        .public()
        .orgs
        .iter()
        .map(Wallet::public)
        .collect();
    let mut bundle = build.bundle(&wallets, problems)?;
    // These only say how a step is taken, or what a run may delete.
    bundle.desired.other_namespaces.clear();
    for node in &mut bundle.desired.nodes {
        node.join_by = JoinBy::Snapshot;
    }
    // The rest of a configuration is for trying updates.
    let settings: Vec<_> = std::mem::take(&mut bundle.payload.configs)
        .values()
        .map(DesiredConfig::texts_by_subject)
        .collect();
    let objects: String = objects.iter().map(Manifest::text).collect();
    let bundle = AgentBundle {
        bundle,
        checksums: ManifestChecksums::default(),
        certificates: std::collections::BTreeMap::new(),
        files_checksum: String::new(),
        closed_services: Vec::new(),
    };
    let text = bundle.into_text();
    assert_eq!(AgentBundle::from_text(&text).unwrap().into_text(), text);
    Ok(format!("{objects}{settings:?}{text}"))
}

/// The redacted manifests without and with Jobs.
fn folders(build: Build) -> [String; 2] {
    let problems = &mut Problems::new();
    let without = build
        .manifests_without_jobs(SecretsMode::Redact, problems)
        .unwrap();
    let (_, with) = build.into_manifests(SecretsMode::Redact, problems).unwrap();
    [without, with].map(|manifests| manifests.iter().map(Manifest::text).collect())
}

/// Other values for a field. The first that fabkube accepts is used.
fn replacements(value: &Value) -> Vec<Value> {
    const SWAPS: [(&str, &str); 16] = [
        ("MAJORITY", "ANY"),
        ("ANY", "ALL"),
        ("AND", "OR"),
        (".admin", ".member"),
        (".peer", ".member"),
        (".member", ".admin"),
        ("ordered", "rolling"),
        ("couchdb", "leveldb"),
        ("soft", "hard"),
        ("IfNotPresent", "Always"),
        ("0", "1"),
        ("1", "2"),
        ("2", "3"),
        ("5", "6"),
        ("6", "7"),
        ("9", "8"),
    ];
    let parse = |text| serde_yaml::from_str::<Vec<Value>>(text).unwrap();
    match value {
        Value::Bool(flag) => vec![(!flag).into()],
        Value::Number(number) => vec![(number.as_i64().unwrap_or(1) + 1).into()],
        Value::Mapping(_) => parse("[{a: b}, {cpu: 1}]"),
        Value::Sequence(_) => parse("[[a], [{name: a}], [{key: a}], [{name: a, image: a}]]"),
        _ => {
            let text = value.as_str().unwrap_or_default();
            let swaps = SWAPS.iter().filter(|(old, _)| text.contains(old));
            let others = parse("[other, 3, true, none, info, 3s, a.example.com]");
            swaps
                .map(|(old, new)| text.replacen(old, new, 1).into())
                .chain(others)
                .collect()
        }
    }
}

/// The path of each field that has no parts.
fn fields(value: &Value, path: &[Value], paths: &mut Vec<Vec<Value>>) {
    let parts: Vec<(Value, &Value)> = match value {
        Value::Mapping(map) => map.iter().map(|(key, part)| (key.clone(), part)).collect(),
        Value::Sequence(list) => (0..).map(Value::from).zip(list).collect(),
        _ => Vec::new(),
    };
    if parts.is_empty() {
        paths.push(path.to_vec());
    }
    for (key, part) in parts {
        fields(part, &[path, &[key]].concat(), paths);
    }
}

/// Adds missing maps on the way.
fn field<'a>(value: &'a mut Value, path: &[Value]) -> &'a mut Value {
    path.iter().fold(value, |value, key| match key.as_u64() {
        Some(index) if value.is_sequence() => &mut value[usize::try_from(index).unwrap()],
        _ => &mut value[key],
    })
}

/// Edits every `stride`th setting and field in turn.
fn check_edits(stride: usize) {
    let project = Project::other_sample_with_stores("chaincode");
    let base = generate(&project).unwrap();
    let planned = input_of_plan(&base).unwrap();
    let shown = folders(base);
    let mut hidden = Vec::new();
    for file in [
        "values.yaml",
        "network.yaml",
        "configtx.yaml",
        "crypto-config.yaml",
    ] {
        let text = project.read(file);
        let original: Value = serde_yaml::from_str(&text).unwrap();
        let mut reference = original.clone();
        if file == "values.yaml" {
            reference = serde_yaml::from_str(&read(&root().join(file))).unwrap();
        }
        let mut paths = Vec::new();
        fields(&reference, &[], &mut paths);

        let mut accepted = 0;
        let mut effective = 0;
        for path in paths.iter().step_by(stride) {
            let edited = replacements(field(&mut reference, path))
                .into_iter()
                .find_map(|value| {
                    let mut edited = original.clone();
                    *field(&mut edited, path) = value;
                    project.write(file, &serde_yaml::to_string(&edited).unwrap());
                    let generated = generate(&project).ok()?;
                    Some((input_of_plan(&generated).ok()?, generated))
                });
            let Some((input, generated)) = edited else {
                continue;
            };
            accepted += 1;
            if input != planned {
                effective += 1;
                let [without, with] = folders(generated);
                if without == shown[0] || with == shown[1] {
                    hidden.push(format!("{file}: {path:?}"));
                }
            }
        }
        eprintln!(
            "{file}: {} fields, {accepted} accepted edits, {effective} with effect",
            paths.len()
        );
        assert!(effective > 0 || paths.len() < 10 * stride, "{file}");
        project.write(file, &text);
    }
    assert_eq!(hidden, [""; 0]);
}

#[test]
fn a_sample_of_edits_that_change_the_plan_change_the_folder() {
    check_edits(test_sampling::size(97, 23));
}

#[test]
#[ignore = "takes minutes"]
fn every_edit_that_changes_the_plan_changes_the_folder() {
    check_edits(1);
}

#[test]
fn reviewers_see_that_peers_join_from_snapshots() {
    let project = Project::sample_with_stores();
    let render = "render --frozen --secrets redact";
    let edited = project.stdout(&format!("{render} --set peer.joinBy=snapshot"));
    assert_ne!(project.stdout(render), edited);
}
