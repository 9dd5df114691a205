//! Proposals, the answers of system chaincodes, and snapshots (`peer/*.proto`).

use crate::common::SignatureHeader;
use crate::derive::rpc_messages;
use crate::peer::{Endorsement, Response};

rpc_messages! {
    Proposal {
        1 header: Vec<u8>;
        2 payload: Vec<u8>;
    }

    ProposalResponse {
        4 response: Option<Response>;
        5 payload: Vec<u8>;
        6 endorsement: Option<Endorsement>;
    }

    ChannelQueryResponse {
        1 channels: Vec<ChannelInfo>;
    }

    ChannelInfo {
        1 channel_id: String;
    }

    BlockchainInfo {
        1 height: u64;
        2 current_block_hash: Vec<u8>;
    }

    ChaincodeQueryResponse {
        1 chaincodes: Vec<ChaincodeInfo>;
    }

    ChaincodeInfo {
        1 name: String;
        2 version: String;
    }

    /// An instantiated chaincode (fabric 1.4 `core/common/ccprovider/ccprovider.go`).
    ChaincodeData {
        2 version: String;
        /// The name of the endorsement plugin.
        3 escc: String;
        /// The name of the validation plugin.
        4 vscc: String;
        5 policy: Option<crate::policies::SignaturePolicyEnvelope>;
    }

    /// A request to generate or cancel a ledger snapshot. It also represents `SnapshotQuery`, which
    /// has no block number.
    SnapshotRequest {
        1 signature_header: Option<SignatureHeader>;
        2 channel_id: String;
        3 block_number: u64;
    }

    QueryPendingSnapshotsResponse {
        1 block_numbers: Vec<u64>;
    }

    JoinBySnapshotStatus {
        1 in_progress: bool;
    }
}
