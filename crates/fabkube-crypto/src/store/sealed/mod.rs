//! Encrypted copies of private keys, which belong in git.
//!
//! The key `PATH` is sealed as `sealed/PATH.KEY-RECIPIENTS.age`, where the last two are digests.
//! So names show what is sealed, and for whom, without any identity. But anybody can rename a file,
//! so only what a file confirms when it opens decides who gets a key.

pub(crate) mod encryption;
pub(crate) mod backup_key;
mod list;
mod review;
mod seal;
mod trust;
mod unseal;

pub use list::{Access, ListedRecipient, RecipientList};
pub use review::{SealedFile, sealed_files, warn_if_undeployable};
pub use seal::{
    Consent, SealCounts, count_keys_of_other_lists, key_ids, keys_added_since, readmission_problem,
    remove_outdated_files, reseal, seal, seal_new_keys,
};
pub use trust::{check_list_fits_files, confirmed_lists, has_confirmed_list, require_list};
pub(crate) use unseal::can_unseal;
pub use unseal::{
    UnsealCounts, is_admin_key, is_ca_key, set_identity_source, unseal, unseal_in_memory,
    unseal_to_disk,
};

use super::layout;
use crate::msp::folder::read_secret_files;
use crate::x509::certificate::Certificate;
use crate::x509::key::{KeyMatch, PrivateKey};
use backup_key::BackupPublicFile;
use encryption::Confirmation;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::{Dir, SecretBytes};
use fabkube_project::environments;
use fabkube_project::store::Store;
use rayon::prelude::*;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A private key in the store, which belongs to a certificate.
struct StoredKey {
    path: PathBuf,
    /// The [`short_digest`] of its public key.
    id: String,
    contents: SecretBytes,
}

/// The parts of the name of a sealed file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct SealedEntry {
    /// The path of the unencrypted key.
    key_path: PathBuf,
    /// The [`short_digest`] of the public key.
    key_id: String,
    /// The [`short_digest`] of the recipients and their list, and the [`environment_suffix`].
    audience: String,
}

impl SealedEntry {
    fn parse(file: &Path) -> Option<Self> {
        let text = fabkube_fs::to_slash_path(file.strip_prefix(layout::SEALED_DIR).ok()?);
        let (path, digests) = text.strip_suffix(".age")?.rsplit_once('.')?;
        let (id, audience) = digests.split_once('-')?;
        Some(Self {
            key_path: path.into(),
            key_id: id.to_owned(),
            audience: audience.to_owned(),
        })
    }

    fn sealed_path(&self) -> PathBuf {
        let Self {
            key_path: path,
            key_id: id,
            audience,
        } = self;
        Path::new(layout::SEALED_DIR).join(format!(
            "{}.{id}-{audience}.age",
            fabkube_fs::to_slash_path(path)
        ))
    }

    /// Whether this file seals that key. Only the folders of their paths are compared, because a
    /// key that was set aside comes back under another file name.
    fn seals_key(&self, key: &StoredKey) -> bool {
        self.key_id == key.id && self.key_path.parent() == key.path.parent()
    }

    /// Whether it was sealed before its folder was moved to this environment.
    fn is_from_other_environment(&self, store: &Store) -> bool {
        let suffix = self.audience.trim_start_matches(|c| c != '@');
        suffix != environment_suffix(store)
    }

    fn has_usable_file(&self, store: &Store) -> Result<bool, Stop> {
        let file = store.read(&self.sealed_path())?;
        Ok(!self.is_from_other_environment(store)
            && file.is_some_and(|file| encryption::is_well_formed(&file)))
    }

    fn read(&self, store: &Store) -> Result<Vec<u8>, Stop> {
        Ok(store.read(&self.sealed_path())?.unwrap_or_default())
    }

    /// The list that the file claims to confirm; `None` if it was sealed without one.
    fn claim(&self, store: &Store) -> Result<Option<Confirmation>, Stop> {
        Ok(Confirmation::of(&self.read(store)?))
    }

    /// Whether the key still belongs at its path, or has been replaced there.
    fn seals_current_key(&self, store: &Store) -> Result<bool, Stop> {
        if self.key_path == Path::new(layout::BACKUP_KEY) {
            let public_file = BackupPublicFile::read(store)?;
            return Ok(public_file
                .is_some_and(|public_file| short_digest(&public_file.recipient) == self.key_id));
        }
        let certificates = candidate_certificates(store, &self.key_path)?;
        Ok(certificates
            .iter()
            .map(|certificate| &certificate.key_fingerprint)
            .any(|key| short_digest(key) == self.key_id))
    }
}

