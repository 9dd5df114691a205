//! Finds the chain from a certificate to a root, as Go does for Fabric's MSP
//! (`fabric/msp/mspimpl.go`, `getUniqueValidationChain`).

use super::folder::{MspFolder, PemFile};
use crate::x509::certificate::Certificate;
use crate::x509::profile::Usage;
use fabkube_diagnostics::Code;
use time::{Duration, OffsetDateTime};

/// The number of signatures that Go verifies before it gives up building a chain.
const MAX_SIGNATURE_CHECKS: usize = 100;

/// The signing CAs or the TLS CAs of an MSP, without duplicates.
#[derive(Clone, Debug, Default)]
pub(crate) struct Authorities {
    pub roots: Vec<Certificate>,
    pub intermediates: Vec<Certificate>,
}

/// Certificates, each issued by the next.
pub(crate) type Chain<'c> = Vec<&'c Certificate>;

/// The reason why a certificate does not have exactly one chain to a root CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ChainError {
    /// No chain of the MSP's CAs leads from the certificate to a root.
    UnknownIssuer,
    /// The CA with this common name was not valid yet on the certificate's start date.
    CaNotYetValid(String),
    /// The CA with this common name had expired before the certificate's start date.
    CaExpired(String),
    /// The certificate has this many chains to a root, but Fabric accepts only one.
    MultipleChains(usize),
}

impl Authorities {
    /// The signing CAs or the TLS CAs of an MSP.
    pub(crate) fn from_msp(msp: &MspFolder, usage: Usage) -> Self {
        let [(_, roots), (_, intermediates)] = msp.ca_folders(usage);
        Self {
            roots: unique_certificates(roots),
            intermediates: unique_certificates(intermediates),
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Certificate> {
        self.roots.iter().chain(&self.intermediates)
    }

    pub(crate) fn contains(&self, certificate: &Certificate) -> bool {
        self.iter().any(|ca| ca.is_same_as(certificate))
    }

    /// The only chain from a certificate to a root. Fabric verifies it as of the certificate's
    /// start date, not the current time (`getValidityOptsForCert`).
    pub(crate) fn unique_chain<'c>(
        &'c self,
        certificate: &'c Certificate,
    ) -> Result<Chain<'c>, ChainError> {
        if let Some(root) = self.roots.iter().find(|root| root.is_same_as(certificate)) {
            return Ok(vec![root]);
        }

        let mut builder = ChainBuilder {
            authorities: self,
            // Fabric verifies a chain as of one second after the certificate becomes valid.
            verification_time: certificate.not_before.saturating_add(Duration::SECOND),
            signature_check_count: 0,
            complete_chains: Vec::new(),
            last_error: ChainError::UnknownIssuer,
        };
        builder.extend_chain(&[certificate]);
        match builder.complete_chains.len() {
            0 => Err(builder.last_error),
            1 => Ok(builder.complete_chains.swap_remove(0)),
            count => Err(ChainError::MultipleChains(count)),
        }
    }
}

/// The state of Go's `Certificate.buildChains`.
struct ChainBuilder<'c> {
    authorities: &'c Authorities,
    verification_time: OffsetDateTime,
    signature_check_count: usize,
    complete_chains: Vec<Chain<'c>>,
    last_error: ChainError,
}

impl<'c> ChainBuilder<'c> {
    fn extend_chain(&mut self, chain: &[&'c Certificate]) {
        let Some(child) = chain.last().copied() else {
            return;
        };
        let Authorities {
            roots,
            intermediates,
        } = self.authorities;
        for (index, candidate) in roots.iter().chain(intermediates).enumerate() {
            if self.signature_check_count == MAX_SIGNATURE_CHECKS {
                return;
            }
            if candidate.subject != child.issuer {
                continue;
            }
            let is_cycle = chain.iter().any(|link| {
                link.subject == candidate.subject
                    && link.key_fingerprint == candidate.key_fingerprint
            });
            if is_cycle {
                continue;
            }

            self.signature_check_count += 1;
            if !child.is_issued_by(candidate) {
                continue;
            }
            if self.verification_time < candidate.not_before {
                self.last_error = ChainError::CaNotYetValid(candidate.common_name.clone());
                continue;
            }
            if self.verification_time > candidate.not_after {
                self.last_error = ChainError::CaExpired(candidate.common_name.clone());
                continue;
            }

            let extended_chain = [chain, &[candidate]].concat();
            let is_root = index < roots.len();
            if is_root {
                self.complete_chains.push(extended_chain);
            } else {
                self.extend_chain(&extended_chain);
            }
        }
    }
}

/// Builds a chain: `first_ca`, then its issuer among `candidates`, and so on towards the root.
/// Empty if `first_ca` is `None`.
pub(crate) fn chain_towards_root<T>(
    first_ca: Option<T>,
    mut candidates: Vec<T>,
    certificate_of: impl Fn(&T) -> &Certificate,
) -> Vec<T> {
    let Some(first_ca) = first_ca else {
        return Vec::new();
    };
    let mut chain = vec![first_ca];
    while let Some(child) = chain.last().map(&certificate_of) {
        let is_root = child.subject == child.issuer;
        if is_root {
            break;
        }
        let Some(issuer_index) = candidates
            .iter()
            .position(|candidate| child.is_issued_by(certificate_of(candidate)))
        else {
            break;
        };
        chain.push(candidates.swap_remove(issuer_index));
    }
    chain
}

/// The readable certificates of these files without duplicates, as in Go's certificate pools.
fn unique_certificates(files: &[PemFile]) -> Vec<Certificate> {
    let mut certificates: Vec<Certificate> = Vec::new();
    for certificate in files.iter().flat_map(PemFile::certificate) {
        let is_duplicate = certificates
            .iter()
            .any(|earlier_cert| earlier_cert.is_same_as(certificate));
        if !is_duplicate {
            certificates.push(certificate.clone());
        }
    }
    certificates
}

impl ChainError {
    pub(crate) fn code(&self) -> Code {
        match self {
            ChainError::UnknownIssuer => Code::UnknownIssuer,
            ChainError::CaNotYetValid(_) | ChainError::CaExpired(_) => Code::OlderThanCa,
            ChainError::MultipleChains(_) => Code::RefusedIdentity,
        }
    }

    pub(crate) fn message(&self, certificate: &Certificate) -> String {
        let name = &certificate.common_name;
        match self {
            ChainError::UnknownIssuer => format!("`{name}` was not issued by a CA of the MSP"),
            ChainError::CaNotYetValid(ca) => {
                format!(
                    "`{name}` is valid from an earlier date than its CA `{ca}`, so Fabric rejects \
                     it"
                )
            }
            ChainError::CaExpired(ca) => format!(
                "`{name}` is valid from a date after its CA `{ca}` expired, so Fabric rejects it"
            ),
            ChainError::MultipleChains(count) => {
                format!("`{name}` has {count} chains to a root CA, but Fabric accepts only one")
            }
        }
    }

    pub(crate) fn help(&self) -> &'static str {
        match self {
            ChainError::UnknownIssuer => {
                "put its root CA's certificate into `cacerts` (TLS: `tlscacerts`), or move this \
                 certificate out of the folder"
            }
            ChainError::CaNotYetValid(_) | ChainError::CaExpired(_) => {
                "have it reissued for the same key, with a start date on which all CAs above it \
                 are valid"
            }
            ChainError::MultipleChains(_) => {
                "keep only one certificate of each CA in the CA folders of the MSP"
            }
        }
    }
}
