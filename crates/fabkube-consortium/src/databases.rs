//! The state databases of an export's peers. They are in comments, because `fabkube/v1` has no key
//! for them, and its readers refuse unknown keys.

use crate::organization::Organization;
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::Role;
use fabkube_project::lock::DatabaseEngine;
use fabkube_yaml::Spanned;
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
    text.split(['\r', '\n'])
        .filter_map(|line| DatabaseEngine::from_name(line.trim().strip_prefix(&prefix)?))
        .collect()
}

/// The warning for an organization of an export that has peers, but names no database for them.
pub(crate) fn unnamed_warning(organization: &Spanned<Organization>) -> Option<Problem> {
    let is_from_export = organization.configtxgen_org.is_none();
    let has_peers = organization.nodes_with(Role::Peer).next().is_some();
    if !is_from_export || !has_peers || !organization.databases.is_empty() {
        return None;
    }

    let msp_id = &organization.msp_id;
    let message = format!(
        "this export does not name the state database of `{msp_id}`, so fabkube cannot check that \
         your peers have the same one"
    );
    let prefix = comment_prefix(msp_id);
    let help = format!(
        "ask the sender for the database, add the line `{prefix}CouchDB` or `{prefix}LevelDB` at the \
         top of the file, and import it again"
    );
    let problem = Problem::new(Code::ExportWithoutDatabase, message);
    Some(problem.at(&organization.place).help(help))
}
