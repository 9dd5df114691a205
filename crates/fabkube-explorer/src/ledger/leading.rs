//! The one definition of a chaincode that the members of a channel are advised to approve.

use super::approval_report::{ApprovalReport, listed_chaincode};
use fabkube_channel::{DefinitionDifference, can_write_definition};
use fabkube_desired::Desired;
use fabkube_diagnostics::words::list_all;
use fabkube_network::Rule;
use fabric_client::peer::CommittedDefinition;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};

/// A committed definition, and who must endorse its transactions; `None` if that is unknown.
pub type CommittedWithPolicy = (CommittedDefinition, Option<Rule>);

/// The definition of a chaincode that our organizations should approve next in a channel: the
/// committed one if they have not, and otherwise the earliest uncommitted approval. The ledger
/// decides that and not the files, so that two companies are never told to swap definitions.
#[derive(Clone, Debug)]
pub struct LeadingDefinition {
    pub(super) channel: String,
    pub(super) definition: Definition,
    pub(super) matches_files: bool,
    /// The organizations that have approved it.
    pub(super) msp_ids: BTreeSet<String>,
    /// The organizations that have approved another definition later.
    rival_msp_ids: BTreeSet<String>,
    is_committed: bool,
    /// Whether it is the committed definition with a later sequence.
    is_repetition: bool,
}

impl LeadingDefinition {
    /// The leading definition of each chaincode that has one, given a channel's uncommitted
    /// `approvals` and `committed` definitions.
    pub fn in_channel(
        channel: &str,
        approvals: &[ApprovalReport],
        committed: &[CommittedWithPolicy],
        files: &Desired,
    ) -> Vec<Self> {
        let mut by_chaincode: BTreeMap<_, _> = committed
            .iter()
            .filter(|one| concerns_us(channel, one, approvals, files))
            .filter_map(|(one, _)| {
                Some((&one.definition.name, Self::unapproved(channel, one, files)?))
            })
            .collect();

        // A withdrawn approval repeats the committed definition, and must not displace an upgrade.
        let is_repetition = |definition: &Definition| {
            (committed.iter()).any(|(one, _)| has_same_content(&one.definition, definition))
        };
        let mut candidates: Vec<_> = approvals
            .iter()
            .filter(|approval| !approval.is_withdrawal)
            .filter_map(|approval| Some((approval, approval.writable_definition.as_ref()?)))
            .collect();
        candidates.sort_by_key(|(approval, definition)| {
            (is_repetition(definition), approval.transaction.height.block)
        });

        for (approval, definition) in candidates {
            let leading = by_chaincode.entry(&definition.name).or_insert(Self {
                channel: channel.to_owned(),
                definition: definition.clone(),
                matches_files: approval.matches_files,
                msp_ids: BTreeSet::new(),
                rival_msp_ids: BTreeSet::new(),
                is_committed: false,
                is_repetition: is_repetition(definition),
            });
            if has_same_content(&leading.definition, definition) {
                leading.msp_ids.insert(approval.msp_id.clone());
            } else if !is_repetition(definition) {
                leading.rival_msp_ids.insert(approval.msp_id.clone());
            }
        }
        by_chaincode.into_values().collect()
    }

    /// A committed definition of a shared channel, if one of our members has yet to approve it.
    fn unapproved(name: &str, committed: &CommittedDefinition, files: &Desired) -> Option<Self> {
        let CommittedDefinition {
            definition,
            approvals,
        } = committed;
        let channel = files.channel(name)?;
        let lacks_own_approval = files.nodes_of(channel).any(|node| {
            channel.may_write(&node.msp_id) && approvals.get(&node.msp_id) == Some(&false)
        });
        if !lacks_own_approval
            || channel.external_msp_ids.is_empty()
            || !can_write_definition(definition)
        {
            return None;
        }

        Some(Self {
            channel: name.to_owned(),
            definition: definition.clone(),
            matches_files: listed_chaincode(files, name, &definition.name).is_some_and(|listed| {
                has_same_content(&listed.definition, definition)
                    && listed.definition.sequence <= definition.sequence
            }),
            msp_ids: (approvals.iter())
                .filter(|(_, has_approved)| **has_approved)
                .map(|(msp_id, _)| msp_id.clone())
                .collect(),
            rival_msp_ids: BTreeSet::new(),
            is_committed: true,
            is_repetition: false,
        })
    }

    /// A sentence that says why this definition leads, or why it may need no approval. `None` if
    /// it is the only upgrade.
    pub fn explanation(&self) -> Option<String> {
        let subject = format!("`{}` in `{}`", self.definition.name, self.channel);
        if self.is_committed {
            return Some(format!(
                "{subject} is committed with version {} as sequence {}, but you have not approved \
                 that definition",
                self.definition.version, self.definition.sequence
            ));
        }
        // The ledger does not show whether the approval is for new code.
        if self.is_repetition && !self.matches_files {
            return Some(format!(
                "the approval of {subject} repeats the committed definition, as the withdrawal of \
                 an upgrade does; approve it only if {} asks you to",
                list_all(self.msp_ids.iter())
            ));
        }
        (!self.rival_msp_ids.is_empty()).then(|| {
            format!(
                "the approvals of {subject} differ; that of {} came first, so only {} must change",
                list_all(self.msp_ids.iter()),
                list_all(self.rival_msp_ids.iter())
            )
        })
    }
}

/// Whether our organizations have a reason to approve a committed definition. They have none
/// if neither their files list the chaincode, nor its policy names them. If it works without them,
/// they should not withdraw their approval of an upgrade for it either.
fn concerns_us(
    channel: &str,
    (committed, policy): &CommittedWithPolicy,
    approvals: &[ApprovalReport],
    files: &Desired,
) -> bool {
    let Some(policy) = policy else {
        return true;
    };
    let name = &committed.definition.name;
    let is_ours = |msp_id: &str| files.orgs.iter().any(|org| org.msp_id == msp_id);
    let works_without_us = policy
        .is_satisfiable_by(|principal| committed.approvals.get(&principal.msp_id) == Some(&true));
    let has_approved_upgrade = approvals
        .iter()
        .filter(|approval| approval.matches_files && is_ours(&approval.msp_id))
        .filter_map(|approval| approval.writable_definition.as_ref())
        .any(|ours| ours.name == *name && !has_same_content(ours, &committed.definition));
    let is_involved = listed_chaincode(files, channel, name).is_some()
        || policy.msp_ids().into_iter().any(is_ours);
    is_involved && !(works_without_us && has_approved_upgrade)
}

fn has_same_content(left: &Definition, right: &Definition) -> bool {
    DefinitionDifference::new(left, right).lines.is_empty()
}
