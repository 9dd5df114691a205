//! Replaces files. The old ones are copied first, and a run that is killed leaves each file either
//! old or new.

use super::{CertificateHolder, Renewed};
use crate::msp::folder::{MspFolder, PemFile};
use crate::store::layout;
use crate::store::missing::msp_files::config_with_node_ous;
use crate::store::reader::StoredOrg;
use crate::x509::certificate::Certificate;
use crate::x509::{bundle, issue};
use fabkube_diagnostics::{Progress, Stop};
use fabkube_fs::{FileMode, NewFile};
use fabkube_network::Org;
use fabkube_project::store::{Store, dated_name};
use std::path::{Path, PathBuf};
use time::{Date, OffsetDateTime};

/// A certificate that will replace another one. Paths are relative to the store.
pub(super) struct Replacement {
    /// The folder of the member or org, where the old certificate is kept.
    pub holder_dir: PathBuf,
    /// The holder's common name in the user's files.
    pub holder_name: String,
    /// The file of the certificate.
    pub cert_path: PathBuf,
    pub old_cert: Certificate,
    pub new_cert: Certificate,
    /// The other files that contain the old certificate.
    pub copy_paths: Vec<PathBuf>,
    /// The `admincerts` folders that contain the old certificate. The new one is added next to it,
    /// because channels still contain the old one.
    pub admincerts_dirs: Vec<PathBuf>,
    pub holder: CertificateHolder,
}

/// Whether one certificate can be a renewal of the other. Its subject may have got a role. Another
/// CA's certificate for the same key is not a renewal.
pub(super) fn has_same_key_and_issuer(first: &Certificate, second: &Certificate) -> bool {
    (&first.key_fingerprint, &first.issuer) == (&second.key_fingerprint, &second.issuer)
}

/// The newer of two files with certificates, or `right_pem` if both are equally new; `None` if
/// neither can be a renewal of the other.
pub fn newer_with_same_key<'a>(left_pem: &'a [u8], right_pem: &'a [u8]) -> Option<&'a [u8]> {
    let left_chain = Certificate::parse_all(left_pem);
    let right_chain = Certificate::parse_all(right_pem);
    let is_renewal = left_chain.len() == right_chain.len()
        && left_chain
            .iter()
            .zip(&right_chain)
            .all(|(left, right)| has_same_key_and_issuer(left, right));
    if !is_renewal {
        return None;
    }

    let left_leaf = left_chain.first()?;
    let right_leaf = right_chain.first()?;
    let is_left_newer = recency(left_leaf) > recency(right_leaf);
    Some(if is_left_newer { left_pem } else { right_pem })
}

/// A key by which newer certificates come later. After a CA has expired, a renewed certificate can
/// start before the expired one that it replaces.
fn recency(certificate: &Certificate) -> impl Ord {
    let is_valid = certificate.not_after > issue::now();
    (is_valid, certificate.not_before, certificate.not_after)
}

/// The newer of two certificates of the same holder, which may have got a new key. `None` if one is
/// unreadable, or if they have different subjects and neither is a renewal of the other.
pub fn newer_of_same_holder<'a>(left_pem: &'a [u8], right_pem: &'a [u8]) -> Option<&'a [u8]> {
    let left_cert = Certificate::parse(left_pem).ok()?;
    let right_cert = Certificate::parse(right_pem).ok()?;
    if let Some(newer_pem) = newer_with_same_key(left_pem, right_pem) {
        return Some(newer_pem);
    }

    if left_cert.subject != right_cert.subject {
        None
    } else if left_cert.not_before > right_cert.not_before {
        Some(left_pem)
    } else {
        Some(right_pem)
    }
}

/// Gives files in a folder the content that another party sent, or removes those that have `None`.
/// Returns the folder with copies of the old ones.
pub fn archive_and_replace(
    store: &Store,
    dir: &Path,
    changes: &[(&Path, Option<&[u8]>)],
) -> Result<PathBuf, Stop> {
    let mut old_files = Vec::new();
    for (path, _) in changes {
        let bytes = store.read(&dir.join(path))?;
        old_files.push((path.to_path_buf(), bytes.unwrap_or_default()));
    }
    let archive_dir = archive_files(store, dir, &old_files, issue::now().date())?;
    store.sync_to_disk()?;

    for (path, new_contents) in changes {
        match new_contents {
            Some(new_contents) => store.replace(&dir.join(path), new_contents)?,
            None => store.remove(&dir.join(path))?,
        }
    }
    Ok(archive_dir)
}

