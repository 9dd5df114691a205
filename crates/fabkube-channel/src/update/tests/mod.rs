//! Config updates: what counts as a change, and its steps. In `tests/it`, Fabric itself checks
//! them.

mod kinds;
mod reviews;

use super::changes::{ChangeKind, ChangedElement};
use crate::config::validation::{ChannelPlaces, ValidationInputs};
use crate::config::{block, delta};
use crate::testing::{
    application, block_of, codes, edit_consenters, group, orderer, public, reference_block,
};
use crate::*;
use fabkube_crypto::PublicMaterial;
use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_fs::testing::plain_path;
use fabkube_network::Network;
use fabkube_resolve::sample::raft_two_orgs;
use fabric_proto::configtx::{ConfigGroup, ConfigUpdate, ConfigUpdateEnvelope, ConfigValue};
use fabric_proto::configuration::Consortium;
use fabric_proto::orderer::{BatchTimeout, ConsensusType};
use prost::Message;
use std::collections::BTreeMap;

/// A running channel with this configuration.
pub(super) fn running(group: ConfigGroup) -> RunningConfig {
    current_of(&block_of("mychannel", group))
}

fn current_of(block: &[u8]) -> RunningConfig {
    RunningConfig::from_bytes(
        block,
        Place::cli_option("current.block"),
        &mut Problems::new(),
    )
    .unwrap()
}

/// The changes of an update, as users see them.
pub(super) fn printed(update: &ChannelUpdate) -> Vec<String> {
    update.changes.iter().map(ToString::to_string).collect()
}

/// The updates that lead to the files, and the reported problems.
fn updates(
    network: Network,
    current: &RunningConfig,
) -> (Result<Vec<ChannelUpdate>, Stop>, Problems) {
    let public = public(&network);
    updates_of(network, &public, current)
}

/// The same with the public material of another fixture.
#[expect(clippy::needless_pass_by_value, reason = "tests pass fixtures")]
pub(super) fn updates_of(
    network: Network,
    public: &PublicMaterial,
    current: &RunningConfig,
) -> (Result<Vec<ChannelUpdate>, Stop>, Problems) {
    let mut problems = Problems::new();
    let local = local_parts(network.channels.clone(), Some(current), &mut problems).unwrap();
    let encoding = EncodingInput::new(&network, public, AddressForm::AsWritten);
    let updates = desired_configs(encoding, local, &mut problems)
        .and_then(|mut wanted| wanted.remove(0).into_target(current, &mut problems))
        .and_then(|target| current.updates_to(target, UpdateFormat::Bare, &mut problems));
    (updates, problems)
}

/// The write set of an update.
pub(super) fn written(update: &[u8]) -> ConfigGroup {
    let update = ConfigUpdate::decode(update).unwrap();
    update.write_set.unwrap()
}

fn lines(network: Network, current: &RunningConfig) -> Vec<String> {
    let (updates, problems) = updates(network, current);
    assert!(!problems.has_errors(), "{problems:?}");
    updates
        .unwrap()
        .into_iter()
        .flat_map(|update| printed(&update))
        .collect()
}

pub(super) fn at<'a>(group: &'a mut ConfigGroup, path: &[&str]) -> &'a mut ConfigGroup {
    group.group_at_mut(path).unwrap()
}

pub(super) fn change<M: Message + Default>(
    group: &mut ConfigGroup,
    key: &str,
    change: impl FnOnce(&mut M),
) {
    let value = group.values.get_mut(key).unwrap();
    let mut message = M::decode(value.value.as_slice()).unwrap();
    change(&mut message);
    value.value = message.encode_to_vec();
}

fn names(values: &BTreeMap<String, ConfigValue>) -> Vec<&str> {
    values.keys().map(String::as_str).collect()
}

#[test]
fn a_channel_that_matches_the_files_needs_no_update() {
    let theirs = current_of(&reference_block());
    assert_eq!(
        (theirs.channel.as_str(), theirs.block_number),
        ("mychannel", 0)
    );
    assert_eq!(lines(raft_two_orgs(), &theirs), Vec::<String>::new());
}

