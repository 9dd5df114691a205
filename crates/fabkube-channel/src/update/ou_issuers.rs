//! Reads which CAs must have issued the certificates of an MSP's organizational units.

use crate::config::orgs::public_key_id;
use fabkube_crypto::{MspFolder, OuConfig};
use fabkube_network::PrincipalRole;
use fabric_proto::msp::{FabricMspConfig, FabricOuIdentifier};
use std::collections::{BTreeMap, BTreeSet};

/// The key of the CA that must have issued the certificates of an OU, by the OU's role and name. An
/// empty key allows any CA, and an OU without a role is required of every identity.
pub(super) type OuIssuers = BTreeMap<(Option<PrincipalRole>, String), BTreeSet<Vec<u8>>>;

/// The key in [`OuIssuers`] that allows any CA of the MSP.
pub(super) const ANY_CA: &[u8] = &[];

pub(super) fn ou_issuers_from_folder(msp: &MspFolder) -> OuIssuers {
    let config = OuConfig::parse_or_default(msp.config_yaml.as_ref());
    let ous_with_role = config
        .role_ous()
        .into_iter()
        .map(|(role, ou)| (Some(role), ou));
    let ous_without_role = config
        .organizational_unit_identifiers
        .iter()
        .flatten()
        .map(|ou| (None, ou));

    let mut issuers = OuIssuers::new();
    for (role, ou) in ous_with_role.chain(ous_without_role) {
        let ou_name = ou.name().to_owned();
        let ca_key = match msp.file_at(ou.ca_path()) {
            Some(file) => public_key_id(&file.bytes),
            None => ANY_CA.to_vec(),
        };
        issuers.entry((role, ou_name)).or_default().insert(ca_key);
    }
    issuers
}

pub(super) fn ou_issuers_from_config(config: &FabricMspConfig) -> OuIssuers {
    // These OUs apply to every identity, so they have no role.
    let mut roles_and_ous: Vec<(Option<PrincipalRole>, &FabricOuIdentifier)> = config
        .organizational_unit_identifiers
        .iter()
        .map(|ou| (None, ou))
        .collect();
    if let Some(node_ous) = &config.fabric_node_ous
        && node_ous.enable
    {
        for (role, ou) in [
            (PrincipalRole::Client, &node_ous.client_ou_identifier),
            (PrincipalRole::Peer, &node_ous.peer_ou_identifier),
            (PrincipalRole::Admin, &node_ous.admin_ou_identifier),
            (PrincipalRole::Orderer, &node_ous.orderer_ou_identifier),
        ] {
            if let Some(ou) = ou
                && !ou.organizational_unit_identifier.is_empty()
            {
                roles_and_ous.push((Some(role), ou));
            }
        }
    }

    let mut issuers = OuIssuers::new();
    for (role, ou) in roles_and_ous {
        let ou_name = ou.organizational_unit_identifier.clone();
        issuers
            .entry((role, ou_name))
            .or_default()
            .insert(public_key_id(&ou.certificate));
    }
    issuers
}
