//! `fabkube version`: the name of this program in a `.fabkube-version`.

use super::{print, report};
use fabkube_project::version::ProgramVersion;

pub(super) const PROGRAM: ProgramVersion = ProgramVersion {
    tag: concat!("v", env!("CARGO_PKG_VERSION")),
    commit: option_env!("FABKUBE_COMMIT"),
};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Print the commit that this program was built from instead, if it knows that
    #[arg(long)]
    commit: bool,
}

impl Args {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let name = match PROGRAM.commit {
            Some(commit) if self.commit => commit,
            None if self.commit => {
                report::print_error_or_warning(
                    "warning: this fabkube does not know its commit, so it prints its tag\n  \
                     help: run `cargo install --locked --path .` in a git clone of fabkube",
                );
                PROGRAM.tag
            }
            _ => PROGRAM.tag,
        };
        print(format!("{name}\n"))
    }
}
