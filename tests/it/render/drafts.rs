//! Genesis blocks follow the files until the project pins them.

#[path = "../../e2e/files.rs"]
#[allow(dead_code, reason = "the tests on a cluster make more edits")]
mod files;

use crate::support::{Project, program};
use fabkube_project::test_sampling;
pub use files::Files;
use std::process::Command;

const BLOCK: &str = "channel-artifacts/trade.block";

pub fn project_with(files: &Files) -> Project {
    let project = Project::empty();
    files.write(project.path(), "p");
    project
}

/// Makes an edit that needs no other keys for the existing nodes.
pub fn edit_at_random(files: &mut Files, random: &mut fastrand::Rng) {
    match random.u8(..8) {
        0 | 1 if files.consensus != "BFT" => {
            files.orderers = (random.u32(..2)..random.u32(2..5)).collect();
        }
        2 => files.orgs = [(1, 1), (random.u32(2..5), random.u32(1..3))].into(),
        3 => files.capability = random.choice(["V2_0", "V2_5"]).unwrap(),
        4 => files.channels = vec!["trade", random.choice(["one", "two"]).unwrap()],
        5 => files.endorsement = random.choice(["ANY", "ALL"]).unwrap(),
        6 => {
            files.consensus = "BFT";
            files.fabric = "3.1";
            files.orderers = vec![0, 1, 2, 3];
        }
        _ => files.batch_size = random.u64(1..100),
    }
}

/// A rendered project with the default files.
fn draft() -> Project {
    let project = project_with(&Files::default());
    project.ok("render");
    project
}

fn rename_orderer(project: &Project) {
    Files {
        orderers: vec![1],
        ..Files::default()
    }
    .write(project.path(), "p");
}

#[test]
fn a_draft_stays_while_it_fits_and_comes_back_after_an_undo() {
    let project = draft();
    let manifests = project.stdout("render");
    let first_block = project.bytes(BLOCK);
    project.replace("configtx.yaml", "200ms", "1s");
    project.ok("render");
    assert!(project.bytes(BLOCK) == first_block);

    project.replace("configtx.yaml", "1s", "1h");
    assert_contains!(project.refusal("render --frozen"), "no longer fits");
    assert_contains!(
        project.stderr("render --frozen --secrets omit"),
        "warning[FK1079]"
    );

    Files::bft().write(project.path(), "p");
    assert_contains!(project.stdout("check"), "FK1110");
    assert!(project.bytes(BLOCK) == first_block);
    assert_contains!(project.stderr("render -s Job/*"), "FK1110");
    assert!(project.bytes(BLOCK) != first_block);

    // Fabric cannot go from BFT back to Raft, so only an undo is accepted.
    rename_orderer(&project);
    assert_contains!(project.refusal("render"), "FK1080");
    Files::default().write(project.path(), "p");
    assert!(project.stdout("render") == manifests);
}

#[test]
fn commands_that_rely_on_a_block_pin_it() {
    let original = draft();
    for command in [
        "export --same-cluster --channel trade",
        "render --secrets omit",
        "render --set jobs.enabled=false",
        "crypto renew --new-key --node peer0.org1.example.com",
    ] {
        let project = Project::copy_of(original.path());
        project.ok(command);
        let block = project.bytes(BLOCK);
        rename_orderer(&project);
        assert_contains!(project.stdout("check"), "note[FK1079]");
        project.ok("render");
        assert!(project.bytes(BLOCK) == block, "{command}");
    }
}

#[test]
fn a_draft_that_has_had_several_namespaces_gets_a_warning_each_time() {
    let mut files = Files::default();
    files.values["namespaces"]["mode"] = "per-org".into();
    for org in ["Orderer", "Org1"] {
        files.values["namespaces"]["of"][org] = "p".into();
    }
    let project = project_with(&files);
    project.ok("render");
    let block = project.bytes(BLOCK);
    Files {
        orgs: [(1, 1)].into(),
        ..Files::default()
    }
    .write(project.path(), "p");
    for _ in 0..2 {
        assert_contains!(project.stderr("render"), "warning[FK1079]");
    }
    assert!(project.bytes(BLOCK) == block);
}

#[test]
fn the_cas_of_a_kept_draft_are_still_protected() {
    let project = draft();
    Files {
        orgs: [(1, 1)].into(),
        ..Files::default()
    }
    .write(project.path(), "p");
    project.ok("render");
    Files::default().write(project.path(), "p");
    for file in ["crypto-config.yaml", "configtx.yaml"] {
        project.write(
            file,
            &project
                .read(file)
                .replace("org2.example.com", "org2.example.org"),
        );
    }
    assert_contains!(project.refusal("render"), "FK0407");
}

