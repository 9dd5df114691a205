//! `gateway/gateway.proto`, and the details of its errors.

use crate::common::Envelope;
use crate::derive::rpc_messages;
use crate::peer::Response;

rpc_messages! {
    /// `EvaluateRequest` and `EndorseRequest` with a proposal, `SubmitRequest` with a transaction.
    Request {
        1 transaction_id: String;
        2 channel_id: String;
        3 signed: Option<Envelope>;
    }

    EvaluateResponse {
        1 result: Option<Response>;
    }

    EndorseResponse {
        1 prepared_transaction: Option<Envelope>;
    }

    /// It is sent as the payload of an [`Envelope`], which has the same fields as
    /// `SignedCommitStatusRequest`.
    CommitStatusRequest {
        1 transaction_id: String;
        2 channel_id: String;
        3 identity: Vec<u8>;
    }

    CommitStatusResponse {
        1 result: i32;
        2 block_number: u64;
    }

    /// `google.rpc.Status`.
    Status {
        3 details: Vec<Any>;
    }

    /// `google.protobuf.Any`, with the only type that gateways put into it.
    Any {
        2 value: Option<ErrorDetail>;
    }

    ErrorDetail {
        1 address: String;
        3 message: String;
    }
}
