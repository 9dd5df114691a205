//! Decides when a run ends. What has been done is in the network, so all that a run remembers is
//! for how long something has not worked.
//!
//! Each `now` is the time since the run began.

pub use crate::consent::Consent;

use crate::action::{Action, ActionKind, Effect, Step, StepId, Wait};
use crate::consent::channels_being_created;
use crate::retry::RETRY_TIME_LIMIT;
use crate::status::{Cause, Finding};
use crate::{Observed, Plan, RunScope};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, advice, command};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How long a pod may wait for a volume or a machine before that is reported. Every new claim is
/// unbound for a moment.
const TIME_TO_PROVISION: Duration = Duration::from_secs(10);

/// How long a pod may take to start before that is reported. Probes fail while it starts.
const TIME_TO_START: Duration = Duration::from_secs(60);

/// How long a workload may wait for its next pod before that is reported. A pod on a dead machine
/// never stops.
const TIME_TO_STOP: Duration = Duration::from_secs(90);

/// How long nodes get to find those of other companies. Gossip takes up to half a minute.
const TIME_TO_FIND_EXTERNAL_NODES: Duration = Duration::from_secs(45);

/// How long a restarted node keeps the agents of other namespaces from restarting theirs.
const TIME_TO_REJOIN: Duration = Duration::from_secs(120);

/// How long a run that must ask again waits for its unread channels, so that it asks only once.
const TIME_TO_READ_CHANNELS: Duration = Duration::from_secs(120);

/// The number of successes after which a step that is still in the plan counts as ineffective.
const MAX_REPEATS: usize = 5;

/// The number of successes after which a step counts as ineffective if another program is known to
/// have changed its object since.
const MAX_REPEATS_IF_UNDONE: usize = 2;

/// The number of stuck plans in a row that end a run. A single one proves nothing, because the
/// network changes during an observation.
const MAX_STUCK_PLANS: usize = 5;

/// How a run has ended.
#[derive(Debug)]
pub enum Ending {
    /// A fresh observation has given an empty plan.
    Done,
    /// The plan has refusals, or nothing but obstacles is left.
    Refused(Plan),
    /// The plan has new steps that need consent.
    Unconfirmed(Plan),
    /// All that is left depends on other companies.
    WaitsForOtherOrgs(Plan),
    /// Pods cannot run, and waiting will not help. The findings say why.
    Broken(Vec<Finding>),
    /// A step has failed again and again, with this reason.
    Failed { step: Box<Step>, reason: String },
    /// A step has succeeded again and again, and is still in the plan or back in it.
    Ineffective(Box<Step>),
    /// The run's timeout has passed. Holds the last plan, and the status findings at that time.
    TimedOut(Plan, Vec<Finding>),
}

/// How one attempt at a step has ended.
pub enum Attempt {
    Succeeded,
    /// The attempt has failed with a transient error, so only the run's timeout limits retries.
    FailedTransiently,
    /// The attempt has failed with this message, for a reason that is unlikely to pass.
    Refused(String),
}

/// The failures and timers that a run keeps between plans, to decide when to give up.
#[derive(Default)]
pub struct RunState {
    /// The newest plan.
    pub plan: Plan,
    /// Whether `plan` needs new consent, and the run only continues to read the other channels.
    needs_new_consent: bool,
    /// How many plans in a row were stuck, up to `plan`.
    stuck_plan_count: usize,
    /// The channels that this run has started itself.
    created_channels: BTreeSet<String>,
    /// The status findings for the observation behind `plan`.
    findings: Vec<Finding>,
    /// The recent faults of pods, by workload name and cause.
    faults: BTreeMap<(String, Cause), PodFault>,
    /// The pods for which waiting no longer helps.
    broken_pod_findings: Vec<Finding>,
    /// The steps whose last attempts were refused.
    refused_steps: BTreeMap<StepId, Refusal>,
    /// How often each step has succeeded. Only steps that change objects are still counted after
    /// they have left the plan.
    success_counts: BTreeMap<StepId, usize>,
    last_success: Duration,
    last_restart: Option<Duration>,
    /// The fewest blocks that each node has lacked, by node and channel.
    smallest_lags: BTreeMap<(NamespacedName, String), u64>,
    /// The [`Plan::unfetched_count`] of the previous plan.
    unfetched_count: u64,
    /// When one of the `smallest_lags`, or `unfetched_count`, last shrank.
    lag_last_shrank_at: Duration,
}

/// A workload whose pod cannot run.
struct PodFault {
    first_seen: Duration,
    last_seen: Duration,
    is_reported: bool,
}

struct Refusal {
    since: Duration,
    reason: String,
}

