//! `fabkube completions`.

use super::{Cli, print};
use clap::CommandFactory;
use clap_complete::Shell;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  \
                        fabkube completions bash > \
                        ~/.local/share/bash-completion/completions/fabkube")]
pub(super) struct Args {
    shell: Shell,
}

impl Args {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut Cli::command(), "fabkube", &mut script);
        print(&String::from_utf8(script)?)
    }
}
