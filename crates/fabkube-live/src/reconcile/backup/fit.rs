//! Whether the nodes in the files can run with the data in a backup.

use super::BackupIndex;
use crate::reconcile::PlanInput;
use fabkube_generate::channel::Membership;
use fabkube_generate::crypto::RetiredKeys;
use fabkube_generate::desired::{
    Desired, DesiredChannel, DesiredNode, DesiredOrg, PlanFacts, digest,
};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::network::FabricVersion;
use std::collections::BTreeSet;

/// What a restore has to do besides replacing data.
#[derive(Default)]
pub struct RestoreAdjustments<'a> {
    /// The orderers that must start with keys that were replaced after the backup, each with those
    /// keys.
    pub former_keys: Vec<(&'a DesiredNode, &'a RetiredKeys)>,
    /// Whether the backup's channels accept keys that were replaced or revoked after it.
    pub accepts_old_keys: bool,
}

impl BackupIndex {
    /// Compares the backup with the files, and returns what a restore must adjust. Fails if the
    /// nodes could not use the backup. `former` are the keys that the project has replaced.
    pub fn fit<'a>(
        &self,
        input: &'a PlanInput,
        former: &'a [RetiredKeys],
    ) -> Result<RestoreAdjustments<'a>, Problem> {
        let desired = &input.desired;
        self.check_network(input)?;
        let goes_back = super::has_orderers(input.scope(), self);
        // Only peers of Fabric 2 can skip the stages of an upgrade.
        let wanted = desired.version;
        if let Some(saved) = FabricVersion::observed(&self.fabric_version)
            && ((saved.major, saved.minor) > (wanted.major, wanted.minor)
                || saved.major < wanted.major && (goes_back || saved.major < 2))
        {
            return Err(self.needs_its_files(&format!(
                "is of Fabric {saved}, but your files have {wanted}"
            )));
        }

        let mut fit = RestoreAdjustments::default();
        if !goes_back {
            return Ok(fit);
        }
        for channel in &desired.channels {
            self.check_consensus(channel)?;
            self.add_former_keys(desired, channel, former, &mut fit)?;
        }
        let has_revocations = desired
            .orgs
            .iter()
            .all(|org| self.has_revocations_of(org, &input.facts));
        fit.accepts_old_keys = !fit.former_keys.is_empty() || !has_revocations;
        Ok(fit)
    }

    fn has_revocations_of(&self, org: &DesiredOrg, facts: &PlanFacts) -> bool {
        let saved: BTreeSet<_> = self
            .records
            .iter()
            .filter_map(|record| record.revoked.get(&org.msp_id))
            .flatten()
            .collect();
        facts
            .revocations_of(org)
            .iter()
            .all(|name| saved.contains(name))
    }

    fn membership(&self, channel: &str) -> Option<Membership> {
        let saved = self.channels.get(channel)?;
        Some(Membership {
            consensus: saved.consensus.clone(),
            consenters: saved.consenters.clone(),
            ..Membership::default()
        })
    }

    fn check_consensus(&self, channel: &DesiredChannel) -> Result<(), Problem> {
        let Some(saved) = self.membership(&channel.name) else {
            return Ok(());
        };
        // A channel without consenters in the files can inherit them.
        let has_gained_consenters = saved.quorum().is_none() && !channel.consenters.is_empty();
        if saved.is_bft() != channel.is_bft || has_gained_consenters {
            return Err(self.needs_its_files(&format!(
                "has `{}` with the consensus type `{}`, unlike your files",
                channel.name, saved.consensus
            )));
        }
        Ok(())
    }

    /// The digests of the TLS keys of a channel's consenters, and how many of them make a quorum.
    fn consenters(&self, channel: &str) -> Option<(BTreeSet<String>, usize)> {
        if let Some(saved) = self.membership(channel) {
            let keys = saved.consenters.iter().map(|key| digest(key.as_bytes()));
            return Some((keys.collect(), saved.quorum()?));
        }
        let record = self
            .records
            .iter()
            .find(|record| record.channel == channel)?;
        let keys: BTreeSet<_> = record
            .orderers
            .iter()
            .filter_map(|name| record.keys.get(name)?.split(' ').next())
            .map(str::to_owned)
            .collect();
        let needed = keys.len() / 2 + 1;
        (!keys.is_empty()).then_some((keys, needed))
    }

    fn add_former_keys<'a>(
        &self,
        desired: &'a Desired,
        channel: &'a DesiredChannel,
        former: &'a [RetiredKeys],
        fit: &mut RestoreAdjustments<'a>,
    ) -> Result<(), Problem> {
        let Some((keys, needed)) = self.consenters(&channel.name) else {
            return Ok(());
        };
        let is_saved = |key: &str| keys.contains(&digest(key.as_bytes()));
        let mut votes = 0;
        for orderer in desired.orderers_of(channel) {
            let is_current = orderer.tls_key.as_deref().is_some_and(is_saved);
            let old = former
                .iter()
                .find(|keys| keys.holder == orderer.common_name && is_saved(keys.tls_key()));
            votes += usize::from(is_current || old.is_some());
            if !is_current && let Some(keys) = old {
                fit.former_keys.push((orderer, keys));
            }
        }
        // `targets` refuses the orderers of other companies.
        if votes >= needed || channel.has_other_consenters {
            return Ok(());
        }
        let message = format!(
            "the backup `{}` needs the keys of {needed} of its consenters for `{}`, but your \
             project has {votes}",
            self.name, channel.name
        );
        let help = "if they have got new keys since, put their folders `renewed-…` back into \
                    `crypto-config`; if you have removed them, use the files of that time; or \
                    restore a newer backup";
        Err(Problem::new(Code::UnusableBackup, message).help(help))
    }

    fn needs_its_files(&self, reason: &str) -> Problem {
        Self::unusable(&self.name, reason).help(
            "check out the files of that time, and run this command again; afterwards, you can \
             upgrade again (`fabkube explain upgrade`)",
        )
    }
}
