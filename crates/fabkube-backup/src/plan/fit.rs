//! Whether the nodes in the files can run with the data in a backup.

use super::BackupIndex;
use fabkube_channel::Membership;
use fabkube_crypto::RetiredKeys;
use fabkube_desired::{Desired, DesiredChannel, DesiredNode, DesiredOrg, PlanFacts, digest};
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::FabricVersion;
use fabkube_reconcile::PlanInput;
use std::collections::BTreeSet;

/// What a restore has to do besides replacing data.
#[derive(Default)]
pub struct RestoreAdjustments<'a> {
    /// The orderers that must start with keys that were replaced after the backup, each with those
    /// keys.
    pub retired_keys: Vec<(&'a DesiredNode, &'a RetiredKeys)>,
    /// Whether the backup's channels accept keys that were replaced or revoked after it.
    pub accepts_old_keys: bool,
}

impl BackupIndex {
    /// Compares the backup with the files, and returns what a restore must adjust. Fails if the
    /// nodes could not use the backup. `retired_keys` are the keys that the project has replaced.
    pub fn restore_adjustments<'a>(
        &self,
        input: &'a PlanInput,
        retired_keys: &'a [RetiredKeys],
    ) -> Result<RestoreAdjustments<'a>, Problem> {
        let desired = &input.desired;
        self.check_network(input)?;
        self.check_fabric_version(input)?;

        let mut adjustments = RestoreAdjustments::default();
        if !super::has_saved_orderers(input.scope(), self) {
            return Ok(adjustments);
        }
        for channel in &desired.channels {
            self.check_consensus(channel)?;
            self.add_retired_keys_and_check_quorum(
                desired,
                channel,
                retired_keys,
                &mut adjustments,
            )?;
        }

        let has_all_revocations = desired
            .orgs
            .iter()
            .all(|org| self.has_revocations_of(org, &input.facts));
        adjustments.accepts_old_keys = !adjustments.retired_keys.is_empty() || !has_all_revocations;
        Ok(adjustments)
    }

    fn check_fabric_version(&self, input: &PlanInput) -> Result<(), Problem> {
        let Some(saved_version) = FabricVersion::parse_reported(&self.fabric_version) else {
            return Ok(());
        };
        let desired_version = input.desired.version;
        let is_downgrade = !desired_version.is_at_least(saved_version.major, saved_version.minor);
        let is_major_upgrade = saved_version.major < desired_version.major;

        // A major upgrade needs stages, unless only peers of Fabric 2 or later are restored.
        let restores_orderers = super::has_saved_orderers(input.scope(), self);
        let needs_staged_upgrade =
            is_major_upgrade && (restores_orderers || saved_version.major < 2);
        if is_downgrade || needs_staged_upgrade {
            return Err(self.files_mismatch_problem(&format!(
                "is of Fabric {saved_version}, but your files have {desired_version}"
            )));
        }
        Ok(())
    }

    fn has_revocations_of(&self, org: &DesiredOrg, facts: &PlanFacts) -> bool {
        let saved_revocations: BTreeSet<_> = self
            .records
            .iter()
            .filter_map(|record| record.revoked.get(&org.msp_id))
            .flatten()
            .collect();
        facts
            .revocations_of(org)
            .iter()
            .all(|name| saved_revocations.contains(name))
    }

    fn membership(&self, channel: &str) -> Option<Membership> {
        let saved_channel = self.channels.get(channel)?;
        Some(Membership {
            consensus: saved_channel.consensus,
            consenter_keys: saved_channel.consenters.clone(),
            ..Membership::default()
        })
    }

    fn check_consensus(&self, channel: &DesiredChannel) -> Result<(), Problem> {
        let Some(saved_membership) = self.membership(&channel.name) else {
            return Ok(());
        };

        // Accept consenters that only the backup has, because a channel that lists none in the
        // files can inherit them.
        let had_consenters = saved_membership.quorum().is_some();
        let has_gained_consenters = !had_consenters && !channel.consenters.is_empty();
        if saved_membership.is_bft() != channel.is_bft || has_gained_consenters {
            return Err(self.files_mismatch_problem(&format!(
                "has `{}` with the consensus type `{}`, unlike your files",
                channel.name, saved_membership.consensus
            )));
        }
        Ok(())
    }

    /// The digests of the TLS keys of a channel's consenters, and how many of them make a quorum.
    fn consenter_digests_and_quorum(&self, channel: &str) -> Option<(BTreeSet<String>, usize)> {
        if let Some(membership) = self.membership(channel) {
            let key_digests = membership
                .consenter_keys
                .iter()
                .map(|key| digest(key.as_bytes()));
            return Some((key_digests.collect(), membership.quorum()?));
        }

        // If the backup lacks the channel's membership, its record names the orderers.
        let record = self
            .records
            .iter()
            .find(|record| record.channel == channel)?;
        let key_digests: BTreeSet<_> = record
            .orderers
            .iter()
            .filter_map(|name| record.tls_key_digest(name))
            .map(str::to_owned)
            .collect();
        let majority = key_digests.len() / 2 + 1;
        (!key_digests.is_empty()).then_some((key_digests, majority))
    }

    fn add_retired_keys_and_check_quorum<'a>(
        &self,
        desired: &'a Desired,
        channel: &'a DesiredChannel,
        retired_keys: &'a [RetiredKeys],
        adjustments: &mut RestoreAdjustments<'a>,
    ) -> Result<(), Problem> {
        let Some((saved_key_digests, quorum)) = self.consenter_digests_and_quorum(&channel.name)
        else {
            return Ok(());
        };

        let is_saved_consenter =
            |fingerprint: &str| saved_key_digests.contains(&digest(fingerprint.as_bytes()));
        let mut usable_key_count = 0;
        for orderer in desired.orderers_of(channel) {
            let has_same_key = orderer
                .tls_key_fingerprint
                .as_deref()
                .is_some_and(is_saved_consenter);
            if has_same_key {
                usable_key_count += 1;
                continue;
            }
            let matching_retired_keys = retired_keys.iter().find(|keys| {
                keys.holder == orderer.common_name && is_saved_consenter(keys.tls_key_fingerprint())
            });
            if let Some(keys) = matching_retired_keys {
                usable_key_count += 1;
                adjustments.retired_keys.push((orderer, keys));
            }
        }

        if usable_key_count >= quorum {
            return Ok(());
        }
        if channel.has_external_consenters {
            // `restore_targets` refuses such a channel with its own message.
            return Ok(());
        }
        let message = format!(
            "the backup `{}` needs the keys of {quorum} of its consenters for `{}`, but your \
             project has {usable_key_count}",
            self.name, channel.name
        );
        let help = "if they have got new keys since, put their folders `renewed-…` back into \
                    `crypto-config`; if you have removed them, use the files of that time; or \
                    restore a newer backup";
        Err(Problem::new(Code::UnusableBackup, message).help(help))
    }

    fn files_mismatch_problem(&self, reason: &str) -> Problem {
        Self::unusable_problem(&self.name, reason).help(
            "check out the files of that time, and run this command again; afterwards, you can \
             upgrade again (`fabkube explain upgrade`)",
        )
    }
}
