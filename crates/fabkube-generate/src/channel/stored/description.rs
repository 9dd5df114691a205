//! A genesis block in words. A channel starts with its block, not with the files, and a pull
//! request can bring any block with a lock file to match. So reviewers get to read all that Fabric
//! acts on; `block::read` has refused the rest.

use super::genesis::BlockContent;
use crate::channel::config::orgs::msp_of;
use crate::channel::encode::groups::usual_mod_policy;
use crate::channel::update::wanted::WantedConfig;
use crate::channel::update::{changes, words};
use fabkube_model::yaml::Mapping;
use fabric_proto::configtx::ConfigGroup;

impl BlockContent {
    /// The block's whole configuration as YAML for people, in the form of
    /// [`WantedConfig::in_words`]. It does not depend on the files, so their edits never change it.
    pub fn in_words(&self) -> Mapping {
        let mut lines = unusual(&self.group, &[]);
        if self.sequence != 0 {
            lines.push(format!("the configuration has sequence {}", self.sequence));
        }
        let mut all = Mapping::new();
        all.insert("Name".into(), self.channel.as_str().into());
        if !lines.is_empty() {
            all.insert("Unusual".into(), lines.into());
        }
        all.insert("Channel".into(), words::of_group(&self.group, &[]).into());
        all
    }

    /// Lists the rights that only the block or only the files give; empty if they agree. In the
    /// whole description, a reviewer would overlook a missing revocation, or another CA with the
    /// same name.
    pub(crate) fn other_rights_than(&self, files: &WantedConfig) -> Mapping {
        let mut all = Mapping::new();
        for (heading, one, other) in [
            ("OnlyInFirstBlock", &self.group, files.group()),
            ("NotInFirstBlock", files.group(), &self.group),
        ] {
            let lines = rights_beyond(one, other, &[]);
            if !lines.is_empty() {
                all.insert(heading.into(), lines.into());
            }
        }
        all
    }
}

/// What configtx.yaml cannot express, in and below the group at `path`.
fn unusual(group: &ConfigGroup, path: &[&str]) -> Vec<String> {
    let here = absolute(path);
    let mut lines = Vec::new();
    let mut add = |element: &str, version: u64, mod_policy: &str, usual: &str| {
        if mod_policy != usual {
            lines.push(format!(
                "{element} can be changed by `{mod_policy}` instead of `{usual}` (mod_policy)"
            ));
        }
        if version != 0 {
            lines.push(format!("{element} has version {version}"));
        }
    };
    let usual = usual_mod_policy(path, None);
    add(&here, group.version, &group.mod_policy, usual);
    for (name, policy) in &group.policies {
        let element = format!("{here} policy {name}");
        add(&element, policy.version, &policy.mod_policy, usual);
    }
    for (key, value) in &group.values {
        let element = format!("{here} {key}");
        let usual = usual_mod_policy(path, Some(key));
        add(&element, value.version, &value.mod_policy, usual);
    }
    if msp_of(group).is_some_and(|msp| msp.signing_identity.is_some()) {
        lines.push(format!("{here} MSP has a signing identity"));
    }
    for (name, below) in &group.groups {
        lines.extend(unusual(below, &[path, &[name.as_str()]].concat()));
    }
    lines
}

/// The facts about rights that only `one` of two groups at `path` has. Equal bytes are not decoded.
fn rights_beyond(one: &ConfigGroup, other: &ConfigGroup, path: &[&str]) -> Vec<String> {
    let here = absolute(path);
    let mut lines = Vec::new();
    for (key, value) in &one.values {
        let theirs = other.values.get(key).map(|theirs| &theirs.value);
        if theirs == Some(&value.value) {
            continue;
        }
        let theirs = theirs
            .map(|bytes| changes::facts(path, key, bytes))
            .unwrap_or_default();
        for (name, text) in changes::facts(path, key, &value.value) {
            if decides_rights(key, &name) && theirs.get(&name) != Some(&text) {
                let fact = format!("{name} {text}");
                lines.push(format!("{here} {key} {}", fact.trim()));
            }
        }
    }
    for (name, policy) in &one.policies {
        let theirs = other.policies.get(name);
        let theirs = theirs.and_then(|theirs| theirs.policy.as_ref());
        if theirs != policy.policy.as_ref() {
            let text = changes::whole_policy(policy.policy.as_ref());
            if text != changes::whole_policy(theirs) {
                lines.push(format!("{here} policy {name} {text}"));
            }
        }
    }
    for (name, below) in &one.groups {
        let path = [path, &[name.as_str()]].concat();
        match other.groups.get(name) {
            Some(theirs) => lines.extend(rights_beyond(below, theirs, &path)),
            None => lines.push(absolute(&path)),
        }
    }
    lines
}

/// Sizes, timeouts and the addresses for clients give no rights, so their edits keep a short diff.
fn decides_rights(key: &str, fact: &str) -> bool {
    match key {
        "ACLs" | "Capabilities" | "ChannelCreationPolicy" | "KafkaBrokers" | "MSP" | "Orderers" => {
            true
        }
        "ConsensusType" => matches!(fact, "type" | "state") || fact.starts_with("consenter "),
        _ => false,
    }
}

fn absolute(path: &[&str]) -> String {
    [&["/Channel"], path].concat().join("/")
}