/// A short hash of a text, 12 hex digits: enough to tell keys, or lists of recipients, apart.
pub(crate) fn short_digest(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..6])
}

/// The first line of a sealed file. Without it, a pull request could move the key of a CA to a
/// user whose Secret it can read, or to another environment. Readers of PEM and of age identities
/// skip it.
fn header_line(store: &Store, path: &Path) -> String {
    format!(
        "# {}{}\n",
        fabkube_fs::to_slash_path(path),
        environment_suffix(store)
    )
}

/// `@` and the [`short_digest`] of the name of the store's environment; empty without one.
fn environment_suffix(store: &Store) -> String {
    environments::project_of_environment_dir(fabkube_fs::parent(store.dir().real_path()))
        .and_then(|project| project.environment)
        .map_or_else(String::new, |name| format!("@{}", short_digest(&name)))
}

/// The sealed files in the store, sorted.
fn list_sealed_entries(store: &Store) -> Result<Vec<SealedEntry>, Stop> {
    let files = store.dir().walk(layout::SEALED_DIR.as_ref())?;
    Ok(files
        .iter()
        .filter_map(|file| SealedEntry::parse(file))
        .collect())
}

/// Whether this key for backups has a sealed copy.
pub(crate) fn is_backup_key_sealed(store: &Store, key: &[u8]) -> Result<bool, Stop> {
    let id = key_id(store, layout::BACKUP_KEY.as_ref(), key)?;
    Ok(list_sealed_entries(store)?
        .into_iter()
        .any(|entry| Some(entry.key_id) == id))
}

/// Whether the store has sealed keys.
pub(crate) fn has_sealed_keys(store: &Store) -> bool {
    list_sealed_entries(store).is_ok_and(|entries| !entries.is_empty())
}

/// The certificates to which a key at this path can belong.
pub(crate) fn candidate_certificates(
    store: &Store,
    key_path: &Path,
) -> Result<Vec<Certificate>, Stop> {
    for dir in layout::certificate_dirs(key_path) {
        // The folder may hold private keys too, so its files are read as secrets.
        let files = read_secret_files(store, &dir)?;
        let certificates: Vec<_> = files
            .iter()
            .map(|file| file.bytes.expose())
            .flat_map(Certificate::parse_all)
            .collect();
        if !certificates.is_empty() {
            return Ok(certificates);
        }
    }
    Ok(Vec::new())
}

/// The [`StoredKey::key_id`] of a file at this path; `None` unless it is the key of a certificate
/// there.
fn key_id(store: &Store, path: &Path, file: &[u8]) -> Result<Option<String>, Stop> {
    if path == Path::new(layout::BACKUP_KEY) {
        return Ok(backup_key::recipient_of(file).map(|recipient| short_digest(&recipient)));
    }
    let Some(key) = PrivateKey::parse(file) else {
        return Ok(None);
    };
    Ok(candidate_certificates(store, path)?
        .iter()
        .find(|certificate| key.matches_certificate(certificate) != KeyMatch::No)
        .map(|certificate| short_digest(&certificate.key_fingerprint)))
}

/// All keys in the store, whatever their names, sorted. They need not be on disk.
fn read_stored_keys(store: &Store) -> Result<Vec<StoredKey>, Stop> {
    let mut paths = store.staged_keys();
    paths.extend(store.unsealed_below(Path::new("")).map(Path::to_owned));
    paths.extend(store.dir().walk(Dir::itself())?);
    paths.retain(|path| {
        !layout::is_in_replaced_network(path)
            && !path.starts_with(layout::SEALED_DIR)
            && !store.is_known_to_be_public(path)
    });
    // Skip symlinks: with one, a pull request could make a CA's key look like a user's key.
    let passes_through_link = |path: &Path| store.dir().writable_path(path).is_err();
    paths.retain(|path| !passes_through_link(path));

    let read_results: Vec<_> = paths
        .into_par_iter()
        .map(|path| read_key(store, path))
        .collect();
    // Collecting into a `Result` in parallel could return a different error in each run.
    read_results
        .into_iter()
        .filter_map(Result::transpose)
        .collect()
}

