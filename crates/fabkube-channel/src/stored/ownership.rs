//! Tells the organizations and orderers of a followed channel from ours. Only its application
//! organizations can be ours, but the others may have the same default names as our own orderers.

use super::genesis::BlockContent;
use crate::config::orgs::{OrgRoots, all_orgs, msp_id_of, msp_of, orgs_in};
use fabkube_crypto::{MspFolder, PublicMaterial};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{Channel, Network, Org};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::msp::MspConfig;
use prost::Message as _;

/// The help for another company's organization that has the MSP ID of one that we know.
pub const SAME_MSP_ID_HELP: &str = "if another company's organization has the same MSP ID, peers \
     cannot tell the two apart: one of them needs another `ID` in configtx.yaml, or you follow the \
     channel with a new organization in a separate project";

impl BlockContent {
    /// Whether one of our orgs is among those that order for the channel. `msp` is its folder, and
    /// `retired_cas` has the fingerprints of the CAs that it has replaced.
    pub fn is_ordered_by(&self, org: &Org, msp: &MspFolder, retired_cas: &[String]) -> bool {
        org.is_ordering_org()
            && orgs_in(&self.group, "Orderer")
                .filter_map(msp_of)
                .any(|block_msp| {
                    let roots = OrgRoots::from_msp(block_msp.clone());
                    block_msp.name == org.msp_id && !roots.has_other_identity_ca(msp, retired_cas)
                })
    }

    /// Whether another company may use an MSP ID of ours in this block: only if the ID belongs to
    /// orderers on both sides. Fabric keeps the MSPs of each channel apart, but a peer's gossip
    /// knows application organizations by their IDs in all its channels (fabric
    /// `internal/peer/gossip/sa.go`).
    pub fn is_orderer_only_msp_id(&self, msp_id: &str, network: &Network) -> bool {
        let is_used_only_by_orderer_orgs = network
            .orgs
            .iter()
            .filter(|org| org.msp_id == msp_id)
            .all(|org| !org.is_peer_org());
        let is_member_in_files = network
            .channels
            .iter()
            .flat_map(|channel| channel.config.application_orgs())
            .any(|member| member.msp_id == msp_id);
        let is_member_in_block = || section_has_msp_id(&self.group, "Application", msp_id);
        is_used_only_by_orderer_orgs && !is_member_in_files && !is_member_in_block()
    }

    /// Renames the ordering organization with this MSP ID, so that checks of this copy do not take
    /// it for ours.
    pub fn mark_orderer_org_foreign(&mut self, msp_id: &str) {
        if let Some(orderer_section) = self.group.group_at_mut(&["Orderer"]) {
            for org in orderer_section.groups.values_mut() {
                if let Some(mut msp) = msp_of(org).filter(|msp| msp.name == msp_id) {
                    // With this ID, the org no longer matches any org of the project.
                    msp.name = format!("{msp_id} of another company");
                    let value = MspConfig {
                        config: msp.encode_to_vec(),
                        ..MspConfig::default()
                    };
                    org.replace_value("MSP", &value);
                }
            }
        }

        self.org_roots = all_orgs(&self.group)
            .filter_map(msp_of)
            .map(OrgRoots::from_msp)
            .collect();
    }

    /// The problem of a followed channel whose orderer has the address of one of our nodes.
    pub fn address_clash_problem(&self, network: &Network) -> Option<Problem> {
        let (node, address) = self.orderer_endpoints().into_keys().find_map(|address| {
            let host_port = address.parse().ok()?;
            let node = network.node_at(&host_port)?;
            Some((node, address))
        })?;

        let message = format!(
            "an orderer of `{}` has the same address as your `{}`, so your peers cannot reach it: \
             `{}`",
            self.channel,
            node.name,
            address.escape_debug()
        );
        let help = advice!(
            "if your network has never run, give it another namespace, or other hosts; otherwise, \
             join with a new organization in another namespace, and send its definition: {}",
            command::fabkube("init DIR --join --org NAME --database DATABASE")
        );
        Some(Problem::new(Code::SameOrdererAddress, message).help(help))
    }
}

fn section_has_msp_id(root: &ConfigGroup, section: &str, msp_id: &str) -> bool {
    orgs_in(root, section).any(|org| msp_id_of(org).is_some_and(|id| id == msp_id))
}

/// The problem of a followed channel whose `newest_block` does not fit our own orgs or nodes. Our
/// files may have changed since the block was imported.
pub(super) fn conflict_problem(
    newest_block: &BlockContent,
    channel: &Channel,
    network: &Network,
    public_material: &PublicMaterial,
) -> Option<Problem> {
    let channel_name = &channel.name;
    for org in &network.orgs {
        let org_material = public_material.org(org.id);
        let retired_cas = org_material.retired_ca_fingerprints();
        if newest_block.is_ordered_by(org, &org_material.msp, &retired_cas) {
            let message = format!(
                "the channel `{channel_name}` needs a profile, because your `{}` orders for it",
                org.short_name
            );
            let help = "write its `profile` in network.yaml, and share that profile of \
                        configtx.yaml with the other companies (`fabkube explain parties`)";
            return Some(
                Problem::new(Code::UnknownProfile, message)
                    .at(&channel.place)
                    .help(help),
            );
        }

        // Skip members: their CAs are checked against the running channel, which may be newer.
        let is_member = channel.members.contains(&org.id)
            && section_has_msp_id(&newest_block.group, "Application", &org.msp_id);
        if is_member || newest_block.is_orderer_only_msp_id(&org.msp_id, network) {
            continue;
        }

        let has_other_identity_ca = newest_block
            .org_roots
            .iter()
            .filter(|roots| roots.msp_id == org.msp_id)
            .any(|roots| roots.has_other_identity_ca(&org_material.msp, &retired_cas));
        if has_other_identity_ca {
            let message = format!(
                "`{channel_name}` has an organization with other CAs, but the same MSP ID as your \
                 `{}`: `{}`",
                org.short_name, org.msp_id
            );
            return Some(
                Problem::new(Code::BlockWithOtherCas, message)
                    .at(&channel.place)
                    .help(SAME_MSP_ID_HELP),
            );
        }
    }

    newest_block
        .address_clash_problem(network)
        .map(|problem| problem.at(&channel.place))
}
