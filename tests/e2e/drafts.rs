//! Genesis blocks that `render` replaces, on an empty cluster and over a running network.

use crate::files::Files;
use crate::network::Network;
use crate::process::eventually;

/// Makes the Job stop right after it has marked one volume, or has joined one node.
const DYING_JOB: &str = r#"
for name in http peer_at; do eval "real_$(declare -f $name)"; done
once() { mkdir "$work/written" 2>/dev/null || { sleep 9; exit 3; }; "$@"; stop killed; }
http() { if [[ $* == *@(fabkube/ledgers|config-block=)* ]]; then once real_http "$@"; else real_http "$@"; fi; }
peer_at() { if [[ $3 == join ]]; then once real_peer_at "$@"; else real_peer_at "$@"; fi; }
"#;

/// Deletes the marks and the records. The next pipe brings the other ConfigMaps back.
const FORGET_EVERYTHING: &str = "kubectl -n $NS annotate pvc --all fabkube/ledgers-
    kubectl -n $NS delete configmap --all";

/// Asks Fabric's `peer` whether a peer and an orderer have the block in `folder` as block 0.
#[track_caller]
fn assert_starts_with(network: &Network, channel: &str, folder: &str) {
    network.ask(&format!(
        "for source in '' \"$ORDERER\"; do
           peer channel fetch 0 zero -c {channel} $source; cmp -n 36 zero {folder}/{channel}.block
         done; echo true"
    ));
}

pub fn long_a_running_draft_is_taken_back() {
    let mut network = Network::piped("running", Files::default());
    network.transact("car");
    network.sh("cp -r channel-artifacts ../first; cp fabkube.lock ../first.lock");
    let pods = network.project.pods();

    let edits: [fn(&mut Files); 2] = [
        |files| files.orderers = vec![0, 1],
        |files| files.orgs = [(1, 1)].into(),
    ];
    for edit in edits {
        edit(&mut network.files);
        assert!(network.red().contains("cp channel-artifacts/replaced-"));
        assert!(pods.iter().all(|pod| network.project.pods().contains(pod)));
        assert!(
            network
                .exits(1, "fabkube apply --frozen --yes")
                .contains("cp ")
        );
        network.sh(r#"rm -rf ../twin; cp -a . ../twin; cp ../first/* ../twin/channel-artifacts
            steps() { fabkube plan -o json "$@" | jq -ce '.steps[] | select(tostring | test("take back") | not)'; }
            steps >../own.steps; steps -C ../twin >../twin.steps; diff ../own.steps ../twin.steps"#);
        network.files = Files::default();
        if let Err(reason) = network.pipe() {
            // The new draft fits the old files too, so the Job asks for the running block.
            assert!(reason.contains("cp channel-artifacts/replaced-"));
            network.sh("cp ../first/* channel-artifacts");
            network.green();
        }
    }
    network
        .sh("cp ../first.lock fabkube.lock; kubectl -n $NS delete sts,pvc -l app=orderer-orderer1");

    // A backup and its restore use the running block, although the files have another.
    network.files.capability = "V2_5";
    network.write();
    network.sh("fabkube render >/dev/null; cp fabkube.lock ../draft.lock
        fabkube backup create one; fabkube backup restore one --yes");
    assert!(network.red().contains("FK0920"));

    // Neither a reverted pin nor lost marks let another block in.
    network.sh("cp ../draft.lock fabkube.lock; kubectl -n $NS annotate pvc --all fabkube/ledgers-");
    network.files.capability = "V2_0";
    network.files.orderers = vec![1];
    assert!(network.pipe().unwrap_err().contains("FK0920"));
    for orderers in [vec![0, 1], vec![1]] {
        network.files.orderers = orderers;
        network.apply("--allow-destructive").unwrap();
    }

    // The Job waits until the new peer has the newest block.
    network.files.orgs.insert(1, 2);
    network.green();
    network.has_asset("car");
    assert_starts_with(&network, "trade", "../first");
}

pub fn long_job_killed_after_each_mark_and_join() {
    let files = Files {
        orderers: vec![0, 1],
        orgs: [(1, 1)].into(),
        channels: vec!["trade", "other"],
        ..Files::default()
    };
    let mut network = Network::new("marks", files);
    let render_with_timeout = |network: &mut Network, timeout: &str, file: &str| {
        network
            .files
            .channel_timeouts
            .insert("other", timeout.into());
        network.write();
        network.sh(&format!(
            "fabkube channel genesis --replace --channel other; fabkube render >../{file}"
        ));
    };
    render_with_timeout(&mut network, "1s", "older");
    render_with_timeout(&mut network, "2s", "own");
    network.sh("cp -r channel-artifacts ../first; fabkube templates eject job/_main.sh");
    let script = network.dir().join("templates/job/_main.sh");
    std::fs::write(
        &script,
        std::fs::read_to_string(&script).unwrap() + DYING_JOB,
    )
    .unwrap();
    network.sh("fabkube render >../dying; rm -r templates");
    render_with_timeout(&mut network, "3s", "edited");

    let result_of = |commands: &str| {
        network.sh(&format!("pipe() {{ kubectl apply -f ../$1; }}\n{commands}"));
        eventually(|| network.jobs_result().ok_or("a Job runs".into()))
    };
    // Three volumes are marked, and then each of the three nodes joins both channels.
    for round in 0..9 {
        assert!(result_of("pipe dying").unwrap_err().contains("killed"));
        let intruder = match round {
            4 => "pipe older || true & pipe edited || true; wait; pipe edited",
            _ if round % 2 == 0 => "pipe older",
            _ => "pipe edited",
        };
        let reason = result_of(intruder).unwrap_err();
        assert!(reason.contains("FK0920"), "{round}: {reason}");
    }

    assert_eq!(result_of("pipe own"), Ok(()));
    for channel in ["trade", "other"] {
        assert_starts_with(&network, channel, "../first");
    }
    network.transact("car");

    // Without the orderers' volumes, the peer's mark keeps the other block out. Without that mark
    // and the records, its ledger does.
    for orderer in ["orderer-orderer0", "orderer-orderer1"] {
        network.lose_volume(orderer);
    }
    for intruder in ["pipe edited", &format!("{FORGET_EVERYTHING}; pipe older")] {
        let reason = result_of(intruder).unwrap_err();
        assert!(reason.contains("FK0920"), "{reason}");
    }
    network.orderer_lacks("other");
}
