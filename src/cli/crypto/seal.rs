//! `fabkube crypto seal` and `unseal`: private keys in git.

use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{report, terminal};
use fabkube_crypto::{Audience, Identities, Recipient, SealCounts, UnsealCounts};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, Stop, advice};
use fabkube_fs::SecretBytes;
use fabkube_pipeline::commands;
use std::path::PathBuf;

/// The environment variable that holds the content of an identity file, for `unseal` without `-i`.
const IDENTITY_VARIABLE: &str = "FABKUBE_IDENTITY";

#[derive(Debug, clap::Args)]
pub(crate) struct SealArgs {
    /// Who can decrypt all keys: an age or SSH public key, or a file of public keys; repeatable
    #[arg(long, value_name = "RECIPIENT", required = true, num_args = 1..)]
    to: Vec<String>,
    /// A recipient, such as CI, that can decrypt all keys except the CAs' keys; repeatable
    #[arg(long, value_name = "RECIPIENT", num_args = 1..)]
    deployer: Vec<String>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct UnsealArgs {
    /// Your age or SSH private key; repeatable (default: the content of `FABKUBE_IDENTITY`)
    #[arg(short, long, value_name = "FILE")]
    identity: Vec<PathBuf>,
}

impl SealArgs {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &project_args.project();
        let SealCounts {
            added_keys,
            resealed_keys,
            unchanged_keys,
            sealed_only_keys: absent_keys,
        } = project_args.run_and_report(|problems| {
            let audience = Audience {
                owners: &parse_recipients(project_args, "--to", &self.to)?,
                deployers: &parse_recipients(project_args, "--deployer", &self.deployer)?,
            };
            commands::seal(project, audience, problems, &TerminalProgress::new())
        })?;

        let crypto_dir = project.crypto_dir();
        let newly_sealed_keys = added_keys + resealed_keys;
        let deployers_clause = if self.deployer.is_empty() {
            "without a `--deployer`"
        } else {
            "also for deployers"
        };
        report::line(format!(
            "sealed {} in `{}`, {deployers_clause}; {unchanged_keys} were already sealed",
            count(newly_sealed_keys, "key"),
            project.crypto_dir().join("sealed").display()
        ));
        if resealed_keys > 0 {
            report::line(format!(
                "note: {} had other recipients; anybody whom this command omits is removed, but \
                 can still open older commits (`fabkube explain leak`)",
                count(resealed_keys, "key")
            ));
        }
        if absent_keys > 0 {
            report::line(format!(
                "note: left {} unchanged, with the same recipients, because this machine has no \
                 unsealed copy; after `--new-network`, these are the old network's keys, which do \
                 no harm; `fabkube explain teardown` says how to delete them",
                count(absent_keys, "sealed key")
            ));
        }

        if newly_sealed_keys > 0 {
            project_args.reporter.print_next_steps(&[advice!(
                "commit `{}`, `{}` and the genesis blocks",
                crypto_dir.display(),
                project.lock_file().display()
            )]);
        }
        Ok(())
    }
}

/// Parses the values of `--to` or `--deployer`: public keys, or files of public keys outside the
/// repository. Errors do not repeat a value, because it may be a private key.
fn parse_recipients(
    project_args: &ProjectArgs,
    option: &str,
    values: &[String],
) -> Result<Vec<Recipient>, Stop> {
    let mut recipients = Vec::new();
    for value in values {
        match value.parse() {
            Ok(recipient) => recipients.push(recipient),
            // A value that is not a public key may name a file of public keys.
            Err(parse_error) => {
                let path = project_args.user_path(value);
                let Ok(Some(bytes)) = fabkube_fs::named::read(&path) else {
                    return Err(invalid_recipient(option, parse_error));
                };
                // Treat the content as secret, in case the user has named a private key by mistake.
                let content = SecretBytes::new(bytes);
                recipients.extend(parse_recipients_file(option, &path, &content)?);
            }
        }
    }
    Ok(recipients)
}

fn parse_recipients_file(
    option: &str,
    path: &fabkube_fs::UserPath,
    content: &SecretBytes,
) -> Result<Vec<Recipient>, Stop> {
    if fabkube_fs::named::is_reached_through_repository(path)? {
        return Err(option_error(
            option,
            "a pull request could add recipients to a file in your repository",
            "give the public keys themselves, or a file outside of the repository",
        ));
    }

    let text = fabkube_fs::text::decode(path, content.expose()).map_err(Problem::from)?;
    Recipient::parse_all(&text).map_err(|reason| invalid_recipient(option, reason))
}

fn invalid_recipient(option: &str, reason: &str) -> Stop {
    let help = "`age-keygen -y FILE` prints the public key of an age identity; that of an SSH key \
                is in the file that ends with `.pub`";
    option_error(option, reason, help)
}

fn option_error(option: &str, message: &str, help: &str) -> Stop {
    Problem::new(Code::SealingFailed, message)
        .at(&Place::cli_option(option))
        .help(help)
        .into()
}

impl UnsealArgs {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &project_args.project();
        let UnsealCounts {
            restored_keys,
            existing_keys,
            skipped_keys,
        } = project_args.run_and_report(|problems| {
            commands::unseal(
                project,
                &self.load_identities(project_args)?,
                problems,
                &TerminalProgress::new(),
            )
        })?;

        report::line(format!(
            "restored {} in `{}`; {existing_keys} were already there",
            count(restored_keys, "key"),
            project.crypto_dir().display()
        ));
        if skipped_keys > 0 {
            report::line(format!(
                "note: skipped {} that you cannot open; to deploy, you do not need those of CAs",
                count(skipped_keys, "key")
            ));
        }
        Ok(())
    }

    fn load_identities(&self, project_args: &ProjectArgs) -> Result<Identities, Stop> {
        let mut sources = Vec::new();
        for key_file in &self.identity {
            let content = fabkube_fs::named::read(&project_args.user_path(key_file))?
                .map(|bytes| fabkube_fs::text::decode(key_file, SecretBytes::new(bytes).expose()))
                .transpose()
                .map_err(Problem::from)?
                .map(|text| SecretBytes::new(text.into_bytes()));
            sources.push((key_file.display().to_string(), content));
        }
        if sources.is_empty() {
            let content = std::env::var(IDENTITY_VARIABLE)
                .ok()
                .filter(|text| !text.is_empty())
                .map(|text| SecretBytes::new(text.into_bytes()));
            sources.push((IDENTITY_VARIABLE.to_owned(), content));
        }

        let mut identities = Identities::default();
        for (source_name, content) in sources {
            let ask_passphrase =
                || terminal::ask_secret(&format!("Passphrase for {source_name}: "));
            let result = match content {
                Some(content) => identities.add(content.expose(), ask_passphrase),
                None => Err("it was not found"),
            };
            if let Err(reason) = result {
                let message = format!("cannot use the identity `{source_name}`: {reason}");
                let help = format!(
                    "give a file of `age-keygen` or `ssh-keygen` with `-i FILE`, or put its \
                     content into the variable `{IDENTITY_VARIABLE}`"
                );
                return Err(Problem::new(Code::SealingFailed, message).help(help).into());
            }
        }
        Ok(identities)
    }
}
