//! `fabkube import`: the blocks, organizations and exports of other companies.

use super::progress::Bar;
use super::project_args::ProjectArgs;
use super::{given_file, print, report};
use fabkube_generate::commands::{self, Imported};
use fabkube_generate::party::{self, PartyFile};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::{advice, command};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Config blocks, the JSON of `configtxgen -printOrg`, or files from `fabkube export` (`-`:
    /// stdin)
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// The domain of the organization in a JSON file, such as `acme.example.com`
    #[arg(long)]
    domain: Option<String>,
    /// Accept new CAs, administrators, NodeOUs or addresses of a known organization or channel, or
    /// a genesis block that differs from your files; repeatable
    #[arg(long, value_name = "FINGERPRINT")]
    trust: Vec<String>,
}

impl Args {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let Imported {
            import,
            generated,
            entries,
            is_exposed,
            edit_to_follow,
        } = project.reported(|problems| {
            let files = self.read_files(project, problems)?;
            commands::import(
                &project.project(None),
                &files,
                &self.trust,
                problems,
                &Bar::new(),
            )
        })?;
        import.messages.iter().for_each(report::line);
        report::generated(Path::new(""), &generated);
        let mut next = Vec::new();
        if !is_exposed && edit_to_follow.is_some() {
            next.push(advice!(
                "if companies outside your cluster need your endorsements, expose your peers in \
                 values.yaml (`fabkube explain exposure`)"
            ));
        }
        if let Some(edit) = edit_to_follow {
            let names: Vec<_> = import.unlisted_channels().map(String::as_str).collect();
            next.push(advice!(
                "to follow `{}` with your peers, {edit} in network.yaml, and run {}",
                names.join("` and `"),
                command::apply()
            ));
        }
        if !entries.is_empty() {
            next.push(advice!(
                "if your profiles need these organizations, add the printed entries to \
                 configtx.yaml (`fabkube explain parties`)"
            ));
        }
        print(entries)?;
        if import.has_redirections() {
            next.push(advice!(
                "before a channel uses these nodes, run {}, so that their names resolve",
                command::apply()
            ));
        }
        project.reporter.next(&next);
        Ok(())
    }

    /// Reads the files on the command line. Reports all that are missing, too large or folders.
    fn read_files(
        &self,
        project: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Vec<PartyFile>, Stop> {
        let mut given = Vec::new();
        for file in &self.files {
            let path = project.named(file);
            if let Some(problem) = folder_or_too_large(&path) {
                problems.push(problem);
                continue;
            }
            // Reading one byte more than the limit shows that stdin is too large.
            let limit = party::LARGEST_FILE as u64 + 1;
            match given_file::read(&path, limit, "`fabkube export`", problems) {
                Ok(file) => given.push(PartyFile {
                    file: file.place.name().into(),
                    bytes: file.bytes,
                    domain: self.domain.clone(),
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

/// The problem to report if `path` is a folder or too large to import; otherwise `None`.
fn folder_or_too_large(path: &Path) -> Option<Problem> {
    let found = path.metadata().ok()?;
    if !found.is_dir() {
        return (found.len() > party::LARGEST_FILE as u64).then(|| party::too_large(path));
    }
    let help = "an MSP folder needs no import: copy it into your project, and write its path as \
                `MSPDir` of the organization in configtx.yaml (`fabkube explain parties`)";
    let problem = Problem::new(Code::InvalidImport, "this is a folder, and not a file");
    Some(problem.at(&Place::file(path)).help(help))
}
