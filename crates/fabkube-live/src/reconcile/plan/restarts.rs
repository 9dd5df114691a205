//! Restarts nodes that have old settings: one at a time, first orderers and then peers.

use super::draft::Plan;
use super::planner::{Planner, Presence};
use super::view::View;
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::hazard::Harm;
use crate::reconcile::observed::{Ledger, PodState, Runnable};
use fabkube_generate::desired::{Key, Node};
use fabkube_model::network::Role;
use std::collections::{BTreeMap, BTreeSet};

/// Why nodes restart, besides old settings.
pub(super) struct Reasons<'a> {
    /// The orderers that get a new consensus type. They restart together, whatever the quorum.
    pub migrating: Vec<&'a Node>,
    /// The peers whose gateways know removed orderers, and whether they can restart now.
    pub stale_gateways: BTreeMap<&'a Key, bool>,
    /// The channels that each peer has to leave.
    pub unjoins: BTreeMap<&'a Key, Vec<String>>,
    /// Whether a new pod would not get the right objects yet.
    pub is_early: bool,
}

impl<'a> Planner<'a> {
    /// `other` has the steps of the earlier stages.
    pub(super) fn restarts(&self, views: &[View<'a>], reasons: &Reasons<'a>, other: &Plan) -> Plan {
        let (mut plan, mut migrating) = (Plan::default(), BTreeSet::new());
        for node in reasons
            .migrating
            .iter()
            .filter(|node| migrating.insert(&node.key))
        {
            let step = self
                .restart(node, reasons)
                .because("it gets the new consensus type");
            plan.add_for(
                node,
                Step {
                    interrupts: true,
                    ..step
                },
            );
        }

        let todo = self.managed_nodes().filter(|node| {
            (self.is_outdated(node)
                || reasons.unjoins.contains_key(&node.key)
                || reasons.stale_gateways.contains_key(&node.key))
                && !migrating.contains(&node.key)
        });
        let (held, todo): (Vec<_>, Vec<_>) = todo.partition(|node| self.rotation.holds(node));
        let (mut orderers, peers): (Vec<_>, Vec<_>) = todo
            .into_iter()
            .partition(|node| node.role == Role::Orderer);
        for node in held {
            let step = self.restart(node, reasons).because("it gets a new key");
            plan.add_for(
                node,
                Step {
                    wait: Some(Wait::Earlier),
                    ..step
                },
            );
        }

        // A restart and a change of consenters could each keep the quorum, but not together. And an
        // orderer has to leave the system channel before it starts without one.
        let mut is_taken = !migrating.is_empty()
            || other
                .ready()
                .any(|step| step.action.kind().changes_membership());
        let leads = |node: &Node| self.leads(node);
        let works = |node: &Node| {
            views
                .iter()
                .all(|view| !view.has_consenter(node) || self.ordering(node, view).is_some())
        };
        orderers.sort_by_key(|node| (self.is_ready(node), works(node), leads(node)));
        let interrupting: Vec<_> = orderers.iter().map(|node| leads(node)).collect();
        for (&node, leads) in orderers.iter().zip(interrupting) {
            let mut step = self.restart(node, reasons);
            if self.is_ready(node) {
                step = step.later_if(is_taken);
                for view in views
                    .iter()
                    .filter(|view| node.channels.contains(&view.desired.name))
                {
                    let quorum = &view.quorum;
                    step.interrupts |=
                        leads || view.has_consenter(node) && quorum.size <= quorum.needed;
                    step = step.after(self.wait_for_orderers(node, view));
                }
            }
            is_taken = true;
            plan.add_for(node, step);
        }

        let wait = (!orderers.is_empty()).then_some(Wait::Earlier);
        plan.append(self.restart_peers(peers, wait, views, reasons));
        plan
    }

    /// A gateway that waits for a stopping peer of another org must not stop itself. So peers
    /// restart one at a time, even in different orgs.
    fn restart_peers(
        &self,
        peers: Vec<&'a Node>,
        wait: Option<Wait>,
        views: &[View<'a>],
        reasons: &Reasons<'a>,
    ) -> Plan {
        let mut orgs = BTreeMap::<_, Vec<_>>::new();
        for peer in self
            .desired
            .nodes
            .iter()
            .filter(|node| node.role == Role::Peer)
        {
            orgs.entry(&peer.org).or_default().push(peer);
        }
        // A peer without channels is not ready before it joins, which may need these restarts.
        let is_empty = |node: &Node| {
            let found = self.observed.nodes.get(&node.key);
            self.is_new(node)
                || found.is_some_and(|found| found.ledgers.as_ref().is_ok_and(BTreeMap::is_empty))
        };
        let mut away = self
            .managed_nodes()
            .filter(|node| !self.is_ready(node) && !is_empty(node));
        let away = away.find(|node| node.role == Role::Peer);
        let away = away.map(|node| Wait::Network(format!("{}: the pod is not ready", node.key)));

        let (mut plan, mut is_taken) = (Plan::default(), false);
        for node in peers {
            let siblings = &orgs[&node.org];
            let mut step = self.restart(node, reasons);
            let is_changed = self.is_outdated(node) || reasons.unjoins.contains_key(&node.key);
            if let Some(is_due) = reasons
                .stale_gateways
                .get(&node.key)
                .filter(|_| !is_changed)
            {
                step = step
                    .because("its gateway would keep using removed orderers")
                    .later_if(!is_due);
            }
            if self.is_ready(node) {
                step.interrupts = siblings.len() == 1;
                step = step
                    .after(wait.clone())
                    .later_if(is_taken)
                    .after(away.clone());
                if step.wait.is_none() {
                    step.wait = siblings
                        .iter()
                        .find_map(|sibling| self.wait_for_peer(node, sibling, views));
                    is_taken = true;
                }
            }
            plan.add_for(node, step);
        }
        plan
    }

    fn restart(&self, node: &Node, reasons: &Reasons<'_>) -> Step {
        let pod = self.pod(node);
        let unjoin = reasons.unjoins.get(&node.key).cloned().unwrap_or_default();
        let channels = unjoin
            .iter()
            .map(|channel| format!("`{channel}`"))
            .collect::<Vec<_>>()
            .join(", ");
        let action = Action::Restart {
            node: node.key.clone(),
            pod: pod.map(|pod| pod.uid.clone()).unwrap_or_default(),
            unjoin: unjoin.clone(),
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
            .destroying(
                Harm::DeletesLedgers { channels: unjoin }.of(&[&node.key.qualified(), &channels]),
            ),
        };
        if self
            .observed
            .version(node)
            .is_some_and(|running| running.major == 1 && self.desired.version.major > 1)
        {
            step = step.destroying(Harm::LeavesFabric1.of(&[&self.desired.version.to_string()]));
        }

        let is_changing = self
            .observed
            .workloads
            .get(&node.key)
            .is_some_and(|workload| workload.is_changing);
        let is_stopping = pod.is_none_or(|pod| pod.state == PodState::Stopping);
        let wait = Wait::Network(format!("{}: restarting", node.key));
        let other_secrets = self.observed.other_secrets.get(&node.key).map(|key| {
            Wait::Network(format!(
                "{key}: its Secrets have other certificates than your files"
            ))
        });
        step.later_if(reasons.is_early)
            .after(other_secrets)
            .after((is_changing || is_stopping).then_some(wait))
    }

    /// Whether an orderer leads any channel.
    pub(super) fn leads(&self, node: &Node) -> bool {
        self.ledgers(node)
            .any(|(_, ledger)| ledger.is_leader == Some(true))
    }

    fn ledgers(&self, node: &Node) -> impl Iterator<Item = (&'a String, &'a Ledger)> + use<'a> {
        let found = self.observed.nodes.get(&node.key).into_iter();
        let all = found.flat_map(|found| found.ledgers.iter().flatten());
        all.filter_map(|(name, ledger)| Some((name, ledger.as_ref().ok()?)))
    }

    /// Why a channel cannot do without an orderer now.
    fn wait_for_orderers(&self, node: &Node, view: &View<'a>) -> Option<Wait> {
        let quorum = &view.quorum;
        let is_own = |other: &&Node| other.key == node.key;
        let has_no_vote = match self.presence(node, view.name()) {
            Presence::Has(ledger) => ledger.is_passive,
            Presence::Lacks => true,
            Presence::New | Presence::Unknown => false,
        };
        if view.is_new || !quorum.has(node) || has_no_vote {
            return None;
        }

        let others = quorum
            .own
            .iter()
            .filter(|other| !is_own(other) && self.desired.manages(&other.org));
        for &other in others {
            let works = match self.ordering(other, view) {
                // After its restart, it must have found the leader, if there is one.
                Some(ledger) => {
                    ledger.has_leader != Some(false)
                        || !quorum.has_leader
                        || self.is_outdated(other)
                }
                // An outdated pod can have an expired certificate, or not know the administrator
                // yet.
                None => {
                    let found = self
                        .observed
                        .nodes
                        .get(&other.key)
                        .map(|found| &found.ledgers);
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
            .filter(|consenter| self.desired.manages(&consenter.org))
            .count();
        let left = quorum
            .up
            .saturating_sub(usize::from(self.ordering(node, view).is_some()));
        let is_needed = left < quorum.needed.min(quorum.size - 1);
        (managed < quorum.size && quorum.has_leader && is_needed).then(|| view.too_few())
    }

    /// Why another peer of its org cannot serve the clients of a peer now.
    fn wait_for_peer(&self, node: &Node, other: &Node, views: &[View<'a>]) -> Option<Wait> {
        let is_isolated = |ledger: &Ledger| {
            ledger
                .chaincodes
                .values()
                .any(|runnable| *runnable == Ok(Runnable::NoEndorsers))
        };
        let is_worse = |view: &View<'a>| {
            let Some(own) = self.observed.ledger(node, view.name()) else {
                return false;
            };
            let is_member = other.channels.contains(&view.desired.name);
            is_member
                && self
                    .observed
                    .ledger(other, view.name())
                    .is_none_or(|ledger| {
                        ledger.height < own.height.min(view.height)
                            || is_isolated(ledger) && !is_isolated(own)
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
