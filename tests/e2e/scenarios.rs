//! Scenarios for all ways to deploy: everyday edits with their undo, and mistakes.

use crate::files::Files;
use crate::leftovers::{count_objects, has_no_leftovers};
use crate::network::Way::{Apply, Image, Scripts};
use crate::network::{Network, Way};
use crate::process::{assert_refused, within};
use serde_json::{Value, json};
use std::any::type_name_of_val;
use std::time::Duration;

pub fn with_scripts() {
    let mut files = scenario_files("2.5.17");
    // The scripts run in their default image.
    files.values["jobs"] = json!({});
    let network = &mut start("scripts", Scripts, files);
    play(network, Scripts, init);
    play(network, Scripts, configuration);
    play(network, Scripts, chaincode);
    play(network, Scripts, renewal);
    play(network, Scripts, wrong_orderer_setting);
    play(network, Scripts, wrong_peer_setting);
    // Only before Fabric 3 does such a peer become ready.
    play(network, Apply, wrong_peer_setting);
    play(network, Scripts, missing_orderer);
    play(network, Scripts, missing_rights);
    play(network, Scripts, restored_claims);
    play(network, Scripts, organization);
    play(network, Scripts, snapshot);
    // Most scenarios edit a healthy network, so `compare` must not have skipped them.
    assert!(network.project.agreements() >= 10);
}

/// The image runs the loop of `apply`, with the rights and the refusals of a Job. So one of the two
/// is enough for most scenarios.
pub fn long_with_image_and_apply_on_fabric_3() {
    let network = &mut start("fabric3", Image, scenario_files("3.1.6"));
    play(network, Image, init);
    play(network, Image, configuration);
    play(network, Scripts, configuration);
    play(network, Image, chaincode);
    play(network, Image, renewal);
    play(network, Image, wrong_orderer_setting);
    play(network, Scripts, wrong_peer_setting);
    play(network, Scripts, each_other_way);
    play(network, Apply, missing_orderer);
    play(network, Image, missing_rights);
    play(network, Image, restored_claims);
    play(network, Apply, restored_claims);
    play(network, Image, organization);
    play(network, Image, snapshot);
    assert!(network.project.agreements() >= 10);
}

fn scenario_files(fabric: &'static str) -> Files {
    let mut files = Files {
        fabric,
        orderers: vec![0, 1, 2],
        ..Files::one_org(2)
    };
    files.chaincode["initRequired"] = true.into();
    files.chaincode["initArguments"] = json!(["Create", "first", "Ada"]);
    files.chaincode["sequence"] = 2.into();
    files
}

fn start(name: &str, way: Way, files: Files) -> Network {
    let mut network = Network::new(name, files);
    network.way = way;
    // The first block has another value.
    network.sh("fabkube render");
    network.files.batch_size = 99;
    network.green();
    network
}

/// Each scenario continues in the network that the previous one has left.
fn play(network: &mut Network, way: Way, scenario: impl FnOnce(&mut Network)) {
    eprintln!(
        "{}: {} with {way:?}",
        network.name,
        type_name_of_val(&scenario)
    );
    network.way = way;
    scenario(network);
    network.has_asset("first");
}

/// A second call with the first arguments would fail, because the asset exists.
fn init(network: &mut Network) {
    network.has_asset("first");
    network.files.chaincode["sequence"] = Value::Null;
    network.files.chaincode["version"] = "1.0.1".into();
    let reason = network.red();
    assert!(reason.contains("upgradeArguments"), "{reason}");
    network.has_asset("first");

    network.files.chaincode["upgradeArguments"] = json!(["Create", "second", "Ada"]);
    network.green();
    network.has_asset("second");
    network.files.chaincode["upgradeArguments"] = json!([]);
}

/// The values that [`edit_settings`] edits.
pub fn settings(network: &Network) -> Value {
    let config = network.config();
    let orderer = &config["groups"]["Orderer"]["values"];
    let application = &config["groups"]["Application"];
    let org = &application["groups"]["Org1MSP"];
    let anchor = org["values"]["AnchorPeers"]["value"]["anchor_peers"][0]["host"]
        .as_str()
        .unwrap();
    json!([
        orderer["BatchTimeout"]["value"]["timeout"],
        orderer["BatchSize"]["value"]["max_message_count"],
        application["values"]["ACLs"]["value"]["acls"]["qscc/GetBlockByHash"]["policy_ref"],
        application["policies"]["Endorsement"]["policy"]["value"]["rule"],
        org["policies"]["Writers"]["policy"]["value"]["identities"][1]["principal"]["role"],
        anchor.split('.').next(),
    ])
}

/// Edits the files. Returns the [`settings`] that the channel must get.
pub fn edit_settings(network: &mut Network) -> Value {
    let admins = "/Channel/Application/Admins";
    network.files = Files {
        timeout: "100ms".into(),
        batch_size: 50,
        acls: json!({"qscc/GetBlockByHash": admins}),
        endorsement: "ANY",
        writers: "member",
        anchor: 1,
        ..network.files.clone()
    };
    json!(["100ms", 50, admins, "ANY", "MEMBER", "org1-peer1"])
}

