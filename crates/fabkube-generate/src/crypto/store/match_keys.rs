//! The certificate chooses its key. Git changes certificates with each branch, and leaves private
//! keys where they are. So commands first move each key to its certificate, where Fabric's programs
//! look for it too. A key never leaves the folders of its holder: the current one, and those that
//! new networks have replaced.

use super::reader::retired;
use super::sealed::backup_key::{self, BackupPublicFile};
use super::sealed::certificates_near;
use super::{layout, spare_keys};
use crate::crypto::msp::folder::files_with_keys;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::key::{Fit, PrivateKey};
use fabkube_model::diag::{Silent, Stop};
use fabkube_model::fs::{self, NamedPath, SecretBytes};
use fabkube_model::network::OrgKind;
use fabkube_model::store::Store;
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Opens a store with its private keys, each beside its certificate. The caller must not have
/// locked it yet.
pub fn open_keys(dir: &NamedPath) -> Result<Store, Stop> {
    let store = Store::with_keys(dir)?;
    if !moves(&store).is_empty() && store.dir().try_writing().is_ok() {
        arrange(&Store::with_keys(dir)?)?;
    }
    Ok(store)
}

/// A private key that has to move to its certificate.
struct Move {
    key: SecretBytes,
    /// The file to remove afterwards; `None` if a certificate needs the key there too.
    from: Option<PathBuf>,
    to: PathBuf,
}

fn arrange(store: &Store) -> Result<(), Stop> {
    let _dir_lock = store.lock_exclusive(&Silent)?;
    // Another run may have changed the store meanwhile.
    let moves = moves(store);
    for Move { key, to, .. } in &moves {
        spare_keys::put(store, to, key.expose())?;
    }
    store.sync_to_disk()?;
    for Move { key, from, to } in &moves {
        for copy in from.iter().chain([&layout::unused(to, key.expose())]) {
            spare_keys::remove_copy(store, copy, key.expose())?;
        }
    }
    Ok(())
}

/// The moves that bring each key in the store to its certificate. Unreadable files are skipped: the
/// code that needs them reports them.
fn moves(store: &Store) -> Vec<Move> {
    let inside = |dir: PathBuf| {
        let names = store.list(&dir).unwrap_or_default();
        names.into_iter().map(move |name| dir.join(name))
    };
    let mut holders = Vec::new();
    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for org in inside(kind.dir("")) {
            for section in layout::MEMBER_SECTIONS {
                holders.extend(inside(org.join(section)));
            }
            holders.push(org);
        }
    }
    let replaced = layout::replaced_dirs(store).unwrap_or_default();
    let mut moves: Vec<_> = holders
        .par_iter()
        .flat_map_iter(|holder| of_holder(store, holder, &replaced).unwrap_or_default())
        .collect();
    moves.extend(for_backups(store, &replaced).unwrap_or_default());
    moves
}

/// A key in the folder of a holder.
struct HeldKey {
    path: PathBuf,
    key: PrivateKey,
    has_certificate: bool,
}

fn fits(key: &PrivateKey, certificates: &[Certificate]) -> bool {
    certificates.iter().any(|one| key.fits(one) == Fit::Yes)
}

fn held_in(store: &Store, dir: &Path, certificates: &[Certificate]) -> Result<Vec<HeldKey>, Stop> {
    let mut held = Vec::new();
    for file in files_with_keys(store, dir)? {
        let path = dir.join(file.name);
        if let Some(key) = PrivateKey::parse(file.bytes.expose()) {
            // A link could lead to the key of another holder.
            store.dir().writable(&path)?;
            let has_certificate = fits(&key, certificates);
            held.push(HeldKey {
                path,
                key,
                has_certificate,
            });
        }
    }
    Ok(held)
}

/// The keys in a folder that a holder has had in a replaced network.
fn held_below(store: &Store, former: &Path, holder: &Path) -> Result<Vec<HeldKey>, Stop> {
    if !store.has(former)? {
        return Ok(Vec::new());
    }
    let mut held = held_in(store, &former.join(layout::UNUSED), &[])?;
    let mut dirs = retired::kept_dirs(store, former)?;
    dirs.push(former.to_owned());
    for dir in dirs {
        for key in layout::keys_of(holder) {
            held.extend(held_in(store, fs::parent(&dir.join(key)), &[])?);
        }
    }
    Ok(held)
}

fn of_holder(store: &Store, holder: &Path, replaced: &[PathBuf]) -> Result<Vec<Move>, Stop> {
    let mut dirs = retired::kept_dirs(store, holder)?;
    let mut held = held_in(store, &holder.join(layout::UNUSED), &[])?;
    for folder in replaced {
        held.extend(held_below(store, &folder.join(holder), holder)?);
    }
    if dirs.is_empty() && held.is_empty() {
        return Ok(Vec::new());
    }
    dirs.insert(0, holder.to_owned());
    let mut places = Vec::new();
    for dir in dirs {
        for path in layout::keys_of(holder).map(|key| dir.join(key)) {
            let certificates = certificates_near(store, &path)?;
            held.extend(held_in(store, fs::parent(&path), &certificates)?);
            places.push((path, certificates));
        }
    }

    // After a renewal, a key has several certificates. Only the newest needs it.
    let mut served = BTreeSet::new();
    let mut moves = Vec::new();
    for (to, certificates) in places {
        let mut fitting = held.iter().filter(|one| fits(&one.key, &certificates));
        if let Some(own) = fitting.clone().find(|one| one.path.parent() == to.parent()) {
            served.insert(own.key.fingerprint());
        } else if let Some(other) = fitting.next()
            && served.insert(other.key.fingerprint())
        {
            moves.push(Move {
                key: SecretBytes::copy_of(other.key.pem().as_bytes()),
                from: (!other.has_certificate).then(|| other.path.clone()),
                to,
            });
        }
    }
    Ok(moves)
}

/// The move that brings back the key that `backup.pub` names, if it was set aside. Its proofs are
/// checked when it is used.
fn for_backups(store: &Store, replaced: &[PathBuf]) -> Result<Option<Move>, Stop> {
    let Some(public) = BackupPublicFile::read(store)? else {
        return Ok(None);
    };
    let unused = Path::new(layout::UNUSED);
    let spare = store
        .list(unused)?
        .into_iter()
        .map(|name| unused.join(name));
    for path in spare.chain(replaced.iter().map(|dir| dir.join(layout::BACKUP_KEY))) {
        if let Ok(Some(key)) = store.read_secret(&path)
            && backup_key::recipient_of(key.expose()).as_ref() == Some(&public.recipient)
        {
            return Ok(Some(Move {
                key,
                from: Some(path),
                to: layout::BACKUP_KEY.into(),
            }));
        }
    }
    Ok(None)
}
