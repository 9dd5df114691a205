//! Git must ignore the real Secrets in a folder of manifests, and take the redacted ones, although
//! their files have the same names.

use super::directory::{files, read_text};
use crate::render::Manifest;
use fabkube_model::diag::{Code, Problem, Stop};
use fabkube_model::fs::{self, Dir, FileMode};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The end of a `.gitignore` beside real Secrets, where it overrides the rules of all folders
/// above. It lists itself, so that it stays when another commit is checked out.
const RULES: &str = "\n# Written by fabkube: private keys\n/.gitignore\n*.secret.yaml\n";

/// Adds `.gitignore` rules for the real Secrets among `objects`. Call it before they are written.
/// Fails if git already tracks one of their files, because rules do not apply to tracked files, or
/// if the tracked files cannot be listed.
pub fn ignore_secrets(objects: &[Manifest], dir: &Dir) -> Result<(), Stop> {
    let secrets = secret_files(objects);
    if secrets.is_empty() {
        return Ok(());
    }
    let tracked = dir.tracked().map_err(|error| {
        let help = "add `--secrets redact` if this folder is for reviews; for real Secrets, make \
                    `git status` work, or choose an `--output-dir` outside of the repository";
        Problem::new(Code::TrackedSecrets, error.to_string()).help(help)
    })?;
    // On macOS and Windows, a name in another case is the same file.
    let is_secret = |file: &Path| secrets.contains(Path::new(&fs::slashed(file).to_lowercase()));
    if let Some(file) = tracked.iter().find(|file| is_secret(file)) {
        let file = dir.path(file);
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
    for path in ignore_files(&secrets) {
        let text = read_text(dir, &path)?;
        if !text.ends_with(RULES) {
            dir.write(&path, (text + RULES).as_bytes(), FileMode::Public)?;
        }
    }
    Ok(())
}

/// Whether `file` is an existing, unredacted Secret, as shown by the rules that [`ignore_secrets`]
/// has written beside it.
pub(super) fn is_real_secret(dir: &Dir, file: &Path) -> Result<bool, fs::Error> {
    Ok(fs::is_key_file(file)
        && dir.exists(file)?
        && read_text(dir, &file.with_file_name(".gitignore"))?.ends_with(RULES))
}

fn secret_files(objects: &[Manifest]) -> BTreeSet<PathBuf> {
    let mut files = files(objects);
    files.retain(|_, object| object.is_secret());
    files.into_keys().collect()
}

fn ignore_files(secrets: &BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    secrets
        .iter()
        .map(|file| file.with_file_name(".gitignore"))
        .collect()
}
