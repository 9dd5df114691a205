//! No step takes away the last copy of private data, which is the only thing that blocks cannot
//! rebuild.
//!
//! Before a peer is deleted, leaves a channel or leaves a collection, the members that remain must
//! have all that it has. The steps wait while these fetch it. If that cannot be checked, or makes no
//! progress, the steps are a possible loss, which needs its own consent.

mod check;
mod holders;
mod purges;

use super::draft::{Draft, Plan};
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, ActionKind, Effect, Step, Wait};
use crate::hazard::Hazard;
use crate::observed::CollectionId;
use crate::record::PrivateDataWait;
use check::{Change, Check, PeerWait};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::CreatedBy;
use fabkube_pipeline::desired::NamespacedName;
use holders::{Collection, Holder, may_narrow, removes_member};
use std::collections::{BTreeMap, BTreeSet};

/// How many seconds peers may go without fetching anything before the wait for them ends. By
/// default, they retry a failed fetch after a minute.
const TIME_TO_FETCH: i64 = 180;

/// What the private data of all channels means for the stages after them.
#[derive(Default)]
pub(super) struct PrivateDataPlan {
    /// The peers that must keep their ledgers for now.
    pub kept_peers: BTreeSet<NamespacedName>,
    /// The hazards of deleting each peer, or of letting it leave its channels.
    hazards: BTreeMap<NamespacedName, Vec<Hazard>>,
    unread_stores: BTreeSet<NamespacedName>,
    unfetched_count: u64,
}

impl PrivateDataPlan {
    /// Adds the hazards to the steps that take ledgers from peers.
    pub(super) fn add_to(mut self, plan: &mut Plan) {
        for step in &mut plan.steps {
            let peer = match &step.action {
                Action::Delete(object) if object.kind == "StatefulSet" => &object.key,
                Action::Restart { node, .. } => node,
                _ => continue,
            };
            step.hazards
                .extend(self.hazards.remove(peer).unwrap_or_default());
        }
        plan.unread_stores = self.unread_stores;
        plan.unfetched_count = self.unfetched_count;
    }
}

impl ChannelView<'_> {
    /// The height when the wait for private data began. Later blocks do not prolong it.
    fn private_data_height(&self) -> u64 {
        let wait = self
            .stored_record
            .and_then(|record| record.private_data_wait);
        wait.map_or(self.height, |wait| wait.height)
    }
}

impl<'a> Planner<'a> {
    /// Holds back the steps in `draft` that would take private data away, or adds their hazards.
    /// Notes in `combined` what follows for deletions and restarts. Returns the hazards of
    /// writing the channel's record.
    pub(super) fn guard_private_data(
        &self,
        view: &ChannelView<'a>,
        draft: &mut Draft<'a>,
        combined: &mut PrivateDataPlan,
    ) -> Vec<Hazard> {
        if view.is_new || view.desired.created_by == CreatedBy::SystemBlock {
            return Vec::new();
        }
        let collections = holders::collections(view);
        let narrowed: Vec<_> = collections
            .iter()
            .filter(|(id, collection)| {
                (collection.departing_members().next().is_some() || !collection.is_observed)
                    && draft.plan.steps.iter().any(|step| may_narrow(step, id))
            })
            .collect();
        if self.scope.is_agent() {
            leave_narrowing_to_person(view, &narrowed, &mut draft.plan);
            return Vec::new();
        }

        let mut check = Check {
            planner: self,
            view,
            collections: &collections,
            waits: Vec::new(),
            losses: BTreeSet::new(),
            refusals: Vec::new(),
            unread_stores: BTreeSet::new(),
        };
        self.check_holders(view, &narrowed, &mut check);
        let checked_snapshot_peers = self.check_snapshot_peers(view, draft, &mut check);
        draft.plan.refusals.append(&mut check.refusals);
        combined.unread_stores.append(&mut check.unread_stores);

        let mut waits = check.waits;
        let mut losses = check.losses;
        draft.record.private_data_wait = self.next_wait(view, &waits);
        if let Some(progress) = &draft.record.private_data_wait {
            combined.unfetched_count += progress.remaining;
            if self.has_stalled(progress, &waits) {
                losses.extend(waits.drain(..).map(|wait| (wait.change, wait.hazard)));
            }
        }

        for peer in checked_snapshot_peers {
            let change = Change::JoinBySnapshot(peer.clone());
            if !waits.iter().any(|wait| wait.change == change) {
                draft.record.snapshot_peers.remove(&peer.name);
            }
        }
        add_waits(&waits, &narrowed, &mut draft.plan, combined);
        ask_consent_to_losses(losses, &mut draft.plan, combined)
    }

