//! The command that deploys a network and its changes, as every hint names it.

/// `again` has the options that select the project.
pub(super) fn command(again: &str) -> String {
    format!("`fabkube apply{again}`")
}