/// `None` unless the file can be read, and is the key of a certificate.
fn read_key(store: &Store, path: PathBuf) -> Result<Option<StoredKey>, Stop> {
    let contents = match store.read_secret(&path) {
        Ok(Some(contents)) => contents,
        Ok(None) => return Ok(None),
        Err(error) if error.is_permission_denied() => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let id = key_id(store, &path, contents.expose())?;
    Ok(id.map(|id| StoredKey { path, id, contents }))
}

/// Warns of sealed files that git ignores, because a clone needs them.
fn warn_of_ignored_sealed_files(store: &Store, problems: &mut Problems) {
    let mut ignored_paths = store.dir().ignored_files().unwrap_or_else(|error| {
        problems.push(error.into());
        Vec::new()
    });
    ignored_paths.retain(|path| path.starts_with(layout::SEALED_DIR));

    if !ignored_paths.is_empty() {
        let file_count = count(ignored_paths.len(), "file");
        let message = format!("git ignores {file_count} with sealed keys");
        let places = ignored_paths.iter().map(|path| store.place(path));
        let help = "find the rule with `git check-ignore -v FILE`, and remove it; the `.gitignore` \
                    in `crypto-config` excludes the private keys";
        let problem = Problem::new(Code::UnsealedKeys, message).at_places(places);
        problems.push(problem.help(help));
    }
}

/// Warns of unsealed keys that the user may not read. [`read_stored_keys`] skips them, so they
/// would seem to need no sealing.
fn warn_of_unreadable_keys(
    store: &Store,
    sealed_key_paths: &BTreeSet<&PathBuf>,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let needs_sealing = |path: &PathBuf| {
        fabkube_fs::is_key_file(path)
            && !sealed_key_paths.contains(path)
            && !layout::is_in_replaced_network(path)
    };
    let is_access_denied = |path: &Path| {
        store
            .read_secret(path)
            .is_err_and(|error| error.is_permission_denied())
    };
    let mut unreadable_paths = store.dir().walk(Dir::itself())?;
    unreadable_paths.retain(|path| needs_sealing(path) && is_access_denied(path));

    if !unreadable_paths.is_empty() {
        let message = format!(
            "no permission to read and seal {}",
            count(unreadable_paths.len(), "private key")
        );
        let places = unreadable_paths.iter().map(|path| store.place(path));
        let problem = Problem::new(Code::UnsealedKeys, message).at_places(places);
        problems.push(problem.help(advice!(
            "run {} as the owner of these files",
            command::fabkube("crypto seal")
        )));
    }
    Ok(())
}

/// Warns of keys that a clone could not restore, if any others are sealed.
pub fn warn_of_unsealed_keys(store: &Store, problems: &mut Problems) -> Result<(), Stop> {
    let sealed_entries = list_sealed_entries(store)?;
    if sealed_entries.is_empty() {
        return Ok(());
    }
    warn_of_ignored_sealed_files(store, problems);
    let sealed_key_paths = sealed_entries.iter().map(|entry| &entry.key_path).collect();
    warn_of_unreadable_keys(store, &sealed_key_paths, problems)?;

    // A key file can have any name, so its folder and the key's ID identify it.
    let mut sealed_dirs_and_ids = BTreeSet::new();
    for entry in &sealed_entries {
        if entry.has_usable_file(store)? {
            sealed_dirs_and_ids.insert((entry.key_path.parent(), &entry.key_id));
        }
    }
    let unsealed_paths = read_stored_keys(store)?
        .into_iter()
        .filter(|key| !sealed_dirs_and_ids.contains(&(key.path.parent(), &key.id)))
        .map(|key| key.path)
        .collect();
    if let Some(problem) = unsealed_keys_problem(store, &unsealed_paths) {
        problems.push(problem);
    }

    let current_entries = review::filter_current_entries(store, &sealed_entries)?;
    problems.extend(review::mixed_recipients_problem(store, &current_entries)?);
    Ok(())
}

fn unsealed_keys_problem(store: &Store, key_paths: &BTreeSet<PathBuf>) -> Option<Problem> {
    if key_paths.is_empty() {
        return None;
    }

    let message = format!("{} not sealed yet", count(key_paths.len(), "private key"));
    let places = key_paths.iter().map(|path| store.place(path));
    // The list counts only if the sealed keys of all CAs confirm it.
    let needs_names = !trust::check_list_fits_files(store).is_ok_and(|list| list.is_some());
    let options = if needs_names {
        " --to KEY… [--deployer KEY…]"
    } else {
        ""
    };
    let help = advice!(
        "on the machine that has these keys, run {}, and commit",
        command::fabkube(format!("crypto seal{options}"))
    );
    Some(
        Problem::new(Code::UnsealedKeys, message)
            .at_places(places)
            .help(help),
    )
}
