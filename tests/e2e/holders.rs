//! Compares what `apply` says about the loss of private data with what Fabric's `peer` can read.
//!
//! Each collection has its own random history, and all share one network:
//!
//! 1. Org1's first peer stores the first writes.
//! 2. Org1 gets a second peer from a snapshot, and Org2 its first from genesis. More writes follow.
//! 3. Org1's first peer is removed, and some collections lose an organization.
//! 4. Both organizations get a peer from genesis.

use crate::files::Files;
use crate::images;
use crate::network::Network;
use crate::process::within;
use fabkube_project::test_sampling;
use fastrand::Rng;
use serde_json::json;
use std::collections::BTreeMap;

const HISTORIES: u64 = 24;
const KEYS: [&str; 4] = ["a", "b", "c", "d"];

/// One collection, and what its transactions have left.
struct History {
    name: String,
    rng: Rng,
    /// The numbers of the organizations that hold it.
    holders: Vec<u32>,
    /// The first round of transactions that writes to it.
    first_round: u32,
    /// The text of each live key.
    texts: BTreeMap<&'static str, String>,
}

impl History {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        Self {
            name: format!("seed{seed}"),
            holders: vec![1],
            first_round: rng.u32(0..2),
            texts: BTreeMap::new(),
            rng,
        }
    }

    /// The edits of the next transaction, as arguments of the chaincode's function `private`.
    fn next_edits(&mut self) -> String {
        let mut keys = KEYS;
        self.rng.shuffle(&mut keys);
        let only_guards = self.rng.u32(0..4) == 0;

        let mut edits = Vec::new();
        for key in &keys[..self.rng.usize(1..=3)] {
            let name = &self.name;
            let choice = self.rng.u32(0..8);
            if self.texts.contains_key(key) && (only_guards || choice == 0) {
                edits.push(format!("guard {name} {key} Org1MSP"));
            } else if self.texts.contains_key(key) && choice == 1 {
                self.texts.remove(key);
                edits.push(format!("delete {name} {key} none"));
            } else if !only_guards {
                let text = self.rng.u32(..).to_string();
                edits.push(format!("put {name} {key} {text}"));
                self.texts.insert(key, text);
            }
        }
        edits.join(" ")
    }

    fn maybe_add_org2(&mut self) {
        if self.rng.u32(0..5) < 2 {
            self.holders = vec![1, 2];
        }
    }
}

struct Trial {
    network: Network,
    histories: Vec<History>,
    /// The numbers of Org1's peers.
    peers: Vec<u32>,
}

impl Trial {
    /// Runs `apply` with the current holders and peers, and returns all of its output.
    fn apply(&mut self, options: &str) -> Result<String, String> {
        let network = &mut self.network;
        let collections = self.histories.iter().map(|history| {
            let members = history.holders.iter().map(|org| format!("'Org{org}MSP.member'"));
            let policy = format!("OR({})", members.collect::<Vec<_>>().join(", "));
            json!({"name": history.name, "policy": policy, "memberOnlyRead": true, "memberOnlyWrite": true})
        });
        network.files.chaincode["collections"] = collections.collect();
        network.files.anchor = self.peers[0];
        network.write();
        network.project.edit("crypto-config.yaml", |file| {
            file["PeerOrgs"][0]["Template"] =
                json!({"Start": self.peers[0], "Count": self.peers.len()});
        });

        let result = network.try_sh(&format!(
            "fabkube apply --yes --allow-destructive {options} 2>&1"
        ));
        let (Ok(output) | Err(output)) = &result;
        eprintln!("{}: {output}", network.name);
        result
    }

    /// Commits some transactions, each of which continues all histories that have begun.
    fn write(&mut self, round: u32) {
        for _ in 0..4 {
            let histories = self.histories.iter_mut();
            let begun = histories.filter(|history| history.first_round <= round);
            let edits = begun.map(History::next_edits).collect::<Vec<_>>().join(" ");
            // Repeating these edits gives the same texts.
            within(120, || {
                let command = format!("fabkube chaincode invoke --org Org1 store private {edits}");
                self.network.try_sh(&command)
            });
        }
    }

