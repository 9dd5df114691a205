//! Plans the commit of a chaincode definition: who endorses it, and whose approvals it waits for.

use super::planner::Planner;
use super::rollout::Rollout;
use crate::action::{LifecycleCall, Step, Wait};
use fabkube_desired::DesiredNode;
use fabkube_network::Rule;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::BTreeSet;

impl<'a> Planner<'a> {
    /// The step that commits the definition in the files with this sequence.
    pub(super) fn commit_step(&self, rollout: &Rollout<'_, 'a>, sequence: i64) -> Step {
        let commit_policy = rollout
            .view
            .comparison
            .map(|comparison| &comparison.commit_policy);
        let sufficient_endorsers = self.fewest_sufficient_endorsers(rollout, commit_policy);

        let one_peer_per_org = self.commit_endorsers(rollout, 1);
        let ready_msp_ids: BTreeSet<_> = one_peer_per_org
            .iter()
            .map(|peer| peer.msp_id.as_str())
            .collect();
        let all_peers_of_ready_orgs = ready_msp_ids
            .iter()
            .flat_map(|msp_id| &rollout.peers_by_msp_id[msp_id])
            .copied()
            .collect();
        let awaits_unready_peers = sufficient_endorsers.is_none()
            && choose_endorsers(commit_policy, all_peers_of_ready_orgs).is_some();
        let call = if sufficient_endorsers.is_some() || awaits_unready_peers {
            LifecycleCall::Commit
        } else {
            LifecycleCall::CommitWithOthers
        };

        let definition = Definition {
            sequence,
            ..rollout.chaincode.definition.clone()
        };
        let mut endorsers = sufficient_endorsers.unwrap_or(one_peer_per_org);
        // Managed peers come first, because the administrator of the first endorser signs.
        endorsers.sort_by_key(|peer| !self.scope.manages(&peer.org));
        let mut step = rollout.lifecycle_step(call, definition, &endorsers);
        // Transactions that were endorsed with the old definition are invalid after the commit.
        step.interrupts_clients = rollout.observed.committed.is_some();

        let mut awaited_orgs = self.partners_without_approval(rollout);
        let unmet_policy =
            commit_policy.filter(|policy| !self.has_enough_approvals(rollout, policy));
        if let Some(policy) = unmet_policy {
            for msp_id in policy.msp_ids() {
                if !self.counts_as_approved(rollout, msp_id)
                    && rollout.view.desired.must_approve(msp_id, rollout.chaincode)
                {
                    awaited_orgs.insert(msp_id);
                }
            }
        }
        let awaits_approvals = !awaited_orgs.is_empty() || unmet_policy.is_some();
        if awaits_approvals && !rollout.awaits_config_update {
            if let Some(committed) = &rollout.observed.committed {
                let note = format!("version {} serves until then", committed.version);
                step.details.push(note);
            }
            step.awaited_orgs = awaited_orgs.into_iter().map(str::to_owned).collect();
            return step.with_wait_if_unset(Some(Wait::OtherOrgs));
        }

        let awaits_managed_org = self.managed_msp_ids(rollout).into_iter().any(|msp_id| {
            !ready_msp_ids.contains(msp_id) || self.awaits_package_or_server(rollout, msp_id)
        });
        step.deferred_if(awaits_unready_peers || awaits_managed_org)
    }

    /// Ready peers that satisfy the policy, with as few of each org as it allows.
    fn fewest_sufficient_endorsers(
        &self,
        rollout: &Rollout<'_, 'a>,
        policy: Option<&Rule>,
    ) -> Option<Vec<&'a DesiredNode>> {
        let max_peers_per_org = rollout.peers_by_msp_id.values().map(Vec::len).max()?;
        (1..=max_peers_per_org)
            .map(|limit_per_org| self.commit_endorsers(rollout, limit_per_org))
            .find_map(|peers| choose_endorsers(policy, peers))
    }

    /// The MSP IDs of the partners in the channel that have not approved yet. A partner approves
    /// when its peers and its server are ready for the commit.
    fn partners_without_approval(&self, rollout: &Rollout<'_, 'a>) -> BTreeSet<&str> {
        self.scope
            .partners()
            .map(|partner| partner.msp_id.as_str())
            .filter(|msp_id| rollout.peers_by_msp_id.contains_key(msp_id))
            .filter(|msp_id| !self.counts_as_approved(rollout, msp_id))
            .collect()
    }

    fn has_enough_approvals(&self, rollout: &Rollout<'_, 'a>, policy: &Rule) -> bool {
        policy.is_satisfiable_by(|principal| {
            principal.role.is_satisfied_by_peers()
                && self.counts_as_approved(rollout, &principal.msp_id)
        })
    }

    /// Whether an org has approved the next definition, or this run approves it for the org.
    fn counts_as_approved(&self, rollout: &Rollout<'_, 'a>, org: &str) -> bool {
        self.acts_for(rollout, org) || rollout.observed.is_next_approved_by(org)
    }

    /// The ready peers of the orgs that count as approved.
    fn commit_endorsers(
        &self,
        rollout: &Rollout<'_, 'a>,
        limit_per_org: usize,
    ) -> Vec<&'a DesiredNode> {
        rollout
            .peers_by_msp_id
            .keys()
            .filter(|msp_id| self.counts_as_approved(rollout, msp_id))
            .flat_map(|msp_id| {
                self.ready_endorsers(rollout, msp_id)
                    .into_iter()
                    .take(limit_per_org)
            })
            .collect()
    }
}

/// All `peers` if they satisfy the policy, or else some of them that do. `None` if none do.
fn choose_endorsers<'a>(
    policy: Option<&Rule>,
    peers: Vec<&'a DesiredNode>,
) -> Option<Vec<&'a DesiredNode>> {
    let Some(rule) = policy else {
        return Some(peers);
    };
    let msp_ids: Vec<_> = peers.iter().map(|peer| peer.msp_id.as_str()).collect();
    if rule.is_endorsed_by(&msp_ids) {
        return Some(peers);
    }

    // Fewer peers may still satisfy the rule, because Fabric assigns signatures greedily.
    let endorser_sets = rule.endorser_sets(&msp_ids);
    let smallest_set = endorser_sets.first()?;

    // The set is sorted, and repeats an org's MSP ID for each peer that it needs from that org.
    let mut endorsers = Vec::new();
    for org_entries in smallest_set.chunk_by(PartialEq::eq) {
        let msp_id = org_entries[0];
        let needed_peer_count = org_entries.len();
        let org_peers = peers.iter().filter(|peer| peer.msp_id == msp_id);
        endorsers.extend(org_peers.take(needed_peer_count));
    }
    Some(endorsers)
}
