//! One chaincode in two channels, with a definition for each.

use crate::files::Files;
use crate::images;
use crate::network::{Network, Way};
use crate::process::{eventually, within};
use serde_json::{Value, json};

/// Two channels with the same version of `store`, and different collections. Only `trade` needs
/// `Init`.
fn files() -> Files {
    images::store();
    let collection = |name: &str| {
        let members = "OR('Org1MSP.member', 'Org2MSP.member')";
        json!([{"name": name, "policy": members, "memberOnlyRead": true, "memberOnlyWrite": false}])
    };
    Files {
        channels: vec!["trade", "ports"],
        chaincode: json!({
            "name": "store", "version": "1.0", "image": "store:1.0", "collections": collection("prices"),
            "channels": [
                {"name": "trade", "initRequired": true},
                {"name": "ports", "collections": collection("berths")},
            ],
        }),
        ..Files::default()
    }
}

/// The network in the environment `prod`.
struct Production(Network);

impl Production {
    fn new(name: &str, way: Way) -> Self {
        let mut network = Network::new(name, files());
        network.way = way;
        network.sh("mkdir -p environments/prod");
        Self(network)
    }

    /// Deploys with these keys of `store` in the environment's values.yaml.
    fn deploy(&self, overrides: &Value) -> Result<(), String> {
        let network = &self.0;
        let values = json!({
            "namespaces": {"name": network.name},
            "network": {"chaincodes": {"store": overrides}},
        });
        let file = network.dir().join("environments/prod/values.yaml");
        std::fs::write(file, values.to_string()).unwrap();
        if network.way == Way::Apply {
            return network.try_sh("fabkube apply -e prod --yes").map(drop);
        }
        network.sh("fabkube render -e prod --deny-warnings | kubectl apply -f -");
        eventually(|| network.jobs_result().ok_or("a Job runs".to_owned()))
    }

    /// Fabric's `peer` must show these definitions for `trade` and `ports`, each as its version and
    /// its sequence.
    #[track_caller]
    fn has_definitions(&self, trade: &str, ports: &str) {
        for (channel, expected) in [
            ("trade", format!("{trade} true prices")),
            ("ports", format!("{ports} null berths")),
        ] {
            let query = format!(
                "peer lifecycle chaincode querycommitted -C {channel} -n store -O json | jq -r \
                 '\"\\(.version) #\\(.sequence) \\(.init_required) \\(.collections.config[].Payload[].name)\"'"
            );
            let found = within(60, || self.0.project.as_admin("-e prod", &query));
            assert_eq!(found.trim(), expected, "{channel}");
        }
    }

    fn try_put(&self, channel: &str) -> Result<String, String> {
        self.0.try_sh(&format!(
            "fabkube chaincode invoke store put key $RANDOM --channel {channel} -e prod"
        ))
    }
}

pub fn long_upgrade_and_switch_off_by_the_pipe() {
    upgrade_and_switch_off(&Production::new("channels-pipe", Way::Scripts));
}

pub fn long_upgrade_and_switch_off_by_apply() {
    upgrade_and_switch_off(&Production::new("channels-apply", Way::Apply));
}

fn upgrade_and_switch_off(production: &Production) {
    let network = &production.0;
    let new = json!({"version": "2.0", "image": "store:2.0"});
    production.deploy(&json!({})).unwrap();
    production.has_definitions("1.0 #1", "1.0 #1");
    production
        .deploy(&json!({"channels": {"ports": new}}))
        .unwrap();
    production.has_definitions("1.0 #1", "2.0 #2");
    production.deploy(&new).unwrap();
    production.has_definitions("2.0 #2", "2.0 #2");

    // Only a rollback for which Fabric calls `Init` needs consent.
    production
        .deploy(&json!({"channels": {"trade": new}}))
        .unwrap();
    production.has_definitions("2.0 #2", "1.0 #3");
    let refusal = production.deploy(&json!({})).unwrap_err();
    assert!(refusal.contains("--allow-destructive"), "{refusal}");
    production.has_definitions("2.0 #2", "1.0 #3");
    network.sh("fabkube apply -e prod --yes --allow-destructive");
    production.has_definitions("1.0 #3", "1.0 #3");

    within(90, || production.try_put("trade"));
    within(90, || production.try_put("ports"));
    network.sh("(while [ ! -e stop ]; do
            fabkube chaincode invoke store put key $RANDOM --channel ports -e prod || echo FAILED
        done; touch stopped) >calls.log 2>&1 </dev/null &");
    production
        .deploy(&json!({"channels": {"trade": {"orgs": []}}}))
        .unwrap();
    let failure = production.try_put("trade").unwrap_err();
    assert!(failure.contains("none of your peers runs it"), "{failure}");
    network.sh("fabkube status -e prod -o json | jq -e '.problems == []'");
    production.deploy(&json!({})).unwrap();
    within(90, || production.try_put("trade"));
    production.has_definitions("1.0 #3", "1.0 #3");
    network.finish_calls(".");
}
