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
use crate::reconcile::observed::Object;
use crate::reconcile::record::Record;
use fabkube_generate::channel::Setting;
use fabkube_generate::desired::{Key, Node, ObjectKey, digest};
use fabkube_model::network::Role;
use std::collections::BTreeSet;

fn tls_digest(node: &Node) -> String {
    digest(node.tls_key.as_deref().unwrap_or_default().as_bytes())
}

/// Both keys, because one in an HSM changes without the TLS key.
fn key_digest(node: &Node) -> String {
    format!(
        "{} {}",
        tls_digest(node),
        digest(node.signing_key.as_bytes())
    )
}

impl<'a> View<'a> {
    /// Whether a consenter has a former key in this channel. If the configuration is unknown, the
    /// record says so.
    pub(super) fn has_old_key(&self, node: &Node) -> bool {
        match (self.comparison, self.recorded) {
            (Some(comparison), _) => node
                .tls_key
                .iter()
                .any(|key| comparison.replaced.contains(key)),
            (None, Some(record)) if !self.is_new && record.orderers.contains(&node.key.name) => {
                record
                    .keys
                    .get(&node.key.name)
                    .is_some_and(|digest| !digest.starts_with(&tls_digest(node)))
            }
            (None, _) => false,
        }
    }

    /// The step that asks for consent if the `next` record lacks revocations. Nodes would lose them
    /// at their next start.
    pub(super) fn undo_revocations(&self, next: &Record) -> Option<Step> {
        let recorded = self.recorded?;
        let (none, mut hazards) = (BTreeSet::new(), Vec::new());
        for (msp_id, revoked) in &recorded.revoked {
            let kept = next.revoked.get(msp_id).unwrap_or(&none);
            let lost: Vec<_> = revoked.difference(kept).map(String::as_str).collect();
            if !lost.is_empty() {
                let harm = Harm::UndoesRevocations {
                    msp_id: msp_id.clone(),
                    number: lost.len(),
                };
                hazards.push(harm.of(&[self.name(), msp_id, &lost.join(" ")]));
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
            ..step.because("your `msp/crls` lacks them, so your files may be outdated")
        })
    }
}

impl<'a> Planner<'a> {
    pub(super) fn rotation(&self, views: &[View<'a>]) -> Rotation<'a> {
        let ordered = |node: &'a Node| {
            views
                .iter()
                .filter(|view| !view.is_new && view.desired.consenters.contains(&node.key))
        };
        let orderers = self
            .managed_nodes()
            .filter(|node| node.role == Role::Orderer);
        let (mut held, others): (Vec<_>, Vec<_>) =
            orderers.partition(|&node| ordered(node).any(|view| view.has_old_key(node)));

        let has_begun = |node: &'a Node| {
            let is_known = |view: &View<'a>| {
                view.comparison.is_some() && view.has_consenter(node) && !view.has_old_key(node)
            };
            self.is_current(node)
                || ordered(node).any(|view| is_known(view) || self.is_evicted(node, view))
        };
        // Its next pod would have the new key. But this pod still votes, so the quorum still
        // counts.
        let has_new_secret = |node: &Node| {
            node.secrets.keys().any(|name| {
                let object = ObjectKey {
                    kind: "Secret".to_owned(),
                    key: Key::new(&node.key.namespace, name),
                };
                self.observed.inventory.objects.get(&object) == Some(&Object::Same)
            })
        };
        let next = (held.iter().copied()).min_by_key(|&node| {
            (
                !has_begun(node),
                !has_new_secret(node),
                self.is_ready(node),
                self.leads(node),
            )
        });
        // The previous one looks healthy until it restarts.
        let is_busy = others.iter().any(|&other| {
            ordered(other).any(|view| view.has_consenter(other)) && !self.is_current(other)
        });
        let has_begun = next.is_some_and(|node| has_begun(node) || !self.is_ready(node));
        let turn = next.filter(|_| has_begun || !is_busy);

