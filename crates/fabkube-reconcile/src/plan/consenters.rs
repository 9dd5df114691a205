//! Adds, removes and replaces consenters, one at a time, and never gives up a quorum.
//!
//! A new consenter first joins as a follower, fetches blocks up to its *goal*, and is then added to
//! the configuration. A Raft consenter that has lost its ledger has also forgotten its votes, and
//! would crash at the leader's first message. So it is first removed from the configuration, and
//! then goes the way of a new one.
//!
//! For each channel, `lost_orderers` runs first, then `rejoin_wait` as a part of the joins,
//! `record_follower_goal_heights`, and `consenter_updates`. The later ones read what the earlier
//! ones have put into the record.

use super::difference::{Difference, is_consenter_entry_for, workload_at};
use super::draft::Draft;
use super::planner::{LedgerPresence, Planner};
use super::view::ChannelView;
use crate::action::{Effect, Step, Wait};
use crate::quorum::Vote;
use fabkube_channel::{
    ChannelSettings, ConsenterEntry, Operation, Setting, SettingContent, SettingKey, SettingPart,
};
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem};
use std::collections::BTreeSet;

/// When the update of a consenter runs, compared with the others of its channel.
#[derive(Clone, Copy)]
struct ConsenterChange {
    /// Whether the consenter works. Those that do not come first, because changing them costs no
    /// vote. One that fabkube cannot ask counts as working, unless the leader misses it.
    is_working: bool,
    operation: Operation,
    /// Whether the consenter is the leader, which comes last so that there is only one election.
    is_leader: bool,
}

impl<'a> Planner<'a> {
    fn has_ledger(&self, node: &DesiredNode, view: &ChannelView<'_>) -> bool {
        matches!(
            self.ledger_presence(node, view.name()),
            LedgerPresence::Present(_)
        )
    }

    /// Whether a node that this run manages does not answer.
    fn is_unreachable(&self, node: &DesiredNode, view: &ChannelView<'_>) -> bool {
        let presence = self.ledger_presence(node, view.name());
        self.scope.manages(&node.org)
            && matches!(presence, LedgerPresence::Unknown | LedgerPresence::NewNode)
    }

