//! Broadcast and deliver (`orderer/ab.proto`, `peer/events.proto`).

use crate::common::{Block, Empty};
use prost::Message;

#[derive(Clone, PartialEq, Message)]
pub struct BroadcastResponse {
    #[prost(int32, tag = "1")]
    pub status: i32,
    #[prost(string, tag = "2")]
    pub info: String,
}

#[derive(Clone, PartialEq, Message)]
pub struct SeekInfo {
    #[prost(message, optional, tag = "1")]
    pub start: Option<SeekPosition>,
    #[prost(message, optional, tag = "2")]
    pub stop: Option<SeekPosition>,
    #[prost(int32, tag = "3")]
    pub behavior: i32,
    #[prost(int32, tag = "4")]
    pub error_response: i32,
    #[prost(int32, tag = "5")]
    pub content_type: i32,
}

/// Only one field is set.
#[derive(Clone, PartialEq, Message)]
pub struct SeekPosition {
    #[prost(message, optional, tag = "1")]
    pub newest: Option<Empty>,
    #[prost(message, optional, tag = "3")]
    pub specified: Option<SeekSpecified>,
}

#[derive(Clone, PartialEq, Message)]
pub struct SeekSpecified {
    #[prost(uint64, tag = "1")]
    pub number: u64,
}

/// Only one field is set.
#[derive(Clone, PartialEq, Message)]
pub struct DeliverResponse {
    #[prost(int32, optional, tag = "1")]
    pub status: Option<i32>,
    #[prost(message, optional, tag = "2")]
    pub block: Option<Block>,
    #[prost(message, optional, tag = "3")]
    pub filtered_block: Option<FilteredBlock>,
}

#[derive(Clone, PartialEq, Message)]
pub struct FilteredBlock {
    #[prost(message, repeated, tag = "4")]
    pub filtered_transactions: Vec<FilteredTransaction>,
    #[prost(uint64, tag = "2")]
    pub number: u64,
}

#[derive(Clone, PartialEq, Message)]
pub struct FilteredTransaction {
    #[prost(string, tag = "1")]
    pub txid: String,
    #[prost(int32, tag = "3")]
    pub tx_validation_code: i32,
}
