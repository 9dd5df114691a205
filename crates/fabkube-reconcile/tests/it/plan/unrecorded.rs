//! Channels that fabkube has no record of.

use super::*;
use fabkube_desired::{Digests, digest};

/// What a plan does about a difference between a channel and the files.
#[derive(Debug, PartialEq)]
enum Decision {
    Keep,
    Ask,
    Change,
}

impl Case {
    pub(super) fn lose_record_of_updated_channel(&mut self) {
        self.observed.inventory.records.clear();
        let channel = self.observed.channels.get_mut("one").unwrap();
        let compared = channel.comparison.as_mut().unwrap().as_mut().unwrap();
        compared.sequence = 2;
    }

    fn unrecorded(change: impl FnOnce(&mut World)) -> Self {
        let mut case = Self::new(change);
        case.lose_record_of_updated_channel();
        case
    }

    fn decision(&self) -> Decision {
        let plan = plan(&self.input, &self.observed);
        let is_kept = plan
            .problems()
            .any(|problem| problem.code == Code::ChannelDrift);
        if !plan.hazard_ids().is_empty() {
            Decision::Ask
        } else if is_kept {
            Decision::Keep
        } else {
            Decision::Change
        }
    }
}

const EDITS: [fn(&mut World); 4] = [
    |world| world.files.batch_size = 1,
    |world| world.files.has_partner = true,
    |world| world.files.orderers = 4,
    |world| world.files.renew("o1"),
];

fn change_batch_size(world: &mut World) {
    world.channels.get_mut("one").unwrap().config.batch_size = 100;
}

fn expel_founding_partner(world: &mut World) {
    world.files.has_partner = true;
    world.blocks.insert("one", world.files.config());
}

#[test]
fn updates_since_genesis_and_committed_definitions_are_kept() {
    let changes: [fn(&mut World); 3] = [change_batch_size, expel_founding_partner, |world| {
        world.files.version = 2;
    }];
    for change in changes {
        let mut case = Case::unrecorded(change);
        assert_eq!(case.decision(), Decision::Keep);
        case.plan();
        assert_eq!(case.decision(), Decision::Keep, "with the new record");
    }
}

#[test]
fn edits_need_consent_only_if_the_channel_was_updated() {
    for edit in EDITS {
        let mut case = Case::new(edit);
        case.observed.inventory.records.clear();
        assert_eq!(case.decision(), Decision::Change);
        case.lose_record_of_updated_channel();
        assert_eq!(case.decision(), Decision::Ask);
    }
}

#[test]
fn peers_cannot_show_that_a_channel_was_never_updated() {
    let mut case = Case::new(|world| world.files.has_partner = true);
    case.observed.inventory.records.clear();
    case.comparison().membership.consenter_keys = ["old".to_owned()].into();
    let ids = plan(&case.input, &case.observed).hazard_ids();
    assert!(ids.iter().any(|id| id.as_str().starts_with("admit-")));
}

#[test]
fn without_a_genesis_block_each_difference_needs_consent() {
    for change in [change_batch_size, expel_founding_partner] {
        let mut case = Case::unrecorded(change);
        case.input.channels.genesis.clear();
        assert_eq!(case.decision(), Decision::Ask);
    }
}

#[test]
fn the_genesis_block_of_a_followed_channel_is_not_a_base() {
    let mut case = Case::unrecorded(change_batch_size);
    case.input.channels.followed.insert("one".into());
    assert_eq!(case.decision(), Decision::Ask);
}

#[test]
fn a_record_from_before_the_channel_was_read_gives_no_consent() {
    let mut empty_cluster = World::default();
    empty_cluster.input();
    empty_cluster.files.batch_size = 1;
    let mut first_round = Case::of(empty_cluster);
    first_round.plan();
    assert!(first_round.observed.inventory.records.contains_key("one"));

    let mut case = Case::unrecorded(|world| world.files.batch_size = 1);
    case.observed.inventory.records = first_round.observed.inventory.records;
    assert_eq!(case.decision(), Decision::Ask);
}

#[test]
fn digests_tell_a_new_member_from_an_expelled_one() {
    let decide = |deployed_member: &str| {
        let mut case = Case::unrecorded(|world| world.files.has_partner = true);
        let group = SettingKey::new(&["Application", deployed_member], SettingPart::Group);
        let group_digest = digest(case.comparison().wanted[&group].digest.as_bytes());
        case.with_digests(Digests::parse(&format!("{group_digest} {group}")))
            .decision()
    };
    assert_eq!(decide("a"), Decision::Change);
    assert_eq!(decide(files::PARTNER), Decision::Keep);
}

#[test]
fn a_chaincode_that_moves_in_after_its_channel_keeps_its_definition() {
    let mut case = Case::new(|world| world.files.version = 2);
    case.observed.inventory.channel_digests.clear();
    for record in case.observed.inventory.records.values_mut() {
        record.value_digests.retain(|key, _| key.starts_with('/'));
        record.approvals.clear();
    }
    assert_eq!(case.decision(), Decision::Keep);
    case.plan();
    assert_eq!(case.decision(), Decision::Keep, "with the new record");
}

#[test]
fn a_further_administrator_needs_consent_unlike_a_further_revocation() {
    let decide = |part: MspPart| {
        let msp = SettingKey::new(&["Application", "a"], SettingPart::Value("MSP".into()));
        let mut case = Case::unrecorded(|_| {});
        let wanted = &mut case.comparison().wanted;
        wanted.get_mut(&msp).unwrap().digest = "new".into();
        msp_at(wanted, &msp).parts.insert(part);
        case.decision()
    };
    assert_eq!(decide(MspPart::Admin(vec![1])), Decision::Ask);
    assert_eq!(decide(revocation_of("01")), Decision::Change);
}

#[test]
fn an_endpoint_that_the_channel_may_have_dropped_needs_consent() {
    let endpoints = SettingKey::new(&["Orderer", "o"], SettingPart::Value("Endpoints".into()));
    let mut case = Case::unrecorded(|_| {});
    case.input.channels.genesis.clear();
    let running = case.comparison().running.get_mut(&endpoints).unwrap();
    running.content = SettingContent::Addresses(BTreeSet::new());
    running.digest = "fewer".into();
    assert_eq!(case.decision(), Decision::Ask);

    case.comparison().running.remove(&endpoints);
    assert_eq!(case.decision(), Decision::Ask, "without the whole value");
}

#[test]
fn digests_give_no_consent_to_restore_the_first_key_of_a_consenter() {
    let mut case = Case::unrecorded(|_| {}).with_digests(Digests::default());
    let comparison = case.comparison();
    let tls_key = comparison.membership.consenter_keys[0].clone();
    let consenter = SettingKey::new(&["Orderer"], SettingPart::Consenter(tls_key.clone()));
    comparison.new_tls_keys.insert(tls_key);
    let running = comparison.running.get_mut(&consenter).unwrap();
    running.digest = "replaced".into();
    if let SettingContent::Consenter(entry) = &mut running.content {
        entry.certificates[0].push(1);
    }
    assert_eq!(case.decision(), Decision::Ask);
}
