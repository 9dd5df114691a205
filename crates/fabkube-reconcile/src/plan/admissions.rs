//! Keeps new members out of a channel until its collections are as closed as the files say. After
//! the admission, the new definition would need their approval, and they could read meanwhile.

use super::draft::Draft;
use super::planner::Planner;
use super::view::ChannelView;
use crate::Observed;
use crate::action::{Step, Wait};
use crate::observed::collections_by_name;
use fabkube_desired::{Desired, DesiredChaincode, DesiredChannel};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;

impl<'a> Planner<'a> {
    /// Refuses a new member while a collection is open, and defers it while that is unknown.
    pub(super) fn guard_admissions(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let admits_member = |step: &Step| {
            step.added_org_groups
                .iter()
                .any(|key| !key.is_ordering_org())
        };
        if !view.desired.chaincodes.iter().any(has_closed_collection)
            || !draft.plan.steps.iter().any(admits_member)
        {
            return;
        }

        // The peers of the new member itself can answer only after its admission.
        let has_peer_to_ask = self.managed_among(&view.peers).any(|peer| {
            !view.runs_without_msp(&peer.msp_id) && view.desired.may_write(&peer.msp_id)
        });
        if has_peer_to_ask && self.is_unread(view) {
            for step in draft
                .plan
                .steps
                .iter_mut()
                .filter(|step| admits_member(step))
            {
                step.wait = Some(Wait::EarlierSteps);
            }
        } else if let Some(problem) = open_collection_problem(view.desired, self.observed) {
            draft.plan.refuse(problem);
        }
    }
}

/// The refusal to sign another company's proposal that adds a member to a channel, if a collection
/// is still open, or our peers do not say whether it is.
pub fn proposed_admission_problem(
    desired: &Desired,
    channel_name: &str,
    observed: &Observed,
) -> Option<Problem> {
    let channel = desired.channel(channel_name)?;
    let has_peer_to_ask = desired
        .nodes_of(channel)
        .any(|node| node.role == Role::Peer && channel.may_write(&node.msp_id));
    let answers = &observed.channels.get(channel_name)?.chaincodes;
    let is_unknown = |chaincode: &DesiredChaincode| {
        has_closed_collection(chaincode) && !matches!(answers.get(&chaincode.name), Some(Ok(_)))
    };
    if has_peer_to_ask && channel.chaincodes.iter().any(is_unknown) {
        let message = format!(
            "a new member would join `{channel_name}`, and no peer says whether its collections are closed"
        );
        let help = advice!(
            "correct what {} reports, and run this command again",
            command::status()
        );
        return Some(Problem::new(Code::MemberBeforeClosing, message).help(help));
    }
    open_collection_problem(channel, observed)
}

fn has_closed_collection(chaincode: &DesiredChaincode) -> bool {
    collections_by_name(&chaincode.definition)
        .into_values()
        .any(|collection| collection.member_only_read || collection.member_only_write)
}

/// The refusal of a new member, if the files set `memberOnlyRead` or `memberOnlyWrite` for a
/// collection of this channel, and the committed definition does not.
fn open_collection_problem(channel: &DesiredChannel, observed: &Observed) -> Option<Problem> {
    let answers = &observed.channels.get(&channel.name)?.chaincodes;
    channel.chaincodes.iter().find_map(|chaincode| {
        let committed = answers.get(&chaincode.name)?.as_ref().ok()?.committed.as_ref()?;
        let wanted_collections = collections_by_name(&chaincode.definition);
        let (name, _) = collections_by_name(&committed.content).into_iter().find(|(name, old)| {
            wanted_collections.get(name).is_some_and(|new| {
                (new.member_only_read && !old.member_only_read)
                    || (new.member_only_write && !old.member_only_write)
            })
        })?;

        let message = format!(
            "a new member would join `{}` while the collection `{name}` of `{}` is still open to it",
            channel.name, chaincode.name
        );
        let help = advice!(
            "close the collection first: keep the new member out of the channel in your files, and \
             run {} until the new definition is committed; then add the member",
            command::apply()
        );
        let problem = Problem::new(Code::MemberBeforeClosing, message).at(&chaincode.place);
        Some(problem.help(help))
    })
}
