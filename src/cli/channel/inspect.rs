//! `fabkube channel inspect`: blocks, transactions and updates as text.

use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use fabkube_channel::Inspection;
use fabkube_diagnostics::{Place, Problems, Stop};
use fabkube_fs::UserPath;
use fabkube_network::FabricVersion;
use fabkube_yaml::Spanned;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct Inspect {
    /// A file with a block, a transaction, an update or a configuration
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Print a readable summary instead of JSON
    #[arg(long)]
    summary: bool,
    /// The message type, such as `common.Block`, if fabkube cannot detect it
    #[arg(long = "type", value_name = "TYPE")]
    message: Option<String>,
}

impl Inspect {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let inspection = project_args.run_and_report(|problems| {
            let version = requested_version(project_args, problems)?;
            // Decoding for a Fabric version omits newer fields, but a summary needs all of them.
            let version = if self.summary { None } else { version };
            let file = UserPath::without_project(&self.file);
            let message_type = self.message.as_deref();
            Inspection::read(&file, message_type, version, problems)
        })?;

        if self.summary {
            print(inspection.summary())
        } else {
            print(inspection.json())
        }
    }
}

/// The Fabric release in `--fabric-version`; `None` without that option. The version in values.yaml
/// is not read, because the command needs no project.
fn requested_version(
    project_args: &ProjectArgs,
    problems: &mut Problems,
) -> Result<Option<FabricVersion>, Stop> {
    let Some(text) = &project_args.fabric_version else {
        return Ok(None);
    };
    let version_text = Spanned::new(
        text.clone(),
        Place::cli_option(&format!("--fabric-version {text}")),
    );
    fabkube_network::parse_fabric_version(&version_text, problems)
        .map(Some)
        .ok_or(Stop::Reported)
}
