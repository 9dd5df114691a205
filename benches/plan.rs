//! `cargo bench --bench plan` measures how the time of `plan` grows with the number of peers, for a
//! new network and for one whose nodes all have to restart.

#![allow(
    clippy::disallowed_methods,
    reason = "a benchmark starts programs directly"
)]
#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod shared;

use fabkube_deploy::DeployOptions;
use fabkube_diagnostics::Problems;
use fabkube_project::Project;
use fabkube_reconcile::observed::{self, ComparedConfig, ObjectState, ObservedLedger, ObservedPod};
use fabkube_reconcile::{Observed, PlanInput, plan};
use fabric_proto::configtx::Config;
use std::collections::BTreeMap;
use std::process::Command;
use std::time::Instant;

fn main() {
    for orgs in [10, 25, 50, 100] {
        let input = input(orgs);
        for (case, observed) in [("new", Observed::default()), ("outdated", outdated(&input))] {
            let per_peer = |_| {
                let begun = Instant::now();
                assert!(plan(&input, &observed).refusals.is_empty());
                begun.elapsed().as_secs_f64() * 1e3 / f64::from(orgs * 10)
            };
            let times: Vec<_> = (0..shared::runs()).map(per_peer).collect();
            println!(
                "{:>4} peers, {case:<8} {} ms per peer",
                orgs * 10,
                shared::figures(&times)
            );
        }
    }
}

/// Each org has 10 peers.
fn input(orgs: u32) -> PlanInput {
    let dir = tempfile::tempdir().unwrap();
    let mut init = Command::new(env!("CARGO_BIN_EXE_fabkube"));
    init.arg("init").arg(dir.path());
    init.args(["--peers", "10", "--chaincode", "assets=assets:1.0"]);
    init.args((1..=orgs).map(|number| format!("--org=Org{number}")));
    assert!(init.output().unwrap().status.success());

    let problems = &mut Problems::new();
    let options = DeployOptions::new(Project::in_dir(dir.path()));
    fabkube_deploy::prepare(options, problems).unwrap().input
}

fn outdated(input: &PlanInput) -> Observed {
    let desired = &input.desired;
    let mut observed = Observed::default();
    observed.inventory.objects = input
        .scope()
        .objects()
        .iter()
        .map(|object| (object.clone(), ObjectState::Same))
        .collect();
    for workload in &desired.workloads {
        let pod = ObservedPod {
            is_outdated: true,
            ..ObservedPod::default()
        };
        let observed_workload = observed::ObservedWorkload {
            pods: vec![pod],
            ..Default::default()
        };
        observed
            .workloads
            .insert(workload.key.clone(), observed_workload);
    }

    let channel = &desired.channels[0];
    for node in &desired.nodes {
        let ledger = ObservedLedger {
            height: 1,
            ..ObservedLedger::default()
        };
        let observed_node = observed::ObservedNode {
            version: None,
            ledgers: Ok([(channel.name.clone(), Ok(ledger))].into()),
            packages: Some(Ok(BTreeMap::new())),
            credentials_error: None,
            unloaded_channels: BTreeMap::new(),
            failed_dial: None,
            last_warning: None,
            admin_error: None,
            has_outdated_key: false,
            details: Vec::new(),
        };
        observed.nodes.insert(node.key.clone(), observed_node);
    }
    let comparison = input.channels.genesis[&channel.name]
        .comparison
        .clone()
        .unwrap();
    let observed_channel = observed::ObservedChannel {
        height: 1,
        comparison: Some(Ok(ComparedConfig {
            sequence: 0,
            current: fabkube_channel::RunningConfig::new(&channel.name, Config::default()),
            comparison,
        })),
        ..Default::default()
    };
    observed
        .channels
        .insert(channel.name.clone(), observed_channel);
    observed
}