/// Encodes capabilities differently: prost omits the empty message in a map entry, but Go writes
/// it.
fn encode_capabilities_differently(group: &mut ConfigGroup) {
    let value = &mut group.values.get_mut("Capabilities").unwrap().value;
    assert_eq!(value, b"\x0a\x08\x0a\x04V2_0\x12\x00");
    *value = b"\x0a\x06\x0a\x04V2_0".to_vec();
}

#[test]
fn equivalent_content_keeps_the_bytes_of_the_channel() {
    let network = raft_two_orgs();
    let mut on_channel = group(&network, AddressForm::AsWritten);
    // Renewed certificates with the same keys, another order of consenters and capabilities, and
    // settings that the files cannot contain.
    edit_consenters(&mut on_channel, |consenters| {
        consenters.reverse();
        consenters[0].client_tls_cert.splice(0..0, *b"# renewed\n");
    });
    change(
        at(&mut on_channel, &["Orderer"]),
        "ConsensusType",
        |consensus: &mut ConsensusType| consensus.state = 1,
    );
    encode_capabilities_differently(&mut on_channel);
    let name = "SampleConsortium".into();
    on_channel.add_value("Consortium", &Consortium { name }, "Admins");
    at(&mut on_channel, &["Application", "Org1MSP"]).mod_policy = "Writers".into();
    at(&mut on_channel, &["Application"])
        .policies
        .get_mut("Admins")
        .unwrap()
        .mod_policy = "Readers".into();
    // An org is identified by its MSP ID.
    let orgs = &mut at(&mut on_channel, &["Application"]).groups;
    let first = orgs.remove("Org1MSP").unwrap();
    orgs.insert("First".into(), first);
    assert_eq!(lines(network, &running(on_channel)), Vec::<String>::new());
}

#[test]
fn changes_are_described_in_words() {
    let mut network = raft_two_orgs();
    let current = running(group(&network, AddressForm::AsWritten));
    orderer(&mut network).batch_timeout = "7s".into();
    // The channel keeps these, because `apply` would add them again.
    application(&mut network).orgs[0].anchor_peers.clear();
    application(&mut network)
        .policies
        .retain(|(name, _)| name != "Endorsement");
    let (updates, problems) = updates(network, &current);
    let [update] = updates.unwrap().try_into().unwrap();
    assert!(problems.is_empty(), "{problems:?}");
    assert_eq!(
        printed(&update),
        [
            "- /Channel/Application policy Endorsement MAJORITY Endorsement",
            "  /Channel/Orderer BatchTimeout 2s → 7s",
        ]
    );
    let timeout = ConfigChange {
        group_path: vec!["Orderer".into()],
        element: ChangedElement::Value {
            key: "BatchTimeout".into(),
            part: None,
        },
        kind: ChangeKind::Modified {
            old: "2s".into(),
            new: "7s".into(),
        },
    };
    assert_eq!(update.changes[1], timeout);
    let update = ConfigUpdate::decode(update.bytes.as_slice()).unwrap();
    assert_eq!(update.channel_id, "mychannel");
    let orderer = &update.write_set.unwrap().groups["Orderer"];
    assert_eq!(
        (orderer.version, names(&orderer.values)),
        (0, vec!["BatchTimeout"])
    );
    assert_eq!(orderer.values["BatchTimeout"].version, 1);
}

