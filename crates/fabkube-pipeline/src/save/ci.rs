//! Keeps a CI job from generating keys that it will lose. Each run would have other CAs, and would
//! overwrite the Secrets that hold the only copy of a running network's keys.

use crate::BuildOptions;
use fabkube_crypto::Material;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_fs::Dir;
use fabkube_network::Network;
use fabkube_project::Project;
use fabkube_project::lock::{Lock, LockPolicy};
use std::collections::BTreeSet;
use std::path::Path;

/// Whether the keys that a run generates outlive that run, which matters in a CI job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeyLifetime {
    /// The user keeps the new keys, or there are none.
    #[default]
    Kept,
    /// The new keys end with the CI job. That is intended: the user has asked for a new network, or
    /// git ignores the project's lock file.
    Disposable,
    /// The new keys would end with the CI job by mistake, so they must not be saved or deployed.
    LostWithCiJob,
}

impl KeyLifetime {
    /// The lifetime of the new keys in `material`. `lock` is the lock file before this run.
    pub(crate) fn for_material(
        material: &Material,
        options: BuildOptions<'_>,
        network: &Network,
        lock: &Lock,
    ) -> Self {
        let project = options.project;
        let is_first_run = lock.orgs.is_empty();
        let starts_tracked_network_in_ci = project.is_in_ci
            && is_first_run
            && material.has_new_ca(network)
            && git_tracks_crypto_config(project, network);
        if !starts_tracked_network_in_ci {
            return Self::Kept;
        }

        let git_ignores_lock = Dir::from_user_path(&project.lock_file().parent_dir())
            .is_ok_and(|dir| dir.would_ignore(Path::new("fabkube.lock")));
        if git_ignores_lock || options.lock_policy() == LockPolicy::Replace {
            Self::Disposable
        } else {
            Self::LostWithCiJob
        }
    }

    /// The problem that a command must report before it saves keys with this lifetime; `None` if
    /// the user keeps them.
    pub(crate) fn problem_if_saved(self) -> Option<Problem> {
        match self {
            Self::Kept => None,
            Self::Disposable => Some(Problem::new(
                Code::KeysEndWithJob,
                "the new keys end with this CI job, so deploy them only to a cluster that it discards",
            )),
            Self::LostWithCiJob => {
                let message =
                    "this CI job would generate new CAs, and lose their keys when it ends";
                let help = advice!(
                    "{}\nonly if this job discards its cluster, use {}\n\
                     if this is not a CI job, set `CI=false`",
                    how_to_keep_keys(),
                    command::fabkube("render --new-network")
                );
                Some(Problem::new(Code::CiWouldLoseKeys, message).help(help))
            }
        }
    }
}

/// The note of a command that leaves [`KeyLifetime::LostWithCiJob`] keys unsaved.
pub(crate) fn unsaved_keys_note() -> Problem {
    let message = "this CI job has no committed keys, so the output uses temporary ones, and \
                   nothing was saved";
    Problem::new(Code::KeysEndWithJob, message).help(how_to_keep_keys())
}

fn how_to_keep_keys() -> Advice {
    advice!(
        "to keep keys, run {} once on your computer, then {}, and commit the result (`fabkube \
         explain ci`)",
        command::fabkube("render >/dev/null"),
        command::fabkube("crypto seal --to ~/.ssh/id_ed25519.pub")
    )
}

/// Whether git tracks a file that defines an org. Otherwise, the CI job has written the project
/// itself.
fn git_tracks_crypto_config(project: &Project, network: &Network) -> bool {
    let files: BTreeSet<&str> = network
        .orgs
        .iter()
        .map(|org| org.place.source_name())
        .collect();
    files.into_iter().any(|file| {
        let file = project.user_path(file);
        let name = Path::new(file.file_name().unwrap_or_default());
        Dir::from_user_path(&file.parent_dir()).is_ok_and(|folder| folder.tracks(name))
    })
}
