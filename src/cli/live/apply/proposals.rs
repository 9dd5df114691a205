//! Updates that several companies must sign: `apply` writes them to files, and signs those of
//! others.

use super::progress::locked;
use super::{Target, refuse};
use crate::cli::print;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use crate::cli::terminal::one_line;
use fabkube_generate::channel::{Change, Review, Signable, Standing};
use fabkube_live::live::{Journal, Proposals};
use fabkube_live::reconcile::Plan;
use fabkube_live::reconcile::action::Wait;
use fabkube_model::diag::{Code, Problem, first};
use fabkube_model::fs::{self, Mode};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A proposal that lacks signatures.
pub(super) struct Waiting {
    changes: Vec<Change>,
    /// MSP IDs.
    pub missing: BTreeSet<String>,
    pub file: PathBuf,
}

/// Reads the files, and joins the signatures of those with the same update.
pub(super) fn read(files: &[PathBuf], args: &ProjectArgs) -> anyhow::Result<Vec<Signable>> {
    args.reported(|problems| {
        let mut all = Vec::<Signable>::new();
        for file in files {
            let proposal = Signable::read(file, problems)?;
            if !all.iter_mut().any(|known| known.merge(&proposal)) {
                all.push(proposal);
            }
        }
        Ok(all)
    })
}

/// Prints what a proposal would do; `None` if the channel already has it. Fails if it is fatal.
pub(super) async fn review(
    proposals: &Proposals<'_>,
    proposal: &Signable,
    args: &ProjectArgs,
) -> anyhow::Result<Option<Review>> {
    let review = open(proposals.review(proposal).await?, proposal, args)?;
    if let Some(review) = &review {
        // A closed pipe must not end the run with exit code 0.
        let _ = print(text(proposal, review));
        check_harmless(proposal, review, args)?;
    }
    Ok(review)
}

fn check_harmless(proposal: &Signable, review: &Review, args: &ProjectArgs) -> anyhow::Result<()> {
    let Some(reason) = &review.fatal else {
        return Ok(());
    };
    let message = format!(
        "this proposal would break `{}`: {}",
        proposal.channel,
        one_line(reason)
    );
    let help = "tell the company that has sent it, and all others that it asks to sign";
    Err(refuse(
        args,
        &[Problem::new(Code::FK0438, message)
            .at(proposal.place())
            .help(help)],
    ))
}

fn open(
    standing: Standing,
    proposal: &Signable,
    args: &ProjectArgs,
) -> anyhow::Result<Option<Review>> {
    let channel = &proposal.channel;
    match standing {
        Standing::Open(review) => Ok(Some(review)),
        Standing::Done => {
            report::line(format!(
                "`{channel}` already has the changes of `{}`",
                proposal.place()
            ));
            Ok(None)
        }
        Standing::Outdated(path) => {
            let message = format!(
                "this proposal is outdated: `{}` of `{channel}` has changed since it was written",
                one_line(&path)
            );
            let help = "ask the company that has sent it to run `fabkube apply` again, which \
                        writes a new one";
            Err(refuse(
                args,
                &[Problem::new(Code::FK0436, message)
                    .at(proposal.place())
                    .help(help)],
            ))
        }
    }
}

/// A review in the form of a plan.
fn text(proposal: &Signable, review: &Review) -> String {
    let line = |change: &Change| format!("    {}", change.as_in_plan());
    let mut lines = vec![format!(
        "proposal `{}` for the channel `{}`:",
        proposal.place(),
        proposal.channel
    )];
    lines.extend(review.changes.iter().map(line));
    match &review.deviations[..] {
        [] => lines.push("  your files have the same changes".to_owned()),
        all if all == review.changes => {
            lines.push("  your files have none of these changes".to_owned())
        }
        all => {
            lines.push("  compared with your files:".to_owned());
            lines.extend(all.iter().map(line));
        }
    }
    lines.push(format!("  fingerprint {}", proposal.fingerprint()));
    lines.push(match review.signers.is_empty() {
        true => "  it has no valid signature of an administrator".to_owned(),
        false => format!("  signed by {}", first(usize::MAX, review.signers.iter())),
    });
    lines.extend(review.missing().map(|missing| {
        format!(
            "  needs more signatures, from {}",
            first(10, missing.iter())
        )
    }));
    lines.extend(
        review
            .hazards
            .iter()
            .map(|hazard| format!("  destructive: {hazard}")),
    );
    let lines = lines.iter().map(|line| one_line(line) + "\n");
    lines.collect::<String>() + "\n"
}

/// Signs a proposal, and submits it if that completes its signatures. Otherwise, saves it.
pub(super) async fn sign(
    proposals: &Proposals<'_>,
    mut proposal: Signable,
    journal: &Journal,
    args: &ProjectArgs,
) -> anyhow::Result<Option<Waiting>> {
    let file = args.project(None).proposals().join(proposal.file_name());
    if fs::named::exists(&file)? {
        let saved = args.reported(|problems| Signable::read(&file, problems))?;
        proposal.merge(&saved);
    }
    let Some(review) = open(proposals.sign(&mut proposal).await?, &proposal, args)? else {
        return Ok(None);
    };
    // The channel may have changed since the review.
    check_harmless(&proposal, &review, args)?;
    let Some(missing) = review.missing() else {
        let on_wait = |holder: &str| report::line(locked(holder));
        proposals.submit(&proposal, journal, on_wait).await?;
        report::line(format!(
            "submitted the proposal to `{}`, signed by {}",
            proposal.channel,
            one_line(&first(10, review.signers.iter()))
        ));
        return Ok(None);
    };
    fs::named::write(&file, &proposal.to_envelope(), Mode::Public)?;
    Ok(Some(Waiting {
        missing: missing.into_iter().map(str::to_owned).collect(),
        changes: review.changes,
        file,
    }))
}

/// Adds a proposal for each channel whose next update waits for others, unless there is one with
/// the same changes.
pub(super) async fn write(
    target: &Target,
    plan: &Plan,
    waiting: &mut Vec<Waiting>,
    journal: &Journal,
    args: &ProjectArgs,
) -> anyhow::Result<()> {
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
            && let Some(review) = review(&proposals, &proposal, args).await?
            && waiting.iter().all(|other| other.changes != review.changes)
        {
            waiting.extend(sign(&proposals, proposal, journal, args).await?);
        }
    }
    Ok(())
}

/// What to do with the files.
pub(super) fn help(waiting: &[Waiting]) -> String {
    let line = |proposal: &Waiting| {
        let name = proposal.file.file_name().unwrap_or_default().display();
        let others = one_line(&first(10, proposal.missing.iter()));
        format!(
            "send `{}` to {others}, who sign it with `fabkube apply --proposal {name}`",
            proposal.file.display()
        )
    };
    waiting
        .iter()
        .map(line)
        .collect::<Vec<_>>()
        .join("\n  help: ")
}