fn configuration(network: &mut Network) {
    let before = network.files.clone();
    let height = network.height();
    let expected = edit_settings(network);
    network.green();
    assert_eq!(settings(network), expected);
    assert_eq!(network.height(), height + 1);

    network.pin_blocks();
    network.files.timeout = "5m".into();
    network.red();

    network.files = before;
    network.green();
    assert_eq!(
        settings(network),
        json!(["200ms", 99, null, "MAJORITY", "CLIENT", "org1-peer0"])
    );
}

fn chaincode(network: &mut Network) {
    let before = network.definition();
    network.files.chaincode["version"] = "1.1".into();
    network.files.chaincode["image"] = "assets:2.0".into();
    network.files.set_policy("OR('Org1MSP.peer')");
    network.files.add_collection();
    network.green();
    let after = network.definition();
    assert_eq!(after["version"], "1.1");
    assert_ne!(
        after["validation_parameter"],
        before["validation_parameter"]
    );
    assert!(after["collections"].to_string().contains("private0"));
    network.transact("upgraded");

    network.files.chaincode["channels"] = json!([{"name": "trade"}]);
    network.files.chaincode["image"] = "assets:1.0".into();
    network.green();
    assert_eq!(
        network.definition()["validation_parameter"],
        before["validation_parameter"]
    );

    network.files.chaincode["collections"] = json!([]);
    network.red();
    network.files.add_collection();

    // An earlier version is an ordinary edit, unless Fabric would call `Init`.
    network.files.chaincode["version"] = "1.0".into();
    if network.files.chaincode["initRequired"] == true {
        follow_advice(network);
    } else {
        network.green();
    }
    assert_eq!(network.definition()["version"], "1.0");
    network.transact("downgraded");
}

/// The pipe must be red, with a command after which it is green.
#[track_caller]
fn follow_advice(network: &Network) {
    let reason = network.red();
    assert!(reason.contains("`fabkube apply"), "{reason}");
    network.apply("--allow-destructive").unwrap();
    network.green();
}

/// The orderers know only the old certificate of their administrator until they restart.
fn renewal(network: &mut Network) {
    let height = network.height();
    network.sh("cp -a crypto-config old; cp fabkube.lock old.lock");
    for (edit, restarts) in [
        ("fabkube crypto renew --node peer1.org1.example.com", 1),
        (
            "rm -r crypto-config; mv old crypto-config; mv old.lock fabkube.lock",
            1,
        ),
        (
            "fabkube crypto renew --expiring 11y --set certificates.lifetime=1y",
            5,
        ),
    ] {
        let before = network.project.pods();
        network.sh(edit);
        network.green();
        assert_eq!(restarted(network, &before), restarts);
    }
    assert_eq!(network.height(), height);
}

/// The number of nodes whose pods are not among these.
fn restarted(network: &Network, before: &[String]) -> usize {
    let pods = network.project.pods();
    pods.iter().filter(|pod| !before.contains(pod)).count()
}

fn wrong_orderer_setting(network: &mut Network) {
    let config = json!({"General": {"Authentication": {"TimeWindow": "30ns"}}});
    wrong_setting(network, "orderer", config);
}

fn wrong_peer_setting(network: &mut Network) {
    let config = json!({"peer": {"authentication": {"timewindow": "30ns"}}});
    wrong_setting(network, "peer", config);
}

/// With a time window that is too short, nodes become ready, but deliver no blocks.
fn wrong_setting(network: &mut Network, role: &str, config: Value) {
    let good = network.files.clone();
    let before = network.project.pods();
    network.files.values[role]["config"] = config;
    if role == "peer" && network.files.fabric.starts_with("3.") {
        // This peer also refuses its probe. It looks like one that starts slowly, so the Job
        // would wait for ten minutes.
        network.start_pipe().unwrap();
        within(300, || match restarted(network, &before) {
            0 => Err("no peer has restarted".into()),
            _ => Ok(()),
        });
        std::thread::sleep(Duration::from_secs(30));
        assert_eq!(network.jobs_result(), None);
    } else {
        // The next line shows that it has stopped at the first node, and not before.
        network.deploy().unwrap_err();
    }
    assert_eq!(restarted(network, &before), 1);

    network.files = good;
    network.green();
    assert_eq!(restarted(network, &before), 1);
    network.transact(&format!("{role}-{:?}", network.way));
}

