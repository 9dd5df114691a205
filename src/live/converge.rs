//! The loop of `fabkube apply`: observe, plan, execute, until the plan is empty or cannot shrink.

use super::execute::Executor;
use super::{Deployment, Live};
use crate::cluster::{self, concurrently};
use crate::reconcile::action::{Action, Effect, Step, StepId, Wait};
use crate::reconcile::observed::Object;
use crate::reconcile::status::{Cause, Commands, Finding, Status};
use crate::reconcile::{Observed, Plan, plan};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;
use time::OffsetDateTime;
use tokio::time::{Instant, sleep, timeout_at};

/// The shortest pause between two observations if nothing could run.
const PAUSE: Duration = Duration::from_millis(300);

/// How long a refusal, a crash or a missing image may last. Pods crash once if they start before
/// their database, and pulls fail once if a registry is busy.
const PATIENCE: Duration = Duration::from_secs(20);

/// Every new claim is unbound for a moment.
const PROVISIONING: Duration = Duration::from_secs(10);

/// Probes fail while a pod starts.
const START: Duration = Duration::from_secs(60);

/// How long nodes get to find those of other companies. Gossip takes up to half a minute.
const PATIENCE_WITH_OTHERS: Duration = Duration::from_secs(45);

/// A step that has succeeded this often, and is still in the plan, has no effect.
const MOST_REPEATS: usize = 5;

/// What the user has accepted.
pub enum Consent {
    All,
    /// Changes, with only these [`Plan::hazards`].
    Only(BTreeSet<crate::reconcile::hazard::HazardId>),
    /// No change, because the plan had none to ask about.
    Nothing,
}

impl Consent {
    fn covers(&self, plan: &Plan) -> bool {
        match self {
            Self::All => true,
            Self::Only(hazards) => plan.hazards().is_subset(hazards),
            Self::Nothing => plan.changes().next().is_none(),
        }
    }
}

/// Progress.
pub enum Event<'a> {
    /// The run with this name holds the Lease.
    Locked(&'a str),
    Done(&'a [&'a Step]),
    /// The step is tried again if the next plan still has it.
    Failed(&'a Step, String),
    /// The reasons why nothing can run now.
    Waiting(Vec<&'a str>),
    /// A pod cannot run. Each is reported once.
    Fault(&'a Finding),
}

/// How a run has ended.
pub enum Ending {
    /// A fresh observation has given an empty plan.
    Done,
    /// The plan has refusals, or nothing but obstacles is left.
    Refused(Plan),
    /// The plan has new steps that need consent.
    Unconfirmed(Plan),
    /// All that is left depends on other companies.
    Others(Plan),
    /// These pods cannot run, and that will not change.
    Broken(Vec<Finding>),
    /// A step has failed again and again.
    Failed { step: String, reason: String },
    /// With the last plan, and with what the status said then.
    TimedOut(Plan, Vec<Finding>),
}

/// One run.
pub struct Run<'a> {
    pub live: &'a Rc<Live>,
    pub deployment: &'a Deployment,
    pub consent: &'a Consent,
    pub timeout: Duration,
    /// For remedies.
    pub commands: &'a Commands,
    pub report: &'a dyn Fn(Event<'_>),
}

/// What a run remembers. It only decides when to give up: progress is in the network.
#[derive(Default)]
pub(super) struct Memory {
    pub plan: Plan,
    findings: Vec<Finding>,
    /// By workload and cause.
    faults: BTreeMap<(String, Cause), Fault>,
    /// When each step was first refused, and its last error.
    refusals: BTreeMap<StepId, (Instant, String)>,
    /// How often each step has succeeded without leaving the plan.
    repeats: BTreeMap<StepId, usize>,
}

/// A workload whose pod cannot run.
struct Fault {
    first_seen: Instant,
    last_seen: Instant,
    is_reported: bool,
}

