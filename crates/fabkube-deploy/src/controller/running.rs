//! The steps that run at the moment. Slow ones continue while the network is observed and planned
//! again, so that they do not hold up the others.

use super::driver::Driver;
use super::execute::Error;
use fabkube_kubernetes::CONCURRENCY;
use fabkube_reconcile::Observed;
use fabkube_reconcile::action::{ActionKind, Step, StepId};
use futures_util::StreamExt;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use std::collections::BTreeMap;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

/// How long a round waits for steps that [`ActionKind::is_slow`]. Most end within one block.
const SLOW_STEP_GRACE_PERIOD: Duration = Duration::from_secs(3);

/// A step that has ended, with its result.
pub(super) type EndedStep = (Step, Result<(), Error>);

/// The steps that have started, and whose results the loop has not collected yet.
pub(super) struct RunningSteps<'a, D> {
    driver: &'a D,
    tasks: FuturesUnordered<LocalBoxFuture<'a, (StepId, Result<(), Error>)>>,
    /// The started steps, by ID. Each stays here until [`Self::collect_ended_steps`] returns it, so
    /// that an observation that began before the step ended cannot start it again.
    steps: BTreeMap<StepId, Step>,
    /// The results that [`Self::collect_ended_steps`] has not returned yet, by step ID.
    results: BTreeMap<StepId, Result<(), Error>>,
    quick_slots: Rc<Semaphore>,
    slow_slots: Rc<Semaphore>,
}

impl<'a, D: Driver> RunningSteps<'a, D> {
    pub(super) fn new(driver: &'a D) -> Self {
        Self {
            driver,
            tasks: FuturesUnordered::new(),
            steps: BTreeMap::new(),
            results: BTreeMap::new(),
            quick_slots: Semaphore::new(CONCURRENCY).into(),
            slow_slots: Semaphore::new(CONCURRENCY).into(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Starts the steps that do not run yet, unless they would disturb one of an earlier round.
    pub(super) fn start<'s>(
        &mut self,
        ready_steps: impl Iterator<Item = &'s Step>,
        observed: &Rc<Observed>,
    ) {
        let is_blocked = |step: &Step| {
            self.steps
                .values()
                .any(|running_step| conflicts_with(step, running_step))
        };
        // Collecting first lets only the steps of earlier rounds block the new ones.
        let startable_steps: Vec<_> = ready_steps
            .filter(|step| !is_blocked(step))
            .cloned()
            .collect();
        for step in startable_steps {
            let id = step.id();
            if self.steps.contains_key(&id) {
                continue;
            }
            self.steps.insert(id.clone(), step.clone());

            let semaphore = if step.action.kind().is_slow() {
                Rc::clone(&self.slow_slots)
            } else {
                Rc::clone(&self.quick_slots)
            };
            let driver = self.driver;
            let observed = Rc::clone(observed);
            self.tasks.push(Box::pin(async move {
                let _permit = semaphore.acquire().await;
                let result = execute_with_time_limit(driver, &step, &observed).await;
                (id, result)
            }));
        }
    }

    /// Runs `work` and returns its output, while the started steps continue.
    pub(super) async fn run_alongside<T>(&mut self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            tokio::select! {
                biased;
                Some((id, result)) = self.tasks.next() => self.results.insert(id, result),
                output = &mut work => return output,
            };
        }
    }

    /// Waits until all quick steps have ended, and gives slow ones a few seconds. Removes and
    /// returns all steps that have ended.
    pub(super) async fn collect_ended_steps(&mut self) -> Vec<EndedStep> {
        let is_quick = |step: &Step| !step.action.kind().is_slow();
        let mut quick_steps_left = self.steps.values().filter(|step| is_quick(step)).count();
        let mut grace_period = pin!(sleep(SLOW_STEP_GRACE_PERIOD));
        while !self.tasks.is_empty() {
            tokio::select! {
                biased;
                Some((id, result)) = self.tasks.next() => {
                    if is_quick(&self.steps[&id]) {
                        quick_steps_left -= 1;
                    }
                    self.results.insert(id, result);
                }
                () = &mut grace_period, if quick_steps_left == 0 => break,
            }
        }

        let mut ended_steps = Vec::new();
        for (id, result) in std::mem::take(&mut self.results) {
            if let Some(step) = self.steps.remove(&id) {
                ended_steps.push((step, result));
            }
        }
        ended_steps
    }
}

/// Whether a step has to wait until a slow one has ended. A peer makes or imports one snapshot at a
/// time.
fn conflicts_with(step: &Step, running_step: &Step) -> bool {
    let kind = step.action.kind();
    let are_both_snapshots = kind == ActionKind::SnapshotJoin && running_step.action.kind() == kind;
    let is_exclusive = kind == ActionKind::Restart || are_both_snapshots;
    let busy_nodes = running_step.action.required_nodes();
    is_exclusive
        && step
            .action
            .required_nodes()
            .iter()
            .any(|node| busy_nodes.contains(node))
}

async fn execute_with_time_limit(
    driver: &impl Driver,
    step: &Step,
    observed: &Observed,
) -> Result<(), Error> {
    let started_at = Instant::now();
    debug!("starting: {}", step.label());

    let time_limit = step.action.kind().time_limit();
    let result = timeout(time_limit, driver.execute(step, observed))
        .await
        .unwrap_or(Err(Error::TimedOut(time_limit)));

    let outcome = if result.is_ok() { "done" } else { "failed" };
    debug!(
        "{outcome} after {:.0?}: {}",
        started_at.elapsed(),
        step.label()
    );
    result
}
