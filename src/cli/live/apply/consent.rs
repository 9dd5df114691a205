//! Asks the user before a plan is applied or a proposal is signed.

use super::{Args, Target, refuse, text};
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report, terminal};
use fabkube_live::reconcile::Plan;
use fabkube_live::reconcile::progress::Consent;
use fabkube_model::diag::{Code, Problem, Stop, count};

impl Args {
    /// Shows a plan, and gets the consent for it.
    pub(super) async fn confirm(
        &self,
        target: &Target,
        plan: &Plan,
        args: &ProjectArgs,
    ) -> anyhow::Result<Consent> {
        if !plan.refusals.is_empty() {
            report::line(target.heading());
            return Err(refuse(args, &plan.refusals));
        }
        // A closed pipe must not end the run with exit code 0.
        let _ = print(text::text(plan, &target.heading()));

        let hazards = plan.hazards();
        if hazards.is_empty() && !self.answers().is_accepted() && plan.changes().next().is_none() {
            return Ok(Consent::Nothing);
        }
        let destructive = plan.steps.iter().filter(|step| !step.hazards.is_empty());
        self.answers()
            .ask(Question::Plan, destructive.count(), args)
            .await?;
        Ok(match self.allow_destructive {
            true => Consent::All,
            false => Consent::Only(hazards),
        })
    }

    pub(super) fn answers(&self) -> Answers {
        Answers {
            yes: self.yes,
            allow_destructive: self.allow_destructive,
            watch: self.watch,
        }
    }
}

/// The options that answer questions in advance.
pub(super) struct Answers {
    pub yes: bool,
    pub allow_destructive: bool,
    pub watch: bool,
}

impl Answers {
    fn is_accepted(&self) -> bool {
        self.yes || self.watch
    }

    /// Fails unless the options or the user accept what was printed.
    pub(super) async fn ask(
        &self,
        question: Question,
        hazards: usize,
        args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let (verb, what, step) = match question {
            Question::Plan => ("apply", "plan", "destructive step"),
            Question::Repair => ("run", "repair", "destructive step"),
            Question::Proposal => ("sign", "proposal", "destructive effect"),
        };
        let refuse = |message: String, help: String| {
            Err(refuse(
                args,
                &[Problem::new(Code::FK0928, message).help(help)],
            ))
        };
        let is_terminal = terminal::is_interactive();
        let is_accepted = if hazards > 0 && !self.allow_destructive {
            if self.is_accepted() || !is_terminal {
                let yes = if self.is_accepted() { "" } else { " --yes" };
                let once = if self.watch {
                    " to one run without `--watch`"
                } else {
                    ""
                };
                let first = match question {
                    Question::Plan => "update your files if they are outdated",
                    Question::Repair => "keep the node as it is",
                    Question::Proposal => "to agree, make the same change in your files",
                };
                return refuse(
                    format!("the {what} has {}", count(hazards, step)),
                    format!(
                        "{first}; or, to accept what is marked above, add \
                         `--allow-destructive{yes}`{once}"
                    ),
                );
            }
            ask(format!(
                "This {what} is destructive. Type `yes` to {verb} it: "
            ))
            .await?
                == "yes"
        } else if self.is_accepted() {
            true
        } else if is_terminal {
            let question = format!(
                "{}{} this {what}? [y/N] ",
                verb[..1].to_uppercase(),
                &verb[1..]
            );
            ["y", "yes"].contains(&&*ask(question).await?.to_lowercase())
        } else {
            return refuse(
                "cannot ask without a terminal".to_owned(),
                format!("add `--yes` to {verb} this {what}"),
            );
        };
        is_accepted.then_some(()).ok_or_else(cancelled)
    }
}

/// Waits on another thread, so that Ctrl-C is noticed meanwhile.
async fn ask(question: String) -> anyhow::Result<String> {
    Ok(tokio::task::spawn_blocking(move || terminal::ask(&question)).await??)
}

/// What needs consent.
#[derive(Clone, Copy)]
pub(super) enum Question {
    Plan,
    Proposal,
    Repair,
}

/// Fails unless the user accepts. `what` begins with a verb.
pub fn confirm(what: &str) -> anyhow::Result<()> {
    if !std::io::IsTerminal::is_terminal(&std::io::stdin()) {
        let problem = Problem::new(Code::FK0928, "cannot ask without a terminal");
        return Err(Stop::Refused(problem.help(format!("add `--yes` to {what}")).into()).into());
    }
    let answer = terminal::ask(&format!("Type `yes` to {what}: "))?;
    (answer == "yes").then_some(()).ok_or_else(cancelled)
}

pub fn cancelled() -> anyhow::Error {
    report::error("cancelled");
    Stop::Reported.into()
}
