//! Edits that the Job refuses either do no harm, or get a note.

#[path = "../../e2e/refused/edits.rs"]
mod edits;

use super::drafts::{Files, project_with};
use crate::support::Project;
use edits::{edits, original_files};

const NOTE: &str = "note[FK1122]";
const HOSTS: &str = "render -s ConfigMap/p-hosts";

fn rendered(files: &Files) -> Project {
    let project = project_with(files);
    project.ok("render");
    project
}

fn edited_copy(original: &Project, files: &Files, is_pinned: bool) -> Project {
    let project = Project::copy_of(original.path());
    if is_pinned {
        project.replace("fabkube.lock", "draft: true", "");
    }
    files.write(project.path(), "p");
    project
}

#[test]
fn only_edits_that_would_stop_a_network_get_the_note() {
    for addressing in ["service", "domain"] {
        let original = rendered(&original_files(addressing));
        for edit in edits(addressing) {
            let mut files = original_files(addressing);
            (edit.make)(&mut files);
            for is_pinned in [false, true] {
                let said = edited_copy(&original, &files, is_pinned).stderr("render");
                assert_eq!(
                    said.contains(NOTE),
                    edit.expects_note(addressing, is_pinned),
                    "{} with {addressing}, pinned: {is_pinned}\n{said}",
                    edit.name
                );
            }
        }
    }
}

#[test]
fn older_nodes_and_a_lost_namespace_get_the_note() {
    let mut files = Files::default();
    files.values["namespaces"]["mode"] = "per-org".into();
    files.values["networkPolicies"]["enabled"] = true.into();
    files.capability = "V2_5";
    let original = rendered(&files);

    let older = Files {
        fabric: "2.4",
        capability: "V2_0",
        ..files.clone()
    };
    files.orgs.remove(&2);
    for (files, reason) in [(older, "lacks the capability"), (files, "would shut out")] {
        let project = edited_copy(&original, &files, true);
        assert_contains!(project.stderr("render"), reason);
        // No network can run with nodes that are too old for its genesis block.
        let is_repeated = project.stderr("render").contains(NOTE);
        assert_eq!(is_repeated, files.fabric == "2.4");
    }
}

#[test]
fn pods_keep_a_former_orderers_host_until_it_means_something_else() {
    const LINE: &str = "orderer1.example.com orderer-orderer1.p.svc.cluster.local. former\n";

    let mut files = original_files("domain");
    let original = rendered(&files);
    files.orderers = vec![0];
    let [draft, pinned] = [false, true].map(|is_pinned| edited_copy(&original, &files, is_pinned));
    draft.ok("render");
    assert_contains!(draft.stdout(HOSTS), LINE);
    assert_eq!(draft.stdout(HOSTS), pinned.stdout(HOSTS));

    draft.replace("fabkube.lock", "p/orderer-orderer1", "kube-system/dns");
    assert_lacks!(draft.stdout(HOSTS), "former");
    pinned.write("configtx.yaml", &original.read("configtx.yaml"));
    assert_lacks!(pinned.stdout(HOSTS), "former");
}

#[test]
fn an_orderer_of_which_only_the_removal_is_known_gets_an_override() {
    let project = edited_copy(&rendered(&Files::default()), &Files::default(), true);
    let history = "ordererHistory: {trade: {'reverted.example.com:7050': [removed]}}\n";
    project.write("fabkube.lock", &(project.read("fabkube.lock") + history));
    assert_contains!(
        project.stdout("render -s ConfigMap/org1-peer-config"),
        "reverted.example.com:7050"
    );
}

#[test]
fn an_orderer_names_its_hosts_for_apply() {
    for addressing in ["service", "domain"] {
        let manifest =
            rendered(&original_files(addressing)).stdout("render -s StatefulSet/orderer-orderer1");
        assert_eq!(
            manifest.contains("fabkube/hosts: orderer1.example.com\n"),
            addressing == "domain",
            "{manifest}"
        );
    }
}

#[test]
fn a_preview_without_the_job_replaces_no_block() {
    let files = Files {
        orgs: [(1, 1)].into(),
        ..Files::default()
    };
    let project = edited_copy(&rendered(&Files::default()), &files, false);
    let before = project.tree(".");
    let preview = project.stdout("render -s ConfigMap/*-trade-config");
    assert_lacks!(preview, "Org2");
    assert!(project.tree(".") == before);
}

