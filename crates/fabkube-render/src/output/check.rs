//! Compares a folder of manifests with what would be rendered now. Writes nothing.

use super::directory::{
    KUSTOMIZATION, manifests_by_path, read_text, read_text_masking_secrets, removable_manifests,
    render_kustomization,
};
use super::stream::yaml_document;
use crate::{Manifest, REDACTED_PREFIX, SecretsMode};
use fabkube_fs::conflict::MergeConflict;
use fabkube_fs::{Dir, key_detection};
use similar::TextDiff;
use std::path::Path;
use std::time::Duration;

/// How long to search for the shortest diff of a file, which takes quadratic time for thousands of
/// changed lines. After that, the diff is still right, but it can repeat unchanged lines.
const DIFF_TIMEOUT: Duration = Duration::from_millis(200);

/// How a folder differs from what would be rendered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Differences {
    /// The number of files that rendering would change, add or delete.
    pub file_count: usize,
    /// A unified diff. It contains the content of Secrets only if that is redacted.
    pub diff: String,
}

/// Compares a folder with `manifests`, including obsolete files and the kustomization. Fails if a
/// file cannot be read, or if a differing file has a merge conflict.
pub fn compare_whole_dir(
    manifests: &[Manifest],
    dir: &Dir,
    secrets_mode: SecretsMode,
) -> Result<Differences, fabkube_fs::Error> {
    let rendered_files = manifests_by_path(manifests);
    let mut differences = compare_manifests(manifests, dir, secrets_mode)?;
    for (path, old_text) in &removable_manifests(dir, &rendered_files, secrets_mode)? {
        let new_text = "";
        let visibility = DiffVisibility::for_old_text(secrets_mode, old_text);
        differences.add(&dir.display_path(path), old_text, new_text, visibility)?;
    }

    if let Some(new_text) = render_kustomization(manifests, dir, secrets_mode)? {
        let path = dir.display_path(KUSTOMIZATION.as_ref());
        let old_text = read_text(dir, KUSTOMIZATION.as_ref())?;
        if old_text != new_text {
            let visibility = DiffVisibility::for_old_text(secrets_mode, &old_text);
            differences.add(&path, &old_text, &new_text, visibility)?;
        }
    }
    Ok(differences)
}

/// Compares the files of these objects, and ignores the rest of the folder.
pub fn compare_manifests(
    objects: &[Manifest],
    dir: &Dir,
    secrets_mode: SecretsMode,
) -> Result<Differences, fabkube_fs::Error> {
    let mut differences = Differences::default();
    for (path, object) in &manifests_by_path(objects) {
        let old_text = read_text_masking_secrets(dir, path, secrets_mode)?;
        let new_text = yaml_document(object);
        if old_text != new_text {
            let visibility = DiffVisibility::new(secrets_mode, &old_text, Some(object));
            differences.add(&dir.display_path(path), &old_text, &new_text, visibility)?;
        }
    }
    Ok(differences)
}

/// Whether a diff may show the content of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DiffVisibility {
    Shown,
    Hidden,
}

impl DiffVisibility {
    /// The visibility for a file that no rendered object replaces.
    fn for_old_text(secrets: SecretsMode, old: &str) -> Self {
        Self::new(secrets, old, None)
    }

    /// Decides whether the diff of a file is shown. Secrets are hidden, unless both texts are
    /// redacted. The old text is checked separately: it may have been rendered with other options,
    /// or from other templates.
    fn new(secrets: SecretsMode, old: &str, new: Option<&Manifest>) -> Self {
        let was_secret = old.lines().any(|line| line == "kind: Secret");
        let is_secret = was_secret || new.is_some_and(Manifest::is_secret);
        let has_redaction_marks =
            old.contains(REDACTED_PREFIX) || old.contains("\n    fingerprint: ");
        let are_both_redacted =
            secrets == SecretsMode::Redact && (old.is_empty() || has_redaction_marks);
        if (is_secret && !are_both_redacted) || key_detection::contains_private_key(old.as_bytes())
        {
            Self::Hidden
        } else {
            Self::Shown
        }
    }
}

impl Differences {
    fn add(
        &mut self,
        path: &Path,
        old_text: &str,
        new_text: &str,
        visibility: DiffVisibility,
    ) -> Result<(), fabkube_fs::PathRefusal> {
        let has_merge_conflict = MergeConflict::find(old_text.as_bytes()).is_some();
        if has_merge_conflict {
            return Err(fabkube_fs::PathRefusal {
                path: path.to_owned(),
                reason: fabkube_fs::RefusalReason::ConflictInRenderedFile,
            });
        }

        self.file_count += 1;
        let name = path.display().to_string();
        let header_name = |text: &str| {
            if text.is_empty() {
                "/dev/null"
            } else {
                name.as_str()
            }
        };
        let old_name = header_name(old_text);
        let new_name = header_name(new_text);
        let file_diff = match visibility {
            DiffVisibility::Hidden => {
                format!("--- {old_name}\n+++ {new_name}\n# a Secret: its content is not shown\n")
            }
            DiffVisibility::Shown => TextDiff::configure()
                .timeout(DIFF_TIMEOUT)
                .diff_lines(old_text, new_text)
                .unified_diff()
                .context_radius(3)
                .header(old_name, new_name)
                .to_string(),
        };
        self.diff.push_str(&file_diff);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_file_with_a_key_is_hidden_whatever_its_kind() {
        let old = format!("kind: Note\nkey: AGE-SECRET-KEY-1{}\n", "Q".repeat(58));
        assert_eq!(
            DiffVisibility::new(SecretsMode::Redact, &old, None),
            DiffVisibility::Hidden
        );
    }
}
