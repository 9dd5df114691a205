//! `crypto restore`: goes back to the network that `--new-network` has replaced.

use crate::crypto::{self, Replaced};
use fabkube_model::diag::{Progress, Stop};
use fabkube_model::fs::{self, Dir, FileMode};
use fabkube_model::project::Project;
use fabkube_model::store::Store;
use std::path::{Path, PathBuf};

/// Brings back the keys, blocks and lock file of a replaced network. Returns the name of the folder
/// that keeps the current ones. It reads no YAML file, because those may describe either network.
pub fn restore(project: &Project, folder: &Path, progress: &dyn Progress) -> Result<PathBuf, Stop> {
    let mut keys = Store::with_keys(&project.crypto_store())?.begin();
    let mut blocks = Store::open(&project.artifacts_store())?.begin();
    keys.dir().check_keys_are_not_linked()?;
    let dir_lock = keys.lock_exclusive(progress)?;
    let lock_file = project.lock_file();
    fs::named::check_writable(&lock_file)?;
    blocks.dir().try_writing()?;

    let wanted = Replaced::open(&keys, folder)?;
    wanted.stage_public_files(&keys, &blocks)?;
    wanted.finish()?;
    let current = Replaced::create(&keys, &blocks, fs::named::read(&lock_file)?.as_deref())?;
    keys.commit()?;
    wanted.return_private_files(&keys)?;
    blocks.commit()?;
    match wanted.lock()? {
        Some(bytes) => fs::named::write(&lock_file, &bytes, FileMode::Public)?,
        None => Dir::named(&lock_file.folder())?.remove(Path::new("fabkube.lock"))?,
    }
    current.finish()?;

    // Keys that were replaced later are in other folders.
    drop(dir_lock);
    crypto::open_keys(&project.crypto_store())?;
    Ok(current.name)
}