/// Copies the old certificates into dated folders. These are outside of `msp`, because Fabric reads
/// every file of `signcerts`, and tools copy whole `msp` folders. Returns the new paths, in order.
pub(super) fn archive_old_certificates(
    store: &Store,
    replacements: &[Replacement],
    now: OffsetDateTime,
) -> Result<Vec<PathBuf>, Stop> {
    let mut archive_paths = Vec::new();
    for replacement in replacements {
        let relative_path = replacement
            .cert_path
            .strip_prefix(&replacement.holder_dir)
            .unwrap_or(&replacement.cert_path);
        let files = [(relative_path.to_path_buf(), &replacement.old_cert.pem)];
        let archive_dir = archive_files(store, &replacement.holder_dir, &files, now.date())?;
        archive_paths.push(archive_dir.join(relative_path));
    }
    Ok(archive_paths)
}

/// The content of each file, with its path in `folder`, for a copy in a folder `renewed-…`.
pub(super) fn with_paths_under<'f>(
    folder: &'f str,
    files: &'f [PemFile],
) -> impl Iterator<Item = (PathBuf, &'f Vec<u8>)> {
    files
        .iter()
        .map(move |file| (Path::new(folder).join(&file.name), &file.bytes))
}

/// Copies files to today's newest folder `renewed-…` in `dir`, and returns that folder. Starts a
/// new one if the newest has other contents under the same names, so later folders have later
/// files. A killed run may have copied some already.
pub(super) fn archive_files(
    store: &Store,
    dir: &Path,
    files: &[(PathBuf, impl AsRef<[u8]>)],
    today: Date,
) -> Result<PathBuf, Stop> {
    // Reuse today's last archive, unless it has other content under one of these paths.
    let mut archive_number = last_archive_number(store, dir, today)?;
    loop {
        let archive_dir = dir.join(dated_name(layout::RENEWED_PREFIX, today, archive_number));
        let mut new_files = Vec::new();
        let mut has_conflict = false;
        for (path, bytes) in files {
            let bytes = bytes.as_ref();
            let mode = FileMode::Public;
            match store.read(&archive_dir.join(path))? {
                Some(archived_bytes) => has_conflict |= archived_bytes != bytes,
                None => new_files.push(NewFile { path, bytes, mode }),
            }
        }
        if !has_conflict {
            store.add_all(&archive_dir, &new_files)?;
            return Ok(archive_dir);
        }
        archive_number += 1;
    }
}

/// The highest number among today's archive folders in `dir`; 1 if there are none.
fn last_archive_number(store: &Store, dir: &Path, today: Date) -> Result<u32, Stop> {
    // The first folder of a day has no suffix, and later ones end with `.2`, `.3` and so on.
    // Numbers can have gaps, where another branch has left a folder behind.
    let first_number = 1;
    let first_folder = dated_name(layout::RENEWED_PREFIX, today, first_number);
    let prefix = format!("{first_folder}.");
    let highest_suffix = store
        .list(dir)?
        .iter()
        .filter_map(|name| name.strip_prefix(&prefix)?.parse::<u16>().ok())
        .max();
    Ok(highest_suffix.map_or(first_number, u32::from))
}

/// Writes the new certificates. If that fails halfway, the message lists the remaining ones.
pub(super) fn write_replacements(
    store: &Store,
    replacements: &[Replacement],
    now: OffsetDateTime,
    progress: &dyn Progress,
) -> Result<(), Stop> {
    for (done_count, replacement) in replacements.iter().enumerate() {
        if let Err(error) = write_replacement(store, replacement, now.date()) {
            let remaining_lines: Vec<String> = replacements[done_count..]
                .iter()
                .map(|replacement| format!("\n  {}", store.path(&replacement.cert_path).display()))
                .collect();
            progress.note(&format!(
                "renewed {done_count} of {} certificates; fix the error, then run the same command \
                 again for the others:{}",
                replacements.len(),
                remaining_lines.concat()
            ));
            return Err(error.into());
        }
    }
    Ok(())
}

