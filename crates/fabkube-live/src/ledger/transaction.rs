//! Transactions and blocks, as commands and pages show them.

use super::conflict;
use super::explanation::Explanation;
use super::key::LedgerKey;
use super::value::Value;
use fabkube_generate::channel::{Verdict, certificate_of, signature_rule, verdicts};
use fabkube_model::guard::cut;
use fabric_proto::block::{BlockTransaction, ValidationCode};
use fabric_proto::common::Block;
use fabric_proto::configtx::Config;
use fabric_proto::effects::{Height, ValueUpdate, Write, key_policy};
use fabric_proto::msp::SerializedIdentity;
use serde::Serialize;
use std::fmt;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The number of characters after which names and IDs are cut. In invalid transactions, they can
/// have any length.
const LONGEST_NAME: usize = 200;

/// A sender or a signer. Any CA can issue any name, so a valid signature proves only the MSP ID.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LedgerIdentity {
    pub msp_id: String,
    /// The common name in the identity's certificate; empty without a certificate.
    pub name: String,
    /// Whether this identity's signature on the transaction is valid, invalid or unverified.
    pub signature: Verdict,
}

impl LedgerIdentity {
    fn new(identity: &SerializedIdentity, signature: Verdict) -> Self {
        let certificate = certificate_of(identity);
        Self {
            signature,
            msp_id: cut(&identity.mspid, LONGEST_NAME),
            name: certificate.map_or(String::new(), |found| cut(&found.common_name, LONGEST_NAME)),
        }
    }
}

impl fmt::Display for LedgerIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The mark comes first, where no name can push it out of sight.
        f.write_str(match self.signature {
            _ if self.msp_id.is_empty() && self.name.is_empty() => "",
            Verdict::Valid => "",
            Verdict::Invalid => "(invalid signature) ",
            Verdict::Unverified => "(not verified) ",
        })?;
        match &*self.name {
            "" => f.write_str(&self.msp_id),
            name => write!(f, "{}/{name}", self.msp_id),
        }
    }
}

/// Whether the sender's signature is valid, as a transaction's validation code shows. Peers check
/// that signature right after the headers (fabric `core/common/validation`, ValidateTransaction),
/// but not in a genesis block.
pub(super) fn verdict_on_sender(code: ValidationCode, height: Height) -> Verdict {
    match code {
        ValidationCode::BAD_CREATOR_SIGNATURE => Verdict::Invalid,
        ValidationCode::NIL_ENVELOPE
        | ValidationCode::BAD_PAYLOAD
        | ValidationCode::BAD_COMMON_HEADER
        | ValidationCode::NOT_VALIDATED
        | ValidationCode::INVALID_OTHER_REASON => Verdict::Unverified,
        _ if height.block == 0 => Verdict::Unverified,
        _ => Verdict::Valid,
    }
}

/// The main facts of a transaction, as a row in a list shows them.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Summary {
    /// The transaction ID. It can be empty for config transactions; [`Self::label`] never is.
    pub id: String,
    /// The number of the transaction's block, and its position in that block.
    #[serde(flatten)]
    pub height: Height,
    /// The transaction's time as its sender claims it, in RFC 3339; empty if it is out of range.
    pub time: String,
    pub sender: LedgerIdentity,
    /// The name of the validation code, such as `VALID` or `MVCC_READ_CONFLICT`.
    pub validity: String,
    pub is_config: bool,
    /// Whether the transaction is valid, but fabkube cannot decode all of it.
    pub is_unreadable: bool,
    pub chaincode: String,
    /// The called chaincode function, which is the first argument, cut for display.
    pub function: String,
}

impl Summary {
    pub fn new(transaction: &BlockTransaction) -> Self {
        let function = transaction.arguments.first();
        Self {
            id: cut(&transaction.id, LONGEST_NAME),
            height: transaction.height,
            time: rfc3339(transaction.time),
            sender: LedgerIdentity::new(
                &transaction.creator,
                verdict_on_sender(transaction.code, transaction.height),
            ),
            validity: transaction.code.to_string(),
            is_config: transaction.is_config,
            is_unreadable: transaction.is_unreadable,
            chaincode: cut(&transaction.chaincode, LONGEST_NAME),
            function: function.map_or(String::new(), |name| Value::new(name).short(80)),
        }
    }

    /// A short name that `ledger tx` accepts: the start of its ID, or else `BLOCK.POSITION`.
    pub fn label(&self) -> String {
        if self.id.is_empty() || self.validity == ValidationCode::DUPLICATE_TXID.to_string() {
            format!("{}.{}", self.height.block, self.height.index)
        } else {
            self.id.chars().take(12).collect()
        }
    }
}

/// Formats seconds since 1970 in RFC 3339; empty if they are out of range.
pub(super) fn rfc3339(seconds: i64) -> String {
    let time = OffsetDateTime::from_unix_timestamp(seconds).ok();
    time.and_then(|time| time.format(&Rfc3339).ok())
        .unwrap_or_default()
}

/// A block with its transactions.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BlockSummary {
    pub number: u64,
    /// The hash of the block's header, as hex.
    pub hash: String,
    /// The hash of the previous block's header, as hex.
    pub previous_hash: String,
    pub transactions: Vec<Summary>,
}

