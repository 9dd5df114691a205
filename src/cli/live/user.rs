//! Shows the work of `apply`, `repair` and `backup` in the terminal, and asks for consent.

use super::apply::progress::{Printer, lease_wait_message};
use super::apply::{proposals, text};
use super::signals;
use super::transfer::CopyBar;
use crate::cli::chaincode::build;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::{self, Text, one_line};
use crate::cli::{print, report};
use fabkube_deploy::controller::RunEvent;
use fabkube_deploy::{CopyProgress, DeployTarget, Message, Question, UserInterface};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_network::ChaincodeServer;
use fabkube_project::store::Store;
use fabkube_reconcile::Plan;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::progress::Consent;
use std::io::{self, IsTerminal};
use std::time::Duration;
use tokio::task::spawn_blocking;

/// The user interface of `apply`, `repair` and `backup`: the terminal, and the options that answer
/// questions in advance.
pub(super) struct Terminal<'a> {
    pub project_args: &'a ProjectArgs,
    /// `--yes`: accept without asking. Destructive steps also need `allow_destructive`.
    pub assume_yes: bool,
    /// `--allow-destructive`: accept the steps that a plan, a repair or a proposal marks as
    /// destructive.
    pub allow_destructive: bool,
    /// `--confirm`: accept the destructive steps that have this digest.
    pub confirmed_digest: Option<&'a str>,
    /// `--timeout`: how long the command waits for the network before it gives up.
    pub timeout: Duration,
}

/// The words with which to ask for consent to a plan, a repair or a proposal.
struct Wording {
    verb: &'static str,
    noun: &'static str,
    hazard: &'static str,
    /// What to do instead of accepting the hazards.
    alternative: &'static str,
}

const PLAN_WORDING: Wording = Wording {
    verb: "apply",
    noun: "plan",
    hazard: "destructive step",
    alternative: "update your files if they are outdated or reverted",
};
const REPAIR_WORDING: Wording = Wording {
    verb: "run",
    noun: "repair",
    hazard: "destructive step",
    alternative: "keep the node as it is",
};
const PROPOSAL_WORDING: Wording = Wording {
    verb: "sign",
    noun: "proposal",
    hazard: "destructive effect",
    alternative: "to agree, make the same change in your files",
};

impl<'a> Terminal<'a> {
    /// A terminal that asks every question, with a timeout of ten minutes.
    pub(super) fn new(project_args: &'a ProjectArgs) -> Self {
        Self {
            project_args,
            assume_yes: false,
            allow_destructive: false,
            confirmed_digest: None,
            timeout: Duration::from_secs(600),
        }
    }

    /// Asks for consent to what was just printed, which has `hazard_count` destructive parts. Fails
    /// unless the options or the user accept it.
    async fn ask_consent(&self, wording: Wording, hazard_count: usize) -> Result<(), Stop> {
        let Wording { verb, noun, .. } = wording;
        let needs_typed_consent = hazard_count > 0 && !self.allow_destructive;
        let is_accepted = if needs_typed_consent {
            if self.assume_yes || !terminal::is_interactive() {
                return Err(self.no_consent_problem(&wording, hazard_count).into());
            }
            let question = format!("This {noun} is destructive. Type `yes` to {verb} it: ");
            read_answer(question).await? == "yes"
        } else if self.assume_yes {
            true
        } else if terminal::is_interactive() {
            let mut question = format!("{verb} this {noun}? [y/N] ");
            question[..1].make_ascii_uppercase();
            let answer = read_answer(question).await?.to_lowercase();
            answer == "y" || answer == "yes"
        } else {
            return Err(no_terminal_error(&format!("{verb} this {noun}")));
        };

        if is_accepted {
            Ok(())
        } else {
            Err(report_cancelled())
        }
    }

    /// The error for a plan that may lose private data, unless `--allow` accepts that. Each removal
    /// needs `--allow-destructive`, so that option says nothing about a loss.
    fn unaccepted_loss(&self, plan: &Plan) -> Option<Problem> {
        let code = Code::PrivateDataLoss;
        if self.project_args.new_problems().is_allowed(code) {
            return None;
        }
        let mut options = format!("--allow {code}");
        if !self.allow_destructive && self.confirmed_digest.is_none() {
            options += " --allow-destructive";
        }
        if !self.assume_yes {
            options += " --yes";
        }
        plan.private_data_problem(&options)
    }

