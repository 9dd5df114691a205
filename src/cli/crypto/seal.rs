//! `fabkube crypto seal`: private keys in git, and who can open them.

use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::Reporter;
use crate::cli::{environments, identity, pipeline, report};
use fabkube_crypto::{Access, Consent, ListedRecipient, RecipientList, SealCounts, require_list};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_diagnostics::words::{count, list_all};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_fs::{Dir, SecretBytes};
use fabkube_pipeline::commands;
use fabkube_project::Project;
use fabkube_project::store::Store;
use std::collections::BTreeSet;
use std::path::Path;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// All who can decrypt all keys: age or SSH public keys, or files of public keys; repeatable
    #[arg(long, value_name = "RECIPIENT", num_args = 1.., conflicts_with = "edit")]
    to: Vec<String>,
    /// With `--to`, all who can decrypt all keys except the CAs' keys, such as CI; repeatable
    #[arg(long, value_name = "RECIPIENT", num_args = 1.., requires = "to")]
    deployer: Vec<String>,
    #[command(flatten)]
    edit: EditArgs,
}

/// Changes of the list, for all environments unless `-e` names one.
#[derive(Debug, clap::Args)]
#[group(id = "edit")]
struct EditArgs {
    /// Add a recipient who can decrypt all keys, in every environment; repeatable
    #[arg(long, value_name = "RECIPIENT", num_args = 1..)]
    add: Vec<String>,
    /// Add a recipient who can decrypt all keys except the CAs' keys; repeatable
    #[arg(long, value_name = "RECIPIENT", num_args = 1..)]
    add_deployer: Vec<String>,
    /// Remove a recipient, by its name or its key, in every environment; repeatable
    #[arg(long, value_name = "NAME", num_args = 1..)]
    remove: Vec<String>,
    /// Join the lists of two merged branches, and keep every removal
    #[arg(long)]
    merge: bool,
}

/// The new list of one network, with its sealed files in memory.
struct Resealed {
    store: Store,
    /// Keeps other runs out until the files are written.
    _guard: fabkube_fs::DirLock,
    list: RecipientList,
    key_count: usize,
    /// What must follow the removal of recipients.
    steps: Option<Advice>,
}

impl Args {
    pub(super) fn is_about_one_network(&self) -> bool {
        !self.to.is_empty()
    }

    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let EditArgs {
            add,
            add_deployer,
            remove,
            merge,
        } = &self.edit;
        if !self.to.is_empty() {
            self.seal_for_named(project_args)
        } else if *merge || !(add.is_empty() && add_deployer.is_empty() && remove.is_empty()) {
            self.edit.run(project_args)
        } else {
            seal_for_list(project_args)
        }
    }

    fn seal_for_named(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let project = &project_args.project();
        let (counts, removed) = project_args.run_and_report(|problems| {
            let mut recipients = parse_recipients(project_args, "--to", &self.to)?;
            recipients.extend(parse_recipients(
                project_args,
                "--deployer",
                &self.deployer,
            )?);
            commands::seal(project, problems, &TerminalProgress::new(), |store| {
                fabkube_crypto::seal(store, &recipients)
            })
        })?;

        let SealCounts {
            sealed_keys,
            unchanged_keys,
            sealed_only_keys,
        } = counts;
        let deployers_clause = if self.deployer.is_empty() {
            "without a `--deployer`"
        } else {
            "also for deployers"
        };
        report::line(format!(
            "sealed {} in `{}`, {deployers_clause}; {unchanged_keys} were already sealed",
            count(sealed_keys, "key"),
            project.crypto_dir().join("sealed").display()
        ));
        if !removed.is_empty() {
            report::line(format!(
                "note: removed {}, who can still open older commits (`fabkube explain access`)",
                names(&removed)
            ));
        }
        if sealed_only_keys > 0 {
            report::line(format!(
                "note: left {} unchanged, with the same recipients, because this machine has no \
                 unsealed copy; after `--new-network`, these are the old network's keys, which do \
                 no harm; `fabkube explain teardown` says how to delete them",
                count(sealed_only_keys, "sealed key")
            ));
        }
        if sealed_keys > 0 {
            project_args.reporter.print_next_steps(&[advice!(
                "commit `{}`, `{}` and the genesis blocks",
                project.crypto_dir().display(),
                project.lock_file().display()
            )]);
        }
        Ok(())
    }
}

