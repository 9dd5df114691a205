//! Reads and prints proposals: updates that several companies must sign.

use super::text::{MAX_LISTED_SIGNERS, signer_label};
use crate::cli::project_args::ProjectArgs;
use crate::cli::terminal::one_line;
use fabkube_channel::{ConfigChange, Review, SignableUpdate};
use fabkube_deploy::WaitingProposal;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use std::path::PathBuf;

/// Reads the files of `--proposal`. Files with the same config update become one proposal with all
/// their signatures.
pub(crate) fn read(
    files: &[PathBuf],
    project_args: &ProjectArgs,
) -> anyhow::Result<Vec<SignableUpdate>> {
    project_args.run_and_report(|problems| {
        let mut proposals = Vec::<SignableUpdate>::new();
        for file in files {
            let proposal = SignableUpdate::read(&project_args.user_path(file), problems)?;
            // Several files can hold the same update, each with other signatures.
            let was_merged = proposals
                .iter_mut()
                .any(|earlier_proposal| earlier_proposal.try_merge_signatures(&proposal));
            if !was_merged {
                proposals.push(proposal);
            }
        }
        Ok(proposals)
    })
}

/// The review of a proposal as text: its changes, how they differ from the user's files, who has
/// signed, who must still sign, and its destructive effects.
pub(crate) fn review_text(proposal: &SignableUpdate, review: &Review) -> String {
    let change_line = |change: &ConfigChange| format!("    {}", change.to_plan_line());
    let mut lines = vec![format!(
        "proposal `{}` for the channel `{}`:",
        proposal.place, proposal.channel
    )];
    lines.extend(review.changes.iter().map(change_line));
    match review.deviations.as_deref() {
        None => {}
        Some([]) => lines.push("  your files have the same changes".to_owned()),
        Some(deviations) if deviations == review.changes => {
            lines.push("  your files have none of these changes".to_owned());
        }
        Some(deviations) => {
            lines.push("  compared with your files:".to_owned());
            lines.extend(deviations.iter().map(change_line));
        }
    }

    lines.push(format!("  fingerprint {}", proposal.fingerprint()));
    lines.push(if review.signers.is_empty() {
        "  it has no valid signature of an administrator".to_owned()
    } else {
        let signers: Vec<_> = review
            .signers
            .iter()
            .map(|(msp_id, keys)| signer_label(msp_id, keys.len()))
            .collect();
        format!("  signed by {}", signers.join(", "))
    });
    if let Some(missing_signers) = review.missing_signers() {
        lines.push(format!(
            "  needs more signatures, from {}",
            list_at_most(MAX_LISTED_SIGNERS, missing_signers.iter())
        ));
    }
    for hazard in &review.hazards {
        lines.push(format!("  destructive: {hazard}"));
    }

    let text: String = lines.iter().map(|line| one_line(line) + "\n").collect();
    text + "\n"
}

/// The advice that says to whom to send each proposal file, and how they sign it.
pub(crate) fn signing_advice(proposals: &[WaitingProposal]) -> Vec<Advice> {
    let mut lines = Vec::new();
    for proposal in proposals {
        let file_name = proposal.file.file_name().unwrap_or_default().display();
        let path = proposal.file.display();
        if proposal.missing_signers.is_empty() {
            lines.push(advice!(
                "send `{path}` back to the company that has sent it, which continues with `fabkube \
                 apply --proposal {file_name}`"
            ));
        }
        let external_signers = &proposal.missing_signers - &proposal.missing_own_signers;
        if !external_signers.is_empty() {
            let mut recipients =
                one_line(&list_at_most(MAX_LISTED_SIGNERS, external_signers.iter()));
            if proposal.needs_only_one_signature && external_signers.len() > 1 {
                recipients.insert_str(0, "one of ");
            }
            lines.push(advice!(
                "to update `{}`, send `{path}` to {recipients}, to be signed with `fabkube apply \
                 --proposal {file_name}`",
                proposal.channel
            ));
        }

        // Other administrators of our own orgs use `channel sign`, because `apply` needs the keys
        // of `Admin` and of the nodes, which they should not have.
        for msp_id in &proposal.missing_own_signers {
            lines.push(advice!(
                "send `{path}` to another administrator of {msp_id}, who signs it with `fabkube \
                 channel sign {file_name} --msp-id {msp_id} --msp-dir THEIR_MSP_FOLDER`; when you \
                 have it back, run {}",
                command::on_cluster(format!("apply --proposal {file_name}"))
            ));
        }
    }
    lines
}
