//! Service discovery: which peers can endorse for a chaincode.

use crate::{Error, Peer, Result};
use fabric_proto::msp::SerializedIdentity;
use fabric_proto::required;
use fabric_proto::rpc::discovery::{
    AuthInfo, ChaincodeCall, ChaincodeInterest, ChaincodeQuery, Query, Request, Response,
};
use fabric_proto::signer::signed;
use prost::Message;

/// Peers, of which some must endorse.
#[derive(Clone, Debug)]
pub struct EndorserGroup {
    pub needed: u32,
    pub peers: Vec<SerializedIdentity>,
}

impl Peer {
    /// The layouts that satisfy a chaincode's endorsement policy with the peers that this one
    /// knows. One layout is enough, and needs all its groups. Fails with [`Error::NoEndorsers`].
    pub async fn endorsers(
        &self,
        channel: &str,
        chaincode: &str,
    ) -> Result<Vec<Vec<EndorserGroup>>> {
        let chaincodes = vec![ChaincodeCall {
            name: chaincode.to_owned(),
        }];
        let request = Request {
            authentication: Some(AuthInfo {
                client_identity: self.signer.identity().encode_to_vec(),
                client_tls_cert_hash: self.grpc.endpoint.certificate_hash(),
            }),
            queries: vec![Query {
                channel: channel.to_owned(),
                cc_query: Some(ChaincodeQuery {
                    interests: vec![ChaincodeInterest { chaincodes }],
                }),
            }],
        };
        let request = signed(&*self.signer, &request)?;
        let mut answer: Response = self
            .grpc
            .call("/discovery.Discovery/Discover", request)
            .await?;

        let result = required(answer.results.pop(), "result")?;
        if let Some(error) = result.error {
            return Err(Error::from_text(error.content));
        }
        let found = required(
            result
                .cc_query_res
                .and_then(|mut answer| answer.content.pop()),
            "endorsers",
        )?;
        let group = |(name, &needed): (&String, &u32)| {
            let peers = &required(found.endorsers_by_groups.get(name), "group")?.peers;
            let peers = peers
                .iter()
                .filter_map(|peer| peer.identity.clone())
                .collect();
            Ok(EndorserGroup { needed, peers })
        };
        let layouts = found.layouts.iter();
        layouts
            .map(|layout| layout.quantities_by_group.iter().map(group).collect())
            .collect()
    }
}
