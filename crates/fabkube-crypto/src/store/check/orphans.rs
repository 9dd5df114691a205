//! Reports folders of orgs, nodes and users that the user's files do not name, for example former
//! ones. They are not used.

use crate::msp::folder::MspFolder;
use crate::msp::revocations::Revocations;
use crate::store::layout;
use crate::store::reader::IssuedCerts;
use crate::x509::certificate::Certificate;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_network::{Network, Org, OrgKind};
use fabkube_project::lock::{self, Lock};
use fabkube_project::store::Store;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Adds a note with the folders of orgs, nodes and users that the user's files do not name, if
/// there are any. Revoked nodes and users need no note, and the users in `lock` have an error.
pub fn note_orphaned_folders(
    network: &Network,
    store: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut orphans = Vec::new();
    for dir in orphaned_dirs(network, store)? {
        // Skip imported orgs, which have no `users` folder: this project has no keys of theirs to
        // revoke.
        let is_org_dir = dir.components().count() == layout::ORG_DIR_DEPTH;
        let is_imported_org = is_org_dir && !store.dir().is_dir(&dir.join("users"))?;
        if !is_imported_org {
            orphans.push(dir);
        }
    }
    for org in &network.orgs {
        if let Some(org_lock) = lock.orgs.get(&lock::folder_key(&org.dir())) {
            let users_dir = org.dir().join(layout::USERS_DIR);
            orphans.retain(|dir| {
                let name = dir.strip_prefix(&users_dir).ok().and_then(Path::to_str);
                name.is_none_or(|name| !org_lock.users.contains_key(name))
            });
        }
        remove_revoked_members(&mut orphans, org, store)?;
    }
    if orphans.is_empty() {
        return Ok(());
    }

    let names = orphans
        .iter()
        .map(|dir| format!("`{}`", dir.file_name().unwrap_or_default().display()));
    let message = format!(
        "your files no longer have {}, but the keys are still valid",
        list_at_most(3, names)
    );
    let places = orphans.iter().map(|dir| store.place(dir));
    let problem = Problem::new(Code::OrphanedKeys, message).at_places(places);
    problems.push(problem.help(advice!(
        "if the network has run with them, deploy their removal; then revoke a node or user with \
         {}, or delete the folder of an organization",
        command::fabkube("crypto revoke NAME")
    )));
    Ok(())
}

/// Takes the folders of an org's members out of `dirs` if each of their certificates is revoked, or
/// is from a replaced CA.
fn remove_revoked_members(dirs: &mut Vec<PathBuf>, org: &Org, store: &Store) -> Result<(), Stop> {
    let org_dir = org.dir();
    if !dirs.iter().any(|dir| dir.starts_with(&org_dir)) {
        return Ok(());
    }

    // The checks of the org have already reported the problems of its MSP.
    let msp = MspFolder::read(store, &layout::org_msp_dir(org), &mut Problems::new())?;
    let revocations = Revocations::from_msp(&msp);
    let is_valid = |certificate: &Certificate| {
        msp.has_issued(certificate, Usage::Identity) && !revocations.is_revoked(certificate)
    };
    let issued_certs = IssuedCerts::read(store, org)?;
    dirs.retain(|dir| {
        let name = dir.file_name().unwrap_or_default().to_string_lossy();
        let certificates = issued_certs.for_holder(&name);
        !dir.starts_with(&org_dir) || certificates.is_empty() || certificates.iter().any(is_valid)
    });
    Ok(())
}

/// The folders of orgs, nodes and users that are not in the network, sorted.
pub(crate) fn orphaned_dirs(network: &Network, store: &Store) -> Result<Vec<PathBuf>, Stop> {
    let defined_org_dirs: BTreeSet<PathBuf> = network.orgs.iter().map(Org::dir).collect();
    let defined_member_dirs: BTreeSet<PathBuf> = network
        .orgs
        .iter()
        .flat_map(|org| Member::all(org).map(|member| layout::member_dir(org, member)))
        .collect();

    let mut orphans = Vec::new();
    for kind in [OrgKind::Orderer, OrgKind::Peer] {
        for name in store.list(&layout::orgs_dir(kind))? {
            let org_dir = kind.dir(&name);
            if !store.dir().is_dir(&org_dir)? {
                continue;
            }
            let is_external_org = || {
                network
                    .channels
                    .iter()
                    .any(|channel| channel.has_external_org(&org_dir))
            };
            if defined_org_dirs.contains(&org_dir) {
                orphans.extend(orphaned_member_dirs(store, &org_dir, &defined_member_dirs)?);
            } else if !is_external_org() {
                orphans.push(org_dir);
            }
        }
    }

    orphans.retain(|dir| !has_only_keys(store, dir));
    orphans.sort();
    Ok(orphans)
}

/// The names of the folders of an org's users that are not in the network.
pub(crate) fn orphaned_user_dirs(org: &Org, store: &Store) -> Result<BTreeSet<String>, Stop> {
    let users_dir = org.dir().join(layout::USERS_DIR);
    let mut names: BTreeSet<_> = store.list(&users_dir)?.into_iter().collect();
    for user in &org.users {
        names.remove(&user.common_name);
    }
    names.retain(|name| {
        let dir = users_dir.join(name);
        store.dir().is_dir(&dir).unwrap_or(true) && !has_only_keys(store, &dir)
    });
    Ok(names)
}

/// Whether a folder is what git leaves of a member after a change of branches: its ignored keys.
fn has_only_keys(store: &Store, dir: &Path) -> bool {
    let files = store.dir().walk(dir);
    files.is_ok_and(|files| files.iter().all(|file| fabkube_fs::is_key_file(file)))
}

fn orphaned_member_dirs(
    store: &Store,
    org_dir: &Path,
    defined_member_dirs: &BTreeSet<PathBuf>,
) -> Result<Vec<PathBuf>, Stop> {
    let mut orphans = Vec::new();
    for folder in layout::MEMBER_FOLDERS {
        let parent_dir = org_dir.join(folder);
        for member_name in store.list(&parent_dir)? {
            let member_dir = parent_dir.join(member_name);
            if !defined_member_dirs.contains(&member_dir) && store.dir().is_dir(&member_dir)? {
                orphans.push(member_dir);
            }
        }
    }
    Ok(orphans)
}
