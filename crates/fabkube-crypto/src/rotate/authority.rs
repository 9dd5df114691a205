//! Renews a CA's own certificate, and finds all files that contain it.

use super::replace::{Replacement, has_same_key_and_issuer};
use super::{CertificateHolder, Renewal};
use crate::store::expired_ca::{last_expired_ca, upgrade_for_expired_tls_ca};
use crate::store::layout;
use crate::store::reader::{PairState, StoredCa, StoredOrg};
use crate::x509::certificate::Certificate;
use crate::x509::lifetime::DateSelection;
use crate::x509::profile::{CertProfile, Usage};
use crate::x509::{bundle, reissue};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_network::Org;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Whether an org's CA for this usage has this name, in the user's files or in its certificate. The
/// two can differ for a company's CA.
pub(super) fn ca_has_name(name: &str, org: &Org, stored_org: &StoredOrg, usage: Usage) -> bool {
    let certificate = stored_org.ca_pair(usage).certificate();
    usage.ca_name(org) == name
        || certificate.is_some_and(|certificate| certificate.common_name == name)
}

/// The usage of the org's first CA with this name; `None` if neither CA has the name.
pub(super) fn usage_of_ca_named(name: &str, org: &Org, stored_org: &StoredOrg) -> Option<Usage> {
    Usage::BOTH
        .into_iter()
        .find(|&usage| ca_has_name(name, org, stored_org, usage))
}

impl Renewal<'_> {
    /// Renews a CA in memory, and returns its new certificate. `None` if the CA was not selected,
    /// or cannot be renewed, which is reported.
    pub(super) fn renew_ca_if_selected(
        &self,
        org: &Org,
        stored_org: &StoredOrg,
        usage: Usage,
        problems: &mut Problems,
    ) -> Option<Certificate> {
        let is_selected = self
            .selection
            .ca_names
            .iter()
            .any(|name| ca_has_name(name, org, stored_org, usage));
        if !is_selected {
            return None;
        }

        let stored_ca = stored_org.ca_pair(usage);
        let place = self.request.store.place(&stored_ca.certificate_path);
        let report_failure = |reason: &str, problems: &mut Problems| {
            let name = usage.ca_name(org);
            let message = format!("the CA `{name}` cannot be renewed here: {reason}");
            let help = "run this command on the machine that has the CA's key; if it is an \
                        intermediate CA, have its parent CA reissue the certificate for the same \
                        key, with the same subject and start date, and replace all copies of the \
                        old one in the `crypto-config` folder";
            problems.report_at(Code::CaCannotIssue, &place, message, help);
        };
        let (old_cert, key) = match &stored_ca.state {
            PairState::WithKey(old_cert, key) => (old_cert, key),
            PairState::Missing => {
                report_failure("its certificate was not found", problems);
                return None;
            }
            PairState::CertificateOnly(_) | PairState::Broken => {
                report_failure("its private key was not found", problems);
                return None;
            }
        };

        // Until the renewal, FK0310 stops each deployment, and so each restart.
        if usage == Usage::Tls
            && old_cert.not_after <= self.now
            && let Some(upgrade) = upgrade_for_expired_tls_ca(self.request.network.fabric_version)
        {
            let message = "nodes would not start again after the renewal of an expired TLS CA";
            let help = advice!("{}, and then run this command again", upgrade);
            problems.push(Problem::new(Code::ExpiredCaInChannel, message).help(help));
        }

        let profile = CertProfile::for_ca(org, usage);
        match reissue::renew_root_ca(old_cert, key, &profile, self.now) {
            Ok(new_cert) => Some(new_cert),
            Err(reason) => {
                report_failure(&reason, problems);
                None
            }
        }
    }

    /// The problem that channels still contain the old certificate of a CA that this run renews, with
    /// help on when to update them. `time_shift` has the steps for several orderers, if they need them.
    pub(super) fn old_ca_in_channels_problem(
        &self,
        org: &Org,
        stored_org: &StoredOrg,
        usage: Usage,
        time_shift: Option<&Advice>,
    ) -> Result<Option<Problem>, Stop> {
        let store = self.request.store;
        let stored_ca = stored_org.ca_pair(usage);
        let Some(old_cert) = stored_ca.certificate() else {
            return Ok(None);
        };
        // If the renewal is only repeated, channels may never have got the first one.
        let expired_ca = last_expired_ca(store, org, stored_org, usage, self.now)?;
        let is_repeated = !DateSelection::Due.includes(old_cert.lifetime(), self.now);
        let (verb, end) = match expired_ca {
            Some(expired_ca) if is_repeated => ("may still contain", expired_ca.not_after),
            _ => ("still contain", old_cert.not_after),
        };

        let has_expired = end <= self.now;
        let message = format!(
            "channels {verb} the old certificate of the CA `{}`, which {} on {}",
            old_cert.common_name,
            if has_expired { "expired" } else { "expires" },
            end.date()
        );
        let deadline = if has_expired {
            "now"
        } else {
            "before that day"
        };
        let help = time_shift.cloned().unwrap_or_else(|| {
            advice!(
                "add the new certificate with {} {deadline}",
                command::apply()
            )
        });
        let problem = Problem::new(Code::OldCaInChannels, message).help(help);
        Ok(Some(problem.at(&store.place(&stored_ca.certificate_path))))
    }
}

