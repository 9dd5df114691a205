//! Checks that the network uses no revoked certificate, and that named users have the rights that
//! the files give them.

use super::Check;
use crate::crypto::store::layout;
use crate::crypto::store::reader::{StoredMember, StoredPair};
use crate::crypto::x509::profile::Member;
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Place, Problem, Severity, start_again_or};
use fabkube_model::{advice, command};

fn new_key(name: &str) -> Advice {
    advice!(
        "run {}",
        command::fabkube(format!("crypto renew --new-key --node {name}"))
    )
}

impl Check<'_> {
    /// The only problems to report for a revoked member; `None` if it is not revoked. For an
    /// ordinary user the list is empty, because the network works without it.
    pub(super) fn revoked(&self, member: Member<'_>, found: &StoredMember) -> Option<Vec<Problem>> {
        let certificate = found.identity.certificate()?;
        let name = member.common_name();
        let place = || self.place(&found.identity);
        if !self.revocations.has(certificate) {
            if !self.found.revoked.has_key(&certificate.key_fingerprint) {
                return None;
            }
            // Another tool has renewed the certificate, with a new serial number.
            let message = format!(
                "the key of `{name}` is revoked, but has another certificate that is still valid"
            );
            let help = if member.is_essential() {
                new_key(name)
            } else {
                advice!("run {}", command::fabkube(format!("crypto revoke {name}")))
            };
            let problem = Problem::new(Code::RevokedButNeeded, message).at(&place());
            return Some(vec![problem.help(help)]);
        }
        if !member.is_essential() {
            return Some(Vec::new());
        }

        let message = format!("the certificate of `{name}` is revoked");
        let mut problem = Problem::new(Code::RevokedButNeeded, message).at(&place());
        // Nodes run with a revoked administrator unless their MSP lists it. Only `apply` needs one.
        if !member.is_server() && !self.org.node_ous.lists_admins() {
            problem.severity = Severity::Warning;
        }
        Some(vec![problem.help(new_key(name))])
    }

    /// The problem of the first revoked certificate in the `admincerts` of the org or a server.
    /// Fabric refuses such an MSP (`fabric/msp/mspimplsetup.go`, `postSetupV142`).
    pub(super) fn revoked_administrators(&self) -> Option<Problem> {
        if self.found.msp.crls.is_empty() {
            return None;
        }
        let mut folders = vec![(layout::org_msp(self.org), &self.found.msp)];
        // [`Self::revoked`] reports the certificates of nodes and of `Admin`.
        let mut reported = Vec::new();
        for (member, found) in self.found.members_of(self.org) {
            if member.is_server() {
                folders.push((layout::member_msp(self.org, member), &found.msp));
            }
            if member.is_essential() {
                reported.extend(found.identity.certificate());
            }
        }

        for (dir, msp) in folders {
            for file in &msp.admincerts {
                if let Ok(listed) = file.certificate()
                    && self.revocations.has(listed)
                    && !reported.iter().any(|other| other.is_same_as(listed))
                {
                    let path = self.store.path(&dir.join("admincerts").join(&file.name));
                    let message = format!(
                        "the administrator `{}` is revoked, so Fabric would refuse this MSP",
                        listed.common_name
                    );
                    let help = advice!(
                        "remove it from all MSPs with {}",
                        command::fabkube(format!(
                            "crypto revoke {}",
                            command::quoted_path(path.display())
                        ))
                    );
                    let place = Place::file(&path);
                    return Some(
                        Problem::new(Code::RevokedButNeeded, message)
                            .at(&place)
                            .help(help),
                    );
                }
            }
        }
        None
    }

    /// The problem of a named user whose certificate has another role or other attributes than
    /// values.yaml. A certificate keeps both until it is revoked.
    pub(super) fn named_user(&self, member: Member<'_>, pair: &StoredPair) -> Option<Problem> {
        let (named, certificate) = member.named().zip(pair.certificate())?;
        // A Fabric CA adds attributes of its own.
        let attributes = certificate
            .attributes
            .iter()
            .filter(|(key, _)| !key.starts_with("hf.") || named.attributes.contains_key(*key));
        let what = if !attributes.eq(&named.attributes) {
            "other attributes"
        } else if certificate
            .role()
            .is_some_and(|role| role != named.role.as_str())
        {
            "another role"
        } else {
            return None;
        };
        let name = member.common_name();
        let message = format!("the certificate of `{name}` has {what} than values.yaml");
        let help = advice!("{}, which also revokes the old certificate", new_key(name));
        Some(
            Problem::new(Code::UserDiffers, message)
                .at(&named.place)
                .at(&self.place(pair))
                .help(start_again_or(help)),
        )
    }
}
