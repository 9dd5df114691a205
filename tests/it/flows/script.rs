//! The scripts of flows against a Fabric of files, where whatever is asked may fail once. Real programs run them in `conformance::flows`.

use super::{of_kind, printed};
use crate::support::{Project, read, root, write_clock, write_program};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use std::collections::BTreeSet;
use std::process::{Child, Command, Stdio};

/// Peers and a channel as files: what each peer has installed, what each org has approved, and what the channel has. Where there is a folder
/// `failed`, every question fails when it is asked first.
const PEER: &str = r#"#!/bin/sh
cd "$STATE"
fail() { echo "Error: $*" >&2; exit 1; }
asked=$(printf '%s' "$CORE_PEER_LOCALMSPID $CORE_PEER_ADDRESS $*" | cksum | tr ' ' _)
if [ -e failed ] && [ ! -e "failed/$asked" ]; then : >"failed/$asked"; fail "connection refused"; fi
if [ "$1" = channel ]; then
  case $2 in
    list) cat "joined.$CORE_PEER_ADDRESS" 2>/dev/null || true ;;
    join)
      echo mychannel >"joined.$CORE_PEER_ADDRESS"
      echo "$CORE_PEER_ADDRESS joins" >>log
      ;;
    fetch) cp config "$4" 2>/dev/null || fail "can't read the block: &{NOT_FOUND}" ;;
    create)
      echo "$CORE_PEER_LOCALMSPID makes it" >>log
      : >config
      cp config "$8"
      ;;
    # What it says of anchor peers is in it as it will be in the block.
    update)
      echo "$CORE_PEER_LOCALMSPID tells its anchor peers" >>log
      cat "$6" >>config
      ;;
  esac
  exit
fi
command=$3 package=Unavailable collections='' init=false
while [ $# -gt 0 ]; do
  case $1 in
    -n | --name) name=$2 ;;
    --version) version=$2 ;;
    --sequence) sequence=$2 ;;
    --package-id) package=$2 ;;
    --init-required) init=true ;;
    --collections-config) collections=$(sed 's/.*"name":"\([a-z]*\)".*/{"StaticCollectionConfig": {"name": "\1"}}/' "$2") ;;
  esac
  last=$1
  shift
done
installed=installed.$CORE_PEER_ADDRESS
committed=$(cat "sequence.$name" 2>/dev/null || echo 0)
approved=approved.$name.$sequence.$CORE_PEER_LOCALMSPID
is_next() { [ "$sequence" = $((committed + 1)) ] || fail "requested sequence is $sequence, but new definition must be sequence $((committed + 1))"; }
case $command in
  queryinstalled) cat "$installed" 2>/dev/null || true ;;
  install)
    label=${last##*/"$CORE_PEER_LOCALMSPID".}
    label=${label%.tgz}
    echo "Package ID: $label:$(sha256sum <"$last" | cut -d' ' -f1), Label: $label" >>"$installed"
    ;;
  querycommitted) cat "definition.$name" 2>/dev/null || fail "namespace $name is not defined" ;;
  queryapproved) cat "$approved" 2>/dev/null || fail "could not fetch approved chaincode definition" ;;
  approveformyorg)
    [ "$sequence" = "$committed" ] || is_next
    ! grep -q "$package" "$approved" 2>/dev/null || fail "attempted to redefine sequence $sequence with unchanged content"
    echo "\"$package\"" >"$approved"
    echo "$CORE_PEER_LOCALMSPID $name $version $sequence" >>log
    ;;
  checkcommitreadiness)
    is_next
    has() { if [ -e "approved.$name.$sequence.$1" ]; then echo true; else echo false; fi; }
    echo "{\"approvals\": {\"Org1MSP\": $(has Org1MSP), \"Org2MSP\": $(has Org2MSP)}}"
    ;;
  commit)
    is_next
    for org in Org1MSP Org2MSP; do [ -e "approved.$name.$sequence.$org" ] || fail "not agreed to by this org ($org)"; done
    parameter=$(printf '%s\n' "$DEFINITIONS" | grep "|$name|$version|" | cut -d'|' -f9)
    {
      echo "{\"sequence\": $sequence, \"version\": \"$version\", \"endorsement_plugin\": \"escc\", \"validation_plugin\": \"vscc\","
      echo "\"validation_parameter\": \"$parameter\", \"init_required\": $init, \"collections\": [$collections]}"
    } >"definition.$name"
    echo "$sequence" >"sequence.$name"
    echo "channel $name $version $sequence" >>log
    ;;
  *) fail "$command is not known" ;;
