//! The network as a picture: a column for each organization, a line for each channel that connects
//! them.

mod svg;

use fabkube_network::{Channel, Consensus, Exposure, Listener, MemberOrg, MspSource, Network, Org};

pub use svg::svg;

/// The organizations and channels that a picture of the network shows, in the order of the user's
/// files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Graph {
    /// The network's name with its Fabric version.
    pub title: String,
    pub orgs: Vec<OrgBox>,
    pub channels: Vec<ChannelLane>,
}

/// The box of an organization in the picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrgBox {
    pub name: String,
    pub msp_id: String,
    /// The organization's peers or orderers. Empty if another company runs it.
    pub nodes: Vec<NodeBox>,
    /// The address of the organization's gateway outside the cluster, or `exposed` if the address
    /// is unknown. `None` if the gateway is not exposed.
    pub external_address: Option<String>,
}

/// The box of a peer or an orderer in the picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeBox {
    /// The node's common name without its organization's domain, such as `peer0`.
    pub name: String,
    /// The node's address outside the cluster, or `exposed` if the address is unknown. `None` if
    /// the node is not exposed.
    pub external_address: Option<String>,
}

/// The line of a channel in the picture, which connects the channel's organizations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChannelLane {
    pub name: String,
    /// The text below the channel's name: its consensus type, and its chaincodes with versions.
    pub caption: String,
    /// The channel's orderer organizations, as indexes into [`Graph::orgs`].
    pub orderer_orgs: Vec<usize>,
    /// The channel's application organizations, as indexes into [`Graph::orgs`].
    pub application_orgs: Vec<usize>,
}

impl Graph {
    pub fn new(network: &Network) -> Self {
        let mut graph = Self {
            title: format!("{} (Fabric {})", network.name, network.fabric_version),
            orgs: network.orgs.iter().map(org_box).collect(),
            channels: Vec::new(),
        };
        for channel in &network.channels {
            let orderer_orgs =
                graph.find_or_add_orgs(network.ordering_config(channel).orderer_orgs());
            let application_orgs = graph.find_or_add_orgs(channel.config.application_orgs());
            graph.channels.push(ChannelLane {
                name: channel.name.clone(),
                caption: channel_caption(channel, network),
                orderer_orgs,
                application_orgs,
            });
        }
        graph
    }

    /// The indexes of these organizations in [`Self::orgs`]. Adds the organizations that others
    /// run.
    fn find_or_add_orgs(&mut self, orgs: &[MemberOrg]) -> Vec<usize> {
        orgs.iter()
            .map(|org| match &org.msp {
                MspSource::Org(id) => id.index(),
                MspSource::Folder(_) | MspSource::Idemix(_) => self.external_org_index(&org.msp_id),
            })
            .collect()
    }

    /// The index of an organization that others run. It is added when a channel first names it.
    fn external_org_index(&mut self, msp_id: &str) -> usize {
        if let Some(index) = self.orgs.iter().position(|org| org.msp_id == msp_id) {
            return index;
        }
        self.orgs.push(OrgBox {
            name: msp_id.to_owned(),
            msp_id: msp_id.to_owned(),
            nodes: Vec::new(),
            external_address: None,
        });
        self.orgs.len() - 1
    }
}

fn org_box(org: &Org) -> OrgBox {
    let domain_suffix = format!(".{}", org.domain);
    let nodes = org.all_nodes().iter().map(|node| {
        let name = &node.common_name;
        NodeBox {
            name: name.strip_suffix(&domain_suffix).unwrap_or(name).to_owned(),
            external_address: external_address(node.exposure.as_ref()),
        }
    });
    OrgBox {
        name: org.short_name.clone(),
        msp_id: org.msp_id.clone(),
        nodes: nodes.collect(),
        external_address: external_address(org.exposure.as_ref()),
    }
}

fn external_address(exposure: Option<&Exposure>) -> Option<String> {
    let exposure = exposure?;
    Some(match exposure.address(Listener::Grpc) {
        Some(address) => address.to_string(),
        None => "exposed".to_owned(),
    })
}

/// The ordering service and the chaincodes of a channel.
fn channel_caption(channel: &Channel, network: &Network) -> String {
    let mut parts: Vec<String> = Vec::new();
    if let Some(consensus) = network.ordering_config(channel).consensus() {
        let name = match consensus {
            Consensus::Solo => "Solo",
            Consensus::Kafka { .. } => "Kafka",
            Consensus::Raft { .. } => "Raft",
            Consensus::Bft { .. } => "BFT",
        };
        parts.push(name.to_owned());
    }
    for chaincode in &network.chaincodes {
        let runs_in_channel = chaincode
            .channels
            .iter()
            .any(|entry| entry.name == channel.name && !entry.is_switched_off);
        if runs_in_channel {
            parts.push(format!("{} {}", chaincode.name, chaincode.version));
        }
    }
    parts.join(" · ")
}
