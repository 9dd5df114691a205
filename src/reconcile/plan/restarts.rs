//! Restarts nodes that have old settings: one at a time, first orderers and then peers.

use super::consenters::too_few;
use super::{Planner, Presence, View, earlier};
use crate::network::Role;
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::desired::Node;
use crate::reconcile::observed::{Ledger, PodState, Runnable};
use std::collections::{BTreeMap, BTreeSet};

impl<'a> Planner<'a> {
    pub(super) fn restarts(&mut self, views: &[View<'a>]) {
        let restarting =
            BTreeSet::from_iter(self.plan.steps.iter().filter_map(|it| match &it.action {
                Action::Restart { node, .. } => Some(node.clone()),
                _ => None,
            }));
        let todo = self.managed_nodes().filter(|it| {
            (self.is_outdated(it)
                || self.unjoins.contains_key(&it.key)
                || self.stale_gateways.contains_key(&it.key))
                && !restarting.contains(&it.key)
        });
        let (held, todo): (Vec<_>, Vec<_>) = todo.partition(|it| self.rotation.holds(it));
        let (mut orderers, peers): (Vec<_>, Vec<_>) =
            todo.into_iter().partition(|it| it.role == Role::Orderer);
        for node in held {
            let step = self.restart(node).because("it gets a new key");
            self.add_for(
                node,
                Step {
                    wait: Some(Wait::Earlier),
                    ..step
                },
            );
        }

        // A restart and a change of consenters could each keep the quorum, but not together. And an
        // orderer has to leave the system channel before it starts without one.
        let mut is_taken = !restarting.is_empty()
            || (self.plan.ready()).any(|it| {
                matches!(
                    it.action,
                    Action::Update { .. } | Action::Join { .. } | Action::Leave { .. }
                )
            });
        let leads = |node: &Node| self.leads(node);
        let works = |node: &Node| {
            views
                .iter()
                .all(|it| !it.has_consenter(node) || self.ordering(node, it).is_some())
        };
        orderers.sort_by_key(|it| (self.is_ready(it), works(it), leads(it)));
        let interrupting = Vec::from_iter(orderers.iter().map(|it| leads(it)));
        for (&node, leads) in orderers.iter().zip(interrupting) {
            let mut step = self.restart(node);
            if self.is_ready(node) {
                step = step.after(earlier([is_taken]));
                for view in views
                    .iter()
                    .filter(|it| node.channels.contains(&it.desired.name))
                {
                    let quorum = self.quorum(view);
                    step.interrupts |=
                        leads || view.has_consenter(node) && quorum.size <= quorum.needed;
                    step = step.after(self.wait_for_orderers(node, view));
                }
            }
            is_taken = true;
            self.add_for(node, step);
        }

        self.restart_peers(peers, earlier([!orderers.is_empty()]), views);
    }

    /// A gateway that waits for a stopping peer of another org must not stop itself. So peers
    /// restart one at a time, even in different orgs.
    fn restart_peers(&mut self, peers: Vec<&'a Node>, wait: Option<Wait>, views: &[View<'a>]) {
        let mut orgs = BTreeMap::<_, Vec<_>>::new();
        for peer in self.desired.nodes.iter().filter(|it| it.role == Role::Peer) {
            orgs.entry(&peer.org).or_default().push(peer);
        }
        // A peer without channels is not ready before it joins, which may need these restarts.
        let is_empty = |it: &Node| {
            let found = self.observed.nodes.get(&it.key);
            self.is_new(it)
                || found.is_some_and(|it| it.ledgers.as_ref().is_ok_and(BTreeMap::is_empty))
        };
        let mut away = self
            .managed_nodes()
            .filter(|it| !self.is_ready(it) && !is_empty(it));
        let away = away.find(|it| it.role == Role::Peer);
        let away = away.map(|it| Wait::Network(format!("{}: the pod is not ready", it.key)));

        let mut is_taken = false;
        for node in peers {
            let siblings = &orgs[&node.org];
            let mut step = self.restart(node);
            let is_changed = self.is_outdated(node) || self.unjoins.contains_key(&node.key);
            if let Some(wait) = self.stale_gateways.get(&node.key).filter(|_| !is_changed) {
                step = step
                    .because("its gateway would keep using removed orderers")
                    .after(wait.clone());
            }
            if self.is_ready(node) {
                step.interrupts = siblings.len() == 1;
                step = step
                    .after(wait.clone())
                    .after(earlier([is_taken]))
                    .after(away.clone());
                if step.wait.is_none() {
                    step.wait = siblings
                        .iter()
                        .find_map(|it| self.wait_for_peer(node, it, views));
                    is_taken = true;
                }
            }
            self.add_for(node, step);
        }
    }

    /// Restarts a node whatever that means for its channels.
    pub(super) fn restart_now(&mut self, node: &'a Node, reason: &str) {
        let mut step = self.restart(node).because(reason);
        step.interrupts = true;
        let is_same = |it: &Step| it.action == step.action;
        if !self.plan.steps.iter().any(is_same) {
            self.add_for(node, step);
        }
    }

