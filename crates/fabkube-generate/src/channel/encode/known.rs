//! The identities and chaincodes with which a channel's configuration is tried.

use super::input::Encoding;
use crate::channel::config::trial::{Identity, Kind, Known};
use crate::crypto::IdentityPublic;
use fabkube_model::network::{Channel, Lifecycle, OrgKind, Role};

/// Policies seldom tell clients apart, and an organization can have thousands.
const MOST_CLIENTS: usize = 2;

pub fn known(channel: &Channel, encoding: Encoding<'_>) -> Known {
    let network = encoding.network;
    let mut identities = Vec::new();
    for org in &network.orgs {
        // A channel can inherit its orderers.
        let is_member = channel
            .config
            .orgs()
            .any(|(_, member)| member.org() == Some(org.id));
        if !is_member && org.kind == OrgKind::Peer {
            continue;
        }
        let public = encoding.public.org(org.id);
        let identity = |kind: Kind, public: &IdentityPublic| Identity {
            msp_id: org.msp_id.clone(),
            kind: kind.into(),
            certificate: public.certificate.pem.clone(),
        };
        identities.extend(org.nodes.iter().zip(&public.nodes).map(
            |(node, public)| match node.role {
                Role::Peer => identity(Kind::Peer, public),
                Role::Orderer => identity(Kind::Orderer, public),
            },
        ));
        let users = org.users.iter().zip(&public.users);
        let users = users.filter(|(_, user)| !public.revocations.has(&user.certificate));
        let (admins, clients): (Vec<_>, Vec<_>) = users.partition(|(user, _)| user.admin);
        identities.extend(admins.iter().map(|(_, user)| identity(Kind::Admin, user)));
        identities.extend(
            clients
                .iter()
                .take(MOST_CLIENTS)
                .map(|(_, user)| identity(Kind::Client, user)),
        );
    }

    let installed: Vec<_> = network.installed_chaincodes().collect();
    let defined =
        fabkube_model::network::populate::chaincodes::defined(&installed, Some(&channel.name));
    let defined = defined.into_iter().filter(|defined| {
        defined.chaincode.lifecycle != Lifecycle::Instantiation && channel.takes_definitions()
    });
    let policies = defined.map(|defined| {
        (
            defined.chaincode.name.clone(),
            super::definition::definition(defined.chaincode, defined.of).validation_parameter,
        )
    });
    Known {
        identities,
        chaincodes: policies.collect(),
    }
}
