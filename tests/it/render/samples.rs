//! Golden tests: every sample is rendered with `--frozen`, using test-only keys from a fixture.

use crate::support::{Project, Ran, blessing, compare_with_file, files, has_extension, root};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_desired::digest;
use fabkube_fs::key_detection::contains_private_key;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

#[test]
fn main_sample_matches_golden_files() {
    renders_as(&Project::sample_with_stores(), "samples");
}

#[test]
fn namespaces_sample_matches_golden_files() {
    renders_as(
        &Project::other_sample_with_stores("namespaces"),
        "namespaces",
    );
}

#[test]
fn production_sample_matches_golden_files() {
    renders_as(
        &Project::other_sample_with_stores("production"),
        "production",
    );
}

#[test]
fn bft_sample_matches_golden_files() {
    renders_as(&Project::other_sample_with_stores("bft"), "bft");
}

#[test]
fn solo_sample_matches_golden_files() {
    renders_as(&Project::other_sample_with_stores("solo"), "solo");
}

#[test]
fn kafka_sample_matches_golden_files() {
    renders_as(&Project::other_sample_with_stores("kafka"), "kafka");
}

#[test]
fn chaincode_sample_matches_golden_files() {
    renders_as(&Project::other_sample_with_stores("chaincode"), "chaincode");
}

#[test]
fn k8s_sample_matches_golden_files() {
    renders_as(&Project::other_sample_with_stores("k8s"), "k8s");
}

#[test]
fn docker_sample_matches_golden_files() {
    renders_as(&Project::other_sample_with_stores("docker"), "docker");
}

/// In `parties`, one company joined another's channel; in `founders`, three created one together.
/// Each party renders only its own nodes.
#[test]
fn party_samples_match_golden_files() {
    for party in [
        "parties/harbor",
        "parties/mill",
        "founders/harbor",
        "founders/mill",
        "founders/quay",
    ] {
        renders_as(&Project::other_sample_with_stores(party), party);
    }
}

#[test]
#[ignore = "needs FABKUBE_PROGRAM, built with `--no-default-features`"]
fn generator_says_how_to_get_other_commands() {
    for command in [
        "apply --yes",
        "ledger tx 1",
        "backup list",
        "chaincode query assets Read",
        "channel fetch config",
    ] {
        let arguments: Vec<_> = command.split(' ').collect();
        let stderr = Project::empty().run(&arguments).stderr;
        assert!(stderr.contains("cargo install"), "{command}: {stderr}");
    }
}

/// Renders a project and compares each file with its golden file. Only the main sample is complete.
fn renders_as(project: &Project, golden: &str) {
    let is_complete = golden == "samples";
    if !is_complete {
        mask_scripts(project);
    }
    project.ok("render --frozen --output-dir out");
    // It only lists the other files.
    project.remove("out/kustomization.yaml");
    let keys = project.tree("crypto-config");
    let golden = root().join("tests/golden").join(golden);
    if blessing() && golden.exists() {
        std::fs::remove_dir_all(&golden).unwrap();
    }
    let expected = files(&golden);
    let mut actual = project.tree("out");
    // These would hide themselves and the golden Secrets from git.
    actual.retain(|path, _| !path.ends_with(".gitignore"));
    for (path, bytes) in &actual {
        let mut text = String::from_utf8(bytes.clone()).unwrap();
        if !is_complete && path.to_str().unwrap().ends_with(".secret.yaml") {
            text = mask_private_values(&text, &keys);
        }
        compare_with_file(&golden.join(path), &text);
    }
    if !blessing() {
        let left: Vec<&Path> = expected
            .keys()
            .filter(|path| !actual.contains_key(*path))
            .map(PathBuf::as_path)
            .collect();
        assert!(
            left.is_empty(),
            "golden files that are no longer rendered: {left:?}"
        );
    }
}

/// Replaces each script that the main sample shows with a placeholder. Their digests are in many
/// names and checksums, which then stay the same when a script changes.
fn mask_scripts(project: &Project) {
    for path in files(&root().join("templates")).into_keys() {
        let name = path.to_str().unwrap();
        let is_script = has_extension(name, "sh") || has_extension(name, "jq");
        let in_main_sample = ["_run.sh", "job/", "orderer/", "peer/"];
        if is_script && in_main_sample.iter().any(|start| name.starts_with(start)) {
            project.write(&format!("templates/{name}"), &format!("masked {name}\n"));
        }
    }
}

/// Replaces each private key in a Secret with the name of its file in `keys`, and other private values
/// with their digests. So a wrong value still changes the text.
fn mask_private_values(secret: &str, keys: &BTreeMap<PathBuf, Vec<u8>>) -> String {
    let manifest: serde_json::Value = serde_yaml::from_str(secret).unwrap();
    let mut masked = secret.to_owned();
    for (name, encoded) in manifest["data"].as_object().into_iter().flatten() {
        let encoded = encoded.as_str().unwrap();
        let value = BASE64_STANDARD.decode(encoded).unwrap();
        if contains_private_key(&value) || name == "password" {
            let file = keys.iter().find(|(_, key)| **key == value);
            let origin =
                file.map_or_else(|| digest(&value), |(path, _)| path.display().to_string());
            masked = masked.replace(encoded, &format!("masked {origin}"));
        } else if let Some((before, rest)) = String::from_utf8_lossy(&value).split_once(" pass: ") {
            // The configuration of a Fabric CA contains the password of its administrator.
            let (password, after) = rest.split_once('\n').unwrap();
            let config = format!(
                "{before} pass: masked {}\n{after}",
                digest(password.as_bytes())
            );
            masked = masked.replace(encoded, &BASE64_STANDARD.encode(config));
        }
    }
    masked
}

/// Without this, the tests would use the machine's clock unnoticed until their certificates expire.
#[test]
fn tests_can_set_the_time() {
    let project = Project::sample_with_stores();
    let render_at = |time: &str| {
        let mut render = project.command();
        render.arg("render").env("FABKUBE_TEST_TIME", time);
        Ran::new(render.output().unwrap()).stderr
    };
    assert_contains!(render_at("0"), "is not valid before 2026-11-20");
    assert_contains!(render_at("4000000000"), "expired on 2036-11-17");
    assert_contains!(render_at("today"), "invalid `FABKUBE_TEST_TIME`");
}

#[test]
fn second_render_is_identical_and_writes_nothing() {
    let project = Project::sample();
    let first = project.ok("render");
    let before = (project.tree("."), project.state());
    assert_eq!(first.stdout, project.stdout("render"));
    assert_eq!(before, (project.tree("."), project.state()));
    assert_eq!(project.stdout("render --frozen"), first.stdout);
}