    /// A refusal for each orderer that the files would delete, although a channel keeps it as a
    /// consenter. That would cost the channel a vote, and perhaps its quorum.
    pub(super) fn kept_consenter_problems(&self, views: &[ChannelView<'a>]) -> Vec<Problem> {
        let problem_of = |orderer: &NamespacedName| {
            let view = views
                .iter()
                .find(|view| self.keeps_consenter(view, orderer))?;
            let message = format!(
                "`{orderer}` is no longer in crypto-config.yaml, but stays a consenter of `{}`",
                view.name()
            );
            let help = "also remove it from the consenters and the `OrdererEndpoints` in configtx.yaml, \
                 or put it back; if somebody else now runs this orderer, delete its StatefulSet \
                 first";
            Some(
                Problem::new(Code::ChangeNotPermitted, message)
                    .at(&view.desired.place)
                    .help(help),
            )
        };
        // Only the objects show former namespaces, and without manifests, only the workloads are seen.
        let deletable_objects = self.deletable_objects().into_iter();
        let removed_nodes: BTreeSet<_> = deletable_objects
            .filter(|(object, _)| object.kind == "StatefulSet")
            .map(|(object, _)| &object.key)
            .chain(self.observed.removed_nodes(self.desired))
            .collect();
        removed_nodes.into_iter().filter_map(problem_of).collect()
    }

    /// Whether the profile of a channel keeps the key of the consenter that runs in a StatefulSet,
    /// and no node of the files takes over that key.
    fn keeps_consenter(&self, view: &ChannelView<'a>, stateful_set: &NamespacedName) -> bool {
        if view.is_defined_by_others {
            return false;
        }
        // If the files drop all of our nodes in a channel, no node is asked for its configuration.
        let genesis = self.input.channels.genesis.get(view.name());
        let genesis_comparison = genesis.and_then(|genesis| genesis.comparison.as_ref());
        let Some(comparison) = view.comparison.or(genesis_comparison) else {
            return false;
        };

        comparison.running.iter().any(|(key, setting)| {
            let SettingContent::Consenter(consenter) = &setting.content else {
                return false;
            };
            comparison.wanted.contains_key(key)
                && !self
                    .desired
                    .orderers()
                    .any(|node| is_consenter_entry_for(key, node))
                && self.runs_in(consenter, stateful_set, &comparison.running)
        })
    }

    /// Whether a consenter of a channel with these `settings` runs in a StatefulSet. An exposed
    /// orderer names its Service only in its certificate, but so can a partner in another cluster.
    fn runs_in(
        &self,
        consenter: &ConsenterEntry,
        stateful_set: &NamespacedName,
        settings: &ChannelSettings,
    ) -> bool {
        if self.host_leads_to(consenter.host(), stateful_set) {
            return true;
        }

        let workload = self.observed.workloads.get(stateful_set);
        let msp_id = workload.and_then(|workload| workload.msp_id.as_ref());
        let is_of_other_org = msp_id.is_some_and(|msp_id| {
            !settings
                .values()
                .filter_map(Setting::msp)
                .any(|msp| msp.id == *msp_id && consenter.belongs_to(msp))
        });
        !is_of_other_org
            && consenter
                .certified_hosts()
                .iter()
                .any(|host| self.host_leads_to(host, stateful_set))
    }

    /// The Raft consenters that have lost their ledger, and that this run can replace. Also notes
    /// in the record which consenters have ever taken part: only that tells a lost ledger from one
    /// that has not been created yet.
    pub(super) fn record_orderers_and_find_lost(
        &self,
        view: &ChannelView<'a>,
        draft: &mut Draft<'a>,
    ) -> Vec<&'a DesiredNode> {
        if view.membership().is_none() {
            return Vec::new();
        }

        draft.record.orderers.clear();
        if view.is_new {
            return Vec::new();
        }

        // Only the record of who has voted tells a lost ledger from one that never existed.
        let quorum = &view.quorum;
        let assume_all_have_voted = self.must_assume_all_have_voted(view);
        let mut lost_orderers = Vec::new();
        for &node in &quorum.own_consenters {
            let has_voted = view.has_recorded_orderer(node);
            let is_lost =
                self.lacks_ledger(node, view.name()) && (has_voted || assume_all_have_voted);
            if has_voted || is_lost || self.has_ledger(node, view) {
                draft.record.orderers.insert(node.key.name.clone());
            }
            if is_lost {
                lost_orderers.push(node);
            }
        }

        // A lost orderer is replaced by removing it, which needs a quorum, and joining it again,
        // which is impossible with a system channel.
        let can_replace = view.is_raft()
            && !self.desired.has_system_channel()
            && quorum.size - lost_orderers.len() >= quorum.needed_votes;
        if !can_replace {
            return Vec::new();
        }
        lost_orderers.retain(|node| self.scope.manages(&node.org));
        lost_orderers
    }

    /// Whether every consenter without a ledger counts as lost, because the record can miss one.
    fn must_assume_all_have_voted(&self, view: &ChannelView<'a>) -> bool {
        let quorum = &view.quorum;
        let consenters_with_ledger = quorum
            .own_consenters
            .iter()
            .filter(|node| self.has_ledger(node, view))
            .count();
        let has_transactions = view.height > 1;
        let is_in_use = has_transactions || consenters_with_ledger >= quorum.needed_votes;

        // Replacing a consenter that has never voted does no harm, but it could need the signatures
        // of other companies, so shared channels go by the record only.
        let manages_all_members = self.unmanaged_msp_ids(view).is_empty();
        manages_all_members && is_in_use
    }

    /// Notes the height that each follower must reach before it becomes a consenter. It is fixed
    /// when the follower is first seen, because in a busy channel it never has the newest block.
    pub(super) fn record_follower_goal_heights(
        &self,
        view: &ChannelView<'a>,
        draft: &mut Draft<'a>,
    ) {
        let old_goals = std::mem::take(&mut draft.record.goal_heights);
        for orderer in &view.orderers {
            if !view.desired.consenters.contains(&orderer.key) {
                continue;
            }
            let name = &orderer.key.name;
            let goal_height = match self.ledger_presence(orderer, view.name()) {
                LedgerPresence::Present(ledger) if ledger.is_passive_orderer => {
                    Some(old_goals.get(name).unwrap_or(&view.height))
                }
                LedgerPresence::Unknown => old_goals.get(name),
                LedgerPresence::Present(_) | LedgerPresence::Absent | LedgerPresence::NewNode => {
                    None
                }
            };
            if let Some(goal_height) = goal_height {
                draft.record.goal_heights.insert(name.clone(), *goal_height);
            }
        }
    }

