//! `fabkube crypto seal` and `unseal`: private keys in git.

use crate::cli::progress::Bar;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{report, terminal};
use fabkube_generate::commands;
use fabkube_generate::crypto::{Audience, Identities, Recipient, Sealed, Unsealed};
use fabkube_model::advice;
use fabkube_model::diag::{Code, Place, Problem, Stop};
use fabkube_model::fs::{self, SecretBytes};
use fabkube_model::words::count;
use std::path::PathBuf;

/// The environment variable that holds the content of an identity file, for `unseal` without `-i`.
const VARIABLE: &str = "FABKUBE_IDENTITY";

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
    pub(crate) fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &args.project(None);
        let Sealed {
            added,
            changed,
            unchanged,
            absent,
        } = args.reported(|problems| {
            let audience = Audience {
                owners: &recipients(args, "--to", &self.to)?,
                deployers: &recipients(args, "--deployer", &self.deployer)?,
            };
            commands::seal(project, audience, problems, &Bar::new())
        })?;

        let dir = project.crypto_store();
        let deployers = if self.deployer.is_empty() {
            "without a `--deployer`"
        } else {
            "also for deployers"
        };
        report::line(format!(
            "sealed {} in `{}`, {deployers}; {unchanged} were already sealed",
            count(added + changed, "key"),
            dir.join("sealed").display()
        ));
        if changed > 0 {
            report::line(format!(
                "note: {} had other recipients; anybody whom this command omits is removed, but \
                 can still open older commits (`fabkube explain leak`)",
                count(changed, "key")
            ));
        }
        if absent > 0 {
            report::line(format!(
                "note: left {} unchanged, with the same recipients, because this machine has no \
                 unsealed copy; after `--new-network`, these are the old network's keys, which do \
                 no harm; `fabkube explain teardown` says how to delete them",
                count(absent, "sealed key")
            ));
        }
        if added + changed > 0 {
            args.reporter.next(&[advice!(
                "commit `{}`, `{}` and the genesis blocks",
                dir.display(),
                project.lock_file().display()
            )]);
        }
        Ok(())
    }
}

/// Parses the values of `--to` or `--deployer`: public keys, or files of public keys outside the
/// repository. Errors do not repeat a value, because it may be a private key.
fn recipients(args: &ProjectArgs, option: &str, values: &[String]) -> Result<Vec<Recipient>, Stop> {
    let refusal = |message: &str, help: &str| {
        let problem = Problem::new(Code::SealingFailed, message).at(&Place::option(option));
        Stop::from(problem.help(help))
    };
    let invalid = |reason| {
        let help = "`age-keygen -y FILE` prints the public key of an age identity; that of an SSH \
                    key is in the file that ends with `.pub`";
        refusal(reason, help)
    };

    let mut all = Vec::new();
    for value in values {
        let reason = match value.parse() {
            Ok(recipient) => {
                all.push(recipient);
                continue;
            }
            Err(reason) => reason,
        };
        let path = &args.named(value);
        let file = fs::named::read(path).ok().flatten();
        let file = SecretBytes::new(file.ok_or_else(|| invalid(reason))?);
        if fs::named::is_shared(path)? {
            return Err(refusal(
                "a pull request could add recipients to a file in your repository",
                "give the public keys themselves, or a file outside of the repository",
            ));
        }
        let text = str::from_utf8(file.expose()).unwrap_or_default();
        all.extend(Recipient::parse_all(text).map_err(invalid)?);
    }
    Ok(all)
}

impl UnsealArgs {
    pub(crate) fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &args.project(None);
        let Unsealed {
            restored,
            present,
            for_others: closed,
        } = args.reported(|problems| {
            commands::unseal(project, &self.identities(args)?, problems, &Bar::new())
        })?;
        report::line(format!(
            "restored {} in `{}`; {present} were already there",
            count(restored, "key"),
            project.crypto_store().display()
        ));
        if closed > 0 {
            report::line(format!(
                "note: skipped {} that you cannot open; to deploy, you do not need those of CAs",
                count(closed, "key")
            ));
        }
        Ok(())
    }

    fn identities(&self, args: &ProjectArgs) -> Result<Identities, Stop> {
        let mut files = Vec::new();
        for path in &self.identity {
            let file = fs::named::read(&args.named(path))?.map(SecretBytes::new);
            files.push((path.display().to_string(), file));
        }
        if files.is_empty() {
            let text = std::env::var(VARIABLE).ok().filter(|text| !text.is_empty());
            let file = text.map(|text| SecretBytes::new(text.into_bytes()));
            files.push((VARIABLE.to_owned(), file));
        }

        let mut identities = Identities::default();
        for (name, file) in files {
            let passphrase = || terminal::ask_secret(&format!("Passphrase for {name}: "));
            let added = file
                .ok_or("it was not found")
                .and_then(|file| identities.add(file.expose(), passphrase));
            if let Err(reason) = added {
                let message = format!("cannot use the identity `{name}`: {reason}");
                let help = format!(
                    "give a file of `age-keygen` or `ssh-keygen` with `-i FILE`, or put its \
                     content into the variable `{VARIABLE}`"
                );
                return Err(Problem::new(Code::SealingFailed, message).help(help).into());
            }
        }
        Ok(identities)
    }
}