#[test]
fn consenters_are_added_and_removed_one_at_a_time() {
    let network = raft_two_orgs();
    let files = group(&network, AddressForm::AsWritten);
    let certificate = |n: u8| vec![n];
    let mut on_channel = files.clone();
    // The channel lacks two of the three consenters. It has two others, one of them at an address
    // that stays.
    edit_consenters(&mut on_channel, |consenters| {
        consenters[1].server_tls_cert = certificate(1);
        consenters[2].server_tls_cert = certificate(2);
        consenters[2].host = "leaving.example.com".into();
    });
    at(&mut on_channel, &["Orderer"])
        .groups
        .insert("LeavingMSP".into(), ConfigGroup::default());
    at(&mut on_channel, &["Orderer"]).version = 4;
    change(
        at(&mut on_channel, &["Orderer"]),
        "BatchTimeout",
        |timeout: &mut BatchTimeout| timeout.timeout = "9s".into(),
    );
    let current = running(on_channel);
    let updates = updates(network, &current).0.unwrap();
    let about = |update: &ChannelUpdate| {
        let line = |line: &String| {
            let mut words = line.split(' ');
            let sign = words.next().unwrap().to_owned();
            let about = words.find(|word| word.contains(".com") || word.contains("/L"));
            format!("{sign}{}", about.unwrap_or("other"))
        };
        printed(update).iter().map(line).collect::<Vec<_>>()
    };
    let steps: Vec<Vec<String>> = updates.iter().map(about).collect();
    assert_eq!(steps[0], ["other", "+orderer2.example.com:7050"]);
    assert_eq!(steps[1], ["orderer1.example.com:7050"]);
    assert_eq!(
        steps[2],
        ["-leaving.example.com:7050", "-/Channel/Orderer/LeavingMSP"]
    );
    assert_eq!(steps.len(), 3);
    // Each update starts from the result of the previous one.
    let versions = updates.iter().map(|update| {
        let orderer = written(&update.bytes).groups.remove("Orderer").unwrap();
        (orderer.version, orderer.values["ConsensusType"].version)
    });
    assert_eq!(versions.collect::<Vec<_>>(), [(4, 1), (4, 2), (5, 3)]);
}

#[test]
fn changes_that_orderers_refuse_are_errors() {
    let network = raft_two_orgs();
    let files = group(&network, AddressForm::AsWritten);
    let mut solo = files.clone();
    change(
        at(&mut solo, &["Orderer"]),
        "ConsensusType",
        |consensus: &mut ConsensusType| consensus.r#type = "solo".into(),
    );
    let refused =
        |on_channel: &ConfigGroup| codes(&updates(raft_two_orgs(), &running(on_channel.clone())).1);
    assert_eq!(refused(&solo), [Code::OrderersRefuse]);
    // Maintenance mode allows the change, and stays on.
    change(
        at(&mut solo, &["Orderer"]),
        "ConsensusType",
        |consensus: &mut ConsensusType| consensus.state = 1,
    );
    assert_eq!(refused(&solo), []);
    let lines = lines(raft_two_orgs(), &running(solo));
    assert!(
        lines.contains(&"  /Channel/Orderer ConsensusType type solo → etcdraft".to_owned()),
        "{lines:?}"
    );
    assert!(
        !lines.iter().any(|line| line.contains("state")),
        "{lines:?}"
    );
    let mut renamed = files;
    let orgs = &mut at(&mut renamed, &["Application"]).groups;
    let second = orgs.remove("Org2MSP").unwrap();
    orgs.insert("Org1MSP".into(), second);
    assert_eq!(refused(&renamed), [Code::OrderersRefuse]);
}

#[test]
fn the_consensus_state_changes_in_its_own_update() {
    let network = raft_two_orgs();
    let current = running(group(&network, AddressForm::AsWritten));
    let mut problems = Problems::new();
    let target = current
        .target_with_state(ConsensusState::Maintenance, &mut problems)
        .unwrap();
    let updates = current
        .updates_to(target, UpdateFormat::Bare, &mut problems)
        .unwrap();
    assert_eq!(
        printed(&updates[0]),
        ["  /Channel/Orderer ConsensusType state NORMAL → MAINTENANCE"]
    );
    let target = current
        .target_with_state(ConsensusState::Normal, &mut problems)
        .unwrap();
    assert!(
        current
            .updates_to(target, UpdateFormat::Bare, &mut problems)
            .unwrap()
            .is_empty()
    );
    let mut old = group(&network, AddressForm::AsWritten);
    at(&mut old, &["Orderer"]).values.remove("Capabilities");
    assert!(
        running(old)
            .target_with_state(ConsensusState::Maintenance, &mut problems)
            .is_err()
    );
    assert_eq!(codes(&problems), [Code::OrderersRefuse]);
}