    /// Checks all that leave the channel, or one of the `narrowed` collections.
    fn check_holders(
        &self,
        view: &ChannelView<'a>,
        narrowed: &[(&CollectionId, &Collection<'a>)],
        check: &mut Check<'_, 'a>,
    ) {
        let leaving_peers = self.leaving_peers(view);
        for holder in &leaving_peers {
            check.check_holder(holder);
        }

        for (id, collection) in narrowed {
            if !collection.is_observed {
                check.await_definition(id);
            }
            for msp_id in collection.departing_members() {
                let peers: Vec<_> = self.deployed_peers_of(msp_id).collect();
                if peers.is_empty() {
                    check.check_external_holder(msp_id, id);
                }
                for key in peers {
                    if !leaving_peers.iter().any(|holder| holder.key == key) {
                        check.check_holder(&Holder {
                            key,
                            msp_id: Some(msp_id),
                            collection: Some(id),
                        });
                    }
                }
            }
        }
    }

    /// Records the peers that join from a snapshot, so that even a later run waits for their
    /// private data. Checks and returns those that have joined.
    fn check_snapshot_peers(
        &self,
        view: &ChannelView<'a>,
        draft: &mut Draft<'a>,
        check: &mut Check<'_, 'a>,
    ) -> Vec<&'a NamespacedName> {
        let recorded_peers = &mut draft.record.snapshot_peers;
        recorded_peers.retain(|name| view.peers.iter().any(|peer| peer.key.name == *name));
        for step in &draft.plan.steps {
            if let Action::Join { node, .. } = &step.action
                && step.action.kind() == ActionKind::SnapshotJoin
            {
                recorded_peers.insert(node.name.clone());
            }
        }

        let mut checked_peers = Vec::new();
        for peer in self.managed_among(&view.peers) {
            if recorded_peers.contains(&peer.key.name) && self.synced_ledger(peer, view).is_some() {
                check.check_snapshot_peer(peer);
                checked_peers.push(&peer.key);
            }
        }
        checked_peers
    }

    /// The progress of `waits`. `None` if there are none, or one of them cannot stall yet.
    fn next_wait(&self, view: &ChannelView<'a>, waits: &[PeerWait]) -> Option<PrivateDataWait> {
        if waits.is_empty() {
            return None;
        }
        let old_wait = view
            .stored_record
            .and_then(|record| record.private_data_wait);
        let height = view.private_data_height();

        let mut remaining = 0;
        for wait in waits {
            let lacking_blocks = height.saturating_sub(wait.height?);
            let lacking_transactions = wait.blocks.iter().filter(|block| **block < height).count();
            remaining = lacking_blocks
                .saturating_add(lacking_transactions as u64)
                .saturating_add(remaining);
        }
        let since = match old_wait {
            Some(wait) if wait.remaining == remaining => wait.since,
            _ => self.observed.private_data.time,
        };
        Some(PrivateDataWait {
            height,
            remaining,
            since,
        })
    }

    /// Whether the peers of `waits` have had their time, also since their last start.
    fn has_stalled(&self, progress: &PrivateDataWait, waits: &[PeerWait]) -> bool {
        let since = waits
            .iter()
            .filter_map(|wait| self.observed.workloads.get(&wait.peer)?.pods.first())
            .filter_map(|pod| Some(pod.ready_since?.unix_timestamp()))
            .fold(progress.since, i64::max);
        self.observed.private_data.time.saturating_sub(since) > TIME_TO_FETCH
    }
}

/// Holds back the steps that take members out of a collection in which our peers take part.
/// An agent may not run programs in pods, so it cannot see who has the data.
fn leave_narrowing_to_person(
    view: &ChannelView<'_>,
    narrowed: &[(&CollectionId, &Collection<'_>)],
    plan: &mut Plan,
) {
    for (id, collection) in narrowed {
        let concerns_us = view.peers.iter().any(|peer| {
            collection.members.contains(&peer.msp_id)
                || collection.running_members.contains(&peer.msp_id)
        });
        if !concerns_us {
            continue;
        }

        defer_steps(plan, |step| may_narrow(step, id));
        let message = format!(
            "your files take a member out of the collection {id} in `{}`, whose peers may have \
                 the last copy of private data",
            view.name()
        );
        let help = advice!("run {}, which checks that", command::apply());
        plan.obstacles
            .push(Problem::new(Code::UncheckedPrivateData, message).help(help));
    }
}

/// Adds a waiting step for each awaited peer, and defers the steps that would cut it off. Deletions
/// need no mention, because they wait for all other steps.
fn add_waits(
    waits: &[PeerWait],
    narrowed: &[(&CollectionId, &Collection<'_>)],
    plan: &mut Plan,
    combined: &mut PrivateDataPlan,
) {
    let mut reasons = BTreeSet::new();
    for wait in waits {
        reasons.insert((&wait.peer, &wait.reason));
        match &wait.change {
            Change::JoinBySnapshot(_) => continue,
            Change::RemovePeer(peer) => _ = combined.kept_peers.insert(peer.clone()),
            Change::NarrowCollection(_) => {}
        }
        // An org serves no private data once it has left the channel or the collection.
        defer_steps(plan, |step| {
            removes_member(step) || narrowed.iter().any(|(id, _)| may_narrow(step, id))
        });
    }
    for (peer, reason) in reasons {
        plan.add(Step::wait_only(peer, reason));
    }
}

fn defer_steps(plan: &mut Plan, must_wait: impl Fn(&Step) -> bool) {
    for step in plan.steps.iter_mut().filter(|step| must_wait(step)) {
        step.wait = Some(Wait::EarlierSteps);
    }
}

/// Gives the hazard of each loss to the step that causes it. Returns those of peers from snapshots,
/// which belong to the record that stops waiting for them.
fn ask_consent_to_losses(
    losses: BTreeSet<(Change, Hazard)>,
    plan: &mut Plan,
    combined: &mut PrivateDataPlan,
) -> Vec<Hazard> {
    let mut record_hazards = Vec::new();
    for (change, hazard) in losses {
        match change {
            Change::RemovePeer(peer) => combined.hazards.entry(peer).or_default().push(hazard),
            Change::NarrowCollection(id) => {
                if let Some(step) = plan.steps.iter_mut().rfind(|step| may_narrow(step, &id)) {
                    step.hazards.push(hazard);
                }
            }
            Change::JoinBySnapshot(_) => record_hazards.push(hazard),
        }
    }
    record_hazards
}

/// Turns the step that writes a record into one that asks for consent to `hazards`, if there are
/// any. They come from [`Planner::guard_private_data`].
pub(super) fn with_abandoned_waits(mut record_step: Step, hazards: Vec<Hazard>) -> Step {
    if !hazards.is_empty() && record_step.effect == Effect::None {
        record_step.effect = Effect::Change;
        "stop waiting for private data".clone_into(&mut record_step.title);
    }
    record_step.hazards.extend(hazards);
    record_step
}
