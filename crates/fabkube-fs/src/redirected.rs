//! The file to which the shell has redirected stdout, as in `fabkube render > all.yaml`.

use crate::error::Result;
use crate::git::EXCLUDE_HEADER;
use crate::gitignore::{GitRules, rule_for_path};
use crate::{Dir, GitError, parent};
use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};

/// A regular file that is this process's stdout.
pub struct RedirectedFile {
    file: File,
    folder: Dir,
    name: PathBuf,
}

impl RedirectedFile {
    /// `None` unless stdout is a regular file that has a name. Always `None` on other systems than
    /// Linux and macOS.
    pub fn stdout() -> Option<Self> {
        let (file, path) = stdout_file()?;
        if !file.metadata().ok()?.is_file() {
            return None;
        }
        Some(Self {
            file,
            folder: Dir::at_any_path(parent(&path)).ok()?,
            name: path.file_name()?.into(),
        })
    }

    /// Whether the file is in a git work tree, which need not be that of the project.
    pub fn is_in_repository(&self) -> bool {
        self.folder.work_tree().is_some()
    }

    /// Makes a `.gitignore` match the file, if `git init` may still create a repository with the
    /// project and the file. The rule goes into the project, or into the file's folder if that
    /// contains the project. Returns whether such a repository would ignore the file. The rule is
    /// never removed, because other clones can need it.
    pub fn ignore_after_git_init(&self, project: &Dir) -> Result<bool> {
        let root = if project.real_path().starts_with(self.folder.real_path()) {
            &self.folder
        } else {
            project
        };
        let path = self.path();
        let Ok(relative_path) = path.strip_prefix(root.real_path()) else {
            return Ok(false);
        };
        // A repository that tracks nothing of the folder may merely surround it.
        let has_own_repository = self.folder.work_tree().is_some_and(|tree| {
            tree.starts_with(root.real_path())
                || !root.tracked_files().is_ok_and(|files| files.is_empty())
        });
        if has_own_repository {
            return Ok(false);
        }

        let is_ignored = || GitRules::new(root.real_path())?.ignores_below(&path, root.real_path());
        let file = Path::new(".gitignore");
        let mut rules = root.read(file)?.unwrap_or_default();
        let rule = format!("{EXCLUDE_HEADER}{}\n", rule_for_path(relative_path));
        if !is_ignored()? && !rules.ends_with(rule.as_bytes()) {
            rules.extend(rule.bytes());
            root.write(file, &rules, crate::FileMode::Public)?;
        }
        is_ignored()
    }

    /// The file's absolute path.
    pub fn path(&self) -> PathBuf {
        self.folder.real_path().join(&self.name)
    }

    /// Whether git tracks the file. Also true if the repository is unreadable.
    pub fn is_tracked(&self) -> bool {
        self.folder.tracks(&self.name)
    }

    /// Whether git ignores the file.
    pub fn is_ignored(&self) -> std::result::Result<bool, GitError> {
        let files = self
            .folder
            .ignored_files_among(&BTreeSet::from([self.path()]))?;
        Ok(!files.is_empty())
    }

    /// Makes this clone ignore the file.
    pub fn exclude_from_git(&self) -> Result<()> {
        self.folder.exclude_from_git(&self.name)
    }

    /// Undoes [`Self::exclude_from_git`], unless the output is appended to earlier content, or
    /// another work tree shares the rule.
    pub fn stop_excluding_if_empty(&self) -> Result<()> {
        if self
            .file
            .metadata()
            .is_ok_and(|metadata| metadata.len() == 0)
        {
            self.folder.stop_excluding_from_git(&self.name)?;
        }
        Ok(())
    }

    /// Lets only the file's owner read it. Fails if it belongs to another user.
    pub fn restrict_to_owner(&self) -> std::io::Result<()> {
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt as _;
            let permissions = std::fs::Permissions::from_mode(crate::FileMode::Secret.bits());
            self.file.set_permissions(permissions)?;
        }
        Ok(())
    }
}

/// A second handle of stdout, and its real path.
#[cfg(unix)]
fn stdout_file() -> Option<(File, PathBuf)> {
    use std::os::fd::AsFd as _;
    let file = File::from(std::io::stdout().as_fd().try_clone_to_owned().ok()?);

    #[cfg(target_os = "macos")]
    let path = rustix::fs::getpath(&file).ok()?.into_string().ok()?;
    #[cfg(not(target_os = "macos"))]
    let path = "/proc/self/fd/1".to_owned();
    Some((file, PathBuf::from(path).canonicalize().ok()?))
}

#[cfg(not(unix))]
fn stdout_file() -> Option<(File, PathBuf)> {
    None
}
