//! The identities and chaincodes with which a channel's configuration is tried.

use super::input::EncodingInput;
use crate::config::policy::encode_endorsement;
use crate::config::validation::{Identity, IdentityKind, ValidationInputs};
use fabkube_crypto::Certificate;
use fabkube_network::{ChaincodeInChannel, Channel, Lifecycle, Org, Role};
use std::collections::BTreeMap;

/// The most clients of one organization with which a configuration is tried. Policies seldom tell
/// clients apart, and an organization can have thousands.
const MAX_CLIENTS: usize = 2;

/// Collects the project's identities and endorsement policies for a channel.
pub(crate) fn validation_inputs(
    channel: &Channel,
    encoding: EncodingInput<'_>,
) -> ValidationInputs {
    let network = encoding.network;
    let mut identities = Vec::new();
    for org in &network.orgs {
        let is_member = channel
            .config
            .orgs()
            .any(|(_, member)| member.local_org_id() == Some(org.id));
        // A channel can inherit orderers from the system channel, so unlisted orderer orgs count.
        if is_member || org.is_ordering_org() {
            identities.extend(org_identities(org, encoding));
        }
    }

    ValidationInputs {
        identities,
        chaincodes: endorsement_policies_by_chaincode(encoding, channel),
    }
}

/// An org's nodes, and its administrators and first clients that are not revoked.
fn org_identities(org: &Org, encoding: EncodingInput<'_>) -> Vec<Identity> {
    let org_material = encoding.public_material.org(org.id);
    let new_identity = |kind: IdentityKind, certificate: &Certificate| Identity {
        msp_id: org.msp_id.clone(),
        kind: kind.into(),
        certificate: certificate.pem.clone(),
    };

    let mut identities = Vec::new();
    // The material lists the nodes in the same order as the org.
    for (node, material) in org.all_nodes().iter().zip(&org_material.nodes) {
        let kind = match node.role {
            Role::Peer => IdentityKind::Peer,
            Role::Orderer => IdentityKind::Orderer,
        };
        identities.push(new_identity(kind, &material.signing_cert));
    }

    let (admins, clients): (Vec<_>, Vec<_>) = org_material
        .users_with_certificates(org)
        .filter(|(_, material)| !org_material.revocations.is_revoked(&material.signing_cert))
        .partition(|(user, _)| user.has_admin_rights());
    for (_, material) in admins {
        identities.push(new_identity(IdentityKind::Admin, &material.signing_cert));
    }
    for (_, material) in clients.into_iter().take(MAX_CLIENTS) {
        identities.push(new_identity(IdentityKind::Client, &material.signing_cert));
    }
    identities
}

fn endorsement_policies_by_chaincode(
    encoding: EncodingInput<'_>,
    channel: &Channel,
) -> BTreeMap<String, Vec<u8>> {
    let mut policies = BTreeMap::new();
    for ChaincodeInChannel {
        chaincode,
        channel_settings,
    } in encoding.network.chaincodes_in(channel)
    {
        if chaincode.lifecycle == Lifecycle::Definition
            && channel.supports_v2_lifecycle()
            && !channel_settings.is_switched_off
        {
            let policy = encode_endorsement(channel_settings.endorsement.as_ref());
            policies.insert(chaincode.name.clone(), policy);
        }
    }
    policies
}