#[test]
fn check_warns_of_a_missing_kept_block_but_not_after_it_is_copied_back() {
    let original = rendered(&Files::default());
    let project = edited_copy(
        &original,
        &Files {
            capability: "V2_5",
            ..Files::default()
        },
        false,
    );
    project.ok("render");
    assert_lacks!(project.stdout("check"), "FK1124");

    let block = "channel-artifacts/trade.block";
    for (bytes, warns) in [(project.bytes(block), true), (original.bytes(block), false)] {
        project.remove("channel-artifacts");
        project.write(block, "");
        std::fs::write(project.join(block), bytes).unwrap();
        assert_eq!(project.stdout("check").contains("warning[FK1124]"), warns);
    }
}

#[test]
fn each_render_says_that_a_pinned_channel_keeps_the_name_of_an_org() {
    let project = edited_copy(&rendered(&Files::default()), &Files::default(), true);
    project.replace("configtx.yaml", "Name: Org2MSP", "Name: Bank");
    for _ in 0..2 {
        assert_contains!(project.stderr("render"), "keeps the name `Org2MSP`");
    }
}

#[test]
fn neither_new_keys_nor_quiet_hide_the_note() {
    let mut files = Files::default();
    let original = rendered(&files);
    files.replacements.push(("Org2MSP", "BankMSP"));
    let project = edited_copy(&original, &files, false);
    project.ok("crypto generate");
    assert_contains!(project.stderr("render -q"), NOTE);
}

#[test]
fn another_port_of_the_anchor_peer_gets_the_note_only_with_a_refused_edit() {
    let mut files = Files {
        replacements: vec![("7051", "8051")],
        ..Files::default()
    };
    let original = rendered(&files);
    files.replacements.clear();
    assert_lacks!(edited_copy(&original, &files, true).stderr("render"), NOTE);
    files.capability = "V2_5";
    assert_contains!(edited_copy(&original, &files, true).stderr("render"), NOTE);
}

#[test]
fn a_host_in_another_domain_stays_with_its_former_orderer_or_gets_the_note() {
    let original = Project::empty();
    original.ok("init . --org Org1 --peers 1 --orderers 1");
    original.write("values.yaml", "{addressing: domain, network: {name: p}}");
    let edit = |project: &Project, old, new| {
        for file in ["crypto-config.yaml", "configtx.yaml"] {
            project.write(file, &project.read(file).replace(old, new));
        }
    };
    edit(
        &original,
        "Hostname: orderer0",
        "{Hostname: orderer0, SANS: [raft0.corp.io]}",
    );
    edit(
        &original,
        "Host: orderer0.example.com",
        "Host: raft0.corp.io",
    );
    original.ok("render");

    let project = Project::copy_of(original.path());
    edit(&project, "orderer0", "orderer1");
    assert_contains!(project.stderr("render"), "`raft0.corp.io` would lead to");

    edit(&original, "orderer0", "orderer1");
    edit(&original, "raft0", "raft1");
    assert_lacks!(original.stderr("render"), NOTE);
    assert_contains!(original.stdout(HOSTS), "raft0.corp.io orderer-orderer0.");
}

#[test]
fn earlier_edits_neither_hide_nor_cause_the_note() {
    let mut files = original_files("domain");
    let project = edited_copy(&rendered(&files), &files, true);
    let has_note = |files: &Files| {
        files.write(project.path(), "p");
        project.stderr("render").contains(NOTE)
    };
    let with_other_port = |files: &Files| {
        let mut files = files.clone();
        files.replacements.push(("8050", "9050"));
        files
    };

    assert!(has_note(&with_other_port(&files)));
    has_note(&files);
    files.capability = "V2_5";
    assert!(!has_note(&files));
    assert!(has_note(&with_other_port(&files)));

    let mut files = Files::default();
    let project = edited_copy(&rendered(&files), &files, true);
    files.orderers = vec![1];
    files.write(project.path(), "p");
    assert_contains!(project.stderr("render"), NOTE);
    files.orderers = vec![1, 2];
    files.write(project.path(), "p");
    assert_lacks!(project.stderr("render"), NOTE);
}
