//! Updates that several companies must sign: `apply` writes them to files, and signs those of
//! others.

use crate::controller::{Journal, ProposalHandler};
use crate::target::DeployTarget;
use crate::{Error, Message, UserInterface, discarding_warnings};
use fabkube_channel::{ConfigChange, ProposalState, Review, SignableUpdate};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Stop};
use fabkube_fs::FileMode;
use fabkube_reconcile::Plan;
use fabkube_reconcile::action::Wait;
use std::collections::BTreeSet;
use std::path::PathBuf;

const MAX_LISTED_SIGNERS: usize = 10;

/// A proposed channel update that was saved to a file, because it still lacks signatures.
#[derive(Clone, Debug)]
pub struct WaitingProposal {
    pub channel: String,
    changes: Vec<ConfigChange>,
    /// The MSP IDs of the orgs whose signatures are missing. Empty if only the sender can tell.
    pub missing_signers: BTreeSet<String>,
    /// The MSP IDs in `missing_signers` for which this run signs too, so that a colleague has the
    /// missing key.
    pub missing_own_signers: BTreeSet<String>,
    /// Whether the signature of any one org in `missing_signers` is enough.
    pub needs_only_one_signature: bool,
    /// The path of the proposal's file, with the signatures so far.
    pub file: PathBuf,
}

/// Shows what a proposal would do, and returns that review; `None` if the channel already has its
/// changes. Fails if the proposal is outdated, would break the channel, or would let a new member
/// into a collection that the files close.
pub(crate) async fn review(
    handler: &ProposalHandler<'_>,
    proposal: &SignableUpdate,
    user: &impl UserInterface,
) -> Result<Option<Review>, Error> {
    let review = into_review_if_open(handler.review(proposal).await?, proposal, user)?;
    if let Some(review) = &review {
        user.show(Message::Review(proposal, review));
        check_not_fatal(proposal, review)?;
        if review.changes.iter().any(ConfigChange::adds_member)
            && let Some(problem) = handler.admission_problem(&proposal.channel)
        {
            return Err(problem.into());
        }
    }
    Ok(review)
}

fn check_not_fatal(proposal: &SignableUpdate, review: &Review) -> Result<(), Error> {
    let Some(reason) = &review.fatal_reason else {
        return Ok(());
    };
    let message = format!("this proposal would break `{}`: {reason}", proposal.channel);
    let help = "tell the company that has sent it, and all others that it asks to sign";
    Err(Problem::new(Code::BreaksChannel, message)
        .at(&proposal.place)
        .help(help)
        .into())
}

/// The review of a proposal that is still open. If the channel already has its changes, tells the
/// user and returns `None`. Fails if the proposal is outdated.
fn into_review_if_open(
    state: ProposalState,
    proposal: &SignableUpdate,
    user: &impl UserInterface,
) -> Result<Option<Review>, Error> {
    let channel = &proposal.channel;
    match state {
        ProposalState::Open(review) => Ok(Some(review)),
        ProposalState::Done => {
            user.note(&format!(
                "`{channel}` already has the changes of `{}`",
                proposal.place
            ));
            Ok(None)
        }
        ProposalState::Outdated(config_path) => {
            let message = format!(
                "this proposal is outdated: `{config_path}` of `{channel}` has changed since it was written"
            );
            let help = "ask the company that has sent it to run `fabkube apply` again, which \
                        writes a new one";
            Err(Problem::new(Code::ProposalDoesNotFit, message)
                .at(&proposal.place)
                .help(help)
                .into())
        }
    }
}

