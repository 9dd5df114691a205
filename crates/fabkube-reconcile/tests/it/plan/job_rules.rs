//! One table of cases for the planner and for the jq rules of the Job's scripts. The Job may refuse
//! more than `apply`, but never less.

use super::*;
use fabkube_channel::{definition_digest, definition_json};
use fabkube_desired::{Bundle, Digests, Payload};
use fabkube_network::Lifecycle;
use fabric_proto::rpc::lifecycle::Definition;
use serde_json::{Value, json};

/// Who takes a step at once, and without consent. No variant lets only the Job take it.
#[derive(Clone, Copy, PartialEq)]
enum TakenBy {
    Both,
    OnlyApply,
    Neither,
}

type DefinitionEdit = fn(&mut Definition);

enum Situation {
    /// Version 2 of a chaincode is committed, and the files have this version and this edit.
    Chaincode(&'static str, DefinitionEdit),
    /// All nodes need a restart. These have had it, and the last of them lacks so many blocks.
    Restart(OrdererType, &'static [&'static str], u64),
}

use OrdererType::{Bft, Raft};
use Situation::{Chaincode, Restart};
use TakenBy::{Both, Neither, OnlyApply};

const ORDERERS_AND_A_PEER: &[&str] = &["o0", "o1", "o2", "o3", "a0"];

#[rustfmt::skip]
const CASES: &[(&str, Situation, TakenBy)] = &[
    ("an upgrade", Chaincode("3", |_| {}), Both),
    ("an upgrade with `Init`", Chaincode("3", |new| new.init_required = true), Both),
    ("an upgrade that adds a collection", Chaincode("3", add_collection), Both),
    ("a rollback", Chaincode("1", |_| {}), Both),
    ("a rollback with `Init`", Chaincode("1", |new| new.init_required = true), Neither),
    ("a rollback that adds a collection", Chaincode("1", add_collection), Neither),
    ("a rollback that edits a collection", Chaincode("1", |new| prices(new).maximum_peer_count = 2), Neither),
    ("a used sequence", Chaincode("3", |new| new.sequence = 1), Neither),
    ("no collection", Chaincode("3", |new| new.collections = None), Neither),
    ("another `maxPeerCount`", Chaincode("2", |new| prices(new).maximum_peer_count = 2), OnlyApply),
    ("another `blockToLive`", Chaincode("2", |new| prices(new).block_to_live = 9), Neither),
    ("a new holder", Chaincode("2", add_holder), Neither),
    ("reads by outsiders", Chaincode("2", |new| prices(new).member_only_read = false), Neither),
    ("writes by outsiders", Chaincode("2", |new| prices(new).member_only_write = false), Neither),
    ("a current orderer", Restart(Raft, &["o1"], 0), Both),
    ("an orderer without the last block", Restart(Raft, &["o1"], 1), Neither),
    ("an orderer without 49 blocks", Restart(Raft, &["o1"], 49), Neither),
    ("a BFT orderer without the last block", Restart(Bft, &["o1"], 1), Both),
    ("a BFT orderer without two blocks", Restart(Bft, &["o1"], 2), Neither),
    ("a current sibling", Restart(Raft, ORDERERS_AND_A_PEER, 0), Both),
    ("a sibling without the last block", Restart(Raft, ORDERERS_AND_A_PEER, 1), Neither),
    ("a sibling of a BFT channel without it", Restart(Bft, ORDERERS_AND_A_PEER, 1), Neither),
];

#[test]
fn the_planner_takes_only_the_harmless_steps() {
    for (name, situation, taken_by) in CASES {
        let is_taken = match *situation {
            Chaincode(version, edit) => planner_commits(edited_chaincode(version, edit)),
            Restart(consensus, restarted, lag) => {
                let ready = restarting(consensus, restarted, lag).ready();
                ready.iter().any(|label| label.starts_with("restart"))
            }
        };
        assert_eq!(is_taken, *taken_by != Neither, "{name}");
    }
}

#[test]
#[ignore = "needs jq"]
fn the_job_takes_no_other_steps_than_the_planner_with_jq() {
    for (name, situation, taken_by) in CASES {
        let is_taken = match *situation {
            Chaincode(version, edit) => job_commits(&edited_chaincode(version, edit)),
            Restart(consensus, restarted, lag) => {
                job_restarts(restarting(consensus, restarted, lag), restarted)
            }
        };
        assert_eq!(is_taken, *taken_by == Both, "{name}");
    }
}

#[test]
#[ignore = "needs jq"]
fn the_job_admits_no_member_while_a_closed_collection_is_awaited_with_jq() {
    let admits = |record: Value, is_closed: bool| {
        let collections = json!([{"member_only_read": is_closed}]);
        let input = json!({
            "record": record,
            "digests": {"Mill": "new"},
            "parts": [{"subject": "Mill", "is_org": true}],
            "chaincodes": [{"name": "cc", "definition": {"collections": collections}}],
        });
        holds_in_jq(
            ".record as $record | refused_edits($record) | length == 0",
            &input,
        )
    };
    let awaited = json!({"value of chaincode cc awaited": ["2"]});
    assert!(admits(json!({}), true));
    assert!(admits(awaited.clone(), false));
    assert!(!admits(awaited, true));
}

fn prices(definition: &mut Definition) -> &mut StaticCollectionConfig {
    let config = &mut definition.collections.as_mut().unwrap().config[0];
    config.static_collection_config.as_mut().unwrap()
}

