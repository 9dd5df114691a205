//! An uncommitted approval, compared with the project's files.

use super::index::Approval;
use super::summary::Summary;
use fabkube_channel::{DefinitionDifference, can_write_definition};
use fabkube_desired::{Desired, DesiredChaincode};
use fabric_proto::rpc::lifecycle::Definition;
use serde::Serialize;

/// An approval of a definition that is not committed yet, and how it differs from the files.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ApprovalReport {
    pub channel: String,
    pub chaincode: String,
    /// The organization that has approved.
    pub msp_id: String,
    pub sequence: i64,
    pub version: String,
    pub matches_files: bool,
    /// Whether the files only list organizations or collections in another order.
    pub differs_only_in_order: bool,
    /// The changes that lead from the files to the approval, as lines of a plan.
    pub differences: Vec<String>,
    pub transaction: Summary,
    /// Whether one of our orgs has repeated the definition in the files with a later sequence.
    /// `apply` withdraws an approval in that way.
    #[serde(skip)]
    pub is_withdrawal: bool,
    /// The approved definition. `None` if network.yaml cannot give the same bytes.
    #[serde(skip)]
    pub writable_definition: Option<Definition>,
}

impl ApprovalReport {
    pub fn new(channel: &str, approval: Approval, files: &Desired) -> Self {
        let Approval {
            transaction,
            definition,
        } = approval;
        let msp_id = transaction.sender.msp_id.clone();

        let mut is_withdrawal = false;
        let difference = match listed_chaincode(files, channel, &definition.name) {
            Some(chaincode) => {
                let mut difference = DefinitionDifference::new(&chaincode.definition, &definition);
                if let Some(line) = sequence_difference(files, channel, chaincode, &definition) {
                    is_withdrawal = difference.lines.is_empty()
                        && chaincode.definition.sequence < definition.sequence
                        && files.orgs.iter().any(|org| org.msp_id == msp_id);
                    difference.lines.push(line);
                    difference.is_only_order = false;
                }
                difference
            }
            None => DefinitionDifference {
                lines: vec!["+ the chaincode, which your files lack in this channel".to_owned()],
                is_only_order: false,
            },
        };

        Self {
            channel: channel.to_owned(),
            chaincode: definition.name.clone(),
            msp_id,
            sequence: definition.sequence,
            version: definition.version.clone(),
            matches_files: difference.lines.is_empty(),
            differs_only_in_order: difference.is_only_order,
            differences: difference.lines,
            transaction,
            is_withdrawal,
            writable_definition: can_write_definition(&definition).then_some(definition),
        }
    }
}

/// The chaincode with this name, if the files have it in a channel.
pub(super) fn listed_chaincode<'a>(
    files: &'a Desired,
    channel: &str,
    name: &str,
) -> Option<&'a DesiredChaincode> {
    let chaincodes = &files.channel(channel)?.chaincodes;
    chaincodes.iter().find(|chaincode| chaincode.name == name)
}

/// A line if the files have another sequence. Without one, fabkube counts it only for a first
/// definition, or in a channel without other companies.
fn sequence_difference(
    files: &Desired,
    channel: &str,
    chaincode: &DesiredChaincode,
    approved: &Definition,
) -> Option<String> {
    let is_shared = files
        .channel(channel)
        .is_some_and(|channel| !channel.external_msp_ids.is_empty());
    let sequence = approved.sequence;
    match chaincode.definition.sequence {
        0 if sequence == 1 || !is_shared => None,
        0 => Some(format!("+ sequence {sequence}")),
        listed if listed != sequence => Some(format!("~ sequence {listed} → {sequence}")),
        _ => None,
    }
}
