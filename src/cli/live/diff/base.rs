//! Finds the files of BASE that correspond to a network of the user's project.

use super::copy;
use fabkube_deploy::forecast::Files;
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::{Dir, Extent, Revision, RevisionError, VERSION_FILE};
use fabkube_project::{Project, SetOption, environments, find, version};
use fabkube_yaml::SetKind;
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

const LOCK_FILE: &str = "fabkube.lock";

/// The earlier files of a project.
pub(super) struct Base {
    /// BASE, as the user has named it.
    name: String,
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
        let mut base = Self {
            name: name.to_owned(),
            dir: PathBuf::new(),
            head_dir,
            revision: None,
        };
        match Revision::open(&project_dir, name) {
            Ok(revision) => base.revision = Some(revision),
            Err(_) if Path::new(name).is_dir() && !is_committed() => {
                base.dir = Dir::at_any_path(name.as_ref())?.real_path().to_path_buf();
                return Ok(Ok(base));
            }
            Err(error) => return Ok(Err(unreadable_problem(name, &error))),
        }

        let result = base.counterpart(&head.dir, Extent::File).and_then(|dir| {
            base.dir = dir.unwrap_or_default();
            base.read(|revision| copy::project(revision, &base.dir))
        });
        Ok(result.map(|()| base))
    }

    /// Reads from the revision. A folder has all its files anyway.
    fn read<T: Default>(
        &self,
        read: impl FnOnce(&Revision) -> Result<T, RevisionError>,
    ) -> Result<T, Problem> {
        match &self.revision {
            Some(revision) => {
                read(revision).map_err(|error| unreadable_problem(&self.name, &error))
            }
            None => Ok(T::default()),
        }
    }

    /// The files with which the network of `head` runs; `None` if it is new. Fails if it may run
    /// although BASE does not say how.
    pub(super) fn files_for(&self, head: &Files) -> Result<Option<Files>, Problem> {
        let Some(network) = self.find_network(&head.project)? else {
            return self.check_is_new(&head.project).map(|()| None);
        };

        let mut templates_dir = head.templates_dir.clone();
        let mut project = Project {
            dir: network.dir,
            environment: network.environment,
            is_crypto_dir_guessed: false,
            ..head.project.clone()
        };
        if head.project.is_crypto_dir_guessed {
            project.crypto_dir_override = None;
        }
        let is_piped = |file: &PathBuf| head.project.piped_values.contains_key(file);
        let named_paths = project
            .extra_values_files
            .iter_mut()
            .filter(|file| !is_piped(file))
            .chain(&mut project.explicit_crypto_config_files)
            .chain(&mut project.explicit_configtx_file)
            .chain(&mut project.explicit_network_file)
            .chain(&mut project.crypto_dir_override)
            .chain(&mut project.artifacts_dir)
            .chain(&mut templates_dir);
        for path in named_paths {
            *path = self.path_in_base(path)?;
        }
        for option in &mut project.set_options {
            self.move_files_of(option)?;
        }

        self.read(|revision| copy::named_by(revision, &project))?;
        if project.crypto_dir_override.is_none() {
            project.crypto_dir_override = find::guess_crypto_dir(&project);
            self.read(|revision| revision.copy(&project.crypto_dir(), Extent::Tree))?;
        }
        Ok(Some(Files {
            project,
            templates_dir,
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

        let head_cas = ca_keys(head)?;
        for network in networks {
            if !ca_keys(&network)?.is_disjoint(&head_cas) {
                return Ok(Some(network));
            }
        }

        let is_lock = |name: &str| name == LOCK_FILE;
        for lock in self.read(|revision| revision.find(revision.root(), usize::MAX, is_lock))? {
            self.read(|revision| revision.copy(&lock, Extent::File))?;
            let dir = fabkube_fs::parent(&lock);
            if ca_keys(&Project::in_dir(dir))?.is_disjoint(&head_cas) {
                continue;
            }
            let parent_dir = fabkube_fs::parent(dir);
            if parent_dir.ends_with("environments") {
                self.read(|revision| copy::project(revision, fabkube_fs::parent(parent_dir)))?;
            }
            self.read(|revision| copy::project(revision, dir))?;
            let environment = environments::project_of_environment_dir(dir);
            return Ok(Some(environment.unwrap_or_else(|| Project::in_dir(dir))));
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
        self.path_in_base(path).is_ok_and(|copy| copy == path)
    }

    /// The copy in BASE of a path from the command line. A path that BASE cannot have stays as it
    /// is, and so applies to both sides.
    fn path_in_base(&self, path: &Path) -> Result<PathBuf, Problem> {
        Ok(match self.counterpart(path, Extent::Named)? {
            Some(copy) if copy.exists() || !is_ignored_by_git(path) => copy,
            _ => path.to_owned(),
        })
    }

    /// The place in BASE of a path from the command line, where it need not exist; `None` if it is
    /// outside the repository, or outside the project if BASE is a folder.
    fn counterpart(&self, path: &Path, extent: Extent) -> Result<Option<PathBuf>, Problem> {
        let (head_root, base_root) = match &self.revision {
            Some(revision) => (revision.work_tree(), revision.root()),
            None => (&*self.head_dir, &*self.dir),
        };
        // BASE follows its own links. Today's links count only if it lacks the path.
        let real_path = Dir::at_any_path(path)
            .ok()
            .map(|dir| dir.real_path().to_owned());
        let mut counterpart = None;
        for candidate in resolve_outside(head_root, path)
            .into_iter()
            .chain(real_path)
        {
            if let Ok(relative_path) = candidate.strip_prefix(head_root) {
                let copy = base_root.join(relative_path);
                self.read(|revision| revision.copy(&copy, extent))?;
                if copy.symlink_metadata().is_ok() {
                    return Ok(Some(copy));
                }
                counterpart = Some(copy);
            }
        }
        Ok(counterpart)
    }

    /// Lets each `PATH=FILE` of a `--set-file` name the file of BASE.
    fn move_files_of(&self, option: &mut SetOption) -> Result<(), Problem> {
        if option.kind != SetKind::File {
            return Ok(());
        }
        let mut assignments = Vec::new();
        for assignment in option.text.split(',') {
            assignments.push(match assignment.split_once('=') {
                Some((key, file)) => {
                    format!("{key}={}", self.path_in_base(file.as_ref())?.display())
                }
                None => assignment.to_owned(),
            });
        }
        option.text = assignments.join(",");
        Ok(())
    }
}

/// An absolute path in which only the links outside of `root` are resolved.
fn resolve_outside(root: &Path, path: &Path) -> Option<PathBuf> {
    let real = |path: &Path| Some(Dir::at_any_path(path).ok()?.real_path().to_owned());
    let mut resolved = real(".".as_ref())?;
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => {
                resolved.pop();
            }
            Component::Normal(name) if resolved.starts_with(root) => resolved.push(name),
            _ => resolved = real(&resolved.join(component))?,
        }
    }
    Some(resolved)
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
    let git_in = |dir: &Path| format!("git -C {}", shell_quoted_path(dir.display()));
    let checkout = "check out BASE with `git worktree add`, and name the project's folder there";
    let help = match error {
        RevisionError::NoRepository => "name a folder with the deployed files instead".to_owned(),
        RevisionError::NoGit(_) => {
            "install git, or name a folder with the deployed files".to_owned()
        }
        RevisionError::ForeignOwner(dir) => format!(
            "if you trust that user, run `git config --global --add safe.directory {}`",
            shell_quoted_path(dir.display())
        ),
        RevisionError::NotFound => "fetch the deployed commit with `git fetch`, and name it, or \
                                    name a folder with its files"
            .to_owned(),
        RevisionError::ShallowClone => "run `git fetch --unshallow`; in CI, check out with \
                                        `fetch-depth: 0` or `GIT_DEPTH: 0`"
            .to_owned(),
        RevisionError::PartialClone { repository, .. } => format!(
            "run `{} fetch --refetch --no-filter`; in CI, check out without a filter",
            git_in(repository)
        ),
        RevisionError::IncompleteSubmodule { dir, is_shallow } => {
            let option = if *is_shallow { " --unshallow" } else { "" };
            format!("run `{} fetch{option}`", git_in(dir))
        }
        RevisionError::LfsPointer(_) => {
            format!("run `git lfs pull`; if your change edits that file, {checkout}")
        }
        RevisionError::TooLarge => checkout.to_owned(),
        RevisionError::Unwritable { .. } => {
            "set `TMPDIR` to a writable folder with free space".to_owned()
        }
        RevisionError::Git(_) => {
            "check the repository with `git fsck`, or clone it again".to_owned()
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
