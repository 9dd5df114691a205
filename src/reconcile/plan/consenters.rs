//! Adds, removes and replaces consenters, one at a time, and never gives up a quorum.

use super::channel::Quorum;
use super::config::Difference;
use super::{Planner, Presence, View, earlier};
use crate::channel::Part;
use crate::diag::{Code, Problem, first};
use crate::reconcile::action::{Effect, Step, Wait};
use crate::reconcile::desired::{Key, Node};

impl<'a> Planner<'a> {
    /// The Raft consenters that have lost their ledger, and can be replaced. Such an orderer has
    /// forgotten its votes, and crashes at the leader's first message. So it leaves the
    /// configuration, joins as a follower, and is added again.
    pub(super) fn lost_orderers(&mut self, view: &mut View<'a>) -> Vec<&'a Node> {
        let Some(membership) = view.membership() else {
            return Vec::new();
        };
        let quorum = self.quorum(view);
        let recorded = |it: &Node| {
            view.recorded
                .is_some_and(|of| of.orderers.contains(&it.key.name))
        };
        // The record can miss a consenter. Replacing one that has never voted does no harm, but
        // may need the signatures of others.
        let has_ledger = |it: &&&Node| matches!(self.presence(it, view.name()), Presence::Has(_));
        let can_vote = quorum.own.iter().filter(has_ledger).count() >= quorum.needed;
        let is_in_use = self.others(view).is_empty() && (view.height > 1 || can_vote);

        let (mut known, mut lost) = (Vec::new(), Vec::new());
        for &node in &quorum.own {
            match self.presence(node, view.name()) {
                _ if view.is_new => {}
                Presence::Has(_) => known.push(node),
                Presence::Unknown => known.extend(recorded(node).then_some(node)),
                _ if recorded(node) || is_in_use => lost.push(node),
                Presence::Lacks | Presence::New => {}
            }
        }
        let names = known.iter().chain(&lost).map(|it| it.key.name.clone());
        view.record.orderers = names.collect();

        let can_replace = membership.is_raft()
            && !self.has_system_channel()
            && quorum.size - lost.len() >= quorum.needed;
        lost.retain(|it| can_replace && self.desired.manages(&it.org));
        lost
    }

    /// Notes the height that each follower must reach before it becomes a consenter.
    pub(super) fn set_goals(&self, view: &mut View<'a>) {
        let known = std::mem::take(&mut view.record.goals);
        for orderer in &view.orderers {
            let name = &orderer.key.name;
            let goal = match self.presence(orderer, view.name()) {
                Presence::Has(ledger) if ledger.is_passive => {
                    known.get(name).or(Some(&view.height))
                }
                Presence::Unknown => known.get(name),
                _ => None,
            };
            let goal = goal.filter(|_| view.desired.consenters.contains(&orderer.key));
            view.record.goals.extend(goal.map(|it| (name.clone(), *it)));
        }
    }

    /// Why a consenter without a ledger may not simply join.
    pub(super) fn wait_to_rejoin(
        &mut self,
        node: &Node,
        view: &View<'a>,
        quorum: &Quorum<'a>,
    ) -> Option<Wait> {
        let presence = |it: &Node| self.presence(it, view.name());
        let is_empty = |it: &&&Node| matches!(presence(it), Presence::Lacks | Presence::New);
        let empty = Vec::from_iter(quorum.own.iter().filter(is_empty));
        let is_away = |it: &&Node| {
            self.desired.manages(&it.org)
                && matches!(presence(it), Presence::Unknown | Presence::New)
        };
        let is_raft = view.membership().is_some_and(|it| it.is_raft());
        let has_quorum = quorum.size - empty.len() >= quorum.needed;
        if has_quorum && !is_raft {
            // BFT tolerates a consenter that has forgotten its votes.
            return None;
        }
        if let Some(away) = quorum.own.iter().copied().find(is_away) {
            return Some(Wait::Network(format!(
                "{}: the pod does not answer",
                away.key
            )));
        }
        if !view.record.orderers.contains(&node.key.name) || has_quorum {
            return None;
        }

        // Of two consenters, each has all blocks. The other one must have noticed that it is alone.
        let mut ledgers = quorum.own.iter().filter_map(|it| self.synced(it, view));
        let is_complete = quorum.size == 2 && ledgers.clone().count() == 1;
        // Peers of other companies may have any number of blocks.
        let may_be_unused = view.height < 2 && view.desired.others.is_empty();
        let is_unused = may_be_unused && !view.peers.iter().any(is_away);
        if is_complete || is_unused {
            let reason = format!("{}: waiting until the leader has stepped down", view.name());
            return ledgers
                .any(|it| it.is_leader == Some(true))
                .then_some(Wait::Network(reason));
        }
        let message = format!(
            "`{}` has lost its quorum with the ledgers of {}",
            view.name(),
            first(5, empty.iter().map(|it| &it.key.name))
        );
        let problem = Problem::new(Code::FK0927, message)
            .help("restore their volumes from a backup (`fabkube explain backup`)");
        if !may_be_unused && !self.plan.obstacles.contains(&problem) {
            self.plan.obstacles.push(problem);
        }
        Some(Wait::Earlier)
    }

    /// The updates of consenters: first the removal of those that are down, then additions, and the
    /// removal of the leader last.
    pub(super) fn consenter_updates(
        &self,
        view: &View<'a>,
        differences: &[&Difference<'a>],
        lost: &[&'a Node],
    ) -> Vec<Step> {
        let quorum = self.quorum(view);
        let first_added = differences
            .iter()
            .find(|it| it.running.is_none())
            .map(|it| it.key);
        let update = |difference: &&Difference<'a>| {
            let node = view.orderers.iter().copied().find(|node| {
                matches!(&difference.key.part, Part::Consenter(key) if node.tls_key.as_ref() == Some(key))
            });
            let ledger = node.and_then(|it| self.ordering(it, view));
            let is_down = node.is_some() && ledger.is_none();
            let leads = ledger.is_some_and(|it| it.is_leader == Some(true));

            let mut step = self.update(view, &[difference]);
            step.details.clear();
            let name = match (node, difference.running.or(difference.wanted)) {
                (Some(node), _) => node.key.name.as_str(),
                (None, setting) => self.short_name(setting.map_or("", |it| it.fact("address"))),
            };
            let verb = match (difference.running, difference.wanted) {
                (None, _) => {
                    step.effect = Effect::Add;
                    step.interrupts = quorum.size == 1 && Some(difference.key) == first_added;
                    step = step.after(self.wait_to_add(node, view, &quorum));
                    "add"
                }
                (_, None) => {
                    step.effect = Effect::Remove;
                    // The leader may be one that the files no longer have.
                    step.interrupts = !is_down && (leads || node.is_none());
                    if lost.iter().any(|it| it.key.name == name) {
                        step.destructive = None;
                        step = step.because("it has lost its ledger, and is added again");
                    }
                    step = step.after(earlier([
                        !is_down && (first_added.is_some() || view.has_stale_gateways)
                    ]));
                    step = step.after(self.wait_to_remove(node, view, &quorum));
                    "remove"
                }
                _ if node.is_some_and(|it| view.has_old_key(it)) => {
                    step.interrupts = leads;
                    // Others sign it only when it is due.
                    step.wait = node
                        .and_then(|it| self.wait_to_replace(it, view))
                        .or(step.wait);
                    "replace the key of"
                }
                _ => {
                    step.details = difference.lines();
                    step = step.after(earlier([quorum.up < quorum.size]));
                    "change"
                }
            };
            step.title = format!("{verb} consenter {name}");
            ((!is_down, step.effect, leads), step)
        };
        let mut steps = Vec::from_iter(differences.iter().map(update));
        steps.sort_by_key(|it| it.0);
        steps.into_iter().map(|it| it.1).collect()
    }

    /// The name of the StatefulSet at an address, if there is one.
    fn short_name<'s>(&self, address: &'s str) -> &'s str {
        let mut labels = address.split('.');
        let (name, namespace) = (labels.next().unwrap_or_default(), labels.next());
        let key = Key {
            namespace: namespace.unwrap_or_default().to_owned(),
            name: name.to_owned(),
        };
        if self.observed.workloads.contains_key(&key) {
            name
        } else {
            address
        }
    }

