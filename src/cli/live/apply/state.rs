//! A run of the loop by a person, and what is known about it when it ends or is interrupted.

use super::progress::Printer;
use super::{Target, explain, text};
use crate::cli::live::live_args::{self, interrupted};
use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::Text;
use fabkube_live::live::{self, Engine, Journal, Run};
use fabkube_live::reconcile::Plan;
use fabkube_live::reconcile::history::{Command, Outcome};
use fabkube_live::reconcile::progress::{Consent, Ending, Progress};
use fabkube_live::reconcile::status::Commands;
use fabkube_model::diag::{Code, Problem, count};
use std::time::Duration;
use tokio::time::Instant;

pub(super) struct State {
    pub journal: Journal,
    progress: Progress,
    /// See [`live::summary`].
    pub summary: (Outcome, Option<String>),
}

impl State {
    pub fn new(command: Command, args: &ProjectArgs) -> Self {
        Self {
            journal: Journal::new(command, live_args::commit(args)),
            progress: Progress::default(),
            summary: (Outcome::Failed, None),
        }
    }

    /// One run of the loop, which begins with a plan that the user has accepted.
    pub async fn converge(
        &mut self,
        target: &Target,
        plan: Plan,
        consent: &Consent,
        timeout: Duration,
        commands: &Commands,
    ) -> anyhow::Result<Ending> {
        let printer = Printer::new();
        let run = Run {
            outside: &Engine {
                live: &target.live,
                deployment: &target.deployment,
                journal: &self.journal,
            },
            consent,
            timeout,
            begun: Instant::now(),
            commands,
            report: &|event| printer.show(event),
        };
        self.progress = Progress::new(plan);
        let ending = run.converge(&mut self.progress).await;
        self.summary = match &ending {
            Ok(ending) => live::summary(ending),
            Err(error) => (Outcome::Failed, Some(error.to_string())),
        };
        Ok(ending?)
    }

    /// A run after a change of volumes. Consent for that change does not extend to any other
    /// destructive step.
    pub async fn follow_up(
        &mut self,
        target: &Target,
        timeout: Duration,
        commands: &Commands,
    ) -> anyhow::Result<Ending> {
        let consent = Consent::Only(Default::default());
        Ok(
            match self
                .converge(target, Plan::default(), &consent, timeout, commands)
                .await?
            {
                Ending::Unconfirmed(plan) => {
                    let _ = print(text::text(&plan, &target.heading()));
                    let problem =
                        Problem::new(Code::FK0928, "your files also have destructive changes");
                    let help = format!(
                        "update your files if they are outdated, and finish with {}",
                        commands.deploy()
                    );
                    Ending::Refused(Plan {
                        refusals: vec![problem.help(help)],
                        ..Plan::default()
                    })
                }
                ending => ending,
            },
        )
    }

    /// Writes the history. `ended` is `None` after an interruption, which also releases the Lease,
    /// and says what is left.
    pub async fn end(
        self,
        target: &Target,
        ended: Option<anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        let live = &target.live;
        if let Some(ended) = ended {
            let (outcome, reason) = self.summary;
            self.journal.end(live, outcome, reason).await;
            return ended;
        }
        live.cluster.release(&live.leases()).await;
        self.journal.end(live, Outcome::Interrupted, None).await;

        let mut left = text::visible(&self.progress.plan);
        left.retain(|step| !self.journal.has(step));
        let done = count(self.journal.count(), "change");
        let mut text = Text::from(format!("\ninterrupted after {done}"));
        if !left.is_empty() {
            text.push("; these steps are left, or were under way:\n")
                .push(text::steps(&left));
            text.push("  help: apply again to continue");
        }
        Err(live_args::interruption(text))
    }
}

/// Makes a restored network equal to the files, as far as that needs no consent.
pub async fn finish(
    target: &Target,
    timeout: Duration,
    commands: &Commands,
    args: &ProjectArgs,
) -> anyhow::Result<()> {
    let mut state = State::new(Command::Restore, args);
    let run = async {
        match state.follow_up(target, timeout, commands).await? {
            Ending::Done => Ok(()),
            ending => Err(explain(ending, args, commands, timeout)),
        }
    };
    let ended = tokio::select! {
        biased;
        () = interrupted() => None,
        ended = run => Some(ended),
    };
    state.end(target, ended).await
}
