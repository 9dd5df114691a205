//! The order of the work in `plan`, `apply`, `repair` and `backup`.
//!
//! A command reads the files once, with [`fabkube_generate::pipeline::network`] and [`prepare()`].
//! The functions here get the result, and reach the person who runs them only through [`UserInterface`].

mod apply;
mod backups;
mod prepare;
mod proposals;
mod repair;
mod restore;
mod stages;
mod state;
mod target;

pub use apply::{apply, plan};
pub use backups::{BackupAccess, BackupSession, scheduled_backup};
pub use prepare::{AppliedBy, DeployOptions, Prepared, prepare, prepare_despite_faults, rendered};
pub use proposals::Waiting;
pub use repair::repair;
pub use target::DeployTarget;

use crate::cluster;
use crate::engine::{RunEvent, StepError, backup};
use crate::reconcile::Plan;
use crate::reconcile::action::Step;
use crate::reconcile::backup::BackupIndex;
use crate::reconcile::damage::Damage;
use crate::reconcile::progress::{Consent, Ending};
use fabkube_generate::channel::{Review, Signable};
use fabkube_generate::pipeline::Additions;
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Problem, Problems, Severity, Stop};
use fabkube_model::network::ChaincodeServer;
use fabkube_model::project::Project;
use std::time::Duration;

/// The person who runs a command. A method that fails has already said why.
#[expect(async_fn_in_trait, reason = "a command runs on one thread")]
pub trait UserInterface {
    fn tell(&self, message: Message<'_>);

    /// Shows a plan, and returns which of its steps may run.
    async fn confirm_plan(&self, target: &DeployTarget, plan: &Plan) -> Result<Consent, Stop>;

    /// Fails unless the user agrees.
    async fn confirm(&self, question: Question<'_>) -> Result<(), Stop>;

    /// Builds the images of chaincode servers with the user's tools, for the cluster of a context.
    async fn build(&self, servers: Vec<ChaincodeServer>, context: String) -> Result<(), Stop>;

    /// Ends when the user wants the command to stop.
    async fn interrupted(&self);

    /// How long the user waits for one run of the loop, or for a pod.
    fn timeout(&self) -> Duration;

    /// Shows the events of one run of the loop, until it is dropped.
    fn loop_progress(&self) -> impl Fn(RunEvent<'_>);

    /// The same for copying volumes.
    fn copy_progress(&self) -> impl backup::CopyProgress;

    /// Shows a line of progress or advice.
    fn note(&self, text: &str) {
        self.tell(Message::Note(text));
    }
}

/// What a user is shown.
#[derive(Clone, Copy)]
pub enum Message<'a> {
    Note(&'a str),
    /// A note that suggests a command.
    Advice(&'a Advice),
    Warnings(&'a Problems),
    /// Keys and blocks have been written.
    Generated(&'a Project, &'a Additions),
    Plan(&'a DeployTarget, &'a Plan),
    /// What a proposal would do to its channel.
    Review(&'a Signable, &'a Review),
    /// A backup is complete.
    Saved(&'a BackupIndex),
    /// A backup has been verified.
    Intact(&'a BackupIndex),
    /// The run with this name holds the Lease.
    Locked(&'a str),
}

/// What needs consent, apart from a plan.
pub enum Question<'a> {
    /// Signing the proposal that was just shown.
    Proposal(&'a Review),
    Repair {
        target: &'a DeployTarget,
        damage: &'a [Damage],
        cures: &'a [Step],
        /// The changes in the files, which the loop makes too.
        others: &'a [&'a Step],
    },
    /// Deleting data. The text begins with a verb.
    Loss(&'a str),
}

/// Why a command has not reached its goal.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Cluster(#[from] cluster::Error),
    #[error(transparent)]
    Step(#[from] StepError),
    #[error(transparent)]
    Backup(#[from] backup::Error),
    #[error(transparent)]
    Stop(#[from] Stop),
    #[error("the files or the options have errors")]
    Refused(Vec<Problem>),
    /// With the time that the loop had.
    #[error("the network does not equal the files")]
    Ended(Box<Ending>, Duration),
    /// With the rest of the plan, and the proposals for them.
    #[error("waiting for other companies")]
    Others(Box<Plan>, Vec<Waiting>),
    #[error("interrupted")]
    Interrupted {
        /// The number of changes that were made.
        done: usize,
        /// The steps that are left, or were under way.
        left: Box<Plan>,
    },
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Self {
        Self::Refused(vec![problem])
    }
}

/// Runs a stage of the generator, and drops its warnings: they were reported when the files were
/// read.
fn quietly<T>(stage: impl FnOnce(&mut Problems) -> Result<T, Stop>) -> Result<T, Error> {
    let mut problems = Problems::new();
    let result = stage(&mut problems);
    match problems.absorb(result) {
        Err(Stop::Reported) => {
            problems.retain(|problem| problem.severity == Severity::Error);
            Err(Error::Refused(problems.iter().cloned().collect()))
        }
        result => Ok(result?),
    }
}

/// The result of `work`, or `None` if `stop` ends first.
async fn until<T>(stop: impl Future, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        _ = stop => None,
        result = work => Some(result),
    }
}
