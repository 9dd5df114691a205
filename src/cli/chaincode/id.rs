//! `fabkube chaincode id`: package IDs.

use super::Choice;
use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use fabkube_generate::pipeline;
use std::collections::BTreeSet;

#[derive(Debug, clap::Args)]
pub struct Id {
    #[command(flatten)]
    choice: Choice,
}

impl Id {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let packages = project.reported(|problems| {
            pipeline::packages(&project.project(None), self.choice.wanted(), problems)
        })?;
        let ids: BTreeSet<String> = packages.iter().map(|one| one.package.id.clone()).collect();
        let lines: Vec<String> = match ids.len() {
            1 => ids.into_iter().collect(),
            _ => packages
                .iter()
                .map(|one| format!("{}  {}", one.org, one.package.id))
                .collect(),
        };
        print(&(lines.join("\n") + "\n"))
    }
}
