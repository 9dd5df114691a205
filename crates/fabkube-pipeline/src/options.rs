//! The options with which a command runs the pipeline.

use fabkube_channel::KeptBlock;
use fabkube_crypto::KeyRequirement;
use fabkube_diagnostics::{NoProgress, Progress};
use fabkube_project::Project;
use fabkube_project::lock::{LockPolicy, RemovedOrderers, Replacements};

/// How a build treats missing keys, genesis blocks and node ports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuildMode {
    /// Missing keys, blocks and node ports are errors, and nothing is ever saved (`--frozen`).
    Frozen,
    /// Missing keys, blocks and node ports are generated in memory. Other runs do not wait, so
    /// saving them later can fail.
    Plan,
    /// Missing keys, blocks and node ports are generated in memory, and other runs wait until they
    /// are saved.
    Generate(LockPolicy),
}

/// What a build does with genesis blocks that are drafts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DraftPolicy {
    /// Uses them as they are.
    Keep,
    /// Replaces those with which the Job could not deploy the files.
    FollowFiles,
    /// Pins them, because the output can reach nodes without the checks of the Job.
    Pin,
}

/// The project to build, and what the build may generate and read.
#[derive(Clone, Copy)]
pub struct BuildOptions<'a> {
    pub project: &'a Project,
    pub mode: BuildMode,
    /// Whether the command only looks at the result of [`BuildMode::Plan`], and never saves it.
    pub is_dry_run: bool,
    /// Whether the build needs the private keys, and whether it may open them.
    pub private_keys: KeyRequirement,
    /// Whether the build may create the genesis block of a channel with other companies
    /// (`--found`).
    pub may_create_shared_channels: bool,
    /// The unfinished CA replacements as the cluster has them; `None` to use those of the lock
    /// file.
    pub ca_rotations: Option<&'a Replacements>,
    pub drafts: DraftPolicy,
    /// The kept genesis blocks with which the running network has started. The build uses these.
    pub running_blocks: &'a [KeptBlock],
    /// The orderers that the cluster still runs, if the lock file does not know all of them.
    pub removed_orderers: Option<&'a RemovedOrderers>,
    /// Whether only `protectVolumes` protects volumes, as it was before the blocks were pinned.
    pub leaves_volumes_alone: bool,
    pub progress: &'a dyn Progress,
}

impl<'a> BuildOptions<'a> {
    /// The options for a command that prints no private keys, and shows no progress.
    pub fn new(project: &'a Project, mode: BuildMode) -> Self {
        Self {
            project,
            mode,
            is_dry_run: false,
            private_keys: KeyRequirement::Optional,
            may_create_shared_channels: false,
            ca_rotations: None,
            drafts: DraftPolicy::Keep,
            running_blocks: &[],
            removed_orderers: None,
            leaves_volumes_alone: false,
            progress: &NoProgress,
        }
    }

    /// The options for a command that generates and saves missing keys, blocks and node ports.
    pub fn generating(project: &'a Project, progress: &'a dyn Progress) -> Self {
        Self {
            progress,
            ..Self::new(project, BuildMode::Generate(LockPolicy::RejectConflicts))
        }
    }

    /// The options for a command that may get the files of a stranger's pull request. The build
    /// opens no private key, and nothing can be saved.
    pub fn for_review(project: &'a Project) -> Self {
        Self {
            private_keys: KeyRequirement::NeverRead,
            is_dry_run: true,
            ..Self::new(project, BuildMode::Plan)
        }
    }

    /// How the build treats the existing lock file. Only [`BuildMode::Generate`] has a choice.
    pub(crate) fn lock_policy(&self) -> LockPolicy {
        match self.mode {
            BuildMode::Generate(policy) => policy,
            BuildMode::Frozen | BuildMode::Plan => LockPolicy::RejectConflicts,
        }
    }
}
