//! `fabkube chaincode package`: package files.

use crate::cli::output::check_output_is_new;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::FileMode;
use fabkube_pipeline::commands::{self, PackageSelector};
use fabkube_project::Project;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct PackageArgs {
    /// The chaincode in network.yaml, by name (`assets`) or by name and version (`assets_1.0`)
    #[arg(value_name = "NAME")]
    chaincode: String,
    /// The organization, by name, Domain or MSP ID, if they have different packages
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Write to this new file
    #[arg(short, long, value_name = "FILE", value_parser = crate::cli::output::file_parser())]
    output: PathBuf,
}

impl PackageArgs {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let id = project_args
            .run_and_report(|problems| self.write_package(&project_args.project(), problems))?;
        report::list_generated(&[self.output.display().to_string()]);
        print(format!("{id}\n"))
    }

    /// Writes the package to the file of `-o`, and returns its package ID. Fails if the file
    /// exists, or if the selected organizations have different packages.
    fn write_package(&self, project: &Project, problems: &mut Problems) -> Result<String, Stop> {
        let output = project.user_path(&self.output);
        check_output_is_new(&output, "a package", problems)?;

        let selector = PackageSelector {
            chaincode: &self.chaincode,
            org: self.org.as_deref(),
        };
        let org_packages = commands::build_packages(project, selector, problems)?;
        let orgs_share_package = org_packages
            .windows(2)
            .all(|pair| pair[0].package == pair[1].package);
        if orgs_share_package && let Some(org_package) = org_packages.first() {
            let package = &org_package.package;
            // Skip the check for private keys, because a chaincode's sources may contain test keys.
            fabkube_fs::named::write_new(&output, &package.bytes, FileMode::PublicWithoutKeyCheck)?;
            return Ok(package.id.clone());
        }

        let msp_ids: Vec<&str> = org_packages.iter().map(|org| org.msp_id.as_str()).collect();
        let message = "the organizations have different packages, which cannot go into one file";
        let help = format!(
            "choose one of them with `--org`: `{}`",
            msp_ids.join("`, `")
        );
        problems.push(Problem::new(Code::FileExists, message).help(help));
        Err(Stop::Reported)
    }
}
