//! Checks an update before anybody signs it: what orderers refuse, and which orgs leave.

use super::changes;
use super::current::{ConsensusState, RunningConfig, TargetConfig};
use crate::config::consensus::consensus_type_of;
use crate::config::orgs::{msp_id_of, orgs_with_paths};
use crate::config::policy::decode_policy;
use fabkube_diagnostics::{Code, Problem, Problems};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::orderer::ConsensusType;
use std::collections::{BTreeMap, BTreeSet};

fn refusal_problem(
    running: &RunningConfig,
    target: &TargetConfig,
    message: String,
    help: &str,
) -> Problem {
    Problem::new(Code::OrderersRefuse, message)
        .at(&target.places.channel)
        .at(&running.place)
        .help(help)
}

/// Reports changes of sections and MSP IDs that no update can make.
pub(super) fn report_refused_structure(
    running: &RunningConfig,
    target: &TargetConfig,
    problems: &mut Problems,
) {
    let mut report = |message, help| problems.push(refusal_problem(running, target, message, help));
    for section in ["Orderer", "Application", "Consortiums"] {
        let existed = running.root_group.groups.contains_key(section);
        let will_exist = target.root_group.groups.contains_key(section);
        if existed && !will_exist {
            report(
                format!("the update would remove `/Channel/{section}`"),
                "add this section to the channel's profile again, because updates cannot remove it",
            );
        } else if !existed && will_exist && section == "Consortiums" {
            report(
                format!(
                    "the update would add `/Channel/{section}`, which only system channels have"
                ),
                "select the profile of this channel with `--profile P`",
            );
        }
    }

    let target_msp_ids = msp_ids_by_path(&target.root_group);
    for (path, old_id) in msp_ids_by_path(&running.root_group) {
        // An org whose MSP cannot be read has no ID to compare.
        if let Some(old_id) = old_id
            && let Some(Some(new_id)) = target_msp_ids.get(&path)
            && old_id != *new_id
        {
            report(
                format!(
                    "the update would change the MSP ID of `{path}` from `{old_id}` to `{new_id}`"
                ),
                "restore the old `Name` and `ID` of the org in configtx.yaml, because its MSP ID \
                 cannot change; to replace the org, remove it, and add the new one with another \
                 `Name`",
            );
        }
    }
}

/// Reports changes that orderers refuse even in several steps: of sections and MSP IDs, of the
/// consensus type outside maintenance mode, and of the state together with other settings.
pub(super) fn report_refused_changes(
    running: &RunningConfig,
    target: &TargetConfig,
    problems: &mut Problems,
) {
    report_refused_structure(running, target, problems);

    let mut report = |message, help| problems.push(refusal_problem(running, target, message, help));
    let (Some(old_consensus), Some(new_consensus)) = (
        consensus_type_of(&running.root_group),
        consensus_type_of(&target.root_group),
    ) else {
        return;
    };
    let maintenance = i32::from(ConsensusState::Maintenance);
    let stays_in_maintenance =
        old_consensus.state == maintenance && new_consensus.state == maintenance;

    if old_consensus.r#type != new_consensus.r#type && !stays_in_maintenance {
        report(
            format!(
                "the consensus type cannot change from `{}` to `{}` outside of maintenance mode",
                old_consensus.r#type, new_consensus.r#type
            ),
            "make three updates, and fetch the latest config block before each: 1. with `--state \
             maintenance`; 2. with the new type in your files; 3. with `--state normal`, after \
             all orderers have restarted and elected a leader",
        );
    } else if old_consensus.state != new_consensus.state {
        // Applying only the new state shows what else the update changes.
        let mut config_with_new_state = running.root_group.clone();
        if let Some(orderer) = config_with_new_state.group_at_mut(&["Orderer"]) {
            let consensus = ConsensusType {
                state: new_consensus.state,
                ..old_consensus
            };
            orderer.replace_value("ConsensusType", &consensus);
        }
        let other_changes = changes::changes_between(&config_with_new_state, &target.root_group);
        if !other_changes.is_empty() {
            report(
                "the update would change `ConsensusType.State` together with other settings"
                    .to_owned(),
                "change the state in a separate update, with `--state`",
            );
        }
    }
}

/// Reports all orgs that the update removes from the channel, because one forgotten line in a file
/// can cause this.
pub(super) fn report_removed_orgs(
    running: &RunningConfig,
    target: &TargetConfig,
    problems: &mut Problems,
) {
    let target_msp_ids = msp_ids_by_path(&target.root_group);
    let removed_org_paths = msp_ids_by_path(&running.root_group)
        .into_keys()
        .filter(|path| !target_msp_ids.contains_key(path));

    for path in removed_org_paths {
        let (section, org_name) = path.rsplit_once('/').unwrap_or_default();
        let message = format!(
            "the update removes `{org_name}` from `{section}` of channel `{}`",
            running.channel
        );
        let help = "to keep the org, add it to the channel's profile in configtx.yaml; if another \
                    company runs the org, also set `SkipAsForeign: true` for it";
        problems.report_at(
            Code::OrgLeavesChannel,
            &target.places.channel,
            message,
            help,
        );
    }
}

/// The MSP IDs of all orgs by the paths of their groups. `None` if an ID cannot be read.
fn msp_ids_by_path(group: &ConfigGroup) -> BTreeMap<String, Option<String>> {
    orgs_with_paths(group)
        .into_iter()
        .map(|(path, org)| (format!("/Channel/{}", path.join("/")), msp_id_of(org)))
        .collect()
}

/// The MSP IDs of all orgs in and below a group, and those that its policies name.
pub(super) fn mentioned_msp_ids(group: &ConfigGroup) -> BTreeSet<String> {
    let mut ids: BTreeSet<_> = group.groups.values().flat_map(mentioned_msp_ids).collect();
    if let Some(id) = msp_id_of(group) {
        ids.insert(id);
    }
    for policy in group.policies.values() {
        if let Some(policy) = policy.policy.as_ref().and_then(decode_policy) {
            ids.extend(policy.msp_ids().into_iter().map(str::to_owned));
        }
    }
    ids
}
