//! Checks a certificate and its private key.

use super::{Check, SOON};
use crate::crypto::found::{self, FoundPair, Pair};
use crate::crypto::plan::{Member, Usage};
use fabkube_model::diag::{Code, Place, Problem, Severity, minute};
use fabkube_model::store::Keys;

impl Check<'_> {
    pub(super) fn issued(&self, pair: &FoundPair, usage: Usage) -> Option<Problem> {
        let certificate = pair.certificate()?;
        // A missing or damaged CA certificate is reported instead.
        self.found.authority(usage).certificate()?;
        let what = match usage {
            Usage::Identity => "CA",
            Usage::Tls => "TLS CA",
        };
        (!self.issued_by(certificate, usage)).then(|| {
            let message = format!(
                "the certificate of `{}` was not issued by the {what} of `{}`",
                certificate.common_name, self.org.domain
            );
            Problem::new(Code::FK0309, message)
                .at(&self.place(pair))
                .help(
                    "restore the CA that issued it; or, if this is not the certificate of a \
                     consenter, move it and its key out of the `crypto-config` folder, and \
                     fabkube generates new ones",
                )
        })
    }

    pub(super) fn validity(&self, pair: &FoundPair, code: Code, help: &str) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let (begin, end) = (certificate.not_before, certificate.not_after);
        let (code, what, help) = if self.now > end {
            (code, format!("expired on {}", end.date()), help.to_owned())
        } else if self.now < begin {
            let help = "correct this machine's clock; if it is right, wait until then".to_owned();
            (code, format!("is not valid before {}", minute(begin)), help)
        } else if end - self.now < SOON {
            (
                Code::FK0363,
                format!("expires on {}", end.date()),
                help.to_owned(),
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
        pair: &FoundPair,
    ) -> Option<Problem> {
        let name = member.common_name();
        pair.lacks_certificate().then(|| {
            Problem::new(
                Code::FK0301,
                format!("`{name}` has its key in an HSM, but no certificate for it"),
            )
            .at(&self.place(pair))
            .help(
                "have the org's CA issue a certificate for the key in the HSM, and save it as \
                 this file (`fabkube explain keys`)",
            )
        })
    }

    pub(super) fn key(&self, member: Member<'_>, pair: &FoundPair) -> Option<Problem> {
        let Pair::Certificate(certificate) = &pair.pair else {
            return None;
        };
        if !pair.others.is_empty() {
            let severity = match member.is_server() {
                true => Severity::Error,
                false => Severity::Warning,
            };
            return self.other_key(pair, severity);
        }
        // The keys of ordinary users are not part of any output.
        let is_unused = matches!(member, Member::User(user) if !user.admin);
        if self.keys != Keys::Needed || is_unused {
            return None;
        }
        let name = &certificate.common_name;
        Some(
            match pair.encrypted.as_ref().map(|path| self.store.path(path)) {
                Some(encrypted) => {
                    let message = format!(
                        "the private key of `{name}` is encrypted, but Fabric cannot read \
                         encrypted keys"
                    );
                    Problem::new(Code::FK0307, message)
                        .at(&self.place(pair))
                        .at(&Place::file(&encrypted))
                        .help(found::decryption_help(&encrypted))
                }
                None => Problem::new(
                    Code::FK0307,
                    format!("no private key was found for the certificate of `{name}`"),
                )
                .at(&self.place(pair))
                .help(
                    "run `fabkube crypto unseal`, or restore the key from the node's Secret \
                     (`fabkube explain keys`); if the key file exists, check that you have \
                     permission to read it; if the output needs no keys, add `--secrets omit`",
                ),
            },
        )
    }

    pub(super) fn other_key(&self, pair: &FoundPair, severity: Severity) -> Option<Problem> {
        let (certificate, first) = (pair.certificate()?, pair.others.first()?);
        let message = match pair.others.len() {
            1 => format!(
                "the private key next to the certificate of `{}` does not match it",
                certificate.common_name
            ),
            several => {
                format!(
                    "none of the {several} private keys next to the certificate of `{}` matches it",
                    certificate.common_name
                )
            }
        };
        let mut problem = Problem::new(Code::FK0330, message)
            .at(&self.place(pair))
            .at(&Place::file(&self.store.path(first)));
        problem.severity = severity;
        Some(problem.help(
            "if somebody has replaced the key, run `fabkube crypto unseal`; otherwise, restore the \
             matching key, or the certificate that belongs to this key",
        ))
    }
}

/// The remedy for a wrong certificate whose key is right.
pub(super) fn reissue_help(member: Member<'_>) -> String {
    format!(
        "run `fabkube crypto renew --node {}` on the machine that has the CA's key, to reissue \
         the certificate without changing its key",
        member.common_name()
    )
}
