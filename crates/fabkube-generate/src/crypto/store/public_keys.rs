//! Lists the keys in a folder without opening a private one.

use super::layout;
use crate::crypto::x509::certificate::key_fingerprint;
use fabkube_model::fs::{self, Dir};
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The fingerprints of the CAs and members in these folders of orgs, and the public key for
/// backups. Unreadable files are reported by the code that needs them.
pub(crate) fn public_keys(dir: &Dir, orgs: &BTreeSet<PathBuf>) -> BTreeSet<String> {
    let mut keys: BTreeSet<String> = orgs
        .par_iter()
        .flat_map(|org| dir.walk(org).unwrap_or_default())
        .filter(|file| is_of_holder(file))
        .filter_map(|file| key_fingerprint(&dir.read(&file).ok()??))
        .collect();
    if let Ok(Some(bytes)) = dir.read(layout::BACKUP_PUBLIC.as_ref()) {
        let text = String::from_utf8_lossy(&bytes);
        keys.extend(
            text.split_whitespace()
                .find(|word| word.starts_with("age1"))
                .map(str::to_owned),
        );
    }
    keys
}

/// Whether a file is the own certificate of a CA or a member. Certificates that an MSP only trusts
/// do not count: a company's root can have several networks below it.
fn is_of_holder(file: &Path) -> bool {
    let folder = fs::parent(file);
    let is_of_ca = folder.ends_with("ca") || folder.ends_with("tlsca");
    is_of_ca && file.to_string_lossy().ends_with("-cert.pem")
        || folder.ends_with("signcerts")
        || file.ends_with("tls/server.crt")
        || file.ends_with("tls/client.crt")
}
