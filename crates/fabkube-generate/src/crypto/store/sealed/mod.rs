//! Encrypted copies of private keys, which belong in git.
//!
//! The key `PATH` is sealed as `sealed/PATH.KEY-RECIPIENTS.age`, where the last two are digests.
//! So names show what is sealed, and for whom, without any identity. Nothing in the project decides
//! who the recipients are.

pub(crate) mod encryption;
pub(crate) mod backup_key;
mod review;
mod unseal;

pub(crate) use review::warn_of_undeployable;
pub use unseal::Unsealed;
pub(crate) use unseal::unseal;

use super::layout;
use crate::crypto::msp::folder::files_with_keys;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::key::{Fit, PrivateKey};
use backup_key::BackupPublicFile;
use encryption::Recipient;
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::fs::{self, SecretBytes};
use fabkube_model::input::environments;
use fabkube_model::store::Store;
use fabkube_model::words::count;
use fabkube_model::{advice, command};
use rayon::prelude::*;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The recipients who can open sealed keys.
#[derive(Clone, Copy, Debug)]
pub struct Audience<'a> {
    /// The recipients who can open all keys.
    pub owners: &'a [Recipient],
    /// The recipients who can open all keys except those of CAs.
    pub deployers: &'a [Recipient],
}

/// The result of sealing a store's private keys, as numbers of keys.
#[derive(Debug, Default)]
pub struct Sealed {
    /// The number of keys that were sealed for the first time, or again for the same recipients, as
    /// after a move to an environment.
    pub added: usize,
    /// The number of keys that were sealed again, because the recipients have changed.
    pub changed: usize,
    /// The number of keys that were already sealed for these recipients.
    pub unchanged: usize,
    /// The number of sealed keys whose private key is not in the store. They keep their recipients.
    pub absent: usize,
}

/// A private key in the store, which belongs to a certificate.
struct StoredKey {
    path: PathBuf,
    /// The [`digest`] of its public key.
    id: String,
    file: SecretBytes,
}

/// The parts of the name of a sealed file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct SealedName {
    /// The path of the unencrypted key.
    path: PathBuf,
    /// The [`digest`] of the public key.
    id: String,
    /// The [`digest`] of the recipients, and the [`environment_suffix`].
    audience: String,
}

impl SealedName {
    fn parse(file: &Path) -> Option<Self> {
        let text = fs::slashed(file.strip_prefix(layout::SEALED).ok()?);
        let (path, digests) = text.strip_suffix(".age")?.rsplit_once('.')?;
        let (id, audience) = digests.split_once('-')?;
        Some(Self {
            path: path.into(),
            id: id.to_owned(),
            audience: audience.to_owned(),
        })
    }

    fn file(&self) -> PathBuf {
        let Self { path, id, audience } = self;
        Path::new(layout::SEALED).join(format!("{}.{id}-{audience}.age", fs::slashed(path)))
    }

    /// Whether this file seals that key. Only the folders of their paths are compared, because a
    /// key that was set aside comes back under another file name.
    fn is_of(&self, key: &StoredKey) -> bool {
        self.id == key.id && self.path.parent() == key.path.parent()
    }

    /// Whether it was sealed before its folder was moved to this environment.
    fn is_from_elsewhere(&self, store: &Store) -> bool {
        let suffix = self.audience.trim_start_matches(|c| c != '@');
        suffix != environment_suffix(store)
    }

    fn is_usable(&self, store: &Store) -> Result<bool, Stop> {
        let file = store.read(&self.file())?;
        Ok(!self.is_from_elsewhere(store)
            && file.is_some_and(|file| encryption::is_well_formed(&file)))
    }

    /// Whether the key still belongs at its path, or has been replaced there.
    fn is_current(&self, store: &Store) -> Result<bool, Stop> {
        if self.path == Path::new(layout::BACKUP_KEY) {
            let public = BackupPublicFile::read(store)?;
            return Ok(public.is_some_and(|public| digest(&public.recipient) == self.id));
        }
        let certificates = certificates_near(store, &self.path)?;
        let mut keys = certificates.iter().map(|near| &near.key_fingerprint);
        Ok(keys.any(|key| digest(key) == self.id))
    }
}

/// A short hash of a text, 12 hex digits: enough to tell keys, or lists of recipients, apart.
pub(crate) fn digest(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..6])
}

/// The first line of a sealed file. Without it, a pull request could move the key of a CA to a
/// user whose Secret it can read, or to another environment. Readers of PEM and of age identities
/// skip it.
fn first_line(store: &Store, path: &Path) -> String {
    format!("# {}{}\n", fs::slashed(path), environment_suffix(store))
}

