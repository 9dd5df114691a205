//! The certificates of TLS CAs that chaincode packages contain.

use super::{PublicMaterial, pem_chain};
use crate::store::reader;
use crate::x509::profile::Usage;
use fabkube_diagnostics::Stop;
use fabkube_network::{Network, OrgId};
use fabkube_project::store::Store;
use std::collections::BTreeMap;

/// For each org whose chaincode servers use TLS: its TLS CA and the CAs above it, as PEM.
pub type TlsChains = BTreeMap<OrgId, String>;

impl PublicMaterial {
    /// The TLS CA chain of each org whose chaincode servers use TLS.
    pub fn tls_chains(&self, network: &Network) -> TlsChains {
        network
            .orgs_with_tls_packages()
            .into_iter()
            .map(|org| (org, self.org(org).tlsca_chain().concat()))
            .collect()
    }
}

/// Reads from a store the TLS CA chain of each org whose chaincode servers use TLS. New orgs have
/// no CA yet, and are left out.
pub fn stored_tls_chains(network: &Network, store: &Store) -> Result<TlsChains, Stop> {
    let mut chains = TlsChains::new();
    for org_id in network.orgs_with_tls_packages() {
        let stored_org = reader::read_org_without_members(network.org(org_id), store)?.value;
        if let Some(ca) = stored_org.tlsca.pair.certificate() {
            let tls_cas = stored_org.ca_certificates(Usage::Tls);
            chains.insert(org_id, pem_chain(ca, &tls_cas).concat());
        }
    }
    Ok(chains)
}
