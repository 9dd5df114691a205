//! Decides how a network becomes equal to the files: what changes, in which order, and what needs
//! consent. A plan lists all steps that can be foreseen. Those without a [`Wait`] can run at the
//! same time; then the network is observed and planned again.

mod agents;
mod chaincodes;
mod channel;
mod config;
mod consenters;
mod definitions;
mod gateways;
mod guards;
mod joins;
mod keys;
mod migration;
mod objects;
mod packages;
mod restarts;
mod signatures;
#[cfg(test)]
pub(super) mod tests;

pub use guards::other_network;

use super::action::{Action, Effect, Step, Wait};
use super::desired::{Key, Node, Workload};
use super::observed::{Ledger, Pod, PodState};
use super::{Desired, Observed};
use crate::diag::Problem;
use crate::network::Role;
use channel::View;
use keys::Rotation;
use std::collections::{BTreeMap, BTreeSet};

/// What has to happen, and what cannot.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// In the order in which they usually run.
    pub steps: Vec<Step>,
    /// If there is one, no step may run.
    pub refusals: Vec<Problem>,
    /// Differences that no step resolves. They do not stop the steps.
    pub obstacles: Vec<Problem>,
}

impl Plan {
    /// Whether the network equals the files, and works.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty() && self.refusals.is_empty() && self.obstacles.is_empty()
    }

    /// The steps that can run now.
    pub fn ready(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(|it| it.wait.is_none())
    }

    /// The steps that change the network, without waits and bookkeeping.
    pub fn changes(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(|it| it.effect < Effect::Wait)
    }

    /// Identifies everything that needs consent. If the plan has a step without consent, none of
    /// its steps may run, because the record notes changes before they happen.
    pub fn hazards(&self) -> BTreeSet<String> {
        let hazard = |it: &Step| Some(format!("{}: {}", it.label(), it.destructive.as_ref()?));
        self.steps.iter().filter_map(hazard).collect()
    }
}

/// Plans the next steps. Takes time in proportion to the number of nodes times channels.
pub fn plan(desired: &Desired, observed: &Observed) -> Plan {
    let mut planner = Planner {
        desired,
        observed,
        plan: Plan::default(),
        changing: BTreeSet::new(),
        unapplied: unapplied(desired, observed),
        has_object_changes: false,
        starting: BTreeMap::new(),
        has_snapshot: false,
        busy: BTreeSet::new(),
        stale_gateways: BTreeMap::new(),
        unjoins: BTreeMap::new(),
        rotation: Rotation::default(),
        undoes_revocations: false,
    };
    if planner.is_own_network() && planner.agrees_with_agents() {
        planner.run();
    }

    let mut plan = planner.plan;
    plan.steps.sort_by_key(|it| rank(&it.action));
    plan
}

fn unapplied<'a>(desired: &'a Desired, observed: &Observed) -> BTreeSet<&'a Key> {
    let differs = |it: &&Workload| {
        observed
            .workloads
            .get(&it.key)
            .is_some_and(|found| !it.settings.is_subset(&found.settings))
    };
    desired
        .workloads
        .iter()
        .filter(differs)
        .map(|it| &it.key)
        .collect()
}

fn rank(action: &Action) -> u8 {
    match action {
        Action::Apply(_) | Action::Recreate(_) | Action::Grow { .. } => 0,
        Action::Restart { .. } => 1,
        Action::Create { .. } | Action::Join { .. } => 2,
        Action::Update { .. } => 3,
        Action::Install { .. } => 4,
        Action::Chaincode { .. } => 5,
        Action::Leave { .. } | Action::Delete(_) => 6,
        Action::Record(_) | Action::Wait => 7,
    }
}

/// The input of a plan, and its decisions so far.
struct Planner<'a> {
    desired: &'a Desired,
    observed: &'a Observed,
    plan: Plan,
    /// Workloads whose pod template is about to change.
    changing: BTreeSet<&'a Key>,
    /// Workloads whose manifests others have not applied yet.
    unapplied: BTreeSet<&'a Key>,
    has_object_changes: bool,
    /// The workloads that do not run as the files say yet, by org.
    starting: BTreeMap<&'a str, Vec<&'a Key>>,
    /// Whether a peer joins by a snapshot now.
    has_snapshot: bool,
    /// Workloads that have a step, which explains why they are not ready.
    busy: BTreeSet<&'a Key>,
    /// The peers that restart because their gateways know removed orderers, and why not yet.
    stale_gateways: BTreeMap<&'a Key, Option<Wait>>,
    /// The channels that each peer has to leave.
    unjoins: BTreeMap<&'a Key, Vec<String>>,
    rotation: Rotation<'a>,
    /// Whether the files lack a revocation that the record has.
    undoes_revocations: bool,
}

/// Whether a node has a channel.
#[derive(Clone, Copy)]
enum Presence<'a> {
    Has(&'a Ledger),
    Lacks,
    /// It does not run, and has no volume yet.
    New,
    Unknown,
}