/// Seals the keys that lack a sealed file for the recipients that the project remembers.
fn seal_for_list(project_args: &ProjectArgs) -> anyhow::Result<()> {
    let results = project_args.run_and_report(|problems| {
        environments::run_for_each(project_args, problems, |project, problems| {
            require_list(&Store::open(&project.crypto_dir())?)?;
            let ask = |list: &_, count| identity::confirm_recipients(project, list, count);
            commands::seal(project, problems, &TerminalProgress::new(), |store| {
                fabkube_crypto::seal_new_keys(store, &BTreeSet::new(), Consent::Ask(&ask))
            })
        })
    })?;
    for (project, key_count) in results {
        report::line(format!(
            "{}sealed {}",
            environments::prefix(&project),
            count(key_count, "key")
        ));
    }
    Ok(())
}

impl EditArgs {
    fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let all = project_args.run_and_report(|problems| {
            let mut added = parse_recipients(project_args, "--add-deployer", &self.add_deployer)?;
            added.extend(parse_recipients(project_args, "--add", &self.add)?);
            let all = environments::run_for_each(project_args, problems, |project, problems| {
                self.reseal(project, &added, problems)
            })?;
            self.check_names_are_known(&all)?;
            Ok(all)
        })?;

        let mut next_steps = Vec::new();
        let mut ci_names = BTreeSet::new();
        for (project, mut resealed) in all {
            resealed.store.commit()?;
            let entries = resealed.list.current();
            let names = entries.iter().map(|entry| entry.name.clone());
            ci_names.extend(names.filter(|name| name.starts_with(pipeline::RECIPIENT_PREFIX)));
            report::line(format!(
                "{}sealed {} for {}",
                environments::prefix(&project),
                count(resealed.key_count, "key"),
                list_all(entries.iter().map(|entry| format!("`{}`", entry.name)))
            ));
            if let Some(steps) = resealed.steps {
                let reporter =
                    Reporter::new(project_args.command_options(project.environment.as_deref()));
                next_steps.push(reporter.format_advice(&steps).into());
            }
        }
        // Whoever has run `fabkube ci` has seen CI's keys, which must not open the new CAs.
        let mut first_steps = Vec::new();
        if !next_steps.is_empty() && !ci_names.is_empty() {
            first_steps.push(advice!(
                "if they have run `fabkube ci`, or have seen its keys, first run {}",
                command::fabkube(format!(
                    "crypto seal --remove {}",
                    Vec::from_iter(ci_names).join(" ")
                ))
            ));
        }
        if !next_steps.is_empty() && pipeline::exists(&project_args.project())? {
            first_steps.push(advice!(
                "run {}, which replaces each removed key of CI",
                command::fabkube("ci").without_user_option("-e")
            ));
        }
        first_steps.push(if next_steps.is_empty() {
            advice!("commit the result")
        } else {
            advice!("delete and revoke their users, and merge the result")
        });
        next_steps.splice(..0, first_steps);
        project_args.reporter.print_next_steps(&next_steps);
        Ok(())
    }

    fn reseal(
        &self,
        project: &Project,
        added: &[ListedRecipient],
        problems: &mut Problems,
    ) -> Result<Resealed, Stop> {
        let store = fabkube_crypto::open_key_store(&project.crypto_dir())?.begin_staging();
        let guard = store.lock_exclusive(&TerminalProgress::new())?;
        let old_lists = match require_list(&store) {
            Err(_) if self.merge => fabkube_crypto::confirmed_lists(&store)?,
            list => vec![list?],
        };
        let mut list = RecipientList::default();
        for old_list in &old_lists {
            list.merge(old_list.entries().into_iter().cloned());
        }

        let mut removed = Vec::new();
        for entry in list.clone().entries() {
            if self.remove.iter().any(|name| is_named(entry, name)) {
                list.set(&ListedRecipient {
                    access: Access::Removed,
                    ..entry.clone()
                });
                removed.push(entry.clone());
            }
        }
        for recipient in added {
            // A file with several keys may be an outdated list of the team.
            if let Some(old) = list.get(&recipient.key)
                && old.access == Access::Removed
                && added.len() > 1
            {
                return Err(fabkube_crypto::readmission_problem(&store, old).into());
            }
            list.set(recipient);
        }
        if list
            .entries()
            .iter()
            .all(|entry| entry.access != Access::Owner)
        {
            let message = "the keys of the CAs need at least one owner";
            return Err(option_error(
                "--remove",
                message,
                "add another owner with `--add`",
            ));
        }

        let key_count = if old_lists == [list.clone()] && !self.merge {
            fabkube_crypto::remove_outdated_files(&store, &list)?;
            0
        } else {
            let ask = |list: &_, count| identity::confirm_recipients(project, list, count);
            fabkube_crypto::reseal(&store, &old_lists, &list, Consent::Ask(&ask))?
        };
        let steps = (!removed.is_empty())
            .then(|| steps_after_removal(project, &removed, problems))
            .transpose()?;
        Ok(Resealed {
            store,
            _guard: guard,
            list,
            key_count,
            steps,
        })
    }

    fn check_names_are_known(&self, all: &[(Project, Resealed)]) -> Result<(), Stop> {
        let entries: Vec<_> = all.iter().flat_map(|(_, one)| one.list.entries()).collect();
        if self
            .remove
            .iter()
            .all(|name| entries.iter().any(|entry| is_named(entry, name)))
        {
            return Ok(());
        }
        let names: BTreeSet<_> = entries
            .iter()
            .map(|entry| format!("`{}`", entry.name))
            .collect();
        let help = format!("choose from {}", list_all(names.iter()));
        Err(option_error("--remove", "unknown recipient", &help))
    }
}

