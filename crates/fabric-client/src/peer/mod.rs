//! The gRPC port of a peer. Each service and system chaincode has a file.

mod channels;
mod discovery;
mod gateway;
mod legacy;
mod lifecycle;
mod snapshots;

pub use discovery::EndorserGroup;
pub use lifecycle::{Approvals, CommittedDefinition};

use crate::deliver::{BlockStream, Commit};
use crate::endpoint::Endpoint;
use crate::grpc::Grpc;
use crate::proposal::{EndorsedTransaction, EndorserResponse, Invocation, Proposal};
use crate::{Error, Result};
use fabric_proto::error::required;
use fabric_proto::rpc::peer::ProposalResponse;
use fabric_proto::signer::Signer;
use prost::Message;
use std::sync::Arc;
use std::time::Duration;

/// The channel name in calls that concern the whole peer.
const NO_CHANNEL: &str = "";

/// A client of a peer. Clones share the connection.
#[derive(Clone)]
pub struct PeerClient {
    grpc: Grpc,
    signer: Arc<dyn Signer>,
}

impl PeerClient {
    /// Creates a client that signs as `signer`, and connects at its first call.
    pub fn new(endpoint: Endpoint, signer: Arc<dyn Signer>) -> Self {
        Self {
            grpc: Grpc::new(endpoint),
            signer,
        }
    }

    /// Returns the client with another timeout for each call.
    pub fn with_timeout(mut self, timeout: Duration) -> Self {
        self.grpc.endpoint.timeout = timeout;
        self
    }

    /// Runs a proposal on this peer only. The chaincode's own errors are [`Error::Chaincode`].
    pub async fn endorse(&self, proposal: &Proposal) -> Result<EndorserResponse> {
        let method = "/protos.Endorser/ProcessProposal";
        let proposal_response: ProposalResponse =
            self.grpc.call(method, proposal.envelope.clone()).await?;
        let response = required(proposal_response.response, "response")?;

        match response.status {
            200..400 => Ok(EndorserResponse {
                result: response.payload,
                signed_payload: proposal_response.payload,
                endorsement: proposal_response.endorsement,
            }),
            _ if proposal.is_system_chaincode => Err(Error::from_text(response.message)),
            // The peer's own errors have the status 500, and no payload (fabric
            // `core/endorser/endorser.go`).
            500 if proposal_response.payload.is_empty() => Err(Error::from_text(response.message)),
            _ => Err(Error::Chaincode(response.message)),
        }
    }

    /// A client for the peer's blocks of a channel.
    pub fn blocks(&self, channel: &str) -> BlockStream {
        BlockStream {
            grpc: self.grpc.clone(),
            signer: self.signer.clone(),
            method: "/protos.Deliver/Deliver",
            channel: channel.to_owned(),
        }
    }

    /// Waits until the peer has committed a transaction. `first_block` is the channel's height
    /// before the transaction was sent.
    pub async fn wait_for_commit(
        &self,
        transaction: &EndorsedTransaction,
        first_block: u64,
    ) -> Result<Commit> {
        let filtered_blocks = BlockStream {
            method: "/protos.Deliver/DeliverFiltered",
            ..self.blocks(&transaction.channel)
        };
        filtered_blocks
            .wait_for_transaction(&transaction.id, first_block)
            .await
    }

    /// Calls a system chaincode.
    async fn call_system_chaincode(&self, invocation: Invocation) -> Result<Vec<u8>> {
        let proposal = invocation.sign(&*self.signer)?;
        Ok(self.endorse(&proposal).await?.result)
    }

    /// Calls a system chaincode that returns a message.
    async fn query<M: Message + Default>(&self, invocation: Invocation) -> Result<M> {
        Ok(M::decode(&*self.call_system_chaincode(invocation).await?)?)
    }
}
