//! Queries for endorsers (`discovery/protocol.proto`).

use crate::msp::SerializedIdentity;
use prost::Message;
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Message)]
pub struct Request {
    #[prost(message, optional, tag = "1")]
    pub authentication: Option<AuthInfo>,
    #[prost(message, repeated, tag = "2")]
    pub queries: Vec<Query>,
}

#[derive(Clone, PartialEq, Message)]
pub struct AuthInfo {
    #[prost(bytes, tag = "1")]
    pub client_identity: Vec<u8>,
    #[prost(bytes, tag = "2")]
    pub client_tls_cert_hash: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Query {
    #[prost(string, tag = "1")]
    pub channel: String,
    #[prost(message, optional, tag = "4")]
    pub cc_query: Option<ChaincodeQuery>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeQuery {
    #[prost(message, repeated, tag = "1")]
    pub interests: Vec<ChaincodeInterest>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeInterest {
    #[prost(message, repeated, tag = "1")]
    pub chaincodes: Vec<ChaincodeCall>,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeCall {
    #[prost(string, tag = "1")]
    pub name: String,
}

#[derive(Clone, PartialEq, Message)]
pub struct Response {
    #[prost(message, repeated, tag = "1")]
    pub results: Vec<QueryResult>,
}

/// Only one field is set.
#[derive(Clone, PartialEq, Message)]
pub struct QueryResult {
    #[prost(message, optional, tag = "1")]
    pub error: Option<Error>,
    #[prost(message, optional, tag = "3")]
    pub cc_query_res: Option<ChaincodeQueryResult>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Error {
    #[prost(string, tag = "1")]
    pub content: String,
}

#[derive(Clone, PartialEq, Message)]
pub struct ChaincodeQueryResult {
    #[prost(message, repeated, tag = "1")]
    pub content: Vec<EndorsementDescriptor>,
}

#[derive(Clone, PartialEq, Message)]
pub struct EndorsementDescriptor {
    #[prost(btree_map = "string, message", tag = "2")]
    pub endorsers_by_groups: BTreeMap<String, Peers>,
    #[prost(message, repeated, tag = "3")]
    pub layouts: Vec<Layout>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Layout {
    #[prost(btree_map = "string, uint32", tag = "1")]
    pub quantities_by_group: BTreeMap<String, u32>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Peers {
    #[prost(message, repeated, tag = "1")]
    pub peers: Vec<Peer>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Peer {
    #[prost(message, optional, tag = "3")]
    pub identity: Option<SerializedIdentity>,
}
