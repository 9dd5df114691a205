//! Checks an update before anybody signs it: what orderers refuse, and which orgs leave.

use super::changes;
use super::current::{RunningConfig, TargetConfig};
use crate::channel::config::consensus::consensus_type_of;
use crate::channel::config::orgs::{msp_id_of, orgs_with_paths};
use crate::channel::config::policy::read_policy;
use fabkube_model::diag::{Code, Problem, Problems};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::orderer::ConsensusType;
use std::collections::{BTreeMap, BTreeSet};

fn refusal(from: &RunningConfig, to: &TargetConfig, message: String, help: &str) -> Problem {
    Problem::new(Code::OrderersRefuse, message)
        .at(&to.places.channel)
        .at(&from.place)
        .help(help)
}

/// Reports changes of sections and MSP IDs that no update can make.
pub(super) fn report_refused_structure(
    from: &RunningConfig,
    to: &TargetConfig,
    problems: &mut Problems,
) {
    let mut refused = |message, help| problems.push(refusal(from, to, message, help));
    for section in ["Orderer", "Application", "Consortiums"] {
        let existed = from.group.groups.contains_key(section);
        let will_exist = to.group.groups.contains_key(section);
        if existed && !will_exist {
            refused(
                format!("the update would remove `/Channel/{section}`"),
                "add this section to the channel's profile again, because updates cannot remove it",
            );
        } else if !existed && will_exist && section == "Consortiums" {
            refused(
                format!(
                    "the update would add `/Channel/{section}`, which only system channels have"
                ),
                "select the profile of this channel with `--profile P`",
            );
        }
    }

    let after = orgs(&to.group);
    for (path, old) in orgs(&from.group) {
        if let (Some(old), Some(Some(new))) = (old, after.get(&path))
            && old != *new
        {
            refused(
                format!("the update would change the MSP ID of `{path}` from `{old}` to `{new}`"),
                "restore the old `Name` and `ID` of the org in configtx.yaml, because its MSP ID \
                 cannot change; to replace the org, remove it, and add the new one with another \
                 `Name`",
            );
        }
    }
}

/// Reports changes that orderers refuse even in several steps: of sections and MSP IDs, of the
/// consensus type outside maintenance mode, and of the state together with other settings.
pub(super) fn report_refused(from: &RunningConfig, to: &TargetConfig, problems: &mut Problems) {
    report_refused_structure(from, to, problems);

    let mut refused = |message, help| problems.push(refusal(from, to, message, help));
    let (Some(old), Some(new)) = (consensus_type_of(&from.group), consensus_type_of(&to.group))
    else {
        return;
    };
    if old.r#type != new.r#type && (old.state, new.state) != (1, 1) {
        refused(
            format!(
                "the consensus type cannot change from `{}` to `{}` outside of maintenance mode",
                old.r#type, new.r#type
            ),
            "make three updates, and fetch the latest config block before each: 1. with `--state \
             maintenance`; 2. with the new type in your files; 3. with `--state normal`, after \
             all orderers have restarted and elected a leader",
        );
    } else if old.state != new.state {
        let mut only = from.group.clone();
        if let Some(orderer) = only.at_mut(&["Orderer"]) {
            let state = new.state;
            orderer.replace_value("ConsensusType", &ConsensusType { state, ..old });
        }
        if !changes::between(&only, &to.group).is_empty() {
            refused(
                "the update would change `ConsensusType.State` together with other settings"
                    .to_owned(),
                "change the state in a separate update, with `--state`",
            );
        }
    }
}

/// Reports all orgs that the update removes from the channel, because one forgotten line in a file
/// can cause this.
pub(super) fn report_leaving(from: &RunningConfig, to: &TargetConfig, problems: &mut Problems) {
    let after = orgs(&to.group);
    for path in orgs(&from.group)
        .into_keys()
        .filter(|path| !after.contains_key(path))
    {
        let (section, name) = path.rsplit_once('/').unwrap_or_default();
        let message = format!(
            "the update removes `{name}` from `{section}` of channel `{}`",
            from.channel
        );
        let help = "to keep the org, add it to the channel's profile in configtx.yaml; if another \
                    company runs the org, also set `SkipAsForeign: true` for it";
        problems.report_at(Code::OrgLeavesChannel, &to.places.channel, message, help);
    }
}

/// The MSP IDs of all orgs by the paths of their groups. `None` if an ID cannot be read.
fn orgs(group: &ConfigGroup) -> BTreeMap<String, Option<String>> {
    orgs_with_paths(group)
        .into_iter()
        .map(|(path, org)| (format!("/Channel/{}", path.join("/")), msp_id_of(org)))
        .collect()
}

/// The MSP IDs of all orgs in and below a group, and those that its policies name.
pub(super) fn named_msp_ids(group: &ConfigGroup) -> BTreeSet<String> {
    let mut ids: BTreeSet<_> = group.groups.values().flat_map(named_msp_ids).collect();
    ids.extend(msp_id_of(group));
    for policy in group.policies.values() {
        if let Some(policy) = policy.policy.as_ref().and_then(read_policy) {
            ids.extend(policy.msp_ids().into_iter().map(str::to_owned));
        }
    }
    ids
}
