//! `fabkube version`: the name of this program in a `.fabkube-version`.

use super::{print, report};
use fabkube_project::version::ProgramVersion;

pub(super) const PROGRAM: ProgramVersion = ProgramVersion {
    tag: concat!("v", env!("CARGO_PKG_VERSION")),
    is_release: matches!(env!("FABKUBE_IS_RELEASE").as_bytes(), b"true"),
    commit: option_env!("FABKUBE_COMMIT"),
};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Print the commit even if this program is a release
    #[arg(long)]
    commit: bool,
}

impl Args {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let known_name = if self.commit {
            PROGRAM.commit
        } else {
            PROGRAM.name()
        };
        if known_name.is_none() {
            report::print_error_or_warning(
                "warning: this fabkube does not know its commit, so it prints its tag\n  \
                 help: run `cargo install --locked --path .` in a git clone of fabkube",
            );
        }
        let name = known_name.unwrap_or(PROGRAM.tag);
        print(format!("{name}\n"))
    }
}
