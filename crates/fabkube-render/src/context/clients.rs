//! The clients that a node's ports trust beside the members of its channels: administrators, the
//! Jobs of ordering orgs, and Prometheus.

use super::ScopeBuilder;
use super::secrets::Identity;
use fabkube_crypto::{Material, PrometheusIdentity};
use fabkube_network::{Node, OperationsTls, Org, Role};
use fabric_proto::pem;
use serde_json::{Value, json};

/// The client of the operations ports of an org's nodes; `None` if they have no TLS. It is derived
/// from the TLS key of the bootstrap node, which a renewal keeps.
pub(super) fn prometheus_identity(org: &Org, material: &Material) -> Option<PrometheusIdentity> {
    let node = org.bootstrap_node()?;
    node.operations.tls.as_ref().map(|_| {
        let certificate = &material.public().node(node.id).tls.certificate;
        PrometheusIdentity::derive(certificate, &material.node_keys(node.id).tls)
    })
}

impl ScopeBuilder<'_> {
    /// Adds the certificates of trusted clients to a node's TLS Secret, and to its checksum.
    pub(super) fn add_trusted_clients(&self, node: &Node, identity: &mut Identity) {
        let public = self.material.public();
        let admins_of = |org: &Org| public.org(org.id).admin_tls_pem_bundle(org);
        let mut add = |file: &str, value: String, content: &[u8]| {
            identity.checksum = self.checksum([identity.checksum.as_bytes(), content]);
            identity.tls.data.insert(file.to_owned(), value);
        };

        let org = self.network.org(node.id.org());
        if node.role == Role::Orderer
            && self
                .network
                .fabric_version
                .features()
                .has_channel_participation
        {
            let admins = admins_of(org);
            add("admins.crt", self.encode_public_file(&admins), &admins);
        }

        if self.network.has_mutual_tls {
            // The Job of another namespace asks nodes whether they have a channel, before it gives
            // an empty orderer the genesis block. No channel may have told them of its CA.
            let ordering_admins: Vec<_> = self
                .network
                .orgs
                .iter()
                .filter(|other| other.is_ordering_org() && other.namespace != org.namespace)
                .map(admins_of)
                .collect();
            let own_ca = public.node(node.id).tls.ca.as_slice();
            let clients =
                pem::join(std::iter::once(own_ca).chain(ordering_admins.iter().map(Vec::as_slice)));
            add("clients.crt", self.encode_public_file(&clients), &clients);
        }

        if let Some(PrometheusIdentity { ca, .. }) = &self.prometheus_identities[org.id.index()] {
            add(
                OperationsTls::PROMETHEUS_CA_FILE,
                self.secret_placeholder(ca),
                ca.digest().as_bytes(),
            );
        }
    }

    /// The variable `prometheus`: the Secret with which clients read the metrics of an org's nodes.
    /// `None` if they need none.
    pub(super) fn prometheus_secret(&self, org: &Org) -> Option<Value> {
        let identity = self.prometheus_identities[org.id.index()].as_ref()?;
        let roots = self.material.public().org(org.id).tls_roots();
        let data = json!({
            "ca.crt": self.encode_public_file(&roots),
            "tls.crt": self.secret_placeholder(&identity.certificate),
            "tls.key": self.secret_placeholder(&identity.key),
        });
        Some(json!({"name": org.prometheus_secret()?, "data": data}))
    }
}