    /// Asks for consent to the steps of a plan or a repair, and to their possible loss of private
    /// data.
    async fn ask_consent_to_steps(&self, wording: Wording, plan: &Plan) -> Result<(), Stop> {
        let Some(loss) = self.unaccepted_loss(plan) else {
            if self.is_confirmed(plan)? {
                return Ok(());
            }
            return self
                .ask_consent(wording, count_destructive(&plan.steps))
                .await;
        };
        if self.assume_yes || !terminal::is_interactive() {
            return Err(loss.into());
        }
        let Wording { verb, noun, .. } = wording;
        let question = format!(
            "This {noun} may lose private data ({}). Type `yes` to {verb} it: ",
            loss.code
        );
        if read_answer(question).await? == "yes" {
            Ok(())
        } else {
            Err(report_cancelled())
        }
    }

    /// Whether `--confirm` accepts the destructive steps of a plan. Fails if it names other ones.
    fn is_confirmed(&self, plan: &Plan) -> Result<bool, Stop> {
        match (self.confirmed_digest, plan.hazard_digest()) {
            (Some(confirmed), Some(digest)) if confirmed != digest => {
                let message = "the destructive steps are not the ones that you have confirmed";
                let help =
                    format!("read the plan above; to accept it, confirm the digest `{digest}`");
                Err(Problem::new(Code::NoConsent, message).help(help).into())
            }
            (confirmed, digest) => Ok(confirmed.is_some() && digest.is_some()),
        }
    }

    fn no_consent_problem(&self, wording: &Wording, hazard_count: usize) -> Problem {
        let yes_flag = if self.assume_yes { "" } else { " --yes" };
        let message = format!(
            "the {} has {}",
            wording.noun,
            count(hazard_count, wording.hazard)
        );
        Problem::new(Code::NoConsent, message).help(format!(
            "{}; or, to accept what is marked above, add `--allow-destructive{yes_flag}`",
            wording.alternative
        ))
    }
}

