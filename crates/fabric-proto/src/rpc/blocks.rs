//! Broadcast and deliver (`orderer/ab.proto`, `peer/events.proto`).

use crate::common::{Block, Empty};
use crate::derive::rpc_messages;

rpc_messages! {
    BroadcastResponse {
        1 status: i32;
        2 info: String;
    }

    /// A request for the blocks from `start` to `stop`, both included.
    SeekInfo {
        1 start: Option<SeekPosition>;
        2 stop: Option<SeekPosition>;
        3 behavior: i32;
        4 error_response: i32;
        5 content_type: i32;
    }

    /// The newest block, or the block with a specified number. Only one field is set.
    SeekPosition {
        1 newest: Option<Empty>;
        3 specified: Option<SeekSpecified>;
    }

    SeekSpecified {
        1 number: u64;
    }

    /// One answer of the deliver service: a block, a filtered block, or the final status. Only one
    /// field is set.
    DeliverResponse {
        1 status: Option<i32>;
        2 block: Option<Block>;
        3 filtered_block: Option<FilteredBlock>;
    }

    FilteredBlock {
        4 filtered_transactions: Vec<FilteredTransaction>;
        2 number: u64;
    }

    FilteredTransaction {
        1 txid: String;
        3 tx_validation_code: i32;
    }
}
