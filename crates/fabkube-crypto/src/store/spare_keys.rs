//! Keys without a certificate. A pull request may have planted them, so no CA certifies them. Their
//! certificate may be on another branch, so they are never deleted: see `match_keys.rs`.

use super::layout;
use super::reader::StoredPair;
use crate::msp::folder::read_secret_files;
use crate::x509::key::PrivateKey;
use fabkube_diagnostics::{Code, Problem, Stop};
use fabkube_fs::FileMode;
use fabkube_project::store::Store;
use std::path::Path;

/// Moves the keys that are in the way of a new pair to [`layout::unused_key_path`].
pub(crate) fn set_aside_unmatched_keys(store: &Store, pair: &StoredPair) -> Result<(), Stop> {
    if store.key_dir().is_none() {
        return Ok(());
    }
    pair.unmatched_key_paths
        .iter()
        .try_for_each(|path| set_aside_existing_key(store, path))
}

/// Writes a key, and sets aside those that are in its way.
pub(crate) fn write_key(store: &Store, path: &Path, key: &[u8]) -> Result<(), Stop> {
    if file_holds_key(store, path, key)? {
        return Ok(());
    }

    layout::gitignore_keys(store)?;
    check_gitignored(store, path)?;
    set_aside_existing_key(store, path)?;

    // Applications take the first file in `keystore`, whatever its name, so no other key may stay.
    let dir = fabkube_fs::parent(path);
    if dir.ends_with("keystore") {
        for file in read_secret_files(store, dir)? {
            if PrivateKey::parse(file.bytes.expose()).is_some() {
                set_aside_existing_key(store, &dir.join(file.name))?;
            }
        }
    }

    Ok(store.add(path, key, FileMode::Secret)?)
}

/// Removes the file at `path` if it is a copy of this key. The key must be safe in another place.
pub(crate) fn remove_if_same_key(store: &Store, path: &Path, key: &[u8]) -> Result<(), Stop> {
    if file_holds_key(store, path, key)? {
        store.remove(path)?;
    }
    Ok(())
}

/// Fails if git could commit a key at this path, because a `.gitignore` in a subfolder above it has
/// exceptions, which override the store's own rules.
pub(crate) fn check_gitignored(store: &Store, key_path: &Path) -> Result<(), Stop> {
    let is_store_root = |dir: &Path| dir.parent().is_none();
    let parent_dirs = key_path.ancestors().skip(1);
    // Exceptions in the `.gitignore` of a subfolder override the rules in the store's root.
    for dir in parent_dirs.filter(|dir| !is_store_root(dir)) {
        let gitignore = dir.join(".gitignore");
        // `Store::read` would refuse a `.gitignore` in a `keystore` folder as a private key.
        let may_have_negated_pattern = store
            .read_secret(&gitignore)?
            .is_some_and(|rules| rules.expose().contains(&b'!'));
        if may_have_negated_pattern {
            let message = "this file can make git commit a private key that belongs below it";
            let help = "remove it; if you have not written it, find out with `git log` who has";
            return Err(Problem::new(Code::KeyInPublicText, message)
                .at(&store.place(&gitignore))
                .help(help)
                .into());
        }
    }
    Ok(())
}

fn file_holds_key(store: &Store, path: &Path, key: &[u8]) -> Result<bool, Stop> {
    Ok(store
        .read_secret(path)?
        .is_some_and(|file| file.expose() == key))
}

fn set_aside_existing_key(store: &Store, path: &Path) -> Result<(), Stop> {
    // Fail if the path contains a symlink, which could lead to the key of another holder.
    store.dir().writable_path(path)?;
    let Some(key) = store.read_secret(path)? else {
        return Ok(());
    };

    let unused_key_path = layout::unused_key_path(path, key.expose());
    if !file_holds_key(store, &unused_key_path, key.expose())? {
        check_gitignored(store, &unused_key_path)?;
        store.add(&unused_key_path, key.expose(), FileMode::Secret)?;
        store.sync_to_disk()?;
    }
    Ok(store.remove(path)?)
}
