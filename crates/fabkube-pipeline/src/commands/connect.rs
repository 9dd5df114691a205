//! Prepares `connect`: whose keys the programs on the user's machine get. Generates nothing.

use super::caller::invalid_option_error;
use crate::generate::stored_material;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{LOCALHOST, Network, Org, OrgId, Role};
use fabkube_project::Project;
use std::path::PathBuf;

/// The options `--org` and `--user` of `connect`. `None` selects the default.
#[derive(Clone, Copy, Debug)]
pub struct UserOptions<'a> {
    pub org: Option<&'a str>,
    pub user: Option<&'a str>,
}

/// A user of a peer org, and what programs need to connect as that user.
pub struct LocalUser {
    pub network: Network,
    pub org: OrgId,
    /// The user's folder, with `msp` and `tls`.
    pub dir: PathBuf,
    /// A host name in the TLS certificates of the org's peers: `localhost`, or the first peer's
    /// host if they lack it, as those from cryptogen may.
    pub peer_tls_host: String,
    /// The file with the TLS root certificate of the first orderer; `None` if the project has no
    /// orderer.
    pub orderer_tls_roots: Option<PathBuf>,
}

impl UserOptions<'_> {
    /// Chooses the org and the user. The defaults are the first org with peers, and its first user
    /// who is not revoked. Fails if a name is unknown, or if keys are missing.
    pub fn select(self, project: &Project, problems: &mut Problems) -> Result<LocalUser, Stop> {
        let network = crate::load_network(project, problems)?;
        let material = stored_material(project, &network, problems)?;
        let org = self.select_org(&network)?;

        let org_certs = material.public().org(org.id);
        let mut users: Vec<_> = org_certs.users_with_certificates(org).collect();
        users.retain(|(user, _)| self.user.is_none_or(|name| user.has_name(name)));
        // Prefer a user whose certificate is not revoked.
        users.sort_by_key(|(_, identity)| org_certs.revocations.is_revoked(&identity.signing_cert));
        let Some((user, _)) = users.first() else {
            let message = format!("unknown user `{}`", self.user.unwrap_or_default());
            return Err(invalid_option_error(
                "--user",
                message,
                org_certs
                    .users_with_certificates(org)
                    .map(|(user, _)| &user.common_name),
            ));
        };

        // Other programs read this user's keys from files.
        let user_dir = fabkube_crypto::user_dir(org, user);
        let key_dirs = ["msp", "tls"].map(|name| user_dir.join(name));
        let store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
        fabkube_crypto::unseal_to_disk(&network, &store, &|path| {
            key_dirs.iter().any(|dir| path.starts_with(dir))
        })?;

        // Certificates from cryptogen may not be valid for `localhost`.
        let certs_allow_localhost = org.peers().all(|peer| {
            let certificate = &org_certs.nodes[peer.id.index()].tls.certificate;
            certificate.is_valid_for_host(LOCALHOST)
        });
        let peer_tls_host = match org.peers().next() {
            Some(first_peer) if !certs_allow_localhost => first_peer.host.clone(),
            _ => LOCALHOST.to_owned(),
        };

        let store_dir = project.crypto_dir().to_path_buf();
        let first_orderer = network.nodes().find(|node| node.role == Role::Orderer);
        let orderer_tls_roots = first_orderer.map(|orderer| {
            let orderer_org = network.org(orderer.id.org());
            store_dir.join(fabkube_crypto::tls_root_path(orderer_org, orderer))
        });
        Ok(LocalUser {
            org: org.id,
            dir: store_dir.join(user_dir),
            peer_tls_host,
            orderer_tls_roots,
            network,
        })
    }

    fn select_org(self, network: &Network) -> Result<&Org, Stop> {
        let peer_orgs = || network.orgs.iter().filter(|org| org.has_peers());
        peer_orgs()
            .find(|org| self.org.is_none_or(|name| org.is_selected_by(name)))
            .ok_or_else(|| {
                let message = match self.org {
                    Some(name) => format!("no organization `{name}` has peers"),
                    None => "no organization has peers".to_owned(),
                };
                invalid_option_error("--org", message, peer_orgs().map(|org| &org.short_name))
            })
    }
}
