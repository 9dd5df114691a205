//! The decisions of a Job's main script, with files in place of the API server.

use crate::render::scripts::text;
use crate::support::Project;
use crate::support::cluster::{Cluster, environment};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use std::process::Command;

/// A GET returns the file in `api/` that has the last part of its path as name. Other requests are
/// printed.
const STUBS: &str = r#"
api() {
  status=200 path=${2%%\?*}
  if [ "$1" != GET ]; then echo "$1 ${path##*/}"
  elif ! cat "api/${path##*/}" >"$work/answer" 2>/dev/null; then status=404; fi
}
trap '[ ! -e failed ] || cat failed; rm -f failed' EXIT
"#;

/// Returns what the commands print, and the reason if they fail the Job.
fn run(folder: &Project, commands: &str) -> String {
    let parts = ["common", "kubernetes", "digests", "restart"];
    let functions = parts.map(|part| text(&format!("job/_{part}.sh"))).concat();
    let output = Command::new("sh")
        .args(["-c", &[&functions, STUBS, commands].concat()])
        .envs([("SHARED", "."), ("TMPDIR", "."), ("NAMESPACE", "here")])
        .envs([("NETWORK", "net"), ("JOB", "own")])
        .current_dir(folder.path())
        .output()
        .unwrap();
    assert!(output.stderr.is_empty(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

const CHECK: &str = "CHANNELS='trade record digests'; for_channels check_channel && echo accepted";

#[test]
fn only_added_and_removed_chaincodes_may_differ_from_the_digests() {
    let changed = |what: &str| format!("trade: your files change {what}, which this Job cannot do");
    let accepted = || "accepted".to_owned();
    for (applied, files, expected) in [
        ("a size\nb chaincode x", "a size\nb chaincode x", accepted()),
        ("a size\nb chaincode x", "a size\nc chaincode y", accepted()),
        ("a chaincode x", "b chaincode x", changed("chaincode x")),
        ("a size", "b size", changed("size")),
        ("a size\nb old", "a size\nb new", changed("new, old")),
        // As numbers, these digests would be equal.
        ("1e2 size", "100 size", changed("size")),
        ("a size\nb unfinished", "a size", "is unfinished".to_owned()),
    ] {
        let folder = Project::empty();
        folder.write("api/digests", &format!("    \"digests\": {applied:?},\n"));
        folder.write("files/trade.digests", files);
        assert_contains!(run(&folder, CHECK), &expected);
    }
}

#[test]
fn files_with_fewer_retired_keys_are_older_than_the_network() {
    let folder = Project::empty();
    folder.write("api/digests", r#"    "digests": "10 retired keys of A\n","#);
    let commands = format!("channel=trade applied=digests; check_age; {CHECK}");
    for (files, expected) in [
        ("9 retired keys of A", "older than the network"),
        ("10 retired keys of A", "accepted"),
        ("11 retired keys of A", "accepted"),
        ("0 retired keys of B", "accepted"),
    ] {
        folder.write("files/trade.digests", files);
        assert_contains!(run(&folder, &commands), expected);
    }
}

#[test]
fn a_channel_without_digests_must_be_new_and_begin_as_in_the_files() {
    let folder = Project::empty();
    assert_eq!(run(&folder, CHECK), "accepted");
    folder.write("files/trade.stale", "an old block");
    assert_eq!(run(&folder, CHECK), "trade: an old block");
    folder.write("api/record", "{}");
    assert_contains!(run(&folder, CHECK), "carried out: run `fabkube apply`");
}

#[test]
fn nodes_restart_one_by_one_and_orderers_first() {
    let folder = Project::empty();
    let choice = |states: &str| {
        let nodes = [
            "orderer here o0",
            "orderer there o1",
            "peer here p0",
            "peer here p1",
        ];
        let lines: Vec<_> = states
            .split(' ')
            .zip(nodes)
            .map(|(state, node)| format!("{state} {node} uid\n"))
            .collect();
        folder.write("states", &lines.concat());
        let commands = r#"
            look() { cp states "$work"; }
            has_manifests() { :; }
            NAMESPACES=here SETTLE=0 disturbed=0
            if choose_node; then echo "$name"; else echo "$why"; fi"#;
        run(&folder, commands)
    };
    assert_contains!(choice("outdated current current current"), "not confirmed");

    folder.write("orderers.done", "");
    for (states, expected) in [
        ("outdated outdated outdated outdated", "o0"),
        ("outdated current failing current", "o0"),
        ("outdated starting current current", "o1 is starting"),
        ("outdated stuck current current", "o1 is stuck"),
        ("current outdated outdated outdated", "o1 is outdated"),
        ("current current outdated outdated", "p0"),
        ("current current failing outdated", "p0 is failing"),
        ("starting current outdated stuck", "p1"),
    ] {
        assert_eq!(choice(states), expected, "{states}");
    }
}

#[test]
fn the_current_job_deletes_the_others_and_any_other_only_itself() {
    let folder = Project::empty();
    folder.write(
        "api/jobs",
        "        \"name\": \"other\",\n        \"name\": \"own\",\n",
    );
    folder.write("api/net-job", "    \"current\": \"own\"\n");
    assert_eq!(
        run(&folder, "replace_jobs"),
        "DELETE other\nDELETE net-operator\nDELETE net-operator-files-0"
    );

    folder.replace("api/net-job", "own", "other");
    let after = |seconds: u32| {
        let start = format!("first_try=$(($(date +%s) - {seconds}))");
        run(&folder, &format!("{start}; replace_jobs || echo waits"))
    };
    assert_eq!([after(0), after(60)], ["waits", "DELETE own\nwaits"]);
}

#[test]
fn a_job_waits_for_the_lease_and_fails_during_a_restore() {
    let folder = Project::empty();
    let commands = "LEASES=here TIMEOUT=1; exclusively echo work || echo \"$why\"";
    assert_eq!(run(&folder, commands), "POST leases\nwork\nDELETE fabkube");
    folder.write("api/net-restore", "{}");
    assert_contains!(
        run(&folder, commands),
        "POST leases\na restore is unfinished"
    );
    folder.write(
        "api/fabkube",
        "\"resourceVersion\": \"1\",\n\"holderIdentity\": \"Ada\"\n",
    );
    assert_eq!(run(&folder, commands), "Ada is changing the network");
}

/// The scripts execute some of these files, with the administrators' keys.
#[test]
fn a_job_refuses_edited_config_maps() {
    let project = Project::sample_with_stores();
    let cluster = Cluster::read(&project.stdout("render -s Job/* -s ConfigMap/sample-job-*"));
    std::fs::create_dir(project.join("maps")).unwrap();
    for map in cluster.of_kind("ConfigMap") {
        for (name, text) in map["data"].as_object().into_iter().flatten() {
            project.write(&format!("maps/{name}"), text.as_str().unwrap());
        }
        for (name, text) in map["binaryData"].as_object().into_iter().flatten() {
            let bytes = BASE64_STANDARD.decode(text.as_str().unwrap()).unwrap();
            std::fs::write(project.join("maps").join(name), bytes).unwrap();
        }
    }
    let checksum = environment(cluster.of_kind("Job").next().unwrap())["CHECKSUM"];
    let main = text("job/_main.sh");
    let (functions, _) = main.split_once("\nmkfifo").unwrap();
    let copy = format!("{functions}\nFILES=maps CHECKSUM={checksum}; copy_files || echo refused");
    assert_eq!(run(&project, &copy), "");
    project.append("maps/network.sh", "cat /etc/fabkube/*/tls/*\n");
    assert_eq!(run(&project, &copy), "refused");
}

/// Runs commands with the functions of the container that has Fabric's command line.
fn run_for_peers(commands: &str) -> String {
    let parts = ["join-peers", "define-chaincodes"];
    let functions = parts.map(|part| text(&format!("job/_{part}.sh"))).concat();
    let variables = "channel=trade name=cc arguments={} MSP_ID=A PEER=a0 TLS=false
        PEERS='a A - a0 a1\nb B - b0 b1 b2\nc C - c0'\n";
    run(
        &Project::empty(),
        &[&functions, variables, commands].concat(),
    )
}

#[test]
fn an_update_that_needs_more_administrators_fails_the_job_at_once() {
    let orderer = "by_orderer() { why='policy for [Group]  /Channel not satisfied'; false; }";
    for command in ["role=makes; exists", "sets_anchors"] {
        let said = run_for_peers(&format!("{orderer}; {command} || true"));
        assert_contains!(said, "one administrator of A is not enough");
        assert_contains!(said, "run `fabkube apply`");
    }
}

#[test]
fn only_the_peers_of_one_exact_set_endorse() {
    for (down, expected) in [("a0", "b0 c0"), ("c0", "a0 b0 b1"), ("b?", "too few")] {
        let said = run_for_peers(&format!(
            "is_up() {{ case $address in {down}) false ;; esac; }}
            choose '((@B ==1)+(@C ==1)>=2);((@A ==1)+(@B ==2)>=2)' is_up || endorsing='too few'
            echo $endorsing"
        ));
        assert_eq!(said.replace("--peerAddresses ", ""), expected);
    }
}

#[test]
fn too_few_peers_only_find_out_whether_a_chaincode_is_initialized() {
    for (answer, expected) in [
        ("endorsement failure: unknown function", "ready"),
        ("endorsement failure: error in simulation", "waits"),
        ("connection refused", "waits"),
    ] {
        let said = run_for_peers(&format!(
            "has_definition() {{ [ $address = a1 ]; }}
            by_peer() {{ why='{answer}'; false; }}
            by_orderer() {{ echo sent; }}
            init='a (@A >1)' endorsers=others
            if initializes; then echo ready; else echo waits; fi"
        ));
        assert_eq!(said, expected);
    }
}
