//! `fabkube chaincode package`: package files.

use super::Choice;
use crate::cli::output::{check_is_file, check_not_there};
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_generate::channel::ArtifactFile;
use fabkube_generate::pipeline::{self, OrgPackage};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::{self, Mode};
use fabkube_model::project::Project;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub struct Package {
    #[command(flatten)]
    choice: Choice,
    /// Write to this new file (default: `<MSP ID>.<label>.tgz` in `channel-artifacts`)
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl Package {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let made = project.reported(|problems| self.files(&project.project(None), problems))?;
        report::made(Path::new(""), &made);
        if made.is_empty() {
            report::line("all packages exist already and are up to date");
        }
        Ok(())
    }

    /// Returns the new files.
    fn files(&self, project: &Project, problems: &mut Problems) -> Result<Vec<String>, Stop> {
        if let Some(file) = &self.output {
            check_is_file(file, "a package", problems)?;
            check_not_there(&[file], "artifacts", problems)?;
        }
        let packages = pipeline::packages(project, self.choice.wanted(), problems)?;
        let Some(file) = &self.output else {
            return stored(project, packages, problems);
        };
        match packages.as_slice() {
            [first, others @ ..] if others.iter().all(|other| other.package == first.package) => {
                fs::named::write_new(file, &first.package.bytes, Mode::Checked)?;
                Ok(vec![file.display().to_string()])
            }
            several => {
                let orgs: Vec<&str> = several.iter().map(|one| one.msp_id.as_str()).collect();
                let problem = Problem::new(
                    Code::FK0602,
                    "the organizations have different packages, which cannot go into one file",
                );
                problems.push(problem.help(format!(
                    "choose one of them with `--org`: `{}`",
                    orgs.join("`, `")
                )));
                Err(Stop::Reported)
            }
        }
    }
}

/// Adds packages to the artifacts folder. A different package is never overwritten, because orgs
/// may have approved it.
fn stored(
    project: &Project,
    packages: Vec<OrgPackage>,
    problems: &mut Problems,
) -> Result<Vec<String>, Stop> {
    let dir = fs::Dir::named(&project.artifacts_store())?;
    let mut missing = Vec::new();
    for one in packages {
        let path = dir.path(one.file().as_ref());
        match dir.read(one.file().as_ref())? {
            None => missing.push(ArtifactFile {
                file: one.file(),
                bytes: one.package.bytes,
            }),
            Some(bytes) if bytes == one.package.bytes => {}
            Some(_) => {
                let message = format!(
                    "`{}` differs from the package of the current files",
                    path.display()
                );
                let help = "change the chaincode's `version` in network.yaml; if no organization \
                            has approved the old package, you can move the file away instead";
                problems.push(Problem::new(Code::FK0602, message).help(help));
            }
        }
    }
    problems.stop_on_errors()?;
    pipeline::store_artifacts(project, &missing, Mode::Checked)
}
