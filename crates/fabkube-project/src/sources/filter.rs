//! Which of a chaincode's files stay out of its image and its package. Files that git ignores are
//! often secret, and other clones lack them.

use super::dockerignore::DockerRules;
use super::{DOCKERIGNORE, SourceFolder};
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{Code, Place, Problem, Severity, Stop};
use fabkube_fs::gitignore::{self, GitRules};
use fabkube_fs::{Dir, PathRefusal, RefusalReason, key_detection};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The extensions of files with encrypted keys, which their content does not show.
const KEY_STORE_EXTENSIONS: [&str; 5] = ["p12", "pfx", "jks", "keystore", "key"];

/// Decides which files of a chaincode's folder are left out of its image and its package. The
/// folder's `.dockerignore` decides about the paths that it matches, and the repository's
/// `.gitignore` files about the others. Paths are relative to the folder.
pub struct Filter {
    dir: Dir,
    project_dir: Dir,
    docker_rules: DockerRules,
    git_rules: GitRules,
    /// The files and folders that a `.gitignore` has left out so far.
    gitignored_paths: BTreeSet<PathBuf>,
    /// The folder itself, and the submodules found so far, which git lists separately.
    git_folders: BTreeSet<PathBuf>,
}

impl Filter {
    /// Reads the ignore rules for `dir`, which is the opened `source` or its Go module. Fails if
    /// they cannot be read, or if the `.dockerignore` has an unsupported pattern.
    pub fn new(dir: &Dir, source: &SourceFolder) -> Result<Self, fabkube_fs::Error> {
        let ignore_file = Path::new(DOCKERIGNORE);
        let dockerignore = dir.read(ignore_file)?.unwrap_or_default();
        let unsupported_pattern_error = |line| PathRefusal {
            path: dir.display_path(ignore_file),
            reason: RefusalReason::UnsupportedPattern { line },
        };
        let project_dir = source.open_project_dir()?;
        Ok(Self {
            dir: dir.clone(),
            docker_rules: DockerRules::parse(&String::from_utf8_lossy(&dockerignore))
                .map_err(unsupported_pattern_error)?,
            git_rules: GitRules::from_gitignore_files(dir, &project_dir)?.with_utf16(),
            project_dir,
            gitignored_paths: BTreeSet::new(),
            git_folders: [PathBuf::new()].into(),
        })
    }

    /// A filter for the CouchDB indexes in `META-INF`. It uses only the `!` lines of the
    /// `.dockerignore`, because peers need the indexes even if they are kept out of the image.
    pub fn for_indexes(dir: &Dir, folder: &SourceFolder) -> Result<Self, fabkube_fs::Error> {
        let mut filter = Self::new(dir, folder)?;
        filter.docker_rules.keep_only_exceptions();
        Ok(filter)
    }

    /// Whether to leave out a file, a link, or a whole folder.
    pub fn skips(&mut self, path: &Path) -> Result<bool, fabkube_fs::Error> {
        // Skip `.git` even as a file, as in a submodule: its content differs between clones.
        if path.ends_with(".git") {
            self.git_folders.extend(path.parent().map(Path::to_owned));
            return Ok(true);
        }

        let real_path = self.dir.real_path().join(path);
        let may_contain_included_files = self.docker_rules.has_exceptions_in(path)
            && real_path.is_dir()
            && !real_path.is_symlink();
        if may_contain_included_files {
            return Ok(false);
        }
        if let Some(is_excluded) = self.docker_rules.last_match_excludes(path) {
            return Ok(is_excluded);
        }

        // A rule that ignores the whole source folder does not apply: the user chose that folder.
        let is_ignored = self
            .git_rules
            .ignores_below(&real_path, self.dir.real_path())?;
        if is_ignored {
            self.gitignored_paths.insert(path.to_owned());
        }
        Ok(is_ignored)
    }