        let restarts_now = |node: &'a Node| {
            ordered(node).all(|view| !view.has_old_key(node) || self.restarts_first(view))
        };
        held.retain(|&node| {
            turn.is_none_or(|chosen| chosen.key != node.key) || !restarts_now(node)
        });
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

    /// After a restore, channels accept the keys that were replaced or revoked since the backup.
    /// Peers start only when that has ended, so that these keys cannot be used.
    fn stays_stopped(&self, node: &Node, views: &[View<'a>]) -> bool {
        let accepts_old_keys = |view: &View<'a>| {
            let mut orderers = view
                .orderers
                .iter()
                .filter(|orderer| self.desired.manages(&orderer.org));
            let Some(comparison) = view.comparison else {
                return !view.is_new && orderers.next().is_some();
            };
            let lacks_revocation = |(key, wanted): (_, &Setting)| {
                let running = comparison.running.get(key);
                running.is_some_and(|running| {
                    running.lacks_revocations_of(wanted) && self.can_sign(&running.guard)
                })
            };
            orderers.any(|orderer| view.has_old_key(orderer))
                || comparison.wanted.iter().any(lacks_revocation)
        };
        let mut own = views
            .iter()
            .filter(|view| node.channels.contains(&view.desired.name));
        node.role == Role::Peer
            && self.observed.is_stopped_by_backup(&node.key)
            && own.any(accepts_old_keys)
    }

    /// Whether a consenter has no vote left to lose, usually because it already runs with its new
    /// key.
    fn is_evicted(&self, node: &Node, view: &View<'a>) -> bool {
        let ledger = self.observed.ledger(node, view.name());
        view.has_old_key(node) && ledger.is_some_and(|ledger| ledger.is_passive)
    }

    /// After the update, a BFT consenter with its old key would store blocks with its own invalid
    /// signature. But it must not be away while others sign the update. Raft changes the
    /// channel first, as Fabric's guide says.
    fn restarts_first(&self, view: &View<'a>) -> bool {
        let quorum = &view.quorum;
        view.desired.is_bft
            && view.comparison.is_some()
            && quorum.size > quorum.needed
            && !view.desired.has_other_consenters
            && quorum
                .own
                .iter()
                .all(|consenter| self.desired.scope.signers.contains(&consenter.msp_id))
    }

    /// Why a channel cannot get the new key of a consenter now.
    pub(super) fn wait_to_replace(&self, node: &Node, view: &View<'a>) -> Option<Wait> {
        let quorum = &view.quorum;
        let is_early = self.rotation.turn != Some(&node.key)
            || self.unapplied.contains(&node.key)
            || self.restarts_first(view) && !self.is_current(node) && !self.is_evicted(node, view);
        let others = quorum.up - usize::from(self.ordering(node, view).is_some());
        let is_safe =
            self.rotation.has_begun || others + 1 >= quorum.size && others >= quorum.needed;
        match is_early {
            true => Some(Wait::Earlier),
            false => (!is_safe).then(|| view.too_few()),
        }
    }

    /// Whether a node can still sign with a key that the files have replaced.
    pub(super) fn may_use_old_key(&self, node: &Node, view: &View<'a>) -> bool {
        let recorded = view
            .recorded
            .and_then(|record| record.keys.get(&node.key.name));
        let is_old = self.pod(node).is_some()
            && !self.is_current(node)
            && recorded.map_or(node.has_revoked_key, |digest| *digest != key_digest(node));
        is_old || view.has_old_key(node)
    }

    /// Notes the keys in use, and the revocations in the files.
    pub(super) fn record_keys(&self, view: &View<'a>, out: &mut Draft<'a>) {
        let known = std::mem::take(&mut out.record.keys);
        for &node in view.orderers.iter().chain(&view.peers) {
            let is_current =
                self.desired.manages(&node.org) && (self.is_new(node) || self.is_current(node));
            let key = is_current
                .then(|| key_digest(node))
                .or_else(|| known.get(&node.key.name).cloned());
            out.record
                .keys
                .extend(key.map(|key| (node.key.name.clone(), key)));
        }
        for org in self
            .desired
            .orgs
            .iter()
            .filter(|org| self.desired.manages(&org.name))
        {
            out.record
                .revoked
                .insert(org.msp_id.clone(), org.revoked.clone());
        }
        out.record.revoked.retain(|_, revoked| !revoked.is_empty());
    }
}
