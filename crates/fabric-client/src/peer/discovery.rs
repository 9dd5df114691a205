//! Service discovery: which peers can endorse for a chaincode, and how many blocks they have.

use crate::peer::PeerClient;
use crate::{Error, Result};
use fabric_proto::common::Empty;
use fabric_proto::error::required;
use fabric_proto::msp::SerializedIdentity;
use fabric_proto::rpc::discovery::{
    AuthInfo, ChaincodeCall, ChaincodeInterest, ChaincodeQuery, Query, QueryResult, Request,
    Response,
};
use fabric_proto::signer::signed_envelope;
use prost::Message;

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
        let query = Query {
            channel: channel.to_owned(),
            peer_query: Some(Empty {}),
            cc_query: None,
        };
        let mut members = required(self.discover(query).await?.members, "members")?;
        let Some(org) = members.peers_by_org.remove(msp_id) else {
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
