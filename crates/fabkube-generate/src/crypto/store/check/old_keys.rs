//! Checks the keys that nodes and users have had before: none may come back, and the certificates
//! of old signing keys have to be revoked.

use super::with_severity_for;
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::store::own_ca::{RevocationTarget, revocation_steps};
use crate::crypto::store::reader::StoredOrg;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::issue;
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Problem, start_again_or};
use fabkube_model::lock::{CertificateLock, OrgLock};
use fabkube_model::network::Org;
use fabkube_model::store::Store;
use fabkube_model::{advice, command};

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

/// The warnings about certificates in the lock file that are still valid, although their holder has
/// another signing key now.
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
    for (member, files) in found.members_of(org) {
        let name = member.common_name();
        let Some((holder, present)) = known.holders.get(name).zip(files.identity.certificate())
        else {
            continue;
        };
        // If an old key has come back, the other certificates are the right ones.
        if known.replaced.contains(&present.key_fingerprint) {
            continue;
        }
        for old in &holder.certificates {
            if old.key == present.key_fingerprint
                || old.expires < today
                || revocations.has_serial(&old.serial)
            {
                continue;
            }
            let message = format!(
                "the old signing certificate of `{name}` is not revoked: serial number {}, valid \
                 until {}",
                old.serial, old.expires
            );
            problems.push(
                Problem::new(Code::OldKeyNotRevoked, message)
                    .at(&store.place(&files.identity.path))
                    .help(revocation_help(store, org, old, present)),
            );
        }
    }
    problems
}

/// The help for an `old` certificate of a holder who now has the `present` one.
fn revocation_help(
    store: &Store,
    org: &Org,
    old: &CertificateLock,
    present: &Certificate,
) -> Advice {
    let by_identity = old.common_name != present.common_name;
    let target = if by_identity {
        RevocationTarget::Identity(&old.common_name)
    } else {
        // Revoking the enrollment ID would also revoke the present certificate.
        RevocationTarget::Serial {
            serial: &old.serial,
            sibling: present,
        }
    };
    let mut help = advice!(
        "have its CA revoke it: {}",
        revocation_steps(store, org, target)
    );
    if !by_identity {
        help += "\nif the old key has leaked, its thief may have enrolled again with the same ID; \
                 then get certificates for a new ID, so that you can revoke the old ID";
    }
    help
}
