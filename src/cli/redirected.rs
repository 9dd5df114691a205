//! Keeps the Secrets that stdout leads into a file from git and from other users.

use super::terminal;
use fabkube_diagnostics::{Code, Problem, Stop};
use fabkube_fs::key_detection::contains_private_key;
use fabkube_fs::{Dir, RedirectedFile};
use fabkube_project::Project;
use fabkube_render::{Manifest, SecretsMode};

/// Prepares stdout for `manifests`, if it is a file. A file with real Secrets becomes private, and
/// git ignores it. Returns a note for a file with private keys where that is not certain. Fails if
/// git would commit the Secrets.
pub(super) fn protect_stdout(
    project: &Project,
    manifests: &[Manifest],
    secrets_mode: SecretsMode,
) -> Result<Option<Problem>, Stop> {
    if !terminal::is_stdout_a_file() {
        return Ok(None);
    }
    let secrets = || manifests.iter().filter(|manifest| manifest.is_secret());
    let has_real_secrets = matches!(secrets_mode, SecretsMode::Include | SecretsMode::Only)
        && secrets().next().is_some();

    if let Some(file) = RedirectedFile::stdout() {
        if !has_real_secrets {
            // The file can be committed again. If this fails, `git add` says why it is ignored.
            let _ = file.stop_excluding_if_empty();
            return Ok(None);
        }
        if protect(&file, &project.open_dir()?)? {
            return Ok(None);
        }
    }

    let has_keys = secrets().any(|secret| contains_private_key(secret.text().as_bytes()));
    Ok(has_keys.then(|| {
        Problem::new(
            Code::KeysInOutputFile,
            "the output file contains private keys",
        )
        .help("keep it out of git; for a file that you can commit, use `--secrets redact`")
    }))
}

/// Returns whether the file is now private and ignored. Fails if its repository would commit it.
fn protect(file: &RedirectedFile, project_dir: &Dir) -> Result<bool, Stop> {
    let refusal = |reason: &str| {
        let message = format!(
            "{reason} `{}`, so git would commit the real Secrets",
            file.path().display()
        );
        let help = "for a file that you commit, use `--secrets redact`; for real \
                    Secrets, redirect the output to another file; your shell has emptied this \
                    one, which `git restore` undoes";
        Stop::from(Problem::new(Code::TrackedSecrets, message).help(help))
    };
    if file.is_tracked() {
        return Err(refusal("the repository tracks"));
    }

    if file.is_in_repository() {
        let has_rule = file.exclude_from_git().is_ok();
        if !file.is_ignored().unwrap_or(has_rule) {
            return Err(refusal(if has_rule {
                "a rule with `!` in a .gitignore includes"
            } else {
                "`.git/info/exclude` cannot get a rule for"
            }));
        }
    }

    let is_ignored_later = file.ignore_after_git_init(project_dir).unwrap_or(false);
    Ok(file.restrict_to_owner().is_ok() && (file.is_in_repository() || is_ignored_later))
}