impl UserInterface for Terminal<'_> {
    fn show(&self, message: Message<'_>) {
        let reporter = &self.project_args.reporter;
        match message {
            Message::Note(text) => reporter.print_line(one_line(text)),
            Message::Advice(advice) => report::line(one_line(&reporter.format_advice(advice))),
            Message::Warnings(warnings) => {
                let mut problems = self.project_args.new_problems_for_project();
                problems.extend(warnings.iter().cloned());
                reporter.print_problems(&problems);
            }
            Message::Generated(project, additions) => {
                report::list_additions(project, additions);
                let store = Store::open(&project.crypto_dir());
                if let Ok(store) = store
                    && fabkube_crypto::sealed_files(&store).is_ok_and(|files| !files.is_empty())
                {
                    let mut warnings = Problems::new();
                    // A failure must not interrupt the deployment, and `check` reports it.
                    let _ = fabkube_crypto::warn_of_unsealed_keys(&store, &mut warnings);
                    self.show(Message::Warnings(&warnings));
                } else if !additions.keys.is_empty() {
                    reporter.print_line(advice!(
                        "note: the new keys are not sealed yet, so git cannot restore them: run \
                         {}, and commit its files and `{}`",
                        command::fabkube("crypto seal --to ~/.ssh/id_ed25519.pub"),
                        project.lock_file().display()
                    ));
                }
            }
            Message::Plan(target, plan) => {
                print_ignoring_errors(text::plan_text(plan, &target.live.heading()));
            }
            Message::Review(proposal, review) => {
                print_ignoring_errors(proposals::review_text(proposal, review));
            }
            Message::WaitingForLease(holder) => reporter.print_line(lease_wait_message(holder)),
        }
    }

    async fn confirm_plan(&self, target: &DeployTarget, plan: &Plan) -> Result<Consent, Stop> {
        self.show(Message::Plan(target, plan));
        let has_changes = plan.changes().next().is_some();
        let needs_consent = has_changes || plan.has_destructive_steps();
        // `--yes` also covers steps that appear later, so it gives consent to an empty plan too.
        if !needs_consent && !self.assume_yes {
            return Ok(Consent::Nothing);
        }

        self.ask_consent_to_steps(PLAN_WORDING, plan).await?;
        Ok(Consent::Shown {
            plan: plan.clone().into(),
            allows_destructive: self.allow_destructive,
        })
    }

    async fn confirm_changed_plan(
        &self,
        target: &DeployTarget,
        plan: &Plan,
    ) -> Result<Consent, Stop> {
        if !self.assume_yes || (self.confirmed_digest.is_some() && plan.has_destructive_steps()) {
            self.note("the plan has changed");
            return self.confirm_plan(target, plan).await;
        }

        self.show(Message::Plan(target, plan));
        if let Some(loss) = self.unaccepted_loss(plan) {
            return Err(loss.into());
        }
        // With `--yes`, only a new step that is destructive or adds a member leads here.
        let is_destructive = plan.has_destructive_steps();
        let message = if is_destructive {
            "the plan has changed, and has destructive steps"
        } else {
            "the plan has changed, and adds a member to a channel"
        };
        let missing_option = if is_destructive && !self.allow_destructive {
            " with `--allow-destructive`"
        } else {
            ""
        };
        let help = format!(
            "{}; or, to accept the new plan above, run the command again{missing_option}",
            PLAN_WORDING.alternative
        );
        Err(Problem::new(Code::NoConsent, message).help(help).into())
    }

    async fn confirm(&self, question: Question<'_>) -> Result<(), Stop> {
        match question {
            Question::Proposal(review) => {
                self.ask_consent(PROPOSAL_WORDING, review.hazards.len())
                    .await
            }
            Question::DataLoss(_) if self.assume_yes => Ok(()),
            Question::DataLoss(action) => confirm_action(&one_line(action)),
            Question::Repair {
                target,
                damage,
                cures,
                other_steps,
            } => {
                let mut text = Text::from(format!("{}\n\n", target.live.heading()));
                for fault in damage {
                    let line = format!("{}: {}", fault.subject(), fault.message());
                    text.push(one_line(&line)).push("\n");
                }
                text.push(text::format_steps(&cures.iter().collect::<Vec<_>>()));
                if !other_steps.is_empty() {
                    text.push("\nas `fabkube apply` would, if none of it is destructive:\n")
                        .push(text::format_steps(other_steps));
                }
                text.push("\n");

                print_ignoring_errors(text);
                let plan = Plan {
                    steps: cures.to_vec(),
                    ..Plan::default()
                };
                self.ask_consent_to_steps(REPAIR_WORDING, &plan).await
            }
        }
    }

    /// Builds the chaincodes' images on another thread, so that Ctrl-C is noticed meanwhile.
    async fn build_images(
        &self,
        servers: Vec<ChaincodeServer>,
        context: String,
    ) -> Result<(), Stop> {
        let if_pushed = build::IfPushed::Keep;
        spawn_blocking(move || build::build_images(servers.iter(), &context, if_pushed).map(drop))
            .await
            .map_err(internal_error)?
    }

    async fn interrupted(&self) {
        signals::interrupted().await;
    }

    fn timeout(&self) -> Duration {
        self.timeout
    }

    fn loop_progress(&self) -> impl Fn(RunEvent<'_>) {
        let printer = Printer::new(self.project_args.reporter.clone());
        move |event| printer.show(event)
    }

    fn copy_progress(&self) -> impl CopyProgress {
        CopyBar::new(self.project_args.reporter.clone())
    }
}

/// Prints to stdout. A failure is ignored, because it must not interrupt changes of the network.
fn print_ignoring_errors(text: impl Into<Text>) {
    let _ = print(text);
}

fn count_destructive(steps: &[Step]) -> usize {
    steps.iter().filter(|step| !step.hazards.is_empty()).count()
}

/// Asks a question, and waits for the answer on another thread, so that Ctrl-C is noticed
/// meanwhile.
async fn read_answer(question: String) -> Result<String, Stop> {
    let answer = spawn_blocking(move || terminal::ask(&question)).await;
    answer.map_err(internal_error)?.map_err(internal_error)
}

/// Asks the user to type `yes`. Fails at any other answer, or if stdin is not a terminal. `action`
/// begins with a verb.
pub(super) fn confirm_action(action: &str) -> Result<(), Stop> {
    if !io::stdin().is_terminal() {
        return Err(no_terminal_error(action));
    }
    let answer = terminal::ask(&format!("Type `yes` to {action}: ")).map_err(internal_error)?;
    if answer == "yes" {
        Ok(())
    } else {
        Err(report_cancelled())
    }
}

fn no_terminal_error(action: &str) -> Stop {
    Problem::new(Code::NoConsent, "cannot ask without a terminal")
        .help(format!("add `--yes` to {action}"))
        .into()
}

fn report_cancelled() -> Stop {
    report::print_error_or_warning("cancelled");
    Stop::Reported
}

fn internal_error(error: impl std::error::Error) -> Stop {
    Stop::Internal(error.to_string())
}
