//! Checks the keys that nodes and users have had before: none may come back, and the certificates
//! of old signing keys have to be revoked.

use super::downgraded_if_user;
use crate::msp::revocations::Revocations;
use crate::store::own_ca::{RevocationTarget, record_current_certificates, revocation_steps};
use crate::store::reader::StoredOrg;
use crate::x509::issue;
use crate::x509::profile::Usage;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Severity, advice, command, help_with_new_network_hint};
use fabkube_network::Org;
use fabkube_project::lock::{self, CertificateLock, HolderLock, OrgLock};
use fabkube_project::store::Store;
use std::collections::BTreeMap;

/// The problems of members with a key that the lock file lists as replaced.
pub(super) fn reused_key_problems(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    org_lock: &OrgLock,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if org_lock.replaced_keys.is_empty() {
        return problems;
    }

    for (member, stored_member) in stored_org.members_of(org) {
        let pair_with_replaced_key = member
            .usages_with_key_file()
            .iter()
            .map(|&usage| stored_member.pair(usage))
            .find(|pair| {
                pair.key_fingerprint()
                    .is_some_and(|fingerprint| org_lock.replaced_keys.contains(&fingerprint))
            });
        let Some(pair) = pair_with_replaced_key else {
            continue;
        };

        let name = member.common_name();
        let message = format!("`{name}` has a key that was replaced, and may have leaked");
        let help = help_with_new_network_hint(advice!(
            "restore its newest certificates from git; if their keys are lost, run {}",
            command::fabkube(format!("crypto renew --new-key --node {name}"))
        ));
        let problem =
            Problem::new(Code::ReplacedKey, message).at(&store.place(&pair.certificate_path));
        problems.push(downgraded_if_user(member, problem.help(help)));
    }
    problems
}

/// The problems of certificates in the lock file that are still valid, although their holder has
/// other keys now. The files need not have the holder any more.
pub(crate) fn unrevoked_cert_problems(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    org_lock: &OrgLock,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if org_lock.holders.is_empty() {
        return problems;
    }

    let revocations = Revocations::from_msp(&stored_org.msp);
    // The lock file has ISO dates, which can be compared as text.
    let iso_today = issue::now().date().to_string();
    let members_by_name: BTreeMap<_, _> = stored_org
        .members_of(org)
        .map(|(member, stored_member)| (member.common_name(), stored_member))
        .collect();
    for (name, recorded_holder) in &org_lock.holders {
        // The lock file may not have the current certificates yet, so they are added to a copy.
        let mut holder_lock = recorded_holder.clone();
        let mut place = lock::place();
        if let Some(stored_member) = members_by_name.get(name.as_str())
            && let Some(current_cert) = stored_member.identity.certificate()
        {
            record_current_certificates(
                &mut holder_lock,
                current_cert,
                stored_member.tls.certificate(),
            );
            place = store.place(&stored_member.identity.certificate_path);
        }

        let unrevoked_certs: Vec<_> = holder_lock
            .old_certificates()
            .filter(|certificate| certificate.expires >= iso_today)
            .filter(|certificate| !revocations.is_serial_revoked(&certificate.serial))
            .collect();
        // If a replaced key is in use again, the "old" certificates are the newer ones, and must
        // not be revoked.
        let uses_replaced_key = org_lock.replaced_keys.contains(&holder_lock.signing_key);
        if unrevoked_certs.is_empty() || uses_replaced_key {
            continue;
        }

        let problem = unrevoked_cert_problem(name, &unrevoked_certs);
        let help = revocation_help(store, org, stored_org, &holder_lock, &unrevoked_certs);
        problems.push(problem.at(&place).help(help));
    }
    problems
}

fn unrevoked_cert_problem(name: &str, unrevoked_certs: &[&CertificateLock]) -> Problem {
    if let Some(signing_cert) = unrevoked_certs.iter().find(|cert| !cert.is_tls) {
        let message = format!(
            "the old signing certificate of `{name}` is not revoked: serial number {}, valid \
             until {}",
            signing_cert.serial, signing_cert.expires
        );
        return Problem::new(Code::OldKeyNotRevoked, message);
    }

    let message = format!("the old TLS key of `{name}` can still enroll again at its Fabric CA");
    let mut problem = Problem::new(Code::CanEnrollAgain, message);
    // This is only a note, because channels already reject signatures by the old keys.
    problem.severity = Severity::Note;
    problem
}

/// The help that has the CA revoke the `old_certs` of a holder.
fn revocation_help(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    holder_lock: &HolderLock,
    old_certs: &[&CertificateLock],
) -> Advice {
    // Revoking an enrollment ID that is still in use would also revoke the present certificates.
    let is_enrollment_id_in_use = |old_cert: &CertificateLock| {
        holder_lock.certificates.iter().any(|certificate| {
            let has_current_key = certificate.key == holder_lock.signing_key
                || certificate.key == holder_lock.tls_key;
            let has_same_enrollment_id = certificate.common_name == old_cert.common_name;
            has_current_key && has_same_enrollment_id
        })
    };
    let ca_key_id = stored_org
        .ca_pair(Usage::Identity)
        .certificate()
        .and_then(|ca| ca.subject_key_id.as_deref());
    let targets = old_certs.iter().map(|old_cert| {
        if is_enrollment_id_in_use(old_cert) {
            RevocationTarget::Serial {
                serial: &old_cert.serial,
                ca_key_id: ca_key_id.unwrap_or_default(),
            }
        } else {
            RevocationTarget::Identity(&old_cert.common_name)
        }
    });

    let mut help = advice!(
        "have the CA revoke it; {}",
        revocation_steps(store, org, targets)
    );
    let has_id_in_use = old_certs
        .iter()
        .any(|old_cert| is_enrollment_id_in_use(old_cert));
    if has_id_in_use {
        help += "\nif an old key has leaked, its thief may have enrolled again with the same ID; \
                 then get certificates for a new ID, so that you can revoke the old ID";
    }
    help
}