/// `@` and the [`digest`] of the name of the store's environment; empty without one.
fn environment_suffix(store: &Store) -> String {
    environments::enclosing(fs::parent(store.dir().real()))
        .and_then(|project| project.environment)
        .map_or_else(String::new, |name| format!("@{}", digest(&name)))
}

/// The sealed files in the store, sorted.
fn names(store: &Store) -> Result<Vec<SealedName>, Stop> {
    let files = store.dir().walk(layout::SEALED.as_ref())?;
    Ok(files
        .iter()
        .filter_map(|file| SealedName::parse(file))
        .collect())
}

/// Whether this key for backups has a sealed copy.
pub(crate) fn has_backup_key(store: &Store, key: &[u8]) -> Result<bool, Stop> {
    let id = identify(store, layout::BACKUP_KEY.as_ref(), key)?;
    Ok(names(store)?.into_iter().any(|name| Some(name.id) == id))
}

/// Whether the store has sealed keys.
pub(crate) fn is_used(store: &Store) -> bool {
    names(store).is_ok_and(|names| !names.is_empty())
}

/// The certificates to which a key at this path can belong.
pub(crate) fn certificates_near(store: &Store, key: &Path) -> Result<Vec<Certificate>, Stop> {
    for dir in layout::certificate_dirs(key) {
        let files = files_with_keys(store, &dir)?;
        let contents = files.iter().map(|file| file.bytes.expose());
        let found: Vec<_> = contents.flat_map(Certificate::parse_all).collect();
        if !found.is_empty() {
            return Ok(found);
        }
    }
    Ok(Vec::new())
}

/// The [`StoredKey::id`] of a file at this path; `None` unless it is the key of a certificate
/// there.
fn identify(store: &Store, path: &Path, file: &[u8]) -> Result<Option<String>, Stop> {
    if path == Path::new(layout::BACKUP_KEY) {
        return Ok(backup_key::recipient_of(file).map(|recipient| digest(&recipient)));
    }
    let Some(key) = PrivateKey::parse(file) else {
        return Ok(None);
    };
    let certificates = certificates_near(store, path)?;
    let own = certificates.iter().find(|near| key.fits(near) != Fit::No);
    Ok(own.map(|own| digest(&own.key_fingerprint)))
}

/// All keys in the store, whatever their names, sorted.
fn keys(store: &Store) -> Result<Vec<StoredKey>, Stop> {
    let mut paths = store.dir().walk(Path::new(""))?;
    paths.retain(|path| !layout::is_replaced(path));
    // Through a link, a pull request could give the key of a CA the path of a user's key.
    paths.retain(|path| !path.starts_with(layout::SEALED) && store.dir().writable(path).is_ok());
    let keys: Vec<_> = paths
        .into_par_iter()
        .map(|path| read_key(store, path))
        .collect();
    keys.into_iter().filter_map(Result::transpose).collect()
}

/// `None` unless the file can be read, and is the key of a certificate.
fn read_key(store: &Store, path: PathBuf) -> Result<Option<StoredKey>, Stop> {
    let file = match store.read_secret(&path) {
        Err(error) if error.is_denied() => None,
        file => file?,
    };
    let Some(file) = file else { return Ok(None) };
    let id = identify(store, &path, file.expose())?;
    Ok(id.map(|id| StoredKey { path, id, file }))
}

/// The distinct recipients of some lists, and their [`digest`].
fn distinct(lists: &[&[Recipient]]) -> (Vec<Recipient>, String) {
    let mut all = lists.concat();
    all.sort_by_cached_key(Recipient::to_string);
    all.dedup_by_key(|recipient| recipient.to_string());
    let texts: Vec<_> = all.iter().map(Recipient::to_string).collect();
    (all, digest(&texts.join("\n")))
}

