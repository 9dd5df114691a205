//! Service discovery: which peers can endorse for a chaincode, and how many blocks they have.

use crate::peer::PeerClient;
use crate::{Error, Result};
use fabric_proto::common::Empty;
use fabric_proto::error::required;
use fabric_proto::msp::SerializedIdentity;
use fabric_proto::rpc::discovery::{
    AuthInfo, ChaincodeCall, ChaincodeInterest, ChaincodeQuery, Peer, Peers, Query, QueryResult,
    Request, Response,
};
use fabric_proto::signer::signed_envelope;
use prost::Message;
use std::collections::{BTreeMap, BTreeSet};

/// A group of peers, of which a certain number must endorse a transaction.
#[derive(Clone, Debug)]
pub struct EndorserGroup {
    /// How many of the group's peers must endorse.
    pub needed: u32,
    pub peers: Vec<SerializedIdentity>,
}

impl PeerClient {
    /// The layouts that satisfy a chaincode's endorsement policy with the peers that this peer
    /// knows. Any one layout is enough, and needs endorsements from all its groups. Fails with
    /// [`Error::NoEndorsers`] if there is no such layout.
    pub async fn endorsers(
        &self,
        channel: &str,
        chaincode: &str,
    ) -> Result<Vec<Vec<EndorserGroup>>> {
        let chaincodes = vec![ChaincodeCall {
            name: chaincode.to_owned(),
        }];
        let query = Query {
            channel: channel.to_owned(),
            peer_query: None,
            cc_query: Some(ChaincodeQuery {
                interests: vec![ChaincodeInterest { chaincodes }],
            }),
        };
        let result = self.discover(query).await?;

        // The query is for one chaincode, so the list has one entry.
        let mut descriptors = result.cc_query_res.unwrap_or_default().content;
        let descriptor = required(descriptors.pop(), "endorsers")?;

        let mut layouts = Vec::new();
        for layout in &descriptor.layouts {
            let mut groups = Vec::new();
            for (group_name, &needed) in &layout.quantities_by_group {
                let group = required(descriptor.endorsers_by_groups.get(group_name), "group")?;
                groups.push(EndorserGroup {
                    needed,
                    peers: group
                        .peers
                        .iter()
                        .filter_map(|peer| peer.identity.clone())
                        .collect(),
                });
            }
            layouts.push(groups);
        }
        Ok(layouts)
    }

    /// The greatest height that a peer of an organization has announced by gossip, which can be
    /// some seconds old. `None` if this peer knows no such peer with an external endpoint.
    pub async fn announced_height(&self, channel: &str, msp_id: &str) -> Result<Option<u64>> {
        let Some(org) = self.peers_by_org(channel).await?.remove(msp_id) else {
            return Ok(None);
        };

        Ok(org
            .peers
            .into_iter()
            .filter_map(|peer| {
                let gossip_message = peer.state_info?.payload?;
                gossip_message.state_info?.properties
            })
            .map(|properties| properties.ledger_height)
            .max())
    }

    /// The MSP IDs of the organizations of which this peer knows a running peer in a channel. The
    /// answer comes from gossip, so no other peer is called for it.
    pub async fn present_orgs(&self, channel: &str) -> Result<BTreeSet<String>> {
        let mut orgs = self.peers_by_org(channel).await?;
        orgs.retain(|_, org| !org.peers.iter().all(has_left_channel));
        Ok(orgs.into_keys().collect())
    }

    async fn peers_by_org(&self, channel: &str) -> Result<BTreeMap<String, Peers>> {
        let query = Query {
            channel: channel.to_owned(),
            peer_query: Some(Empty {}),
            cc_query: None,
        };
        Ok(required(self.discover(query).await?.members, "members")?.peers_by_org)
    }

    async fn discover(&self, query: Query) -> Result<QueryResult> {
        let request = Request {
            authentication: Some(AuthInfo {
                client_identity: self.signer.identity().encode_to_vec(),
                client_tls_cert_hash: self.grpc.endpoint.certificate_hash(),
            }),
            queries: vec![query],
        };
        let signed_request = signed_envelope(&*self.signer, &request)?;
        let method = "/discovery.Discovery/Discover";
        let mut response: Response = self.grpc.call(method, signed_request).await?;

        // The request has one query, so the response has one result.
        let result = required(response.results.pop(), "result")?;
        if let Some(error) = result.error {
            return Err(Error::from_text(error.content));
        }
        Ok(result)
    }
}

/// Whether a peer has restarted since it last announced a channel. Discovery keeps listing a peer
/// that has left a channel, but with the announcement of its earlier process (fabric
/// `gossip/gossip/channel/channel.go` and `gossip/discovery/discovery_impl.go`, incTime).
fn has_left_channel(peer: &Peer) -> bool {
    let process_start = peer
        .membership_info
        .as_ref()
        .and_then(|envelope| envelope.payload.as_ref()?.alive_msg.as_ref())
        .and_then(|alive| alive.timestamp.as_ref());
    let channel_start = peer
        .state_info
        .as_ref()
        .and_then(|envelope| envelope.payload.as_ref()?.state_info.as_ref())
        .and_then(|state| state.timestamp.as_ref());
    process_start
        .zip(channel_start)
        .is_some_and(|(process, channel)| channel.inc_num < process.inc_num)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabric_proto::rpc::discovery::{
        AliveMessage, GossipEnvelope, GossipMessage, PeerTime, StateInfo,
    };

    #[test]
    fn a_peer_has_left_if_only_its_earlier_process_has_announced_the_channel() {
        let peer = |process_start, channel_start| {
            let time = |inc_num| Some(PeerTime { inc_num });
            let message = GossipMessage {
                alive_msg: Some(AliveMessage {
                    timestamp: time(process_start),
                }),
                state_info: Some(StateInfo {
                    timestamp: time(channel_start),
                    properties: None,
                }),
            };
            let envelope = Some(GossipEnvelope {
                payload: Some(message),
            });
            Peer {
                state_info: envelope.clone(),
                membership_info: envelope,
                identity: None,
            }
        };
        assert!(has_left_channel(&peer(20, 11)));
        assert!(!has_left_channel(&peer(20, 21)));
        assert!(!has_left_channel(&Peer::default()));
    }
}
