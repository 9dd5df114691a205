//! A user who runs whatever the first `help:` prints. `obedient.rs` in `fabkube-simulation` has
//! the states that need no cluster.

use crate::network::Network;
use crate::nodes::store_files;
use crate::process::assert_refused;
use serde_json::json;

const STATUS: &str = "fabkube status --wait --timeout 25s";

/// The first `help:` of some output, with the lines that continue it.
fn first_help(output: &str) -> Option<String> {
    let (_, rest) = output.split_once("help: ")?;
    let mut lines = rest.lines();
    let first = lines.next()?;
    let more = lines.take_while(|line| line.starts_with("      "));
    Some(more.fold(first.to_owned(), |help, line| help + " " + line.trim()))
}

/// The first command in a help that may change something.
fn first_command(help: &str) -> Option<&str> {
    let only_read = [
        " explain ",
        " logs ",
        " describe ",
        " get ",
        " backup list",
        " status",
        " plan",
    ];
    let command = help
        .split('`')
        .skip(1)
        .step_by(2)
        .find(|text| text.starts_with("fabkube ") || text.starts_with("kubectl "))?;
    let changes = !only_read.iter().any(|verb| command.contains(verb));
    changes.then_some(command)
}

impl Network {
    /// Runs a command, and follows up to five pieces of advice until it succeeds. Fails with the
    /// advice that asks a person to decide.
    #[track_caller]
    pub fn obey(&self, goal: &str) -> Result<(), String> {
        let mut said = self.try_sh(goal).err();
        let mut followed = Vec::new();
        while let Some(output) = said {
            let help = first_help(&output).unwrap_or_else(|| panic!("no help: {output}"));
            eprintln!("{}: help: {help}", self.name);
            let Some(command) = first_command(&help) else {
                return Err(help);
            };
            if followed.contains(&help) {
                assert!(!help.starts_with("run "), "the advice repeats: {output}");
                return Err(help);
            }
            assert!(followed.len() < 5, "the advice does not end: {followed:?}");

            // This user answers questions with yes, but types no word of consent.
            let asks = ["fabkube apply", "fabkube repair"].contains(&command);
            let command = format!("{command}{}", if asks { " --yes" } else { "" });
            said = self.try_sh(&command).and_then(|_| self.try_sh(goal)).err();
            followed.push(help);
        }
        Ok(())
    }
}

pub fn long_advice_loses_no_data() {
    let mut files = store_files(1);
    files.orderers = vec![0, 1, 2];
    let mut network = Network::piped("obedient", files);
    network.sh("fabkube chaincode invoke store hide deals price 42");
    network.put("first");

    for harm in [
        "kubectl -n $NS scale statefulset org1-peer0 --replicas 0",
        "kubectl -n $NS delete secret org1-peer0-tls",
        "kubectl -n $NS delete statefulset orderer-orderer1",
        "kubectl -n $NS delete deployment -l app.kubernetes.io/component=chaincode",
        "fabkube destroy --yes",
    ] {
        network.sh(harm);
        network.obey(STATUS).unwrap();
    }
    for lost in [
        &["orderer-orderer0"][..],
        &["orderer-orderer1", "orderer-orderer2"],
    ] {
        for node in lost {
            network.lose_volume(node);
        }
        network.obey(STATUS).unwrap();
    }

    // Only a person can undo an edit.
    let good = network.files.clone();
    network.files.values["orderer"]["storage"] = json!({"className": "other"});
    network.write();
    network.obey("fabkube apply --yes").unwrap_err();
    assert_refused(network.start_pipe(), "updates to statefulset spec");
    network.job_fails(120, "FK0921");
    network.obey(STATUS).unwrap_err();

    network.files = good;
    network.write();
    network.sh("mkdir .own; cp -a * .own; fabkube render --new-network");
    assert_refused(network.pipe(), "FK0920");
    network.obey(STATUS).unwrap_err();
    network.sh("rm -r *; mv .own/* .");
    network.obey(STATUS).unwrap_err();

    network.green();
    network.put("last");
    network.peers_answer(&["reveal", "deals", "price"], "42");
}
