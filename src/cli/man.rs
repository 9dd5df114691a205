//! `fabkube man`.

use super::{Cli, report};
use clap::CommandFactory;
use fabkube_model::fs;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  fabkube man ~/.local/share/man/man1 && man fabkube-render")]
pub struct Args {
    /// The folder to write to; existing pages are replaced
    dir: PathBuf,
}

impl Args {
    pub fn run(&self) -> anyhow::Result<()> {
        let dir = fs::Dir::named(&self.dir)?;
        dir.create()?;
        clap_mangen::generate_to(Cli::command(), &self.dir)?;
        report::line(format!("wrote man pages to `{}`", self.dir.display()));
        Ok(())
    }
}