    fn restart(&self, node: &Node) -> Step {
        let pod = self.pod(node);
        let unjoin = self.unjoins.get(&node.key).cloned().unwrap_or_default();
        let channels = Vec::from_iter(unjoin.iter().map(|it| format!("`{it}`"))).join(", ");
        let action = Action::Restart {
            node: node.key.clone(),
            pod: pod.map(|it| it.uid.clone()).unwrap_or_default(),
            unjoin,
        };
        let mut step = match channels.is_empty() {
            true => Step::new(action, Effect::Change, "restart", &node.key)
                .because("it has old settings or certificates"),
            false => Step::new(
                action,
                Effect::Remove,
                format!("leave {channels}"),
                &node.key,
            )
            .because("not in your files; the peer restarts for this")
            .destroying(format!("deletes its ledger of {channels}")),
        };
        if self
            .version(node)
            .is_some_and(|it| it.major == 1 && self.desired.version.major > 1)
        {
            step = step.destroying("an upgrade from Fabric 1.4 cannot be undone");
        }

        let is_changing = self
            .observed
            .workloads
            .get(&node.key)
            .is_some_and(|it| it.is_changing);
        let is_stopping = pod.is_none_or(|it| it.state == PodState::Stopping);
        let wait = Wait::Network(format!("{}: restarting", node.key));
        let other_secrets = self.observed.other_secrets.get(&node.key).map(|it| {
            Wait::Network(format!(
                "{it}: its Secrets have other certificates than your files"
            ))
        });
        step.after(earlier([self.has_object_changes, self.undoes_revocations]))
            .after(other_secrets)
            .after((is_changing || is_stopping).then_some(wait))
    }

    /// Whether an orderer leads any channel.
    pub(super) fn leads(&self, node: &Node) -> bool {
        self.ledgers(node).any(|(_, it)| it.is_leader == Some(true))
    }

    fn ledgers(&self, node: &Node) -> impl Iterator<Item = (&'a String, &'a Ledger)> + use<'a> {
        let found = self.observed.nodes.get(&node.key).into_iter();
        let all = found.flat_map(|it| it.ledgers.iter().flatten());
        all.filter_map(|(name, ledger)| Some((name, ledger.as_ref().ok()?)))
    }

    /// Why a channel cannot do without an orderer now.
    fn wait_for_orderers(&self, node: &Node, view: &View<'a>) -> Option<Wait> {
        let quorum = self.quorum(view);
        let is_own = |it: &&Node| it.key == node.key;
        if view.is_new
            || !quorum.own.iter().any(is_own)
            || matches!(self.presence(node, view.name()), Presence::Lacks)
        {
            return None;
        }

        let others = quorum
            .own
            .iter()
            .filter(|it| !is_own(it) && self.desired.manages(&it.org));
        for &other in others {
            let works = match self.ordering(other, view) {
                // After its restart, it must have found the leader, if there is one.
                Some(ledger) => {
                    ledger.has_leader != Some(false)
                        || !quorum.has_leader
                        || self.is_outdated(other)
                }
                // An outdated pod can have an expired certificate, or not know the administrator yet.
                None => {
                    let found = self.observed.nodes.get(&other.key).map(|it| &it.ledgers);
                    let refuses = matches!(found, Some(Err(error)) if !error.is_transient());
                    refuses && self.is_ready(other) && self.is_outdated(other)
                }
            };
            if !works {
                let reason = format!(
                    "{}: has to order `{}` before {} restarts",
                    other.key,
                    view.name(),
                    node.key
                );
                return Some(Wait::Network(reason));
            }
        }

        let managed = quorum
            .own
            .iter()
            .filter(|it| self.desired.manages(&it.org))
            .count();
        let left = quorum
            .up
            .saturating_sub(usize::from(self.ordering(node, view).is_some()));
        let is_needed = left < quorum.needed.min(quorum.size - 1);
        (managed < quorum.size && quorum.has_leader && is_needed).then(|| too_few(view))
    }

    /// Why another peer of its org cannot serve the clients of a peer now.
    fn wait_for_peer(&self, node: &Node, other: &Node, views: &[View<'a>]) -> Option<Wait> {
        let is_isolated = |it: &Ledger| {
            it.chaincodes
                .values()
                .any(|it| *it == Ok(Runnable::NoEndorsers))
        };
        let is_worse = |view: &View<'a>| {
            let Some(own) = self.observed.ledger(node, view.name()) else {
                return false;
            };
            let is_member = other.channels.contains(&view.desired.name);
            is_member
                && self.observed.ledger(other, view.name()).is_none_or(|it| {
                    it.height < own.height.min(view.height) || is_isolated(it) && !is_isolated(own)
                })
        };
        // An outdated peer joins nothing, so waiting for that would never end.
        let works =
            self.is_ready(other) && (self.is_outdated(other) || !views.iter().any(is_worse));
        (other.key != node.key && !works).then(|| {
            Wait::Network(format!(
                "{}: has to serve clients before {} restarts",
                other.key, node.key
            ))
        })
    }
}
