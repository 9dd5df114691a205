//! The certificate chooses its key. Git changes certificates with each branch, and leaves private
//! keys where they are. So commands first move each key to its certificate, where Fabric's programs
//! look for it too. A key never leaves the folders of its holder: the current one, and those that
//! new networks have replaced.

use super::reader::retired;
use super::sealed::backup_key::{self, BackupPublicFile};
use super::sealed::candidate_certificates;
use super::{layout, spare_keys};
use crate::msp::folder::read_secret_files;
use crate::x509::certificate::Certificate;
use crate::x509::key::{KeyMatch, PrivateKey};
use fabkube_diagnostics::{NoProgress, Stop};
use fabkube_fs::{SecretBytes, UserPath};
use fabkube_network::OrgKind;
use fabkube_project::store::Store;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Opens a store with its private keys, each beside its certificate. The caller must not have
/// locked it yet.
pub fn open_key_store(dir: &UserPath) -> Result<Store, Stop> {
    let store = Store::open_for_private_keys(dir)?;
    if !plan_moves(&store).is_empty() && store.dir().check_can_create_files().is_ok() {
        move_keys(&Store::open_for_private_keys(dir)?)?;
    }
    Ok(store)
}

/// A private key that has to move to its certificate.
struct KeyMove {
    key: SecretBytes,
    /// The file to remove afterwards; `None` if a certificate needs the key there too.
    file_to_remove: Option<PathBuf>,
    destination: PathBuf,
}

fn move_keys(store: &Store) -> Result<(), Stop> {
    let _dir_lock = store.lock_exclusive(&NoProgress)?;
    // Plan again, because another run may have changed the store before the lock was taken.
    let moves = plan_moves(store);
    for key_move in &moves {
        spare_keys::write_key(store, &key_move.destination, key_move.key.expose())?;
    }
    // The new files must be on disk before the old ones go, or a crash could lose a key.
    store.sync_to_disk()?;

    for key_move in &moves {
        let key = key_move.key.expose();
        if let Some(old_file) = &key_move.file_to_remove {
            spare_keys::remove_if_same_key(store, old_file, key)?;
        }
        // The key may have been set aside earlier, and that copy is now redundant.
        let unused_copy = layout::unused_key_path(&key_move.destination, key);
        spare_keys::remove_if_same_key(store, &unused_copy, key)?;
    }
    Ok(())
}

/// The moves that bring each key in the store to its certificate. Unreadable files are skipped: the
/// code that needs them reports them.
fn plan_moves(store: &Store) -> Vec<KeyMove> {
    let children_of = |dir: PathBuf| {
        let names = store.list(&dir).unwrap_or_default();
        names.into_iter().map(move |name| dir.join(name))
    };
    let mut holder_dirs = Vec::new();
    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for org_dir in children_of(layout::orgs_dir(kind)) {
            for member_folder in layout::MEMBER_FOLDERS {
                holder_dirs.extend(children_of(org_dir.join(member_folder)));
            }
            // An org's own folder holds the keys of its CAs.
            holder_dirs.push(org_dir);
        }
    }

    let replaced_network_dirs = layout::replaced_network_dirs(store).unwrap_or_default();
    let mut key_moves: Vec<_> = holder_dirs
        .par_iter()
        .flat_map_iter(|holder_dir| {
            plan_holder_moves(store, holder_dir, &replaced_network_dirs).unwrap_or_default()
        })
        .collect();
    if let Ok(Some(backup_move)) = plan_backup_key_move(store, &replaced_network_dirs) {
        key_moves.push(backup_move);
    }
    key_moves
}

/// A key in the folder of a holder.
struct HeldKey {
    path: PathBuf,
    key: PrivateKey,
    is_beside_its_certificate: bool,
}

fn matches_any(key: &PrivateKey, certificates: &[Certificate]) -> bool {
    certificates
        .iter()
        .any(|certificate| key.matches_certificate(certificate) == KeyMatch::Yes)
}

fn read_keys(
    store: &Store,
    dir: &Path,
    certificates: &[Certificate],
) -> Result<Vec<HeldKey>, Stop> {
    let mut held_keys = Vec::new();
    for file in read_secret_files(store, dir)? {
        let path = dir.join(file.name);
        if let Some(key) = PrivateKey::parse(file.bytes.expose()) {
            // This fails for a symbolic link, which could lead to the key of another holder.
            store.dir().writable_path(&path)?;
            let is_beside_its_certificate = matches_any(&key, certificates);
            held_keys.push(HeldKey {
                path,
                key,
                is_beside_its_certificate,
            });
        }
    }
    Ok(held_keys)
}

/// The keys in a folder, none of which a certificate needs there.
fn read_spare_keys(store: &Store, dir: &Path) -> Result<Vec<HeldKey>, Stop> {
    read_keys(store, dir, &[])
}