fn missing_orderer(network: &mut Network) {
    network.hold_pod("orderer-orderer0");
    network.files.timeout = "150ms".into();
    network.files.chaincode["version"] = "1.2".into();
    let reason = match network.way {
        Scripts | Image => network.pipe().unwrap_err(),
        Apply => network.apply("--timeout 90s").unwrap_err(),
    };
    assert!(reason.contains("orderer-orderer0"), "{reason}");
    assert_eq!(network.definition()["version"], "1.2");

    network.release_pod("orderer-orderer0");
    // The answer comes from that orderer, which first has to fetch the blocks that it has missed.
    within(60, || match &settings(network)[0] {
        timeout if timeout == "150ms" => Ok(()),
        timeout => Err(format!("the orderer still has {timeout}")),
    });
    network.obey("fabkube status --wait").unwrap();
    network.green();
}

/// Waiting does not cure this, so the Job must not wait for its usual ten minutes.
fn missing_rights(network: &mut Network) {
    network.files.timeout = "160ms".into();
    network.start_pipe().unwrap();
    network.sh("kubectl -n $NS delete rolebinding $NS-job");
    network.job_fails(100, "forbidden");
    network.sh("kubectl -n $NS delete job -l fabkube/job");
    network.green();
}

/// Claims that were made from snapshots have no annotations.
fn restored_claims(network: &mut Network) {
    network.sh("kubectl -n $NS annotate pvc --all fabkube/ledgers-; mkdir .own; cp -a * .own");
    network.sh("fabkube render --new-network");
    assert_refused(network.deploy(), "FK0920");
    network.sh("rm -r *; mv .own/* .; rmdir .own");
    network.green();
    let claims =
        network.sh("kubectl -n $NS get pvc -o 'jsonpath={.items[*].metadata.annotations}'");
    assert_eq!(claims.matches("fabkube/ledgers").count(), 5);
}

/// Only `apply` can copy a snapshot.
fn snapshot(network: &mut Network) {
    network.files.values["peer"]["joinBy"] = "snapshot".into();
    network.files.orgs.insert(1, 3);
    let reason = network.red();
    assert!(reason.contains("`fabkube apply`"), "{reason}");
    network.apply("").unwrap();
    network.green();
    let fetch = "peer channel fetch 0 /dev/null -c trade";
    network.try_in_peer("org1-peer0", fetch).unwrap();
    let answer = network.try_in_peer("org1-peer2", fetch).unwrap_err();
    assert!(answer.contains("NOT_FOUND"), "{answer}");
}

fn organization(network: &mut Network) {
    network.files.orgs.insert(2, 1);
    network.green();
    assert_eq!(
        network.definition()["approvals"],
        json!({"Org1MSP": true, "Org2MSP": true})
    );
    network.transact("together");

    network.files.orgs.remove(&2);
    follow_advice(network);
    assert_eq!(network.definition()["approvals"], json!({"Org1MSP": true}));
}

/// Goes from each way to each other one, beginning with the scripts.
fn each_other_way(network: &mut Network) {
    for (round, way) in [Image, Apply, Image, Scripts, Apply, Scripts]
        .into_iter()
        .enumerate()
    {
        network.way = way;
        network.files.timeout = format!("10{round}ms");
        network.files.chaincode["version"] = format!("1.1.1{round}").into();
        network.green();
        assert_eq!(settings(network)[0], *network.files.timeout);
        assert_eq!(
            network.definition()["version"],
            network.files.chaincode["version"]
        );
    }
    network.transact("car");
}

pub fn long_bft() {
    // The first `render` makes a draft for Raft.
    let mut network = Network::new("bft", Files::one_org(1));
    network.sh("fabkube render");
    network.files = Files::bft();
    network.green();
    chaincode(&mut network);
    network.pin_blocks();
    network.files.batch_size = 50;
    follow_advice(&network);
}

pub fn long_namespace_per_org() {
    let mut files = Files::default();
    files.values["namespaces"] = json!({"mode": "per-org", "of": {"Orderer": "e2e-apart", "Org1": "e2e-apart-1", "Org2": "e2e-apart-2"}});
    let mut network = Network::piped("apart", files);

    let at_first = count_objects(&network);
    network.files.timeout = "100ms".into();
    network.files.writers = "member";
    network.files.chaincode["version"] = "1.1".into();
    network.green();
    has_no_leftovers(&network, &at_first);
    network.transact("car");

    // A typo for the orderer fails the Jobs of the peers too, and its correction repeats them.
    network.files.values["peer"]["logSpec"] = "warning".into();
    // `render` would refuse the typo, but it cannot check a reference to another variable.
    network.files.values["orderer"]["extraEnv"] = json!([
        {"name": "WINDOW", "value": "30min"},
        {"name": "ORDERER_GENERAL_AUTHENTICATION_TIMEWINDOW", "value": "$(WINDOW)"},
    ]);
    let reason = network.pipe().unwrap_err();
    assert!(matches!(network.jobs_result(), Some(Err(_))), "{reason}");
    network.files.values["orderer"]["extraEnv"] = json!([]);
    network.green();

    // No namespace has a majority of the administrators.
    network.files.endorsement = "ANY";
    follow_advice(&network);
}
