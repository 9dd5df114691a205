//! The state databases of an export's peers. They are in comments, because `fabkube/v1` has no key
//! for them, and its readers refuse unknown keys.

use crate::organization::Organization;
use fabkube_project::lock::DatabaseEngine;
use std::collections::BTreeSet;

fn comment_prefix(msp_id: &str) -> String {
    format!("# State database of {msp_id}: ")
}

/// One line for each database of each organization.
pub(crate) fn comments(organizations: &[Organization]) -> String {
    let mut text = String::new();
    for organization in organizations {
        for engine in &organization.databases {
            text += &format!("{}{engine}\n", comment_prefix(&organization.msp_id));
        }
    }
    text
}

/// The databases that the text of an export names for an organization; empty if it names none.
pub(crate) fn read(text: &str, msp_id: &str) -> BTreeSet<DatabaseEngine> {
    let prefix = comment_prefix(msp_id);
    text.lines()
        .filter_map(|line| DatabaseEngine::from_name(line.strip_prefix(&prefix)?.trim_end()))
        .collect()
}
