//! Finds the files of BASE that correspond to a network of the user's project.

use fabkube_deploy::forecast::Files;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::{Dir, Revision, RevisionError, VERSION_FILE};
use fabkube_project::{Project, SetOption, environments, find, version};
use fabkube_yaml::SetKind;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const LOCK_FILE: &str = "fabkube.lock";

/// The earlier files of a project.
pub(super) struct Base {
    /// The folder of the project in BASE. A revision may lack it.
    dir: PathBuf,
    /// The real path of the user's project.
    head_dir: PathBuf,
    /// `None` if BASE is a folder.
    revision: Option<Revision>,
}

impl Base {
    /// Opens the revision with this name, or else the folder. The inner error says why neither can
    /// be read.
    pub(super) fn open(name: &str, head: &Project) -> Result<Result<Self, Problem>, Stop> {
        let project_dir = head.open_dir()?;
        let head_dir = project_dir.real_path().to_owned();
        // A pull request can add a folder or a link with the name of a revision. No revision begins
        // with a dot or a slash.
        let is_committed = || {
            let first_part = Path::new(name).iter().next().unwrap_or_default();
            !name.starts_with(['.', '/'])
                && Dir::at_any_path(".".as_ref()).is_ok_and(|dir| dir.tracks(first_part.as_ref()))
        };
        Ok(match Revision::read(&project_dir, name) {
            Ok(revision) => Ok(Self {
                dir: revision.copy_of(&head_dir).unwrap_or_default(),
                head_dir,
                revision: Some(revision),
            }),
            Err(_) if Path::new(name).is_dir() && !is_committed() => Ok(Self {
                dir: Dir::at_any_path(name.as_ref())?.real_path().to_owned(),
                head_dir,
                revision: None,
            }),
            Err(error) => Err(unreadable_problem(name, &error)),
        })
    }

    /// The files with which the network of `head` runs; `None` if it is new. Fails if it may run
    /// although BASE does not say how.
    pub(super) fn files_for(&self, head: &Files) -> Result<Option<Files>, Problem> {
        let Some(network) = self.find_network(&head.project)? else {
            return self.check_is_new(&head.project).map(|()| None);
        };

        let head_project = &head.project;
        let in_base = |path: &PathBuf| self.path_in_base(path);
        let mut project = Project {
            dir: network.dir,
            environment: network.environment,
            explicit_configtx_file: head_project.explicit_configtx_file.as_ref().map(in_base),
            explicit_network_file: head_project.explicit_network_file.as_ref().map(in_base),
            crypto_dir_override: None,
            is_crypto_dir_guessed: false,
            artifacts_dir: head_project.artifacts_dir.as_ref().map(in_base),
            ..head_project.clone()
        };
        for file in &mut project.explicit_crypto_config_files {
            *file = in_base(file);
        }
        for file in &mut project.extra_values_files {
            if !head_project.piped_values.contains_key(file) {
                *file = in_base(file);
            }
        }
        for option in &mut project.set_options {
            self.move_files_of(option);
        }
        project.crypto_dir_override = match &head_project.crypto_dir_override {
            Some(dir) if !head_project.is_crypto_dir_guessed => Some(in_base(dir)),
            _ => find::guess_crypto_dir(&project),
        };
        Ok(Some(Files {
            project,
            templates_dir: head.templates_dir.as_ref().map(in_base),
        }))
    }

    /// The environments of the project in BASE that have become none of `projects`. `None` stands
    /// for a project without environments.
    pub(super) fn networks_missing_from(
        &self,
        projects: &[Project],
    ) -> Result<Vec<Option<String>>, Problem> {
        let mut networks = networks_in(&self.dir)?;
        for project in projects {
            if let Some(found) = self.find_network(project)? {
                networks.retain(|network| network.environment_dir() != found.environment_dir());
            }
        }
        Ok(networks
            .into_iter()
            .map(|network| network.environment)
            .collect())
    }

    /// The network of BASE in the same place as `head`, or else one with the same CAs, whose files
    /// the change has moved.
    fn find_network(&self, head: &Project) -> Result<Option<Project>, Problem> {
        let mut networks = networks_in(&self.dir)?;
        let same_place = networks
            .iter()
            .position(|network| network.environment == head.environment);
        if let Some(index) = same_place {
            return Ok(Some(networks.swap_remove(index)));
        }

        for dir in self
            .revision
            .iter()
            .flat_map(|files| files.dirs_with(LOCK_FILE))
        {
            let environment = environments::project_of_environment_dir(&dir);
            networks.push(environment.unwrap_or_else(|| Project::in_dir(&dir)));
        }
        let head_cas = ca_keys(head)?;
        for network in networks {
            if !ca_keys(&network)?.is_disjoint(&head_cas) {
                return Ok(Some(network));
            }
        }
        Ok(None)
    }

