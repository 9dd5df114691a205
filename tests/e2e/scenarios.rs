//! One list of scenarios for all ways to deploy: everyday edits with their undo, and mistakes.

use crate::files::Files;
use crate::network::{Network, Way};
use crate::process::within;
use serde_json::{Value, json};
use std::time::Duration;

/// Each continues in the network that the previous one has left.
type Scenario = fn(&mut Network);

const SCENARIOS: [(&str, Scenario); 10] = [
    ("init", init),
    ("configuration", configuration),
    ("chaincode", chaincode),
    ("renewal", renewal),
    ("wrong setting", wrong_setting),
    ("missing orderer", missing_orderer),
    ("missing rights", missing_rights),
    ("restored claims", restored_claims),
    ("organization", organization),
    ("snapshot", snapshot),
];

pub fn with_scripts() {
    run_all("scripts", Way::Scripts, "2.5.17");
}

pub fn long_with_image() {
    run_all("image", Way::Image, "2.5");
}

pub fn long_with_apply() {
    run_all("apply", Way::Apply, "2.5");
}

pub fn long_fabric_3_1() {
    run_all("fabric3", Way::Scripts, "3.1.6");
}

fn run_all(name: &str, way: Way, fabric: &'static str) {
    let mut files = Files {
        fabric,
        orderers: vec![0, 1, 2],
        orgs: [(1, 2)].into(),
        ..Files::default()
    };
    // The scripts run in their default image.
    if way == Way::Scripts {
        files.values["jobs"] = json!({});
    }
    files.chaincode["initRequired"] = true.into();
    files.chaincode["initArguments"] = json!(["Create", "first", "Ada"]);
    files.chaincode["sequence"] = 2.into();
    let mut network = Network::new(name, files);
    network.way = way;
    // The first block has another value.
    network.sh("fabkube render");
    network.files.batch_size = 99;
    network.green();

    for (name, scenario) in SCENARIOS {
        eprintln!("{}: {name}", network.name);
        scenario(&mut network);
        network.has_asset("first");
    }
    // Most scenarios edit a healthy network, so `compare` must not have skipped them.
    assert!(network.project.agreements() >= SCENARIOS.len() / 2);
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

/// The deployment must be red, with a command after which it is green.
#[track_caller]
fn follow_advice(network: &Network) {
    let reason = network.red();
    let advice = match network.way {
        Way::Scripts | Way::Image => "`fabkube apply",
        Way::Apply => "--allow-destructive",
    };
    assert!(reason.contains(advice), "{reason}");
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

/// With a time window that is too short, nodes become ready, but deliver no blocks.
fn wrong_setting(network: &mut Network) {
    let good = network.files.clone();
    for (role, config) in [
        (
            "orderer",
            json!({"General": {"Authentication": {"TimeWindow": "30ns"}}}),
        ),
        (
            "peer",
            json!({"peer": {"authentication": {"timewindow": "30ns"}}}),
        ),
    ] {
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
            network.deploy().unwrap_err();
        }
        assert_eq!(restarted(network, &before), 1);

        network.files = good.clone();
        network.green();
        assert_eq!(restarted(network, &before), 1);
    }
    network.transact("undone");
}

fn missing_orderer(network: &mut Network) {
    network.hold_pod("orderer-orderer0");
    network.files.timeout = "150ms".into();
    network.files.chaincode["version"] = "1.2".into();
    let reason = match network.way {
        Way::Scripts | Way::Image => network.pipe().unwrap_err(),
        Way::Apply => network.apply("--timeout 90s").unwrap_err(),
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
    if network.way == Way::Apply {
        return;
    }
    network.files.timeout = "160ms".into();
    network.start_pipe().unwrap();
    network.sh("kubectl -n $NS delete rolebinding $NS-job");
    within(100, || network.jobs_result().ok_or("the Job runs".into())).unwrap_err();
    network.sh("kubectl -n $NS delete job -l fabkube/job");
    network.green();
}

/// Claims that were made from snapshots have no annotations.
fn restored_claims(network: &mut Network) {
    network.sh("kubectl -n $NS annotate pvc --all fabkube/ledgers-; mkdir .own; cp -a * .own");
    network.sh("fabkube render --new-network");
    network.deploy().unwrap_err();
    network.sh("rm -r *; mv .own/* .");
    network.green();
    let claims =
        network.sh("kubectl -n $NS get pvc -o 'jsonpath={.items[*].metadata.annotations}'");
    assert_eq!(claims.matches("fabkube/ledgers").count(), 5);
}

/// Only `apply` can copy a snapshot.
fn snapshot(network: &mut Network) {
    network.files.values["peer"]["joinBy"] = "snapshot".into();
    network.files.orgs.insert(1, 3);
    if network.way != Way::Apply {
        let reason = network.red();
        assert!(reason.contains("`fabkube apply`"), "{reason}");
        network.apply("").unwrap();
    }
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

pub fn long_from_each_way_to_each_other() {
    use Way::{Apply, Image, Scripts};
    let files = Files {
        orgs: [(1, 1)].into(),
        // The scripts must not confuse this name with their own files.
        channels: vec!["trade", "config"],
        ..Files::default()
    };
    let mut network = Network::piped("ways", files);
    for (round, way) in [Image, Apply, Image, Scripts, Apply, Scripts]
        .into_iter()
        .enumerate()
    {
        network.way = way;
        network.files.timeout = format!("10{round}ms");
        network.files.chaincode["version"] = format!("2.{round}").into();
        network.green();
        assert_eq!(settings(&network)[0], *network.files.timeout);
        assert_eq!(
            network.definition()["version"],
            network.files.chaincode["version"]
        );
    }
    network.transact("car");
}

pub fn long_bft() {
    let mut network = Network::piped("bft", Files::bft());
    chaincode(&mut network);
    network.pin_blocks();
    network.files.batch_size = 50;
    follow_advice(&network);
}

pub fn long_namespace_per_org() {
    let mut files = Files::default();
    files.values["namespaces"] = json!({"mode": "per-org", "of": {"Orderer": "e2e-apart", "Org1": "e2e-apart-1", "Org2": "e2e-apart-2"}});
    let mut network = Network::piped("apart", files);

    network.files.timeout = "100ms".into();
    network.files.writers = "member";
    network.files.chaincode["version"] = "1.1".into();
    network.green();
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
