//! Git must ignore the real Secrets in a folder of manifests, and take the redacted ones, although
//! their files have the same names.

use super::directory::{SECRET_IGNORE_RULES, manifests_by_path, read_text};
use crate::Manifest;
use fabkube_diagnostics::{Code, Problem, Stop};
use fabkube_fs::{Dir, FileMode};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Adds `.gitignore` rules for the real Secrets among `manifests`. Call it before writing them.
/// Fails if git already tracks one of their files, because rules do not apply to tracked files, or
/// if the tracked files cannot be listed.
pub fn gitignore_secrets(manifests: &[Manifest], dir: &Dir) -> Result<(), Stop> {
    let secret_paths = secret_files(manifests);
    if secret_paths.is_empty() {
        return Ok(());
    }
    check_secrets_are_untracked(&secret_paths, dir)?;

    for path in gitignore_paths(&secret_paths) {
        let mut rules = read_text(dir, &path)?;
        if !rules.ends_with(SECRET_IGNORE_RULES) {
            rules.push_str(SECRET_IGNORE_RULES);
            dir.write(&path, rules.as_bytes(), FileMode::Public)?;
        }
    }
    Ok(())
}

fn check_secrets_are_untracked(secret_paths: &BTreeSet<PathBuf>, dir: &Dir) -> Result<(), Stop> {
    let tracked_files = dir.tracked_files().map_err(|error| {
        let help = "add `--secrets redact` if this folder is for reviews; for real Secrets, make \
                    `git status` work, or choose an `--output-dir` outside of the repository";
        Problem::new(Code::TrackedSecrets, error.to_string()).help(help)
    })?;

    // Compare in lowercase, because paths are case-insensitive on macOS and Windows.
    let is_secret = |file: &Path| {
        let lowercase_path = fabkube_fs::to_slash_path(file).to_lowercase();
        secret_paths.contains(Path::new(&lowercase_path))
    };
    if let Some(file) = tracked_files.iter().find(|file| is_secret(file)) {
        let file = dir.display_path(file);
        let message = format!(
            "git tracks `{}`, so it would commit the real Secret",
            file.display()
        );
        let help = "add `--secrets redact` if this folder is for reviews, or choose another \
                    `--output-dir`";
        return Err(Problem::new(Code::TrackedSecrets, message)
            .help(help)
            .into());
    }
    Ok(())
}

fn secret_files(objects: &[Manifest]) -> BTreeSet<PathBuf> {
    let mut files = manifests_by_path(objects);
    files.retain(|_, object| object.is_secret());
    files.into_keys().collect()
}

fn gitignore_paths(secret_paths: &BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    secret_paths
        .iter()
        .map(|file| file.with_file_name(".gitignore"))
        .collect()
}
