//! Reports private keys that git would commit, whatever their names.

use crate::crypto::x509::key::PrivateKey;
use fabkube_model::{Code, Place, Problem, Problems, Store, count, fs, guard};
use rayon::prelude::*;
use std::path::{Path, PathBuf};

/// Adds a warning with the files in a folder that contain a key, and that git does not ignore.
pub fn warn_of_committable_keys(store: &Store, problems: &mut Problems) {
    let dir = store.dir();
    let keys: Vec<PathBuf> = dir
        .committable()
        .into_par_iter()
        .filter(|file| holds_key(store, file))
        .collect();
    let Some(first) = keys.first() else { return };

    let name = fs::slashed(first.file_name().unwrap_or_default().as_ref());
    let message = format!(
        "git tracks or does not ignore {}",
        count(keys.len(), "private key")
    );
    let help = format!(
        "add their names, such as `{name}`, to `{}`; if git already tracks them, also run `git rm \
         --cached FILE`, and read `fabkube explain leak`",
        dir.path(".gitignore".as_ref()).display()
    );
    let places = keys.iter().map(|file| Place::file(&dir.path(file)));
    problems.push(
        Problem::new(Code::KeysNotIgnored, message)
            .at_all(places)
            .help(help),
    );
}

/// Unreadable files are reported by the code that needs them.
fn holds_key(store: &Store, file: &Path) -> bool {
    let Some(keys) = store.key_dir() else {
        // A review goes by names. An empty file only keeps its folder in git.
        return fs::is_key_file(file)
            && store
                .path(file)
                .metadata()
                .is_ok_and(|found| found.len() > 0);
    };
    let bytes = keys.read(file).ok().flatten();
    bytes.is_some_and(|bytes| {
        guard::holds_key(bytes.expose()) || PrivateKey::parse(bytes.expose()).is_some()
    })
}
