//! Finds administrators who have left the files, but whose certificates still give them their rights.

use crate::store::check::orphans::orphaned_dirs;
use crate::store::layout::USERS_DIR;
use crate::store::material::{Material, OrgCerts};
use crate::store::reader::IssuedCerts;
use crate::x509::certificate::Certificate;
use crate::x509::profile::Usage;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_network::{Network, Org};
use fabkube_project::lock::{self, Lock, OrgLock};
use fabkube_project::store::Store;
use std::collections::BTreeMap;
use std::path::Path;

/// If the blocks are pinned, reports each administrator who was deleted from the files, but whose
/// certificate is not revoked. Records the present administrators in `lock`, so that a deletion is
/// also noticed if their folders are gone.
pub fn check_deleted_admins(
    network: &Network,
    material: &Material,
    store: &Store,
    lock: &mut Lock,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let is_pinned = lock.is_pinned();
    let unused_dirs = if is_pinned {
        orphaned_dirs(network, store)?
    } else {
        Vec::new()
    };
    for org in &network.orgs {
        let certs = material.public().org(org.id);
        let mut places = BTreeMap::new();
        if let Some(org_lock) = lock.orgs.get_mut(&lock::folder_key(&org.dir())) {
            if !is_pinned {
                org_lock.admin_serials.clear();
            }
            let lost_names = record_admins(org, certs, store, org_lock)?;
            places.extend(lost_names.into_iter().map(|name| (name, lock::place())));
        }

        let users_dir = org.dir().join(USERS_DIR);
        let unused_user_dirs: Vec<_> = unused_dirs
            .iter()
            .filter(|dir| dir.starts_with(&users_dir))
            .collect();
        let issued_certs = if unused_user_dirs.is_empty() {
            IssuedCerts::default()
        } else {
            IssuedCerts::read(store, org)?
        };
        for dir in unused_user_dirs {
            let name = dir.file_name().unwrap_or_default().to_string_lossy();
            let certificates = issued_certs.for_holder(&name);
            if certificates
                .iter()
                .any(|certificate| is_valid_admin(certificate, certs))
            {
                places.insert(name.into_owned(), store.place(dir));
            }
        }
        for (name, place) in places {
            problems.push(deleted_admin_problem(
                &name,
                &place,
                &store.path(&users_dir),
            ));
        }
    }
    Ok(())
}

/// Records the administrators in the files, and forgets those whose certificates are revoked.
/// Returns the names of those whose recorded certificate is valid, but has left the project.
fn record_admins(
    org: &Org,
    certs: &OrgCerts,
    store: &Store,
    org_lock: &mut OrgLock,
) -> Result<Vec<String>, Stop> {
    let serials = &mut org_lock.admin_serials;
    let is_valid = |serial: &String| !certs.revocations.is_serial_revoked(serial);
    serials.retain(|_, serial| is_valid(serial));

    let mut lost_serials = std::mem::take(serials);
    for (user, user_certs) in certs.users_with_certificates(org) {
        let name = &user.common_name;
        let serial = hex::encode(&user_certs.signing_cert.serial);
        // A renewal keeps the old certificate, so that a later revocation finds it.
        if let Some(recorded) = lost_serials.get(name)
            && (*recorded == serial
                || IssuedCerts::read(store, org)?
                    .for_holder(name)
                    .iter()
                    .any(|old| hex::encode(&old.serial) == *recorded))
        {
            lost_serials.remove(name);
        }
        if user.is_additional_admin() && is_valid(&serial) {
            serials.insert(name.clone(), serial);
        }
    }

    let lost_names = lost_serials.keys().cloned().collect();
    serials.append(&mut lost_serials);
    Ok(lost_names)
}

fn is_valid_admin(certificate: &Certificate, certs: &OrgCerts) -> bool {
    let is_in_admincerts = certs.msp.admincerts.iter().any(|file| {
        file.certificate()
            .is_ok_and(|listed| listed.is_same_as(certificate))
    });
    (is_in_admincerts || certificate.role() == Some("admin"))
        && certs.msp.has_issued(certificate, Usage::Identity)
        && !certs.revocations.is_revoked(certificate)
}

fn deleted_admin_problem(name: &str, place: &Place, users_dir: &Path) -> Problem {
    let message = format!(
        "your files no longer have the administrator `{name}`, but the certificate is still valid"
    );
    let mut help = advice!(
        "revoke it with {}, and run {}; to keep the administrator, list the user in values.yaml, \
         with `role: admin`",
        command::fabkube(format!("crypto revoke {}", command::shell_quoted(name))),
        command::apply()
    );
    if *place == lock::place() {
        help += format!(
            "\nfirst restore `{}` from git",
            users_dir.join(name).display()
        );
    }
    Problem::new(Code::DeletedAdmin, message)
        .at(place)
        .help(help)
}
