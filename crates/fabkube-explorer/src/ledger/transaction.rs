//! The details of a transaction, as commands and pages show them.

use super::definition_call::DefinitionCall;
use super::explanation::Explanation;
use super::summary::{LedgerIdentity, Summary};
use fabkube_channel::{Verdict, verify_signatures};
use fabkube_deploy::world_state::{LedgerKey, Value, describe_range, policy_text};
use fabric_proto::block::{BlockTransaction, ValidationCode};
use fabric_proto::configtx::Config;
use fabric_proto::effects::{Height, ValueUpdate, Write};
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use serde::Serialize;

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
    /// The argument in words, if the transaction approves or commits a chaincode definition.
    pub definition: Option<DefinitionCall>,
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
        let (verified_signers, unverified_signers) = transaction
            .signatures
            .iter()
            .zip(verify_signatures(transaction, config))
            .map(|(signature, verdict)| LedgerIdentity::new(&signature.signer, verdict))
            .partition(|signer| signer.signature == Verdict::Valid);

        let effects = &transaction.effects;
        // Peers add a read of the chaincode's definition to each call. Hide that read.
        let chaincode_reads = effects.reads.iter().filter(|read| {
            let is_lifecycle_key =
                matches!(read.key.chaincode.as_str(), LIFECYCLE_CHAINCODE | "lscc");
            read.key.chaincode == transaction.chaincode || !is_lifecycle_key
        });
        let arguments_after_function = transaction.arguments.iter().skip(1);
        let is_invalid = transaction.code != ValidationCode::VALID;

        Self {
            summary: Summary::new(transaction),
            explanation: is_invalid.then(|| Explanation::for_code(transaction.code)),
            arguments: arguments_after_function
                .map(|argument| Value::new(argument))
                .collect(),
            definition: DefinitionCall::new(transaction),
            result: (!transaction.result.is_empty()).then(|| Value::new(&transaction.result)),
            signers: verified_signers,
            claimed_signers: unverified_signers,
            reads: chaincode_reads
                .map(|read| KeyRead {
                    key: LedgerKey::new(&read.key),
                    version: read.version,
                })
                .collect(),
            ranges: effects.ranges.iter().map(describe_range).collect(),
            writes: effects.writes.iter().map(KeyWrite::new).collect(),
            event: transaction.event.as_ref().map(|event| EmittedEvent {
                name: event.event_name.clone(),
                payload: Value::new(&event.payload),
            }),
            // The ledger browser fills these in, because they need the previous configuration.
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
                ValueUpdate::Put(value) => Some(Value::for_key(&write.key, value)),
                ValueUpdate::Delete | ValueUpdate::MetadataOnly => None,
            },
            before: None,
            policy: write.policy.as_deref().map(policy_text),
        }
    }
}
