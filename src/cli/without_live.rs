//! Stands in for the commands of `live/` in a build that has only the generator.

use super::project_args::ProjectArgs;
use std::ffi::OsString;

pub(super) use self::{
    Missing as Apply, Missing as Plan, Missing as Destroy, Missing as Repair, Missing as Ledger,
    Missing as Status, Missing as History, Missing as Ui, Missing as Bench, Missing as Logs,
    Missing as Connect, Missing as Agent, Missing as Call, Missing as Events, Missing as Fetch,
    Missing as Approvals, Missing as Diff,
};

#[derive(Debug, clap::Args)]
pub(super) struct Missing {
    #[arg(hide = true, trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

impl Missing {
    #[expect(
        clippy::unused_self,
        reason = "it has the signature of the real commands"
    )]
    pub(super) fn run(&self, _: &ProjectArgs) -> anyhow::Result<()> {
        anyhow::bail!(
            "this fabkube was built without the commands for a running network\n  \
             help: to get them, run `cargo install --locked --path .` in a clone of fabkube"
        )
    }

    pub(super) fn invoke(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.run(project_args)
    }

    pub(super) fn query(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        self.run(project_args)
    }
}

#[derive(Debug, clap::Subcommand)]
pub(super) enum Backup {
    #[command(hide = true, aliases = ["list", "verify", "restore", "delete"])]
    Create(Missing),
}

impl Backup {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let Self::Create(missing) = self;
        missing.run(project_args)
    }
}
