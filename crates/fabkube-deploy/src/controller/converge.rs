//! The one loop of `apply`, the operator, flows and simulations: observe, plan, execute, until the
//! plan is empty or cannot shrink.
//!
//! It decides nothing itself. [`plan()`] says what to do, [`RunState`] says when to give up, and
//! everything else is behind [`Driver`].

use super::driver::{Driver, ObjectStates};
use super::running::{EndedStep, RunningSteps};
use fabkube_desired::NamespacedName;
use fabkube_project::clock;
use fabkube_reconcile::action::{Action, Effect, Step};
use fabkube_reconcile::observed::ObjectState;
use fabkube_reconcile::progress::{Attempt, Consent, Ending, RunState};
use fabkube_reconcile::status::{Finding, Status};
use fabkube_reconcile::{Observed, Plan, plan, retry};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

/// How long an agent waits for the Lease before it observes again.
const AGENT_LEASE_TIMEOUT: Duration = Duration::from_secs(30);

/// How long an agent leaves the Lease to others, who ask for it at shorter intervals.
const PAUSE_AFTER_RELEASE: Duration = Duration::from_secs(2);

/// An event in a run of the loop, for progress output and logs.
pub enum RunEvent<'a> {
    /// The run waits for the Lease, which the run with this name holds.
    WaitingForLease(&'a str),
    /// The run has observed the network, and made this plan from the observation.
    Planned(&'a Observed, &'a Plan),
    /// The steps that have just succeeded. The list can be empty.
    Done(&'a [&'a Step]),
    /// A step has failed with this message. It is tried again if the next plan still has it.
    Failed(&'a Step, String),
    /// No step can run now, for these reasons.
    Waiting(Vec<&'a str>),
    /// A pod cannot run. Each such finding is reported once.
    PodFault(&'a Finding),
    /// The unused chaincode server with this key is deleted.
    ServerDeleted(&'a NamespacedName),
    /// An unused chaincode server could not be deleted, for this reason. The run still succeeds.
    ServerKept(String),
}

/// One run of the loop that observes, plans and executes. An agent continues the same run after an
/// ending that may resolve with time.
pub struct Run<'a, D> {
    pub driver: &'a D,
    /// The user's consent, against which each new plan is checked.
    pub consent: &'a Consent,
    /// The time limit of the run. It starts again whenever a lagging node catches up.
    pub timeout: Duration,
    /// When the run began.
    pub started_at: Instant,
    /// Receives the events of the run.
    pub on_event: &'a dyn Fn(RunEvent<'_>),
}

/// Whether this run is the only writer. Without the Lease, it only observes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LeaseState {
    Held,
    NotHeld,
}

/// Why [`Run::run_rounds`] has returned.
enum Transition {
    End(Box<Ending>),
    TakeLease,
    ReleaseLease,
}

