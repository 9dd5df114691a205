//! Checks an update before anybody signs it: what orderers refuse, and which orgs leave.

use super::changes;
use super::current::{Current, Target};
use crate::channel::config::consensus::of_channel;
use crate::channel::config::orgs::{msp_id_of, sections};
use crate::channel::config::policy::read_policy;
use fabkube_model::diag::{Code, Problem, Problems};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::orderer::ConsensusType;
use std::collections::{BTreeMap, BTreeSet};

fn refusal(from: &Current, to: &Target, message: String, help: &str) -> Problem {
    Problem::new(Code::FK0431, message)
        .at(&to.places.channel)
        .at(&from.place)
        .help(help)
}

/// Reports sections and MSP IDs that no update can change.
pub(super) fn report_refused_structure(from: &Current, to: &Target, problems: &mut Problems) {
    let (current, target) = (&from.group, &to.group);
    let mut refused = |message, help| problems.push(refusal(from, to, message, help));
    for section in ["Orderer", "Application", "Consortiums"] {
        match (
            current.groups.contains_key(section),
            target.groups.contains_key(section),
        ) {
            (true, false) => {
                refused(
                    format!("the update would remove `/Channel/{section}`"),
                    "add this section to the channel's profile again, because updates cannot \
                     remove it",
                );
            }
            (false, true) if section == "Consortiums" => refused(
                format!(
                    "the update would add `/Channel/{section}`, which only system channels have"
                ),
                "select the profile of this channel with `--profile P`",
            ),
            _ => {}
        }
    }
    let after = orgs(target);
    for (path, old) in orgs(current) {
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

/// Reports changes that Fabric refuses, whatever the steps.
pub(super) fn report_refused(from: &Current, to: &Target, problems: &mut Problems) {
    report_refused_structure(from, to, problems);

    let (current, target) = (&from.group, &to.group);
    let mut refused = |message, help| problems.push(refusal(from, to, message, help));
    let (Some(old), Some(new)) = (of_channel(current), of_channel(target)) else {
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
        let mut only = current.clone();
        if let Some(orderer) = only.at_mut(&["Orderer"]) {
            let state = new.state;
            orderer.replace_value("ConsensusType", &ConsensusType { state, ..old });
        }
        if !changes::between(&only, target).is_empty() {
            refused(
                "the update would change `ConsensusType.State` together with other settings"
                    .to_owned(),
                "change the state in a separate update, with `--state`",
            );
        }
    }
}

/// Reports all orgs that leave, because one forgotten line in a file can cause this.
pub(super) fn report_leaving(from: &Current, to: &Target, problems: &mut Problems) {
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
        problems.push(
            Problem::new(Code::FK0433, message)
                .at(&to.places.channel)
                .help(
                    "to keep the org, add it to the channel's profile in configtx.yaml; if another \
             company runs the org, also set `SkipAsForeign: true` for it",
                ),
        );
    }
}

/// The MSP IDs of all orgs by the paths of their groups. `None` if an ID cannot be read.
fn orgs(group: &ConfigGroup) -> BTreeMap<String, Option<String>> {
    let orgs = sections(group).into_iter().flat_map(|section| {
        let orgs = group.at(&section).map(|section| &section.groups);
        let path = format!("/Channel/{}", section.join("/"));
        orgs.into_iter()
            .flatten()
            .map(move |(name, org)| (format!("{path}/{name}"), msp_id_of(org)))
    });
    orgs.collect()
}

/// The MSP IDs of all orgs, and those in all policies.
pub(super) fn named_msp_ids(group: &ConfigGroup) -> BTreeSet<String> {
    let policies = group.policies.values();
    let policies: Vec<_> = policies
        .filter_map(|policy| read_policy(policy.policy.as_ref()?))
        .collect();
    let named = policies
        .iter()
        .flat_map(|policy| policy.msp_ids())
        .map(str::to_owned);
    named
        .chain(msp_id_of(group))
        .chain(group.groups.values().flat_map(named_msp_ids))
        .collect()
}
