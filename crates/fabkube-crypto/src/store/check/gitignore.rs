//! Makes git ignore private keys, whatever their names. Reports those that it would still commit,
//! and files that it would write over keys.

use crate::store::layout;
use crate::x509::key::PrivateKey;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Place, Problem, Problems};
use fabkube_fs::{KeyListings, key_detection};
use fabkube_project::store::Store;
use rayon::prelude::*;
use std::path::{Path, PathBuf};

/// Makes git ignore the keys that are already on disk, such as those of cryptogen or of a company's
/// CA. Writes at once, even if the store stages its changes. A failure is left to
/// [`warn_of_committable_keys`].
pub fn gitignore_existing_keys(store: &Store, listings: &KeyListings) {
    layout::gitignore_keys_now(store);

    let dir = store.dir();
    let unusual_keys = dir.committable_files_after_git_init(dir, listings, |file| {
        layout::has_unusual_key_name(file) && contains_private_key(store, file)
    });
    for key_path in unusual_keys.unwrap_or_default() {
        let _ = layout::gitignore_unusual_key(store, &key_path);
    }
}

/// Makes git ignore the keys on disk, and warns of those that it would still commit.
pub fn protect_existing_keys(store: &Store, listings: &KeyListings, problems: &mut Problems) {
    // A repository usually ignores all keys already, and then one search is enough.
    if store.dir().work_tree().is_some() {
        layout::gitignore_keys_now(store);
        let mut findings = Problems::new();
        warn_of_committable_keys(store, &mut findings);
        if findings.is_empty() {
            return;
        }
    }
    gitignore_existing_keys(store, listings);
    warn_of_committable_keys(store, problems);
}

/// Adds a warning with the files in a folder that contain a key or take its place, and that git
/// does not ignore.
pub fn warn_of_committable_keys(store: &Store, problems: &mut Problems) {
    warn_of_keys_among(store.dir().committable_files(), store, problems);
}

/// Like [`warn_of_committable_keys`], for a list of the store's files that git would commit.
pub fn warn_of_keys_among(
    committable_files: Result<Vec<PathBuf>, fabkube_fs::GitError>,
    store: &Store,
    problems: &mut Problems,
) {
    let dir = store.dir();
    let committable_files = committable_files.unwrap_or_else(|error| {
        problems.push(error.into());
        Vec::new()
    });
    let key_files: Vec<PathBuf> = committable_files
        .into_par_iter()
        .filter(|file| could_overwrite_key(store, file) || contains_private_key(store, file))
        .collect();
    let Some(first_file) = key_files.first() else {
        return;
    };

    let example_name = first_file.file_name().unwrap_or_default().to_string_lossy();
    let message = format!(
        "git tracks or does not ignore {}",
        count(key_files.len(), "private key")
    );
    let help = format!(
        "if a render does not make git ignore them, add their names, such as `{example_name}`, to `{}`\n\
         if git already tracks them, also run `git rm --cached FILE`, and read `fabkube explain \
         leak`\n\
         if a pull request adds them, do not check it out: git would overwrite your keys",
        dir.display_path(".gitignore".as_ref()).display()
    );
    let places = key_files
        .iter()
        .map(|file| Place::file(&dir.display_path(file)));
    problems.push(
        Problem::new(Code::KeysNotIgnored, message)
            .at_places(places)
            .help(help),
    );
}

/// Whether a file has a path at which git would overwrite keys. A checkout deletes the ignored
/// files that are in its way, so the content does not matter. A folder can replace a key too, and a
/// file can replace a folder of keys.
fn could_overwrite_key(store: &Store, file: &Path) -> bool {
    // macOS and Windows ignore case. Going through upper case also folds letters such as `ſ`.
    let case_folded_path = fabkube_fs::to_slash_path(file)
        .to_uppercase()
        .to_lowercase();
    // `is_key_file` expects the spelling `peerOrganizations` or `ordererOrganizations`.
    let normalized_path =
        PathBuf::from(case_folded_path.replace("organizations/", "Organizations/"));
    let name = case_folded_path.rsplit('/').next().unwrap_or_default();
    // A checkout would replace a whole folder of keys with a file of the same name.
    if layout::is_key_folder(name) {
        return true;
    }

    let is_placeholder = [".gitkeep", ".keep", ".gitignore"].contains(&name)
        && store
            .path(file)
            .metadata()
            .is_ok_and(|metadata| metadata.len() == 0);
    if is_placeholder {
        // An empty placeholder is harmless, unless one of its parent folders has a key's path.
        normalized_path
            .ancestors()
            .skip(1)
            .any(fabkube_fs::is_key_file)
    } else {
        normalized_path.ancestors().any(fabkube_fs::is_key_file)
    }
}

/// Whether a file contains a private key. False if the store does not open keys, as in a review, or
/// if the file is unreadable, because git cannot commit it then.
fn contains_private_key(store: &Store, file: &Path) -> bool {
    let Some(key_dir) = store.key_dir() else {
        return false;
    };
    if store.is_known_to_be_public(file) {
        return false;
    }
    let Ok(Some(bytes)) = key_dir.read(file) else {
        return false;
    };
    key_detection::contains_private_key(bytes.expose())
        || PrivateKey::parse(bytes.expose()).is_some()
}
