//! Why a transaction is invalid.

use super::summary::Summary;
use fabkube_deploy::world_state::LedgerKey;
use fabkube_diagnostics::advice::Advice;
use fabric_proto::block::ValidationCode;
use serde::Serialize;

/// Why a transaction is invalid, with a remedy and the facts that apply to its validation code.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Explanation {
    pub message: String,
    pub help: Advice,
    /// The key that has changed, or whose policy is not met.
    pub key: Option<LedgerKey>,
    /// The earlier transaction that made this one invalid: it changed the key or the key's policy,
    /// or has the same ID.
    #[serde(rename = "winner")]
    pub invalidated_by: Option<Summary>,
    /// The endorsement policy that is not met.
    pub policy: Option<String>,
    /// The principals of the unmet policy whose endorsements are missing.
    pub missing: Vec<String>,
}

impl Explanation {
    pub(super) fn new(message: impl Into<String>, help: impl Into<Advice>) -> Self {
        Self {
            message: message.into(),
            help: help.into(),
            ..Self::default()
        }
    }

    /// Explains a code without looking at the ledger (fabric `core/committer/txvalidator`).
    pub(super) fn for_code(code: ValidationCode) -> Self {
        let (message, help) = match code.to_string().as_str() {
            "DUPLICATE_TXID" => (
                "an earlier transaction has the same ID",
                "a client has sent it twice, and only the first copy counts",
            ),
            "BAD_CREATOR_SIGNATURE" => (
                "peers did not accept the sender's certificate or signature",
                "check whether the certificate was revoked, or its CA removed from the channel",
            ),
            "EXPIRED_CHAINCODE" | "CHAINCODE_VERSION_CONFLICT" => (
                "the chaincode was upgraded after the transaction was endorsed",
                "repeat the call",
            ),
            "INVALID_CHAINCODE" => (
                "the channel has no such chaincode",
                "check the name of the chaincode in the client",
            ),
            "ILLEGAL_WRITESET" | "INVALID_WRITESET" | "BAD_RWSET" => (
                "it writes to a system chaincode, or a key or value that the database refuses",
                "check its writes; CouchDB reserves keys and JSON fields that begin with `_`",
            ),
            _ => (
                "it is malformed",
                "check the client that has built it; the peers' logs have the details",
            ),
        };
        Self::new(message, help)
    }
}
