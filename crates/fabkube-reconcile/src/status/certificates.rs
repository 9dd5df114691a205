//! Certificates that have expired or will soon, CAs that are being replaced, and old keys that
//! have come back.

use super::{Cause, Diagnosis};
use crate::expired_cas::ExpiredCas;
use crate::older;
use fabkube_crypto::{CertificateValidity, EntryRole, expiry_help};
use fabkube_diagnostics::{advice, command};
use serde::Serialize;
use std::collections::BTreeSet;
use time::OffsetDateTime;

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
    /// have expired, or will soon.
    pub(super) fn check_certificates(&mut self, now: OffsetDateTime) -> Vec<CertificateStatus> {
        for org in self.desired.orgs.iter().filter(|org| org.is_replacing_ca()) {
            let help = advice!("run {}", command::apply());
            let finding = Cause::OldKeys.finding("the old CA is still trusted", help);
            self.report(&org.msp_id, finding);
        }

        let project = self.project;
        let custom_period = project.expiry_warning_period;
        let version = self.desired.version;
        let help = expiry_help(&project.certificates, custom_period, version, now);
        let mut ending: Vec<_> = project
            .certificates
            .iter()
            .filter(|certificate| certificate.lifetime().needs_warning(custom_period, now))
            .collect();
        ending.sort_by_key(|certificate| certificate.not_after);
        let (expired, expiring) =
            ending.split_at(ending.partition_point(|cert| cert.not_after <= now));

        let mut expiring_certificates = BTreeSet::new();
        for certificate in &ending {
            // Findings with the same message become one.
            let finding = if certificate.not_after > now {
                let message = format!("the certificate expires on {}", dates_of(expiring));
                Cause::CertificateExpiring.finding(message, &help)
            } else {
                let message = format!("the certificate expired on {}", dates_of(expired));
                let finding = Cause::CertificateExpired.finding(message, &help);
                match certificate.role {
                    // Only a warning: nodes need no client certificate, and might not
                    // depend on a non-issuing CA.
                    EntryRole::Client | EntryRole::NonIssuingCa => finding.into_warning(),
                    _ => finding,
                }
            };

            self.report(&certificate.holder, finding);
            expiring_certificates.insert(CertificateStatus {
                expires: certificate.not_after.date().to_string(),
                holder: certificate.holder.clone(),
            });
        }
        self.check_cas_in_channels(now);
        expiring_certificates.into_iter().collect()
    }

    /// Reports the expired CAs that only channels still have.
    fn check_cas_in_channels(&mut self, now: OffsetDateTime) {
        let desired = self.desired;
        let expired_cas = ExpiredCas {
            scope: self.scope,
            project: self.project,
            observed: self.observed,
            now,
        };
        for channel in &desired.channels {
            if let Some(fault) = expired_cas.fault(channel) {
                let message = format!("the channel {}", fault.message);
                let mut finding = Cause::CertificateExpired.finding(message, fault.help);
                if fault.is_doubtful {
                    finding = finding.into_warning();
                }
                self.report(&channel.name, finding);
            }
        }
        if let Some((message, help)) = expired_cas.needless_time_shift() {
            self.report(
                &desired.name,
                Cause::CertificateExpiring.finding(message, help),
            );
        }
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
}

/// The day on which the first of these sorted certificates ends, and whether others end later.
fn dates_of(certificates: &[&CertificateValidity]) -> String {
    let day = |certificate: &&CertificateValidity| certificate.not_after.date();
    match (certificates.first().map(day), certificates.last().map(day)) {
        (Some(first), Some(last)) if first != last => format!("{first} or later"),
        (Some(first), _) => first.to_string(),
        (None, _) => String::new(),
    }
}