/// The keys in a folder that a holder has had in a replaced network.
fn read_replaced_network_keys(
    store: &Store,
    former_holder_dir: &Path,
    holder_dir: &Path,
) -> Result<Vec<HeldKey>, Stop> {
    if !store.exists(former_holder_dir)? {
        return Ok(Vec::new());
    }
    let mut replaced_keys = read_spare_keys(store, &former_holder_dir.join(layout::UNUSED_DIR))?;
    let mut dirs = retired::archive_dirs(store, former_holder_dir)?;
    dirs.push(former_holder_dir.to_owned());
    for dir in dirs {
        for relative_key_path in layout::relative_key_paths(holder_dir) {
            let key_path = dir.join(relative_key_path);
            replaced_keys.extend(read_spare_keys(store, fabkube_fs::parent(&key_path))?);
        }
    }
    Ok(replaced_keys)
}

fn plan_holder_moves(
    store: &Store,
    holder_dir: &Path,
    replaced_network_dirs: &[PathBuf],
) -> Result<Vec<KeyMove>, Stop> {
    let archive_dirs = retired::archive_dirs(store, holder_dir)?;
    let mut held_keys = read_spare_keys(store, &holder_dir.join(layout::UNUSED_DIR))?;
    for network_dir in replaced_network_dirs {
        held_keys.extend(read_replaced_network_keys(
            store,
            &network_dir.join(holder_dir),
            holder_dir,
        )?);
    }
    if archive_dirs.is_empty() && held_keys.is_empty() {
        return Ok(Vec::new());
    }

    let dirs_newest_first = std::iter::once(holder_dir.to_owned()).chain(archive_dirs);
    let mut slots = Vec::new();
    for dir in dirs_newest_first {
        for path in layout::relative_key_paths(holder_dir).map(|key_path| dir.join(key_path)) {
            let certificates = candidate_certificates(store, &path)?;
            held_keys.extend(read_keys(store, fabkube_fs::parent(&path), &certificates)?);
            slots.push(KeySlot { path, certificates });
        }
    }
    Ok(moves_to_fill_slots(slots, &held_keys))
}

/// A path at which the key for one of `certificates` is expected.
struct KeySlot {
    path: PathBuf,
    certificates: Vec<Certificate>,
}

fn moves_to_fill_slots(slots_newest_first: Vec<KeySlot>, held_keys: &[HeldKey]) -> Vec<KeyMove> {
    // After a renewal, a key matches several certificates. Place it only beside the newest.
    let mut placed_keys = BTreeSet::new();
    let mut moves = Vec::new();
    for slot in slots_newest_first {
        let matching_keys: Vec<_> = held_keys
            .iter()
            .filter(|held_key| matches_any(&held_key.key, &slot.certificates))
            .collect();
        let key_in_place = matching_keys
            .iter()
            .find(|held_key| held_key.path.parent() == slot.path.parent());
        if let Some(held_key) = key_in_place {
            placed_keys.insert(held_key.key.fingerprint());
            continue;
        }

        let Some(misplaced_key) = matching_keys.first() else {
            continue;
        };
        let is_newest_slot_for_key = placed_keys.insert(misplaced_key.key.fingerprint());
        if is_newest_slot_for_key {
            // Copy the key instead of moving it if a certificate in its current folder needs it.
            let file_to_remove = if misplaced_key.is_beside_its_certificate {
                None
            } else {
                Some(misplaced_key.path.clone())
            };
            moves.push(KeyMove {
                key: SecretBytes::copy_of(misplaced_key.key.pem().as_bytes()),
                file_to_remove,
                destination: slot.path,
            });
        }
    }
    moves
}

/// The move that brings back the key that `backup.pub` names, if it was set aside. Its proofs are
/// checked when it is used.
fn plan_backup_key_move(
    store: &Store,
    replaced_network_dirs: &[PathBuf],
) -> Result<Option<KeyMove>, Stop> {
    let Some(public_file) = BackupPublicFile::read(store)? else {
        return Ok(None);
    };
    let unused_dir = Path::new(layout::UNUSED_DIR);
    let unused_paths = store
        .list(unused_dir)?
        .into_iter()
        .map(|name| unused_dir.join(name));
    let replaced_paths = replaced_network_dirs
        .iter()
        .map(|dir| dir.join(layout::BACKUP_KEY));

    for path in unused_paths.chain(replaced_paths) {
        if let Ok(Some(key)) = store.read_secret(&path)
            && backup_key::recipient_of(key.expose()).as_ref() == Some(&public_file.recipient)
        {
            return Ok(Some(KeyMove {
                key,
                file_to_remove: Some(path),
                destination: layout::BACKUP_KEY.into(),
            }));
        }
    }
    Ok(None)
}