    /// Why a consenter without a ledger may not join yet; `None` if it may. If too many start again
    /// without their blocks, they form a quorum of their own, and create other blocks with the same
    /// numbers.
    pub(super) fn rejoin_wait(
        &self,
        node: &DesiredNode,
        view: &ChannelView<'a>,
        draft: &mut Draft<'a>,
    ) -> Option<Wait> {
        let quorum = &view.quorum;
        let consenters_without_ledger: Vec<_> = quorum
            .own_consenters
            .iter()
            .filter(|consenter| self.lacks_ledger(consenter, view.name()))
            .copied()
            .collect();
        let others_have_quorum =
            quorum.size - consenters_without_ledger.len() >= quorum.needed_votes;
        if others_have_quorum && !view.is_raft() {
            // BFT tolerates a consenter that has forgotten its votes.
            return None;
        }

        // An unreachable consenter may lack the ledger too, or may be the only one that has it.
        if let Some(unreachable_node) = quorum
            .own_consenters
            .iter()
            .find(|consenter| self.is_unreachable(consenter, view))
        {
            let reason = format!("{}: the pod does not answer", unreachable_node.key);
            return Some(Wait::Network(reason));
        }

        let has_voted = draft.record.orderers.contains(&node.key.name);
        if !has_voted {
            return None;
        }
        if others_have_quorum {
            // The node is first removed from the consenters, and its join already waits for that.
            return None;
        }
        self.rejoin_wait_without_quorum(view, &consenters_without_ledger, draft)
    }

    /// Why the `empty_consenters` may not join a channel that has lost its quorum with them.
    fn rejoin_wait_without_quorum(
        &self,
        view: &ChannelView<'a>,
        empty_consenters: &[&DesiredNode],
        draft: &mut Draft<'a>,
    ) -> Option<Wait> {
        let quorum = &view.quorum;
        let synced_ledgers: Vec<_> = quorum
            .own_consenters
            .iter()
            .filter_map(|node| self.synced_ledger(node, view))
            .collect();
        // With two consenters, every block needs both votes, so either one has all blocks.
        let survivor_has_all_blocks = quorum.size == 2 && synced_ledgers.len() == 1;

        // A channel with only its genesis block has nothing to lose. But peers of other companies
        // and peers that do not answer may have more blocks.
        let has_transactions = view.height > 1;
        let may_be_unused = !has_transactions && !view.is_shared();
        let has_unreachable_peer = view
            .peers
            .iter()
            .any(|peer| self.is_unreachable(peer, view));
        let is_unused = may_be_unused && !has_unreachable_peer;
        if survivor_has_all_blocks || is_unused {
            // The old leader would expect the empty consenter to remember its votes.
            let has_old_leader = synced_ledgers
                .iter()
                .any(|ledger| ledger.is_leader == Some(true));
            let reason = format!("{}: waiting until the leader has stepped down", view.name());
            return has_old_leader.then_some(Wait::Network(reason));
        }
        if may_be_unused {
            // An unreachable peer may yet show that the channel is unused, so report no damage.
            return Some(Wait::EarlierSteps);
        }

        let max_listed = 5;
        let message = format!(
            "`{}` has lost its quorum with the ledgers of {}",
            view.name(),
            list_at_most(
                max_listed,
                empty_consenters.iter().map(|node| &node.key.name)
            )
        );
        let problem = Problem::new(Code::Damage, message)
            .help("restore their volumes from a backup (`fabkube explain damage`)");
        let is_already_reported = view.is_damaged || draft.plan.obstacles.contains(&problem);
        if !is_already_reported {
            draft.plan.obstacles.push(problem);
        }
        Some(Wait::EarlierSteps)
    }

