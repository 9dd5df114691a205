//! Checks a certificate and its private key.

use super::OrgCheck;
use crate::store::layout;
use crate::store::reader::{self, PairState, StoredPair};
use crate::store::request::KeyRequirement;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::format_minute;
use fabkube_diagnostics::{
    Code, Problem, Problems, Severity, advice, command, help_with_new_network_hint,
};

impl OrgCheck<'_> {
    /// The problem of a certificate that none of the org's CAs has issued.
    pub(super) fn unknown_issuer_problem(
        &self,
        pair: &StoredPair,
        usage: Usage,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        // Another check reports a missing or damaged CA certificate.
        let has_ca_cert = self.stored_org.ca_pair(usage).certificate().is_some();
        if !has_ca_cert || self.is_issued_by_org_ca(certificate, usage) {
            return None;
        }

        let ca_kind = match usage {
            Usage::Identity => "CA",
            Usage::Tls => "TLS CA",
        };
        let message = format!(
            "the certificate of `{}` was not issued by the {ca_kind} of `{}`",
            certificate.common_name, self.org.domain
        );
        let help = help_with_new_network_hint(
            "restore the CA that issued it, or the holder's original certificate",
        );
        let place = self.place(pair);
        Some(
            Problem::new(Code::UnknownIssuer, message)
                .at(&place)
                .help(help),
        )
    }

    /// The problem of a certificate that is not valid yet. `store::expiry` checks its end.
    pub(super) fn start_problem(&self, pair: &StoredPair, code: Code) -> Option<Problem> {
        let certificate = pair.certificate()?;
        if self.now >= certificate.not_before {
            return None;
        }

        let message = format!(
            "the certificate of `{}` is not valid before {}",
            certificate.common_name,
            format_minute(certificate.not_before)
        );
        let help = "correct this machine's clock; if it is right, wait until then";
        Some(Problem::new(code, message).at(&self.place(pair)).help(help))
    }

    /// Reports a missing certificate for a key in an HSM, which fabkube cannot read.
    pub(super) fn missing_hsm_cert_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        if !pair.lacks_certificate() {
            return None;
        }

        let name = member.common_name();
        let message = format!("`{name}` has its key in an HSM, but no certificate for it");
        let help = "have the org's CA issue a certificate for the key in the HSM, and save it as \
                    this file (`fabkube explain keys`)";
        let place = self.place(pair);
        Some(
            Problem::new(Code::MissingKeys, message)
                .at(&place)
                .help(help),
        )
    }

    /// The problem of a member's certificate whose private key does not match, or is required but
    /// missing or encrypted.
    pub(super) fn private_key_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        let PairState::CertificateOnly(certificate) = &pair.state else {
            return None;
        };
        if !pair.unmatched_key_paths.is_empty() {
            let severity = if member.is_server() {
                Severity::Error
            } else {
                Severity::Warning
            };
            return self.key_mismatch_problem(pair, severity);
        }

        let needs_private_key =
            self.key_requirement == KeyRequirement::Required && member.has_kubernetes_secret();
        if !needs_private_key {
            return None;
        }

        let name = &certificate.common_name;
        let cert_place = self.place(pair);
        if let Some(encrypted_key_path) = &pair.encrypted_key_path {
            let message = format!(
                "the private key of `{name}` is encrypted, but Fabric cannot read encrypted keys"
            );
            let help = reader::decryption_help(&self.store.path(encrypted_key_path));
            let places = [cert_place, self.store.place(encrypted_key_path)];
            return Some(
                Problem::new(Code::MissingPrivateKey, message)
                    .at_places(places)
                    .help(help),
            );
        }

        let message = format!("no private key was found for the certificate of `{name}`");
        let help = self.missing_key_help();
        Some(
            Problem::new(Code::MissingPrivateKey, message)
                .at(&cert_place)
                .help(help),
        )
    }

    fn missing_key_help(&self) -> Advice {
        let unseal_command = command::fabkube("crypto unseal -i KEY");
        let may_have_sealed_keys = layout::has_sealed_keys(self.store).unwrap_or(true);
        let restore_advice = if may_have_sealed_keys {
            advice!(
                "set `FABKUBE_IDENTITY` to the key of a recipient, or run {}",
                unseal_command
            )
        } else {
            let seal_command = command::fabkube("crypto seal --to KEY.pub");
            advice!(
                "where the keys are, run {}, and commit; then run {} here",
                seal_command,
                unseal_command
            )
        };
        advice!(
            "{}\n\
             if the keys are lost, see `fabkube explain FK0307`; if the network has never run, \
             start again: {}\n\
             to only look at the manifests, add `--secrets redact` to `render`",
            restore_advice,
            command::fabkube("render --new-network")
        )
    }

    /// The problem of a certificate that has private keys next to it, none of which matches.
    pub(super) fn key_mismatch_problem(
        &self,
        pair: &StoredPair,
        severity: Severity,
    ) -> Option<Problem> {
        let name = &pair.certificate()?.common_name;
        let first_key_path = pair.unmatched_key_paths.first()?;
        let message = match pair.unmatched_key_paths.len() {
            1 => format!("the private key next to the certificate of `{name}` does not match it"),
            count => format!(
                "none of the {count} private keys next to the certificate of `{name}` matches it"
            ),
        };

        let places = [self.place(pair), self.store.place(first_key_path)];
        let mut problem = Problem::new(Code::KeyMismatch, message).at_places(places);
        problem.severity = severity;
        Some(problem.help(advice!(
            "if somebody has replaced the key, run {}; otherwise, restore the matching key, or \
             the certificate that belongs to this key",
            command::fabkube("crypto unseal -i KEY")
        )))
    }
}

/// The remedy for a wrong certificate whose key is right.
pub(super) fn reissue_help(member: Member<'_>) -> Advice {
    advice!(
        "run {}, which reissues the certificate without changing its key, or says what your own CA \
         has to issue",
        command::fabkube(format!("crypto renew --node {}", member.common_name()))
    )
}

/// Merges the problems of missing private keys into one per code, which lists the certificates. A
/// clone lacks all keys for the same reason.
pub(crate) fn merge_missing_key_problems(problems: &mut Problems) {
    for (code, noun) in [
        (Code::MissingPrivateKey, "certificates"),
        (Code::FabricCaWithoutKeys, "certificates of Fabric CAs"),
    ] {
        let is_about_missing_key = |problem: &Problem| {
            // Do not merge problems about encrypted keys, which need different help. They have
            // the key file as a second place.
            problem.code == code && problem.places.len() == 1
        };
        let key_problems: Vec<_> = problems
            .iter()
            .filter(|problem| is_about_missing_key(problem))
            .collect();
        if key_problems.len() < 2 {
            continue;
        }

        // `at_places` skips the place that the first problem already has.
        let places = key_problems
            .iter()
            .flat_map(|problem| problem.places.clone());
        let mut merged_problem = key_problems[0].clone().at_places(places);
        merged_problem.message = format!(
            "no private keys were found for {} {noun}",
            key_problems.len()
        );
        problems.retain(|problem| !is_about_missing_key(problem));
        problems.push(merged_problem);
    }
}
