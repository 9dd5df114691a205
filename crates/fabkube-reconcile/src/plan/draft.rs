//! A plan, and its part for one channel while that is being planned.

use super::UnusedServer;
use crate::action::{ActionKind, Effect, Step, Wait};
use crate::damage::Damage;
use crate::hazard::HazardId;
use crate::record::Record;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::Problem;
use std::collections::{BTreeMap, BTreeSet};

/// The steps that bring the network in line with the files, and the problems that are in the way.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// All steps that can be foreseen, in the order in which they usually run.
    pub steps: Vec<Step>,
    /// The problems that stop the whole plan: if there is any, no step may run.
    pub refusals: Vec<Problem>,
    /// Differences that no step resolves. They do not stop the steps.
    pub obstacles: Vec<Problem>,
    /// The rights that others have over our organizations. They delay nothing, so even an empty
    /// plan can have them.
    pub foreign_rights_problems: Vec<Problem>,
    /// The reasons why steps may not work. They stop nothing, and fail nothing.
    pub warnings: Vec<Problem>,
    /// The forks and other damage that were found. Each is also listed in `obstacles`.
    pub damage: Vec<Damage>,
    /// The channels whose configuration or chaincodes could not be read, so that steps are missing.
    pub unread_channels: BTreeSet<String>,
    /// Whether a node that this run may change has not listed its ledgers.
    pub has_silent_nodes: bool,
    /// The channels that seem to exist nowhere yet, and that this plan creates.
    pub new_channels: BTreeSet<String>,
    /// The servers to delete after an empty plan. They are not steps, because a run does not wait
    /// for their deletion, and does not fail with it.
    pub unused_servers: Vec<UnusedServer>,
    /// The steps and obstacles that concern only one channel, by its name.
    pub channel_parts: BTreeMap<String, Plan>,
    /// The peers whose private data the plan depends on, but that the observation lacks. They count
    /// as unreadable, so the observer adds them and plans again.
    pub unread_stores: BTreeSet<NamespacedName>,
    /// A number that shrinks while peers fetch the private data for which steps wait.
    pub unfetched_count: u64,
}

impl Plan {
    /// Whether the network equals the files, and works.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty() && self.refusals.is_empty() && self.obstacles.is_empty()
    }

    /// All problems to report: refusals, obstacles, and the rights of others.
    pub fn problems(&self) -> impl Iterator<Item = &Problem> {
        self.refusals
            .iter()
            .chain(&self.obstacles)
            .chain(&self.foreign_rights_problems)
    }

    /// The steps that can run now.
    pub fn ready_steps(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(|step| step.wait.is_none())
    }

    /// Whether any step can start now.
    pub fn has_ready_steps(&self) -> bool {
        self.ready_steps().next().is_some()
    }

    /// Whether the plan can neither go on nor say why: each step only waits for the others. That is
    /// a mistake of the planner.
    pub fn is_stuck(&self) -> bool {
        let waits_only_for_steps =
            |step: &Step| step.wait == Some(Wait::EarlierSteps) && step.awaited_orgs.is_empty();
        !self.steps.is_empty()
            && self.refusals.is_empty()
            && self.obstacles.is_empty()
            && self.steps.iter().all(waits_only_for_steps)
    }

    /// The steps that change the network, without waits and bookkeeping.
    pub fn changes(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(|step| step.is_change())
    }

    /// The steps that wait for something to happen without fabkube, each with its reason.
    pub fn network_waits(&self) -> impl Iterator<Item = (&Step, &str)> {
        self.steps
            .iter()
            .filter_map(|step| match step.wait.as_ref()? {
                Wait::Network(reason) => Some((step, reason.as_str())),
                Wait::EarlierSteps | Wait::OtherOrgs => None,
            })
    }

    /// Whether this project has done its part, so that all remaining steps wait for the approvals,
    /// signatures or nodes of others, or come after such a step.
    pub fn waits_only_for_others(&self) -> bool {
        let is_awaited = |step: &Step| match step.action.kind() {
            // Until the record has an update, `apply` has not written its proposal.
            ActionKind::ConfigUpdate => step.wait == Some(Wait::OtherOrgs),
            _ => !step.awaited_orgs.is_empty(),
        };
        let comes_later = |step: &Step| {
            step.wait == Some(Wait::EarlierSteps)
                && (step.action.kind() == ActionKind::Deletion || !self.has_ready_steps())
        };
        self.problems().next().is_none()
            && self.steps.iter().any(is_awaited)
            && self
                .steps
                .iter()
                .all(|step| step.effect == Effect::None || is_awaited(step) || comes_later(step))
    }

    /// The IDs of the hazards of all steps. If one lacks consent, no step of the plan may run,
    /// because the record notes changes before they happen.
    pub fn hazard_ids(&self) -> BTreeSet<HazardId> {
        self.steps
            .iter()
            .flat_map(|step| &step.hazards)
            .map(|hazard| hazard.id.clone())
            .collect()
    }

    /// What a person confirms in place of all [`Self::hazard_ids`]; `None` if there are none.
    pub fn hazard_digest(&self) -> Option<String> {
        let ids = self.hazard_ids();
        let ids: Vec<_> = ids.iter().map(HazardId::as_str).collect();
        let digest = fabkube_desired::digest(ids.join(" ").as_bytes());
        (!ids.is_empty()).then(|| format!("{digest:.12}"))
    }

    /// Whether any step has a hazard.
    pub fn has_destructive_steps(&self) -> bool {
        self.steps.iter().any(|step| !step.hazards.is_empty())
    }

    /// A plan without steps, and with these refusals.
    pub fn from_refusals(refusals: impl IntoIterator<Item = Problem>) -> Self {
        Self {
            refusals: refusals.into_iter().collect(),
            ..Self::default()
        }
    }

    /// Adds the steps and the problems of `other`, but not its damage.
    pub(super) fn append(&mut self, other: Self) {
        self.steps.extend(other.steps);
        self.refusals.extend(other.refusals);
        self.obstacles.extend(other.obstacles);
        self.warnings.extend(other.warnings);
        self.channel_parts.extend(other.channel_parts);
    }

    pub(super) fn refuse(&mut self, problem: Problem) {
        self.refusals.push(problem);
    }

    pub(super) fn add(&mut self, step: Step) {
        self.steps.push(step);
    }

    /// Adds a step that a node needs before it works.
    pub(super) fn add_for_node(&mut self, node: &DesiredNode, step: Step) {
        self.add(Step {
            dependent_workload: Some(node.key.clone()),
            ..step
        });
    }
}

/// What the stages of one channel have decided.
#[derive(Default)]
pub(super) struct Draft<'a> {
    pub plan: Plan,
    /// The record as it should be.
    pub record: Record,
    /// Whether a config update of the channel has to come before new chaincode definitions.
    pub awaits_config_update: bool,
    /// Whether peers still send transactions to orderers that the configuration no longer lists.
    pub has_stale_gateways: bool,
    /// The peers that must restart for the current orderers, each with whether it can do so now.
    pub gateway_restarts: BTreeMap<&'a NamespacedName, bool>,
    /// The orderers that have to restart for a new consensus type.
    pub migrating_orderers: Vec<&'a DesiredNode>,
}
