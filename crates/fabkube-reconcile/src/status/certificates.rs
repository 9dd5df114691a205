//! Certificates that have expired or will soon, CAs that are being replaced, and old keys that
//! have come back.

use super::{Cause, Diagnosis};
use crate::older;
use fabkube_crypto::EntryRole;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use serde::Serialize;
use std::collections::BTreeSet;
use time::{Duration, OffsetDateTime};

/// How many days before its expiry a certificate is reported, as by the alert in Prometheus.
const EXPIRY_NOTICE_DAYS: i64 = 30;

/// A certificate that needs renewal.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct CertificateStatus {
    /// The date on which the certificate expires, such as `2030-12-31`.
    pub expires: String,
    /// The name of the node, user or CA that the certificate belongs to.
    pub holder: String,
}

impl Diagnosis<'_> {
    /// Reports unfinished CA replacements and expiring certificates. Returns the certificates that
    /// have expired, or expire within 30 days of `now`.
    pub(super) fn check_certificates(&mut self, now: OffsetDateTime) -> Vec<CertificateStatus> {
        for org in self.desired.orgs.iter().filter(|org| org.is_replacing_ca()) {
            let help = advice!("run {}", command::apply());
            let finding = Cause::OldKeys.finding("the old CA is still trusted", help);
            self.report(&org.msp_id, finding);
        }

        let mut expiring_certificates = BTreeSet::new();
        let notice_period_end = now + Duration::days(EXPIRY_NOTICE_DAYS);
        for certificate in &self.project.certificates {
            if certificate.not_after >= notice_period_end {
                continue;
            }

            let (kind, help) = match certificate.role {
                EntryRole::Ca | EntryRole::NonIssuingCa => (
                    "CA certificate",
                    advice!("renew the CA, as `fabkube explain keys` shows"),
                ),
                _ => ("certificate", Self::renewal_help()),
            };
            let expiry_date = certificate.not_after.date();
            let finding = if certificate.not_after > now {
                Cause::CertificateExpiring
                    .finding(format!("the {kind} expires on {expiry_date}"), help)
            } else {
                let finding = Cause::CertificateExpired
                    .finding(format!("the {kind} expired on {expiry_date}"), help);
                match certificate.role {
                    // Only a warning: nodes need no client certificate, and might not
                    // depend on a non-issuing CA.
                    EntryRole::Client | EntryRole::NonIssuingCa => finding.into_warning(),
                    _ => finding,
                }
            };

            self.report(&certificate.holder, finding);
            expiring_certificates.insert(CertificateStatus {
                expires: expiry_date.to_string(),
                holder: certificate.holder.clone(),
            });
        }
        expiring_certificates.into_iter().collect()
    }

    /// Reports files, Secrets and nodes with keys from before a revocation or a new CA.
    pub(super) fn check_outdated_keys(&mut self) {
        let observed = self.observed;
        let orgs = &self.desired.orgs;
        let are_files_older = orgs
            .iter()
            .any(|org| observed.inventory.has_newer_keys_than(self.desired, org));
        let help = if are_files_older {
            older::outdated_files_help()
        } else {
            advice!("run {}", command::apply())
        };

        for org in orgs {
            let has_outdated_secret = observed.has_outdated_secret(self.desired, org);
            if has_outdated_secret {
                let message = "the Secrets are from older manifests, with keys that were revoked or \
                               replaced since; nodes read them when they restart";
                self.report(&org.msp_id, Cause::OlderSecrets.finding(message, &help));
            }
            if observed.inventory.has_newer_keys_than(self.desired, org) {
                let message = "your files are older than the network, which has revoked or \
                               replaced keys since";
                let mut finding = Cause::OlderFiles.finding(message, &help);
                // An old checkout does no harm until it is deployed.
                let are_old_files_deployed =
                    has_outdated_secret || observed.secret_has_only_unknown_cas(org);
                if !are_old_files_deployed {
                    finding = finding.into_warning();
                }
                self.report(&org.msp_id, finding);
            }
        }

        if are_files_older {
            return;
        }
        for node in &self.desired.nodes {
            if observed.has_reverted_key(node) {
                let message = "has restarted with a replaced key from older manifests";
                self.report(&node.key, Cause::OlderSecrets.finding(message, &help));
            }
        }
    }

    fn renewal_help() -> Advice {
        let renew = command::fabkube(format!("crypto renew --expiring {EXPIRY_NOTICE_DAYS}d"));
        advice!("run {}, then {}", renew, command::apply())
    }
}
