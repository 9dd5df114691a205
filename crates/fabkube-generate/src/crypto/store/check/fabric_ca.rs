//! Checks whether a Fabric CA can issue with an org's CAs, as its server does when it starts.

use super::Check;
use crate::crypto::store::reader::{self, Pair, StoredPair};
use crate::crypto::store::request::PrivateKeys;
use crate::crypto::x509::certificate::KeyKind;
use crate::crypto::x509::profile::Usage;
use fabkube_model::diag::{Code, Place, Problem};

impl Check<'_> {
    /// The problems that keep the org's Fabric CA, if it has one, from issuing.
    pub(super) fn fabric_ca(&self) -> Vec<Problem> {
        if self.org.fabric_ca.is_none() {
            return Vec::new();
        }
        let pairs = Usage::BOTH.map(|authority| self.found.authority(authority));
        let of_pairs = pairs
            .into_iter()
            .flat_map(|pair| [self.key_to_issue_with(pair), self.kind_to_issue_with(pair)]);
        of_pairs.flatten().chain(self.one_subject(pairs)).collect()
    }

    fn key_to_issue_with(&self, pair: &StoredPair) -> Option<Problem> {
        let Pair::Certificate(certificate) = &pair.pair else {
            return None;
        };
        let message = |what: &str| {
            format!(
                "the Fabric CA of `{}` needs the private key of `{}`, which {what}",
                self.org.domain, certificate.common_name
            )
        };
        let problem = match pair.encrypted.as_ref().map(|path| self.store.path(path)) {
            Some(encrypted) => Problem::new(Code::FabricCaWithoutKeys, message("is encrypted"))
                .at(&self.place(pair))
                .at(&Place::file(&encrypted))
                .help(reader::decryption_help(&encrypted)),
            None => Problem::new(Code::FabricCaWithoutKeys, message("was not found"))
                .at(&self.place(pair))
                .help(
                    "put the key next to the CA's certificate; if another Fabric CA uses the key, \
                     turn this one off in values.yaml: `orgs: {<Domain>: {ca: {enabled: false}}}`",
                ),
        };
        (self.keys == PrivateKeys::Required).then_some(problem)
    }

    /// The problem of a CA whose key is not ECDSA. Fabric CA cannot import RSA keys (fabric-ca
    /// `util/csp.go`, ImportBCCSPKeyFromPEM).
    fn kind_to_issue_with(&self, pair: &StoredPair) -> Option<Problem> {
        let certificate = pair.certificate()?;
        if matches!(certificate.key_kind, KeyKind::Ecdsa(_)) {
            return None;
        }
        let message = format!(
            "the Fabric CA of `{}` cannot issue certificates as `{}`, which has a key of type {}",
            self.org.domain, certificate.common_name, certificate.key_kind
        );
        let problem = Problem::new(Code::UnsupportedByFabricCa, message).at(&self.place(pair));
        Some(problem.help(
            "Fabric CA supports only ECDSA keys: turn it off in values.yaml with `orgs: \
             {<Domain>: {ca: {enabled: false}}}`, or use an intermediate CA with an ECDSA key",
        ))
    }

    /// The problem of a CA and a TLS CA with the same subject and issuer, which Fabric CA rejects
    /// (fabric-ca `lib/server.go`, addCA).
    fn one_subject(&self, [ca, tlsca]: [&StoredPair; 2]) -> Option<Problem> {
        let one = ca.certificate()?;
        let other = tlsca.certificate()?;
        if one.subject != other.subject || one.issuer != other.issuer {
            return None;
        }
        let message = format!(
            "the CA and the TLS CA of `{}` have the same subject (`{}`), so a Fabric CA cannot \
             serve both",
            self.org.domain, one.common_name
        );
        let problem = Problem::new(Code::UnsupportedByFabricCa, message)
            .at(&self.place(ca))
            .at(&self.place(tlsca));
        Some(problem.help(
            "turn the Fabric CA off in values.yaml with `orgs: {<Domain>: {ca: {enabled: \
             false}}}`, or give the org a separate TLS CA with another subject",
        ))
    }
}
