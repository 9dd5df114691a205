//! The command line: exit codes, output streams, and the files each command writes. `diagnostics`
//! covers invalid input.

use crate::support::{Project, Ran, read, root};
use indoc::indoc;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Stdio;

type Tree = std::collections::BTreeMap<PathBuf, Vec<u8>>;

/// The files that differ between two trees or exist in only one.
fn changed(before: &Tree, after: &Tree) -> BTreeSet<String> {
    before
        .keys()
        .chain(after.keys())
        .filter(|path| before.get(*path) != after.get(*path))
        .map(|path| path.display().to_string())
        .collect()
}

fn next(ran: &Ran) -> Option<&str> {
    ran.stderr
        .lines()
        .find_map(|line| line.strip_prefix("next: "))
}

#[test]
fn usage_errors_exit_with_2_and_point_to_help() {
    let project = Project::sample();
    for args in [
        &["rendr"][..],
        &["render", "--frozn"],
        &["render", "--secrets", "all"],
        &["render", "--check"],
        &[],
    ] {
        let ran = project.run(args);
        assert_eq!(ran.code, 2, "{args:?}: {}", ran.stderr);
        assert!(
            ran.stdout.is_empty() && ran.stderr.contains("Usage") || ran.stderr.contains("--help"),
            "{args:?}: {}",
            ran.stderr
        );
    }
    assert_eq!(project.tree(".").len(), 4);
}

#[test]
fn unwritable_folder_exits_with_2_and_names_the_path() {
    let project = Project::sample();
    project.write("channel-artifacts", "a file where a folder belongs");
    let ran = project.fabkube("render");
    assert_eq!(ran.code, 2, "{}", ran.stderr);
    assert!(
        ran.stdout.is_empty() && ran.stderr.contains("channel-artifacts"),
        "{}",
        ran.stderr
    );
}

#[test]
fn global_options_work_before_or_after_the_command() {
    let project = Project::empty();
    for (path, bytes) in Project::sample().tree(".") {
        project.write(
            &format!("sub/{}", path.display()),
            std::str::from_utf8(&bytes).unwrap(),
        );
    }
    let before = project.stdout("-C sub -n trade --fabric-version 2.5.9 show");
    let after = project.stdout("show -C sub --namespace trade --fabric-version 2.5.9");
    assert_eq!(before, after);
    assert_contains!(before, "namespace trade");
    assert_contains!(before, "Fabric 2.5.9");
    let ran = project.fabkube(
        "--crypto-config sub/crypto-config.yaml --configtx sub/configtx.yaml \
         --network sub/network.yaml -f sub/values.yaml show -n trade --fabric-version 2.5.9",
    );
    assert_eq!(ran.ok().stdout, before);
}

