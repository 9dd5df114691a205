//! `crypto restore`: goes back to the network that `--new-network` has replaced.

use fabkube_crypto::NetworkArchive;
use fabkube_diagnostics::{Progress, Stop};
use fabkube_fs::{Dir, FileMode, KeyListings};
use fabkube_project::Project;
use fabkube_project::store::Store;
use std::path::{Path, PathBuf};

/// Brings back the keys, blocks and lock file of a replaced network. Returns the name of the folder
/// that keeps the current ones. It reads no YAML file, because those may describe either network.
pub fn restore(
    project: &Project,
    archive_dir: &Path,
    progress: &dyn Progress,
) -> Result<PathBuf, Stop> {
    let mut key_store = Store::open_for_private_keys(&project.crypto_dir())?.begin_staging();
    let mut block_store = Store::open(&project.blocks_dir())?.begin_staging();
    key_store
        .dir()
        .check_keys_are_not_linked(&KeyListings::default())?;
    let store_guard = key_store.lock_exclusive(progress)?;
    let lock_file_path = project.lock_file();
    fabkube_fs::named::check_writable(&lock_file_path)?;
    block_store.dir().check_can_create_files()?;

    let archive_to_restore = NetworkArchive::open(&key_store, archive_dir)?;
    archive_to_restore.stage_public_files(&key_store, &block_store)?;
    // With a leftover marker, `NetworkArchive::create` could mistake this archive for one that it
    // has not finished.
    archive_to_restore.remove_unfinished_marker()?;
    let current_network_archive = NetworkArchive::create(
        &key_store,
        &block_store,
        fabkube_fs::named::read(&lock_file_path)?.as_deref(),
    )?;

    key_store.commit()?;
    archive_to_restore.restore_private_files(&key_store)?;
    block_store.commit()?;
    match archive_to_restore.read_lock_file()? {
        Some(bytes) => fabkube_fs::named::write(&lock_file_path, &bytes, FileMode::Public)?,
        None => {
            Dir::from_user_path(&lock_file_path.parent_dir())?.remove(Path::new("fabkube.lock"))?;
        }
    }
    current_network_archive.remove_unfinished_marker()?;

    // Private keys that were replaced after archiving are in other archives. Reopening the store
    // puts each key back beside its certificate.
    drop(store_guard);
    fabkube_crypto::open_key_store(&project.crypto_dir())?;
    Ok(current_network_archive.dir_name)
}
