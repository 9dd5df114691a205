//! Chooses the peers that endorse the transactions of a Job.

use fabkube_network::{
    ApplicationConfig, MemberOrg, MspSource, Network, Node, Org, OrgId, OrgRoot, Rule, names,
};
use serde::Serialize;
use std::collections::BTreeMap;

/// The most sets of orgs that a Job tries for one transaction.
const MAX_ENDORSER_SETS: usize = 32;

/// The offsets at which a choice of an org's peers begins.
const FROM_FIRST_PEER: usize = 0;
const FROM_SECOND_PEER: usize = 1;

/// The address and the TLS roots with which a Job calls a peer or an orderer.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub(super) struct JobEndpoint {
    /// The `host:port` of the node.
    pub address: String,
    /// The file with the TLS root certificates of the node's org.
    #[serde(rename = "root")]
    pub tls_root_file: String,
}

impl JobEndpoint {
    pub(super) fn for_node(org: &Org, node: &Node) -> Self {
        Self {
            address: node.address.clone(),
            tls_root_file: OrgRoot::for_org(org).file,
        }
    }
}

/// The name of the file with the TLS root certificates of another company's org.
pub(super) fn external_root_file(member: &MemberOrg) -> String {
    format!("{}.elsewhere.pem", names::slug(&member.msp_id))
}

/// The orgs among these that have peers. The first one takes the steps that must run only once.
pub(super) fn orgs_with_peers<'n>(
    network: &'n Network,
    orgs: &'n [OrgId],
) -> impl Iterator<Item = &'n Org> {
    orgs.iter()
        .map(|id| network.org(*id))
        .filter(|org| org.has_peers())
}

/// Groups of peers that each satisfy an endorsement rule; empty if no known peers do. A Job needs
/// all peers of its project anyway, so there are alternatives only if other companies have to
/// endorse. Of their peers, only the anchor peers are known.
pub(super) fn endorser_groups(
    rule: &Rule,
    own_orgs: &[&Org],
    application: &ApplicationConfig,
) -> Vec<Vec<JobEndpoint>> {
    let mut peers_by_org = BTreeMap::<&str, Vec<JobEndpoint>>::new();
    for org in own_orgs {
        let endpoints = org.peers().map(|node| JobEndpoint::for_node(org, node));
        peers_by_org
            .entry(&org.msp_id)
            .or_default()
            .extend(endpoints);
    }

    let own_msp_ids: Vec<_> = peers_by_org.keys().copied().collect();
    if rule.is_endorsed_by(&own_msp_ids) {
        return vec![pick_peers(&peers_by_org, &own_msp_ids, FROM_FIRST_PEER)];
    }
    // The rule may need several peers of one org.
    if let Some(msp_ids) = rule.endorser_sets(&msp_id_per_peer(&peers_by_org)).first() {
        return vec![pick_peers(&peers_by_org, msp_ids, FROM_FIRST_PEER)];
    }

    // Our own peers are not enough, so other companies have to endorse.
    let external_members = application
        .orgs
        .iter()
        .filter(|member| matches!(member.msp, MspSource::Folder(_)));
    for member in external_members {
        let anchor_peers = member.anchor_peers.iter().map(|anchor| JobEndpoint {
            address: anchor.address.deployed_host_port().to_string(),
            tls_root_file: external_root_file(member),
        });
        peers_by_org
            .entry(&member.msp_id)
            .or_default()
            .extend(anchor_peers);
    }

    let external_peer_count = |msp_ids: &[&str]| {
        msp_ids
            .iter()
            .filter(|id| !own_msp_ids.contains(id))
            .count()
    };
    let mut endorser_sets = rule.endorser_sets(&msp_id_per_peer(&peers_by_org));
    endorser_sets.sort_by_key(|msp_ids| external_peer_count(msp_ids));

    // Each set is tried with two choices of peers, in case one is down.
    let mut peer_groups: Vec<_> = endorser_sets
        .iter()
        .take(MAX_ENDORSER_SETS)
        .flat_map(|msp_ids| {
            [
                pick_peers(&peers_by_org, msp_ids, FROM_FIRST_PEER),
                pick_peers(&peers_by_org, msp_ids, FROM_SECOND_PEER),
            ]
        })
        .collect();
    peer_groups.dedup();
    peer_groups
}

/// The MSP ID of each peer, so that an org appears as often as it has peers.
fn msp_id_per_peer<'a>(peers: &BTreeMap<&'a str, Vec<JobEndpoint>>) -> Vec<&'a str> {
    peers
        .iter()
        .flat_map(|(msp_id, endpoints)| std::iter::repeat_n(*msp_id, endpoints.len()))
        .collect()
}

/// A peer for each entry of a sorted list of MSP IDs, from the peer at `offset` on in each org.
fn pick_peers(
    peers: &BTreeMap<&str, Vec<JobEndpoint>>,
    msp_ids: &[&str],
    offset: usize,
) -> Vec<JobEndpoint> {
    msp_ids
        .chunk_by(PartialEq::eq)
        .flat_map(|org| peers[org[0]].iter().cycle().skip(offset).take(org.len()))
        .cloned()
        .collect()
}
