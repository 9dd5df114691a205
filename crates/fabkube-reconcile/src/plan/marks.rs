//! Marks the volumes of nodes with their network, before the nodes join a channel.

use super::draft::Plan;
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, ActionKind, Effect, Step, Wait};
use crate::genesis::MarkConflict;
use crate::hazard::Harm;
use crate::owner::LedgerVerdict;
use fabkube_desired::DesiredNode;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Adds the steps that mark volume claims with their network, and makes joins wait for them.
    pub(super) fn with_volume_marks(&self, views: &[ChannelView<'_>], mut plan: Plan) -> Plan {
        // A volume restored from a snapshot has ledgers but no mark, and may be another network's.
        // One matching genesis block is proof for all nodes, because their later blocks are
        // compared with each other.
        let has_matching_genesis_block = self
            .desired
            .nodes
            .iter()
            .any(|node| self.has_matching_ledger(node));
        let may_have_to_start_again = self.may_have_to_start_again(views);

        let mut nodes_to_mark = BTreeSet::new();
        for node in self.managed_nodes() {
            let claim = node.key.data_claim();
            let Some(observed_claim) = self.observed.inventory.claims.get(&claim) else {
                continue;
            };
            let Some(desired_mark) = self.desired.volume_mark(node) else {
                continue;
            };
            let old_mark = observed_claim.mark.as_ref();
            let has_matching_mark = old_mark.is_some_and(|mark| mark.matches(&desired_mark));
            let has_verified_blocks = has_matching_genesis_block && self.has_reported_blocks(node);
            let belongs_to_network =
                has_matching_mark || has_verified_blocks || self.observed.has_no_ledgers(node);
            if !belongs_to_network {
                continue;
            }

            // The volume is ours, so a mark that says otherwise has the wrong genesis blocks.
            let wrong_fingerprints = match old_mark {
                Some(old_mark) if !has_matching_mark => old_mark.genesis_fingerprints.clone(),
                _ => BTreeSet::new(),
            };
            let mut new_mark = desired_mark.merged_with(old_mark);
            new_mark
                .genesis_fingerprints
                .retain(|fingerprint| !wrong_fingerprints.contains(fingerprint));
            for (channel, genesis) in &self.input.channels.genesis {
                if self.observed.agrees_with_genesis(self.input, node, channel) {
                    new_mark
                        .channels
                        .insert(channel.clone(), genesis.fingerprint.clone());
                }
            }
            if old_mark != Some(&new_mark) {
                nodes_to_mark.insert(&node.key);
                let action = Action::MarkVolume {
                    claim,
                    mark: new_mark,
                    wrong_fingerprints,
                };
                let step = Step::new(action, Effect::None, "mark volume", &node.key);
                plan.add(step.deferred_if(may_have_to_start_again));
            }
        }

        let mut conflicts = self.observed.mark_conflicts(self.input);
        let namespaces = self.scope.managed_namespaces();
        conflicts.retain(|conflict| match conflict.node {
            Some(node) => nodes_to_mark.contains(&node.key),
            None => namespaces.contains(conflict.claim.namespace.as_str()),
        });
        for claim_conflicts in conflicts.chunk_by(|one, next| one.claim == next.claim) {
            plan.steps
                .extend(step_to_overrule_removed_node(claim_conflicts));
        }

        // A volume gets its mark before its node joins a channel, and no mark has another block.
        for step in &mut plan.steps {
            if matches!(&step.action, Action::Join { node, .. } if nodes_to_mark.contains(node) || !conflicts.is_empty())
            {
                step.wait.get_or_insert(Wait::EarlierSteps);
            }
        }
        plan
    }

    /// Whether `check_genesis` will ask for `--new-network` if the nodes that have not answered yet
    /// are empty too. Until that is known, a mark would only make the new network look foreign.
    fn may_have_to_start_again(&self, views: &[ChannelView<'_>]) -> bool {
        let has_silent_node = self
            .managed_nodes()
            .any(|node| self.observed.ledgers(node).is_none());
        has_silent_node
            && views
                .iter()
                .all(|view| view.observed.is_none() && view.stored_record.is_none())
            && views.iter().any(|view| {
                !view.is_shared() && self.genesis_part_missing_from_files(view.name()).is_some()
            })
    }

    fn has_matching_ledger(&self, node: &DesiredNode) -> bool {
        self.observed
            .matching_ledgers(self.input, node)
            .next()
            .is_some()
    }

    /// Keeps only the steps that start nodes, as long as the marks have other genesis blocks and no
    /// ledger has shown whether they are right. Only a running node can show that.
    pub(super) fn restrict_until_ledgers_are_compared(&self, mut plan: Plan) -> Plan {
        let pending_nodes = match self.observed.ledger_verdict(self.input) {
            LedgerVerdict::Pending(nodes) => nodes,
            _ => self.observed.nodes_with_doubtful_genesis(self.input),
        };
        if pending_nodes.is_empty() {
            return plan;
        }

        plan.unread_channels.extend(
            self.desired
                .channels
                .iter()
                .map(|channel| channel.name.clone()),
        );

        let has_node_without_pod = pending_nodes.iter().any(|node| self.pod(node).is_none());
        if has_node_without_pod {
            // A node must run to report its genesis block, so keep the steps that start it.
            plan.steps.retain(|step| {
                matches!(
                    step.action.kind(),
                    ActionKind::Object | ActionKind::Volume | ActionKind::Start
                ) || matches!(step.action, Action::WriteHosts { .. })
            });
        } else {
            plan.steps.clear();
        }
        for node in pending_nodes {
            plan.add(Step::wait_only(
                &node.key,
                "its volume may have another network (FK0920), so it must first show its genesis \
                 block",
            ));
        }
        plan
    }

    fn has_reported_blocks(&self, node: &DesiredNode) -> bool {
        !self.may_hide_ledgers(node)
            && node
                .channels
                .iter()
                .filter_map(|channel| self.observed.ledger(node, channel))
                .any(|ledger| ledger.genesis_data_hash.is_some() || !ledger.block_hashes.is_empty())
    }
}

/// The step that takes the conflicting channels out of one mark, if the files no longer have its
/// node. It needs consent, because no node can say what that volume contains.
fn step_to_overrule_removed_node(conflicts: &[MarkConflict<'_>]) -> Option<Step> {
    let first = conflicts
        .first()
        .filter(|conflict| conflict.node.is_none())?;
    let mut mark = first.mark.clone();
    for conflict in conflicts {
        mark.channels.remove(conflict.channel);
    }

    let harm = Harm::AbandonsLedger {
        channel: first.channel.to_owned(),
    };
    let hazard = harm.identified_by(&[&first.claim.qualified(), first.marked_block]);
    let action = Action::MarkVolume {
        claim: first.claim.clone(),
        mark,
        wrong_fingerprints: BTreeSet::new(),
    };
    Some(Step::new(action, Effect::Remove, "abandon volume", first.claim).with_hazard(hazard))
}
