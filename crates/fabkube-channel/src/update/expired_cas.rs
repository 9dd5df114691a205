//! Finds the expired CAs in a running configuration.

use super::current::RunningConfig;
use crate::config::orgs::{all_orgs, msp_of};
use fabkube_crypto::{Certificate, ExpiredCa, Usage};
use time::OffsetDateTime;

impl RunningConfig {
    /// The members' CAs of which the channel has only expired certificates.
    pub fn expired_cas(&self, now: OffsetDateTime) -> Vec<ExpiredCa> {
        let mut expired_cas = Vec::new();
        for msp in all_orgs(&self.root_group).filter_map(msp_of) {
            for (usage, files) in [
                (Usage::Identity, [&msp.root_certs, &msp.intermediate_certs]),
                (
                    Usage::Tls,
                    [&msp.tls_root_certs, &msp.tls_intermediate_certs],
                ),
            ] {
                let cas: Vec<_> = files
                    .into_iter()
                    .flatten()
                    .flat_map(|pem| Certificate::parse(pem))
                    .collect();
                let is_renewed = |expired: &ExpiredCa| {
                    cas.iter().any(|ca| {
                        ca.key_fingerprint == expired.key_fingerprint && ca.not_after > now
                    })
                };
                expired_cas.extend(
                    cas.iter()
                        .filter_map(|ca| ExpiredCa::of(&msp.name, usage, ca, now))
                        .filter(|expired| !is_renewed(expired)),
                );
            }
        }
        expired_cas
    }
}
