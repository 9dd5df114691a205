//! The one loop of `apply`, the operator, flows and simulations: observe, plan, execute, until the
//! plan is empty or cannot shrink.
//!
//! It decides nothing itself. [`plan`] says what to do, [`Progress`] says when to give up, and
//! everything else is behind [`Outside`].

use super::outside::{Objects, Outside};
use super::running::{Ended, Running};
use crate::cluster;
use crate::reconcile::action::{Action, Effect, Step};
use crate::reconcile::observed::Object;
use crate::reconcile::progress::{Attempt, Consent, Ending, Progress};
use crate::reconcile::status::{Commands, Finding, Status};
use crate::reconcile::{Observed, Plan, plan, retry};
use std::rc::Rc;
use std::time::Duration;
use time::OffsetDateTime;
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

/// How long an agent waits for the Lease before it observes again.
const TIME_FOR_A_TURN: Duration = Duration::from_secs(30);

/// What happens in a run.
pub enum Event<'a> {
    /// The run with this name holds the Lease.
    Locked(&'a str),
    Planned(&'a Observed, &'a Plan),
    Done(&'a [&'a Step]),
    /// The step is tried again if the next plan still has it.
    Failed(&'a Step, String),
    /// The reasons why nothing can run now.
    Waiting(Vec<&'a str>),
    /// A pod cannot run. Each is reported once.
    Fault(&'a Finding),
}

/// One run. An agent continues the same run after an ending that time can change.
pub struct Run<'a, O> {
    pub outside: &'a O,
    pub consent: &'a Consent,
    /// From `begun` on.
    pub timeout: Duration,
    pub begun: Instant,
    /// Writes the remedies of [`Event::Fault`].
    pub commands: &'a Commands,
    pub report: &'a dyn Fn(Event<'_>),
}

/// Whether this run is the only writer. Without the Lease, it only observes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lease {
    Held,
    NotHeld,
}

impl<O: Outside> Run<'_, O> {
    /// Makes the network equal to the files. `progress` begins with the plan that the user has seen.
    ///
    /// The Lease is taken when the first step is ready. A person's run then keeps it to the end. An
    /// agent releases it whenever it waits, because it may wait for the agents of other namespaces.
    pub async fn converge(&self, progress: &mut Progress) -> Result<Ending, cluster::Error> {
        if let Some(ending) = self.create_namespaces(&progress.plan).await {
            return Ok(ending);
        }
        let mut has_work = !self.is_agent() && progress.plan.ready().next().is_some();
        loop {
            let ending = if has_work {
                let limit = match self.is_agent() {
                    true => TIME_FOR_A_TURN,
                    false => self.time_left(),
                };
                let on_wait = |holder: &str| (self.report)(Event::Locked(holder));
                let work = Box::pin(self.rounds_in_time(progress, Lease::Held));
                self.outside.exclusively(limit, on_wait, work).await?
            } else {
                self.rounds_in_time(progress, Lease::NotHeld).await?
            };
            match ending {
                Some(ending) => return Ok(ending),
                None => has_work = !has_work,
            }
        }
    }

    /// A Lease needs its namespace.
    async fn create_namespaces(&self, plan: &Plan) -> Option<Ending> {
        for step in plan.ready().filter(|step| step.effect == Effect::Add) {
            if matches!(&step.action, Action::Apply(object) if object.kind == "Namespace") {
                if let Err(error) = self.outside.execute(step, &Observed::default()).await {
                    let (step, reason) = (step.clone().into(), error.to_string());
                    return Some(Ending::Failed { step, reason });
                }
                (self.report)(Event::Done(&[step]));
            }
        }
        None
    }

    async fn rounds_in_time(
        &self,
        progress: &mut Progress,
        lease: Lease,
    ) -> Result<Option<Ending>, cluster::Error> {
        match timeout(self.time_left(), self.rounds(progress, lease)).await {
            Ok(ended) => ended,
            Err(_) => Ok(Some(progress.timed_out())),
        }
    }

    /// Returns `None` when the Lease has to be taken or released.
    async fn rounds(
        &self,
        progress: &mut Progress,
        lease: Lease,
    ) -> Result<Option<Ending>, cluster::Error> {
        let (desired, mut running) = (self.outside.desired(), Running::new(self.outside));
        let mut objects = None;
        loop {
            // Only such an observation can show that nothing is left.
            let is_fresh = objects.is_none() && running.is_empty();
            let observed = running
                .meanwhile(self.outside.observe(objects.take()))
                .await?;
            let plan = plan(desired, &observed);
            log(&plan);
            (self.report)(Event::Planned(&observed, &plan));
            let is_done = plan.is_empty() && is_fresh;
            if let Some(ending) = progress
                .note_plan(plan, self.consent)
                .or(is_done.then_some(Ending::Done))
            {
                return Ok(Some(ending));
            }

            let status = Status::new(desired, &observed, self.commands, OffsetDateTime::now_utc());
            for fault in progress.note_pods(desired, status.problems, self.now()) {
                (self.report)(Event::Fault(&fault));
            }
            if lease == Lease::NotHeld && progress.plan.ready().next().is_some() {
                return Ok(None);
            }

            objects = reusable_objects(&observed, &progress.plan);
            running.start(progress.plan.ready(), Rc::new(observed));
            let has_succeeded = self.note_attempts(running.settle().await, progress);
            if has_succeeded || !running.is_empty() || progress.plan.is_empty() {
                continue;
            }

            if let Some(ending) = progress.gives_up(self.now()) {
                return Ok(Some(ending));
            }
            (self.report)(Event::Waiting(
                progress.plan.waits().map(|(_, reason)| reason).collect(),
            ));
            sleep(retry::pause(progress.idle(self.now()))).await;
            if lease == Lease::Held && self.is_agent() && !progress.awaits_restart(self.now()) {
                return Ok(None);
            }
        }
    }

    /// Returns whether one of them has succeeded.
    fn note_attempts(&self, ended: Vec<Ended>, progress: &mut Progress) -> bool {
        let mut done = Vec::new();
        for (step, result) in &ended {
            let attempt = match result {
                Ok(()) => Attempt::Succeeded,
                Err(error) if error.is_transient() => Attempt::Missed,
                Err(error) => Attempt::Refused(error.to_string()),
            };
            progress.note_attempt(step, attempt, self.now());
            match result {
                Ok(()) => done.push(step),
                Err(error) => (self.report)(Event::Failed(step, error.to_string())),
            }
        }
        (self.report)(Event::Done(&done));
        !done.is_empty()
    }

    fn is_agent(&self) -> bool {
        self.outside.desired().agent().is_some()
    }

    fn now(&self) -> Duration {
        self.begun.elapsed()
    }

    fn time_left(&self) -> Duration {
        self.timeout.saturating_sub(self.now())
    }
}

/// Objects take longest to compare, and seldom change without a step.
fn reusable_objects(observed: &Observed, plan: &Plan) -> Option<Objects> {
    let objects = &observed.inventory.objects;
    let may_change = plan.is_empty()
        || plan.ready().any(|step| step.action.kind().changes_object())
        || objects.values().any(|object| *object == Object::Deleting);
    (!may_change).then(|| objects.clone())
}

fn log(plan: &Plan) {
    debug!(
        "the plan has {} steps, of which {} are ready",
        plan.steps.len(),
        plan.ready().count()
    );
    for (_, reason) in plan.waits() {
        debug!("waiting: {reason}");
    }
    for problem in plan.refusals.iter().chain(&plan.obstacles) {
        debug!("{}: {}", problem.code, problem.message);
    }
}
