//! `fabkube channel org`: the channel configuration of an organization.

use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use fabkube_pipeline::commands;

#[derive(Debug, clap::Args)]
pub(crate) struct OrgArgs {
    /// The organization, by name, Domain or MSP ID
    #[arg(value_name = "ORG")]
    name: String,
    /// Read the organization from this profile in configtx.yaml (default: from the section
    /// `Organizations`)
    #[arg(long, value_name = "PROFILE")]
    profile: Option<String>,
    /// Use the hosts exactly as in configtx.yaml, like configtxgen (default: the addresses of the
    /// deployed nodes)
    #[arg(long)]
    as_written: bool,
}

impl OrgArgs {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let selection = commands::OrgSelector {
            name: &self.name,
            profile: self.profile.as_deref(),
        };
        let mut project = project_args.project();
        project.address_form = super::address_form(self.as_written);
        let json = project_args.run_and_report(|problems| {
            commands::organization_json(&project, selection, problems)
        })?;
        print(&json)
    }
}
