//! The order in which a channel's settings change, for `plan` and for `channel update`.
//!
//! Raft only accepts one consenter at a time (fabric `orderer/consensus/etcdraft/membership.go`).
//! BFT accepts any number, but a channel stops if too many of them do not run yet.

use super::edit::with_settings_from;
use super::setting_key::{SettingKey, SettingPart};
use super::settings::{ChannelSettings, Setting, flatten_settings, settings_keyed_like_target};
use crate::config::consensus::{consenters, is_bft, orderer_type, replace_consenters};
use fabric_proto::configtx::ConfigGroup;
use std::collections::BTreeSet;

/// Differences that are applied together, in the order of their updates. An update that has to
/// wait does not hold up those of later groups, except where a group says so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UpdateGroup {
    /// Revocations that this run can sign and apply now. They come first, because a stolen key
    /// works until the channel has its revocation.
    Revocations,
    /// All other settings that this run can sign. They have an update of their own, so that they
    /// do not wait for other companies.
    OwnSettings,
    /// Settings that also need the signatures of others.
    SharedSettings,
    /// Consenters, with one update for each, because Fabric changes only one at a time. They come
    /// after the settings, which add the organization and the CAs of a new consenter. A new
    /// consensus type is a single update instead, and waits for all earlier groups.
    Consensus,
    /// Settings that wait until the consenters have changed. Peers must not get the address of an
    /// orderer that cannot serve them yet, and consenters must leave before their org does.
    AfterConsensus,
}

/// Whether a setting is added, replaced or removed. Consenters change in this order, which keeps
/// the most votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    Add,
    Replace,
    Remove,
}

impl Operation {
    /// The operation for a setting that differs.
    pub fn between(running: Option<&Setting>, wanted: Option<&Setting>) -> Self {
        match (running, wanted) {
            (None, _) => Self::Add,
            (_, None) => Self::Remove,
            _ => Self::Replace,
        }
    }
}

/// Assigns each difference between a channel and the files to an [`UpdateGroup`]. It holds all
/// differences, because the group of each one depends on the others.
pub struct UpdateOrder<'a> {
    /// Each setting that differs, with what must happen to it.
    pub differences: Vec<(&'a SettingKey, Operation)>,
    /// Whether the channel gets another consensus type.
    pub is_migration: bool,
}

impl UpdateOrder<'_> {
    /// The group of a difference. Only `plan` knows who can sign, so it divides
    /// [`UpdateGroup::OwnSettings`] further.
    pub fn group_of(&self, key: &SettingKey, operation: Operation) -> UpdateGroup {
        let removes_org = key.is_ordering_org() && operation == Operation::Remove;
        if self.is_consensus(key) {
            UpdateGroup::Consensus
        } else if (removes_org && self.changes_any(|key| self.is_consensus(key)))
            || (key.is_orderer_addresses() && self.defers_addresses())
        {
            UpdateGroup::AfterConsensus
        } else {
            UpdateGroup::OwnSettings
        }
    }

    fn keys_in(&self, group: UpdateGroup) -> Vec<SettingKey> {
        self.differences
            .iter()
            .filter(|(key, operation)| self.group_of(key, *operation) == group)
            .map(|&(key, _)| key.clone())
            .collect()
    }

    fn changes_any(&self, predicate: impl Fn(&SettingKey) -> bool) -> bool {
        self.differences.iter().any(|(key, _)| predicate(key))
    }

    fn is_consensus(&self, key: &SettingKey) -> bool {
        key.is_consenter() || (self.is_migration && is_part_of_migration(key))
    }

    /// Whether a consenter is added, and the orderers' addresses can wait for that.
    fn defers_addresses(&self) -> bool {
        let adds_consenter = self
            .differences
            .iter()
            .any(|(key, operation)| key.is_consenter() && *operation == Operation::Add);
        // The capability of Fabric 3 requires new addresses in the same update.
        adds_consenter
            && !self.is_migration
            && !self.changes_any(|key| key.is_value_named("Capabilities"))
    }
}

/// Whether a setting changes together with the consensus type.
fn is_part_of_migration(key: &SettingKey) -> bool {
    key.is_value_named("ConsensusType")
        || key.is_value_named("KafkaBrokers")
        || matches!(&key.part, SettingPart::Policy(name) if name == "BlockValidation")
}

/// The configurations that lead from `current` to `target`, one for each consenter that differs.
/// The last is `target`. People sign these updates by hand, so earlier groups share the first
/// update, and later groups the last.
pub(super) fn successive_configs(current: &ConfigGroup, target: ConfigGroup) -> Vec<ConfigGroup> {
    let is_migration = orderer_type(current) != orderer_type(&target);
    if is_migration {
        return vec![target];
    }

    let current_settings = settings_keyed_like_target(current, &target);
    let target_settings = flatten_settings(&target);
    let order = UpdateOrder {
        differences: sorted_differences(&current_settings, &target_settings),
        is_migration: false,
    };

    // Start from the target with the current consenters, and change one consenter in each step.
    let deferred_keys = order.keys_in(UpdateGroup::AfterConsensus);
    let mut step_config = with_settings_from(&target, current, &deferred_keys);
    replace_consenters(&mut step_config, consenters(current));
    let mut steps = Vec::new();
    for key in order.keys_in(UpdateGroup::Consensus) {
        step_config = with_settings_from(&step_config, &target, &[key]);
        // If a new consenter reuses an old one's ID, merge the steps until the old one is gone.
        if !has_duplicate_ids(&step_config) {
            steps.push(step_config.clone());
        }
    }

    // The target replaces the last step: it has the same consenters, and the deferred settings too.
    steps.pop();
    steps.push(target);
    steps
}

/// The settings that differ, sorted by operation, and consenters by their address.
fn sorted_differences<'a>(
    current_settings: &'a ChannelSettings,
    target_settings: &'a ChannelSettings,
) -> Vec<(&'a SettingKey, Operation)> {
    let keys: BTreeSet<_> = current_settings
        .keys()
        .chain(target_settings.keys())
        .collect();
    let mut differences = Vec::new();
    for key in keys {
        let current = current_settings.get(key);
        let target = target_settings.get(key);
        let current_digest = current.map(|setting| &setting.digest);
        let target_digest = target.map(|setting| &setting.digest);
        if current_digest != target_digest {
            differences.push((key, Operation::between(current, target)));
        }
    }

    // Add before replacing, and replace before removing, which keeps the most consenters voting.
    differences.sort_by_key(|&(key, operation)| {
        let setting = current_settings.get(key).or(target_settings.get(key));
        (operation, setting.and_then(Setting::consenter_address))
    });
    differences
}

fn has_duplicate_ids(config: &ConfigGroup) -> bool {
    let consenter_list = consenters(config);
    let ids: BTreeSet<_> = consenter_list
        .iter()
        .map(|consenter| consenter.id)
        .collect();
    is_bft(config) && ids.len() < consenter_list.len()
}
