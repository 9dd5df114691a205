//! The user's private key for sealed keys, and the question before keys are sealed for a list.

use super::terminal;
use fabkube_crypto::{Identities, ListedRecipient, RecipientList};
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_fs::process::IDENTITY_VARIABLE;
use fabkube_fs::{SecretBytes, UserPath};
use fabkube_project::Project;
use std::fmt::Write;

/// Lets the libraries unseal with the identity in the variable, if it is set.
pub(super) fn offer_from_variable() {
    if std::env::var_os(IDENTITY_VARIABLE).is_some_and(|value| !value.is_empty()) {
        fabkube_crypto::set_identity_source(from_variable);
    }
}

/// The identities in the variable, or in the file that it names. No message repeats its value.
pub(super) fn from_variable() -> Result<Identities, Problem> {
    let value = std::env::var(IDENTITY_VARIABLE).unwrap_or_default();
    let is_key = value.contains("AGE-SECRET-KEY-") || value.contains("-----BEGIN");
    let content = if is_key {
        Some(SecretBytes::new(value.into_bytes()))
    } else {
        read(&UserPath::without_project(std::path::Path::new(&value)))
            .ok()
            .flatten()
    };
    let mut identities = Identities::default();
    add(&mut identities, IDENTITY_VARIABLE, content)?;
    Ok(identities)
}

pub(super) fn from_files(files: &[UserPath]) -> Result<Identities, Stop> {
    let mut identities = Identities::default();
    for file in files {
        add(&mut identities, &file.display().to_string(), read(file)?)?;
    }
    Ok(identities)
}

fn read(file: &UserPath) -> Result<Option<SecretBytes>, Stop> {
    let Some(bytes) = fabkube_fs::named::read(file)?.map(SecretBytes::new) else {
        return Ok(None);
    };
    let text = fabkube_fs::text::decode(file, bytes.expose()).map_err(Problem::from)?;
    Ok(Some(SecretBytes::new(text.into_bytes())))
}

fn add(
    identities: &mut Identities,
    name: &str,
    content: Option<SecretBytes>,
) -> Result<(), Problem> {
    let ask_passphrase = || terminal::ask_secret(&format!("Passphrase for {name}: "));
    let result = match content {
        Some(content) => identities.add(content.expose(), ask_passphrase),
        None => Err("it was not found"),
    };
    result.map_err(|reason| {
        let message = format!("cannot use the identity `{name}`: {reason}");
        let help = format!(
            "put the path or the content of a file of `age-keygen` or `ssh-keygen` into the \
             variable `{IDENTITY_VARIABLE}`; `crypto unseal` also takes it with `-i FILE`"
        );
        Problem::new(Code::SealingFailed, message).help(help)
    })
}

/// Shows the recipients, and fails unless the user agrees that they get some keys.
pub(super) fn confirm_recipients(
    project: &Project,
    list: &RecipientList,
    key_count: usize,
) -> Result<(), Stop> {
    let keys = count(key_count, "key");
    let subject = format!("{keys} in `{}`", project.crypto_dir().display());
    if agrees_to_recipients(&subject, list.current()) {
        return Ok(());
    }
    let message = format!("the recipients of {keys} are not confirmed");
    let help = advice!(
        "run this command in a terminal, and confirm them; or run {}, and name all recipients: {}",
        command::fabkube("render --secrets redact >/dev/null"),
        command::fabkube("crypto seal --to KEY… [--deployer KEY…]")
    );
    Err(Problem::new(Code::UnconfirmedRecipients, message)
        .help(help)
        .into())
}

/// Whether a person in a terminal agrees that these recipients get the keys that `subject` names.
pub(super) fn agrees_to_recipients<'a>(
    subject: &str,
    recipients: impl IntoIterator<Item = &'a ListedRecipient>,
) -> bool {
    let mut question = format!("{subject} can only be sealed if you confirm these recipients:\n");
    for entry in recipients {
        let _ = writeln!(question, "  {entry}");
    }
    terminal::is_interactive()
        && terminal::ask(&format!("{question}Seal for them? [y/N] "))
            .is_ok_and(|answer| matches!(&*answer.to_lowercase(), "y" | "yes"))
}