#[test]
fn a_configuration_from_a_file_is_used_unchanged() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("config.pb");
    let on_channel = group(&raft_two_orgs(), AddressForm::AsWritten);
    let current = running(on_channel.clone());
    let target = |group: ConfigGroup| {
        let config = fabric_proto::configtx::Config {
            sequence: 9,
            channel_group: Some(group),
        };
        fabkube_fs::testing::write(&file, &config.encode_to_vec()).unwrap();
        let mut problems = Problems::new();
        let target = current
            .target_from_file(&plain_path(&file), &mut problems)
            .unwrap();
        (
            current
                .updates_to(target, UpdateFormat::Bare, &mut problems)
                .unwrap(),
            codes(&problems),
        )
    };
    // Go writes maps in any order, so this is not a change.
    let mut other = on_channel.clone();
    encode_capabilities_differently(&mut other);
    assert_ne!(other, on_channel);
    assert!(target(other).0.is_empty());
    // In a complete configuration, other bytes of a certificate are a change.
    let mut other = on_channel.clone();
    edit_consenters(&mut other, |consenters| {
        let renewed = [b"# renewed\n", consenters[0].server_tls_cert.as_slice()].concat();
        consenters[0].client_tls_cert.clone_from(&renewed);
        consenters[0].server_tls_cert = renewed;
    });
    let changes = printed(&target(other).0[0]);
    assert!(
        changes[1].contains("0/server_tls_cert has more than certificates"),
        "{changes:?}"
    );
}

#[test]
fn an_org_cannot_leave_while_a_policy_needs_its_signature() {
    let mut group = group(&raft_two_orgs(), AddressForm::AsWritten);
    let current = running(group.clone());
    let application = at(&mut group, &["Application"]);
    let second = application.groups.remove("Org2MSP").unwrap();
    application
        .policies
        .insert("Admins".into(), second.policies["Admins"].clone());
    let target = super::current::TargetConfig {
        root_group: group,
        places: ChannelPlaces::default(),
        validation_inputs: ValidationInputs::default(),
    };
    let mut problems = Problems::new();
    assert!(
        current
            .updates_to(target, UpdateFormat::Bare, &mut problems)
            .is_err()
    );
    assert_eq!(codes(&problems), [Code::BreaksChannel]);
}

/// For example truncated files, or files with changed bytes.
#[test]
fn arbitrary_bytes_do_not_panic() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("file");
    let network = raft_two_orgs();
    let on_channel = group(&network, AddressForm::AsWritten);
    let current = running(on_channel.clone());
    let mut other = on_channel.clone();
    other.groups.remove("Application");
    let update = delta::config_update("mychannel", &on_channel, &other).unwrap();
    let config = fabric_proto::configtx::Config {
        sequence: 1,
        channel_group: Some(on_channel),
    };
    let envelope = ConfigUpdateEnvelope::unsigned(&update);
    let envelope = block::unsigned_update_transaction("mychannel", &envelope, None);
    for whole in [
        reference_block(),
        config.encode_to_vec(),
        update.encode_to_vec(),
        envelope,
    ] {
        for i in 0..150 {
            let place = (i * 7919) % whole.len();
            let mut turned = whole.clone();
            turned[place] ^= 1 << (i % 8);
            for bytes in [&whole[..place], &turned] {
                fabkube_fs::testing::write(&file, bytes).unwrap();
                let mut problems = Problems::new();
                let _ = SignableUpdate::read(&plain_path(&file), &mut problems);
                if let Ok(read) = RunningConfig::read(&plain_path(&file), &mut problems) {
                    let _ = updates(raft_two_orgs(), &read);
                }
                if let Ok(target) = current.target_from_file(&plain_path(&file), &mut problems) {
                    let _ = current.updates_to(target, UpdateFormat::Envelope, &mut problems);
                }
            }
        }
    }
}