fn add_collection(definition: &mut Definition) {
    let collections = &mut definition.collections.as_mut().unwrap().config;
    let mut added = collections[0].clone();
    added.static_collection_config.as_mut().unwrap().name = "costs".into();
    collections.push(added);
}

fn add_holder(definition: &mut Definition) {
    let members = prices(definition).member_orgs_policy.as_mut().unwrap();
    let identities = &mut members.signature_policy.as_mut().unwrap().identities;
    let mut added = identities[0].clone();
    *added.principal.last_mut().unwrap() = b'b';
    identities.push(added);
}

/// The committed definition of [`Situation::Chaincode`].
fn committed() -> Definition {
    let mut definition = Definition {
        version: "2".into(),
        ..World::default().input().desired.channels[0].chaincodes[0]
            .definition
            .clone()
    };
    prices(&mut definition).member_only_read = true;
    prices(&mut definition).member_only_write = true;
    definition
}

/// A network to which earlier files have committed [`committed`], and newer files with an edit.
fn edited_chaincode(version: &str, edit: DefinitionEdit) -> Case {
    let mut case = Case::running();
    let running = case.chaincode().committed.as_mut().unwrap();
    let content = Definition {
        sequence: running.content.sequence,
        ..committed()
    };
    *running = observed::ObservedDefinition::new(content, running.approvals.clone());
    let record = case.observed.inventory.records.get_mut("one").unwrap();
    let digests = vec![definition_digest(&committed())];
    record.value_digests.insert("chaincode cc".into(), digests);

    let definition = &mut case.input.desired.channels[0].chaincodes[0].definition;
    *definition = committed();
    definition.version = version.into();
    edit(definition);
    case
}

fn planner_commits(mut case: Case) -> bool {
    let plan = case.plan();
    let has_commit = plan.changes().any(|step| step.title.starts_with("commit"));
    has_commit && plan.problems().count() == 0 && plan.hazard_ids().is_empty()
}

fn job_commits(case: &Case) -> bool {
    let digests_with = |definition: &Definition| {
        let mut desired = case.input.desired.clone();
        desired.channels[0].chaincodes[0].definition = definition.clone();
        let bundle = Bundle {
            desired,
            facts: case.input.facts.clone(),
            payload: Payload::default(),
        };
        Digests::new(&bundle.desired.channels[0], &bundle)
    };
    let wanted = &case.input.desired.channels[0].chaincodes[0].definition;
    let input = json!({
        "recorded": digests_with(&committed()),
        "committed": definition_json(&committed(), Lifecycle::Definition),
        "digests": digests_with(wanted),
        "parts": [],
        "chaincodes": [{
            "name": "cc",
            "definition": definition_json(wanted, Lifecycle::Definition),
            "history": format!("version {} of cc", wanted.version),
            "sequence": wanted.sequence,
            "sequence_remedy": "",
        }],
    });
    // The rules of `check_record` and `compare_definition`, with the answer as `peer` prints it.
    let filter = r#"(.recorded | map_values([.])) as $record
        | (.committed + {sequence: 1}
            | .collections |= {config: map({Payload: {StaticCollectionConfig: .}})}) as $committed
        | [removed_collections($record), refused_edits($record),
            (.chaincodes[] | definition_obstacle($record; $committed))] == [""]"#;
    holds_in_jq(filter, &input)
}

fn restarting(consensus: OrdererType, restarted: &[&str], lag: u64) -> Case {
    let mut world = World::default();
    world.files.consensus = consensus;
    world.files.orderers = 4;
    world.converge();
    outdate(&mut world);
    for name in restarted {
        world.replace_pod(name);
    }
    world.tick(|| true);

    let mut case = Case::of(world);
    let height = 100;
    case.observed.channels.get_mut("one").unwrap().height = height;
    for node in case.input.desired.nodes.clone() {
        case.ledger(&node.key.name).height = height;
    }
    case.ledger(restarted.last().unwrap()).height -= lag;
    case
}

fn job_restarts(mut case: Case, restarted: &[&str]) -> bool {
    let mut nodes = Vec::new();
    for node in case.input.desired.nodes.clone() {
        let name = node.key.name.as_str();
        nodes.push(json!({
            "namespace": node.key.namespace,
            "name": name,
            "org": node.org,
            "role": node.role.as_str(),
            "state": if restarted.contains(&name) { "current" } else { "outdated" },
            "height": case.ledger(name).height,
        }));
    }
    let input = json!({"nodes": nodes, "is_bft": case.input.desired.channels[0].is_bft});
    // The rules of `next_node`, after two looks at an idle channel.
    let filter = r#"(.nodes | map(select(.role == "orderer"))) as $orderers
        | [($orderers[] | "\(.height - 1)"), (.nodes | compared_peers("fabric") | "\(.name) \(.height)")] as $lines
        | ({consenters: 4, quorum: 3, is_bft, orderers: $orderers | map({node: id})}
            | with_answers($lines; with_answers($lines; null))) as $channel
        | .nodes | next_node("fabric"; [$channel]).state | IN("outdated", "useless", "leaderless")"#;
    holds_in_jq(filter, &input)
}

fn holds_in_jq(filter: &str, input: &Value) -> bool {
    let scripts = concat!(env!("CARGO_MANIFEST_DIR"), "/../../templates/job");
    let includes = r#"include "_nodes"; include "_record"; include "_compare";"#;
    let output = fabkube_fs::process::command("jq")
        .args(["--null-input", "-L", scripts])
        .args(["--argjson", "input", &input.to_string()])
        .arg(format!("{includes} $input | {filter}"))
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    serde_json::from_slice(&output.stdout).unwrap()
}
