//! Jobs that are killed, overtaken, or surprised by other people's changes.

use crate::files::Files;
use crate::network::Network;
use crate::process::{eventually, within};
use serde_json::json;
use std::collections::BTreeSet;

const TIMEOUT: &str = "/groups/Orderer/values/BatchTimeout/value/timeout";

/// Kills the Job as soon as it logs a step that is not in `seen`, and returns that step. `None` if
/// the Job is done first.
fn kill_after_step(network: &Network, seen: &mut BTreeSet<String>) -> Option<String> {
    network.start_pipe().unwrap();
    std::fs::write(
        network.dir().join("seen"),
        Vec::from_iter(seen.clone()).concat(),
    )
    .unwrap();
    let step = eventually(|| {
        network.try_sh(
            r#"job=$(kubectl -n $NS get configmap $NS-job -o jsonpath={.data.current})
        while read -r _ step; do
          if [[ $step == waiting* ]] || grep -qxF "$step" seen; then continue; fi
          echo "$step"
          [[ $step == done ]] || kubectl -n $NS delete job,pod -l fabkube/job --now >&2
          exit 0
        done < <(timeout 100 kubectl -n $NS logs -f job/$job 2>/dev/null)
        exit 1"#,
        )
    });
    assert!(!step.starts_with("stopped"), "{step}");
    eprint!("{}: {step}", network.name);
    seen.insert(step.clone());
    (step != "done\n").then_some(step)
}

pub fn long_job_killed_after_each_step() {
    let mut network = Network::new("killed", Files::one_org(1));
    let run = |network: &Network| {
        let mut seen = BTreeSet::new();
        while kill_after_step(network, &mut seen).is_some() {}
        assert!(seen.len() > 3);
        network.green();
    };
    run(&network);

    network.files.orgs.insert(2, 1);
    network.files.chaincode["version"] = "1.1".into();
    network.sh("fabkube crypto renew --node orderer0.example.com");
    run(&network);
    assert_eq!(network.definition()["sequence"], 2);
    network.transact("car");

    // The next Job has the earlier files, and finds the value of the killed one.
    network.files.timeout = "150ms".into();
    kill_after_step(&network, &mut BTreeSet::new()).unwrap();
    assert_eq!(network.config().pointer(TIMEOUT).unwrap(), "150ms");
    network.files.timeout = "200ms".into();
    network.green();
}

pub fn long_two_pipes_changes_by_hand_and_surprises() {
    let mut network = Network::piped("hand", Files::one_org(1));
    two_pipes_and_changes_by_hand(&mut network);
    same_files_after_each_surprise(&mut network);
}

fn two_pipes_and_changes_by_hand(network: &mut Network) {
    for (seconds, second) in [(0, "200ms"), (4, "120ms")] {
        network.files.timeout = "110ms".into();
        network.start_pipe().unwrap();
        std::thread::sleep(std::time::Duration::from_secs(seconds));
        network.files.timeout = second.into();
        network.green();
        assert_eq!(network.config().pointer(TIMEOUT).unwrap(), second);
    }

    // `apply` knows the value that a Job has set since its own record.
    network.apply("").unwrap();
    network.files.timeout = "130ms".into();
    network.green();
    network.files.timeout = "120ms".into();
    network.apply("").unwrap();

    let before = network.files.clone();
    network.files.endorsement = "ANY";
    update_by_hand(network);
    network.files = Files {
        batch_size: 7,
        ..before
    };
    network.red();
    network.files.endorsement = "ANY";
    network.green();

    network
        .try_as_admin(
            "for step in approveformyorg commit; do
          peer lifecycle chaincode $step -C trade -n assets -v hand --sequence 2 $ORDERER
        done",
        )
        .unwrap();
    network.files.chaincode["version"] = "1.1".into();
    network.files.batch_size = 8;
    network.red();
    network.exits(1, "fabkube apply --yes");
    network.apply("--allow-destructive").unwrap();
    network.transact("car");
}

/// The Job compares the last four channels at the same time.
pub fn long_channels_get_different_edits() {
    // The scripts must not confuse the name `config` with their own files.
    let channels = ["trade", "two", "config", "four", "five"];
    let mut files = Files {
        channels: channels.into(),
        ..Files::one_org(1)
    };
    files.chaincode["channels"] = channels.iter().map(|name| json!({"name": name})).collect();
    let mut network = Network::piped("parallel", files);

    let mut edit = |timeouts: [&str; 5]| {
        network.files.channel_timeouts = channels
            .into_iter()
            .zip(timeouts.map(String::from))
            .collect();
        kill_after_step(&network, &mut BTreeSet::new()).unwrap();
        network.green();
        for (channel, timeout) in channels.into_iter().zip(timeouts) {
            let config = network.project.channel_config("", channel);
            assert_eq!(config.pointer(TIMEOUT).unwrap(), timeout, "{channel}");
        }
    };
    edit(["200ms", "120ms", "130ms", "200ms", "150ms"]);
    edit(["200ms"; 5]);
}

/// All Jobs have the same files, so only the cluster can tell them that there is work.
fn same_files_after_each_surprise(network: &mut Network) {
    network.green();
    let same = network.files.clone();
    let assert_job_resets_timeout = |network: &Network| {
        assert_eq!(network.config().pointer(TIMEOUT).unwrap(), "150ms");
        network.green();
        assert_eq!(network.config().pointer(TIMEOUT).unwrap(), &same.timeout);
    };

    network.files.timeout = "150ms".into();
    network.apply("").unwrap();
    network.sh("fabkube backup create friday");
    network.files = same.clone();
    assert_job_resets_timeout(network);

    network.sh("fabkube backup restore friday --yes");
    assert_job_resets_timeout(network);

    // Like a partner's update, this one leaves no trace in the records.
    network.files.endorsement = "ALL";
    update_by_hand(network);
    network.files = same;
    let height = network.height();
    assert_next_job_refuses(network, "somebody else may have changed it");
    assert_eq!(network.height(), height);

    network.lose_volume("orderer-orderer0");
    assert_next_job_refuses(network, "lacks it");
    network.orderer_lacks("trade");
}

/// Makes the channel's configuration that of the files, with Fabric's `peer`.
fn update_by_hand(network: &Network) {
    network.write();
    let fetch = "peer channel fetch config config.block -c trade $ORDERER";
    eventually(|| network.try_as_admin(fetch));
    let height = network.height();
    network
        .try_as_admin(
            "fabkube channel update --envelope --from config.block --output update.tx
        peer channel update -c trade -f update.tx $ORDERER; rm update.tx",
        )
        .unwrap();
    within(60, || {
        let is_committed = network.height() > height;
        is_committed
            .then_some(())
            .ok_or("the peer lacks the update".into())
    });
}

/// Deletes the last Job, because kubectl runs none twice. The next one must name `apply`.
#[track_caller]
fn assert_next_job_refuses(network: &Network, reason: &str) {
    network.sh("kubectl -n $NS delete job -l fabkube/job");
    let refusal = network.pipe().unwrap_err();
    let expected = format!("{reason}: run `fabkube apply`");
    assert!(refusal.contains(&expected), "{refusal}");
}