#[test]
fn a_closed_pipe_does_not_change_the_exit_code() {
    let project = Project::sample_with_stores();
    for (args, code) in [
        ("render --frozen", 0),
        ("values", 0),
        ("check", 0),
        ("check --set peer.unknown=1", 1),
        ("render --check --output-dir manifests --secrets redact", 1),
        ("crypto list --expiring 9000d", 1),
    ] {
        let mut child = project
            .command()
            .args(args.split(' '))
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        drop(child.stdout.take());
        let output = child.wait_with_output().unwrap();
        assert_eq!(
            output.status.code(),
            Some(code),
            "{args:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
}

#[test]
fn manifests_go_to_stdout_and_messages_to_stderr() {
    let project = Project::sample();
    let ran = project.ok("render");
    for document in ran.stdout.split("\n---\n") {
        let value: serde_yaml::Value = serde_yaml::from_str(document).unwrap();
        assert!(value["kind"].is_string() && value["metadata"]["name"].is_string());
    }
    assert_contains!(ran.stderr, "generated channel-artifacts/mychannel.block\n");
    assert!(
        next(&ran).is_some_and(|next| next.contains("fabkube.lock")),
        "{}",
        ran.stderr
    );
}

#[test]
fn render_points_to_apply_only_without_jobs() {
    let project = Project::sample();
    assert_lacks!(project.stderr("render"), "fabkube apply");
    assert_eq!(project.stderr("render"), "");

    let without =
        |option: &str| project.stderr(&format!("render --set jobs.enabled=false {option}"));
    assert_contains!(without(""), "restarts need `fabkube apply ");
    assert_eq!(without("--quiet"), "");
    assert_eq!(without("--secrets only"), "");
}

#[test]
fn render_check_compares_the_output_folder() {
    let project = Project::sample_with_stores();
    project.ok("render");
    let check = || project.fabkube("render --output-dir out --check");
    let before = project.tree(".");
    let ran = check().wrong();
    assert_contains!(ran.stderr, "files differ in `out`");
    assert_eq!(
        project.tree("."),
        before,
        "`--check` must not write anything"
    );

    let ran = project.ok("render --output-dir out");
    assert!(
        next(&ran).is_some_and(|next| next.contains("kubectl apply -k out")),
        "{}",
        ran.stderr
    );
    assert_eq!(
        (ran.stdout.as_str(), check().ok().stdout.as_str()),
        ("", "")
    );

    project.replace("values.yaml", "cpu: 250m", "cpu: 300m");
    let ran = check().wrong();
    assert_contains!(
        ran.stdout,
        "--- out/fabric/org1-peer0.statefulset.yaml\n\
             +++ out/fabric/org1-peer0.statefulset.yaml\n"
    );
    assert_contains!(
        ran.stdout,
        "\n-              cpu: 250m\n+              cpu: 300m\n"
    );
    // Two peers, the Job, and the ConfigMap with its name and its list of nodes.
    assert_contains!(ran.stderr, "4 files differ");
    project.ok("render --output-dir out");

    project.replace(
        "out/fabric/org1-peer0-tls.secret.yaml",
        "tls.key: ",
        "tls.key: eA==",
    );
    let ran = check().wrong();
    assert_contains!(ran.stdout, "org1-peer0-tls.secret.yaml");
    assert_lacks!(ran.stdout, "tls.key");
    project.ok("render --output-dir out");

    project.write("out/fabric/mine.yaml", "a: user's own\n");
    assert_eq!(
        check().ok().stdout,
        "",
        "files that fabkube did not render must be ignored"
    );
    project.write(
        "out/fabric/old.secret.yaml",
        indoc! {"
            ---
            # Source: peer/own.yaml.j2
            apiVersion: v1
            kind: Secret
            metadata: {name: old}
            data: {key: c2VjcmV0}
        "},
    );
    let ran = check().wrong();
    assert_contains!(ran.stdout, "old.secret.yaml");
    assert_lacks!(ran.stdout, "c2VjcmV0");
    project.ok("render --output-dir out");
    assert!(!project.join("out/fabric/old.secret.yaml").exists());
    check().ok();
}

#[test]
fn a_redacted_folder_is_checked_without_keys() {
    let project = Project::sample_with_stores();
    project.ok("render --secrets redact --output-dir out");
    project.remove_private_keys("crypto-config");
    project.ok("render --secrets redact --output-dir out --check");
    project.replace(
        "out/fabric/org1-peer0-tls.secret.yaml",
        "tls.key: ",
        "tls.key: eA==",
    );
    let ran = project
        .fabkube("render --secrets redact --output-dir out --check")
        .wrong();
    assert!(
        ran.stdout.contains("\n-  tls.key: eA==") && ran.stdout.contains("\n+  tls.key: "),
        "the diff must show redacted values"
    );
    for args in [&["check"][..], &["show"], &["show", "-o", "yaml"]] {
        project.run(args).ok();
    }
}

#[test]
fn render_prints_only_selected_objects() {
    let project = Project::sample_with_stores();
    let shown = |args: &[&str]| -> Vec<String> {
        let stream = project
            .run(&[&["render", "--frozen"], args].concat())
            .ok()
            .stdout;
        let objects = crate::render::values::parsed(&stream);
        objects.into_iter().map(|(name, _)| name).collect()
    };
    assert_eq!(
        shown(&["-s", "StatefulSet/org1-*"]),
        ["StatefulSet/org1-peer0", "StatefulSet/org1-peer1"]
    );
    let gateways = [
        "Namespace/fabric",
        "Service/orderer-orderer-svc",
        "Service/org1-peer-gateway-svc",
        "Service/org2-peer-gateway-svc",
    ];
    assert_eq!(
        shown(&["-s", "org/service.yaml.j2", "-s", "Namespace/*"]),
        gateways
    );
    assert_eq!(
        shown(&["--secrets", "only", "-s", "*/org2-peer0*"]).len(),
        3
    );
}

#[test]
fn only_the_missing_peer_key_pair_is_regenerated() {
    let project = Project::sample_with_stores();
    project.ok("render");
    project.write("crypto-config/.gitignore", "# The user's own rules.\n");
    let before = project.tree(".");
    let tls = "crypto-config/peerOrganizations/org2.example.com/peers/peer1.org2.example.com/tls";
    project.remove(&format!("{tls}/server.crt"));
    project.remove(&format!("{tls}/server.key"));
    let ran = project.ok("render");
    assert_eq!(
        changed(&before, &project.tree(".")),
        [format!("{tls}/server.crt"), format!("{tls}/server.key")].into()
    );
    assert_eq!(
        ran.stderr
            .lines()
            .filter(|line| line.starts_with("generated "))
            .count(),
        1,
        "{}",
        ran.stderr
    );
    assert_contains!(ran.stderr, "peer1.org2.example.com");
    project.ok("render --frozen");
}

#[test]
fn lock_file_without_its_keys_requires_new_network() {
    let project = Project::sample_with_stores();
    let old = project.read("fabkube.lock");
    project.remove("crypto-config");
    project.remove("channel-artifacts");
    for args in [
        &["render"][..],
        &["crypto", "generate"],
        &["render", "--secrets", "redact"],
    ] {
        let ran = project.run(args).wrong();
        assert!(
            ran.stderr.contains("was not found"),
            "{args:?}: {}",
            ran.stderr
        );
    }
    assert_eq!(project.tree(".").len(), 5, "nothing must be generated");
    project.ok("render --new-network");
    let new = project.read("fabkube.lock");
    let fingerprints = |text: &str| {
        text.lines()
            .flat_map(str::split_whitespace)
            .filter(|word| word.starts_with("sha256:"))
            .map(str::to_owned)
            .collect::<BTreeSet<_>>()
    };
    assert!(fingerprints(&new).is_disjoint(&fingerprints(&old)), "{new}");
    assert_eq!(fingerprints(&new).len(), fingerprints(&old).len());
    project.ok("render --frozen");
}

#[test]
fn keys_can_be_generated_before_blocks() {
    let project = Project::sample();
    let ran = project.ok("crypto generate");
    assert!(
        ran.stdout.is_empty() && ran.stderr.contains("is complete"),
        "{}",
        ran.stderr
    );
    assert!(project.tree("channel-artifacts").is_empty());
    let keys = project.tree("crypto-config");
    let again = project.ok("crypto generate");
    assert_lacks!(again.stderr, "generated crypto-config");
    let ran = project.ok("render");
    assert!(
        ran.stderr
            .starts_with("generated channel-artifacts/mychannel.block\n"),
        "{}",
        ran.stderr
    );
    assert_eq!(project.tree("crypto-config"), keys);
}

#[test]
fn genesis_keeps_replaces_or_exports_a_block() {
    let project = Project::sample();
    let addresses = |file: &str| -> BTreeSet<String> {
        crate::support::block::addresses_in(&project, file)
            .into_iter()
            .collect()
    };
    project.ok("channel genesis");
    let stored = project.tree("channel-artifacts");
    assert!(
        addresses("channel-artifacts/mychannel.block")
            .contains("org1-peer0.fabric.svc.cluster.local:7051")
    );
    project.ok("channel genesis");
    assert_eq!(project.tree("channel-artifacts"), stored);

    project.ok("channel genesis --replace");
    let replaced = project.tree("channel-artifacts");
    let (kept, old) = replaced
        .iter()
        .find(|(path, _)| path.components().count() > 1)
        .unwrap();
    assert_eq!(Some(old), stored.get(Path::new("mychannel.block")));
    assert_ne!(
        replaced.get(Path::new("mychannel.block")),
        stored.get(Path::new("mychannel.block"))
    );
    assert_eq!(
        addresses(&format!("channel-artifacts/{}", kept.display())),
        addresses("channel-artifacts/mychannel.block")
    );
    // fabkube.lock records the new block.
    project.ok("render --frozen");

    project.ok("channel genesis --profile TwoOrgs --channel other --as-written -o other.block");
    let written = addresses("other.block");
    assert!(
        written.contains("orderer2.example.com:7050")
            && written.contains("peer0.org2.example.com:7051"),
        "{written:?}"
    );
    assert!(
        written.iter().all(|address| !address.contains("svc")),
        "{written:?}"
    );
    project.ok("render --frozen");
}

#[test]
fn show_prints_network_and_template_context_without_secrets() {
    let project = Project::sample();
    let before = project.tree(".");
    let tree = project.stdout("show");
    assert_contains!(
        tree,
        "\n  org1-peer0  peer0.org1.example.com  org1-peer0.fabric.svc.cluster.local:7051  ["
    );
    let yaml: serde_json::Value = serde_yaml::from_str(&project.stdout("show -o yaml")).unwrap();
    let json: serde_json::Value = serde_json::from_str(&project.stdout("show -o json")).unwrap();
    assert_eq!(yaml, json);
    assert_eq!(json["peer"]["org1-peer0"]["peer"]["name"], "org1-peer0");
    assert_eq!(
        json["peer"]["org1-peer0"]["identity"]["tls"]["data"]["tls.key"],
        "<secret>"
    );
    assert_eq!(project.tree("."), before, "`show` must not write anything");
}

#[test]
fn check_reports_warnings_and_writes_nothing() {
    let project = Project::sample();
    let before = project.tree(".");
    assert!(project.stdout("check").starts_with("no problem"));
    project.replace("configtx.yaml", "BatchTimeout: 2s", "BatchTimeout: 2");
    assert_contains!(project.stdout("check"), "warning[FK0260]");
    project.replace("configtx.yaml", "BatchTimeout: 2", "BatchTimeout: 2s");
    assert_eq!(project.tree("."), before);
}

#[test]
fn values_and_version_are_printed() {
    let project = Project::empty();
    assert_eq!(project.stdout("values"), read(&root().join("values.yaml")));

    // A build passes for the name that it prints, unless it has warned that it has none.
    let version = project.ok("version");
    let sample = Project::sample_with_stores();
    sample.write(".fabkube-version", &version.stdout);
    let is_accepted = !sample.stdout("check").contains("FK125");
    assert_eq!(is_accepted, version.stderr.is_empty(), "{version:?}");
}

#[test]
fn ejected_templates_match_built_in_ones_until_edited() {
    let project = Project::sample_with_stores();
    let list = project.stdout("templates list");
    assert!(
        list.lines()
            .any(|line| line.starts_with("peer/statefulset.yaml.j2") && line.contains("one peer")),
        "{list}"
    );
    project.ok("templates eject --output-dir own");
    assert_eq!(project.tree("own").len(), list.lines().count());
    assert_eq!(
        project
            .fabkube("templates eject peer/* --output-dir own")
            .wrong()
            .stdout,
        ""
    );
    let usual = project.stdout("render --frozen");
    assert_eq!(project.stdout("render --frozen --templates own"), usual);
    project.replace(
        "own/peer/serviceaccount.yaml.j2",
        "automountServiceAccountToken: false",
        "automountServiceAccountToken: true",
    );
    let other = project.stdout("render --frozen --templates own");
    let lines = usual
        .lines()
        .zip(other.lines())
        // The name of the Job has a digest of all manifests.
        .filter(|(usual, other)| usual != other && !usual.contains("sample-job-"))
        .filter(|(usual, _)| !usual.contains("checksum/manifest"));
    assert_eq!(
        lines.collect::<BTreeSet<_>>(),
        [(
            "automountServiceAccountToken: false",
            "automountServiceAccountToken: true"
        )]
        .into()
    );
    assert_contains!(
        project.stdout("templates list --templates own"),
        "own/peer/serviceaccount.yaml.j2"
    );
}

#[test]
fn the_commands_of_helm_lead_to_ours() {
    let project = Project::empty();
    for (line, ours) in [
        ("template x ./chart", "`fabkube render`"),
        ("lint", "`fabkube check`"),
        ("uninstall x", "`fabkube destroy`"),
        ("status --kube-context x", "`--context`"),
        ("restart org1-peer0", "`fabkube explain restart a node`"),
    ] {
        assert_contains!(project.fabkube(line).stderr, ours);
    }
    assert_lacks!(project.fabkube("crypto delete").stderr, "destroy");
}

#[test]
fn the_first_guesses_of_a_helm_user_lead_to_the_right_option() {
    let project = Project::sample();
    for (guess, tip) in [
        (".", "`-C .`"),
        ("release .", "`-C .`"),
        ("-f crypto-config.yaml", "`--crypto-config FILE`"),
        ("-f configtx.yaml", "`--configtx FILE`"),
        ("--set couchdb.enabled=false", "`peer.stateDatabase`"),
    ] {
        let said = project.fabkube(&format!("render {guess}")).stderr;
        assert_count!(said, tip, 1);
    }
}
