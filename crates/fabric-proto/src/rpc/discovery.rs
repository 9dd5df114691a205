//! Queries for endorsers and members (`discovery/protocol.proto`, `gossip/message.proto`).

use crate::common::Empty;
use crate::derive::rpc_messages;
use crate::msp::SerializedIdentity;
use std::collections::BTreeMap;

rpc_messages! {
    Request {
        1 authentication: Option<AuthInfo>;
        2 queries: Vec<Query>;
    }

    AuthInfo {
        1 client_identity: Vec<u8>;
        2 client_tls_cert_hash: Vec<u8>;
    }

    Query {
        1 channel: String;
        /// A `PeerMembershipQuery` without a filter.
        3 peer_query: Option<Empty>;
        4 cc_query: Option<ChaincodeQuery>;
    }

    ChaincodeQuery {
        1 interests: Vec<ChaincodeInterest>;
    }

    ChaincodeInterest {
        1 chaincodes: Vec<ChaincodeCall>;
    }

    ChaincodeCall {
        1 name: String;
    }

    Response {
        1 results: Vec<QueryResult>;
    }

    /// The answer to one discovery query: an error, the endorsers of chaincodes, or the peers of a
    /// channel. Only one field is set.
    QueryResult {
        1 error: Option<Error>;
        3 cc_query_res: Option<ChaincodeQueryResult>;
        4 members: Option<PeerMembershipResult>;
    }

    PeerMembershipResult {
        1 peers_by_org: BTreeMap<String, Peers>;
    }

    Error {
        1 content: String;
    }

    ChaincodeQueryResult {
        1 content: Vec<EndorsementDescriptor>;
    }

    EndorsementDescriptor {
        2 endorsers_by_groups: BTreeMap<String, Peers>;
        3 layouts: Vec<Layout>;
    }

    /// One way to satisfy an endorsement policy.
    Layout {
        /// How many peers of each group must endorse, by group name.
        1 quantities_by_group: BTreeMap<String, u32>;
    }

    Peers {
        1 peers: Vec<Peer>;
    }

    Peer {
        1 state_info: Option<GossipEnvelope>;
        2 membership_info: Option<GossipEnvelope>;
        3 identity: Option<SerializedIdentity>;
    }

    GossipEnvelope {
        1 payload: Option<GossipMessage>;
    }

    GossipMessage {
        5 alive_msg: Option<AliveMessage>;
        15 state_info: Option<StateInfo>;
    }

    AliveMessage {
        2 timestamp: Option<PeerTime>;
    }

    PeerTime {
        /// When the sender's gossip, or its part for one channel, has started, in nanoseconds.
        1 inc_num: u64;
    }

    StateInfo {
        2 timestamp: Option<PeerTime>;
        5 properties: Option<Properties>;
    }

    Properties {
        1 ledger_height: u64;
    }
}
