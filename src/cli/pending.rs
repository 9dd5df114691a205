//! Tells users of kubectl which changes it cannot apply.

use super::{deploy, report};
use crate::diag::first;
use crate::pipeline::Pending;

/// Prints a note, if there are such changes. `again` has the options that select the project.
pub fn say(pending: &Pending, again: &str) {
    let parts = pending
        .iter()
        .map(|(verb, names)| format!("{verb} {}", first(4, names.iter())));
    if !pending.is_empty() {
        report::line(format!(
            "note: kubectl cannot {}; if the network is running, use {}",
            Vec::from_iter(parts).join(", or "),
            deploy::command(again)
        ));
    }
}
