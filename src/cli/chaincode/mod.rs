//! `fabkube chaincode`: calls, events, approvals, images and packages.

pub(super) mod build;
mod package;

use super::live;
use super::project_args::ProjectArgs;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Send a transaction, wait for its commit, and print the chaincode's answer
    ///
    /// The transaction is sent only once. Exits with 0 only if it is committed and valid.
    #[command(
        after_help = "Examples:\n  fabkube chaincode invoke assets Create car1 Ada\n  \
                      fabkube chaincode invoke assets SetPrice car1 --org Org2 --transient \
                      price=100"
    )]
    Invoke(live::Call),
    /// Print a chaincode's answer, without changing the ledger
    #[command(after_help = "Examples:\n  fabkube chaincode query assets Read car1")]
    Query(live::Call),
    /// Follow the events of a chaincode's valid transactions, as one JSON object per line
    #[command(after_help = "Examples:\n  fabkube chaincode events assets --from 0")]
    Events(live::Events),
    /// Show the approvals that wait for a commit, and how they differ from your files
    ///
    /// Prints each organization's last approval, with the lines for network.yaml that match it.
    /// Approves nothing. The first run reads all blocks.
    #[command(after_help = "Examples:\n  fabkube chaincode approvals\n  \
                            fabkube chaincode approvals --channel trade -o json")]
    Approvals(live::Approvals),
    /// Build the images of chaincodes from their `path`, and print their names
    ///
    /// Pushes them to `chaincode.registry`, unless it has them, or loads them into kind, k3d or
    /// minikube. Run this if you deploy with `render`; `apply` builds the images automatically.
    #[command(after_help = "Examples:\n  fabkube chaincode build")]
    Build(build::Args),
    /// Create the package of a chaincode for `peer lifecycle chaincode install`, and print its ID
    ///
    /// The same input always gives the same package. For Fabric 1.4, creates a package for `peer
    /// chaincode install`.
    #[command(after_help = "Examples:\n  \
                            fabkube chaincode package assets --org Org1 -o assets.tgz")]
    Package(package::PackageArgs),
}

impl Command {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        match self {
            Self::Invoke(args) => args.invoke(project_args),
            Self::Query(args) => args.query(project_args),
            Self::Events(args) => args.run(project_args),
            Self::Approvals(args) => args.run(project_args),
            Self::Build(args) => args.run(project_args),
            Self::Package(args) => args.run(project_args),
        }
    }
}
