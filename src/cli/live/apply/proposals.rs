//! Reads and prints proposals: updates that several companies must sign.

use super::text::signer;
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::one_line;
use fabkube_generate::channel::{ConfigChange, Review, Signable};
use fabkube_live::deploy::Waiting;
use fabkube_model::advice::Advice;
use fabkube_model::words::first_few;
use fabkube_model::{advice, command};
use std::path::PathBuf;

/// Reads the files, and joins the signatures of those with the same update.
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

/// A review in the form of a plan.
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
    lines.extend(review.missing().map(|missing| {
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

/// What to do with the files, line by line.
pub(crate) fn help(waiting: &[Waiting]) -> Vec<Advice> {
    let mut lines = Vec::new();
    for proposal in waiting {
        let name = proposal.file.file_name().unwrap_or_default().display();
        let file = proposal.file.display();
        let companies = &proposal.missing - &proposal.own;
        if !companies.is_empty() {
            let others = one_line(&first_few(10, companies.iter()));
            lines.push(advice!(
                "send `{file}` to {others}, who sign it with `fabkube apply --proposal {name}`"
            ));
        }
        // `apply` needs the keys of `Admin` and of the nodes, which a colleague should not have.
        for msp_id in &proposal.own {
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
