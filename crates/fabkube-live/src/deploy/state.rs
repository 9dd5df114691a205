//! A run of the loop by a person, and what is known about it when it ends or is interrupted.

use super::target::DeployTarget;
use super::{Error, Message, UserInterface};
use crate::cluster::Outdated;
use crate::engine::{self, ClusterDriver, Journal, Run};
use crate::reconcile::Plan;
use crate::reconcile::history::{RunKind, RunOutcome};
use crate::reconcile::progress::{Consent, Ending, RunState};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::fs::Dir;
use fabkube_model::project::Project;
use fabkube_model::{advice, command};
use std::collections::BTreeSet;
use tokio::time::Instant;

pub(super) struct State {
    pub journal: Journal,
    progress: RunState,
    /// See [`engine::summary`].
    pub summary: (RunOutcome, Option<String>),
}

impl State {
    pub(super) fn new(command: RunKind, project: &Project) -> Self {
        Self {
            journal: Journal::new(
                command,
                Dir::named(&project.named(&project.dir))
                    .ok()
                    .and_then(|dir| dir.commit()),
            ),
            progress: RunState::default(),
            summary: (RunOutcome::Failed, None),
        }
    }

    /// One run of the loop, which begins with a plan that the user has accepted.
    pub(super) async fn converge(
        &mut self,
        target: &DeployTarget,
        plan: Plan,
        consent: &Consent,
        user: &impl UserInterface,
    ) -> Result<Ending, Error> {
        let run = Run {
            driver: &ClusterDriver {
                input: &target.input,
                live: &target.live,
                deployment: &target.deployment,
                journal: &self.journal,
                doubts_domain: true.into(),
            },
            consent,
            timeout: user.timeout(),
            begun: Instant::now(),
            report: &user.loop_progress(),
        };
        self.progress = RunState::new(plan);
        let ending = run.converge(&mut self.progress).await;
        self.summary = match &ending {
            Ok(ending) => engine::summary(ending),
            Err(error) => (RunOutcome::Failed, Some(error.to_string())),
        };
        Ok(ending?)
    }

    /// A run after a change of volumes. Consent for that change does not extend to any other
    /// destructive step.
    pub(super) async fn follow_up(
        &mut self,
        target: &DeployTarget,
        user: &impl UserInterface,
    ) -> Result<Ending, Error> {
        let consent = Consent::Only(BTreeSet::new());
        let ending = self
            .converge(target, Plan::default(), &consent, user)
            .await?;
        let Ending::Unconfirmed(plan) = ending else {
            return Ok(ending);
        };

        user.tell(Message::Plan(target, &plan));
        let problem = Problem::new(Code::NoConsent, "your files also have destructive changes");
        let apply = command::apply();
        let help = advice!(
            "update your files if they are outdated, and finish with {}",
            apply
        );
        Ok(Ending::Refused(Plan {
            refusals: vec![problem.help(help)],
            ..Plan::default()
        }))
    }

    /// Writes the history. `ended` is `None` after an interruption, which also releases the Lease.
    pub(super) async fn end<T>(
        self,
        target: &DeployTarget,
        ended: Option<Result<T, Error>>,
    ) -> Result<T, Error> {
        let live = &target.live;
        if let Some(ended) = ended {
            let (outcome, reason) = self.summary;
            // A Job can have ended during this run.
            let outdated = match self.journal.count() {
                0 => Outdated::Failed,
                _ => Outdated::Finished,
            };
            self.journal.end(live, outcome, reason).await;
            if ended.is_ok() {
                live.delete_jobs(outdated).await?;
            }
            return ended;
        }
        live.cluster.release(&live.leases()).await;
        self.journal.end(live, RunOutcome::Interrupted, None).await;

        let mut left = self.progress.plan;
        left.steps.retain(|step| !self.journal.has(step));
        Err(Error::Interrupted {
            done: self.journal.count(),
            left: left.into(),
        })
    }
}
