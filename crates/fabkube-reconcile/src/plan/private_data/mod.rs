//! No step takes away the last copy of private data, which is the only thing that blocks cannot
//! rebuild.
//!
//! Before a peer is deleted, leaves a channel or leaves a collection, the members that remain must
//! have all that it has. The steps wait while these fetch it. If that cannot be checked, or makes no
//! progress, the steps are a possible loss, which needs its own consent.

mod check;
mod emptying;
mod holders;
mod purges;

pub use emptying::{EmptyingCheck, check_emptying};

use super::draft::{Draft, Plan};
use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, ActionKind, Step, Wait};
use crate::hazard::Hazard;
use crate::observed::{CollectionId, ObservedPrivateData};
use crate::record::PrivateDataWait;
use check::{Change, Check, PeerWait};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::CreatedBy;
use holders::{Collection, may_narrow, removes_member};
use std::collections::{BTreeMap, BTreeSet};

/// How many seconds peers may go without fetching anything before the wait for them ends. By
/// default, they retry a failed fetch after a minute.
const TIME_TO_FETCH: i64 = 180;

/// The collections that may lose a member.
type Narrowed<'c, 'a> = [(&'c CollectionId, &'c Collection<'a>)];

/// What the private data of all channels means for the stages after them.
#[derive(Default)]
pub(super) struct PrivateDataPlan {
    /// The peers that must keep their ledgers for now.
    pub kept_peers: BTreeSet<NamespacedName>,
    /// The hazards of deleting each peer, or of letting it leave its channels.
    hazards: BTreeMap<NamespacedName, Vec<Hazard>>,
    needed_stores: BTreeSet<NamespacedName>,
    unfetched_count: u64,
}

impl PrivateDataPlan {
    /// Adds the hazards to the steps that take ledgers from peers.
    pub(super) fn add_to(mut self, plan: &mut Plan, observed: &ObservedPrivateData) {
        for step in &mut plan.steps {
            let peer = match &step.action {
                Action::Delete(object) if object.kind == "StatefulSet" => &object.key,
                Action::Restart {
                    node,
                    channels_to_leave,
                    ..
                } if !channels_to_leave.is_empty() => {
                    self.needed_stores.insert(node.clone());
                    node
                }
                _ => continue,
            };
            step.hazards
                .extend(self.hazards.remove(peer).unwrap_or_default());
        }
        plan.unread_stores = self.needed_stores;
        plan.unread_stores
            .retain(|peer| !observed.stores.contains_key(peer));
        plan.unfetched_count = self.unfetched_count;
    }
}

impl<'a> Planner<'a> {
    /// Holds back the steps in `draft` that would take private data away, or adds their hazards.
    /// Notes in `combined` what follows for deletions and restarts.
    pub(super) fn guard_private_data(
        &self,
        view: &ChannelView<'a>,
        draft: &mut Draft<'a>,
        combined: &mut PrivateDataPlan,
    ) {
        if view.is_new || view.desired.created_by == CreatedBy::SystemBlock {
            return;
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
            return leave_narrowing_to_person(view, &narrowed, &mut draft.plan);
        }

        // The record names the peers that join from a snapshot, so that a later run waits too.
        let snapshot_peers = &mut draft.record.snapshot_peers;
        snapshot_peers.retain(|name| view.peers.iter().any(|peer| peer.key.name == *name));
        for step in &draft.plan.steps {
            if let Action::Join { node, .. } = &step.action
                && step.action.kind() == ActionKind::SnapshotJoin
            {
                snapshot_peers.insert(node.name.clone());
            }
        }
        let joined_peers: Vec<_> = self
            .managed_among(&view.peers)
            .filter(|peer| snapshot_peers.contains(&peer.key.name))
            .filter(|peer| self.synced_ledger(peer, view).is_some())
            .collect();

        let old_wait = view.stored_record.and_then(|old| old.private_data_wait);
        let height = old_wait.map_or(view.height, |wait| wait.height);
        let mut check = Check {
            planner: self,
            view,
            goal_height: height,
            collections: &collections,
            snapshot_peers,
            waits: Vec::new(),
            losses: BTreeSet::new(),
            refusals: BTreeMap::new(),
            needed_stores: BTreeSet::new(),
        };
        self.check_holders(&narrowed, &mut check);
        for peer in &joined_peers {
            check.check_snapshot_peer(peer);
        }
        draft.plan.refusals.extend(check.refusals.into_values());
        combined.needed_stores.append(&mut check.needed_stores);

        let mut waits = check.waits;
        let mut losses = check.losses;
        draft.record.private_data_wait = self.next_wait(old_wait, height, &waits);
        if let Some(progress) = &draft.record.private_data_wait {
            combined.unfetched_count += progress.remaining;
            if self.has_stalled(progress, &waits) {
                losses.extend(waits.drain(..).map(|wait| (wait.change, wait.hazard)));
            }
        }

        for peer in joined_peers {
            let change = Change::JoinBySnapshot(peer.key.clone());
            if !waits.iter().any(|wait| wait.change == change) {
                draft.record.snapshot_peers.remove(&peer.key.name);
            }
        }
        add_waits(&waits, &narrowed, &mut draft.plan, combined);
        ask_consent_to_losses(losses, &mut draft.plan, combined);
    }

    /// Checks all that leave the channel, or one of the `narrowed` collections.
    fn check_holders(&self, narrowed: &Narrowed<'_, 'a>, check: &mut Check<'_, 'a>) {
        let leaving_peers = self.leaving_peers(check.view);
        for &peer in &leaving_peers {
            check.check_holder(peer, &Change::RemovePeer(peer.clone()));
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
                for peer in peers.iter().filter(|peer| !leaving_peers.contains(peer)) {
                    check.check_holder(peer, &Change::NarrowCollection((*id).clone()));
                }
            }
        }
    }

    /// The progress of `waits`. `None` if there are none, or one of them cannot stall yet.
    fn next_wait(
        &self,
        old_wait: Option<PrivateDataWait>,
        height: u64,
        waits: &[PeerWait],
    ) -> Option<PrivateDataWait> {
        waits.first()?;
        let remaining = waits.iter().map(|wait| wait.remaining).sum::<Option<_>>()?;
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
fn leave_narrowing_to_person(view: &ChannelView<'_>, narrowed: &Narrowed<'_, '_>, plan: &mut Plan) {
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
    narrowed: &Narrowed<'_, '_>,
    plan: &mut Plan,
    combined: &mut PrivateDataPlan,
) {
    let mut reasons = BTreeSet::new();
    for wait in waits {
        reasons.insert((&wait.peer, &wait.reason));
        match &wait.change {
            Change::JoinBySnapshot(_) => continue,
            Change::RemovePeer(peer) => _ = combined.kept_peers.insert(peer.clone()),
            Change::NarrowCollection(_) | Change::EmptyPeer => {}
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

/// Gives the hazard of each loss to the step that causes it.
fn ask_consent_to_losses(
    losses: BTreeSet<(Change, Hazard)>,
    plan: &mut Plan,
    combined: &mut PrivateDataPlan,
) {
    for (change, hazard) in losses {
        match change {
            Change::RemovePeer(peer) => combined.hazards.entry(peer).or_default().push(hazard),
            Change::NarrowCollection(id) => {
                if let Some(step) = plan.steps.iter_mut().rfind(|step| may_narrow(step, &id)) {
                    step.hazards.push(hazard);
                }
            }
            // No step of a plan empties a peer.
            Change::EmptyPeer => {}
            // No copy is taken away, and a later removal counts this peer only for newer blocks.
            Change::JoinBySnapshot(peer) => plan.warnings.push(
                Problem::new(
                    Code::SnapshotPeerLacksData,
                    format!(
                        "`{peer}` has started from a snapshot, and may lack older private data"
                    ),
                )
                .help(
                    "check the anchor peers and this peer's log; it keeps trying to fetch the data",
                ),
            ),
        }
    }
}
