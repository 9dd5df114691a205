//! The whole reports of everyday edits. Read their snapshots as a reviewer would.

use super::Pair;
use super::edits::running;
use crate::render::drafts::Files;
use crate::support::Project;
use serde_json::json;

type Change = fn(&mut Files);

#[rustfmt::skip]
const OF_NODES: &[(&str, Change)] = &[
    ("log_level", |files| files.values["peer"]["logSpec"] = "debug".into()),
    ("memory_limit", |files| files.values["peer"]["resources"]["limits"]["memory"] = "2Gi".into()),
    ("core_yaml", |files| files.values["peer"]["config"]["chaincode"]["executetimeout"] = "90s".into()),
    ("core_yaml_of_one_peer", |files| files.values["orgs"]["Org1"]["nodes"]["peer1"]["config"]["chaincode"]["executetimeout"] = "90s".into()),
    ("orderer_yaml", |files| files.values["orderer"]["config"]["General"]["Authentication"]["NoExpirationChecks"] = true.into()),
    ("empty_node_selector", |files| files.values["defaults"]["nodeSelector"]["node-role.kubernetes.io/fabric"] = "".into()),
    ("patch_release", |files| files.fabric = "2.5.15"),
    ("larger_volumes", |files| files.values["peer"]["storage"]["size"] = "20Gi".into()),
    ("new_peer", |files| _ = files.orgs.insert(1, 3)),
    ("fewer_peers", |files| _ = files.orgs.insert(2, 1)),
    ("image_of_job", |files| files.values["jobs"]["image"]["repository"] = "someone/tools".into()),
    ("clients_of_all_namespaces", |files| files.values["networkPolicies"]["clients"][0]["namespaceSelector"] = json!({})),
];

#[rustfmt::skip]
const OF_CHANNELS: &[(&str, Change)] = &[
    ("batch_timeout", |files| files.timeout = "1s".into()),
    ("new_channel", |files| files.channels.push("third")),
    ("new_org", |files| _ = files.orgs.insert(3, 1)),
    ("chaincode_version", |files| {
        files.chaincode["version"] = "1.1".into();
        files.chaincode["image"] = "asets:1.1".into();
    }),
    ("chaincode_image", |files| files.chaincode["image"] = "assets:1.0.1".into()),
    ("call_of_init", |files| {
        files.chaincode["initRequired"] = true.into();
        files.chaincode["upgradeArguments"] = json!(["ResetAll"]);
    }),
    ("policy_of_outsider", |files| files.set_policy("AND('Org1MSP.peer', 'Org3MSP.peer')")),
    ("user_of_application", |files| files.values["orgs"]["Org1"]["users"]["shop"]["secretNamespace"] = "webshop".into()),
];

fn deployed(files: &Files) -> Project {
    let project = Project::empty();
    files.write(project.path(), "net");
    project.ok("render");
    project
}

/// The report for the `files` of a network that runs as `base`, after `render`.
fn report(base: &Project, files: &Files, options: &str) -> String {
    let head = Project::copy_of(base.path());
    files.write(head.path(), "net");
    head.ok("render");
    let base_dir = base.path().display().to_string();
    let text = head.stdout(&format!("diff {base_dir} {options}"));
    text.replace(&base_dir, "BASE")
}

fn assert_snapshots(changes: &[(&str, Change)]) {
    let mut files = running();
    files.fabric = "2.5.16";
    files.values["networkPolicies"]["clients"] =
        json!([{"podSelector": {"matchLabels": {"app": "shop"}}}]);
    let base = deployed(&files);
    for (name, change) in changes {
        let mut files = files.clone();
        change(&mut files);
        let mut text = report(&base, &files, "");
        // An edit of the nodes' scripts must not change the snapshots.
        if let Some(start) = text.find("-scripts-") {
            text.replace_range(
                start..start + "-scripts-0123456789".len(),
                "-scripts-DIGEST",
            );
        }
        insta::assert_snapshot!(*name, text);
    }
}

#[test]
fn everyday_edits_of_nodes_show_their_values() {
    assert_snapshots(OF_NODES);
}

#[test]
fn everyday_edits_of_channels_and_chaincodes_show_their_values() {
    assert_snapshots(OF_CHANNELS);
}

#[test]
fn forty_peers_need_no_more_lines_than_four() {
    let [few, many] = [2, 20].map(|peers| {
        let mut files = running();
        files.orgs = [(1, peers), (2, peers)].into();
        let base = deployed(&files);
        files.values["peer"]["logSpec"] = "debug".into();
        files.values["commonLabels"]["team"] = "a".into();
        files.values["peer"]["config"]["chaincode"]["executetimeout"] = "90s".into();
        // Each peer gets another value.
        files.values["patches"] = json!([{"target": {"kind": "Service"}, "patch": [
            {"op": "copy", "from": "/metadata/name", "path": "/metadata/labels/own"},
        ]}]);
        report(&base, &files, "")
    });
    assert_contains!(many, "org2-peer19");
    assert_contains!(many, "+ metadata.labels.own: <name>");
    assert_eq!(few.lines().count(), many.lines().count(), "{many}");
}

#[test]
fn markdown_puts_the_signs_of_values_first() {
    let mut files = running();
    let base = deployed(&files);
    files.channels.push("third");
    let markdown = report(&base, &files, "-o markdown");
    assert_contains!(markdown, "\n+     members: Org1MSP, Org2MSP\n");
}

#[test]
fn the_only_peer_of_an_org_interrupts_its_clients() {
    let mut files = Files::default();
    let base = deployed(&files);
    files.values["peer"]["logSpec"] = "debug".into();
    assert_contains!(
        report(&base, &files, ""),
        "org2-peer0\n    its pod changes: env\n    interrupts clients\n"
    );
}

#[test]
fn an_own_object_and_an_own_script_show_their_lines() {
    let base = Project::sample_with_stores();
    base.ok("templates eject peer/_start.sh");
    base.ok("render");
    let pair = Pair::of(base);
    pair.head
        .append("templates/peer/_start.sh", "echo started\n");
    pair.head.write(
        "templates/network/route.yaml",
        "{apiVersion: example.com/v1, kind: Route, metadata: {name: open}, spec: {to: everybody}}",
    );
    let text = pair.diff("").ok().stdout;
    assert_contains!(text, "+ create Route: open\n    + spec: {to: everybody}\n");
    assert_count!(text, ": echo started\n", 1);
}
