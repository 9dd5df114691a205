//! `fabkube crypto`: keys and certificates.

mod list;
mod renew;
mod restore;
mod revoke;
pub(super) mod seal;
mod unseal;
mod verify;

pub(super) use restore::report_if_network_replaced;

use super::progress::TerminalProgress;
use super::project_args::ProjectArgs;
use super::report;
use clap::Subcommand;
use fabkube_diagnostics::words::count;
use fabkube_pipeline::{BuildMode, BuildOptions, commands};
use fabkube_project::lock::LockPolicy;

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Generate the missing keys and certificates of crypto-config.yaml
    ///
    /// Existing files are never changed. `fabkube apply` and `render` do the same when they need
    /// keys.
    #[command(after_help = "Examples:\n  fabkube crypto generate")]
    Generate(GenerateArgs),
    /// List all certificates of the network and when they expire
    #[command(after_help = "Examples:\n  fabkube crypto list\n  fabkube crypto list --due")]
    List(list::Args),
    /// Check all certificates and keys of the network
    ///
    /// After a switch of git branches, it puts back the private keys that belong to the certificates.
    #[command(
        after_help = "Examples:\n  fabkube crypto verify\n  fabkube crypto verify --without-keys"
    )]
    Verify(verify::Args),
    /// Renew certificates, with their existing keys or with new ones
    ///
    /// The old certificates are kept in folders named `renewed-<date>`.
    #[command(after_help = "Examples:\n  \
                            fabkube crypto renew --due\n  \
                            fabkube crypto renew --ca ca.org1.example.com\n  \
                            fabkube crypto renew --new-key --node org1-peer0\n  \
                            fabkube crypto renew --new-key --ca tlsca.org1.example.com")]
    Renew(renew::Args),
    /// Revoke all certificates of a user, or of a node that you have removed
    ///
    /// `fabkube apply` then takes the revocation to all channels and nodes.
    #[command(after_help = "Examples:\n  fabkube crypto revoke User1@org1.example.com")]
    Revoke(revoke::Args),
    /// Encrypt all private keys with age, so that you can commit them
    ///
    /// Writes them to `crypto-config/sealed`, and remembers the recipients. `--to` names all of
    /// them. Without options, it seals the keys that lack a sealed copy.
    #[command(after_help = "Examples:\n  \
                            fabkube crypto seal --to ~/.ssh/id_ed25519.pub\n  \
                            fabkube crypto seal --add colleague.pub\n  \
                            fabkube crypto seal --remove carol")]
    Seal(seal::Args),
    /// Restore missing private keys from their sealed copies
    #[command(after_help = "Examples:\n  fabkube crypto unseal -i ~/.ssh/id_ed25519")]
    Unseal(unseal::Args),
    /// Go back to the keys, blocks and lock file that `--new-network` has replaced
    #[command(after_help = "Examples:\n  fabkube crypto restore replaced-2026-11-20")]
    Restore(restore::Args),
}

#[derive(Debug, clap::Args)]
pub(super) struct GenerateArgs {
    /// Like `render --new-network`, but set aside all genesis blocks, even those of channels that
    /// you share with other companies, and generate none
    #[arg(long)]
    new_network: bool,
}

impl Command {
    pub(super) fn is_about_one_network(&self) -> bool {
        match self {
            Self::Seal(args) => args.is_about_one_network(),
            _ => true,
        }
    }

    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        match self {
            Self::Generate(args) => args.run(project_args),
            Self::List(args) => args.run(project_args),
            Self::Verify(args) => args.run(project_args),
            Self::Renew(args) => args.run(project_args),
            Self::Revoke(args) => args.run(project_args),
            Self::Seal(args) => args.run(project_args),
            Self::Unseal(args) => args.run(project_args),
            Self::Restore(args) => args.run(project_args),
        }
    }
}

impl GenerateArgs {
    fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = project_args.project();
        let progress = TerminalProgress::new();
        let mut options = BuildOptions::generating(&project, &progress);
        if self.new_network {
            options.mode = BuildMode::Generate(LockPolicy::Replace);
        }

        let (orgs, saved) = project_args.run_and_report(|problems| {
            let (orgs, saved) = commands::generate_keys(options, problems)?;
            report_if_network_replaced(&project, &saved, project_args);
            problems.stop_on_errors()?;
            Ok((orgs, saved))
        })?;
        let crypto_dir = project.crypto_dir();
        report::list_generated_in(&crypto_dir, &saved.additions.keys);

        if saved.additions.sealed_keys > 0 {
            report::line(format!(
                "sealed {}",
                count(saved.additions.sealed_keys, "key")
            ));
        }

        let member_count: usize = orgs
            .iter()
            .map(|org| org.all_nodes().len() + org.users.len())
            .sum();
        // Each organization has a signing CA and a TLS CA.
        let ca_count = 2 * orgs.len();
        let generated_count = saved.additions.keys.len();
        let kept_count = (member_count + ca_count).saturating_sub(generated_count);
        report::line(format!(
            "`{}` is complete for {}, {member_count} nodes and users: generated \
             {generated_count}, kept {kept_count} (including CAs)",
            crypto_dir.display(),
            count(orgs.len(), "org"),
        ));
        Ok(())
    }
}
