//! Decides who has changed a value that fabkube has no record of. The files of a network that has
//! run for years are rarely up to date, so in doubt the running channel is right.

use super::definitions::key_in_record;
use super::view::ChannelView;
use crate::record::{DifferenceOrigin, Record};
use fabkube_channel::SettingKey;
use fabkube_desired::DesiredChaincode;
use fabkube_network::CreatedBy;

impl<'a> ChannelView<'a> {
    /// The record in the cluster, unless it is [provisional](Record::is_provisional), or is that of
    /// a discarded channel with the same name.
    pub(super) fn non_provisional_record(&self) -> Option<&'a Record> {
        self.stored_record.filter(|record| {
            let blocks = record
                .genesis_fingerprint
                .as_ref()
                .zip(self.genesis_fingerprint);
            !record.is_provisional && blocks.is_none_or(|(recorded, current)| recorded == current)
        })
    }

    /// Whether fabkube or its Job has managed the running channel before.
    pub(super) fn has_record_or_digests(&self) -> bool {
        self.non_provisional_record().is_some() || !self.deployed_digests.is_empty()
    }

    /// Whether earlier files had a chaincode. A move adds it after the channel has got its record.
    pub(super) fn was_in_earlier_files(&self, chaincode: &DesiredChaincode) -> bool {
        let is_in_record = self.stored_record.is_some_and(|record| {
            record.value_digests.contains_key(&key_in_record(chaincode))
                || record.approvals.contains_key(&chaincode.name)
        });
        is_in_record
            || self.deployed_digests.iter().any(|digests| {
                digests
                    .deployed_chaincodes()
                    .any(|name| name == chaincode.name)
            })
    }

    /// Whether the configuration is known to be the one in the genesis block.
    fn was_never_updated(&self) -> bool {
        // The transaction that creates a channel counts as its first update.
        let first_sequence = u64::from(self.desired.created_by == CreatedBy::Transaction);
        // A peer that has just joined shows the genesis block, however old the channel is.
        let has_own_consenter = !self.quorum.own_consenters.is_empty();
        has_own_consenter && self.sequence() <= first_sequence
    }

    /// Why a setting without a record differs from the files, judged by the Job's digests and the
    /// genesis block. A digest is `None` if the setting does not exist on that side.
    pub(super) fn infer_origin_without_record(
        &self,
        key: &SettingKey,
        running_digest: Option<&str>,
        wanted_digest: Option<&str>,
    ) -> DifferenceOrigin {
        let is_addition = running_digest.is_none();
        // Other companies wrote the genesis block, so it says nothing about our earlier files.
        if self.is_defined_by_others {
            return if is_addition || self.only_adds_anchor_peers(key) {
                DifferenceOrigin::FilesChanged
            } else {
                DifferenceOrigin::Unknown
            };
        }

        let setting_name = key.to_string();
        let was_deployed_with = |digest: Option<&str>| {
            self.deployed_digests
                .iter()
                .any(|digests| digests.has_settings() && digests.has_value(&setting_name, digest))
        };
        if self.was_never_updated() || was_deployed_with(running_digest) {
            return DifferenceOrigin::FilesChanged;
        }

        let genesis_digest = self
            .genesis_settings
            .and_then(|settings| settings.get(key))
            .map(|setting| setting.digest.as_str());
        let files_equal_genesis =
            self.genesis_settings.is_some() && genesis_digest == wanted_digest;
        // The Job skips some updates, such as a renewed certificate, so its digests prove that a
        // value was in the channel only if the Job can apply that kind of change.
        let can_job_apply_change = if is_addition {
            key.is_member_or_consenter()
        } else {
            self.deployed_digests
                .iter()
                .any(|digests| digests.is_editable_by_job(&setting_name))
        };
        let are_files_unchanged = files_equal_genesis
            || (can_job_apply_change && was_deployed_with(wanted_digest))
            || (!is_addition && self.wants_default_anchor_peers(key));
        if are_files_unchanged {
            return DifferenceOrigin::ChannelChanged;
        }

        // Without the genesis block, only anchor peers are known to be absent at first.
        let was_absent_at_genesis = match self.genesis_settings {
            Some(_) => genesis_digest.is_none(),
            None => key.is_value_named("AnchorPeers"),
        };
        // A member that the genesis block lacks may have been added and deliberately removed since.
        let is_new_value = is_addition && was_absent_at_genesis && !key.is_member_or_consenter();
        if is_new_value {
            DifferenceOrigin::FilesChanged
        } else {
            DifferenceOrigin::Unknown
        }
    }

    /// Whether a setting has anchor peers, and the files keep all that the channel has.
    fn only_adds_anchor_peers(&self, key: &SettingKey) -> bool {
        key.is_value_named("AnchorPeers")
            && self
                .comparison
                .and_then(|comparison| comparison.running.get(key).zip(comparison.wanted.get(key)))
                .is_some_and(|(running, wanted)| wanted.content.includes(&running.content))
    }

    /// Whether a setting has the anchor peers of an org for which the files name none.
    fn wants_default_anchor_peers(&self, key: &SettingKey) -> bool {
        key.is_value_named("AnchorPeers")
            && key
                .group
                .last()
                .is_some_and(|org| self.desired.orgs_without_anchors.contains(org))
    }
}
