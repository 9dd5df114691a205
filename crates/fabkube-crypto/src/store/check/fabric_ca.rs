//! Checks whether a Fabric CA can issue with an org's CAs, as its server does when it starts.

use super::OrgCheck;
use crate::store::reader::{self, PairState, StoredPair};
use crate::store::request::KeyRequirement;
use crate::x509::certificate::KeyKind;
use crate::x509::profile::Usage;
use fabkube_diagnostics::{Code, Place, Problem, ValuesFile, advice};

impl OrgCheck<'_> {
    /// The problems that keep the org's Fabric CA, if it has one, from issuing.
    pub(super) fn fabric_ca_problems(&self) -> Vec<Problem> {
        if self.org.fabric_ca.is_none() {
            return Vec::new();
        }

        let ca = self.stored_org.ca_pair(Usage::Identity);
        let tlsca = self.stored_org.ca_pair(Usage::Tls);
        [
            self.ca_private_key_problem(ca),
            self.ca_key_kind_problem(ca),
            self.ca_private_key_problem(tlsca),
            self.ca_key_kind_problem(tlsca),
            self.same_subject_problem(ca, tlsca),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    fn ca_private_key_problem(&self, stored_ca: &StoredPair) -> Option<Problem> {
        let PairState::CertificateOnly(certificate) = &stored_ca.state else {
            return None;
        };
        if self.key_requirement != KeyRequirement::Required {
            return None;
        }

        let message_for = |key_state: &str| {
            format!(
                "the Fabric CA of `{}` needs the private key of `{}`, which {key_state}",
                self.org.domain, certificate.common_name
            )
        };
        let encrypted_key_path = stored_ca
            .encrypted_key_path
            .as_ref()
            .map(|path| self.store.path(path));
        let problem = match encrypted_key_path {
            Some(key_path) => Problem::new(Code::FabricCaWithoutKeys, message_for("is encrypted"))
                .at(&self.place(stored_ca))
                .at(&Place::file(&key_path))
                .help(reader::decryption_help(&key_path)),
            None => Problem::new(Code::FabricCaWithoutKeys, message_for("was not found"))
                .at(&self.place(stored_ca))
                .help(advice!(
                    "put the key next to the CA's certificate; if another Fabric CA uses the key, \
                     turn this one off in {}: `orgs: {{<Domain>: {{ca: {{enabled: false}}}}}}`",
                    ValuesFile
                )),
        };
        Some(problem)
    }

    /// The problem of a CA whose key is not ECDSA. Fabric CA cannot import RSA keys (fabric-ca
    /// `util/csp.go`, ImportBCCSPKeyFromPEM).
    fn ca_key_kind_problem(&self, pair: &StoredPair) -> Option<Problem> {
        let certificate = pair.certificate()?;
        if matches!(certificate.key_kind, KeyKind::Ecdsa(_)) {
            return None;
        }

        let message = format!(
            "the Fabric CA of `{}` cannot issue certificates as `{}`, which has a key of type {}",
            self.org.domain, certificate.common_name, certificate.key_kind
        );
        let help = advice!(
            "Fabric CA supports only ECDSA keys: turn it off in {} with `orgs: {{<Domain>: {{ca: \
             {{enabled: false}}}}}}`, or use an intermediate CA with an ECDSA key",
            ValuesFile
        );
        Some(
            Problem::new(Code::UnsupportedByFabricCa, message)
                .at(&self.place(pair))
                .help(help),
        )
    }

    /// The problem of a CA and a TLS CA with the same subject and issuer, which Fabric CA rejects
    /// (fabric-ca `lib/server.go`, addCA).
    fn same_subject_problem(&self, ca: &StoredPair, tlsca: &StoredPair) -> Option<Problem> {
        let ca_cert = ca.certificate()?;
        let tlsca_cert = tlsca.certificate()?;
        if ca_cert.subject != tlsca_cert.subject || ca_cert.issuer != tlsca_cert.issuer {
            return None;
        }

        let message = format!(
            "the CA and the TLS CA of `{}` have the same subject (`{}`), so a Fabric CA cannot \
             serve both",
            self.org.domain, ca_cert.common_name
        );
        let help = advice!(
            "turn the Fabric CA off in {} with `orgs: {{<Domain>: {{ca: {{enabled: false}}}}}}`, \
             or give the org a separate TLS CA with another subject",
            ValuesFile
        );
        Some(
            Problem::new(Code::UnsupportedByFabricCa, message)
                .at(&self.place(ca))
                .at(&self.place(tlsca))
                .help(help),
        )
    }
}
