//! Proposals, the answers of system chaincodes, and snapshots (`peer/*.proto`).

use crate::common::SignatureHeader;
use crate::peer::{Endorsement, Response};
use prost::Message;

#[derive(Clone, PartialEq, Message)]
pub struct Proposal {
    #[prost(bytes, tag = "1")]
    pub header: Vec<u8>,
    #[prost(bytes, tag = "2")]
    pub payload: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ProposalResponse {
    #[prost(message, optional, tag = "4")]
    pub response: Option<Response>,
    #[prost(bytes, tag = "5")]
    pub payload: Vec<u8>,
    #[prost(message, optional, tag = "6")]
    pub endorsement: Option<Endorsement>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChannelQueryResponse {
    #[prost(message, repeated, tag = "1")]
    pub channels: Vec<ChannelInfo>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChannelInfo {
    #[prost(string, tag = "1")]
    pub channel_id: String,
}

#[derive(Clone, PartialEq, Message)]
pub struct BlockchainInfo {
    #[prost(uint64, tag = "1")]
    pub height: u64,
    #[prost(bytes, tag = "2")]
    pub current_block_hash: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeQueryResponse {
    #[prost(message, repeated, tag = "1")]
    pub chaincodes: Vec<ChaincodeInfo>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeInfo {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(string, tag = "2")]
    pub version: String,
}

/// An instantiated chaincode (fabric 1.4 `core/common/ccprovider/ccprovider.go`).
#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeData {
    #[prost(string, tag = "2")]
    pub version: String,
    #[prost(string, tag = "3")]
    pub escc: String,
    #[prost(string, tag = "4")]
    pub vscc: String,
    #[prost(message, optional, tag = "5")]
    pub policy: Option<crate::policies::SignaturePolicyEnvelope>,
}

/// Also `SnapshotQuery`, which has no block number.
#[derive(Clone, PartialEq, Message)]
pub struct SnapshotRequest {
    #[prost(message, optional, tag = "1")]
    pub signature_header: Option<SignatureHeader>,
    #[prost(string, tag = "2")]
    pub channel_id: String,
    #[prost(uint64, tag = "3")]
    pub block_number: u64,
}

#[derive(Clone, PartialEq, Message)]
pub struct QueryPendingSnapshotsResponse {
    #[prost(uint64, repeated, tag = "1")]
    pub block_numbers: Vec<u64>,
}

#[derive(Clone, PartialEq, Message)]
pub struct JoinBySnapshotStatus {
    #[prost(bool, tag = "1")]
    pub in_progress: bool,
}
