//! Observes a running network, and carries out the plans of `fabkube-reconcile`.
//!
//! Start reading at `controller/converge.rs`, the loop that observes, plans and executes.
//! [`apply()`] runs it with the result of [`prepare()`], and reaches the person who has started the
//! command only through [`UserInterface`].

mod apply;
mod past;
mod prepare;
mod proposals;
mod removal;
mod removed_orderers;
mod removed_signers;
mod running_blocks;
mod stages;
mod state;
mod target;
pub mod controller;
pub mod forecast;
pub mod world_state;

pub use apply::{apply, plan};
pub use past::DeployedUsers;
pub use prepare::{
    AppliedBy, DeployOptions, Prepared, prepare, prepare_despite_faults, read_retired_keys,
    rendered_files, stops_deployments,
};
pub use proposals::WaitingProposal;
pub use state::CommandState;
pub use target::DeployTarget;

use crate::controller::{RunEvent, StepError};
use fabkube_channel::{Review, SignableUpdate};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Problems, Severity, Stop, WarningPolicy};
use fabkube_network::ChaincodeServer;
use fabkube_pipeline::Additions;
use fabkube_project::Project;
use fabkube_reconcile::Plan;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::damage::Damage;
use fabkube_reconcile::progress::{Consent, Ending};
use std::time::Duration;

/// How a command talks to the person who runs it: messages, questions and progress. A method that
/// fails has already reported why.
#[expect(async_fn_in_trait, reason = "a command runs on one thread")]
pub trait UserInterface {
    /// Shows a message to the user.
    fn show(&self, message: Message<'_>);

    /// Shows a plan, and returns which of its steps may run.
    async fn confirm_plan(&self, target: &DeployTarget, plan: &Plan) -> Result<Consent, Stop>;

    /// Shows a plan that the consent to an earlier one does not cover, and asks again. Fails if the
    /// user has answered in advance.
    async fn confirm_changed_plan(
        &self,
        target: &DeployTarget,
        plan: &Plan,
    ) -> Result<Consent, Stop>;

    /// Asks the user a question, and fails unless they agree.
    async fn confirm(&self, question: Question<'_>) -> Result<(), Stop>;

    /// Builds the images of chaincode servers with the user's tools, for the cluster of a context.
    async fn build_images(
        &self,
        servers: Vec<ChaincodeServer>,
        context: String,
    ) -> Result<(), Stop>;

    /// Completes when the user wants the command to stop, such as with Ctrl-C.
    async fn interrupted(&self);

    /// How long the user waits for one run of the loop, or for a pod.
    fn timeout(&self) -> Duration;

    /// Returns a callback that shows the events of one run of the loop, until it is dropped.
    fn loop_progress(&self) -> impl Fn(RunEvent<'_>);

    /// Returns a display for the progress of copying volumes, which lasts until it is dropped.
    fn copy_progress(&self) -> impl CopyProgress;

    /// Shows a line of progress or advice.
    fn note(&self, text: &str) {
        self.show(Message::Note(text));
    }
}

/// Receives the progress of a copy.
pub trait CopyProgress {
    /// Reports that a copy of about `bytes` bytes begins, and that the previous one has ended.
    /// `what` describes it for the user.
    fn begin(&self, what: &str, bytes: u64);
    /// Like [`Self::begin`], for a copy that can run beside earlier ones, and adds to their total.
    fn begin_concurrent(&self, what: &str, bytes: u64) {
        self.begin(what, bytes);
    }
    /// Reports that `bytes` more bytes of the current copy are done.
    fn advance(&self, bytes: u64);
    /// Shows a line of text to the user.
    fn note(&self, text: &str);
    /// Shows a note that suggests a command.
    fn advise(&self, advice: &Advice) {
        self.note(&advice.text_without_options());
    }
}

/// Shows no progress.
impl CopyProgress for () {
    fn begin(&self, _: &str, _: u64) {}
    fn advance(&self, _: u64) {}
    fn note(&self, _: &str) {}
}

/// Something that a command shows to the user, and that needs no answer.
#[derive(Clone, Copy)]
pub enum Message<'a> {
    /// A line of progress or advice.
    Note(&'a str),
    /// A note that suggests a command.
    Advice(&'a Advice),
    Warnings(&'a Problems),
    /// Keys and blocks have been written.
    Generated(&'a Project, &'a Additions),
    /// A plan for this network, shown without asking for consent.
    Plan(&'a DeployTarget, &'a Plan),
    /// What a proposal would do to its channel.
    Review(&'a SignableUpdate, &'a Review),
    /// The command waits, because the run with this name holds the Lease.
    WaitingForLease(&'a str),
}

/// A request for the user's consent to something other than a plan.
pub enum Question<'a> {
    /// Whether to sign the proposal whose review was just shown.
    Proposal(&'a Review),
    /// Whether to carry out a repair.
    Repair {
        target: &'a DeployTarget,
        /// All damage that the plan has found.
        damage: &'a [Damage],
        /// The steps that cure the damage.
        cures: &'a [Step],
        /// The plan's other changes, which the loop makes after the cures.
        other_steps: &'a [&'a Step],
    },
    /// Whether to delete or overwrite data. The text says which, and begins with a verb: "delete
    /// the backup ...".
    DataLoss(&'a str),
}

/// Why a command has not reached its goal.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Cluster(#[from] fabkube_kubernetes::Error),
    #[error(transparent)]
    Step(#[from] StepError),
    #[error(transparent)]
    Stop(#[from] Stop),
    /// The command cannot continue because of these problems, which are not reported yet.
    #[error("the files or the options have errors")]
    Refused(Vec<Problem>),
    /// The loop has ended before the network equals the files. Holds its ending and its timeout.
    #[error("the network does not equal the files")]
    NotConverged(Box<Ending>, Duration),
    /// Other companies must act first. Holds the rest of the plan, and the proposals that lack
    /// signatures.
    #[error("waiting for other companies")]
    WaitingForOthers(Box<Plan>, Vec<WaitingProposal>),
    /// The user has stopped the command.
    #[error("interrupted")]
    Interrupted {
        /// The number of changes that were made.
        changes_made: usize,
        /// The steps that are left, or were under way.
        remaining_plan: Box<Plan>,
    },
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Self {
        Self::Refused(vec![problem])
    }
}

/// Runs a stage of the generator, and drops its warnings: they were reported when the files were
/// read. So were the errors that users can allow.
pub fn discarding_warnings<T>(
    stage: impl FnOnce(&mut Problems) -> Result<T, Stop>,
) -> Result<T, Error> {
    let allowable_codes = Code::ALL
        .iter()
        .copied()
        .filter(|code| code.is_allowable_error());
    let mut problems = Problems::with_policy(WarningPolicy {
        allowed_codes: allowable_codes.collect(),
        is_strict: false,
    });
    let result = stage(&mut problems);
    match problems.report_refusal(result) {
        Err(Stop::Reported) => {
            problems.retain(|problem| problem.severity == Severity::Error);
            Err(Error::Refused(problems.iter().cloned().collect()))
        }
        result => Ok(result?),
    }
}

/// The result of `work`, or `None` if `stop` ends first.
pub async fn run_until<T>(stop: impl Future, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        _ = stop => None,
        result = work => Some(result),
    }
}