    /// Fails if links lead from a path to a file that is left out. A package would get its content.
    pub fn check_link_target(&mut self, relative_path: &Path) -> Result<(), Stop> {
        let display_path = self.dir.display_path(relative_path);
        let target = Dir::at_any_path(&display_path)?;
        let leads_to_ignored_file = match target.real_path().strip_prefix(self.dir.real_path()) {
            Ok(relative_target) => {
                let is_link = relative_target != relative_path;
                is_link && self.skips(relative_target)?
            }
            // A target outside the source folder counts as ignored.
            Err(_) => true,
        };
        if !leads_to_ignored_file {
            return Ok(());
        }

        let message = format!("`{}` leads to an ignored file", display_path.display());
        let help = "remove the link, or add it to the chaincode's `.dockerignore`";
        Err(Problem::new(Code::UnsafePath, message)
            .at(&Place::file(&display_path))
            .help(help)
            .into())
    }

    /// The problems of a chaincode that consists of `files`, if it differs from what git has.
    pub fn git_warnings(&self, files: &[PathBuf]) -> impl Iterator<Item = Problem> {
        let ignored_files = self.ignored_files(files).map_err(|reason| {
            let message = format!("files that git ignores could enter the chaincode: {reason}");
            Problem::new(Code::IgnoredSourcesIncluded, message)
                .help("repair the repository, so that `git status` works")
        });
        let ignored_files_problems = match ignored_files {
            Ok(ignored_files) => {
                // `!vendor` asks for ignored files, but `!src` after `*` only asks for the sources.
                let source_folders: BTreeSet<&Path> = files
                    .iter()
                    .filter(|file| !ignored_files.contains(file))
                    .flat_map(|file| file.ancestors())
                    .collect();
                let (requested, unexpected): (Vec<_>, Vec<_>) =
                    ignored_files.into_iter().partition(|file| {
                        let entry = self.docker_rules.included_with(file);
                        entry.is_some_and(|entry| !source_folders.contains(entry))
                    });
                [
                    self.ignored_files_problem(&unexpected, Severity::Error),
                    self.ignored_files_problem(&requested, Severity::Warning),
                ]
            }
            Err(problem) => [Some(problem), None],
        };
        self.tracked_files_warning()
            .into_iter()
            .chain(ignored_files_problems.into_iter().flatten())
    }

    /// A warning if this clone lacks a submodule of the chaincode. Git then shows no change.
    pub fn missing_submodule_warning(&self) -> Option<Problem> {
        // Git tracks no folders, except those of submodules.
        let submodule = self.dir.tracked_files().ok()?.into_iter().find(|path| {
            let is_included = self.docker_rules.last_match_excludes(path) != Some(true);
            is_included
                && self.dir.real_path().join(path).is_dir()
                && self.dir.list(path).is_ok_and(|names| names.is_empty())
        })?;
        let message = format!(
            "the chaincode lacks the submodule `{}`, so other clones render other manifests",
            self.dir.display_path(&submodule).display()
        );
        let help = "run `git submodule update --init --recursive`";
        Some(Problem {
            severity: Severity::Warning,
            ..Problem::new(Code::IgnoredSourcesIncluded, message).help(help)
        })
    }

