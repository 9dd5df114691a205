//! Transactions that approve or commit a chaincode definition.

use fabkube_channel::{decode_definition_argument, definition_yaml_lines};
use fabkube_fs::key_detection::truncate_redacted;
use fabric_proto::block::BlockTransaction;
use fabric_proto::names::{IMPLICIT_COLLECTION_PREFIX, LIFECYCLE_CHAINCODE};
use fabric_proto::rpc::lifecycle::Definition;
use serde::Serialize;

const APPROVE: &[u8] = b"ApproveChaincodeDefinitionForMyOrg";
const COMMIT: &[u8] = b"CommitChaincodeDefinition";

/// The number of characters after which a chaincode's name is cut.
const MAX_NAME_CHARS: usize = 200;

/// An approval or a commit, in words.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DefinitionCall {
    /// What the transaction is, such as ``approval of `assets` as sequence 2``.
    pub title: String,
    /// The definition, as lines of network.yaml.
    pub lines: Vec<String>,
    /// The package that an approval names for its organization's peers, if any.
    pub package_id: Option<String>,
}

impl DefinitionCall {
    /// `None` for other transactions, and if the definition is malformed.
    pub(super) fn new(transaction: &BlockTransaction) -> Option<Self> {
        let (kind, argument) = match lifecycle_call(transaction)? {
            (APPROVE, argument) => ("approval", argument),
            (COMMIT, argument) => ("commit", argument),
            _ => return None,
        };
        let definition = decode_definition_argument(argument)?;
        let name = truncate_redacted(&definition.name, MAX_NAME_CHARS);
        Some(Self {
            title: format!("{kind} of `{name}` as sequence {}", definition.sequence),
            lines: definition_yaml_lines(&definition),
            package_id: package_id(definition),
        })
    }
}

fn package_id(definition: Definition) -> Option<String> {
    Some(definition.source?.local_package?.package_id)
}

/// The function and the argument of a call of `_lifecycle`.
fn lifecycle_call(transaction: &BlockTransaction) -> Option<(&[u8], &[u8])> {
    match transaction.arguments.as_slice() {
        [function, argument] if transaction.chaincode == LIFECYCLE_CHAINCODE => {
            Some((function, argument))
        }
        _ => None,
    }
}

/// The encoded definition that a transaction approves for its sender's organization. Peers do not
/// validate arguments, so it only counts if it writes where that organization's approvals are.
pub(super) fn approval_argument(transaction: &BlockTransaction) -> Option<&[u8]> {
    let (function, argument) = lifecycle_call(transaction)?;
    let own_collection = format!("{IMPLICIT_COLLECTION_PREFIX}{}", transaction.creator.mspid);
    let writes_approval = transaction.effects.writes.iter().any(|write| {
        write.key.chaincode == LIFECYCLE_CHAINCODE && write.key.collection == own_collection
    });
    (function == APPROVE && writes_approval).then_some(argument)
}
