//! The warnings that a change brings.

use super::{Change, Files};
use fabkube_diagnostics::{Code, Problem, Stop};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The warnings that come with time, or with a stage of a CA's replacement. The change that has
/// them may be the one that ends them.
pub(super) const NEVER_BLOCKING: [Code; 5] = [
    Code::CaBeingReplaced,
    Code::CaExpiresSoon,
    Code::ExpiresSoon,
    Code::NotValidToday,
    Code::OldCaInChannels,
];

/// The warnings about the private keys and the git index of this clone. BASE has neither.
const ABOUT_CLONE: [Code; 6] = [
    Code::KeysInReplaced,
    Code::KeysNotIgnored,
    Code::MissingInClone,
    Code::TrackedSourcesLeftOut,
    Code::UnreadableRepository,
    Code::UnsealedKeys,
];

/// The folder that has all files of BASE.
pub(super) fn root_of(base: &Files) -> Result<PathBuf, Stop> {
    let dir = base.project.open_dir()?;
    Ok(dir.work_tree().unwrap_or(dir.real_path()).to_owned())
}

impl Change {
    /// The warnings of the user's files for which BASE has none with the same code and subject.
    pub(super) fn new_warnings(&self, base_root: Option<&Path>) -> Vec<Problem> {
        let mut old_warnings: Vec<_> = self.base.iter().flat_map(|base| &base.warnings).collect();
        let is_same_name = |old: &str, new: &str| {
            let old_path = Path::new(old);
            old == new
                || (base_root.is_some_and(|root| old_path.starts_with(root))
                    && old_path.file_name() == Path::new(new).file_name())
        };

        let mut new_warnings = Vec::new();
        for warning in &self.head.warnings {
            let names = subject_of(warning);
            // A warning that names fewer things than before is not new.
            let has_subject = |old: &&Problem| {
                let old_names = subject_of(old);
                old.code == warning.code
                    && names
                        .iter()
                        .all(|new| old_names.iter().any(|old| is_same_name(old, new)))
            };
            let has_message = |old: &&Problem| old.message == warning.message;
            let position = old_warnings.iter().position(has_message);
            match position.or_else(|| old_warnings.iter().position(has_subject)) {
                // Each old warning stands for one, so that the same mistake in another place shows.
                Some(position) => {
                    old_warnings.remove(position);
                }
                None if ABOUT_CLONE.contains(&warning.code) => {}
                None => new_warnings.push(warning.clone()),
            }
        }
        new_warnings
    }
}

/// What a warning is about: the names in its backticks, or else its words. Counts and dates are not
/// part of it.
fn subject_of(warning: &Problem) -> BTreeSet<&str> {
    let message = &warning.message;
    if message.contains('`') {
        return message.split('`').skip(1).step_by(2).collect();
    }
    message
        .split([' ', ','])
        .filter(|word| word.starts_with(char::is_alphabetic))
        .collect()
}
