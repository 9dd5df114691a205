//! `fabkube chaincode approvals`: the chaincode definitions that wait for their commit.

use super::{CommonArgs, open_ledger, with_remedy};
use crate::cli::formats::TextOrJson;
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::Reporter;
use crate::cli::terminal::one_line;
use crate::cli::{print, report};
use fabkube_deploy::controller::Caller;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{ValuesFile, advice};
use fabkube_explorer::ledger::{Approval, ApprovalReport, LedgerIndex, Suggestion};
use fabkube_kubernetes::run_concurrently;
use indicatif::MultiProgress;
use serde::Serialize;

#[derive(Debug, clap::Args)]
#[command(mut_arg("channel", |arg| arg.help("Only this channel (default: all)")))]
pub(crate) struct Args {
    #[command(flatten)]
    common: CommonArgs,
}

/// The JSON of the command.
#[derive(Default, Serialize)]
struct Findings {
    /// The channels that could be read.
    channels: Vec<ReadChannel>,
    approvals: Vec<ApprovalReport>,
    /// Our approvals that repeat the files with a later sequence. They need nothing from anybody.
    withdrawn: Vec<ApprovalReport>,
    /// The entries for network.yaml that match the differing `approvals`.
    suggestions: Vec<Suggestion>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ReadChannel {
    name: String,
    /// The oldest block that the peers have. If it is not 0, a snapshot hides older approvals.
    first_block: u64,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let caller_args = &self.common.caller_args;
        caller_args.run_on_channels(project_args, async |callers| {
            let bars = MultiProgress::new();
            let requests = (callers.iter()).map(|caller| read_channel(caller, &bars, project_args));
            let mut findings = Findings::default();
            // A channel that cannot be read must not hide the approvals in the others.
            let mut outcome = Ok(());
            for answer in run_concurrently(requests).await {
                match answer {
                    Ok((channel, approvals)) => findings.add(channel, approvals),
                    Err(error) => outcome = outcome.and(Err(error)),
                }
            }
            if let Some(caller) = callers.first() {
                let written = fabkube_project::chaincodes_as_written(&project_args.project())?;
                findings.suggestions =
                    Suggestion::for_approvals(&findings.approvals, &caller.live.desired, &written);
            }

            match self.common.output {
                TextOrJson::Json => print(serde_json::to_string_pretty(&findings)? + "\n")?,
                TextOrJson::Text => findings.print_text(&project_args.reporter)?,
            }
            outcome
        })
    }
}

/// The uncommitted approvals in the channel of `caller`.
async fn read_channel(
    caller: &Caller,
    bars: &MultiProgress,
    project_args: &ProjectArgs,
) -> anyhow::Result<(ReadChannel, Vec<ApprovalReport>)> {
    let channel = &caller.channel;
    let read = |index: &LedgerIndex| Ok((index.uncommitted_approvals()?, index.oldest_block()?));
    let progress = TerminalProgress::new();
    if !progress.bar.is_hidden() {
        bars.add(progress.bar.clone());
    }
    let (approvals, first_block) = open_ledger(caller.clone())?
        .with_index(&progress, read)
        .await
        .map_err(with_remedy)?;

    let begins_with_snapshot = first_block > 0;
    if begins_with_snapshot {
        project_args.reporter.print_diagnostic(format!(
            "warning: a snapshot hides the approvals in `{channel}` before block {first_block}\n  \
             help: use `--org` with an organization that has all blocks, or ask the other companies"
        ));
    }
    let mut reports = Vec::new();
    for approval in approvals {
        if !begins_with_snapshot || !is_known_as_committed(caller, &approval).await {
            reports.push(ApprovalReport::new(channel, approval, &caller.live.desired));
        }
    }
    let name = channel.clone();
    Ok((ReadChannel { name, first_block }, reports))
}

impl Findings {
    fn add(&mut self, channel: ReadChannel, approvals: Vec<ApprovalReport>) {
        self.channels.push(channel);
        for approval in approvals {
            if approval.is_withdrawal {
                self.withdrawn.push(approval);
            } else {
                self.approvals.push(approval);
            }
        }
    }

