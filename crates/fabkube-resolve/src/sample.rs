//! Networks for the tests of the stages after `resolve`, resolved from files like a user's.
//!
//! The tests of other crates use this module too. Behind a Cargo feature, it would make `cargo
//! test` compile again all that `cargo run` has compiled.

#![allow(clippy::unwrap_used, reason = "only tests call this")]

use crate::{resolve, testing};
use fabkube_diagnostics::{Problems, Severity};
use fabkube_fs::testing::repository;
use fabkube_network::{Network, Node, Org, OrgId, Stage};
use fabkube_project::lock::Lock;
use fabkube_project::{AddressForm, ChannelChoice, Inputs, Project, SetOption};
use fabkube_yaml::SetKind;
use std::collections::{BTreeMap, BTreeSet};

/// The lock file of a new network.
pub const NO_LOCK: &Lock = &Lock {
    user_kinds: BTreeSet::new(),
    files: BTreeSet::new(),
    edits_since_genesis: BTreeMap::new(),
    has_conflicts_on_disk: false,
    network_name: String::new(),
    shared_namespaces: BTreeSet::new(),
    orgs: BTreeMap::new(),
    ca_rotations: BTreeMap::new(),
    channels: BTreeMap::new(),
    removed_channels: BTreeSet::new(),
    channels_without_blocks: BTreeSet::new(),
    chaincodes_without_servers: BTreeMap::new(),
    deployed: BTreeMap::new(),
    guessed_channels: BTreeMap::new(),
    replaced_blocks: Vec::new(),
    drafts_span_namespaces: false,
    imported_channels: std::collections::BTreeMap::new(),
    orderer_history: BTreeMap::new(),
    node_ports: BTreeMap::new(),
    chaincodes: BTreeMap::new(),
    external_nodes: BTreeMap::new(),
    state_databases: BTreeMap::new(),
    external_databases: BTreeMap::new(),
    addressing: String::new(),
    system_channel: String::new(),
};

/// The network of `samples/`: an ordering org of three Raft consenters, two peer orgs of two peers
/// and a user, NodeOUs, one channel.
pub fn two_orgs() -> Network {
    resolve_dir("samples")
}

/// The network of the fixture with artifacts from Fabric's own tools.
pub fn raft_two_orgs() -> Network {
    resolve_dir("tests/fixtures/raft-two-orgs")
}

/// The network of the fixture `raft-two-orgs`, with `addressing: domain`.
pub fn raft_two_orgs_by_domain() -> Network {
    let mut project = project_in_repository("tests/fixtures/raft-two-orgs");
    project.set_options = vec![SetOption {
        kind: SetKind::Typed,
        text: "addressing=domain".to_owned(),
    }];
    resolve_project(&project, Stage::Deployment)
}

/// A fixture's network with only one channel, from `profile`, with hosts as written and the Fabric
/// version that fits its files.
pub fn network_with_channel(fixture: &str, channel: &str, profile: &str) -> Network {
    let choice = ChannelChoice {
        name: channel.to_owned(),
        profile: Some(profile.to_owned()),
    };
    let project = project_in_repository(&format!("tests/fixtures/{fixture}"));
    resolve_project(
        &Project {
            channel: Some(choice),
            address_form: AddressForm::AsWritten,
            ..project
        },
        Stage::Channels,
    )
}

/// The network of `samples/` with one channel that uses these Kafka brokers, and the reported
/// problems. `values` is the text of its values.yaml.
pub fn by_kafka(brokers: &[&str], values: &str) -> (Network, Problems) {
    // Problems of the original network, which uses Raft, do not matter: for example, that its Kafka
    // settings have no effect.
    let inputs = inputs(values);
    let network = resolve(&inputs, NO_LOCK, Stage::Deployment, &mut Problems::new()).unwrap();
    testing::in_context(&inputs, |cx| {
        testing::with_kafka_brokers(cx, network, brokers)
    })
}

/// The files of `samples/`, with these values.
pub fn inputs(values: &str) -> Inputs {
    let dir = tempfile::tempdir().unwrap();
    let samples = repository().join("samples");
    for file in ["crypto-config.yaml", "configtx.yaml"] {
        std::fs::copy(samples.join(file), dir.path().join(file)).unwrap();
    }
    fabkube_fs::testing::write(&dir.path().join("values.yaml"), values.as_bytes()).unwrap();
    fabkube_project::load(&Project::in_dir(dir.path()), &mut Problems::new()).unwrap()
}

/// The nodes of an org, for a test that changes them.
pub fn nodes_mut(org: &mut Org) -> &mut Vec<Node> {
    &mut org.nodes
}

/// The ID of an org by its index.
pub fn org_id(index: usize) -> OrgId {
    OrgId::new(index)
}

fn resolve_dir(dir: &str) -> Network {
    resolve_project(&project_in_repository(dir), Stage::Deployment)
}

fn project_in_repository(dir: &str) -> Project {
    Project::in_dir(&repository().join(dir))
}

fn resolve_project(project: &Project, stage: Stage) -> Network {
    let mut problems = Problems::new();
    let network = fabkube_project::load(project, &mut problems)
        .and_then(|inputs| resolve(&inputs, NO_LOCK, stage, &mut problems));
    assert_eq!(problems.count(Severity::Error), 0, "{problems:?}");
    network.unwrap()
}
