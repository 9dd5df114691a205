//! What a command asks of a build.

use crate::crypto::PrivateKeys;
use fabkube_model::diag::{Progress, Silent};
use fabkube_model::lock::{LockPolicy, Replacements};
use fabkube_model::project::Project;

/// What happens to missing keys, blocks and node ports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuildMode {
    /// They are errors, and nothing is ever saved (`--frozen`).
    Frozen,
    /// They are generated in memory. Other runs do not wait, so saving them later can fail.
    Plan,
    /// They are generated in memory, and other runs wait until they are saved.
    Generate(LockPolicy),
}

/// The options of a build.
#[derive(Clone, Copy)]
pub struct BuildOptions<'a> {
    pub project: &'a Project,
    pub mode: BuildMode,
    pub private_keys: PrivateKeys,
    /// Whether it may create the genesis block of a channel with other companies (`--found`).
    pub creates_shared_channels: bool,
    /// How far the cluster has come with new CAs, if that differs from the lock file.
    pub replacing: Option<&'a Replacements>,
    pub progress: &'a dyn Progress,
}

impl<'a> BuildOptions<'a> {
    /// For a command that prints no private keys.
    pub fn new(project: &'a Project, mode: BuildMode) -> Self {
        Self {
            project,
            mode,
            private_keys: PrivateKeys::Optional,
            creates_shared_channels: false,
            replacing: None,
            progress: &Silent,
        }
    }

    /// For a command that saves what is missing.
    pub fn generating(project: &'a Project, progress: &'a dyn Progress) -> Self {
        Self {
            progress,
            ..Self::new(project, BuildMode::Generate(LockPolicy::Use))
        }
    }

    /// For a command that may get the files of a stranger's pull request.
    pub fn for_review(project: &'a Project) -> Self {
        Self {
            private_keys: PrivateKeys::Unopened,
            ..Self::new(project, BuildMode::Plan)
        }
    }

    pub(crate) fn lock_policy(&self) -> LockPolicy {
        match self.mode {
            BuildMode::Generate(policy) => policy,
            BuildMode::Frozen | BuildMode::Plan => LockPolicy::Use,
        }
    }
}
