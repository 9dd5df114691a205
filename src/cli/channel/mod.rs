//! `fabkube channel`: running channels, and the functions of configtxgen and configtxlator.

mod anchors;
mod choice;
mod genesis;
mod inspect;
mod org;
mod sign;
mod tx;
mod update;

use super::live;
use super::project_args::ProjectArgs;
use clap::Subcommand;
use fabkube_channel::AddressForm;
use fabkube_diagnostics::Stop;
use fabkube_fs::{FileMode, UserPath};

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Fetch the configuration or another block of a running channel
    #[command(after_help = "Examples:\n  \
                      fabkube channel fetch config -o fetched.block\n  \
                      fabkube channel fetch 5")]
    Fetch(live::Fetch),
    /// Generate missing genesis blocks of channels
    #[command(after_help = "Examples:\n  \
                            fabkube channel genesis\n  \
                            fabkube channel genesis --channel mychannel --replace")]
    Genesis(genesis::Genesis),
    /// Generate the transactions that create channels, for networks with a system channel
    #[command(after_help = "Examples:\n  fabkube channel tx")]
    Tx(tx::Tx),
    /// Generate an organization's anchor peer update, for networks with a system channel
    #[command(after_help = "Examples:\n  fabkube channel anchors --channel mychannel --org Org1")]
    Anchors(anchors::Anchors),
    /// Print a block, a transaction or an update as JSON, like configtxlator
    #[command(after_help = "Examples:\n  \
                            fabkube channel inspect channel-artifacts/mychannel.block\n  \
                            fabkube channel inspect channel-artifacts/mychannel.block --summary")]
    Inspect(inspect::Inspect),
    /// Print the channel configuration of an organization, like `configtxgen -printOrg`
    #[command(after_help = "Examples:\n  fabkube channel org Org1 > org1.json")]
    Org(org::OrgArgs),
    /// Generate the config update that changes a running channel to match your files
    ///
    /// Prints the differences between the channel and your files. To write the update to a file,
    /// add `-o`.
    #[command(after_help = "Examples:\n  \
                      fabkube channel update --from current.block\n  \
                      fabkube channel update --from current.block -o update.pb")]
    Update(update::Update),
    /// Sign a config update as an administrator
    ///
    /// Signs with the keys of all administrators in the project, or only with the identity in
    /// `--msp-dir`. It needs no cluster. With one, use `fabkube apply --proposal`, which first
    /// shows what the update does to the running channel.
    #[command(after_help = "Examples:\n  \
                            fabkube channel sign update.pb\n  \
                            fabkube channel sign update.pb --msp-dir msp --msp-id Org1MSP")]
    Sign(sign::Sign),
}

impl Command {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        match self {
            Self::Fetch(args) => args.run(project_args),
            Self::Genesis(args) => args.run(project_args),
            Self::Tx(args) => args.run(project_args),
            Self::Anchors(args) => args.run(project_args),
            Self::Inspect(args) => args.run(project_args),
            Self::Org(args) => args.run(project_args),
            Self::Update(args) => args.run(project_args),
            Self::Sign(args) => args.run(project_args),
        }
    }
}

/// The form of the nodes' addresses in generated files, for the value of `--as-written`.
fn address_form(as_written: bool) -> AddressForm {
    if as_written {
        AddressForm::AsWritten
    } else {
        AddressForm::Deployed
    }
}

/// Writes a file, and returns a list with its path for the report. Fails if the file exists.
fn write_new_file(file: &UserPath, bytes: &[u8]) -> Result<Vec<String>, Stop> {
    fabkube_fs::named::write_new(file, bytes, FileMode::Public)?;
    Ok(vec![file.display().to_string()])
}
