//! Checks a certificate and its private key.

use super::{Check, SOON};
use crate::crypto::store::layout;
use crate::crypto::store::reader::{self, Pair, StoredPair};
use crate::crypto::store::request::PrivateKeys;
use crate::crypto::x509::profile::{Member, Usage};
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Problem, Problems, Severity, start_again_or};
use fabkube_model::words::format_minute;
use fabkube_model::{advice, command};
use std::path::Path;

impl Check<'_> {
    /// The problem of a certificate that none of the org's CAs has issued.
    pub(super) fn unknown_issuer(&self, pair: &StoredPair, usage: Usage) -> Option<Problem> {
        let certificate = pair.certificate()?;
        // A missing or damaged CA certificate is reported instead.
        self.found.authority(usage).certificate()?;
        let what = match usage {
            Usage::Identity => "CA",
            Usage::Tls => "TLS CA",
        };
        if self.issued_by(certificate, usage) {
            return None;
        }
        let message = format!(
            "the certificate of `{}` was not issued by the {what} of `{}`",
            certificate.common_name, self.org.domain
        );
        let help =
            start_again_or("restore the CA that issued it, or the holder's original certificate");
        let place = self.place(pair);
        Some(
            Problem::new(Code::UnknownIssuer, message)
                .at(&place)
                .help(help),
        )
    }

    /// The problem of a certificate that has expired, is not valid yet, or expires within 30 days.
    /// `code` applies to the first two cases.
    pub(super) fn validity(&self, pair: &StoredPair, code: Code, help: &Advice) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let begin = certificate.not_before;
        let end = certificate.not_after;
        let (code, what, help) = if self.now > end {
            (code, format!("expired on {}", end.date()), help.clone())
        } else if self.now < begin {
            let help = advice!("correct this machine's clock; if it is right, wait until then");
            (
                code,
                format!("is not valid before {}", format_minute(begin)),
                help,
            )
        } else if end - self.now < SOON {
            (
                Code::ExpiresSoon,
                format!("expires on {}", end.date()),
                help.clone(),
            )
        } else {
            return None;
        };
        let message = format!("the certificate of `{}` {what}", certificate.common_name);
        Some(Problem::new(code, message).at(&self.place(pair)).help(help))
    }

    /// Reports a missing certificate for a key in an HSM, which fabkube cannot read.
    pub(super) fn certificate_for_hsm(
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
    pub(super) fn key(&self, member: Member<'_>, pair: &StoredPair) -> Option<Problem> {
        let Pair::Certificate(certificate) = &pair.pair else {
            return None;
        };
        if !pair.unmatched_keys.is_empty() {
            let severity = if member.is_server() {
                Severity::Error
            } else {
                Severity::Warning
            };
            return self.other_key(pair, severity);
        }

        if self.keys != PrivateKeys::Required || !member.has_secret() {
            return None;
        }
        let name = &certificate.common_name;
        let place = self.place(pair);
        if let Some(encrypted) = &pair.encrypted {
            let message = format!(
                "the private key of `{name}` is encrypted, but Fabric cannot read encrypted keys"
            );
            let problem = Problem::new(Code::MissingPrivateKey, message).at(&place);
            let help = reader::decryption_help(&self.store.path(encrypted));
            return Some(problem.at(&self.store.place(encrypted)).help(help));
        }
        let message = format!("no private key was found for the certificate of `{name}`");
        let unseal = command::fabkube("crypto unseal -i KEY");
        let restore = if self.store.has(Path::new(layout::SEALED)).unwrap_or(true) {
            advice!("run {}", unseal)
        } else {
            let seal = command::fabkube("crypto seal --to KEY.pub");
            advice!(
                "where the keys are, run {}, and commit; then run {} here",
                seal,
                unseal
            )
        };
        Some(
            Problem::new(Code::MissingPrivateKey, message)
                .at(&place)
                .help(advice!(
                    "{}\n\
                     if the keys are lost, see `fabkube explain FK0307`; if the network has never \
                     run, start again: {}",
                    restore,
                    command::fabkube("render --new-network")
                )),
        )
    }

    /// The problem of a certificate that has private keys next to it, none of which matches.
    pub(super) fn other_key(&self, pair: &StoredPair, severity: Severity) -> Option<Problem> {
        let name = &pair.certificate()?.common_name;
        let first = pair.unmatched_keys.first()?;
        let message = match pair.unmatched_keys.len() {
            1 => format!("the private key next to the certificate of `{name}` does not match it"),
            several => format!(
                "none of the {several} private keys next to the certificate of `{name}` matches it"
            ),
        };
        let mut problem = Problem::new(Code::KeyMismatch, message)
            .at(&self.place(pair))
            .at(&self.store.place(first));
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
pub(crate) fn merge_missing_keys(problems: &mut Problems) {
    for (code, what) in [
        (Code::MissingPrivateKey, "certificates"),
        (Code::FabricCaWithoutKeys, "certificates of Fabric CAs"),
    ] {
        // An encrypted key has its file as a second place, and another remedy.
        let is_missing = |problem: &Problem| problem.code == code && problem.places.len() == 1;
        let missing: Vec<_> = problems
            .iter()
            .filter(|problem| is_missing(problem))
            .collect();
        let [first, _, ..] = missing[..] else {
            continue;
        };
        let places = missing.iter().flat_map(|problem| problem.places.clone());
        let mut merged = first.clone().at_all(places);
        merged.message = format!("no private keys were found for {} {what}", missing.len());
        problems.retain(|problem| !is_missing(problem));
        problems.push(merged);
    }
}