#[test]
fn a_draft_differs_from_its_pinned_twin_only_in_what_the_job_guards() {
    for seed in test_sampling::seeds(test_sampling::size(2, 10)) {
        let mut random = fastrand::Rng::with_seed(seed);
        let project = draft();
        let first_block = project.bytes(BLOCK);
        let pinned_lock = project.read("fabkube.lock").replace("draft: true", "");
        let mut files = Files::default();
        for _ in 0..3 {
            edit_at_random(&mut files, &mut random);
        }
        files.write(project.path(), "p");
        let manifests = project.stdout("render");

        // The twin needs the same new keys, so it is made from the edited project.
        let twin = Project::copy_of(project.path());
        twin.write("fabkube.lock", &pinned_lock);
        std::fs::write(twin.join(BLOCK), &first_block).unwrap();
        let twin_manifests = twin.stdout("render");
        let has_overrides = !files.orderers.contains(&0);
        for object in manifests.split("\n---\n") {
            let source = object
                .lines()
                .find(|line| line.starts_with("# Source: "))
                .unwrap();
            let may_differ = source.contains("job/")
                || source.contains("description")
                || (has_overrides && source.contains("peer/") && !source.contains("msp"));
            // A peer's TLS Secret also has the CAs for its overrides, but the same key.
            if let Some(key) = object.lines().find(|line| line.starts_with("  tls.key: ")) {
                assert!(twin_manifests.contains(key), "seed {seed}: {source}");
            }
            assert!(
                may_differ || twin_manifests.contains(object),
                "seed {seed}: {source}"
            );
        }

        std::fs::write(project.join(BLOCK), &first_block).unwrap();
        assert!(project.stdout("render") == twin_manifests, "seed {seed}");
    }
}

#[test]
fn a_pin_wins_a_merge_with_a_replaced_draft() {
    let project = draft();
    let pinned_block = project.bytes(BLOCK);
    let theirs = project.read("fabkube.lock").replace("draft: true", "");
    rename_orderer(&project);
    project.ok("render");
    let ours = project.read("fabkube.lock");
    project.write(
        "fabkube.lock",
        &format!("<<<<<<< ours\n{ours}=======\n{theirs}>>>>>>> theirs\n"),
    );
    project.ok("render");
    assert!(project.bytes(BLOCK) == pinned_block);
    assert!(!project.read("fabkube.lock").contains("draft"));
}

#[test]
#[ignore = "needs strace"]
fn a_render_that_is_killed_at_any_write_loses_no_block_with_strace() {
    let original = draft();
    original.replace("configtx.yaml", "200ms", "1h");
    let block = original.bytes(BLOCK);
    let mut kills = 0;
    for call in ["write", "/^rename", "/^mkdir", "/^unlink", "syncfs"] {
        for number in 1..=3 {
            let project = Project::copy_of(original.path());
            let output = Command::new("strace")
                .args([
                    "-f",
                    "-o",
                    "/dev/null",
                    "-e",
                    &format!("inject={call}:signal=KILL:when={number}"),
                ])
                .arg(program())
                .arg("render")
                .envs(project.clock())
                .current_dir(project.path())
                .output()
                .unwrap();
            // strace ends with the signal of its program, and with 1 if it cannot trace it.
            assert!(matches!(output.status.code(), None | Some(0)), "{output:?}");
            kills += usize::from(!output.status.success());
            project.ok("render");
            assert_contains!(project.read("fabkube.lock"), "draft: true");
            assert!(project.bytes(BLOCK) != block, "{call} {number}");
            let blocks = project.tree("channel-artifacts");
            assert!(
                blocks.values().any(|bytes| *bytes == block),
                "{call} {number}"
            );
        }
    }
    assert!(kills > 5);
}

#[test]
fn a_new_name_under_sans_is_reported_until_it_is_added() {
    let project = Project::sample_with_stores();
    project.replace(
        "crypto-config.yaml",
        "Hostname: orderer0",
        "{Hostname: orderer0, SANS: ['*.example.net']}",
    );
    assert_contains!(project.stdout("check"), "note[FK1112]");
    assert_contains!(project.stderr("render"), "note[FK1112]");
    project.ok("crypto renew --missing-sans");
    assert!(!project.stdout("check").contains("FK1112"));
}

#[test]
fn a_new_network_names_the_renewal_for_another_lifetime() {
    let project = draft();
    let values = project.read("values.yaml");
    for lifetime in ["400d", "800d"] {
        project.write(
            "values.yaml",
            &format!("{values}certificates: {{lifetime: {lifetime}}}"),
        );
        let said = project.stderr("render --new-network");
        let renewal = said
            .split('`')
            .find(|part| part.contains("--expiring"))
            .unwrap();
        project.ok(renewal.trim_start_matches("fabkube "));
        assert!(!project.stderr("render --new-network").contains("FK1113"));
    }
}