    /// One update for each consenter that differs, in the order of their [`ConsenterChange`]s. The
    /// caller lets only the first one that is ready run. `lost_orderers` comes from
    /// [`Self::record_orderers_and_find_lost`].
    pub(super) fn consenter_updates(
        &self,
        view: &ChannelView<'a>,
        differences: &[&Difference<'a>],
        lost_orderers: &[&'a DesiredNode],
        draft: &Draft<'a>,
    ) -> Vec<Step> {
        let quorum = &view.quorum;
        let first_added_consenter = differences
            .iter()
            .find(|difference| difference.running.is_none())
            .map(|difference| difference.key);

        let mut steps = Vec::new();
        for difference in differences {
            // `None` if the consenter belongs to another company, or the files no longer have it.
            let node = view
                .orderers
                .iter()
                .copied()
                .find(|node| is_consenter_entry_for(difference.key, node));
            let change = self.classify_consenter_change(difference, node, view);
            let name = match node {
                Some(node) => node.key.name.as_str(),
                None => self.workload_name_or_address(difference.consenter_address()),
            };

            let mut step = self.update_step(view, &[difference]);
            step.details.clear();
            if change.operation == Operation::Add {
                step.title = format!("add consenter {name}");
                step.effect = Effect::Add;
                // With a second consenter, the channel has no quorum until that one votes.
                step.interrupts_clients =
                    quorum.size == 1 && Some(difference.key) == first_added_consenter;
                step = step.with_wait_if_unset(self.consenter_addition_wait(node, view, draft));
            } else if change.operation == Operation::Remove {
                step.title = format!("remove consenter {name}");
                step.effect = Effect::Remove;
                // A consenter that is not in the files is not observed, so it may be the leader.
                step.interrupts_clients = change.is_leader || node.is_none();
                if lost_orderers.iter().any(|orderer| orderer.key.name == name) {
                    step.hazards.clear();
                    step = step.with_reason("it has lost its ledger, and is added again");
                }
                // A working consenter stays until its successors vote, peers know their addresses,
                // and no peer's gateway sends transactions to it.
                let has_pending_additions = first_added_consenter.is_some();
                let must_stay = change.is_working
                    && (has_pending_additions
                        || view.replaces_all_endpoints()
                        || draft.has_stale_gateways);
                step = step
                    .deferred_if(must_stay)
                    .with_wait_if_unset(self.consenter_removal_wait(difference, node, view));
            } else if let Some(node) = node
                && view.lists_old_key_of(node)
            {
                step.title = format!("replace the key of consenter {name}");
                step.interrupts_clients = change.is_leader;
                // Override any wait for signatures, so that other orgs are asked to sign only once
                // the key can be replaced.
                step.wait = self.key_replacement_wait(node, view).or(step.wait);
            } else {
                step.title = format!("change consenter {name}");
                step.details = difference.diff_lines();
                // A consenter is briefly unreachable when its address changes, so all must work.
                step = step.deferred_if(quorum.available_votes < quorum.size);
            }
            steps.push((change, step));
        }

        // Consenters that do not work come first, because changing them costs no vote. The leader
        // comes after the others, so that there is only one election.
        steps.sort_by_key(|(change, _)| (change.is_working, change.operation, change.is_leader));
        steps.into_iter().map(|(_, step)| step).collect()
    }

    fn classify_consenter_change(
        &self,
        difference: &Difference<'a>,
        node: Option<&DesiredNode>,
        view: &ChannelView<'a>,
    ) -> ConsenterChange {
        let ledger = node.and_then(|node| self.ordering_ledger(node, view));
        let may_work_unseen = node.is_none() && !self.is_reported_down_by_leader(difference, view);
        ConsenterChange {
            is_working: may_work_unseen || ledger.is_some(),
            operation: difference.operation(),
            is_leader: ledger.is_some_and(|ledger| ledger.is_leader == Some(true)),
        }
    }

    /// The name of the StatefulSet at an address, if there is one; otherwise the address.
    fn workload_name_or_address(&self, address: &'a str) -> &'a str {
        self.observed
            .workloads
            .get_key_value(&workload_at(address))
            .map_or(address, |(key, _)| key.name.as_str())
    }

    /// What its pod and the record say about a consenter that the files lack, and that is therefore
    /// not asked. It has no vote if it is not ready, or last ran with another key than the channel's.
    fn apparent_vote(&self, consenter: &SettingKey, address: &str, view: &ChannelView<'a>) -> Vote {
        let workload_key = workload_at(address);
        let Some(workload) = self.observed.workloads.get(&workload_key) else {
            return Vote::Unknown;
        };
        if !workload.is_ready() {
            return Vote::Missing;
        }

        let SettingPart::Consenter(tls_key_fingerprint) = &consenter.part else {
            return Vote::Unknown;
        };
        let Some(record) = view.stored_record else {
            return Vote::Unknown;
        };
        if !record.key_digests.contains_key(&workload_key.name) {
            Vote::Unknown
        } else if record.has_other_key(&workload_key.name, tls_key_fingerprint) {
            Vote::Missing
        } else {
            // The consenter seems to run with the right key, but it has not been asked.
            Vote::Doubtful
        }
    }

    /// Whether the leader misses the vote of a consenter that the files lack. The leader only
    /// counts votes, so it must miss as many as there are such consenters without a sign of life.
    fn is_reported_down_by_leader(
        &self,
        difference: &Difference<'a>,
        view: &ChannelView<'a>,
    ) -> bool {
        let Some(comparison) = view.comparison else {
            return false;
        };
        let quorum = &view.quorum;
        let is_own_consenter = |key: &SettingKey| {
            quorum
                .own_consenters
                .iter()
                .any(|node| is_consenter_entry_for(key, node))
        };
        let silent_external_consenters: Vec<_> = comparison
            .running
            .iter()
            .filter_map(|(key, setting)| {
                let vote = self.apparent_vote(key, setting.consenter_address()?, view);
                let is_silent = matches!(vote, Vote::Missing | Vote::Unknown);
                (is_silent && !is_own_consenter(key)).then_some(key)
            })
            .collect();

        // The leader reports how many votes it misses, but not whose. So a silent consenter only
        // counts as down if enough votes are missing for all the silent ones.
        view.is_raft()
            && silent_external_consenters.contains(&difference.key)
            && silent_external_consenters.len() <= quorum.missing_external_votes()
    }

    /// Why a consenter may not be added yet; `None` if it may. A new consenter raises the quorum at
    /// once, but votes only when it has all blocks. So the present ones must be able to reach the
    /// new quorum without it.
    fn consenter_addition_wait(
        &self,
        own_orderer: Option<&DesiredNode>,
        view: &ChannelView<'a>,
        draft: &Draft<'a>,
    ) -> Option<Wait> {
        if let Some(orderer) = own_orderer {
            if self.key_rotation.awaits_turn(orderer) {
                return Some(Wait::EarlierSteps);
            }

            let goal_height = draft.record.goal_heights.get(&orderer.key.name);
            let ledger = self.observed.ledger(orderer, view.name());
            let has_caught_up = ledger
                .zip(goal_height)
                .is_some_and(|(ledger, goal_height)| ledger.height >= *goal_height);
            // With a system channel, an orderer gets the blocks only as a consenter.
            let can_be_added = has_caught_up || self.desired.has_system_channel();
            if !self.is_ready(orderer) || !can_be_added {
                let reason = format!(
                    "{}: is fetching the blocks of `{}`",
                    orderer.key,
                    view.name()
                );
                return Some(Wait::Network(reason));
            }
        }

        let quorum = &view.quorum;
        let quorum_after_addition = view.membership()?.quorum_for_size(quorum.size + 1)?;
        // Going from one consenter to two always pauses ordering until the new one votes, so never
        // require more votes than there are consenters now.
        let required_votes = quorum_after_addition.min(quorum.size);
        (quorum.available_votes < required_votes).then(|| view.quorum_wait())
    }

    /// Why a consenter may not be removed yet; `None` if it may. The remaining consenters must be a
    /// quorum of the smaller channel.
    fn consenter_removal_wait(
        &self,
        difference: &Difference<'a>,
        own_node: Option<&DesiredNode>,
        view: &ChannelView<'a>,
    ) -> Option<Wait> {
        let quorum = &view.quorum;
        let reliable_other_votes = quorum
            .consenters_with(Vote::Reliable)
            .filter(|consenter| own_node.is_none_or(|node| node.key != consenter.key))
            .count();
        let removes_working_consenter = match own_node {
            Some(node) => self.ordering_ledger(node, view).is_some(),
            // The apparent vote can be stale. Only Raft refuses a removal that costs the quorum
            // (`UnacceptableQuorumLoss` in Fabric), which makes a wrong guess harmless.
            None if view.is_raft() => {
                let vote = self.apparent_vote(difference.key, difference.consenter_address(), view);
                vote != Vote::Missing && !self.is_reported_down_by_leader(difference, view)
            }
            None => true,
        };

        // The votes that the leader reports include external consenters, but can be some seconds
        // old, so use the higher of the two counts.
        let reported_other_votes = if removes_working_consenter {
            quorum.available_votes.saturating_sub(1)
        } else {
            quorum.available_votes
        };
        let remaining_votes = reliable_other_votes.max(reported_other_votes);
        let needed_votes = view.membership()?.quorum_for_size(quorum.size - 1)?;
        (remaining_votes < needed_votes).then(|| view.quorum_wait())
    }
}