impl<'a> Planner<'a> {
    fn run(&mut self) {
        // An agent cannot see the channels that only its partners have.
        let desired = self.desired;
        let channels = desired.channels.iter().filter(|it| {
            desired.scope.agent.is_none() || desired.members(it).any(|it| desired.manages(&it.org))
        });
        let mut views = Vec::from_iter(channels.map(|it| self.view(it)));

        self.check_keys();
        let objects = self.objects();
        self.rotation = self.rotation(&views);
        self.apply(objects);
        self.check_version();
        for workload in &self.desired.workloads {
            if self.changing.contains(&workload.key) || self.fault(workload).is_some() {
                self.starting
                    .entry(&workload.org)
                    .or_default()
                    .push(&workload.key);
            }
        }
        self.packages();

        self.channels(&mut views);
        self.departures(&views);
        self.restarts(&views);
        self.readiness();
        self.prune(&views);
        self.leave_to_a_person();
    }

    fn add(&mut self, step: Step) {
        self.plan.steps.push(step);
    }

    /// Adds a step that a node needs before it works.
    fn add_for(&mut self, node: &'a Node, step: Step) {
        self.busy.insert(&node.key);
        self.add(step);
    }

    fn managed_nodes(&self) -> impl Iterator<Item = &'a Node> + use<'a> {
        let desired = self.desired;
        desired.nodes.iter().filter(|it| desired.manages(&it.org))
    }

    fn pod(&self, node: &Node) -> Option<&'a Pod> {
        self.observed.workloads.get(&node.key)?.pods.first()
    }

    fn is_ready(&self, node: &Node) -> bool {
        self.pod(node).is_some_and(|it| it.state == PodState::Ready)
    }

    /// Whether a node has to restart for the settings in the files.
    fn is_outdated(&self, node: &Node) -> bool {
        let is_changing = || self.observed.workloads[&node.key].is_changing;
        self.pod(node)
            .is_some_and(|it| it.is_outdated || self.changing.contains(&node.key) || is_changing())
    }

    /// Whether a node has a pod with the settings and the keys in the files.
    fn is_current(&self, node: &Node) -> bool {
        self.pod(node).is_some() && !self.is_outdated(node) && !self.unapplied.contains(&node.key)
    }

    fn is_new(&self, node: &Node) -> bool {
        let observed = self.observed;
        !observed.nodes.contains_key(&node.key)
            && !observed.hidden.contains_key(&node.key.namespace)
            && !observed
                .inventory
                .claims
                .contains_key(&node.key.claim("data"))
    }

    fn presence(&self, node: &Node, channel: &str) -> Presence<'a> {
        let found = self.observed.nodes.get(&node.key);
        let found = found.filter(|it| it.anonymous.is_none());
        match found.and_then(|it| Some(it.ledgers.as_ref().ok()?.get(channel))) {
            Some(Some(Ok(ledger))) => Presence::Has(ledger),
            // Only its own agent can tell a follower from an empty orderer.
            _ if self.desired.is_partner(&node.key.namespace) => Presence::Unknown,
            Some(None) => Presence::Lacks,
            None if self.is_new(node) => Presence::New,
            Some(Some(Err(_))) | None => Presence::Unknown,
        }
    }

    /// A node's ledger, if it has all blocks and keeps running.
    fn synced(&self, node: &Node, view: &View<'_>) -> Option<&'a Ledger> {
        let is_stopping = self.pod(node)?.state == PodState::Stopping;
        match self.presence(node, view.name()) {
            Presence::Has(ledger) if !view.lags(node, ledger) && !is_stopping => Some(ledger),
            _ => None,
        }
    }

    /// Waits for each workload that does not work, unless a step already explains that.
    fn readiness(&mut self) {
        let (desired, observed) = (self.desired, self.observed);
        for node in self.managed_nodes() {
            let found = self.observed.nodes.get(&node.key);
            if let Some(error) =
                found.and_then(|it| it.ledgers.as_ref().err().or(it.admin_error.as_ref()))
                && !self.busy.contains(&node.key)
            {
                self.add_for(node, Step::waiting(&node.key, error.to_string()));
            }
        }

        // Without all chaincodes, a peer or a server may never be ready.
        let is_awaited = |it: &&Workload| {
            let is_needed = desired.scope.chaincodes.is_none()
                || it.component == Role::Orderer.as_str()
                || it.component == Role::Peer.as_str() && !observed.nodes.contains_key(&it.key);
            desired.manages(&it.org) && is_needed
        };
        for workload in desired.workloads.iter().filter(is_awaited) {
            if let Some(reason) = self
                .fault(workload)
                .filter(|_| !self.busy.contains(&workload.key))
            {
                self.add(Step::waiting(&workload.key, reason));
            }
        }
    }

    /// Why a workload does not work.
    fn fault(&self, workload: &Workload) -> Option<&'static str> {
        match self.observed.workloads.get(&workload.key) {
            None => Some("not deployed"),
            Some(_) if self.unapplied.contains(&workload.key) => {
                Some("its manifest has not been applied yet")
            }
            // It becomes ready only after this run.
            Some(found) if workload.is_operator() => {
                let runs = found.pods.iter().any(|it| it.is_running) && !found.is_changing;
                (!runs).then_some("the pod does not run")
            }
            Some(found) if !found.is_ready() || found.is_changing => Some("the pod is not ready"),
            Some(_) => None,
        }
    }
}

/// Waits for other steps if there are any.
fn earlier(is_needed: impl IntoIterator<Item = bool>) -> Option<Wait> {
    is_needed.into_iter().any(|it| it).then_some(Wait::Earlier)
}
