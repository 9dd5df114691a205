//! The gRPC port of an orderer.

use crate::deliver::BlockStream;
use crate::endpoint::Endpoint;
use crate::grpc::Grpc;
use crate::{Error, Result};
use fabric_proto::common::Envelope;
use fabric_proto::rpc::blocks::BroadcastResponse;
use fabric_proto::signer::Signer;
use std::sync::Arc;

/// A client of an orderer. Clones share the connection.
#[derive(Clone)]
pub struct OrdererClient {
    grpc: Grpc,
    signer: Arc<dyn Signer>,
}

impl OrdererClient {
    /// Creates a client that signs as `signer`, and connects at its first call.
    pub fn new(endpoint: Endpoint, signer: Arc<dyn Signer>) -> Self {
        Self {
            grpc: Grpc::new(endpoint),
            signer,
        }
    }

    /// Sends a transaction or a config update. Success does not promise that it gets into a block.
    pub async fn broadcast(&self, envelope: &Envelope) -> Result<()> {
        let method = "/orderer.AtomicBroadcast/Broadcast";
        match self.grpc.call(method, envelope.clone()).await? {
            BroadcastResponse { status: 200, .. } => Ok(()),
            BroadcastResponse { status, info } => Err(Error::from_status(status, &info)),
        }
    }

    /// A client for the orderer's blocks of a channel.
    pub fn blocks(&self, channel: &str) -> BlockStream {
        BlockStream {
            grpc: self.grpc.clone(),
            signer: self.signer.clone(),
            method: "/orderer.AtomicBroadcast/Deliver",
            channel: channel.to_owned(),
        }
    }
}