impl Replacement {
    /// The replacement of a CA's old certificate in every file of its org.
    pub(super) fn for_ca(
        org: &Org,
        stored_org: &StoredOrg,
        usage: Usage,
        new_cert: &Certificate,
    ) -> Option<Replacement> {
        let stored_ca = stored_org.ca_pair(usage);
        let old_cert = stored_ca.certificate()?.clone();
        let is_old_cert = |candidate: &Certificate| has_same_key_and_issuer(&old_cert, candidate);
        let copy_paths: BTreeSet<PathBuf> = files_with_ca_certificates(org, stored_org)
            .into_iter()
            .filter(|(_, bytes)| bundle::contains_certificate(bytes, is_old_cert))
            .map(|(path, _)| path)
            .filter(|path| path != &stored_ca.certificate_path)
            .collect();

        Some(Replacement {
            holder_dir: org.dir(),
            holder_name: usage.ca_name(org),
            cert_path: stored_ca.certificate_path.clone(),
            copy_paths: copy_paths.into_iter().collect(),
            admincerts_dirs: Vec::new(),
            holder: CertificateHolder::Ca,
            new_cert: new_cert.clone(),
            old_cert,
        })
    }
}

/// The path and the content of each file of an org that can contain a CA's certificate, including
/// chains after TLS certificates.
pub(super) fn files_with_ca_certificates<'f>(
    org: &'f Org,
    stored_org: &'f StoredOrg,
) -> Vec<(PathBuf, &'f [u8])> {
    let mut files: Vec<(PathBuf, &[u8])> = Vec::new();
    for usage in Usage::BOTH {
        let dir = layout::ca_dir(org, usage);
        let StoredCa {
            pair,
            certificates_in_dir,
        } = stored_org.stored_ca(usage);
        for file in certificates_in_dir {
            files.push((dir.join(&file.name), &file.bytes));
        }
        if let Some(certificate) = pair.certificate() {
            files.push((pair.certificate_path.clone(), &certificate.pem));
        }
    }

    for (dir, msp) in stored_org.msps(org) {
        // A file in `signcerts` can also contain its chain.
        let signcerts = msp.signcerts.iter().map(|file| ("signcerts", file));
        for (folder, file) in msp.certificate_files().chain(signcerts) {
            files.push((dir.join(folder).join(&file.name), &file.bytes));
        }
    }

    for (member, stored_member) in stored_org.members_of(org) {
        if let Some(bytes) = &stored_member.tls_ca_pem {
            files.push((layout::tls_ca_path(org, member), bytes));
        }
        // The file of a TLS certificate can also contain its chain.
        if let Some(certificate) = stored_member.tls.certificate() {
            files.push((stored_member.tls.certificate_path.clone(), &certificate.pem));
        }
    }
    files
}
