//! Reads and prints proposals: updates that several companies must sign.

use super::text::signer;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::one_line;
use fabkube_generate::channel::{ConfigChange, Review, Signable};
use fabkube_live::deploy::WaitingProposal;
use fabkube_model::advice::Advice;
use fabkube_model::words::first_few;
use fabkube_model::{advice, command};
use std::path::PathBuf;

/// Reads the files of `--proposal`. Files with the same config update become one proposal with all
/// their signatures.
pub(crate) fn read(files: &[PathBuf], args: &ProjectArgs) -> anyhow::Result<Vec<Signable>> {
    args.reported(|problems| {
        let mut all = Vec::<Signable>::new();
        for file in files {
            let proposal = Signable::read(&args.named(file), problems)?;
            if !all.iter_mut().any(|known| known.merge(&proposal)) {
                all.push(proposal);
            }
        }
        Ok(all)
    })
}

/// The review of a proposal as text: its changes, how they differ from the user's files, who has
/// signed, who must still sign, and its destructive effects.
pub(crate) fn text(proposal: &Signable, review: &Review) -> String {
    let line = |change: &ConfigChange| format!("    {}", change.as_in_plan());
    let mut lines = vec![format!(
        "proposal `{}` for the channel `{}`:",
        proposal.place, proposal.channel
    )];
    lines.extend(review.changes.iter().map(line));
    match &review.deviations[..] {
        [] => lines.push("  your files have the same changes".to_owned()),
        all if all == review.changes => {
            lines.push("  your files have none of these changes".to_owned());
        }
        all => {
            lines.push("  compared with your files:".to_owned());
            lines.extend(all.iter().map(line));
        }
    }
    lines.push(format!("  fingerprint {}", proposal.fingerprint()));
    lines.push(if review.signers.is_empty() {
        "  it has no valid signature of an administrator".to_owned()
    } else {
        let signers = review
            .signers
            .iter()
            .map(|(id, keys)| signer(id, keys.len()));
        format!("  signed by {}", first_few(usize::MAX, signers))
    });
    lines.extend(review.missing_signers().map(|missing| {
        format!(
            "  needs more signatures, from {}",
            first_few(10, missing.iter())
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

/// The advice that says to whom to send each proposal file, and how they sign it.
pub(crate) fn help(waiting: &[WaitingProposal]) -> Vec<Advice> {
    let mut lines = Vec::new();
    for proposal in waiting {
        let name = proposal.file.file_name().unwrap_or_default().display();
        let file = proposal.file.display();
        let companies = &proposal.missing - &proposal.own_missing;
        if !companies.is_empty() {
            let others = one_line(&first_few(10, companies.iter()));
            lines.push(advice!(
                "send `{file}` to {others}, who sign it with `fabkube apply --proposal {name}`"
            ));
        }
        // `apply` needs the keys of `Admin` and of the nodes, which a colleague should not have.
        for msp_id in &proposal.own_missing {
            lines.push(advice!(
                "send `{file}` to another administrator of {msp_id}, who signs it with `fabkube \
                 channel sign {name} --msp-id {msp_id} --msp-dir THEIR_MSP_FOLDER`; when you have \
                 it back, run {}",
                command::on_cluster(format!("apply --proposal {name}"))
            ));
        }
    }
    lines
}
