//! docs/guides/migrate.md, from a network that Fabric's own programs have made and aged. The shell
//! functions that these tests call are in `old-network/reader.sh`.

use super::Project;
use super::outline::migrate;
use super::procedures::script;
use crate::page::Step;
use crate::process::REPOSITORY;
use serde_json::Value;
use std::fs;

const KEPT_CHANGE_OF_OTHERS: &str = "FK0926";
const PLAN_HAS_CHANGED: &str = "FK0928";

pub fn long_copy_the_data_in_and_out() {
    let [fetch, compare] = migrate::COMPARE.steps();
    let [settings, open, ignore, copy_in, close, start] = migrate::COPY.steps();
    let [stop, copy_out] = migrate::LEAVE.steps();

    let mut project = project_of_old_network("copy", "couchdb");
    let config = project.json("admin config");
    let definition = project.json("admin definition");
    project.follow([&fetch]);
    assert_files_are_outdated(&mut project, &compare);

    // This reader overlooks two of the differences.
    project.sh("correct_anchor_peers");
    list_chaincode(&project);
    project.follow([&settings, &open, &ignore]);
    project.sh("stop_old_nodes; download ledgers");
    project.follow([&copy_in, &close]);
    assert_stops_with(&mut project, &start, PLAN_HAS_CHANGED);
    assert_stops_with(&mut project, &start, KEPT_CHANGE_OF_OTHERS);

    project.sh("correct_members_and_batch_size");
    project.follow([&start]);
    project.wait();
    project.sh("use_new_nodes orderer0 peer0; admin write inside");
    assert_ledger_is_intact(&mut project, &definition);
    assert_eq!(project.json("admin config"), config);

    project.follow([&stop, &open, &copy_out]);
    project.sh("install_exported_data; start_old_nodes");
    project.sh("admin with_second_definition approve; admin write outside");
    assert_ledger_is_intact(&mut project, &definition);
    assert_eq!(project.json("admin config"), config);
}

pub fn long_replace_the_nodes() {
    let [fetch, compare] = migrate::COMPARE.steps();
    let [add_nodes, approve, remove_nodes] = migrate::REPLACE.steps();

    let mut project = project_of_old_network("replace", "leveldb");
    let config = project.json("admin config");
    let definition = project.json("admin definition");
    project.follow([&fetch]);
    assert_files_are_outdated(&mut project, &compare);
    project.sh("correct_anchor_peers; correct_members_and_batch_size");

    let machine = project.machine();
    let exposure = project.sh(&format!("exposure {machine}"));
    project.set(&exposure);
    project.sh("list_new_nodes");
    assert_stops_with(&mut project, &add_nodes, PLAN_HAS_CHANGED);
    assert_eq!(project.json("admin config"), config);
    project.follow([&add_nodes]);

    // The old peers still endorse, also for applications that have moved.
    list_chaincode(&project);
    project.sh("admin write during; call_new_gateway");
    project.follow([&approve]);
    project.sh("use_new_nodes orderer3 peer1; admin read_all");

    project.sh("unlist_old_nodes");
    project.follow([&remove_nodes]);
    project.sh("stop_old_nodes; admin write after");
    project.wait();
    assert_ledger_is_intact(&mut project, &definition);
    assert_eq!(
        without_nodes(project.json("admin config")),
        without_nodes(config)
    );
}

/// Starts the old network, and returns a project with its keys and its outdated files.
/// Its owner agrees to all destructive changes.
fn project_of_old_network(name: &str, database: &str) -> Project {
    let mut project = Project::empty(name);
    project.add_namespace("$NS-old");
    project.sh(&format!(
        "DATABASE={database} CONSENT=--allow-destructive
        source '{REPOSITORY}/tests/e2e/pages/old-network/reader.sh'
        create_old_network
        create_project"
    ));
    project
}

/// Adds the page's example to network.yaml.
fn list_chaincode(project: &Project) {
    let path = project.dir().join("network.yaml");
    let channels = fs::read_to_string(&path).unwrap();
    fs::write(path, channels + &migrate::CHAINCODE.content()).unwrap();
}

#[track_caller]
fn assert_files_are_outdated(project: &mut Project, compare: &Step) {
    let differences = project.sh(script(compare));
    for subject in ["Org3", "BatchSize", "peer0.org2.example.com"] {
        assert!(differences.contains(subject), "{differences}");
    }
}

#[track_caller]
fn assert_stops_with(project: &mut Project, step: &Step, code: &str) {
    let output = project.try_sh(script(step)).unwrap_err();
    assert!(output.contains(code), "{output}");
}

/// Fabric's `peer` must find all data, the old definition, and only the old call of `Init`.
#[track_caller]
fn assert_ledger_is_intact(project: &mut Project, definition: &Value) {
    project.sh("admin read_all");
    assert_eq!(&project.json("admin definition"), definition);
    assert_eq!(project.json("admin count_inits"), 1);
}

/// The group `/Channel` of a configuration, without the values that list nodes.
fn without_nodes(mut config: Value) -> Value {
    let groups = &mut config["channel_group"]["groups"];
    for path in [
        "/Orderer/values/ConsensusType/value/metadata/consenters",
        "/Orderer/values/ConsensusType/version",
        "/Orderer/groups/Orderer/values/Endpoints",
        "/Application/groups/Org1/values/AnchorPeers",
        "/Application/groups/Org2/values/AnchorPeers",
    ] {
        *groups.pointer_mut(path).unwrap() = Value::Null;
    }
    config["channel_group"].take()
}