impl Run<'_> {
    /// Makes the network equal to the files. `first` is the plan that the user has seen.
    pub async fn converge(&self, first: &Plan) -> Result<Ending, cluster::Error> {
        let until = Instant::now() + self.timeout;
        let cluster = &self.live.cluster;
        // A Lease needs its namespace.
        for step in first.ready().filter(|it| it.effect == Effect::Add) {
            if let Action::Apply(object) = &step.action
                && object.kind == "Namespace"
            {
                cluster.apply(&self.deployment.manifests, object).await?;
                (self.report)(Event::Done(&[step]));
            }
        }

        let namespaces = self.live.desired.managed_namespaces();
        let work = async {
            self.live.check_no_restore().await?;
            let mut memory = Memory::default();
            let ending = timeout_at(until, self.rounds(&mut memory)).await;
            ending.unwrap_or(Ok(Ending::TimedOut(memory.plan, memory.findings)))
        };
        let on_wait = |holder: &str| (self.report)(Event::Locked(holder));
        cluster
            .exclusively(&namespaces, self.timeout, on_wait, work)
            .await?
    }

    async fn rounds(&self, memory: &mut Memory) -> Result<Ending, cluster::Error> {
        let (mut objects, mut progress, mut seen) = (None, Instant::now(), Instant::now());
        loop {
            let (begun, is_fresh) = (Instant::now(), objects.is_none());
            let observed = match self.live.survey_with(self.deployment, objects.take()).await {
                Err(error) if error.is_passing() && seen.elapsed() < PATIENCE => {
                    sleep(PAUSE).await;
                    continue;
                }
                observed => observed?,
            };
            seen = Instant::now();
            let plan = plan(&self.live.desired, &observed);
            if plan.is_empty() && is_fresh {
                return Ok(Ending::Done);
            }
            if !plan.refusals.is_empty() {
                return Ok(Ending::Refused(plan));
            }
            if !self.consent.covers(&plan) {
                return Ok(Ending::Unconfirmed(plan));
            }

            memory.plan = plan.clone();
            let broken = self.check_pods(&observed, memory);
            if let Some(ending) = memory.ineffective() {
                return Ok(ending);
            } else if self.execute(&plan, &observed, memory).await {
                progress = Instant::now();
            } else if let Some(ending) = memory.ending(broken, progress.elapsed()) {
                return Ok(ending);
            } else if !plan.is_empty() {
                (self.report)(Event::Waiting(
                    network_waits(&plan).map(|it| it.1).collect(),
                ));
                // On a busy machine, questions would slow down what they wait for.
                sleep(begun.elapsed().clamp(PAUSE, PAUSE * 5)).await;
            }

            // Objects take longest to compare, and seldom change without a step.
            let is_settled = !plan.is_empty()
                && !plan.steps.iter().any(changes_object)
                && !observed
                    .inventory
                    .objects
                    .values()
                    .any(|it| *it == Object::Deleting);
            objects = is_settled.then_some(observed.inventory.objects);
        }
    }

    /// Runs the steps that are ready, and returns whether one has made progress.
    pub(super) async fn execute(
        &self,
        plan: &Plan,
        observed: &Observed,
        memory: &mut Memory,
    ) -> bool {
        let executor = &Executor {
            live: self.live,
            deployment: self.deployment,
            observed,
        };
        let results = concurrently(
            plan.ready()
                .map(|it| async move { (it, executor.run(it).await) }),
        )
        .await;

        let refusals = std::mem::take(&mut memory.refusals);
        let mut done = Vec::new();
        for (step, result) in results {
            let id = step.id();
            let Err(error) = result else {
                *memory.repeats.entry(id).or_default() += 1;
                done.push(step);
                continue;
            };
            (self.report)(Event::Failed(step, error.to_string()));
            if !error.is_transient() {
                let since = refusals
                    .get(&id)
                    .map_or_else(Instant::now, |(since, _)| *since);
                memory.refusals.insert(id, (since, error.to_string()));
            }
        }
        (self.report)(Event::Done(&done));
        !done.is_empty()
    }

    /// Reports pods that cannot run, and returns those for which waiting no longer helps.
    pub(super) fn check_pods(&self, observed: &Observed, memory: &mut Memory) -> Vec<Finding> {
        let desired = &self.live.desired;
        memory.findings =
            Status::new(desired, observed, self.commands, OffsetDateTime::now_utc()).problems;
        let managed = desired.managed_workloads();
        let mut subjects = BTreeSet::from_iter(managed.map(|it| &it.key.name));
        // A new pod may run.
        for step in &memory.plan.steps {
            if changes_object(step) || matches!(step.action, Action::Restart { .. }) {
                subjects.remove(&step.subject);
            }
        }

        let now = Instant::now();
        memory.faults.retain(|_, it| now - it.last_seen < PATIENCE);
        let mut broken = Vec::new();
        for finding in &memory.findings {
            // An autoscaler, a provisioner or the controller of a Secret can take minutes.
            let (can_heal, usual) = match finding.cause {
                Cause::NoImage | Cause::Crashing => (false, Duration::ZERO),
                Cause::Unschedulable | Cause::UnboundClaim => (true, PROVISIONING),
                Cause::NotRunning if !finding.details.is_empty() => (true, START),
                _ => continue,
            };
            let (mut is_new, mut is_broken) = (false, false);
            for subject in finding.subjects.iter().filter(|it| subjects.contains(it)) {
                let new = Fault {
                    first_seen: now,
                    last_seen: now,
                    is_reported: false,
                };
                let fault = memory
                    .faults
                    .entry((subject.clone(), finding.cause))
                    .or_insert(new);
                fault.last_seen = now;
                if now - fault.first_seen >= usual {
                    is_new |= !std::mem::replace(&mut fault.is_reported, true);
                }
                is_broken |= !can_heal && now - fault.first_seen > PATIENCE;
            }
            if is_new {
                (self.report)(Event::Fault(finding));
            }
            broken.extend(is_broken.then(|| finding.clone()));
        }
        broken
    }
}