esac
"#;

/// Orderers by their admin ports.
const CURL: &str = r#"#!/bin/sh
cd "$STATE"
asked=$(printf '%s' "$*" | cksum | tr ' ' _)
if [ -e failed ] && [ ! -e "failed/$asked" ]; then : >"failed/$asked"; echo "curl: (7) could not connect" >&2; exit 7; fi
for url; do :; done
node=${url#https://}
node=${node%%/*}
case $* in
  *config-block=@*)
    echo "$node joins" >>log
    : >"joined.$node"
    printf 201
    ;;
  *) if [ -e "joined.$node" ]; then printf 200; else printf 404; fi ;;
esac
"#;

struct Fabric {
    dir: tempfile::TempDir,
}

impl Fabric {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        for folder in ["bin", "files", "state/failed"] {
            std::fs::create_dir_all(dir.path().join(folder)).unwrap();
        }
        // Which asks whether services take connections.
        let bash = "#!/bin/sh\n";
        for (name, program) in [("bin/peer", PEER), ("bin/curl", CURL), ("bin/bash", bash)] {
            write_program(&dir.path().join(name), program);
        }
        std::fs::write(dir.path().join("state/log"), "").unwrap();
        Self { dir }
    }

    /// Runs the steps of all orgs at once; what has been done by then.
    fn run(&self, project: &Project, flow: &str) -> BTreeSet<String> {
        let objects = printed(project, &[flow, "--timeout", "60"]);
        for (name, data) in
            of_kind(&objects, "ConfigMap").flat_map(|map| map["binaryData"].as_object().unwrap())
        {
            let bytes = BASE64_STANDARD.decode(data.as_str().unwrap()).unwrap();
            std::fs::write(self.dir.path().join("files").join(name), bytes).unwrap();
        }
        let running: Vec<Child> = of_kind(&objects, "Job")
            .map(|job| self.start(job))
            .collect();
        assert!(running.len() > 1);
        for step in running {
            let output = step.wait_with_output().unwrap();
            let said = String::from_utf8(output.stdout).unwrap();
            assert!(
                output.status.success() && output.stderr.is_empty() && said.ends_with(" done\n"),
                "{said}"
            );
        }
        let log = read(&self.dir.path().join("state/log"));
        let done: BTreeSet<String> = log.lines().map(str::to_owned).collect();
        assert_eq!(
            done.len(),
            log.lines().count(),
            "something is done twice: {log}"
        );
        done
    }

    fn start(&self, job: &serde_json::Value) -> Child {
        let container = &job["spec"]["template"]["spec"]["containers"][0];
        let variables = container["env"].as_array().unwrap().iter();
        let variables = variables.map(|variable| {
            (
                variable["name"].as_str().unwrap(),
                variable["value"].as_str().unwrap_or_default(),
            )
        });
        let inherited = std::env::var("PATH").unwrap();
        let mut step = Command::new("sh");
        step.args(["-c", container["command"][2].as_str().unwrap()])
            .envs(variables)
            .env("PAUSE", "0.05");
        step.env(
            "PATH",
            format!("{}:{inherited}", self.dir.path().join("bin").display()),
        );
        for (name, folder) in [
            ("STATE", "state"),
            ("FILES", "files"),
            ("TMPDIR", ""),
            ("HOME", ""),
        ] {
            step.env(name, self.dir.path().join(folder));
        }
        step.stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap()
    }
}

#[test]
fn steps_go_on_after_whatever_fails_and_do_nothing_twice() {
    let project = Project::other_sample_with_stores("chaincode");
    let fabric = Fabric::new();
    let done = fabric.run(&project, "chaincodes");
    // Of two versions the last one is defined, and an org approves what it does not run.
    let expected = ["Org1MSP", "Org2MSP", "channel"]
        .iter()
        .flat_map(|who| [format!("{who} assets 1.1 1"), format!("{who} audit 1.0 1")]);
    assert_eq!(done, expected.collect());
    assert_eq!(fabric.run(&project, "chaincodes"), done);
    // Definitions have no gaps.
    project.replace(
        "network.yaml",
        "      orgs: [Org2]\n",
        "      orgs: [org2msp]\n      sequence: 3\n",
    );
    let more: BTreeSet<String> = fabric
        .run(&project, "chaincodes")
        .difference(&done)
        .cloned()
        .collect();
    let expected = ["Org1MSP", "Org2MSP", "channel"]
        .iter()
        .flat_map(|who| [2, 3].map(|sequence| format!("{who} audit 1.0 {sequence}")));
    assert_eq!(more, expected.collect());
}

/// A channel that begins with its block, and one that a transaction makes, which is told its anchor peers.
#[test]
fn nodes_join_channels_after_whatever_fails() {
    let at = |node: &str, port: u16| format!("{node}.fabric.svc.cluster.local:{port} joins");
    let peers = |peers: &[&str]| {
        peers
            .iter()
            .map(|peer| at(peer, 7051))
            .collect::<BTreeSet<String>>()
    };
    let by_block = Project::other_sample_with_stores("chaincode");
    let mut joined = peers(&["org1-peer0", "org1-peer1", "org2-peer0"]);
    joined.insert(at("orderer-orderer0", 7053));
    let by_transaction = Project::copy_of(&root().join("samples/solo"));
    by_transaction.run(&["render"]).ok();
    let mut made = peers(&["org1-peer0", "org2-peer0"]);
    made.insert("Org1MSP makes it".to_owned());
    made.extend(["Org1MSP", "Org2MSP"].map(|org| format!("{org} tells its anchor peers")));
    for (project, expected) in [(by_block, joined), (by_transaction, made)] {
        let fabric = Fabric::new();
        for _ in 0..2 {
            assert_eq!(fabric.run(&project, "channels"), expected);
        }
    }
}

/// Its orderers would stop everybody's.
#[test]
fn a_peer_in_another_channel_of_that_name_has_not_joined() {
    let project = Project::other_sample_with_stores("chaincode");
    let fabric = Fabric::new();
    fabric.run(&project, "channels");
    std::fs::write(
        fabric.dir.path().join("state/config"),
        "another first block",
    )
    .unwrap();
    let jobs = printed(&project, &["channels", "--org", "Org2", "--timeout", "60"]);
    let said = fabric
        .start(of_kind(&jobs, "Job").next().unwrap())
        .wait_with_output()
        .unwrap();
    let text = String::from_utf8(said.stdout).unwrap();
    assert!(
        !said.status.success()
            && text.contains("org2-peer0.fabric.svc.cluster.local:7051 has joined another channel"),
        "{text}"
    );
}

#[test]
fn a_definition_that_the_channel_has_otherwise_or_that_nothing_serves_is_told() {
    let project = Project::other_sample_with_stores("chaincode");
    let fabric = Fabric::new();
    let last_word = |chaincode: &str| {
        let jobs = printed(
            &project,
            &[
                "chaincodes",
                "--org",
                "Org1",
                "--chaincode",
                chaincode,
                "--timeout",
                "2",
            ],
        );
        let said = fabric
            .start(of_kind(&jobs, "Job").next().unwrap())
            .wait_with_output()
            .unwrap();
        assert!(!said.status.success());
        String::from_utf8(said.stdout)
            .unwrap()
            .lines()
            .last()
            .unwrap_or_default()["00:00:00 ".len()..]
            .to_owned()
    };
    fabric.run(&project, "chaincodes");
    write_clock(
        &fabric.dir.path().join("bin"),
        &fabric.dir.path().join("state"),
    );
    // Who counts definitions says another number for another one.
    project.replace(
        "network.yaml",
        "      orgs: [Org2]\n",
        "      orgs: [Org2]\n      sequence: 1\n      initRequired: true\n",
    );
    assert_eq!(
        last_word("audit"),
        "stopped: mychannel: audit 1.0: the channel's definition (sequence 1) differs from your files: if your files are newer, write `sequence: 2` in network.yaml, else change them to match the channel"
    );
    // The channel goes on with the version that runs.
    std::fs::write(fabric.dir.path().join("bin/bash"), "#!/bin/sh\nexit 1\n").unwrap();
    project.replace("network.yaml", "\"1.1\"", "\"1.2\"");
    project.run(&["render"]).ok();
    let reason = "no chaincode server accepts connections at org1-peer0-cc-assets-1-2-4b812.fabric.svc.cluster.local:9999 yet";
    assert_eq!(
        last_word("assets"),
        format!("stopped: mychannel: assets 1.2: did not start within 2 seconds: {reason}")
    );
}