fn write_replacement(
    store: &Store,
    replacement: &Replacement,
    today: Date,
) -> Result<(), fabkube_fs::Error> {
    let Replacement {
        cert_path,
        old_cert,
        new_cert,
        ..
    } = replacement;
    for dir in &replacement.admincerts_dirs {
        let admincert_path = new_admincert_path(store, dir, replacement, today)?;
        store.replace(&admincert_path, &new_cert.pem)?;
    }

    // Match by key, so that a renewed certificate left by an interrupted run is replaced too.
    let is_old_cert = |candidate: &Certificate| has_same_key_and_issuer(old_cert, candidate);
    // Write the copies before `cert_path`, so that the next run repeats an interrupted renewal.
    for target in replacement.copy_paths.iter().chain([cert_path]) {
        let old_pem = store.read(target)?.unwrap_or_default();
        let new_pem = bundle::replace_certificates(&old_pem, is_old_cert, &new_cert.pem);
        store.replace(target, &new_pem)?;
    }
    Ok(())
}

/// Switches an org's MSP from `admincerts` to NodeOUs. `config.yaml` is written last: until it
/// defines NodeOUs, the next run starts again.
pub(super) fn enable_node_ous(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
) -> Result<Renewed, Stop> {
    let archive_dir = retire_admincerts(store, &org.dir())?;
    let config_path = layout::org_msp_dir(org).join("config.yaml");
    store.replace(
        &config_path,
        config_with_node_ous(org, stored_org).as_bytes(),
    )?;

    // The change is reported like a renewal, with `config.yaml` in place of a certificate.
    Ok(Renewed {
        path: store.path(&config_path),
        archive_path: store.path(&archive_dir),
        copy_count: 0,
        admincerts_count: 0,
        added_sans: Vec::new(),
        removed_sans: Vec::new(),
        // Of the holders, only nodes and CAs add advice about restarts.
        holder: CertificateHolder::User,
    })
}

/// Moves `msp/admincerts` of the folder `dir` to a folder `renewed-…`, copies `config.yaml` there,
/// and returns that folder. An MSP with NodeOUs cannot contain certificates without a role.
fn retire_admincerts(store: &Store, dir: &Path) -> Result<PathBuf, Stop> {
    let old_msp = MspFolder::read_admin_files(store, &dir.join("msp"))?;
    let mut files: Vec<_> = with_paths_under("msp/admincerts", &old_msp.admincerts).collect();
    if let Some(config) = &old_msp.config_yaml {
        files.push((PathBuf::from("msp/config.yaml"), config));
    }
    let archive_dir = archive_files(store, dir, &files, issue::now().date())?;
    store.sync_to_disk()?;
    store.remove(&dir.join("msp/admincerts"))?;
    Ok(archive_dir)
}

/// The path of the new certificate in an `admincerts` folder: its own file, because Fabric reads
/// only the first certificate of a file. If the last file of the day is not the certificate in use,
/// a killed run left it, and it may be overwritten.
fn new_admincert_path(
    store: &Store,
    dir: &Path,
    replacement: &Replacement,
    today: Date,
) -> Result<PathBuf, fabkube_fs::Error> {
    let stem = format!("{}-renewed", replacement.holder_name);
    let numbered_path = |number| dir.join(format!("{}.pem", dated_name(&stem, today, number)));
    let mut unused_number = 1;
    let mut last_pem = None;
    while let Some(pem) = store.read(&numbered_path(unused_number))? {
        last_pem = Some(pem);
        unused_number += 1;
    }

    // If the previous renewal finished, the last file holds the certificate that is now being
    // replaced. If not, that file is a leftover of an interrupted run, so overwrite it.
    let is_old_cert = |candidate: &Certificate| candidate.is_same_as(&replacement.old_cert);
    let is_last_file_stale =
        last_pem.is_some_and(|pem| !bundle::contains_certificate(&pem, is_old_cert));
    if is_last_file_stale {
        Ok(numbered_path(unused_number - 1))
    } else {
        Ok(numbered_path(unused_number))
    }
}
