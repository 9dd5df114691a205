//! Lists the keys in a folder without opening a private one.

use super::layout;
use crate::x509::certificate::key_fingerprint;
use fabkube_fs::Dir;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const AGE_RECIPIENT_PREFIX: &str = "age1";

/// The fingerprints of the CAs and members in these folders of orgs, and the public key for
/// backups. Unreadable files are reported by the code that needs them.
pub fn public_key_fingerprints(dir: &Dir, org_dirs: &BTreeSet<PathBuf>) -> BTreeSet<String> {
    let mut keys: BTreeSet<String> = org_dirs
        .par_iter()
        .flat_map(|org_dir| dir.walk(org_dir).unwrap_or_default())
        .filter(|file| is_ca_or_member_certificate(file))
        .filter_map(|file| dir.read(&file).ok().flatten())
        .filter_map(|bytes| key_fingerprint(&bytes))
        .collect();

    if let Ok(Some(bytes)) = dir.read(layout::BACKUP_PUBLIC_KEY.as_ref()) {
        let text = String::from_utf8_lossy(&bytes);
        let backup_key = text
            .split_whitespace()
            .find(|word| word.starts_with(AGE_RECIPIENT_PREFIX));
        if let Some(backup_key) = backup_key {
            keys.insert(backup_key.to_owned());
        }
    }
    keys
}

/// Whether a file is the own certificate of a CA or a member. Certificates that an MSP only trusts
/// do not count: a company's root can have several networks below it.
fn is_ca_or_member_certificate(file: &Path) -> bool {
    let folder = fabkube_fs::parent(file);
    let is_in_ca_folder = folder.ends_with("ca") || folder.ends_with("tlsca");
    is_in_ca_folder && file.to_string_lossy().ends_with("-cert.pem")
        || folder.ends_with("signcerts")
        || file.ends_with("tls/server.crt")
        || file.ends_with("tls/client.crt")
}