    /// A new consenter counts at once, but votes only when it has all blocks.
    fn wait_to_add(
        &self,
        node: Option<&Node>,
        view: &View<'a>,
        quorum: &Quorum<'a>,
    ) -> Option<Wait> {
        if let Some(node) = node {
            // With a system channel, an orderer gets the blocks only as a consenter.
            let goal = view.record.goals.get(&node.key.name);
            let ledger = self.observed.ledger(node, view.name());
            let ledger = ledger.filter(|it| goal.is_some_and(|goal| it.height >= *goal));
            if !self.is_ready(node) || ledger.is_none() && !self.has_system_channel() {
                let reason = format!("{}: is fetching the blocks of `{}`", node.key, view.name());
                return Some(Wait::Network(reason));
            }
        }
        // From one consenter to two, a pause cannot be avoided.
        let needed = view
            .membership()?
            .quorum_of(quorum.size + 1)?
            .min(quorum.size);
        (quorum.up < needed).then(|| too_few(view))
    }

    fn wait_to_remove(
        &self,
        node: Option<&Node>,
        view: &View<'a>,
        quorum: &Quorum<'a>,
    ) -> Option<Wait> {
        let staying = quorum
            .own
            .iter()
            .filter(|it| node.is_none_or(|node| node.key != it.key));
        let own = staying
            .filter(|it| self.ordering(it, view).is_some())
            .count();
        let is_down = node.is_some_and(|it| self.ordering(it, view).is_none());
        let left = own.max(quorum.up.saturating_sub(usize::from(!is_down)));
        (left < view.membership()?.quorum_of(quorum.size - 1)?).then(|| too_few(view))
    }
}

pub(super) fn too_few(view: &View<'_>) -> Wait {
    Wait::Network(format!(
        "{}: too few consenters take part to keep its quorum",
        view.name()
    ))
}