/// The steps that should leave the plan after one success, by ID.
fn once_only_steps(plan: &Plan) -> BTreeMap<StepId, &Step> {
    // Records and signatures have the same ID for different content.
    plan.steps
        .iter()
        .filter(|step| step.action.kind() != ActionKind::Bookkeeping && !step.only_signs())
        .map(|step| (step.id(), step))
        .collect()
}

/// The names of the objects that a plan updates or restarts.
fn updated_or_restarted_objects(plan: &Plan) -> BTreeSet<&String> {
    plan.steps
        .iter()
        .filter(|step| match step.action.kind() {
            ActionKind::Restart => true,
            // A deletion waits until the pods work.
            ActionKind::Deletion => false,
            kind => kind.changes_object(),
        })
        .map(|step| &step.subject)
        .collect()
}

impl RunState {
    /// The state of a run that begins with this plan.
    pub fn new(plan: Plan) -> Self {
        Self {
            plan,
            ..Self::default()
        }
    }

    /// Notes a new plan. Returns the end of the run if none of its steps may be taken.
    pub fn record_plan_or_end(&mut self, plan: Plan, consent: &Consent) -> Option<Ending> {
        self.plan = plan;
        if self.plan.is_stuck() {
            self.stuck_plan_count += 1;
        } else {
            self.stuck_plan_count = 0;
        }
        if !self.plan.refusals.is_empty() {
            return Some(Ending::Refused(self.plan.clone()));
        }

        self.created_channels
            .extend(channels_being_created(&self.plan).cloned());
        self.needs_new_consent = !consent.covers(&self.plan, &self.created_channels);
        if self.needs_new_consent {
            if !consent.awaits_unread_ledgers(&self.plan) {
                return Some(Ending::Unconfirmed(self.plan.clone()));
            }
            // Until the user is asked again, only the steps that make ledgers readable may run.
            for step in &mut self.plan.steps {
                if !only_prepares_node(step) {
                    step.wait.get_or_insert(Wait::EarlierSteps);
                }
            }
        }

        let ready_ids: BTreeSet<_> = self.plan.ready_steps().map(Step::id).collect();
        self.refused_steps.retain(|id, _| ready_ids.contains(id));

        self.prune_success_counts();
        self.ineffective_step()
            .map(|step| Ending::Ineffective(Box::new(step.clone())))
    }

    /// Forgets the successes of steps that have left the plan.
    fn prune_success_counts(&mut self) {
        let planned_steps = once_only_steps(&self.plan);
        // Another program can be slower than the next observation in undoing a change of an object.
        self.success_counts.retain(|id, _| {
            planned_steps.contains_key(id)
                || matches!(id, StepId::Object(_) | StepId::GrowVolume(_))
        });
    }

    /// A step that is in the plan although it has succeeded too often.
    fn ineffective_step(&self) -> Option<&Step> {
        once_only_steps(&self.plan).into_values().find(|step| {
            let was_undone = step.last_writer.is_some();
            let max_repeats = if was_undone {
                MAX_REPEATS_IF_UNDONE
            } else {
                MAX_REPEATS
            };
            self.success_counts
                .get(&step.id())
                .is_some_and(|successes| *successes >= max_repeats)
        })
    }

    /// Stores the status findings that accompany the newest plan. Returns the findings about pods
    /// that cannot run and that have not been returned before, for the caller to report.
    pub fn note_pod_findings(
        &mut self,
        scope: RunScope<'_>,
        findings: Vec<Finding>,
        now: Duration,
    ) -> Vec<Finding> {
        let managed_workloads: BTreeSet<_> = scope
            .managed_workloads()
            .map(|workload| &workload.key.name)
            .collect();
        // A pod that a step is about to replace does not count, because the new one may run.
        let replaced_workloads = updated_or_restarted_objects(&self.plan);

        // An agent stops waiting for machines once only restarts are left, and reports the missing
        // node.
        let has_more_than_restarts = self
            .plan
            .changes()
            .any(|step| step.action.kind() != ActionKind::Restart);
        let waits_for_machines = !scope.is_agent() || has_more_than_restarts;

        self.faults
            .retain(|_, fault| now.saturating_sub(fault.last_seen) < RETRY_TIME_LIMIT);
        self.broken_pod_findings.clear();
        let mut findings_to_report = Vec::new();
        for finding in &findings {
            let Some(grace_period) = grace_period_for(finding) else {
                continue;
            };
            let is_worth_waiting = match finding.cause {
                Cause::NoImage | Cause::Crashing | Cause::NoBlocks => false,
                Cause::MachineDown | Cause::NoPod => waits_for_machines,
                // A registry, an autoscaler, a provisioner or a Secret's controller can take
                // minutes.
                _ => true,
            };

            let mut should_report = false;
            let mut is_broken = false;
            for subject in &finding.subjects {
                let is_pod_replaceable =
                    !matches!(finding.cause, Cause::MachineDown | Cause::NoPod);
                let gets_new_pod = is_pod_replaceable && replaced_workloads.contains(subject);
                if !managed_workloads.contains(subject) || gets_new_pod {
                    continue;
                }

                let fault = self
                    .faults
                    .entry((subject.clone(), finding.cause))
                    .or_insert(PodFault {
                        first_seen: now,
                        last_seen: now,
                        is_reported: false,
                    });
                fault.last_seen = now;

                let fault_age = now.saturating_sub(fault.first_seen);
                if fault_age >= grace_period && !fault.is_reported {
                    fault.is_reported = true;
                    should_report = true;
                }
                is_broken |= !is_worth_waiting && fault_age > grace_period + RETRY_TIME_LIMIT;
            }
            if should_report {
                findings_to_report.push(finding.clone());
            }
            if is_broken {
                self.broken_pod_findings.push(finding.clone());
            }
        }

        self.findings = findings;
        findings_to_report
    }

