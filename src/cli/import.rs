//! `fabkube import`: the exported data of other companies.

use super::progress::Bar;
use super::project_args::ProjectArgs;
use super::{given_file, print, report};
use fabkube_generate::party::PartyFile;
use fabkube_generate::pipeline::{self, Imported};
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::{advice, command};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Files from `fabkube export` (`-`: stdin)
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Accept new CAs, administrators or addresses of a known organization, or a genesis block
    /// that differs from your files; repeatable
    #[arg(long, value_name = "FINGERPRINT")]
    trust: Vec<String>,
}

impl Args {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let Imported { import, generated } = project.reported(|problems| {
            let files = self.given(project, problems)?;
            pipeline::import(
                &project.project(None),
                &files,
                &self.trust,
                problems,
                &Bar::new(),
            )
        })?;
        import.messages.iter().for_each(report::line);
        report::made(Path::new(""), &generated);
        print(import.for_configtx())?;
        let mut next = vec![advice!(
            "add the printed entries to configtx.yaml, unless it has them already (`fabkube \
             explain parties`)"
        )];
        if import.has_redirections() {
            next.push(advice!(
                "before a channel uses these nodes, run {}, so that their names resolve",
                command::apply()
            ));
        }
        project.reporter.next(&next);
        Ok(())
    }

    fn given(
        &self,
        project: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Vec<PartyFile>, Stop> {
        let mut given = Vec::new();
        for file in &self.files {
            match given_file::read(&project.named(file), "`fabkube export`", problems) {
                Ok(file) => given.push(PartyFile {
                    file: file.place.name().into(),
                    bytes: file.bytes,
                }),
                // Report all missing files at once.
                Err(Stop::Reported) => {}
                Err(stop) => return Err(stop),
            }
        }
        problems.stop_on_errors()?;
        Ok(given)
    }
}
