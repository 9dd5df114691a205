//! Checks the keys that nodes and users have had before: none may come back, and the certificates
//! of old signing keys have to be revoked.

use super::with_severity_for;
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::store::own_ca::{RevocationTarget, record_holder, revocation_steps};
use crate::crypto::store::reader::StoredOrg;
use crate::crypto::x509::issue;
use crate::crypto::x509::profile::Usage;
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Problem, Severity, start_again_or};
use fabkube_model::lock::{self, CertificateLock, HolderLock, OrgLock};
use fabkube_model::network::Org;
use fabkube_model::store::Store;
use fabkube_model::{advice, command};
use std::collections::BTreeMap;

/// The problems of members with a key that the lock file lists as replaced.
pub(super) fn returned(
    store: &Store,
    org: &Org,
    found: &StoredOrg,
    known: &OrgLock,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if known.replaced.is_empty() {
        return problems;
    }
    for (member, files) in found.members_of(org) {
        let mut pairs = member
            .pairs_on_disk()
            .iter()
            .map(|&usage| files.pair(usage));
        let Some(pair) = pairs.find(|pair| {
            pair.fingerprint()
                .is_some_and(|key| known.replaced.contains(&key))
        }) else {
            continue;
        };
        let name = member.common_name();
        let message = format!("`{name}` has a key that was replaced, and may have leaked");
        let help = start_again_or(advice!(
            "restore its newest certificates from git; if their keys are lost, run {}",
            command::fabkube(format!("crypto renew --new-key --node {name}"))
        ));
        let problem = Problem::new(Code::ReplacedKey, message).at(&store.place(&pair.path));
        problems.push(with_severity_for(member, problem.help(help)));
    }
    problems
}

/// The problems of certificates in the lock file that are still valid, although their holder has
/// other keys now. The files need not have the holder any more.
pub(crate) fn unrevoked(
    store: &Store,
    org: &Org,
    found: &StoredOrg,
    known: &OrgLock,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if known.holders.is_empty() {
        return problems;
    }
    let revocations = Revocations::of(&found.msp);
    let today = issue::now().date().to_string();
    let members: BTreeMap<_, _> = found
        .members_of(org)
        .map(|(member, files)| (member.common_name(), files))
        .collect();
    for (name, recorded) in &known.holders {
        let mut holder = recorded.clone();
        let mut place = lock::place();
        if let Some(files) = members.get(name.as_str())
            && let Some(present) = files.identity.certificate()
        {
            record_holder(&mut holder, present, files.tls.certificate());
            place = store.place(&files.identity.path);
        }
        let mut old: Vec<_> = holder.old_certificates().collect();
        old.retain(|one| one.expires >= today && !revocations.has_serial(&one.serial));
        // If an old key has come back, the other certificates are the right ones.
        if old.is_empty() || known.replaced.contains(&holder.key) {
            continue;
        }

        let problem = if let Some(signing) = old.iter().find(|one| !one.tls) {
            let message = format!(
                "the old signing certificate of `{name}` is not revoked: serial number {}, valid \
                 until {}",
                signing.serial, signing.expires
            );
            Problem::new(Code::OldKeyNotRevoked, message)
        } else {
            let message =
                format!("the old TLS key of `{name}` can still enroll again at its Fabric CA");
            // Channels already refuse all that the old keys can sign.
            let mut problem = Problem::new(Code::CanEnrollAgain, message);
            problem.severity = Severity::Note;
            problem
        };
        let help = revocation_help(store, org, found, &holder, &old);
        problems.push(problem.at(&place).help(help));
    }
    problems
}

/// The help that has the CA revoke the `old` certificates of a holder.
fn revocation_help(
    store: &Store,
    org: &Org,
    found: &StoredOrg,
    holder: &HolderLock,
    old: &[&CertificateLock],
) -> Advice {
    // Revoking an enrollment ID that is still in use would also revoke the present certificates.
    let is_in_use = |old: &CertificateLock| {
        holder.certificates.iter().any(|one| {
            one.common_name == old.common_name && [&holder.key, &holder.tls].contains(&&one.key)
        })
    };
    let ca = found.authority(Usage::Identity).certificate();
    let ca = ca.and_then(|ca| ca.subject_key_id.as_deref());
    let targets = old.iter().map(|old| {
        if is_in_use(old) {
            RevocationTarget::Serial {
                serial: &old.serial,
                ca: ca.unwrap_or_default(),
            }
        } else {
            RevocationTarget::Identity(&old.common_name)
        }
    });
    let mut help = advice!(
        "have the CA revoke it; {}",
        revocation_steps(store, org, targets)
    );
    if old.iter().any(|old| is_in_use(old)) {
        help += "\nif an old key has leaked, its thief may have enrolled again with the same ID; \
                 then get certificates for a new ID, so that you can revoke the old ID";
    }
    help
}