/// Signs a proposal, and submits it if that completes its signatures. Otherwise, saves it to a file
/// and returns what it waits for. `None` if it was submitted, or the channel already has its
/// changes.
pub(crate) async fn sign_and_submit_or_save(
    target: &DeployTarget,
    handler: &ProposalHandler<'_>,
    mut proposal: SignableUpdate,
    journal: &Journal,
    user: &impl UserInterface,
) -> Result<Option<WaitingProposal>, Error> {
    let proposal_file = target
        .options
        .project
        .proposals_dir()
        .join(proposal.file_name());
    if fabkube_fs::named::exists(&proposal_file).map_err(Stop::from)? {
        let saved_proposal =
            discarding_warnings(|problems| SignableUpdate::read(&proposal_file, problems))?;
        proposal.try_merge_signatures(&saved_proposal);
    }

    let state = handler.sign(&mut proposal).await?;
    let Some(review) = into_review_if_open(state, &proposal, user)? else {
        return Ok(None);
    };
    // Check again, because the channel may have changed since the user's review.
    check_not_fatal(&proposal, &review)?;

    let Some(missing_signers) = review.missing_signers() else {
        let on_wait = |holder: &str| user.show(Message::WaitingForLease(holder));
        Box::pin(handler.submit(&proposal, journal, on_wait)).await?;
        user.note(&format!(
            "submitted the proposal to `{}`, signed by {}",
            proposal.channel,
            list_at_most(MAX_LISTED_SIGNERS, review.signers.keys())
        ));
        return Ok(None);
    };

    fabkube_fs::named::write(&proposal_file, &proposal.to_envelope(), FileMode::Public)
        .map_err(Stop::from)?;
    let missing_signers: BTreeSet<_> = missing_signers.into_iter().map(str::to_owned).collect();
    Ok(Some(WaitingProposal {
        missing_own_signers: own_signers_among(&missing_signers, target, &proposal.channel),
        missing_signers,
        needs_only_one_signature: review.needs_only_one_signature(),
        channel: proposal.channel,
        changes: review.changes,
        file: proposal_file.to_path_buf(),
    }))
}

/// Saves a signed proposal for a channel that none of our nodes has.
pub(crate) fn save_for_sender(
    target: &DeployTarget,
    proposal: &SignableUpdate,
) -> Result<WaitingProposal, Error> {
    let project = &target.options.project;
    let file = project.proposals_dir().join(proposal.file_name());
    fabkube_fs::named::write(&file, &proposal.to_envelope(), FileMode::Public)
        .map_err(Stop::from)?;
    Ok(WaitingProposal {
        channel: proposal.channel.clone(),
        changes: Vec::new(),
        missing_signers: BTreeSet::new(),
        missing_own_signers: BTreeSet::new(),
        needs_only_one_signature: false,
        file: file.to_path_buf(),
    })
}

/// The MSP IDs among `msp_ids` that this run can sign for in a channel.
fn own_signers_among(
    msp_ids: &BTreeSet<String>,
    target: &DeployTarget,
    channel_name: &str,
) -> BTreeSet<String> {
    let mut own_signers: BTreeSet<_> = msp_ids
        .intersection(&target.live.limits.signer_msp_ids)
        .cloned()
        .collect();
    // Exclude external MSP IDs: another company's orderers can have the same ID as ours.
    if let Some(channel) = target.live.desired.channel(channel_name) {
        own_signers.retain(|msp_id| !channel.external_msp_ids.contains(msp_id));
    }
    own_signers
}

/// Writes a signed proposal for each channel whose next update waits for other companies, and adds
/// it to `waiting_proposals`, unless that has one with the same changes for that channel.
pub(crate) async fn write_for_other_orgs(
    target: &DeployTarget,
    plan: &Plan,
    waiting_proposals: &mut Vec<WaitingProposal>,
    journal: &Journal,
    user: &impl UserInterface,
) -> Result<(), Error> {
    let observed = target.live.observe_for_plan(&target.apply_inputs).await?;
    let handler = ProposalHandler::new(&target.live, &target.apply_inputs, &observed);

    let mut seen_channels = BTreeSet::new();
    for step in &plan.steps {
        if step.wait != Some(Wait::OtherOrgs) {
            continue;
        }
        let Some(mut proposal) = handler.unsigned_proposal(step).await? else {
            continue;
        };

        // Signing first makes the review show what the others will see. The signature is saved or
        // submitted only after the review.
        handler.sign(&mut proposal).await?;
        let is_first_for_channel = seen_channels.insert(proposal.channel.clone());
        if !is_first_for_channel {
            continue;
        }
        let Some(review) = review(&handler, &proposal, user).await? else {
            continue;
        };

        let is_already_waiting = waiting_proposals.iter().any(|earlier| {
            earlier.channel == proposal.channel && earlier.changes == review.changes
        });
        if is_already_waiting {
            continue;
        }
        if let Some(waiting_proposal) =
            sign_and_submit_or_save(target, &handler, proposal, journal, user).await?
        {
            waiting_proposals.push(waiting_proposal);
        }
    }
    Ok(())
}
