//! Accepts new keys that a company's own CA has certified. A pull request can put any certificate
//! into a member's folder, so a key counts only if the CA in the lock file has certified it for
//! this member's hosts and role.

use super::has_verifiably_signed;
use super::pairs::{Holder, NewPair};
use crate::msp::revocations::Revocations;
use crate::store::check::{MissingSans, OrgCheck};
use crate::store::missing::MissingMaterial;
use crate::store::own_ca::{CertificateOrder, KeysToCertify};
use crate::store::reader::{IssuedCerts, StoredOrg};
use crate::store::request::{KeyRequest, KeyRequirement};
use crate::x509::certificate::Certificate;
use crate::x509::issue;
use crate::x509::profile::{Member, Usage};
use crate::x509::reissue::SanRetention;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Severity, advice, command};
use fabkube_project::lock::OrgLock;

/// A member that gets new keys from a CA whose private key is not in the store.
pub(super) struct Adoption<'a> {
    pub request: &'a KeyRequest<'a>,
    pub holder: Holder<'a>,
    pub stored_org: &'a StoredOrg,
    pub org_lock: &'a OrgLock,
    pub issued_certs: &'a IssuedCerts,
    pub san_retention: SanRetention,
}

impl Adoption<'_> {
    /// The member's certificate for this usage, if its key is new to the project.
    pub(super) fn pair_to_adopt(&self, usage: Usage) -> Option<NewPair> {
        let certificate = self.holder.stored_member.pair(usage).certificate()?;
        let fingerprint = &certificate.key_fingerprint;
        if !self.needs_adoption(usage, fingerprint)
            || self.org_lock.replaced_keys.contains(fingerprint)
        {
            return None;
        }

        Some(NewPair {
            usage,
            generated_key: None,
            certificate: certificate.clone(),
        })
    }

    fn needs_adoption(&self, usage: Usage, stored_fingerprint: &str) -> bool {
        match (usage, self.recorded_fingerprint(usage)) {
            (_, Some(recorded_fingerprint)) if recorded_fingerprint != stored_fingerprint => true,
            (Usage::Tls, _) => false,
            // An old certificate in `admincerts` means that an earlier adoption is unfinished.
            (Usage::Identity, Some(_)) => self.has_old_cert_in_admincerts(),
            // With no recorded key, only an unrevoked old certificate shows that the key changed.
            (Usage::Identity, None) => {
                let revocations = Revocations::from_msp(&self.stored_org.msp);
                self.old_certificates()
                    .iter()
                    .any(|old_cert| !revocations.is_revoked(old_cert))
            }
        }
    }

    fn has_old_cert_in_admincerts(&self) -> bool {
        self.old_certificates()
            .iter()
            .any(|old_cert| self.stored_org.msp.lists_admin(old_cert))
    }

    /// Whether the lock file has the member's key for this usage.
    pub(super) fn has_recorded_key(&self, usage: Usage) -> bool {
        self.recorded_fingerprint(usage).is_some()
    }

    fn recorded_fingerprint(&self, usage: Usage) -> Option<&String> {
        let org_lock = self.org_lock;
        let member = self.holder.member;
        let name = member.common_name();
        let holder_lock = org_lock.holders.get(name);
        let recorded_key = match usage {
            Usage::Identity if member.is_org_admin() => Some(&org_lock.admin_key),
            Usage::Identity => org_lock
                .consenter_signing_keys
                .get(name)
                .or(holder_lock.map(|holder_lock| &holder_lock.signing_key)),
            Usage::Tls => org_lock
                .consenter_tls_keys
                .get(name)
                .or(holder_lock.map(|holder_lock| &holder_lock.tls_key)),
        };
        // The lock file has an empty string for a key that it does not record.
        recorded_key.filter(|key| !key.is_empty())
    }

    /// The member's signing certificates in the org's folder that are for other keys than its
    /// present one. They are in `admincerts`, or in folders `renewed-…`.
    pub(super) fn old_certificates(&self) -> Vec<Certificate> {
        let name = self.holder.member.common_name();
        let mut certificates = self.issued_certs.for_holder(name);
        if let Some(holder_lock) = self.org_lock.holders.get(name) {
            for recorded_cert in &holder_lock.certificates {
                certificates.extend(self.issued_certs.for_key(&recorded_cert.key));
            }
        }
        if let Some(recorded_key) = self.recorded_fingerprint(Usage::Identity) {
            certificates.extend(self.issued_certs.for_key(recorded_key));
        }

        let current_key = self.holder.stored_member.identity.key_fingerprint();
        certificates.retain(|certificate| {
            let has_current_key = current_key.as_ref() == Some(&certificate.key_fingerprint);
            !has_current_key && self.stored_org.msp.has_issued(certificate, Usage::Identity)
        });
        self.issued_certs.including_same_key_certs(certificates)
    }

    /// The help that says which certificates to get from the CA for these usages, and what to do
    /// then.
    pub(super) fn request_certificates_help(&self, usages: &[Usage]) -> Advice {
        let Holder {
            org,
            member,
            stored_member,
        } = self.holder;
        let mut help = Advice::default();
        for &usage in usages {
            let order = CertificateOrder {
                store: self.request.store,
                org,
                stored_org: self.stored_org,
                usage,
                keys: KeysToCertify::New,
                san_retention: self.san_retention,
            };
            help += order.help([(member, stored_member)]);
            help += "\n";
        }

        let adopt_command = format!("crypto renew --new-key --node {}", member.common_name());
        help += advice!(
            "then adopt the new keys with {}",
            command::fabkube(adopt_command)
        );
        help
    }

    /// The reasons to refuse the `new_pairs`; empty if they fit the member.
    pub(super) fn problems_with(&self, new_pairs: &[NewPair]) -> Vec<Problem> {
        let Holder {
            member,
            stored_member,
            ..
        } = self.holder;
        let name = member.common_name();
        let mut rejections = Vec::new();
        for pair in new_pairs {
            if let Some(reason) = self.rejection_reason(pair) {
                let message = format!("the new key of `{name}` cannot be adopted: {reason}");
                let place = self
                    .request
                    .store
                    .place(&stored_member.pair(pair.usage).certificate_path);
                rejections.push(
                    Problem::new(Code::CannotAdopt, message)
                        .at(&place)
                        .help(self.request_certificates_help(&[pair.usage])),
                );
            }
        }
        if !rejections.is_empty() {
            return rejections;
        }

        // The regular member checks cover missing private keys, validity dates and revocations.
        self.member_check_errors()
    }

    fn member_check_errors(&self) -> Vec<Problem> {
        let Holder {
            org,
            member,
            stored_member,
        } = self.holder;
        let request = KeyRequest {
            private_keys: KeyRequirement::Required,
            checks_hosts: false,
            ..*self.request
        };
        let missing_material = MissingMaterial::for_org(org, self.stored_org);
        let member_index = Member::all(org)
            .position(|candidate| candidate.common_name() == member.common_name())
            .unwrap_or_default();
        let org_check = OrgCheck::new(&request, org, self.stored_org, &missing_material);
        let mut problems = org_check.member_problems(member_index, member, stored_member);

        // A wrong role can be a mere warning elsewhere, but it must prevent an adoption.
        for problem in &mut problems {
            if problem.code == Code::WrongRole {
                problem.severity = Severity::Error;
            }
        }
        problems.retain(|problem| problem.severity == Severity::Error);
        problems
    }

    /// Why the certificate of a pair is not one for this member; `None` if it is.
    fn rejection_reason(&self, pair: &NewPair) -> Option<String> {
        let Holder { org, member, .. } = self.holder;
        let NewPair {
            usage, certificate, ..
        } = pair;
        let pinned_ca_key = match usage {
            Usage::Identity => &self.org_lock.ca_key,
            Usage::Tls => &self.org_lock.tlsca_key,
        };
        let is_from_pinned_ca = self
            .stored_org
            .ca_certificates(*usage)
            .iter()
            .filter(|ca| ca.key_fingerprint == *pinned_ca_key)
            .any(|ca| has_verifiably_signed(ca, certificate));
        if !is_from_pinned_ca {
            return Some("the CA in `fabkube.lock` has not issued its certificate".to_owned());
        }

        if !matches!(member, Member::Node(_)) {
            return None;
        }
        if certificate.not_after < issue::now() {
            return Some("its certificate has expired".to_owned());
        }
        // Any user of a Fabric CA can get a TLS certificate for any host, but only with their own
        // role, so the role must be checked as well as the hosts.
        let expected_role = member.role(org.node_ous);
        if org.node_ous.has_roles(org.kind)
            && let Some(role) = certificate.role()
            && role != expected_role
        {
            return Some(format!(
                "its certificate has the role `{role}`, not `{expected_role}`"
            ));
        }

        let missing_hosts = MissingSans::find(member, certificate).required;
        if *usage == Usage::Tls && !missing_hosts.is_empty() {
            let hosts = missing_hosts.join("`, `");
            return Some(format!("its TLS certificate is not valid for `{hosts}`"));
        }
        None
    }
}
