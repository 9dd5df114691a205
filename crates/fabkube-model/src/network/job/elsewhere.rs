//! External orgs of channels: how scripts reach them, according to configtx.yaml.

use crate::network::{MemberOrg, MspSource, Network, OrgKind, OrgRoot, names};
use std::path::Path;

/// Each org once, by its MSP ID, with the folder of its MSP.
pub fn orgs(network: &Network, kind: OrgKind) -> Vec<(&MemberOrg, &Path)> {
    let mut found: Vec<(&MemberOrg, &Path)> = Vec::new();
    for channel in &network.channels {
        let members = match kind {
            OrgKind::Orderer => channel.config.orderer_orgs(),
            OrgKind::Peer => channel.config.application_orgs(),
        };
        for member in members {
            if let MspSource::Folder(dir) = &member.msp
                && !found.iter().any(|(known, _)| known.msp_id == member.msp_id)
            {
                found.push((member, dir));
            }
        }
    }
    found
}

/// The file with its TLS root certificates.
pub fn root_file(member: &MemberOrg) -> String {
    format!("{}.elsewhere.pem", names::slug(&member.msp_id))
}

/// External orderers, in the format of `ORDERERS`: those of other orgs, and of our
/// own while they run outside of the cluster.
pub(super) fn orderers(network: &Network) -> Vec<String> {
    let mut found = Vec::new();
    let channels = network.channels.iter();
    for member in channels.flat_map(|channel| channel.config.orderer_orgs()) {
        let root = match &member.msp {
            MspSource::Org(id) => OrgRoot::of(network.org(*id)).file,
            _ => root_file(member),
        };
        let endpoints = member.orderer_endpoints.iter();
        for endpoint in endpoints.filter(|endpoint| endpoint.node.is_none()) {
            let line = format!("{} {root}", endpoint.deployed());
            if !found.contains(&line) {
                found.push(line);
            }
        }
    }
    found
}

/// External peers, in the format of `PEERS`. Only anchor peers are known.
pub(super) fn peers(network: &Network) -> Vec<String> {
    let mut lines = Vec::new();
    for (member, _) in orgs(network, OrgKind::Peer) {
        if !is_reached(member) {
            continue;
        }
        let anchors: Vec<String> = member
            .anchor_peers
            .iter()
            .map(|anchor| anchor.address.deployed().to_string())
            .collect();
        lines.push(format!(
            "{} {} {} {}",
            name(member),
            member.msp_id,
            root_file(member),
            anchors.join(" ")
        ));
    }
    lines
}

/// Its name for scripts, which no org of this network can have.
fn name(member: &MemberOrg) -> String {
    format!("{}.elsewhere", names::slug(&member.msp_id))
}

/// Whether scripts can ask its peers to endorse.
pub(super) fn is_reached(member: &MemberOrg) -> bool {
    matches!(member.msp, MspSource::Folder(_)) && !member.anchor_peers.is_empty()
}
