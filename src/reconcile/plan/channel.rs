//! What is known about one channel, and the order in which its parts are planned.

use super::{Planner, Presence, earlier};
use crate::channel::{Comparison, Membership};
use crate::network::{Beginning, Role};
use crate::reconcile::action::{Action, Effect, Step, Wait};
use crate::reconcile::desired::{Channel, Node};
use crate::reconcile::observed::{self, Ledger, Object};
use crate::reconcile::record::Record;
use fabric_client::Error;
use std::collections::BTreeSet;

/// One channel with its nodes.
pub(super) struct View<'a> {
    pub desired: &'a Channel,
    /// `None` if no node is known to have the channel.
    pub found: Option<&'a observed::Channel>,
    pub orderers: Vec<&'a Node>,
    pub peers: Vec<&'a Node>,
    /// Of the highest ledger.
    pub height: u64,
    /// The node that can deliver the most blocks.
    pub source: Option<&'a Node>,
    /// Whether it is certain that none of the project's nodes has the channel.
    pub is_new: bool,
    /// Of the running configuration. For a new channel without other companies: of its genesis block.
    pub comparison: Option<&'a Comparison>,
    /// The record in the cluster.
    pub recorded: Option<&'a Record>,
    /// The record as it should be.
    pub record: Record,
    /// Whether an update of settings has to come before new chaincode definitions.
    pub is_changing: bool,
    /// Whether peers still send transactions to orderers that the configuration no longer lists.
    pub has_stale_gateways: bool,
}

/// The orderers that decide on a channel's blocks.
pub(super) struct Quorum<'a> {
    /// Those of the project. With Solo and Kafka, all its orderers in the channel.
    pub own: Vec<&'a Node>,
    /// The number of consenters, including those of others.
    pub size: usize,
    pub needed: usize,
    /// How many take part, as far as is known.
    pub up: usize,
    pub has_leader: bool,
}

impl<'a> View<'a> {
    pub fn name(&self) -> &'a str {
        &self.desired.name
    }

    /// Of the running configuration.
    pub fn sequence(&self) -> u64 {
        let compared = self
            .found
            .and_then(|it| it.comparison.iter().flatten().next());
        compared.map_or(0, |it| it.sequence)
    }

    pub fn membership(&self) -> Option<&'a Membership> {
        self.comparison.map(|it| &it.membership)
    }

    /// Whether a node lacks blocks that it will fetch.
    pub fn lags(&self, node: &Node, ledger: &Ledger) -> bool {
        let tolerated = self
            .membership()
            .map_or(0, |it| it.tolerated_lag(node.role));
        ledger.height.saturating_add(tolerated) < self.height
    }

    /// Whether the running configuration has a node as a consenter. If it is unknown, the files say so.
    pub fn has_consenter(&self, node: &Node) -> bool {
        match (self.membership(), &node.tls_key) {
            (Some(membership), Some(key)) => membership.consenters.contains(key),
            _ => self.desired.consenters.contains(&node.key),
        }
    }
}

