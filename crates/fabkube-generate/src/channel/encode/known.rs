//! The identities and chaincodes with which a channel's configuration is tried.

use super::input::Encoding;
use crate::channel::config::policy::encode_endorsement;
use crate::channel::config::trial::{Identity, IdentityKind, TrialInputs};
use crate::crypto::Certificate;
use fabkube_model::network::{Channel, Lifecycle, OrgKind, Role, chaincodes_in_channels};
use std::collections::BTreeMap;

/// The most clients of one organization with which a configuration is tried. Policies seldom tell
/// clients apart, and an organization can have thousands.
const MAX_CLIENTS: usize = 2;

/// Collects the project's identities and endorsement policies for a channel.
pub(crate) fn trial_inputs(channel: &Channel, encoding: Encoding<'_>) -> TrialInputs {
    let network = encoding.network;
    let mut identities = Vec::new();
    for org in &network.orgs {
        let is_member = channel
            .config
            .orgs()
            .any(|(_, member)| member.local_org_id() == Some(org.id));
        // A channel can inherit its orderers, so ordering orgs count even if it does not list them.
        if !is_member && org.kind == OrgKind::Peer {
            continue;
        }

        let org_material = encoding.public_material.org(org.id);
        let new_identity = |kind: IdentityKind, certificate: &Certificate| Identity {
            msp_id: org.msp_id.clone(),
            kind: kind.into(),
            certificate: certificate.pem.clone(),
        };
        for (node, node_material) in org.nodes.iter().zip(&org_material.nodes) {
            let kind = match node.role {
                Role::Peer => IdentityKind::Peer,
                Role::Orderer => IdentityKind::Orderer,
            };
            identities.push(new_identity(kind, &node_material.certificate));
        }

        let is_revoked =
            |certificate: &Certificate| org_material.revocations.is_revoked(certificate);
        let (admins, mut clients): (Vec<_>, Vec<_>) = org_material
            .users_with_certificates(org)
            .filter(|(_, user_material)| !is_revoked(&user_material.certificate))
            .partition(|(user, _)| user.has_admin_rights());
        clients.truncate(MAX_CLIENTS);
        for (_, user_material) in admins {
            identities.push(new_identity(
                IdentityKind::Admin,
                &user_material.certificate,
            ));
        }
        for (_, user_material) in clients {
            identities.push(new_identity(
                IdentityKind::Client,
                &user_material.certificate,
            ));
        }
    }

    TrialInputs {
        identities,
        chaincodes: endorsement_policies_by_chaincode(encoding, channel),
    }
}

fn endorsement_policies_by_chaincode(
    encoding: Encoding<'_>,
    channel: &Channel,
) -> BTreeMap<String, Vec<u8>> {
    let installed_chaincodes: Vec<_> = encoding.network.installed_chaincodes().collect();
    let mut policies = BTreeMap::new();
    for definition in chaincodes_in_channels(&installed_chaincodes, Some(&channel.name)) {
        if definition.chaincode.lifecycle == Lifecycle::Definition
            && channel.supports_v2_lifecycle()
        {
            let policy = encode_endorsement(definition.channel_settings.endorsement.as_ref());
            policies.insert(definition.chaincode.name.clone(), policy);
        }
    }
    policies
}