impl BlockSummary {
    pub fn new(block: &Block) -> Self {
        Self {
            number: block.number(),
            hash: hex::encode(block.hash()),
            previous_hash: hex::encode(block.previous_hash()),
            transactions: block.transactions().iter().map(Summary::new).collect(),
        }
    }
}

/// Everything about one transaction.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TransactionDetails {
    #[serde(flatten)]
    pub summary: Summary,
    /// Why the transaction is invalid; `None` if it is valid.
    pub explanation: Option<Explanation>,
    /// The arguments of the chaincode call, without the name of the function.
    pub arguments: Vec<Value>,
    /// The payload that the chaincode returned; `None` if it is empty.
    pub result: Option<Value>,
    /// The endorsers, or the signers of a config update, whose signatures are valid.
    pub signers: Vec<LedgerIdentity>,
    /// The identities that the transaction names as signers, but whose signatures are invalid or
    /// cannot be verified.
    pub claimed_signers: Vec<LedgerIdentity>,
    /// The keys that the transaction read, without the peers' own reads of chaincode definitions.
    pub reads: Vec<KeyRead>,
    /// The transaction's range queries, each described in words.
    pub ranges: Vec<String>,
    /// The transaction's writes. They had no effect if the transaction is invalid.
    pub writes: Vec<KeyWrite>,
    pub event: Option<EmittedEvent>,
    /// The changes that a config transaction made, as lines of a plan. Empty for other
    /// transactions, or if the previous configuration is unknown.
    pub changes: Vec<String>,
}

/// A key that a transaction has read.
#[derive(Clone, Debug, Serialize)]
pub struct KeyRead {
    #[serde(flatten)]
    pub key: LedgerKey,
    /// The block and position of the transaction that had written the key; `None` if the key did
    /// not exist.
    pub version: Option<Height>,
}

/// A key that a transaction has written.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KeyWrite {
    #[serde(flatten)]
    pub key: LedgerKey,
    pub is_delete: bool,
    /// The written value; `None` if the key is deleted, or if only its policy changes.
    pub value: Option<Value>,
    /// The key's value before the transaction. `Some(None)`, or `null` in JSON, if the key did not
    /// exist. `None`, and left out of JSON, if the index cannot tell.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[expect(clippy::option_option, reason = "JSON tells missing from null")]
    pub before: Option<Option<Value>>,
    /// The key's new endorsement policy; empty if the write removes it, and `None` if the write
    /// does not change it.
    pub policy: Option<String>,
}

/// The event of a chaincode.
#[derive(Clone, Debug, Serialize)]
pub struct EmittedEvent {
    pub name: String,
    pub payload: Value,
}

impl TransactionDetails {
    /// Describes a transaction without searching the ledger. `config` is the channel configuration
    /// before its block, with which signatures are verified.
    pub(super) fn new(transaction: &BlockTransaction, config: &Config) -> Self {
        let (signers, claimed_signers) = transaction
            .signatures
            .iter()
            .zip(verdicts(transaction, config))
            .map(|(signature, verdict)| LedgerIdentity::new(&signature.signer, verdict))
            .partition(|signer| signer.signature == Verdict::Valid);
        let effects = &transaction.effects;
        // Peers add a read of the chaincode's definition to each call.
        let reads = effects.reads.iter().filter(|read| {
            read.key.chaincode == transaction.chaincode
                || !["_lifecycle", "lscc"].contains(&&*read.key.chaincode)
        });
        let arguments = transaction.arguments.iter().skip(1);
        Self {
            summary: Summary::new(transaction),
            explanation: (transaction.code != ValidationCode::VALID)
                .then(|| Explanation::of_code(transaction.code)),
            arguments: arguments.map(|argument| Value::new(argument)).collect(),
            result: (!transaction.result.is_empty()).then(|| Value::new(&transaction.result)),
            signers,
            claimed_signers,
            reads: reads
                .map(|read| KeyRead {
                    key: LedgerKey::new(&read.key),
                    version: read.version,
                })
                .collect(),
            ranges: effects.ranges.iter().map(conflict::describe).collect(),
            writes: effects.writes.iter().map(KeyWrite::new).collect(),
            event: transaction.event.as_ref().map(|event| EmittedEvent {
                name: event.event_name.clone(),
                payload: Value::new(&event.payload),
            }),
            changes: Vec::new(),
        }
    }
}

impl KeyWrite {
    fn new(write: &Write) -> Self {
        Self {
            key: LedgerKey::new(&write.key),
            is_delete: write.update == ValueUpdate::Delete,
            value: match &write.update {
                ValueUpdate::Put(value) => Some(Value::of(&write.key, value)),
                ValueUpdate::Delete | ValueUpdate::Keep => None,
            },
            before: None,
            policy: write.policy.as_deref().map(policy_text),
        }
    }
}

/// An encoded key-level endorsement policy as text. Empty if `bytes` is empty, and the shortened
/// bytes if they cannot be decoded.
pub(super) fn policy_text(bytes: &[u8]) -> String {
    match key_policy(bytes).as_ref().and_then(signature_rule) {
        Some(rule) => rule.to_string(),
        None if bytes.is_empty() => String::new(),
        None => Value::new(bytes).short(64),
    }
}
