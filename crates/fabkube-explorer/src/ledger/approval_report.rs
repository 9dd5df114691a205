//! An uncommitted approval, compared with the project's files.

use super::index::Approval;
use super::summary::Summary;
use fabkube_channel::{
    DefinitionDifference, OPTIONAL_DEFINITION_KEYS, can_write_definition, definition_yaml,
    definition_yaml_lines,
};
use fabkube_pipeline::desired::{Desired, DesiredChaincode};
use fabric_proto::rpc::lifecycle::Definition;
use serde::Serialize;
use serde_json::json;

/// An approval of a definition that is not committed yet, and how the files would match it.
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
    /// The lines for network.yaml; `None` if no lines can give this definition.
    pub suggestion: Option<Suggestion>,
    pub transaction: Summary,
}

/// The lines for network.yaml that match an approval, and change no other channel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Suggestion {
    /// Where the lines belong, in words.
    pub place: String,
    pub yaml: String,
}

impl ApprovalReport {
    pub fn new(channel: &str, approval: Approval, files: &Desired) -> Self {
        let Approval {
            transaction,
            definition,
        } = approval;
        let msp_id = transaction.sender.msp_id.clone();
        let listed_chaincode = files
            .channel(channel)
            .into_iter()
            .flat_map(|channel| &channel.chaincodes)
            .find(|chaincode| chaincode.name == definition.name);

        let difference = match listed_chaincode {
            Some(chaincode) => {
                let mut difference = DefinitionDifference::new(&chaincode.definition, &definition);
                // `apply` withdraws an approval by approving the committed definition once more.
                let is_withdrawal = difference.lines.is_empty()
                    && files.orgs.iter().any(|org| org.msp_id == msp_id);
                if !is_withdrawal
                    && let Some(line) = sequence_difference(files, channel, chaincode, &definition)
                {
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

        let suggestion = can_write_definition(&definition).then(|| match listed_chaincode {
            Some(chaincode) => Suggestion::for_listed(chaincode, &definition),
            None => Suggestion::for_unlisted(files, channel, &definition),
        });
        Self {
            channel: channel.to_owned(),
            chaincode: definition.name,
            msp_id,
            sequence: definition.sequence,
            version: definition.version,
            matches_files: difference.lines.is_empty(),
            differs_only_in_order: difference.is_only_order,
            differences: difference.lines,
            suggestion,
            transaction,
        }
    }
}

/// A line if the files would not approve this sequence. Theirs is a minimum, and fabkube counts it
/// only for a first definition, or in a channel without other companies.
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
        listed if listed < sequence => Some(format!("~ sequence {listed} → {sequence}")),
        _ => None,
    }
}

/// The end of [`Suggestion::place`] if the files need other code.
const WITH_CODE: &str = ", with the `image` or `path` of that version";

impl Suggestion {
    fn for_listed(chaincode: &DesiredChaincode, approved: &Definition) -> Self {
        let mut lines = definition_yaml_lines(approved, Some(&chaincode.definition));
        let is_same_version = approved.version == chaincode.definition.version;
        let code = if is_same_version { "" } else { WITH_CODE };

        let belongs_in_item = lines
            .iter()
            .filter_map(|line| line.split_once(':'))
            .any(|(key, _)| chaincode.item.is_place_for(key));
        if belongs_in_item {
            // Repeated in the item, it could leave the chaincode's own `version` without effect.
            if is_same_version && !chaincode.item.own_keys.contains("version") {
                lines.retain(|line| !line.starts_with("version:"));
            }
            Self {
                place: format!("this item of the chaincode's `channels`{code}"),
                yaml: list_item(&chaincode.item.channel, &lines),
            }
        } else {
            Self {
                place: format!("the chaincode's entry{code}"),
                yaml: lines.join("\n"),
            }
        }
    }

    fn for_unlisted(files: &Desired, channel: &str, approved: &Definition) -> Self {
        let in_other_channel = files
            .chaincodes()
            .find(|chaincode| chaincode.name == approved.name);
        let Some(chaincode) = in_other_channel else {
            let mut lines = definition_yaml_lines(approved, None);
            lines.push(format!("channels: [{}]", json!(channel)));
            return Self {
                place: format!("a new item of `chaincodes`{WITH_CODE}"),
                yaml: list_item(&approved.name, &lines),
            };
        };

        let mut lines = definition_yaml_lines(approved, Some(&chaincode.definition));
        // Where the other item replaces a key, the new one would inherit an unknown value.
        let own_keys = &chaincode.item.own_keys;
        for key in OPTIONAL_DEFINITION_KEYS {
            if own_keys.contains(key) && !lines.iter().any(|line| line.starts_with(key)) {
                lines.extend(definition_yaml(approved, key).lines().map(str::to_owned));
            }
        }
        let is_same_version =
            approved.version == chaincode.definition.version && !own_keys.contains("version");
        let code = if is_same_version { "" } else { WITH_CODE };
        Self {
            place: format!("a new item of the chaincode's `channels`{code}"),
            yaml: list_item(channel, &lines),
        }
    }
}

/// An item of a YAML list with this `name`, which is quoted because others may have chosen it.
fn list_item(name: &str, lines: &[String]) -> String {
    format!("- name: {}\n  {}", json!(name), lines.join("\n  "))
}
