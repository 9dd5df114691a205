//! Signs the removal of our organization from a channel that our peers have already left. No node of
//! ours has its configuration any more, so the user sees only what the proposal itself contains.

use crate::proposals::{self, WaitingProposal};
use crate::target::DeployTarget;
use crate::{Error, Question, UserInterface, discarding_warnings};
use fabkube_channel::{Review, SignableUpdate};
use fabkube_diagnostics::words::list_at_most;
use fabkube_network::{Network, Org, names};
use fabkube_reconcile::Observed;
use std::collections::{BTreeMap, BTreeSet};

/// A proposal that removes orgs whose peers have left its channel.
pub(crate) struct LateRemoval<'a> {
    target: &'a DeployTarget,
    msp_ids: BTreeSet<&'a str>,
}

impl<'a> LateRemoval<'a> {
    /// `None` if one of our nodes has the channel or should have it, or if the proposal keeps our orgs in it.
    pub(crate) fn find(
        target: &'a DeployTarget,
        observed: &Observed,
        proposal: &SignableUpdate,
    ) -> Option<Self> {
        let desired = &target.live.desired;
        let channel = &proposal.channel;
        let has_ledger = |node| observed.ledger(node, channel).is_some();
        if desired.channel(channel).is_some() || desired.nodes.iter().any(has_ledger) {
            return None;
        }

        // A signature of any other org would reveal it to the channel.
        let digests_name = names::digests_config_map(&desired.name, channel);
        let digests: Vec<_> = observed
            .inventory
            .channel_digests
            .iter()
            .filter_map(|(key, digests)| (key.name == digests_name).then_some(digests))
            .collect();
        let record = observed.inventory.records.get(channel);
        let orgs = target.network.orgs.iter();
        let mut former_members: Vec<_> = orgs
            .clone()
            .filter(|org| {
                digests
                    .iter()
                    .any(|stored| stored.has_peers_of(&org.msp_id))
            })
            .collect();
        if former_members.is_empty() && record.is_some() {
            // No run has ever finished the channel.
            former_members.extend(orgs.filter(|org| org.has_peers()));
        }

        let msp_ids: BTreeSet<_> = former_members
            .into_iter()
            .filter(|org| target.live.limits.signer_msp_ids.contains(&org.msp_id))
            .filter(|org| proposal.leaves_out_member(&group_names(&target.network, org)))
            .map(|org| org.msp_id.as_str())
            .collect();
        (!msp_ids.is_empty()).then_some(Self { target, msp_ids })
    }

    /// Shows the content of the proposal, and returns why signing it needs consent.
    pub(crate) fn show(
        &self,
        proposal: &SignableUpdate,
        user: &impl UserInterface,
    ) -> Result<Review, Error> {
        let known_msp_ids: Vec<_> = self.target.network.msp_ids().map(str::to_owned).collect();
        let summary = discarding_warnings(|problems| proposal.summary(&known_msp_ids, problems))?;
        let hazard = format!(
            "takes {} out of `{}`; your peers have left that channel, so fabkube cannot show what \
             else it removes",
            list_at_most(5, self.msp_ids.iter()),
            proposal.channel
        );
        for line in summary.lines() {
            user.note(line);
        }
        user.note(&format!("destructive: {hazard}"));

        Ok(Review {
            changes: Vec::new(),
            deviations: None,
            hazards: [hazard].into(),
            fatal_reason: None,
            required_signers: Vec::new(),
            signers: BTreeMap::new(),
        })
    }

    /// Signs the proposal with consent, and saves it for its sender, who submits it.
    pub(crate) async fn sign(
        &self,
        mut proposal: SignableUpdate,
        user: &impl UserInterface,
    ) -> Result<WaitingProposal, Error> {
        let review = self.show(&proposal, user)?;
        user.confirm(Question::Proposal(&review)).await?;

        for admin in &self.target.apply_inputs.administrators {
            if self.msp_ids.contains(admin.msp_id()) && !proposal.is_signed_by(admin) {
                proposal.add_signature(admin)?;
            }
        }
        proposals::save_for_sender(self.target, &proposal)
    }
}

/// The names that an org's group can have in the configuration of a channel.
fn group_names<'n>(network: &'n Network, org: &'n Org) -> Vec<&'n str> {
    network
        .channels
        .iter()
        .flat_map(|channel| channel.config.orgs())
        .filter(|(_, member)| member.msp_id == org.msp_id)
        .map(|(_, member)| member.name.as_str())
        .chain([org.msp_id.as_str(), org.short_name.as_str()])
        .collect()
}
