//! Recognizes the paths at which private keys are kept.

use crate::{TEMPORARY_PREFIX, VERSION_FILE, parent};
use std::path::Path;

/// Whether a path has a component `ordererOrganizations` or `peerOrganizations`, as in cryptogen's
/// tree.
pub fn is_in_key_tree(path: &Path) -> bool {
    path.iter()
        .any(|name| name == "ordererOrganizations" || name == "peerOrganizations")
}

/// Whether a folder is that of a node or a user in cryptogen's tree.
pub fn is_identity_dir(dir: &Path) -> bool {
    ["peers", "orderers", "users"]
        .iter()
        .any(|kind| parent(dir).ends_with(kind))
        && is_in_key_tree(dir)
}

/// Whether a real path is one at which fabkube or Fabric's tools keep a private key, in any project
/// or environment. A pull request cannot move a key, because git does not have it.
pub fn is_key_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let folder = parent(path);

    let has_key_suffix = ["_sk", ".key", "-key.pem"]
        .iter()
        .any(|suffix| name.ends_with(suffix));
    let is_sealed = path.extension().is_some_and(|extension| extension == "age");
    let is_unsealed_in_keystore = folder.ends_with("keystore") && !is_sealed;
    let is_fabric_key = (has_key_suffix || is_unsealed_in_keystore) && is_in_key_tree(folder);

    let is_backup_key = name == "backup.key" || name.ends_with(".backup.key");
    // An interrupted write can leave a key under a temporary name.
    let is_temporary = path.iter().any(|part| {
        part != VERSION_FILE
            && part
                .as_encoded_bytes()
                .starts_with(TEMPORARY_PREFIX.as_bytes())
    });
    let is_secret_manifest = name.ends_with(".secret.yaml");
    is_fabric_key || is_backup_key || is_temporary || is_secret_manifest
}
