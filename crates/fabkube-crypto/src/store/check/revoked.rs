//! Checks that the network uses no revoked certificate, and that named users have the rights that
//! the files give them.

use super::OrgCheck;
use crate::store::layout;
use crate::store::reader::{StoredMember, StoredPair};
use crate::x509::certificate::Certificate;
use crate::x509::profile::Member;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{
    Code, Place, Problem, Severity, advice, command, help_with_new_network_hint,
};
use std::path::Path;

fn new_key_help(name: &str) -> Advice {
    advice!(
        "run {}",
        command::fabkube(format!("crypto renew --new-key --node {name}"))
    )
}

impl OrgCheck<'_> {
    /// The problem of a member whose certificate or key is revoked; `None` if that does no harm.
    pub(super) fn revoked_member_problem(
        &self,
        member: Member<'_>,
        stored_member: &StoredMember,
    ) -> Option<Problem> {
        let certificate = stored_member.identity.certificate()?;
        let name = member.common_name();
        let place = self.place(&stored_member.identity);
        // The caller has found that either the certificate or the key is revoked.
        let is_only_key_revoked = !self.revocations.is_revoked(certificate);
        if is_only_key_revoked {
            // Another tool has renewed the certificate, with a new serial number.
            let message = format!(
                "the key of `{name}` is revoked, but has another certificate that is still valid"
            );
            let help = if member.is_node_or_admin() {
                new_key_help(name)
            } else {
                advice!("run {}", command::fabkube(format!("crypto revoke {name}")))
            };
            return Some(
                Problem::new(Code::RevokedButNeeded, message)
                    .at(&place)
                    .help(help),
            );
        }

        // The network needs only its nodes and administrators, so other members may be revoked.
        if !member.is_node_or_admin() {
            return None;
        }

        let message = format!("the certificate of `{name}` is revoked");
        let mut problem = Problem::new(Code::RevokedButNeeded, message).at(&place);
        // A revoked administrator blocks only `apply`, unless nodes list it in `admincerts`.
        let is_admin = matches!(member, Member::User(_));
        if is_admin && !self.org.node_ous.uses_admincerts() {
            problem.severity = Severity::Warning;
        }
        Some(problem.help(new_key_help(name)))
    }

    /// Whether a member's signing certificate, or another one for its key, is revoked.
    pub(super) fn is_member_revoked(&self, stored_member: &StoredMember) -> bool {
        stored_member
            .identity
            .certificate()
            .is_some_and(|certificate| {
                self.revocations.is_revoked(certificate)
                    || self
                        .stored_org
                        .revoked_certs
                        .has_key(&certificate.key_fingerprint)
            })
    }

    /// The problem of the first revoked certificate in the `admincerts` of the org or a server.
    /// Fabric refuses such an MSP (`fabric/msp/mspimplsetup.go`, `postSetupV142`).
    pub(super) fn revoked_admin_problem(&self) -> Option<Problem> {
        if self.stored_org.msp.crls.is_empty() {
            return None;
        }

        let mut msps = vec![(layout::org_msp_dir(self.org), &self.stored_org.msp)];
        // `revoked_member_problem` reports the certificates of nodes and of `Admin`.
        let mut certs_checked_elsewhere = Vec::new();
        for (member, stored_member) in self.stored_org.members_of(self.org) {
            if member.is_server() {
                msps.push((layout::member_msp_dir(self.org, member), &stored_member.msp));
            }
            if member.is_node_or_admin()
                && let Some(certificate) = stored_member.identity.certificate()
            {
                certs_checked_elsewhere.push(certificate);
            }
        }

        let is_checked_elsewhere = |admin_cert| {
            certs_checked_elsewhere
                .iter()
                .any(|certificate| certificate.is_same_as(admin_cert))
        };
        for (dir, msp) in msps {
            for file in &msp.admincerts {
                if let Ok(admin_cert) = file.certificate()
                    && self.revocations.is_revoked(admin_cert)
                    && !is_checked_elsewhere(admin_cert)
                {
                    let path = self.store.path(&dir.join("admincerts").join(&file.name));
                    return Some(revoked_admincert_problem(admin_cert, &path));
                }
            }
        }
        None
    }

    /// The problem of a named user whose certificate has another role or other attributes than
    /// values.yaml. A certificate keeps both until it is revoked.
    pub(super) fn named_user_mismatch_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        let named_user = member.named_user()?;
        let certificate = pair.certificate()?;
        // Ignore the `hf.` attributes that a Fabric CA adds, unless values.yaml sets them.
        let configurable_attributes = certificate.attributes.iter().filter(|(key, _)| {
            let is_from_fabric_ca = key.starts_with("hf.");
            !is_from_fabric_ca || named_user.attributes.contains_key(*key)
        });
        let has_other_attributes = !configurable_attributes.eq(&named_user.attributes);
        let has_other_role = certificate
            .role()
            .is_some_and(|role| role != named_user.role.as_str());
        let difference = if has_other_attributes {
            "other attributes"
        } else if has_other_role {
            "another role"
        } else {
            return None;
        };

        let name = member.common_name();
        let message = format!("the certificate of `{name}` has {difference} than values.yaml");
        let help = advice!(
            "{}, which also revokes the old certificate",
            new_key_help(name)
        );
        Some(
            Problem::new(Code::UserDiffers, message)
                .at(&named_user.place)
                .at(&self.place(pair))
                .help(help_with_new_network_hint(help)),
        )
    }
}

fn revoked_admincert_problem(admin_cert: &Certificate, path: &Path) -> Problem {
    let message = format!(
        "the administrator `{}` is revoked, so Fabric would refuse this MSP",
        admin_cert.common_name
    );
    let quoted_path = command::shell_quoted_path(path.display());
    let help = advice!(
        "remove it from all MSPs with {}",
        command::fabkube(format!("crypto revoke {quoted_path}"))
    );
    Problem::new(Code::RevokedButNeeded, message)
        .at(&Place::file(path))
        .help(help)
}
