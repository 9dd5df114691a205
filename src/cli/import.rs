//! `fabkube import`: the blocks, organizations and exports of other companies.

use super::progress::TerminalProgress;
use super::project_args::ProjectArgs;
use super::{given_file, print, report};
use fabkube_consortium::PartyFile;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, ValuesFile, advice, command};
use fabkube_pipeline::commands::{self, Imported};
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
    /// Accept the changes of trust in the file with this fingerprint, such as new CAs,
    /// administrators or addresses; repeatable
    #[arg(long, value_name = "FINGERPRINT")]
    trust: Vec<String>,
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let Imported {
            import,
            written_paths,
            configtx_entries,
            has_exposed_nodes,
            network_yaml_hint,
        } = project_args.run_and_report(|problems| {
            let files = self.read_files(project_args, problems)?;
            commands::import(
                &project_args.project(),
                &files,
                &self.trust,
                problems,
                &TerminalProgress::new(),
            )
        })?;
        import.messages.iter().for_each(report::line);
        import
            .fingerprint_lines
            .iter()
            .for_each(report::verbose_line);
        report::list_generated(&written_paths);

        let mut next_steps = Vec::new();
        if let Some(edit_instruction) = network_yaml_hint {
            if !has_exposed_nodes {
                next_steps.push(advice!(
                    "if companies outside your cluster need your endorsements, expose your peers \
                     in {} (`fabkube explain exposure`)",
                    ValuesFile
                ));
            }
            let channel_names: Vec<_> = import.unlisted_channels().map(String::as_str).collect();
            next_steps.push(advice!(
                "to follow `{}` with your peers, {edit_instruction} in network.yaml, and run {}",
                channel_names.join("` and `"),
                command::apply()
            ));
        }
        if !configtx_entries.is_empty() {
            next_steps.push(advice!(
                "if your profiles need these organizations, add the printed entries to \
                 configtx.yaml (`fabkube explain parties`)"
            ));
        }
        if import.has_redirected_hosts() {
            next_steps.push(advice!(
                "before a channel uses these nodes, run {}, so that their names resolve",
                command::apply()
            ));
        }

        print(configtx_entries)?;
        project_args.reporter.print_next_steps(&next_steps);
        Ok(())
    }

    /// Reads the files on the command line. Reports all that are missing, too large or folders.
    fn read_files(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Vec<PartyFile>, Stop> {
        let mut party_files = Vec::new();
        for argument in &self.files {
            let path = project_args.user_path(argument);
            if let Some(problem) = unimportable_path_problem(&path) {
                problems.push(problem);
                continue;
            }

            // Read one byte beyond the limit, so that oversized input is detected later.
            let stdin_limit = fabkube_consortium::MAX_FILE_SIZE as u64 + 1;
            let command_for_help = "`fabkube export`";
            match given_file::read(&path, stdin_limit, command_for_help, problems) {
                Ok(file) => party_files.push(PartyFile {
                    path: file.place.source_name().into(),
                    bytes: file.bytes,
                    domain: self.domain.clone(),
                }),
                // Report all missing files at once.
                Err(Stop::Reported) => {}
                Err(stop) => return Err(stop),
            }
        }

        problems.stop_on_errors()?;
        Ok(party_files)
    }
}

/// The problem to report if `path` is a folder or too large to import; otherwise `None`.
fn unimportable_path_problem(path: &Path) -> Option<Problem> {
    let metadata = path.metadata().ok()?;
    if !metadata.is_dir() {
        return (metadata.len() > fabkube_consortium::MAX_FILE_SIZE as u64)
            .then(|| fabkube_consortium::file_too_large_problem(path));
    }

    let help = "an MSP folder needs no import: copy it into your project, and write its path as \
                `MSPDir` of the organization in configtx.yaml (`fabkube explain parties`)";
    let problem = Problem::new(Code::InvalidImport, "this is a folder, and not a file");
    Some(problem.at(&Place::file(path)).help(help))
}