    fn print_text(&self, reporter: &Reporter) -> anyhow::Result<()> {
        let mut approvals: Vec<_> = self.approvals.iter().chain(&self.withdrawn).collect();
        if approvals.is_empty() && !self.channels.is_empty() {
            let names = self.channels.iter().map(|channel| &channel.name);
            report::line(format!(
                "found no uncommitted approval in {}",
                list_all(names.map(|name| format!("`{name}`")))
            ));
        }

        approvals.sort_by_key(|approval| (&approval.chaincode, &approval.channel));
        let mut sections: Vec<_> = approvals
            .chunk_by(|left, right| {
                left.channel == right.channel && left.chaincode == right.chaincode
            })
            .map(format_chaincode)
            .collect();
        let suggestions = self.suggestions.iter();
        sections.extend(suggestions.map(|suggestion| format_suggestion(suggestion, reporter)));
        print(sections.join("\n"))
    }
}

/// Asks a peer whether an approval's sequence was committed, which a snapshot can hide from the
/// index. False without an answer: peers tell only members that may write.
async fn is_known_as_committed(caller: &Caller, approval: &Approval) -> bool {
    let source = caller.node_with_highest_ledger(None).await;
    let Some(peer) = source.ok().and_then(|source| source.peer) else {
        return false;
    };
    let approved = &approval.definition;
    peer.committed_definition(&caller.channel, &approved.name)
        .await
        .is_ok_and(|committed| committed.definition.sequence >= approved.sequence)
}

/// The approvals of one chaincode in one channel. Equal ones share their explanation.
fn format_chaincode(approvals: &[&ApprovalReport]) -> String {
    let mut groups: Vec<Vec<&ApprovalReport>> = Vec::new();
    for &approval in approvals {
        let equal_group = groups.iter_mut().find(|group| {
            group[0].differences == approval.differences
                && group[0].is_withdrawal == approval.is_withdrawal
        });
        match equal_group {
            Some(group) => group.push(approval),
            None => groups.push(vec![approval]),
        }
    }

    let ApprovalReport {
        chaincode, channel, ..
    } = approvals[0];
    let mut lines = vec![format!("`{chaincode}` in `{channel}`:")];
    for group in groups {
        lines.extend(group.iter().map(|approval| {
            format!(
                "  {} has approved version {} as sequence {} (block {}, transaction {})",
                approval.msp_id,
                approval.version,
                approval.sequence,
                approval.transaction.height.block,
                approval.transaction.short_id()
            )
        }));
        lines.extend(
            comparison(group[0])
                .iter()
                .map(|line| format!("    {line}")),
        );
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}

/// How an approval differs from the files.
fn comparison(approval: &ApprovalReport) -> Vec<String> {
    if approval.matches_files {
        return vec!["this matches your files".to_owned()];
    }

    if approval.is_withdrawal {
        let line = "this repeats your files with a later sequence, as a withdrawn approval does; \
                    you need to do nothing";
        return vec![line.to_owned()];
    }

    let heading = if approval.differs_only_in_order {
        "only the order of names differs from your files, but for Fabric that is another definition:"
    } else {
        "this differs from your files:"
    };
    let mut lines = vec![heading.to_owned()];
    lines.extend(approval.differences.iter().map(|line| format!("  {line}")));

    if approval.writable_definition.is_none() {
        lines.push(
            "network.yaml cannot give the same bytes for one of its policies: ask that company to \
             approve it with fabkube or `peer`"
                .to_owned(),
        );
    }
    lines
}

/// A chaincode's entry, indented like the items of `chaincodes`, after what to do with it.
fn format_suggestion(suggestion: &Suggestion, reporter: &Reporter) -> String {
    let name = &suggestion.chaincode;
    let edit = if suggestion.replaces_entry {
        format!("replace the entry of `{name}` in network.yaml with this one")
    } else {
        "add this entry to `chaincodes` in network.yaml".to_owned()
    };
    let orgs = list_all(suggestion.msp_ids.iter());
    let mut lines = vec![format!("to approve the same as {orgs}, {edit}:")];
    lines.extend(suggestion.yaml.lines().map(|line| format!("  {line}")));

    for version in &suggestion.new_versions {
        lines.push(format!(
            "  # The ledger has no code. Make sure that `image` or `path` has version {version}."
        ));
    }
    let environment_note = reporter.format_advice(&Advice::by_environment(
        Advice::default(),
        advice!(
            "  # If other environments share network.yaml, write only the changed keys, in {}.",
            ValuesFile
        ),
    ));
    if !environment_note.is_empty() {
        lines.push(environment_note);
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}