    /// Notes how many blocks each managed node lacks in each channel, to detect that it catches up.
    pub fn note_lags(&mut self, scope: RunScope<'_>, observed: &Observed, now: Duration) {
        if self.plan.unfetched_count < self.unfetched_count {
            self.lag_last_shrank_at = now;
        }
        self.unfetched_count = self.plan.unfetched_count;

        for node in scope.managed_nodes() {
            for (channel_name, channel) in &observed.channels {
                let Some(ledger) = observed.ledger(node, channel_name) else {
                    continue;
                };
                let lag = channel.height.saturating_sub(ledger.height);
                let key = (node.key.clone(), channel_name.clone());
                let smallest_lag = self.smallest_lags.entry(key).or_insert(lag);
                if lag < *smallest_lag {
                    *smallest_lag = lag;
                    self.lag_last_shrank_at = now;
                }
            }
        }
    }

    /// How much of `timeout` is left. It starts again whenever a node catches up, because a long
    /// ledger can take days.
    pub fn time_left(&self, timeout: Duration, now: Duration) -> Duration {
        timeout.saturating_sub(now.saturating_sub(self.lag_last_shrank_at))
    }

    /// Notes how an attempt at a step has ended, to detect repeated refusals and ineffective steps.
    pub fn note_attempt(&mut self, step: &Step, attempt: Attempt, now: Duration) {
        let id = step.id();
        let last_refusal = self.refused_steps.remove(&id);
        // A restart may have happened, even if its answer was lost.
        if step.action.kind() == ActionKind::Restart {
            self.last_restart = Some(now);
        }

        match attempt {
            Attempt::Succeeded => {
                *self.success_counts.entry(id).or_default() += 1;
                self.last_success = now;
            }
            Attempt::FailedTransiently => {}
            Attempt::Refused(reason) => {
                let since = last_refusal.map_or(now, |refusal| refusal.since);
                self.refused_steps.insert(id, Refusal { since, reason });
            }
        }
    }

    /// The time since a step last succeeded, or since the run began.
    pub fn idle_time(&self, now: Duration) -> Duration {
        now.saturating_sub(self.last_success)
    }

    /// The ending of the run if it should give up, or `None` if it should continue. Call it after a
    /// round in which no step has succeeded, and none still runs.
    pub fn ending_if_stuck(&self, now: Duration) -> Option<Ending> {
        let plan = &self.plan;
        let idle_time = self.idle_time(now);
        if !self.broken_pod_findings.is_empty() {
            return Some(Ending::Broken(self.broken_pod_findings.clone()));
        }

        let has_ready_steps = plan.ready_steps().next().is_some();
        if has_ready_steps {
            return self.ending_if_step_keeps_failing(now);
        }

        let waits_for_network = plan.network_waits().next().is_some();
        if self.needs_new_consent {
            // Wait for the unread channels, so that the user is asked only once.
            if waits_for_network && idle_time <= TIME_TO_READ_CHANNELS {
                return None;
            }
            return Some(Ending::Unconfirmed(plan.clone()));
        }

        let are_external_nodes_overdue = idle_time > TIME_TO_FIND_EXTERNAL_NODES;
        let is_any_node_starting = self.findings.iter().any(|finding| {
            matches!(
                finding.cause,
                Cause::NotRunning | Cause::NoPod | Cause::NoAnswer
            )
        });
        // Unless a node is still starting, the remaining steps usually wait for the damaged one.
        let is_blocked_by_damage = !plan.damage.is_empty() && !is_any_node_starting;
        let is_waiting_pointless =
            !waits_for_network || are_external_nodes_overdue || is_blocked_by_damage;
        if !plan.obstacles.is_empty() && is_waiting_pointless {
            return Some(Ending::Refused(plan.clone()));
        }

        if self.stuck_plan_count >= MAX_STUCK_PLANS
            && idle_time > RETRY_TIME_LIMIT
            && !is_any_node_starting
        {
            return Some(stuck_ending(plan));
        }

        let awaits_other_orgs = |step: &Step| !step.awaited_orgs.is_empty();
        let depends_on_other_orgs = if waits_for_network {
            are_external_nodes_overdue
                && plan
                    .network_waits()
                    .all(|(step, _)| awaits_other_orgs(step))
        } else {
            plan.steps.iter().any(awaits_other_orgs)
        };
        depends_on_other_orgs.then(|| Ending::WaitsForOtherOrgs(plan.clone()))
    }