    /// Fails if the missing lock file of BASE does not show that a network has never been rendered.
    fn check_is_new(&self, head: &Project) -> Result<(), Problem> {
        let base = Project {
            environment: head.environment.clone(),
            ..Project::in_dir(&self.dir)
        };
        let has_files = base.crypto_config_files().iter().any(|file| file.exists());
        let has_blocks = base.blocks_dir().exists();
        let (message, help) = if self.revision.is_none() && !has_files {
            (
                "BASE is not a project",
                "name the folder that has its crypto-config.yaml",
            )
        } else if has_blocks || is_ignored_by_git(&head.lock_file()) {
            (
                "BASE lacks `fabkube.lock`",
                "commit that file and all others that `render` saves, or name a folder that has them",
            )
        } else if !self
            .networks_missing_from(&networks_in(&head.dir)?)?
            .is_empty()
        {
            (
                "this network is new, but may replace one that your files no longer have",
                "remove the old network and add the new one in separate changes",
            )
        } else {
            return Ok(());
        };
        Err(Problem::new(Code::UnusableBase, message).help(help))
    }

    /// Whether a path from the command line applies to both sides, because BASE cannot have it.
    pub(super) fn shares(&self, path: &Path) -> bool {
        self.path_in_base(path) == path
    }

    /// The copy in BASE of a path from the command line. A path that BASE cannot have stays as it
    /// is, and so applies to both sides.
    fn path_in_base(&self, path: &Path) -> PathBuf {
        let copy = Dir::at_any_path(path).ok().and_then(|resolved| {
            let real_path = resolved.real_path();
            match &self.revision {
                Some(revision) => revision.copy_of(real_path),
                None => Some(self.dir.join(real_path.strip_prefix(&self.head_dir).ok()?)),
            }
        });
        match copy {
            Some(copy) if copy.exists() || !is_ignored_by_git(path) => copy,
            _ => path.to_owned(),
        }
    }

    /// Lets each `PATH=FILE` of a `--set-file` name the file of BASE.
    fn move_files_of(&self, option: &mut SetOption) {
        if option.kind != SetKind::File {
            return;
        }
        let assignments: Vec<_> = option
            .text
            .split(',')
            .map(|assignment| match assignment.split_once('=') {
                Some((key, file)) => {
                    format!("{key}={}", self.path_in_base(file.as_ref()).display())
                }
                None => assignment.to_owned(),
            })
            .collect();
        option.text = assignments.join(",");
    }
}

fn is_ignored_by_git(path: &Path) -> bool {
    Dir::at_any_path(fabkube_fs::parent(path))
        .is_ok_and(|dir| dir.would_ignore(path.file_name().unwrap_or_default().as_ref()))
}

/// The networks of the project in this folder that may have a lock file.
fn networks_in(dir: &Path) -> Result<Vec<Project>, Problem> {
    let names = environments::names(dir).map_err(|_| unreadable_part_problem("`environments`"))?;
    Ok(std::iter::once(None)
        .chain(names.into_iter().map(Some))
        .map(|environment| Project {
            environment,
            ..Project::in_dir(dir)
        })
        .filter(|network| network.lock_file().try_exists().unwrap_or(true))
        .collect())
}

/// The fingerprints of the CAs in a network's lock file.
fn ca_keys(network: &Project) -> Result<BTreeSet<String>, Problem> {
    let mut problems = Problems::new();
    match fabkube_pipeline::load_lock(network, &mut problems) {
        Ok(lock) if !problems.has_errors() => {
            Ok(lock.orgs.into_values().map(|org| org.ca_key).collect())
        }
        _ => Err(unreadable_part_problem("a `fabkube.lock`")),
    }
}

fn unreadable_part_problem(part: &str) -> Problem {
    let message = format!("{part} of BASE or of your files cannot be read");
    Problem::new(Code::UnusableBase, message).help(advice!(
        "correct what {} reports, and name a BASE that was deployed",
        command::fabkube("check")
    ))
}

fn unreadable_problem(name: &str, error: &RevisionError) -> Problem {
    let help = match error {
        RevisionError::NoRepository => "name a folder with the deployed files instead",
        RevisionError::ShallowClone => {
            "run `git fetch --unshallow`; in CI, check out with `fetch-depth: 0` or `GIT_DEPTH: 0`"
        }
        RevisionError::NotFound | RevisionError::Unreadable(_) => {
            "fetch the deployed commit with `git fetch`, and name it, or name a folder with its files"
        }
    };
    Problem::new(
        Code::UnusableBase,
        format!("`{name}` cannot be read: {error}"),
    )
    .help(help)
}

/// The problem that BASE was rendered by another fabkube. This one renders both sides, and so
/// cannot see what the upgrade changes.
pub(super) fn other_version_problem(
    base: &Project,
    head: &Project,
) -> Result<Option<Problem>, Stop> {
    let name_in = |project| Ok::<_, Stop>(version::read(project)?.map(|pinned| pinned.name));
    let base_name = name_in(base)?;
    // A project's first pin names the fabkube that it has used so far.
    if base_name.is_none() || base_name == name_in(head)? {
        return Ok(None);
    }
    let message = format!("BASE has another `{VERSION_FILE}`, so more nodes may restart");
    let help = advice!(
        "read the diff of the committed manifests, or run {}, which asks the cluster",
        command::on_cluster("plan")
    );
    Ok(Some(Problem::new(Code::UnknownEffect, message).help(help)))
}
