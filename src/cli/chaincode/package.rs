//! `fabkube chaincode package`: package files.

use crate::cli::output::check_output;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use fabkube_generate::commands::{self, WantedPackages};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::{self, FileMode};
use fabkube_model::project::Project;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct PackageArgs {
    /// The chaincode in network.yaml, by name (`assets`) or by name and version (`assets_1.0`)
    #[arg(value_name = "NAME")]
    chaincode: String,
    /// The organization, by name, Domain or MSP ID, if they have different packages
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Write to this new file
    #[arg(short, long, value_name = "FILE")]
    output: PathBuf,
}

impl PackageArgs {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let id = project.reported(|problems| self.write(&project.project(None), problems))?;
        report::generated(Path::new(""), &[self.output.display().to_string()]);
        print(format!("{id}\n"))
    }

    /// Writes the package to the file of `-o`, and returns its package ID. Fails if the file
    /// exists, or if the selected organizations have different packages.
    fn write(&self, project: &Project, problems: &mut Problems) -> Result<String, Stop> {
        let output = project.named(&self.output);
        check_output(&output, "a package", problems)?;
        let wanted = WantedPackages {
            chaincode: &self.chaincode,
            org: self.org.as_deref(),
        };
        let packages = commands::packages(project, wanted, problems)?;
        match packages.as_slice() {
            [first, others @ ..] if others.iter().all(|other| other.package == first.package) => {
                fs::named::write_new(&output, &first.package.bytes, FileMode::Checked)?;
                Ok(first.package.id.clone())
            }
            several => {
                let orgs: Vec<&str> = several.iter().map(|one| one.msp_id.as_str()).collect();
                let problem = Problem::new(
                    Code::FileExists,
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
