//! Notices edits that make the files differ from a saved genesis block, and that `kubectl apply`
//! cannot deploy. A running channel differs from its block permanently, so the lock file records
//! each edit, and only the render that records it reports it.

use super::bundle::BundleContent;
use super::jobs::PreparedChannel;
use crate::{Generated, Stores};
use fabkube_channel::{Comparison, Faults, RunningConfig, Setting};
use fabkube_desired::{digest, sanitize_subject};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, Problems, advice, command, help_with_new_network_hint};
use fabkube_network::agent::JobRunner;
use fabkube_network::{Channel, CreatedBy, Network};
use fabkube_project::lock::{ChannelEdits, Lock};
use std::collections::{BTreeMap, BTreeSet};

/// The [`part_name`] of Fabric's value `ConsensusType`.
const CONSENSUS_TYPE: &str = "the consensus type or its options";

/// The [`part_name`] of all consenters.
const CONSENTERS: &str = "the consenters";

/// The edit that has corrected a fault with which the genesis block cannot work.
const CORRECTED_FAULT: &str = "a corrected fault";

const MAX_LISTED_CHANNELS: usize = 3;
const MAX_LISTED_PARTS: usize = 2;

/// The edits of each channel that has any, by channel name, as the lock file records them. `lock`
/// is the lock file before this run.
pub(super) fn find_edits_by_channel(
    channels: &[PreparedChannel<'_>],
    lock: &Lock,
) -> BTreeMap<String, ChannelEdits> {
    let mut edits_by_channel = BTreeMap::new();
    for prepared_channel in channels {
        let channel = prepared_channel.channel;
        if channel.belongs_to_other_party() {
            continue;
        }
        if channel.created_by == CreatedBy::Transaction {
            // A channel that is created through a system channel has no block in the lock file.
            let predates_system_channel = lock.channels.contains_key(&channel.name);
            if predates_system_channel {
                let edits =
                    ChannelEdits::from([("the system channel".to_owned(), "added".to_owned())]);
                edits_by_channel.insert(channel.name.clone(), edits);
            }
            continue;
        }

        let mut edits = combine_by_part(
            &prepared_channel
                .edits
                .refused_edits(prepared_channel.digests),
        );
        let has_corrected_fault = prepared_channel
            .edits
            .faults
            .corrected_genesis_fault
            .is_some();
        if has_corrected_fault {
            edits.insert(CORRECTED_FAULT.to_owned(), "corrected".to_owned());
        }
        if !edits.is_empty() {
            edits_by_channel.insert(channel.name.clone(), edits);
        }
    }
    edits_by_channel
}

/// Begins the help for an edit that a Job may refuse with what that would put at risk.
pub(super) fn add_risk_of_refusal(problem: &mut Problem) {
    const RISK: &str = "if the Job refuses this edit, kubectl applies the other manifests anyway, \
                        which can stop a running network, at once or when nodes restart";
    problem.help = Some(match problem.help.take() {
        Some(help) => advice!("{RISK}\n{}", help),
        None => RISK.into(),
    });
}

/// A note for each org whose new `Name` no update gives to its channels.
pub(super) fn renamed_org_notes(channels: &[PreparedChannel<'_>]) -> Vec<Problem> {
    let mut notes = BTreeMap::new();
    for PreparedChannel { channel, edits, .. } in channels {
        for renamed in &edits.initial_state.renamed_orgs {
            // Another company chooses the name in its export.
            let own_org = channel
                .config
                .orgs()
                .find(|(_, org)| org.name == renamed.new_name && org.local_org_id().is_some());
            if let Some((_, org)) = own_org {
                let mut note = renamed.note(&channel.name).at(&org.place);
                // The scripts take a renamed org for another one.
                add_risk_of_refusal(&mut note);
                notes.entry(&renamed.new_name).or_insert(note);
            }
        }
    }
    notes.into_values().collect()
}

/// A note for each auditor with anchor peers that a new channel lacks, and that no script can add.
pub(super) fn auditor_anchor_notes(
    network: &Network,
    channels: &[PreparedChannel<'_>],
) -> Vec<Problem> {
    let mut notes = Vec::new();
    if network.agents.job_runner() != Some(JobRunner::Scripts) {
        return notes;
    }
    for PreparedChannel { channel, edits, .. } in channels {
        let members_without_sender = network.members_without_sender(channel);
        for member in channel.config.application_orgs() {
            let starts_without_anchors = channel.created_by == CreatedBy::Transaction
                || edits
                    .initial_state
                    .anchor_transactions
                    .contains_key(&member.msp_id);
            if starts_without_anchors
                && !member.anchor_peers.is_empty()
                && member
                    .local_org_id()
                    .is_some_and(|id| members_without_sender.contains(&id))
            {
                let message = format!(
                    "the Job cannot set the anchor peers of `{}`, which may not write to `{}`",
                    member.name, channel.name
                );
                let help = advice!(
                    "remove its `AnchorPeers`, because it needs none; or deploy with {}",
                    command::apply()
                );
                notes.push(
                    Problem::new(Code::AuditorAnchorPeers, message)
                        .at(&member.place)
                        .help(help),
                );
            }
        }
    }
    notes
}

/// Combines the digests of all edited subjects that have the same [`part_name`].
fn combine_by_part(digests_by_subject: &BTreeMap<&str, &str>) -> ChannelEdits {
    let mut edits = ChannelEdits::new();
    for (subject, subject_digest) in digests_by_subject {
        // The settings of a removed org are not edits of their own.
        let is_in_edited_group = subject
            .split_once(' ')
            .is_some_and(|(group_path, _setting)| digests_by_subject.contains_key(group_path));
        if !is_in_edited_group {
            let part_digest = edits.entry(part_name(subject)).or_default();
            *part_digest = digest(format!("{part_digest} {subject} {subject_digest}").as_bytes());
        }
    }
    edits
}

/// The name of a setting for users. They do not know consenters by their keys, so all consenters
/// have one name.
fn part_name(subject: &str) -> String {
    if subject.starts_with("/Channel/Orderer consenter ") {
        CONSENTERS.to_owned()
    } else if subject == "/Channel/Orderer ConsensusType" {
        CONSENSUS_TYPE.to_owned()
    } else {
        sanitize_subject(subject)
    }
}

/// Whether the edits of a channel change its orderers or their addresses.
pub(crate) fn affect_orderers(edits: &ChannelEdits) -> bool {
    edits.keys().any(|part| {
        part == CONSENTERS || part.ends_with(" Endpoints") || part.ends_with(" OrdererAddresses")
    })
}

/// The way to get an edit into a running network. Later variants take precedence in a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    Apply,
    /// One change of the consensus type.
    Migrate,
    /// A change from Solo or Kafka to BFT.
    MigrateTwice,
    /// No update can make the change.
    UndoEdit,
}

impl Remedy {
    /// Chooses the remedy from the comparison of a genesis block with the files, which is `None` if
    /// no update leads to them.
    fn from_comparison(comparison: Option<&Comparison>) -> Self {
        let Some(comparison) = comparison else {
            return Self::UndoEdit;
        };
        let Some((old, new)) = comparison.consensus_change() else {
            return Self::Apply;
        };
        match fabkube_channel::migration_count(old, new) {
            Some(1) => Self::Migrate,
            _ => Self::MigrateTwice,
        }
    }

    fn advice(self) -> Advice {
        match self {
            Self::Apply => advice!("run {}", command::apply()),
            Self::Migrate => advice!(
                "migrate with {} (`fabkube explain upgrade`)",
                command::apply()
            ),
            Self::MigrateTwice => {
                "migrate to Raft first, and then to BFT (`fabkube explain upgrade`)".into()
            }
            Self::UndoEdit => "undo this edit".into(),
        }
    }
}

/// A note for each genesis block with a fatal fault that the files have just corrected.
pub(crate) fn corrected_fault_notes(
    generated: &Generated,
    faults: &BTreeMap<String, Faults>,
) -> Vec<Problem> {
    let Generated {
        network, stores, ..
    } = generated;

    let mut notes = Vec::new();
    for channel in &network.channels {
        let name = &channel.name;
        let was_reported =
            reported_edits(stores, name).is_some_and(|edits| edits.contains_key(CORRECTED_FAULT));
        if !was_reported && let Some(message) = &faults[name].corrected_genesis_fault {
            let remedy = advice!(
                "run {}; if no node has joined this channel, first run {}",
                command::apply(),
                command::fabkube(format!("channel genesis --replace --channel {name}"))
            );
            notes.push(
                Problem::new(Code::BlockDiffers, message.as_str())
                    .at(&channel.place)
                    .help(edit_help(generated, &[channel], remedy)),
            );
        }
    }
    notes
}

/// The note about the edits that the new lock file has and the old one lacks; `None` if `kubectl
/// apply` can deploy all of them.
pub(crate) fn undeployable_edits_note(
    generated: &Generated,
    bundle_content: &BundleContent,
    impossible_edit: Option<&Problem>,
) -> Option<Problem> {
    let Generated {
        network, stores, ..
    } = generated;
    let jobs_run_scripts = network.agents.job_runner() == Some(JobRunner::Scripts);

    let mut edited_channels = Vec::new();
    let mut edited_parts = BTreeSet::new();
    let mut most_drastic_remedy = match impossible_edit {
        Some(_) => Remedy::UndoEdit,
        None => Remedy::Apply,
    };
    for (name, edits) in &stores.new_lock.edits_since_genesis {
        let channel = network.channel(name)?;
        let old_edits = reported_edits(stores, name);
        let mut new_edits = unreported_edits(edits, old_edits);
        if new_edits.is_empty() {
            continue;
        }

        let comparison = compare_with_genesis(channel, bundle_content);
        // Scripts deploy no edits, whereas fabkube deploys all but those that need consent.
        if !jobs_run_scripts && let Some(comparison) = &comparison {
            let parts_needing_consent = destructive_parts(comparison);
            new_edits.retain(|part, _| parts_needing_consent.contains(part));
        }
        if new_edits.is_empty() {
            continue;
        }

        let channel_remedy = Remedy::from_comparison(comparison.as_ref());
        // The genesis block keeps the old consensus type after a migration, so advise migrating
        // only if that edit is new.
        let is_consensus_edit_new = new_edits.contains_key(CONSENSUS_TYPE);
        if channel_remedy == Remedy::UndoEdit || is_consensus_edit_new {
            most_drastic_remedy = most_drastic_remedy.max(channel_remedy);
        }
        edited_channels.push(channel);
        edited_parts.extend(new_edits.into_keys());
    }
    if edited_channels.is_empty() {
        return None;
    }

    let channel_names = edited_channels
        .iter()
        .map(|channel| format!("`{}`", channel.name));
    // Reverse the parts to list consenters first, since their edit explains changed addresses.
    let message = format!(
        "your files no longer match the genesis block of {}, and `kubectl apply` cannot deploy \
         the difference: {}",
        list_at_most(MAX_LISTED_CHANNELS, channel_names),
        list_at_most(MAX_LISTED_PARTS, edited_parts.iter().rev())
    );
    let help = edit_help(generated, &edited_channels, most_drastic_remedy.advice());
    Some(Problem::new(Code::BlockDiffers, message).help(help))
}

/// The edits of a channel that need no further report. Those of a draft are always reported,
/// because nothing shows that its network runs.
fn reported_edits<'a>(stores: &'a Stores, channel: &str) -> Option<&'a ChannelEdits> {
    if stores.has_had_drafts() {
        return None;
    }
    stores.old_lock.edits_since_genesis.get(channel)
}