/// Whether `name` is the recipient's name or its public key.
fn is_named(recipient: &ListedRecipient, name: &str) -> bool {
    recipient.name.eq_ignore_ascii_case(name)
        || ListedRecipient::new(Access::Removed, name, "")
            .is_ok_and(|named| named.key == recipient.key)
}

fn names(recipients: &[ListedRecipient]) -> String {
    list_all(
        recipients
            .iter()
            .map(|recipient| format!("`{}`", recipient.name)),
    )
}

/// The commands that make worthless what removed recipients can still open in older commits.
fn steps_after_removal(
    project: &Project,
    removed: &[ListedRecipient],
    problems: &mut Problems,
) -> Result<Advice, Stop> {
    // A deployer had no key of a CA, but only new CAs end the TLS certificates of the other keys.
    let certificates = commands::list_certificates(project, problems)?;
    let mut options = String::new();
    for entry in certificates
        .iter()
        .filter(|entry| entry.role == fabkube_crypto::EntryRole::Ca)
    {
        options += &format!(" --ca {}", command::shell_quoted(&entry.name));
    }
    let dir = project.crypto_dir();
    Ok(advice!(
        "{} can still open older commits, so replace all keys (`fabkube explain access`):\n  \
         {}\n  `mv {} {} FOLDER`, a new folder outside the project, for older backups\n  {}\n  {}\n  {}",
        names(removed),
        command::fabkube(format!("crypto renew --new-key{options}")),
        shell_quoted_path(dir.join("backup.key").display()),
        shell_quoted_path(dir.join("backup.pub").display()),
        command::fabkube("crypto seal"),
        command::apply(),
        command::fabkube("generate")
    ))
}

/// Parses the values of an option: public keys, or files of public keys that no pull request can
/// change. Errors do not repeat a value, because it may be a private key.
pub(crate) fn parse_recipients(
    project_args: &ProjectArgs,
    option: &str,
    values: &[String],
) -> Result<Vec<ListedRecipient>, Stop> {
    let access = if option.ends_with("deployer") {
        Access::Deployer
    } else {
        Access::Owner
    };
    let mut recipients = Vec::new();
    for value in values {
        let parse_error = match ListedRecipient::new(access, value, "") {
            Ok(recipient) => {
                recipients.push(recipient);
                continue;
            }
            Err(parse_error) => parse_error,
        };

        let path = project_args.user_path(value);
        let Ok(Some(bytes)) = fabkube_fs::named::read(&path) else {
            return Err(invalid_recipient(option, parse_error));
        };
        // Treat the content as secret, in case the user has named a private key by mistake.
        let content = SecretBytes::new(bytes);
        // A file that is used once, and that git does not know, is one that the user has just saved.
        let is_just_saved = option.starts_with("--add")
            && Path::new(value).components().count() == 1
            && Dir::from_user_path(&path.parent_dir()).is_ok_and(|dir| !dir.tracks(value.as_ref()));
        if !is_just_saved && fabkube_fs::named::is_reached_through_repository(&path)? {
            return Err(option_error(
                option,
                "a pull request could add recipients to a file in your repository",
                "give the public keys themselves, or a file outside of the repository",
            ));
        }

        let text = fabkube_fs::text::decode(&path, content.expose()).map_err(Problem::from)?;
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        let parsed = ListedRecipient::parse_all(access, &text, &name);
        recipients.extend(parsed.map_err(|reason| invalid_recipient(option, reason))?);
    }
    Ok(recipients)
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