    /// The chaincode's `files` that git ignores, for example because of the user's global rules.
    /// `git status` does not show them. Fails with the reason why git cannot tell.
    fn ignored_files<'f>(&self, files: &'f [PathBuf]) -> Result<BTreeSet<&'f PathBuf>, String> {
        if self.dir.work_tree().is_none() {
            let global_rules = gitignore::global_rules();
            let is_ignored = |file: &&PathBuf| gitignore::ignores_file(&global_rules, file);
            return Ok(files.iter().filter(is_ignored).collect());
        }

        let mut ignored_paths = BTreeSet::new();
        for folder in &self.git_folders {
            let dir = Dir::at_any_path(&self.dir.real_path().join(folder))
                .map_err(|error| error.to_string())?;
            let paths = dir.ignored_files().map_err(|error| error.to_string())?;
            ignored_paths.extend(paths.iter().map(|path| folder.join(path)));
        }
        // Of an ignored repository, git lists only the folder.
        let mut ignored_files: BTreeSet<_> = files
            .iter()
            .filter(|file| file.ancestors().any(|path| ignored_paths.contains(path)))
            .collect();
        // A repository that ignores the whole project merely surrounds it.
        if !ignored_files.is_empty()
            && self
                .project_dir
                .committable_files()
                .is_ok_and(|files| files.is_empty())
        {
            ignored_files.clear();
        }
        Ok(ignored_files)
    }

    /// The problem of a chaincode with these ignored files; `None` if there are none.
    fn ignored_files_problem(&self, files: &[&PathBuf], severity: Severity) -> Option<Problem> {
        const MAX_LISTED_FILES: usize = 3;

        if files.is_empty() {
            return None;
        }
        let names = files
            .iter()
            .map(|file| format!("`{}`", self.dir.display_path(file).display()));
        let message = format!(
            "the chaincode contains files that git ignores, which may be secret, and which other \
             clones lack: {}",
            list_at_most(MAX_LISTED_FILES, names)
        );
        let help = "if the build needs them, run `git add -f FILE`; otherwise list them in a \
                    `.gitignore` of the repository, or at the end of `.dockerignore` if a line \
                    with `!` includes them";
        Some(Problem {
            severity,
            ..Problem::new(Code::IgnoredSourcesIncluded, message).help(help)
        })
    }

    /// A warning if git tracks files that [`Filter::skips`] has left out because of a `.gitignore`.
    /// Reviewers see these files, and expect that they are deployed.
    fn tracked_files_warning(&self) -> Option<Problem> {
        if self.gitignored_paths.is_empty() {
            return None;
        }
        let tracked_files = match self.dir.tracked_files() {
            Ok(files) => files,
            Err(error) => return Some(error.into()),
        };
        let skipped_files: Vec<PathBuf> = tracked_files
            .into_iter()
            .filter(|file| {
                file.ancestors()
                    .any(|path| self.gitignored_paths.contains(path))
            })
            .collect();
        if skipped_files.is_empty() {
            return None;
        }

        let message = format!(
            "a `.gitignore` keeps {} out of the chaincode",
            count(skipped_files.len(), "tracked file")
        );
        let untrack_help = "run `git rm --cached FILE`";
        let help = match self.suggested_exception_lines(&skipped_files) {
            Some(lines) => format!(
                "if the build needs them, write {lines} in `{}`; for the rest, {untrack_help}",
                self.dir.display_path(Path::new(DOCKERIGNORE)).display()
            ),
            None => untrack_help.to_owned(),
        };

        let places = skipped_files
            .iter()
            .map(|file| Place::file(&self.dir.display_path(file)));
        Some(
            Problem::new(Code::TrackedSourcesLeftOut, message)
                .at_places(places)
                .help(help),
        )
    }

    /// Lines of a `.dockerignore` that include some of these ignored files, but no hidden file and
    /// no key.
    fn suggested_exception_lines(&self, skipped_files: &[PathBuf]) -> Option<String> {
        let is_hidden = |part: &OsStr| part.as_encoded_bytes().starts_with(b".");
        let covers_skipped_file =
            |path: &Path| skipped_files.iter().any(|file| file.starts_with(path));
        let is_safe_to_include =
            |path: &Path| !path.iter().any(is_hidden) && self.has_no_private_key(path);

        let path = self
            .gitignored_paths
            .iter()
            .find(|path| covers_skipped_file(path) && is_safe_to_include(path))?;
        let pattern = glob::Pattern::escape(&fabkube_fs::to_slash_path(path));
        let is_file = skipped_files.contains(path);
        Some(if is_file {
            format!("`!{pattern}`")
        } else {
            // The second line keeps the folder's hidden files excluded.
            format!("`!{pattern}` and then `{pattern}/**/.*`")
        })
    }

    /// Whether a file, or every file in a folder, is readable and has no private key. Files that
    /// git does not track count, too.
    fn has_no_private_key(&self, path: &Path) -> bool {
        // Assume that an unreadable file or folder contains a key.
        let files = match self.dir.is_dir(path) {
            Ok(true) => self.dir.walk(path),
            Ok(false) => Ok(vec![path.to_owned()]),
            Err(_) => return false,
        };

        let is_free_of_keys = |file: &PathBuf| {
            let extension = file.extension().unwrap_or_default();
            let is_key_store = KEY_STORE_EXTENSIONS
                .iter()
                .any(|store_extension| extension.eq_ignore_ascii_case(store_extension));
            let Ok(content) = self.dir.read(file) else {
                return false;
            };
            !is_key_store && !key_detection::contains_private_key(&content.unwrap_or_default())
        };
        files.is_ok_and(|files| files.iter().all(is_free_of_keys))
    }
}
