//! The identities and chaincodes with which a channel's configuration is tried.

use super::input::Encoding;
use crate::channel::config::policy::endorsement;
use crate::channel::config::trial::{Identity, IdentityKind, TrialInputs};
use crate::crypto::Certificate;
use fabkube_model::network::{Channel, Lifecycle, OrgKind, Role, defined};
use std::collections::BTreeMap;

/// The most clients of one organization with which a configuration is tried. Policies seldom tell
/// clients apart, and an organization can have thousands.
const MOST_CLIENTS: usize = 2;

/// Collects the project's identities and endorsement policies for a channel.
pub(crate) fn trial_inputs(channel: &Channel, encoding: Encoding<'_>) -> TrialInputs {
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
        let identity = |kind: IdentityKind, certificate: &Certificate| Identity {
            msp_id: org.msp_id.clone(),
            kind: kind.into(),
            certificate: certificate.pem.clone(),
        };
        for (node, public) in org.nodes.iter().zip(&public.nodes) {
            identities.push(match node.role {
                Role::Peer => identity(IdentityKind::Peer, &public.certificate),
                Role::Orderer => identity(IdentityKind::Orderer, &public.certificate),
            });
        }
        let (admins, mut clients): (Vec<_>, Vec<_>) = public
            .users_of(org)
            .filter(|(_, user)| !public.revocations.has(&user.certificate))
            .partition(|(user, _)| user.administers());
        clients.truncate(MOST_CLIENTS);
        identities.extend(
            admins
                .iter()
                .map(|(_, user)| identity(IdentityKind::Admin, &user.certificate)),
        );
        identities.extend(
            clients
                .iter()
                .map(|(_, user)| identity(IdentityKind::Client, &user.certificate)),
        );
    }

    let installed: Vec<_> = network.installed_chaincodes().collect();
    let mut chaincodes = BTreeMap::new();
    for defined in defined(&installed, Some(&channel.name)) {
        if defined.chaincode.lifecycle != Lifecycle::Instantiation && channel.takes_definitions() {
            let policy = endorsement(defined.channel.endorsement.as_ref());
            chaincodes.insert(defined.chaincode.name.clone(), policy);
        }
    }
    TrialInputs {
        identities,
        chaincodes,
    }
}