#[test]
fn a_guessed_channel_gets_the_name_of_the_stored_block() {
    let project = draft();
    project.remove("network.yaml");
    // `check` fails as long as the lock file lists the deleted file.
    project.replace("fabkube.lock", "network.yaml", "configtx.yaml");
    project.replace("configtx.yaml", "trade:", "TwoOrgs:");
    assert_contains!(project.stdout("check"), "becomes the channel `trade`");
}

#[test]
fn private_keys_that_are_redirected_out_of_the_project_get_a_note() {
    let project = draft();
    let elsewhere = Project::empty();
    for (secrets, has_note) in [("include", true), ("redact", false)] {
        let file = std::fs::File::create(elsewhere.join("all")).unwrap();
        let output = project
            .command()
            .args(["render", "--secrets", secrets])
            .stdout(file)
            .output()
            .unwrap();
        assert_eq!(
            String::from_utf8_lossy(&output.stderr).contains("FK1114"),
            has_note
        );
    }
    assert!(!project.stderr("render").contains("FK1114"));
}

#[test]
fn a_half_finished_edit_pins_nothing() {
    let project = Project::sample();
    project.ok("render");
    project.replace("crypto-config.yaml", "- Hostname: orderer2", "");
    project.ok("render");
    assert_contains!(project.read("fabkube.lock"), "draft: true");
}

#[test]
fn a_new_name_of_an_org_replaces_the_draft() {
    for name in ["Org2MSP", "OrdererMSP"] {
        let project = draft();
        project.replace("configtx.yaml", &format!("Name: {name}"), "Name: Bank");
        assert_contains!(project.stderr("render -q"), "FK1110");
    }
}

#[test]
fn an_org_that_only_crypto_config_has_lost_gets_a_warning() {
    let project = draft();
    let configtx = project.read("configtx.yaml");
    Files {
        orgs: [(1, 1)].into(),
        ..Files::default()
    }
    .write(project.path(), "p");
    project.write("configtx.yaml", &configtx);
    assert_contains!(project.stdout("check"), "warning[FK1120]");
}

#[test]
fn a_kept_block_is_not_taken_back_with_anchor_peers_that_the_files_lack() {
    let project = draft();
    let first_block = project.bytes(BLOCK);
    rename_orderer(&project);
    project.ok("render");

    Files::default().write(project.path(), "p");
    let mut configtx: serde_json::Value =
        serde_yaml::from_str(&project.read("configtx.yaml")).unwrap();
    configtx["Profiles"]["trade"]["Application"]["Organizations"][0]["AnchorPeers"] =
        serde_json::json!([]);
    project.write("configtx.yaml", &serde_yaml::to_string(&configtx).unwrap());
    // The Job would give an org whose peers join the channel its default anchor peer.
    project.write(
        "network.yaml",
        "network: {channels: [{name: trade, orgs: [Org2]}]}",
    );
    project.ok("render");
    assert!(project.bytes(BLOCK) != first_block);
}

#[test]
fn a_kept_block_comes_back_after_a_renewal() {
    let project = draft();
    let first_block = project.bytes(BLOCK);
    project.ok("crypto renew --node orderer0.example.com");
    rename_orderer(&project);
    project.ok("render");
    Files::default().write(project.path(), "p");
    project.ok("render");
    assert!(project.bytes(BLOCK) == first_block);
}

#[test]
fn the_consenters_of_a_kept_draft_get_no_new_keys() {
    let project = draft();
    rename_orderer(&project);
    project.ok("render");
    let folder = "crypto-config/ordererOrganizations/example.com/orderers/orderer0.example.com";
    std::fs::remove_dir_all(project.join(folder)).unwrap();
    Files::default().write(project.path(), "p");
    assert_contains!(project.refusal("render"), "FK0305");
}

#[test]
fn pinning_a_draft_that_does_not_fit_is_a_warning() {
    for (command, warning) in [
        ("export --same-cluster --channel trade", "warning[FK1111]"),
        ("render --secrets omit", "warning[FK1079]"),
    ] {
        let project = draft();
        rename_orderer(&project);
        assert_contains!(project.stderr(command), warning);
    }
}

#[test]
fn a_stored_block_that_no_profile_is_named_after_gets_a_note() {
    let project = draft();
    project.remove("network.yaml");
    project.remove("fabkube.lock");
    project.replace("configtx.yaml", "trade:", "other:");
    assert_contains!(project.stdout("check"), "FK1119");
}

#[test]
fn a_member_outside_the_consortium_of_a_draft_gets_a_warning() {
    let project = Project::empty();
    project.ok("init . --consensus kafka --peers 1 --orderers 1");
    let configtx = project.read("configtx.yaml");
    project.write("configtx.yaml", &configtx.replacen(", *Org2]", "]", 1));
    project.ok("render");
    assert_contains!(project.stdout("check"), "is not in the consortium");
}
