//! The gateway, from Fabric 2.4 on: the peer calls other peers and the orderers for its client.
//! Without it, calls fail with [`crate::Error::Unsupported`]. So do calls that involve other nodes,
//! in a network without TLS.

use crate::Result;
use crate::deliver::Commit;
use crate::peer::PeerClient;
use crate::proposal::{EndorsedTransaction, Proposal};
use fabric_proto::block::ValidationCode;
use fabric_proto::error::required;
use fabric_proto::rpc::gateway::{
    CommitStatusRequest, CommitStatusResponse, EndorseResponse, EvaluateResponse, Request,
};
use fabric_proto::signer::signed_envelope;
use prost::Message;

impl PeerClient {
    /// Runs a proposal on a peer that has the chaincode, and returns the chaincode's answer.
    pub async fn evaluate(&self, proposal: &Proposal) -> Result<Vec<u8>> {
        let method = "/gateway.Gateway/Evaluate";
        let answer: EvaluateResponse = self.grpc.call(method, gateway_request(proposal)).await?;
        Ok(required(answer.result, "result")?.payload)
    }

    /// Lets the peer's gateway collect all endorsements that a proposal needs, and returns the
    /// signed transaction. Nothing is sent to orderers yet.
    pub async fn prepare_transaction(&self, proposal: &Proposal) -> Result<EndorsedTransaction> {
        let method = "/gateway.Gateway/Endorse";
        let answer: EndorseResponse = match self.grpc.call(method, gateway_request(proposal)).await
        {
            Err(error) if self.grpc.endpoint.tls.is_none() => {
                return Err(error.for_gateway_without_tls());
            }
            answer => answer?,
        };
        let unsigned_envelope = required(answer.prepared_transaction, "transaction")?;
        proposal.sign_prepared(&*self.signer, &unsigned_envelope)
    }

    /// Sends a transaction to the orderers. After a transient error, it may still be committed.
    pub async fn submit(&self, transaction: &EndorsedTransaction) -> Result<()> {
        let request = Request {
            transaction_id: transaction.id.clone(),
            channel_id: transaction.channel.clone(),
            signed: Some(transaction.envelope.clone()),
            organizations: Vec::new(),
        };
        self.grpc.call("/gateway.Gateway/Submit", request).await
    }

    /// Waits until the peer has committed a transaction, as Fabric's SDKs do. The wait counts
    /// toward the peer's limit `gatewayService`.
    pub async fn commit_status(&self, transaction: &EndorsedTransaction) -> Result<Commit> {
        let request = CommitStatusRequest {
            transaction_id: transaction.id.clone(),
            channel_id: transaction.channel.clone(),
            identity: self.signer.identity().encode_to_vec(),
        };
        let signed_request = signed_envelope(&*self.signer, &request)?;

        let method = "/gateway.Gateway/CommitStatus";
        let response: CommitStatusResponse = self.grpc.call(method, signed_request).await?;
        Ok(Commit {
            block: response.block_number,
            code: ValidationCode(response.result),
        })
    }
}

fn gateway_request(proposal: &Proposal) -> Request {
    Request {
        transaction_id: proposal.id.clone(),
        channel_id: proposal.channel.clone(),
        signed: Some(proposal.envelope.clone()),
        organizations: Vec::new(),
    }
}