    fn ending_if_step_keeps_failing(&self, now: Duration) -> Option<Ending> {
        // Keep retrying while other steps succeed, since they may remove the cause of a refusal.
        if self.idle_time(now) <= RETRY_TIME_LIMIT {
            return None;
        }

        self.plan.ready_steps().find_map(|step| {
            let refusal = self.refused_steps.get(&step.id())?;
            let refusal_age = now.saturating_sub(refusal.since);
            (refusal_age > RETRY_TIME_LIMIT).then(|| Ending::Failed {
                step: Box::new(step.clone()),
                reason: refusal.reason.clone(),
            })
        })
    }

    /// Whether a node that this run has restarted may not work yet. Other runs cannot see that.
    pub fn awaits_restart(&self, now: Duration) -> bool {
        let is_recent = self
            .last_restart
            .is_some_and(|restarted_at| now.saturating_sub(restarted_at) < TIME_TO_REJOIN);
        is_recent && self.plan.network_waits().next().is_some()
    }

    /// The ending of a run whose timeout has passed.
    pub fn timeout_ending(&self) -> Ending {
        if self.needs_new_consent {
            return Ending::Unconfirmed(self.plan.clone());
        }
        if self.plan.is_stuck() && self.findings.is_empty() {
            return stuck_ending(&self.plan);
        }
        // A proposal has to be written, even if the nodes of other companies are still missing.
        let plan = &self.plan;
        let awaits_others = plan
            .steps
            .iter()
            .any(|step| step.wait == Some(Wait::OtherOrgs))
            && plan.obstacles.is_empty()
            && !plan.has_ready_steps()
            && plan
                .network_waits()
                .all(|(step, _)| !step.awaited_orgs.is_empty());
        if awaits_others {
            return Ending::WaitsForOtherOrgs(plan.clone());
        }
        Ending::TimedOut(plan.clone(), self.findings.clone())
    }
}

fn stuck_ending(plan: &Plan) -> Ending {
    let max_listed = 5;
    let steps = list_at_most(max_listed, plan.steps.iter().map(Step::label));
    let message = format!("the plan is stuck, because none of its steps can start: {steps}");
    let help = advice!(
        "correct what {} reports, and apply again without `--org`; if the plan stays stuck, undo \
         your last edit, and report this as a bug of fabkube",
        command::status()
    );
    Ending::Refused(Plan {
        obstacles: vec![Problem::new(Code::StuckPlan, message).help(help)],
        ..plan.clone()
    })
}

/// Whether a step only gives a node what it needs to show its channels. Such a step changes neither
/// a channel nor its record.
fn only_prepares_node(step: &Step) -> bool {
    let creates_object = step.action.kind() == ActionKind::Object && step.effect == Effect::Add;
    let fills_node = matches!(
        step.action,
        Action::MarkVolume { .. }
            | Action::ProtectVolume(_)
            | Action::Join { .. }
            | Action::Install { .. }
    );
    step.hazards.is_empty() && (creates_object || fills_node)
}

/// How long a pod's fault may last before it is reported. `None` for other kinds of findings.
fn grace_period_for(finding: &Finding) -> Option<Duration> {
    let has_known_reason = !finding.details.is_empty();
    match finding.cause {
        Cause::NoImage
        | Cause::Crashing
        | Cause::NoBlocks
        | Cause::MachineDown
        | Cause::SlowPull => Some(Duration::ZERO),
        Cause::NoPod => Some(TIME_TO_STOP),
        Cause::Unschedulable | Cause::UnboundClaim => Some(TIME_TO_PROVISION),
        Cause::NotRunning if has_known_reason => Some(TIME_TO_START),
        _ => None,
    }
}
