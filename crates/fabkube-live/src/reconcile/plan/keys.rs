//! New keys of nodes, and revocations.
//!
//! A consenter cannot vote while it has another key than its channel, so only one changes at a
//! time. The others keep their old Secrets: if their pods were lost, too many would come back with
//! new keys, and nobody could update the channel.

use super::draft::Draft;
use super::planner::{Planner, Rotation};
use super::view::View;
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::hazard::Harm;
use crate::reconcile::observed::ObjectState;
use crate::reconcile::record::{Record, Retirement, key_digest};
use fabkube_generate::desired::{DesiredNode, ObjectKey};
use fabkube_model::network::Role;
use std::collections::BTreeSet;

/// The running channels in which the files make an orderer a consenter.
fn ordered_by<'v, 'a>(
    node: &DesiredNode,
    views: &'v [View<'a>],
) -> impl Iterator<Item = &'v View<'a>> {
    views
        .iter()
        .filter(|view| !view.is_new && view.desired.consenters.contains(&node.key))
}

impl View<'_> {
    /// Whether this channel still has a replaced key of a consenter. If the configuration is
    /// unknown, the record decides.
    pub(super) fn has_old_key(&self, node: &DesiredNode) -> bool {
        match (self.comparison, self.recorded) {
            (Some(comparison), _) => node
                .tls_key
                .iter()
                .any(|key| comparison.new_tls_keys.contains(key)),
            (None, Some(record)) if !self.is_new && record.orderers.contains(&node.key.name) => {
                record.keys.contains_key(&node.key.name) && !record.has_tls_key_of(node)
            }
            (None, _) => false,
        }
    }

    /// The step that asks for consent if the `next` record has another key for backups. It counts
    /// as a removal, so that `operator.allow` cannot permit it: a pull request can write that too.
    pub(super) fn change_backup_key(&self, next: &Record) -> Option<Step> {
        let recorded = self.recorded?;
        let old = recorded.backup_key.as_ref()?;
        let new = next.backup_key.as_ref().filter(|new| *new != old)?;
        let action = Action::Record(Record {
            backup_key: Some(new.clone()),
            revision: recorded.revision.saturating_add(1),
            ..recorded.clone()
        });
        let step = Step::new(action, Effect::Remove, "replace backup key", &self.name());
        Some(Step {
            hazards: vec![Harm::ChangesBackupKey.into_hazard(&[self.name(), old, new])],
            ..step.because(format!("the cluster has {old}, and your files have {new}"))
        })
    }

    /// The step that asks for consent if the `next` record lacks revocations. Nodes would lose them
    /// at their next start.
    pub(super) fn undo_revocations(&self, next: &Record) -> Option<Step> {
        let recorded = self.recorded?;
        let none = BTreeSet::new();
        let mut hazards = Vec::new();
        for (msp_id, revoked) in &recorded.revoked {
            let kept = next.revoked.get(msp_id).unwrap_or(&none);
            let lost: Vec<_> = revoked.difference(kept).map(String::as_str).collect();
            if !lost.is_empty() {
                let harm = Harm::UndoesRevocations {
                    msp_id: msp_id.clone(),
                    number: lost.len(),
                };
                hazards.push(harm.into_hazard(&[self.name(), msp_id, &lost.join(" ")]));
            }
        }
        if hazards.is_empty() {
            return None;
        }

        let action = Action::Record(Record {
            revoked: next.revoked.clone(),
            revision: recorded.revision.saturating_add(1),
            ..recorded.clone()
        });
        let step = Step::new(action, Effect::Remove, "undo revocations", &self.name());
        Some(Step {
            hazards,
            ..step.because("your `msp/crls` is older than the network, so get the newest files")
        })
    }
}

