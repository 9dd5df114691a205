//! A genesis block in words. A channel starts with its block, not with the files, and a pull
//! request can bring any block with a lock file to match. So reviewers get to read all that Fabric
//! acts on; `block::read` has refused the rest.

use super::genesis::BlockContent;
use crate::config::orgs::msp_of;
use crate::encode::groups::{default_group_mod_policy, default_value_mod_policy};
use crate::inspect::summary::ConsensusFact;
use crate::update::desired::DesiredConfig;
use crate::update::known_values::KnownValues;
use crate::update::{changes, normalize, words};
use fabkube_yaml::Mapping;
use fabric_proto::configtx::ConfigGroup;

impl BlockContent {
    /// The block's whole configuration as YAML for people, in the form of
    /// [`DesiredConfig::describe`]. It does not depend on the files, so their edits never change
    /// it.
    pub fn describe(&self, known: &KnownValues) -> Mapping {
        let root_path = &[];
        let unusual_lines = self.unusual_elements();

        let mut description = Mapping::new();
        description.insert("Name".into(), self.channel.as_str().into());
        if !unusual_lines.is_empty() {
            description.insert("Unusual".into(), unusual_lines.into());
        }
        description.insert(
            "Channel".into(),
            words::describe_group(&self.group, root_path, known).into(),
        );
        description
    }

    /// A line for each thing in the block that configtx.yaml cannot express.
    pub fn unusual_elements(&self) -> Vec<String> {
        let root_path = &[];
        let mut unusual_lines = describe_unusual_elements(&self.group, root_path);
        if self.sequence != 0 {
            unusual_lines.push(format!("the configuration has sequence {}", self.sequence));
        }
        unusual_lines
    }

    /// Lists the rights that only the block or only the files give; empty if they agree. In the
    /// whole description, a reviewer would overlook a missing revocation, or another CA with the
    /// same name. A renewed certificate gives its key no other rights.
    pub fn rights_differing_from(&self, desired_config: &DesiredConfig) -> Mapping {
        let mut desired_group = desired_config.root_group().clone();
        normalize::undo_renewals(&self.group, &mut desired_group);

        let root_path = &[];
        let mut differences = Mapping::new();
        for (heading, group, baseline) in [
            ("OnlyInFirstBlock", &self.group, &desired_group),
            ("NotInFirstBlock", &desired_group, &self.group),
        ] {
            let lines = describe_extra_rights(group, baseline, root_path);
            if !lines.is_empty() {
                differences.insert(heading.into(), lines.into());
            }
        }
        differences
    }
}

/// What configtx.yaml cannot express, in and below the group at `path`.
fn describe_unusual_elements(group: &ConfigGroup, path: &[&str]) -> Vec<String> {
    let path_text = absolute_path(path);
    let mut lines = Vec::new();
    let mut note_if_unusual =
        |element: &str, version: u64, mod_policy: &str, default_mod_policy: &str| {
            if mod_policy != default_mod_policy {
                lines.push(format!(
                    "{element} can be changed by `{mod_policy}` instead of `{default_mod_policy}` \
                     (mod_policy)"
                ));
            }
            if version != 0 {
                lines.push(format!("{element} has version {version}"));
            }
        };

    let group_default = default_group_mod_policy(path);
    note_if_unusual(&path_text, group.version, &group.mod_policy, group_default);
    for (name, policy) in &group.policies {
        let element = format!("{path_text} policy {name}");
        note_if_unusual(&element, policy.version, &policy.mod_policy, group_default);
    }
    for (key, value) in &group.values {
        let element = format!("{path_text} {key}");
        let value_default = default_value_mod_policy(path, key);
        note_if_unusual(&element, value.version, &value.mod_policy, value_default);
    }
    if msp_of(group).is_some_and(|msp| msp.signing_identity.is_some()) {
        lines.push(format!("{path_text} MSP has a signing identity"));
    }

    for (name, subgroup) in &group.groups {
        let subgroup_path = [path, &[name.as_str()]].concat();
        lines.extend(describe_unusual_elements(subgroup, &subgroup_path));
    }
    lines
}

/// The facts about rights that `group` at `path` has, and `baseline` lacks. Equal bytes are not
/// decoded.
fn describe_extra_rights(
    group: &ConfigGroup,
    baseline: &ConfigGroup,
    path: &[&str],
) -> Vec<String> {
    let mut lines = describe_extra_values(group, baseline, path);
    lines.extend(describe_extra_policies(group, baseline, path));
    for (name, subgroup) in &group.groups {
        let subgroup_path = [path, &[name.as_str()]].concat();
        match baseline.groups.get(name) {
            Some(baseline_subgroup) => {
                lines.extend(describe_extra_rights(
                    subgroup,
                    baseline_subgroup,
                    &subgroup_path,
                ));
            }
            None => lines.push(absolute_path(&subgroup_path)),
        }
    }
    lines
}

fn describe_extra_values(
    group: &ConfigGroup,
    baseline: &ConfigGroup,
    path: &[&str],
) -> Vec<String> {
    let path_text = absolute_path(path);
    let mut lines = Vec::new();
    for (key, entry) in &group.values {
        let baseline_bytes = baseline.values.get(key).map(|entry| &entry.value);
        if baseline_bytes == Some(&entry.value) {
            continue;
        }
        let baseline_facts = baseline_bytes
            .map(|bytes| changes::decode_facts(path, key, bytes))
            .unwrap_or_default();
        for (fact_name, text) in changes::decode_facts(path, key, &entry.value) {
            let is_in_baseline = baseline_facts.get(&fact_name) == Some(&text);
            if affects_permissions(key, &fact_name) && !is_in_baseline {
                let fact = format!("{fact_name} {text}");
                lines.push(format!("{path_text} {key} {}", fact.trim()));
            }
        }
    }
    lines
}

fn describe_extra_policies(
    group: &ConfigGroup,
    baseline: &ConfigGroup,
    path: &[&str],
) -> Vec<String> {
    let path_text = absolute_path(path);
    let mut lines = Vec::new();
    for (name, entry) in &group.policies {
        let baseline_policy = baseline
            .policies
            .get(name)
            .and_then(|entry| entry.policy.as_ref());
        if baseline_policy != entry.policy.as_ref() {
            // Different bytes can encode the same policy, so compare the text as well.
            let text = changes::full_policy_text(entry.policy.as_ref());
            if text != changes::full_policy_text(baseline_policy) {
                lines.push(format!("{path_text} policy {name} {text}"));
            }
        }
    }
    lines
}

/// Sizes, timeouts and the addresses for clients give no rights, so their edits keep a short diff.
fn affects_permissions(key: &str, fact: &str) -> bool {
    match key {
        "ACLs" | "Capabilities" | "ChannelCreationPolicy" | "KafkaBrokers" | "MSP" | "Orderers" => {
            true
        }
        "ConsensusType" => ConsensusFact::from_name(fact).is_some(),
        _ => false,
    }
}

fn absolute_path(path: &[&str]) -> String {
    [&["/Channel"], path].concat().join("/")
}