impl<'a> Planner<'a> {
    pub(super) fn view(&self, desired: &'a Channel) -> View<'a> {
        let name = &desired.name;
        let members = self.desired.members(desired);
        let (orderers, peers): (Vec<_>, Vec<_>) = members.partition(|it| it.role == Role::Orderer);
        let all = || peers.iter().chain(&orderers).copied();
        let found = self.observed.channels.get(name);
        let recorded = self.observed.inventory.records.get(name);
        // Peers join only after the record lists an orderer, so they need not answer before.
        let is_founding = desired.beginning == Beginning::Block
            && !orderers.is_empty()
            && recorded.is_some_and(|it| it.orderers.is_empty());
        // If a partner's nodes have the channel, its record says so.
        let is_unused = recorded.is_none_or(|it| it.orderers.is_empty());
        let is_empty = |it: &Node| match self.presence(it, name) {
            Presence::Lacks | Presence::New => true,
            Presence::Unknown => is_unused && self.desired.is_partner(&it.key.namespace),
            Presence::Has(_) => false,
        };
        let is_new = found.is_none() && (is_founding || all().all(is_empty));

        let genesis = desired
            .genesis
            .as_ref()
            .filter(|_| is_new && desired.others.is_empty());
        let comparison = match found {
            Some(found) => (found.comparison.iter().flatten().next()).map(|it| &it.comparison),
            // With consenters elsewhere, the channel may have run for years.
            None => genesis.and_then(|it| it.comparison.as_ref()).filter(|it| {
                let is_own = |key| orderers.iter().any(|it| it.tls_key.as_ref() == Some(key));
                it.membership.consenters.iter().all(is_own)
            }),
        };
        // Followers do not deliver blocks.
        let height_of = |it: &Node| {
            let ledger = self.observed.ledger(it, name);
            ledger.filter(|it| !it.is_passive).map(|it| it.height)
        };
        View {
            desired,
            found,
            height: found.map_or(0, |it| it.height),
            source: all()
                .filter(|it| height_of(it).is_some())
                .max_by_key(|it| height_of(it)),
            is_new,
            comparison,
            recorded,
            record: Record::default(),
            is_changing: false,
            has_stale_gateways: false,
            orderers,
            peers,
        }
    }

    pub(super) fn channels(&mut self, views: &mut [View<'a>]) {
        let is_migrating = self.check_migration(views);
        let mut is_system_changing = false;
        views.sort_by_key(|it| it.desired.beginning != Beginning::SystemBlock);
        for view in views {
            if let Some(Some(Err(problems))) = view.found.map(|it| &it.comparison) {
                self.plan.refusals.extend(problems.iter().cloned());
                continue;
            }

            let first = self.plan.steps.len();
            view.record = self.next_record(view);
            self.record_keys(view);
            self.check_genesis(view);
            let lost = self.lost_orderers(view);
            self.create(view, earlier([is_system_changing]));
            self.join_orderers(view, &lost);
            self.join_peers(view);
            self.set_goals(view);
            self.find_stale_gateways(view);
            self.config(view, &lost);
            self.migrate(view, earlier([is_migrating]));
            self.chaincodes(view);
            self.health(view);
            self.record(view, first);
            is_system_changing |=
                view.desired.beginning == Beginning::SystemBlock && view.is_changing;
        }
    }

    /// The record without its values, which the comparisons add.
    fn next_record(&self, view: &View<'a>) -> Record {
        let mut before = view.recorded.cloned().unwrap_or_default();
        before
            .nodes
            .extend(self.desired.nodes.iter().map(|it| it.key.name.clone()));
        let orgs = self.desired.orgs.iter();
        let oldest = self
            .desired
            .nodes
            .iter()
            .filter_map(|it| self.version(it))
            .min();
        // A namespace stays until its last object is deleted.
        let objects = self.observed.inventory.objects.iter();
        let extra = objects.filter(|it| matches!(it.1, Object::Extra { .. }));
        let namespaces =
            (self.desired.namespaces().into_iter()).chain(extra.map(|(it, _)| &*it.key.namespace));
        Record {
            channel: view.name().to_owned(),
            authorities: orgs.flat_map(|it| it.authorities.clone()).collect(),
            namespaces: &namespaces.map(str::to_owned).collect() | &self.desired.other_namespaces,
            is_shared: !view.desired.others.is_empty(),
            fabric_version: oldest
                .map(|it| it.to_string())
                .or(before.fabric_version.clone()),
            values: Default::default(),
            ..before
        }
    }

    /// Writes the record before the changes that it announces. `first` is the channel's first step.
    fn record(&mut self, view: &View<'a>, first: usize) {
        let undoing = self.undo_revocations(view);
        if undoing.is_none() && (view.comparison.is_none() || view.recorded == Some(&view.record)) {
            return;
        }

        for step in &mut self.plan.steps[first..] {
            if matches!(
                step.action,
                Action::Update { .. } | Action::Chaincode { .. }
            ) {
                step.wait = Some(Wait::Earlier);
            }
        }
        let record = Action::Record(Record {
            revision: view.record.revision.saturating_add(1),
            ..view.record.clone()
        });
        self.add(undoing.unwrap_or(Step::new(record, Effect::None, "record", &view.name())));
    }

    /// An orderer's ledger, if it orders the channel, has all blocks, and others can reach it.
    pub(super) fn ordering(&self, node: &Node, view: &View<'_>) -> Option<&'a Ledger> {
        self.synced(node, view)
            .filter(|it| !it.is_passive && self.is_ready(node))
    }

    pub(super) fn quorum(&self, view: &View<'a>) -> Quorum<'a> {
        let needed = view.membership().map(Membership::quorum);
        let mut own = view.orderers.clone();
        if needed != Some(None) {
            own.retain(|it| view.has_consenter(it));
        }
        let size = view
            .membership()
            .map_or(0, |it| it.consenters.len())
            .max(own.len());
        let ledgers = Vec::from_iter(own.iter().filter_map(|it| self.ordering(it, view)));

        // Only the leader knows about the consenters of others.
        let is_hidden = |it: &&&Node| match self.desired.is_partner(&it.key.namespace) {
            true => self.observed.ledger(it, view.name()).is_some(),
            false => self.observed.hidden.contains_key(&it.key.namespace),
        };
        let unknown = size - own.len() + own.iter().filter(is_hidden).count();
        let active = ledgers.iter().filter_map(|it| it.active_consenters).max();
        let most = ledgers.len() + unknown;
        let knows_leader =
            |it: &&Ledger| it.is_leader == Some(true) || it.has_leader != Some(false);
        Quorum {
            size,
            needed: needed.map_or(size / 2 + 1, |it| it.unwrap_or(size.min(1))),
            up: active.map_or(most, |it| it.clamp(ledgers.len(), most)),
            has_leader: ledgers.is_empty() || ledgers.iter().any(knows_leader),
            own,
        }
    }

    /// Why a transaction would not get into a block now.
    pub(super) fn wait_for_ordering(&self, view: &View<'a>) -> Option<Wait> {
        let quorum = self.quorum(view);
        let is_stopped = quorum.up < quorum.needed || !quorum.has_leader;
        // `health` says why.
        earlier([view.found.is_none() || view.comparison.is_none() || is_stopped])
    }

    /// Waits for the nodes and the leader of a channel.
    fn health(&mut self, view: &View<'a>) {
        let (name, quorum) = (view.name(), self.quorum(view));
        // Other orderers fetch blocks only now and then.
        for &node in quorum.own.iter().chain(&view.peers) {
            let found = self.observed.nodes.get(&node.key);
            let reason = match found.and_then(|it| it.ledgers.as_ref().ok()?.get(name)) {
                _ if !self.desired.manages(&node.org) => continue,
                Some(Err(Error::Denied(_))) if !view.desired.others.is_empty() => {
                    let mut step =
                        Step::waiting(&node.key, format!("is not a member of `{name}` yet"));
                    step.others = view.desired.others.iter().cloned().collect();
                    self.add_for(node, step);
                    continue;
                }
                Some(Err(error)) => format!("cannot read `{name}`: {error}"),
                Some(Ok(it)) if it.is_passive && view.has_consenter(node) => {
                    format!("does not order `{name}` yet")
                }
                Some(Ok(it)) if !it.is_passive && view.lags(node, it) => {
                    format!("is fetching the blocks of `{name}`")
                }
                _ => continue,
            };
            self.add_for(node, Step::waiting(&node.key, reason));
        }

        let Some(found) = view.found else { return };
        let reason = match &found.config {
            Some(Err(error)) => format!("cannot read its configuration: {error}"),
            _ if view.comparison.is_none() => "cannot read its configuration".to_owned(),
            _ if quorum.up < quorum.needed => "too few orderers take part".to_owned(),
            _ if !quorum.has_leader => "the orderers have no leader".to_owned(),
            _ => return,
        };
        let mut step = Step::waiting(&name, reason);
        let managed = quorum.own.iter().filter(|it| self.desired.manages(&it.org));
        if quorum.size > managed.count() {
            step.others = self.others(view).into_iter().collect();
        }
        self.add(step);
    }

    /// The MSP IDs of the channel's organizations that this run does not act for.
    pub(super) fn others(&self, view: &View<'a>) -> BTreeSet<String> {
        let members = view.orderers.iter().chain(&view.peers);
        let own = members
            .filter(|it| !self.desired.manages(&it.org))
            .map(|it| &it.msp_id);
        own.chain(&view.desired.others).cloned().collect()
    }
}