impl<D: Driver> Run<'_, D> {
    /// Makes the network equal to the files. `state` begins with the plan that the user has
    /// seen.
    ///
    /// The Lease is taken when the first step is ready. A person's run then keeps it to the end. An
    /// agent releases it when it cannot continue, because it may wait for other agents.
    pub async fn converge(
        &self,
        state: &mut RunState,
    ) -> Result<Ending, fabkube_kubernetes::Error> {
        if let Some(failure) = self.create_namespaces(&state.plan).await {
            return Ok(failure);
        }

        let needs_lease_at_once = state.plan.has_ready_steps() && !self.is_agent();
        let mut transition = if needs_lease_at_once {
            Transition::TakeLease
        } else {
            self.run_rounds_with_timeout(state, LeaseState::NotHeld)
                .await?
        };
        loop {
            transition = match transition {
                Transition::End(ending) => {
                    if matches!(*ending, Ending::Done) && !state.plan.unused_servers.is_empty() {
                        self.delete_unused_servers().await;
                    }
                    return Ok(*ending);
                }
                Transition::TakeLease => {
                    let wait_limit = if self.is_agent() {
                        AGENT_LEASE_TIMEOUT
                    } else {
                        self.time_left(state)
                    };
                    let on_wait = |holder: &str| (self.on_event)(RunEvent::WaitingForLease(holder));
                    let work = Box::pin(self.run_rounds_with_timeout(state, LeaseState::Held));
                    self.driver.with_leases(wait_limit, on_wait, work).await?
                }
                Transition::ReleaseLease => {
                    sleep(PAUSE_AFTER_RELEASE).await;
                    self.run_rounds_with_timeout(state, LeaseState::NotHeld)
                        .await?
                }
            };
        }
    }

    /// Deletes the chaincode servers that nothing uses. A failure is only reported, and leaves the
    /// server to the next run.
    async fn delete_unused_servers(&self) {
        let report = |reason: String| (self.on_event)(RunEvent::ServerKept(reason));
        let work = Box::pin(async {
            // Another run may have changed the network before this one got the Lease.
            let observed = self.driver.observe(None).await?;
            for server in plan(self.driver.input(), &observed).unused_servers {
                match self.driver.delete_server(&server).await {
                    Ok(()) => (self.on_event)(RunEvent::ServerDeleted(&server.key)),
                    Err(error) => report(format!("{}: {error}", server.key)),
                }
            }
            Ok(())
        });

        let on_wait = |holder: &str| (self.on_event)(RunEvent::WaitingForLease(holder));
        if let Err(error) = self
            .driver
            .with_leases(AGENT_LEASE_TIMEOUT, on_wait, work)
            .await
        {
            report(error.to_string());
        }
    }

    /// Creates the plan's new namespaces first, because a Lease needs its namespace. Returns the
    /// ending of the run if that fails, and otherwise `None`.
    async fn create_namespaces(&self, plan: &Plan) -> Option<Ending> {
        for step in plan.ready_steps().filter(|step| step.effect == Effect::Add) {
            if matches!(&step.action, Action::Apply(object) if object.kind == "Namespace") {
                if let Err(error) = self.driver.execute(step, &Observed::default()).await {
                    return Some(Ending::Failed {
                        step: step.clone().into(),
                        reason: error.to_string(),
                    });
                }
                (self.on_event)(RunEvent::Done(&[step]));
            }
        }
        None
    }

    /// Runs [`Self::run_rounds`], and ends the run when its time limit has passed.
    async fn run_rounds_with_timeout(
        &self,
        state: &mut RunState,
        lease: LeaseState,
    ) -> Result<Transition, fabkube_kubernetes::Error> {
        loop {
            match timeout(self.time_left(state), self.run_rounds(state, lease)).await {
                Ok(result) => return result,
                Err(_) if self.time_left(state).is_zero() => {
                    return Ok(Transition::End(state.timeout_ending().into()));
                }
                // The deadline was extended because a lagging node made progress, so keep going.
                Err(_) => {}
            }
        }
    }

    /// Observes, plans and executes until the run ends, or must take or release the Lease.
    ///
    /// Steps that still run when it returns are dropped, as if the process had been killed. The
    /// next observation shows how far they have come.
    async fn run_rounds(
        &self,
        state: &mut RunState,
        lease: LeaseState,
    ) -> Result<Transition, fabkube_kubernetes::Error> {
        let input = self.driver.input();
        let mut running_steps = RunningSteps::new(self.driver);
        let mut cached_objects = None;
        loop {
            let is_full_observation = cached_objects.is_none() && running_steps.is_empty();
            let observed = running_steps
                .run_alongside(self.driver.observe(cached_objects.take()))
                .await?;
            let plan = plan(input, &observed);
            log_plan(&plan);
            (self.on_event)(RunEvent::Planned(&observed, &plan));

            if let Some(ending) = state.record_plan_or_end(plan, self.consent) {
                return Ok(Transition::End(ending.into()));
            }
            if state.plan.is_empty() {
                if is_full_observation {
                    return Ok(Transition::End(Ending::Done.into()));
                }
                // Confirm the empty plan with a full observation, once all steps have ended.
                let ended_steps = running_steps.collect_ended_steps().await;
                self.record_and_report_attempts(&ended_steps, state);
                continue;
            }

            self.track_lags_and_pod_faults(state, &observed);
            if state.plan.has_ready_steps() && lease == LeaseState::NotHeld {
                return Ok(Transition::TakeLease);
            }

            cached_objects = reusable_objects(&observed, &state.plan);
            running_steps.start(state.plan.ready_steps(), &Rc::new(observed));
            let ended_steps = running_steps.collect_ended_steps().await;
            self.record_and_report_attempts(&ended_steps, state);
            let any_step_succeeded = ended_steps.iter().any(|(_, result)| result.is_ok());
            if any_step_succeeded || !running_steps.is_empty() {
                continue;
            }

            if let Some(transition) = self.transition_while_idle(state, lease) {
                return Ok(transition);
            }

            let wait_reasons = state
                .plan
                .network_waits()
                .map(|(_, reason)| reason)
                .collect();
            (self.on_event)(RunEvent::Waiting(wait_reasons));
            sleep(retry::delay(state.idle_time(self.elapsed()))).await;
        }
    }

    fn track_lags_and_pod_faults(&self, state: &mut RunState, observed: &Observed) {
        let input = self.driver.input();
        state.note_lags(input.scope(), observed, self.elapsed());

        let status = Status::new(input.scope(), &input.project, observed, clock::now());
        let faults_to_report =
            state.note_pod_findings(input.scope(), status.problems, self.elapsed());
        for fault in faults_to_report {
            (self.on_event)(RunEvent::PodFault(&fault));
        }
    }

    /// What to do after a round without progress. `None` means to keep waiting.
    fn transition_while_idle(&self, state: &RunState, lease: LeaseState) -> Option<Transition> {
        let is_agent_with_lease = lease == LeaseState::Held && self.is_agent();
        // An agent keeps other agents from restarting their nodes until its own is back.
        if is_agent_with_lease && state.awaits_restart(self.elapsed()) {
            return None;
        }
        if let Some(ending) = state.ending_if_stuck(self.elapsed()) {
            return Some(Transition::End(ending.into()));
        }
        is_agent_with_lease.then_some(Transition::ReleaseLease)
    }

    /// Notes the results of ended steps in `state`, and reports them.
    fn record_and_report_attempts(&self, ended_steps: &[EndedStep], state: &mut RunState) {
        let mut succeeded_steps = Vec::new();
        for (step, result) in ended_steps {
            let attempt = match result {
                Ok(()) => Attempt::Succeeded,
                Err(error) if error.is_transient() => Attempt::FailedTransiently,
                Err(error) => Attempt::Refused(error.to_string()),
            };
            state.note_attempt(step, attempt, self.elapsed());
            match result {
                Ok(()) => succeeded_steps.push(step),
                Err(error) => (self.on_event)(RunEvent::Failed(step, error.to_string())),
            }
        }
        (self.on_event)(RunEvent::Done(&succeeded_steps));
    }

    fn is_agent(&self) -> bool {
        self.driver.input().scope().is_agent()
    }

    /// The time since the run began.
    fn elapsed(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// The time until the run times out. The limit starts again whenever a lagging node catches up.
    pub(crate) fn time_left(&self, progress: &RunState) -> Duration {
        progress.time_left(self.timeout, self.elapsed())
    }
}

/// The observed object states for the next observation to reuse; `None` if a ready step, a deletion
/// or the controller of a Secret may change them. Objects take longest to compare, and seldom
/// change without a step.
fn reusable_objects(observed: &Observed, plan: &Plan) -> Option<ObjectStates> {
    let objects = &observed.inventory.objects;
    let may_change = plan
        .ready_steps()
        .any(|step| step.action.kind().changes_object())
        || objects
            .values()
            .any(|object| matches!(object, ObjectState::Deleting | ObjectState::Stale(_)));
    (!may_change).then(|| objects.clone())
}

fn log_plan(plan: &Plan) {
    debug!(
        "the plan has {} steps, of which {} are ready",
        plan.steps.len(),
        plan.ready_steps().count()
    );
    for (_, reason) in plan.network_waits() {
        debug!("waiting: {reason}");
    }
    for problem in plan.problems() {
        debug!("{}: {}", problem.code, problem.message);
    }
}
