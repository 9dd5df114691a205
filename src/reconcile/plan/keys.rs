//! New keys of nodes, and revocations.
//!
//! A consenter cannot vote while it has another key than its channel, so only one changes at a time. The others keep their old
//! Secrets: if their pods were lost, too many would come back with new keys, and nobody could update the channel.

use super::consenters::too_few;
use super::{Planner, View, earlier};
use crate::diag::count;
use crate::network::Role;
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::desired::{Key, Node, ObjectKey, digest};
use crate::reconcile::observed::Object;
use std::collections::BTreeSet;

/// The consenters whose new keys a channel does not have yet.
#[derive(Default)]
pub(super) struct Rotation<'a> {
    /// The one that changes now.
    turn: Option<&'a Key>,
    /// Whether that has begun, so that waiting helps nobody.
    has_begun: bool,
    /// Those that must keep their old keys for now.
    held: Vec<&'a Node>,
}

impl Rotation<'_> {
    pub fn holds(&self, node: &Node) -> bool {
        self.held.iter().any(|it| it.key == node.key)
    }

    pub fn holds_object(&self, object: &ObjectKey) -> bool {
        let is_of = |node: &&Node| match &*object.kind {
            "StatefulSet" => object.key == node.key,
            "Secret" => {
                object.key.namespace == node.key.namespace
                    && node.secrets.contains_key(&object.key.name)
            }
            _ => false,
        };
        self.held.iter().any(is_of)
    }
}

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
    /// Whether a consenter has a former key in this channel. If the configuration is unknown, the record says so.
    pub(super) fn has_old_key(&self, node: &Node) -> bool {
        match (self.comparison, self.recorded) {
            (Some(comparison), _) => node
                .tls_key
                .iter()
                .any(|it| comparison.replaced.contains(it)),
            (None, Some(record)) if !self.is_new && record.orderers.contains(&node.key.name) => {
                record
                    .keys
                    .get(&node.key.name)
                    .is_some_and(|it| !it.starts_with(&tls_digest(node)))
            }
            (None, _) => false,
        }
    }
}

impl<'a> Planner<'a> {
    pub(super) fn rotation(&self, views: &[View<'a>]) -> Rotation<'a> {
        let ordered = |node: &'a Node| {
            views
                .iter()
                .filter(|it| !it.is_new && it.desired.consenters.contains(&node.key))
        };
        let orderers = self.managed_nodes().filter(|it| it.role == Role::Orderer);
        let (mut held, others): (Vec<_>, Vec<_>) =
            orderers.partition(|&node| ordered(node).any(|it| it.has_old_key(node)));

        let has_begun = |node: &'a Node| {
            let is_applied = |name: &String| {
                let key = Key::new(&node.key.namespace, name);
                let object = ObjectKey {
                    kind: "Secret".to_owned(),
                    key,
                };
                self.observed.inventory.objects.get(&object) == Some(&Object::Same)
            };
            let is_known = |it: &View<'a>| {
                it.comparison.is_some() && it.has_consenter(node) && !it.has_old_key(node)
            };
            self.is_current(node)
                || node.secrets.keys().any(is_applied)
                || ordered(node).any(is_known)
        };
        let next = held
            .iter()
            .copied()
            .min_by_key(|&it| (!has_begun(it), self.is_ready(it), self.leads(it)));
        // The previous one looks healthy until it restarts.
        let is_busy = others
            .iter()
            .any(|&it| ordered(it).any(|view| view.has_consenter(it)) && !self.is_current(it));
        let has_begun = next.is_some_and(|it| has_begun(it) || !self.is_ready(it));
        let turn = next.filter(|_| has_begun || !is_busy);

        let restarts_now = |node: &'a Node| {
            ordered(node).all(|it| !it.has_old_key(node) || self.restarts_first(it))
        };
        held.retain(|&node| turn.is_none_or(|it| it.key != node.key) || !restarts_now(node));
        Rotation {
            turn: turn.map(|it| &it.key),
            has_begun,
            held,
        }
    }

    /// After the update, a BFT consenter with its old key would store blocks with its own invalid signature. But it must not
    /// be away while others sign the update. Raft changes the channel first, as Fabric's guide says.
    fn restarts_first(&self, view: &View<'a>) -> bool {
        let quorum = self.quorum(view);
        view.desired.is_bft
            && view.comparison.is_some()
            && quorum.size > quorum.needed
            && !view.desired.has_other_consenters
            && quorum
                .own
                .iter()
                .all(|it| self.desired.signers.contains(&it.msp_id))
    }

    /// Why a channel cannot get the new key of a consenter now.
    pub(super) fn wait_to_replace(&self, node: &Node, view: &View<'a>) -> Option<Wait> {
        let quorum = self.quorum(view);
        let is_early = self.rotation.turn != Some(&node.key)
            || self.unapplied.contains(&node.key)
            || self.restarts_first(view) && !self.is_current(node);
        let others = quorum.up - usize::from(self.ordering(node, view).is_some());
        let is_safe =
            self.rotation.has_begun || others + 1 >= quorum.size && others >= quorum.needed;
        earlier([is_early]).or_else(|| (!is_safe).then(|| too_few(view)))
    }

    /// Whether a node can still sign with a key that the files have replaced.
    pub(super) fn may_use_old_key(&self, node: &Node, view: &View<'a>) -> bool {
        let recorded = view.recorded.and_then(|it| it.keys.get(&node.key.name));
        let is_old = self.pod(node).is_some()
            && !self.is_current(node)
            && recorded.map_or(node.has_revoked_key, |it| *it != key_digest(node));
        is_old || view.has_old_key(node)
    }

    /// Notes the keys in use, and the revocations in the files.
    pub(super) fn record_keys(&self, view: &mut View<'a>) {
        let known = std::mem::take(&mut view.record.keys);
        for &node in view.orderers.iter().chain(&view.peers) {
            let is_current =
                self.desired.manages(&node.org) && (self.is_new(node) || self.is_current(node));
            let key = is_current
                .then(|| key_digest(node))
                .or_else(|| known.get(&node.key.name).cloned());
            view.record
                .keys
                .extend(key.map(|it| (node.key.name.clone(), it)));
        }
        for org in self
            .desired
            .orgs
            .iter()
            .filter(|it| self.desired.manages(&it.name))
        {
            view.record
                .revoked
                .insert(org.msp_id.clone(), org.revoked.clone());
        }
        view.record.revoked.retain(|_, it| !it.is_empty());
    }

    /// The step that asks for consent if the files lack revocations. Nodes would lose them at their next start.
    pub(super) fn undo_revocations(&mut self, view: &View<'a>) -> Option<Step> {
        let mut record = view.recorded?.clone();
        let (none, mut hazards) = (BTreeSet::new(), Vec::new());
        for (org, revoked) in &record.revoked {
            let lost = revoked
                .difference(view.record.revoked.get(org).unwrap_or(&none))
                .count();
            hazards.extend((lost > 0).then(|| {
                format!(
                    "makes {} of `{org}` valid again",
                    count(lost, "revoked certificate")
                )
            }));
        }
        if hazards.is_empty() {
            return None;
        }

        self.undoes_revocations = true;
        record.revoked.clone_from(&view.record.revoked);
        record.revision = record.revision.saturating_add(1);
        let step = Step::new(
            Action::Record(record),
            Effect::Remove,
            "undo revocations",
            &view.name(),
        );
        Some(
            step.because("your `msp/crls` lacks them, so your files may be outdated")
                .destroying(hazards.join("; ")),
        )
    }
}
