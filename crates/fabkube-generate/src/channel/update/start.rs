//! How the configuration with which a channel starts differs from the files.

use super::changes::{self, Change, ChangeKind, Element};
use super::current::Current;
use super::edit::edited;
use super::settings::{Part, SettingKey};
use super::wanted::Wanted;
use crate::channel::config::block::transaction;
use crate::channel::config::delta;
use crate::channel::config::orgs::msp_id_of;
use fabkube_model::Problems;
use fabric_proto::configtx::ConfigUpdateEnvelope;
use std::collections::BTreeMap;

/// What a new channel lacks.
#[derive(Debug, Default)]
pub(crate) struct Start {
    /// By MSP ID: an unsigned transaction that gives an org its first anchor peers.
    pub anchors: BTreeMap<String, Vec<u8>>,
    /// All other differences, in words.
    pub differences: Vec<String>,
}

impl Start {
    /// Compares the configuration in a first block with the files.
    pub(crate) fn of_block(block: &Current, wanted: &Wanted) -> Self {
        let mut start = Self::default();
        let Ok(target) = wanted.clone().target(block, &mut Problems::new()) else {
            start.differences.push("the members".to_owned());
            return start;
        };

        let mut keys = Vec::new();
        for (name, org) in block.group.groups_at(&["Application"]) {
            if org.values.contains_key("AnchorPeers") {
                continue;
            }
            let key = SettingKey::new(&["Application", name], Part::Value("AnchorPeers".into()));
            let group = edited(&block.group, &target.group, std::slice::from_ref(&key));
            let update = delta::config_update(&block.channel, &block.group, &group);
            if let Some((msp_id, update)) = msp_id_of(org).zip(update) {
                let envelope = ConfigUpdateEnvelope::unsigned(&update);
                start
                    .anchors
                    .insert(msp_id, transaction(&block.channel, &envelope, None));
                keys.push(key);
            }
        }

        let with_anchors = edited(&block.group, &target.group, &keys);
        let mut found = changes::between(&with_anchors, &target.group);
        found.retain(|change| {
            let is_in_new_group =
                change.element != Element::Group && block.group.at(&change.group).is_none();
            change.kind != ChangeKind::Reencoded && !is_in_new_group
        });
        start.differences = found.iter().map(describe).collect();
        start
    }

    /// For a channel that a transaction creates: the settings that it gets from the system channel,
    /// although its profile has others. [`Self::anchors`] is left empty.
    pub(crate) fn of_transaction(system: &Wanted, wanted: &Wanted) -> Self {
        let mut found = changes::between(system.group(), wanted.group());
        found.retain(|change| change.group.first().is_some_and(|name| name == "Orderer"));
        Self {
            differences: found.iter().map(describe).collect(),
            ..Self::default()
        }
    }
}

fn describe(change: &Change) -> String {
    change
        .to_string()
        .trim_start()
        .replace(char::is_control, " ")
}