impl<'a> Planner<'a> {
    /// Chooses the consenter whose key changes now, and the nodes that must not restart meanwhile.
    pub(super) fn rotation(&self, views: &[View<'a>]) -> Rotation<'a> {
        let (mut held, others): (Vec<_>, Vec<_>) = self
            .managed_nodes()
            .filter(|node| node.role == Role::Orderer)
            .partition(|node| ordered_by(node, views).any(|view| view.has_old_key(node)));

        let next = held.iter().copied().min_by_key(|node| {
            (
                !self.has_begun_rotation(node, views),
                !self.has_new_secret(node),
                self.is_ready(node),
                self.leads(node),
            )
        });
        // The consenter that had the previous turn looks healthy until it restarts.
        let is_busy = others.iter().any(|other| {
            ordered_by(other, views).any(|view| view.has_consenter(other))
                && !self.is_current(other)
        });
        let has_begun =
            next.is_some_and(|node| self.has_begun_rotation(node, views) || !self.is_ready(node));
        let turn = if has_begun || !is_busy { next } else { None };

        if let Some(node) = turn
            && ordered_by(node, views)
                .all(|view| !view.has_old_key(node) || self.restarts_first(view))
        {
            held.retain(|other| other.key != node.key);
        }
        held.extend(
            self.managed_nodes()
                .filter(|node| self.stays_stopped(node, views)),
        );
        Rotation {
            turn: turn.map(|node| &node.key),
            has_begun,
            held,
        }
    }

    /// Whether a consenter's pod, or one of its channels, already has its new key.
    fn has_begun_rotation(&self, node: &DesiredNode, views: &[View<'a>]) -> bool {
        self.is_current(node)
            || ordered_by(node, views).any(|view| {
                let is_consenter = view.comparison.is_some() && view.has_consenter(node);
                is_consenter && !view.has_old_key(node) || self.is_evicted(node, view)
            })
    }

    /// Whether a node's next pod would have the new key. Its present pod still votes.
    fn has_new_secret(&self, node: &DesiredNode) -> bool {
        self.facts.secrets_of(node).keys().any(|name| {
            let secret = ObjectKey::new("Secret", &node.key.namespace, name);
            self.observed.inventory.objects.get(&secret) == Some(&ObjectState::Same)
        })
    }

    /// Whether a peer that a restore has stopped must not start yet. After a restore, channels
    /// accept the keys that were replaced or revoked since the backup. Peers start only when that
    /// has ended, so that these keys cannot be used.
    fn stays_stopped(&self, node: &DesiredNode, views: &[View<'a>]) -> bool {
        node.role == Role::Peer
            && self.observed.is_stopped_by_backup(&node.key)
            && views
                .iter()
                .any(|view| view.has_member(node) && self.accepts_old_keys(view))
    }

    /// Whether a channel may accept a replaced or revoked key, and this run can change that.
    fn accepts_old_keys(&self, view: &View<'a>) -> bool {
        let Some(comparison) = view.comparison else {
            return !view.is_new && self.manages_any(&view.orderers);
        };
        let lacks_revocation = comparison.wanted.iter().any(|(key, wanted)| {
            comparison.running.get(key).is_some_and(|running| {
                running.lacks_revocations_of(wanted) && self.can_sign(&running.guard)
            })
        });
        lacks_revocation
            || self
                .managed(&view.orderers)
                .any(|node| view.has_old_key(node))
    }

    /// Whether a consenter has no vote left to lose, usually because it already runs with its new
    /// key.
    fn is_evicted(&self, node: &DesiredNode, view: &View<'a>) -> bool {
        view.has_old_key(node) && self.observed.is_passive(node, view.name())
    }

    /// Whether a consenter restarts with its new key before the channel gets that key. After the
    /// update, a BFT consenter with its old key would store blocks with its own invalid signature.
    /// But it must not be away while others sign the update. Raft changes the channel first, as
    /// Fabric's guide says.
    fn restarts_first(&self, view: &View<'a>) -> bool {
        let quorum = &view.quorum;
        view.desired.is_bft
            && view.comparison.is_some()
            && quorum.size > quorum.needed
            && !view.desired.has_other_consenters
            && quorum
                .own
                .iter()
                .all(|consenter| self.scope.limits.signers.contains(&consenter.msp_id))
    }

    /// Why a channel cannot get the new key of a consenter yet; `None` if it can.
    pub(super) fn wait_to_replace(&self, node: &DesiredNode, view: &View<'a>) -> Option<Wait> {
        let quorum = &view.quorum;
        let is_early = self.rotation.turn != Some(&node.key)
            || self.unapplied.contains(&node.key)
            || self.awaits_secret(&node.key)
            || self.restarts_first(view) && !self.is_current(node) && !self.is_evicted(node, view);
        let others = quorum.up - usize::from(self.ordering(node, view).is_some());
        let is_safe =
            self.rotation.has_begun || others + 1 >= quorum.size && others >= quorum.needed;
        if is_early {
            return Some(Wait::Earlier);
        }
        (!is_safe).then(|| view.too_few())
    }

    /// Whether a node has shown a key that its channels no longer accept. It cannot work until it
    /// restarts, so it waits for no other node. One that does not answer shows no key.
    pub(super) fn is_shut_out(&self, node: &DesiredNode, views: &[View<'a>]) -> bool {
        if self.observed.has_foreign_key(self.desired, node) {
            return true;
        }
        if !self.observed.has_other_key(node) || views.iter().any(|view| view.has_old_key(node)) {
            return false;
        }
        let mut ordered = ordered_by(node, views).peekable();
        let channels_have_new_key = ordered.peek().is_some()
            && ordered.all(|view| view.comparison.is_some() && view.has_consenter(node));
        channels_have_new_key || self.observed.has_gone_back(node)
    }

    /// Whether a node can still sign with a key that the files have replaced.
    pub(super) fn may_use_old_key(&self, node: &DesiredNode, view: &View<'a>) -> bool {
        let recorded = view
            .recorded
            .and_then(|record| record.keys.get(&node.key.name));
        let is_old = self.pod(node).is_some()
            && !self.is_current(node)
            && recorded.map_or(self.facts.has_revoked_key(node), |digest| {
                *digest != key_digest(node, self.facts)
            });
        is_old || view.has_old_key(node)
    }

    /// Notes the keys in use, and the revocations and former CAs in the files.
    pub(super) fn record_keys(&self, view: &View<'a>, out: &mut Draft<'a>) {
        let known = std::mem::take(&mut out.record.keys);
        for &node in view.orderers.iter().chain(&view.peers) {
            let is_current =
                self.scope.manages(&node.org) && (self.is_new(node) || self.is_current(node));
            let name = &node.key.name;
            if is_current {
                out.record
                    .keys
                    .insert(name.clone(), key_digest(node, self.facts));
            } else if let Some(digest) = known.get(name) {
                out.record.keys.insert(name.clone(), digest.clone());
            }
        }
        for org in self.scope.managed_orgs() {
            out.record
                .revoked
                .insert(org.msp_id.clone(), self.facts.revocations_of(org).clone());
            for ca in org.retired_cas.keys() {
                if let Some(reached) = Retirement::of(ca, org) {
                    let known = out.record.former_cas.entry(ca.clone()).or_insert(reached);
                    *known = reached.max(*known);
                }
            }
        }
        out.record.revoked.retain(|_, revoked| !revoked.is_empty());
    }
}