/// Seals all keys in the store for exactly this audience. Files that already have it stay
/// unchanged.
pub(crate) fn seal(store: &Store, audience: Audience<'_>) -> Result<Sealed, Stop> {
    let keys = keys(store)?;
    let before = names(store)?;
    let owners = distinct(&[audience.owners]);
    let everybody = distinct(&[audience.owners, audience.deployers]);
    let ca_keys = keys.iter().filter(|key| !layout::is_deployed(&key.path));
    let of_authorities: BTreeSet<_> = ca_keys.map(|key| &key.id).collect();

    let mut sealed = Sealed::default();
    let mut wanted = BTreeSet::new();
    for key in &keys {
        let (recipients, audience) = if of_authorities.contains(&key.id) {
            &owners
        } else {
            &everybody
        };
        let name = SealedName {
            path: key.path.clone(),
            id: key.id.clone(),
            audience: format!("{audience}{}", environment_suffix(store)),
        };
        if name.is_usable(store)? {
            sealed.unchanged += 1;
        } else {
            let plain = [first_line(store, &key.path).as_bytes(), key.file.expose()].concat();
            let file = encryption::encrypt_as_text(recipients, SecretBytes::new(plain).expose())?;
            store.replace(&name.file(), &file)?;
            let mut earlier = before.iter().filter(|name| name.is_of(key));
            if earlier.any(|name| !name.audience.starts_with(audience)) {
                sealed.changed += 1;
            } else {
                sealed.added += 1;
            }
        }
        wanted.insert(name);
    }
    store.sync_to_disk()?;

    for name in before.iter().filter(|name| !wanted.contains(name)) {
        let mut copies = keys.iter().filter(|key| key.id == name.id).peekable();
        let has_moved = copies.peek().is_some() && !name.is_current(store)?;
        if has_moved || copies.any(|key| name.is_of(key)) {
            store.remove(&name.file())?;
        } else {
            sealed.absent += 1;
        }
    }
    store.sync_to_disk()?;

    layout::ignore_keys(store)?;
    Ok(sealed)
}

/// Warns of sealed files that git ignores, because a clone needs them.
fn warn_of_ignored(store: &Store, problems: &mut Problems) {
    let mut ignored = store.dir().ignored().unwrap_or_else(|error| {
        problems.push(error.into());
        Vec::new()
    });
    ignored.retain(|path| path.starts_with(layout::SEALED));
    if !ignored.is_empty() {
        let files = count(ignored.len(), "file");
        let message = format!("git ignores {files} with sealed keys");
        let places = ignored.iter().map(|path| store.place(path));
        let help = "find the rule with `git check-ignore -v FILE`, and remove it; the `.gitignore` \
                    in `crypto-config` excludes the private keys";
        let problem = Problem::new(Code::UnsealedKeys, message).at_all(places);
        problems.push(problem.help(help));
    }
}

/// Warns of unsealed keys that the user may not read. [`keys`] skips them, so they would seem to
/// need no sealing.
fn warn_of_unreadable(
    store: &Store,
    sealed: &BTreeSet<&PathBuf>,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut paths = store.dir().walk(Path::new(""))?;
    paths.retain(|path| {
        fs::is_key_file(path)
            && !sealed.contains(path)
            && !layout::is_replaced(path)
            && store
                .read_secret(path)
                .is_err_and(|error| error.is_denied())
    });
    if !paths.is_empty() {
        let message = format!(
            "no permission to read and seal {}",
            count(paths.len(), "private key")
        );
        let places = paths.iter().map(|path| store.place(path));
        let problem = Problem::new(Code::UnsealedKeys, message).at_all(places);
        problems.push(problem.help(advice!(
            "run {} as the owner of these files",
            command::fabkube("crypto seal")
        )));
    }
    Ok(())
}

/// Warns of keys that a clone could not restore, if any others are sealed.
pub fn warn_of_unsealed(store: &Store, problems: &mut Problems) -> Result<(), Stop> {
    let names = names(store)?;
    if names.is_empty() {
        return Ok(());
    }
    warn_of_ignored(store, problems);
    let paths = names.iter().map(|name| &name.path).collect();
    warn_of_unreadable(store, &paths, problems)?;
    let mut sealed = BTreeSet::new();
    for name in &names {
        if name.is_usable(store)? {
            sealed.insert((name.path.parent(), &name.id));
        }
    }
    let mut keys = keys(store)?;
    keys.retain(|key| !sealed.contains(&(key.path.parent(), &key.id)));
    problems.extend(not_sealed(
        store,
        &keys.into_iter().map(|key| key.path).collect(),
    ));
    problems.extend(review::other_recipients(
        store,
        &review::current(store, &names)?,
    ));
    Ok(())
}

fn not_sealed(store: &Store, keys: &BTreeSet<PathBuf>) -> Option<Problem> {
    if keys.is_empty() {
        return None;
    }
    let message = format!("{} not sealed yet", count(keys.len(), "private key"));
    let places = keys.iter().map(|key| store.place(key));
    let help = advice!(
        "on the machine that has these keys, run {} again with all recipients, and commit",
        command::fabkube("crypto seal --to …")
    );
    Some(
        Problem::new(Code::UnsealedKeys, message)
            .at_all(places)
            .help(help),
    )
}