impl Memory {
    /// Gives up if a step has succeeded again and again, and is still in the plan.
    pub fn ineffective(&mut self) -> Option<Ending> {
        // Records and signatures have the same label for different content.
        let steps = self
            .plan
            .steps
            .iter()
            .filter(|it| !matches!(it.action, Action::Record(_)) && !it.only_signs());
        let planned: BTreeSet<_> = steps.map(Step::id).collect();
        self.repeats.retain(|id, _| planned.contains(id));
        let (id, _) = self
            .repeats
            .iter()
            .find(|(_, repeats)| **repeats >= MOST_REPEATS)?;
        Some(Ending::Failed {
            step: format!("{id:?}"),
            reason: "it succeeds, but has no effect".to_owned(),
        })
    }

    /// Whether to give up after a round without progress. `idle` is the time since the last one.
    pub fn ending(&self, broken: Vec<Finding>, idle: Duration) -> Option<Ending> {
        if !broken.is_empty() {
            return Some(Ending::Broken(broken));
        }
        let mut refusals = self.refusals.iter();
        if let Some((step, (_, reason))) = refusals.find(|it| it.1.0.elapsed().min(idle) > PATIENCE)
        {
            return Some(Ending::Failed {
                step: format!("{step:?}"),
                reason: reason.clone(),
            });
        }

        let plan = &self.plan;
        if plan.is_empty() || plan.ready().next().is_some() {
            return None;
        }
        let waits = || network_waits(plan).map(|it| it.0);
        let is_waiting = waits().next().is_some();
        if !plan.obstacles.is_empty() && (!is_waiting || idle > PATIENCE_WITH_OTHERS) {
            return Some(Ending::Refused(plan.clone()));
        }
        let depends = |it: &Step| !it.others.is_empty();
        let has_waited = !is_waiting || waits().all(depends) && idle > PATIENCE_WITH_OTHERS;
        (has_waited && plan.steps.iter().any(depends)).then(|| Ending::Others(plan.clone()))
    }
}

pub(super) fn network_waits(plan: &Plan) -> impl Iterator<Item = (&Step, &str)> {
    plan.steps.iter().filter_map(|step| match &step.wait {
        Some(Wait::Network(reason)) => Some((step, reason.as_str())),
        _ => None,
    })
}

fn changes_object(step: &Step) -> bool {
    match step.action {
        Action::Apply(_) | Action::Recreate(_) => true,
        Action::Delete(_) => step.wait.is_none(),
        _ => false,
    }
}
