//! `fabkube chaincode approvals`: the chaincode definitions that wait for their commit.

use super::{CommonArgs, open_ledger, with_remedy};
use crate::cli::formats::TextOrJson;
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::Reporter;
use crate::cli::terminal::one_line;
use crate::cli::{print, report};
use anyhow::Context;
use fabkube_channel::RunningConfig;
use fabkube_deploy::controller::Caller;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_all;
use fabkube_diagnostics::{ValuesFile, advice};
use fabkube_explorer::ledger::{
    ApprovalReport, CommittedWithPolicy, LeadingDefinition, LedgerIndex, Suggestion,
};
use fabkube_kubernetes::run_concurrently;
use fabkube_project::WrittenChaincodes;
use fabric_proto::rpc::lifecycle::Definition;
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
    /// The entries for network.yaml that match the leading definitions of the `channels`.
    suggestions: Vec<Suggestion>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ReadChannel {
    name: String,
    /// The oldest block that the peers have. If it is not 0, a snapshot hides older approvals.
    first_block: u64,
    #[serde(skip)]
    leading: Vec<LeadingDefinition>,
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
            let written = WrittenChaincodes::read(&project_args.project())?;
            if let Some(caller) = callers.first() {
                let leading: Vec<_> = findings.leading_definitions().cloned().collect();
                findings.suggestions =
                    Suggestion::for_definitions(&leading, &caller.live.desired, &written.entries);
            }

            match self.common.output {
                TextOrJson::Json => print(serde_json::to_string_pretty(&findings)? + "\n")?,
                TextOrJson::Text => findings.print_text(written, &project_args.reporter)?,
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
    let committed = committed_definitions(caller)
        .await
        .with_context(|| format!("cannot read the committed definitions in `{channel}`"))?;
    // A snapshot can hide a commit from the index.
    let is_committed = |approved: &Definition| {
        (committed.iter().map(|(one, _)| &one.definition))
            .any(|one| one.name == approved.name && one.sequence >= approved.sequence)
    };

    let files = &caller.live.desired;
    let reports: Vec<_> = approvals
        .into_iter()
        .filter(|approval| !is_committed(&approval.definition))
        .map(|approval| ApprovalReport::new(channel, approval, files))
        .collect();
    let read_channel = ReadChannel {
        name: channel.clone(),
        first_block,
        leading: LeadingDefinition::in_channel(channel, &reports, &committed, files),
    };
    Ok((read_channel, reports))
}

/// The committed definitions in the channel of `caller`, each with its endorsement policy. Empty for
/// a member that may not write, because peers do not answer it.
async fn committed_definitions(caller: &Caller) -> anyhow::Result<Vec<CommittedWithPolicy>> {
    let channel = &caller.channel;
    let mut definitions = Vec::new();
    if caller.may_write()
        && let Some(peer) = caller.node_with_highest_ledger(None).await?.peer
        && let config = RunningConfig::new(channel, peer.config(channel).await?)
        && config.has_v2_lifecycle()
    {
        for name in peer.committed_chaincodes(channel).await? {
            let mut committed = peer.committed_definition(channel, &name).await?;
            committed.definition.collections.get_or_insert_default();
            let policy = config.endorsement_rule(&committed.definition);
            definitions.push((committed, policy));
        }
    }
    Ok(definitions)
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

    fn leading_definitions(&self) -> impl Iterator<Item = &LeadingDefinition> {
        self.channels.iter().flat_map(|channel| &channel.leading)
    }

    fn print_text(
        &self,
        mut written: WrittenChaincodes,
        reporter: &Reporter,
    ) -> anyhow::Result<()> {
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
        sections.extend(
            self.leading_definitions()
                .filter_map(LeadingDefinition::explanation)
                .map(|line| one_line(&line) + "\n"),
        );
        for suggestion in &self.suggestions {
            sections.push(format_suggestion(suggestion, &written, reporter));
            // The first suggestion has added the key.
            written.missing_key = None;
        }
        print(sections.join("\n"))
    }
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

/// A chaincode's entry, indented like the `written` ones, after what to do with it.
fn format_suggestion(
    suggestion: &Suggestion,
    written: &WrittenChaincodes,
    reporter: &Reporter,
) -> String {
    let name = &suggestion.chaincode;
    let edit = if suggestion.replaces_entry {
        format!("replace the entry of `{name}` in network.yaml with this one")
    } else if written.missing_key.is_some() {
        "add these lines to `network` in network.yaml".to_owned()
    } else {
        "add this entry to `chaincodes` in network.yaml".to_owned()
    };
    let orgs = list_all(suggestion.msp_ids.iter());
    let mut lines = vec![format!("to approve the same as {orgs}, {edit}:")];
    lines.extend(written.lines_to_paste(&suggestion.yaml));

    let indent = &written.indent;
    for version in &suggestion.new_versions {
        lines.push(format!(
            "{indent}# The ledger has no code. Set `image` or `path` to that of version {version}."
        ));
    }
    let environment_note = reporter.format_advice(&Advice::by_environment(
        Advice::default(),
        advice!(
            "{indent}# If other environments share network.yaml, write only the changed keys, in {}.",
            ValuesFile
        ),
    ));
    if !environment_note.is_empty() {
        lines.push(environment_note);
    }
    lines.iter().map(|line| one_line(line) + "\n").collect()
}