/// The edits that the old lock file lacks, except for a corrected fault, which has its own note.
fn unreported_edits(edits: &ChannelEdits, old_edits: Option<&ChannelEdits>) -> ChannelEdits {
    let mut new_edits = edits.clone();
    new_edits.remove(CORRECTED_FAULT);
    if let Some(old_edits) = old_edits {
        new_edits.retain(|part, digest| old_edits.get(part) != Some(digest));
    }
    new_edits
}

fn edit_help(generated: &Generated, edited_channels: &[&Channel], remedy: Advice) -> Advice {
    // Shared channels need other commands, because `render --new-network` keeps their blocks.
    let is_shared =
        |channel: &&Channel| fabkube_channel::first_external_participant(channel).is_some();
    let mut help = if edited_channels.iter().all(is_shared) {
        // Sharing a channel pins its block, so a draft looks shared after a half-finished edit.
        let unfinished_edit = if generated.stores.new_lock.has_drafts() {
            "if you have removed an orderer or an organization from crypto-config.yaml, remove it \
             from configtx.yaml too\n"
        } else {
            ""
        };
        advice!(
            "{unfinished_edit}if no company has run the channel, start again: {}, and as the founder, then {}\n\
             to keep the channel, {}",
            command::fabkube("crypto generate --new-network"),
            command::fabkube("channel genesis --found"),
            remedy
        )
    } else {
        help_with_new_network_hint(remedy)
    };
    // Orderers keep the system channel's genesis block in their ledgers, and ignore a new one.
    if generated.network.system_channel().is_some() {
        help += advice!(
            "\nto start again after `kubectl apply`, first delete all ledgers: {}",
            command::on_cluster("destroy --delete-volumes")
        );
    }
    help
}

/// Compares a channel's genesis block with the files; `None` if no update leads from one to the
/// other.
fn compare_with_genesis(channel: &Channel, content: &BundleContent) -> Option<Comparison> {
    let block = &content.public_bundle.payload.genesis_artifacts[&channel.name];
    let genesis_config =
        RunningConfig::from_bytes(block, channel.place.clone(), &mut Problems::new()).ok()?;
    genesis_config
        .compare(&content.public_bundle.payload.configs[&channel.name])
        .ok()
}

/// The [`part_name`]s of the changes that need a person's consent.
fn destructive_parts(comparison: &Comparison) -> BTreeSet<String> {
    let mut parts = BTreeSet::new();
    for key in comparison.running.keys().chain(comparison.wanted.keys()) {
        let old = comparison.running.get(key);
        let new = comparison.wanted.get(key);
        if !Setting::hazards(key, old, new).is_empty() {
            parts.insert(part_name(&key.to_string()));
        }
    }
    if comparison.consensus_change().is_some() {
        parts.insert(CONSENSUS_TYPE.to_owned());
    }
    parts
}
