//! Replaces files. The old ones are copied first, and a run that is killed leaves each file either
//! old or new.

use super::pairs::below;
use super::{CertificateHolder, Renewed};
use crate::crypto::msp::folder::MspFolder;
use crate::crypto::store::layout;
use crate::crypto::store::missing::msp_files::with_node_ous;
use crate::crypto::store::reader::StoredOrg;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::{bundle, issue};
use fabkube_model::diag::{Progress, Stop};
use fabkube_model::fs::{self, FileMode, NewFile};
use fabkube_model::network::Org;
use fabkube_model::store::{Store, dated};
use std::path::{Path, PathBuf};
use time::{Date, OffsetDateTime};

/// A certificate that will replace another one. Paths are relative to the store.
pub(super) struct Replacement {
    /// The folder of the member or org, where the old certificate is kept.
    pub dir: PathBuf,
    /// The holder's common name in the user's files.
    pub name: String,
    /// The file of the certificate.
    pub path: PathBuf,
    pub old: Certificate,
    pub new: Certificate,
    /// The other files that contain the old certificate.
    pub copies: Vec<PathBuf>,
    /// The `admincerts` folders that contain the old certificate. The new one is added next to it,
    /// because channels still contain the old one.
    pub admincerts: Vec<PathBuf>,
    pub holder: CertificateHolder,
}

/// Whether one certificate can be a renewal of the other. Its subject may have got a role. Another
/// CA's certificate for the same key is not a renewal.
pub(super) fn is_of_same_line(one: &Certificate, other: &Certificate) -> bool {
    (&one.key_fingerprint, &one.issuer) == (&other.key_fingerprint, &other.issuer)
}

/// The newer of two files with certificates, or the second if both are equally new; `None` if
/// neither can be a renewal of the other.
pub(crate) fn newer_renewal<'a>(one: &'a [u8], other: &'a [u8]) -> Option<&'a [u8]> {
    let of_one = Certificate::parse_all(one);
    let of_other = Certificate::parse_all(other);
    let mut pairs = of_one.iter().zip(&of_other);
    if of_one.len() != of_other.len() || !pairs.all(|(a, b)| is_of_same_line(a, b)) {
        return None;
    }
    let first = of_one.first()?;
    let second = of_other.first()?;
    let is_first_newer =
        (first.not_before, first.not_after) > (second.not_before, second.not_after);
    Some(if is_first_newer { one } else { other })
}

/// The newer of two certificates of the same holder, which may have got a new key. `None` if one is
/// unreadable, or if they have different subjects and neither is a renewal of the other.
pub(crate) fn newer_of_holder<'a>(one: &'a [u8], other: &'a [u8]) -> Option<&'a [u8]> {
    let of_one = Certificate::parse(one).ok()?;
    let of_other = Certificate::parse(other).ok()?;
    let newer = if of_other.not_before < of_one.not_before {
        one
    } else {
        other
    };
    newer_renewal(one, other).or((of_one.subject == of_other.subject).then_some(newer))
}

/// Gives files in a folder the content that another party sent, or removes those that have `None`.
/// Returns the folder with copies of the old ones.
pub(crate) fn replace_keeping_copies(
    store: &Store,
    dir: &Path,
    files: &[(&Path, Option<&[u8]>)],
) -> Result<PathBuf, Stop> {
    let mut old = Vec::new();
    for (path, _) in files {
        let bytes = store.read(&dir.join(path))?;
        old.push((path.to_path_buf(), bytes.unwrap_or_default()));
    }
    let kept = keep_in(store, dir, &old, issue::now().date())?;
    store.sync_to_disk()?;
    for (path, bytes) in files {
        match bytes {
            Some(bytes) => store.replace(&dir.join(path), bytes)?,
            None => store.remove(&dir.join(path))?,
        }
    }
    Ok(kept)
}

/// Copies the old certificates into dated folders. These are outside of `msp`, because Fabric reads
/// every file of `signcerts`, and tools copy whole `msp` folders. Returns the new paths, in order.
pub(super) fn keep(
    store: &Store,
    replacements: &[Replacement],
    now: OffsetDateTime,
) -> Result<Vec<PathBuf>, Stop> {
    let mut kept = Vec::new();
    for one in replacements {
        let below = one.path.strip_prefix(&one.dir).unwrap_or(&one.path);
        let files = [(below.to_path_buf(), &one.old.pem)];
        kept.push(keep_in(store, &one.dir, &files, now.date())?.join(below));
    }
    Ok(kept)
}

