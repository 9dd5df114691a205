//! Updates that several companies must sign: `apply` writes them to files, and signs those of
//! others.

use super::target::DeployTarget;
use super::{Error, Message, UserInterface, quietly};
use crate::engine::{Journal, Proposals};
use crate::reconcile::Plan;
use crate::reconcile::action::Wait;
use fabkube_generate::channel::{ConfigChange, Review, Signable, Standing};
use fabkube_model::diag::{Code, Problem, Stop};
use fabkube_model::fs::{self, FileMode};
use fabkube_model::words::first_few;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A proposal that lacks signatures.
#[derive(Clone, Debug)]
pub struct Waiting {
    changes: Vec<ConfigChange>,
    /// MSP IDs.
    pub missing: BTreeSet<String>,
    /// Those of them for which this run signs, so that a colleague has the missing key.
    pub own: BTreeSet<String>,
    pub file: PathBuf,
}

/// Shows what a proposal would do; `None` if the channel already has it. Fails if it is fatal.
pub(super) async fn review(
    proposals: &Proposals<'_>,
    proposal: &Signable,
    user: &impl UserInterface,
) -> Result<Option<Review>, Error> {
    let review = open(proposals.review(proposal).await?, proposal, user)?;
    if let Some(review) = &review {
        user.tell(Message::Review(proposal, review));
        check_harmless(proposal, review)?;
    }
    Ok(review)
}

fn check_harmless(proposal: &Signable, review: &Review) -> Result<(), Error> {
    let Some(reason) = &review.fatal else {
        return Ok(());
    };
    let message = format!("this proposal would break `{}`: {reason}", proposal.channel);
    let help = "tell the company that has sent it, and all others that it asks to sign";
    Err(Problem::new(Code::BreaksChannel, message)
        .at(&proposal.place)
        .help(help)
        .into())
}

fn open(
    standing: Standing,
    proposal: &Signable,
    user: &impl UserInterface,
) -> Result<Option<Review>, Error> {
    let channel = &proposal.channel;
    match standing {
        Standing::Open(review) => Ok(Some(review)),
        Standing::Done => {
            user.note(&format!(
                "`{channel}` already has the changes of `{}`",
                proposal.place
            ));
            Ok(None)
        }
        Standing::Outdated(path) => {
            let message = format!(
                "this proposal is outdated: `{path}` of `{channel}` has changed since it was written"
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

/// Signs a proposal, and submits it if that completes its signatures. Otherwise, saves it.
pub(super) async fn sign(
    target: &DeployTarget,
    proposals: &Proposals<'_>,
    mut proposal: Signable,
    journal: &Journal,
    user: &impl UserInterface,
) -> Result<Option<Waiting>, Error> {
    let file = target
        .options
        .project
        .proposals()
        .join(proposal.file_name());
    if fs::named::exists(&file).map_err(Stop::from)? {
        let saved = quietly(|problems| Signable::read(&file, problems))?;
        proposal.merge(&saved);
    }
    let Some(review) = open(proposals.sign(&mut proposal).await?, &proposal, user)? else {
        return Ok(None);
    };
    // The channel may have changed since the review.
    check_harmless(&proposal, &review)?;
    let Some(missing) = review.missing() else {
        let on_wait = |holder: &str| user.tell(Message::Locked(holder));
        Box::pin(proposals.submit(&proposal, journal, on_wait)).await?;
        user.note(&format!(
            "submitted the proposal to `{}`, signed by {}",
            proposal.channel,
            first_few(10, review.signers.keys())
        ));
        return Ok(None);
    };
    fs::named::write(&file, &proposal.to_envelope(), FileMode::Public).map_err(Stop::from)?;
    let missing: BTreeSet<_> = missing.into_iter().map(str::to_owned).collect();
    Ok(Some(Waiting {
        own: &missing & &target.live.limits.signers,
        missing,
        changes: review.changes,
        file: file.to_path_buf(),
    }))
}

/// Adds a proposal for each channel whose next update waits for others, unless there is one with
/// the same changes.
pub(super) async fn write(
    target: &DeployTarget,
    plan: &Plan,
    waiting: &mut Vec<Waiting>,
    journal: &Journal,
    user: &impl UserInterface,
) -> Result<(), Error> {
    let observed = target.live.survey(&target.deployment).await?;
    let proposals = Proposals::new(&target.live, &target.deployment, &observed);
    let mut channels = BTreeSet::new();
    for step in plan
        .steps
        .iter()
        .filter(|step| step.wait == Some(Wait::Others))
    {
        let Some(mut proposal) = proposals.of_step(step).await? else {
            continue;
        };
        // The review then shows what the others will see. The signature leaves only after it.
        proposals.sign(&mut proposal).await?;
        if channels.insert(proposal.channel.clone())
            && let Some(review) = review(&proposals, &proposal, user).await?
            && waiting.iter().all(|other| other.changes != review.changes)
        {
            waiting.extend(sign(target, &proposals, proposal, journal, user).await?);
        }
    }
    Ok(())
}