    /// Succeeds if each live key of the histories has its text at one of these peers.
    fn reads(&self, peers: &[&str]) -> Result<(), String> {
        let mut arguments = vec!["readable"];
        let mut unread = BTreeMap::new();
        for history in &self.histories {
            for (key, text) in &history.texts {
                arguments.extend([history.name.as_str(), key]);
                unread.insert(format!("{} {key}", history.name), text);
            }
        }
        for peer in peers {
            let texts: BTreeMap<String, String> =
                serde_json::from_str(&self.network.try_store(peer, &arguments)?).unwrap();
            unread.retain(|key, text| texts.get(key) != Some(text));
        }
        if unread.is_empty() {
            Ok(())
        } else {
            Err(format!("{peers:?} cannot read {unread:?}"))
        }
    }
}

pub fn long_histories_with_both_databases() {
    images::store();
    let mut files = Files {
        fabric: "3.1",
        ..Files::default()
    };
    files.values["orgs"]["org1.example.com"]["peer"]["stateDatabase"] = "couchdb".into();
    files.values["allow"] = json!(["FK1160"]);
    files.chaincode["name"] = "store".into();
    files.chaincode["image"] = "store:1.0".into();
    files.writers = "member";
    files.orgs.insert(2, 0);
    files.signature_policies = vec![
        ("LifecycleEndorsement", "'Org1MSP.peer'"),
        ("Endorsement", "'Org1MSP.peer', 'Org2MSP.peer'"),
    ];
    // By default, a new peer would pause for a minute at each block with lost data.
    files.values["peer"]["config"] = json!({
        "peer": {"gossip": {"pvtData": {"pullRetryThreshold": "2s", "reconcileBatchSize": 100}}},
    });
    let first_seed = test_sampling::seed();
    let mut trial = Trial {
        network: Network::new("holders", files),
        histories: (first_seed..first_seed + HISTORIES)
            .map(History::new)
            .collect(),
        peers: vec![0],
    };
    trial.apply("").unwrap();
    trial.write(0);

    // Org2 has no peer that could give it a snapshot.
    trial.network.files.values["peer"]["joinBy"] = "snapshot".into();
    trial.network.files.orgs.insert(2, 1);
    trial.peers = vec![0, 1];
    trial.histories.iter_mut().for_each(History::maybe_add_org2);
    trial.apply("").unwrap();
    trial.write(1);

    // These holders are still fetching when the removal begins.
    trial.histories.iter_mut().for_each(History::maybe_add_org2);
    trial.apply("").unwrap();
    trial.peers = vec![1];
    for history in &mut trial.histories {
        if history.holders.len() == 2 && history.rng.bool() {
            history.holders = vec![history.rng.u32(1..=2)];
        }
    }
    let output = trial.apply("").unwrap_or_else(|refusal| {
        assert!(refusal.contains("FK1220"), "{refusal}");
        trial
            .network
            .sh("kubectl -n $NS get statefulset org1-peer0");
        trial.apply("--allow FK1220").unwrap()
    });
    let output = output.split_whitespace().collect::<Vec<_>>().join(" ");

    // A collection with a reported loss stays in the files, but nothing is expected of it.
    let mut unreported = Vec::new();
    for history in &mut trial.histories {
        if output.contains(&format!("may lose private data of `{}`", history.name)) {
            history.texts.clear();
        } else {
            unreported.push(history.name.clone());
        }
    }
    eprintln!("holders: no loss was reported for {unreported:?}");
    assert!(unreported.len() >= 6, "too few histories are left to check");
    // `memberOnlyRead` keeps a former holder from answering.
    within(20, || trial.reads(&["org1-peer1", "org2-peer0"]));

    trial.network.files.values["peer"]["joinBy"] = "genesis".into();
    trial.peers = vec![1, 2];
    trial.network.files.orgs.insert(2, 2);
    trial.apply("").unwrap();
    within(180, || trial.reads(&["org1-peer2", "org2-peer1"]));
}