/// Copies files to today's newest folder `renewed-…` in `dir`, and returns that folder. Starts a
/// new one if the newest has other contents under the same names, so later folders have later
/// files. A killed run may have copied some already.
pub(super) fn keep_in(
    store: &Store,
    dir: &Path,
    files: &[(PathBuf, impl AsRef<[u8]>)],
    today: Date,
) -> Result<PathBuf, Stop> {
    // Numbers can have gaps, where another branch had left a folder behind.
    let prefix = format!("{}.", dated(layout::RENEWED, today, 1));
    let folders = store.list(dir)?;
    let numbers = folders
        .iter()
        .filter_map(|name| name.strip_prefix(&prefix)?.parse::<u16>().ok());
    let mut number = numbers.max().map_or(1, u32::from);
    loop {
        let folder = dir.join(dated(layout::RENEWED, today, number));
        let mut new = Vec::new();
        let mut is_free = true;
        for (path, bytes) in files {
            let bytes = bytes.as_ref();
            let mode = FileMode::Public;
            match store.read(&folder.join(path))? {
                Some(kept) => is_free &= kept == bytes,
                None => new.push(NewFile { path, bytes, mode }),
            }
        }
        if is_free {
            store.add_all(&folder, &new)?;
            return Ok(folder);
        }
        number += 1;
    }
}

/// Writes the new certificates. If that fails halfway, the message lists the remaining ones.
pub(super) fn replace(
    store: &Store,
    replacements: &[Replacement],
    now: OffsetDateTime,
    progress: &dyn Progress,
) -> Result<(), Stop> {
    for (done, replacement) in replacements.iter().enumerate() {
        if let Err(error) = put(store, replacement, now.date()) {
            let left: Vec<String> = replacements[done..]
                .iter()
                .map(|left| format!("\n  {}", store.path(&left.path).display()))
                .collect();
            progress.note(&format!(
                "renewed {done} of {} certificates; fix the error, then run the same command \
                 again for the others:{}",
                replacements.len(),
                left.concat()
            ));
            return Err(error.into());
        }
    }
    Ok(())
}

fn put(store: &Store, replacement: &Replacement, today: Date) -> Result<(), fs::Error> {
    let Replacement { path, old, new, .. } = replacement;
    for dir in &replacement.admincerts {
        let file = administrator_file(store, dir, replacement, today)?;
        store.replace(&file, &new.pem)?;
    }
    // The old certificate, or the one with which a killed run replaced it.
    let is_meant = |other: &Certificate| is_of_same_line(old, other);
    // The certificate itself comes last: as long as it is the old one, the next run starts again.
    for target in replacement.copies.iter().chain([path]) {
        let current = store.read(target)?.unwrap_or_default();
        store.replace(target, &bundle::with_replaced(&current, is_meant, &new.pem))?;
    }
    Ok(())
}

/// Switches an org's MSP from `admincerts` to NodeOUs. `config.yaml` is written last: until it
/// defines NodeOUs, the next run starts again.
pub(super) fn define_by_node_ous(
    store: &Store,
    org: &Org,
    found: &StoredOrg,
) -> Result<Renewed, Stop> {
    let kept = retire_admincerts(store, &org.dir())?;
    let config = layout::org_msp(org).join("config.yaml");
    store.replace(&config, with_node_ous(org, found).as_bytes())?;
    Ok(Renewed {
        path: store.path(&config),
        kept: store.path(&kept),
        copies: 0,
        admincerts: 0,
        gained: Vec::new(),
        lost: Vec::new(),
        holder: CertificateHolder::User,
    })
}

/// Moves `msp/admincerts` of the folder `dir` to a folder `renewed-…`, copies `config.yaml` there,
/// and returns that folder. An MSP with NodeOUs cannot contain certificates without a role.
fn retire_admincerts(store: &Store, dir: &Path) -> Result<PathBuf, Stop> {
    let old = MspFolder::read_administration(store, &dir.join("msp"))?;
    let mut files: Vec<_> = below("msp/admincerts", &old.admincerts).collect();
    if let Some(config) = &old.config {
        files.push((PathBuf::from("msp/config.yaml"), config));
    }
    let kept = keep_in(store, dir, &files, issue::now().date())?;
    store.sync_to_disk()?;
    store.remove(&dir.join("msp/admincerts"))?;
    Ok(kept)
}

/// The path of the new certificate in an `admincerts` folder: its own file, because Fabric reads
/// only the first certificate of a file. If the last file of the day is not the certificate in use,
/// a killed run left it, and it may be overwritten.
fn administrator_file(
    store: &Store,
    dir: &Path,
    replacement: &Replacement,
    today: Date,
) -> Result<PathBuf, fs::Error> {
    let stem = format!("{}-renewed", replacement.name);
    let name = |number| dir.join(format!("{}.pem", dated(&stem, today, number)));
    let mut number = 1;
    let mut is_left = false;
    while let Some(bytes) = store.read(&name(number))? {
        is_left = !bundle::holds(&bytes, |other| other.is_same_as(&replacement.old));
        number += 1;
    }
    Ok(name(if is_left { number - 1 } else { number }))
}
