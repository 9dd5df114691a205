//! Finds what a genesis block from another company lets others do, beyond what the files say.

use super::genesis::{FirstBlock, Stored, sha256};
use crate::channel::config::orgs::{msp_of, sections};
use crate::channel::config::policy::required;
use crate::channel::inspect::summary::is_revocation;
use crate::channel::update::changes::{self, Change, ChangeKind, Element};
use crate::channel::update::normalize::normalize;
use crate::channel::update::wanted::use_names_of_channel;
use crate::crypto::MspFolder;
use crate::diag::{Code, Place, Problem};
use crate::network::Channel;
use fabric_client::proto::configtx::ConfigGroup;

impl FirstBlock {
    /// The ID and the certificates of each MSP.
    pub fn msps(&self) -> Vec<(String, MspFolder)> {
        let msps = self.orgs().filter_map(|(_, it)| msp_of(it));
        msps.map(|it| (it.name.clone(), MspFolder::of_channel(&it)))
            .collect()
    }

    /// The policies through which others could act for an MSP, or change it.
    pub fn foreign_policies(&self, msp_id: &str) -> Vec<String> {
        let mut found = Vec::new();
        for (path, org) in self
            .orgs()
            .filter(|it| msp_of(it.1).is_some_and(|it| it.name == msp_id))
        {
            let path = Vec::from_iter(path.iter().map(String::as_str));
            let of_values = org.values.values().map(|it| &it.mod_policy);
            let guards = of_values
                .chain(org.policies.values().map(|it| &it.mod_policy))
                .chain([&org.mod_policy]);
            let is_open = |name: &&String| {
                required(&self.group, &path, name).holds(&|it| it.msp_id != msp_id)
            };
            found.extend(org.policies.keys().chain(guards).filter(is_open).cloned());
        }
        found.sort();
        found.dedup();
        found
    }

    fn orgs(&self) -> impl Iterator<Item = (Vec<String>, &ConfigGroup)> {
        sections(&self.group).into_iter().flat_map(|section| {
            let orgs = self
                .group
                .at(&section)
                .into_iter()
                .flat_map(|it| &it.groups);
            orgs.map(move |(name, org)| ([&section[..], std::slice::from_ref(name)].concat(), org))
        })
    }
}

/// Compares an imported block with the configuration in the files, in all that decides who may do what. A running channel can
/// have changed since its first block, so only the first run does this, and `import --trust` skips it.
pub(super) fn check(stored: &Stored, channel: &Channel, mut files: ConfigGroup) -> Option<Problem> {
    if !stored.is_unchecked {
        return None;
    }
    use_names_of_channel(&stored.group, &mut files);
    let mut found = changes::between(&files, &stored.group);
    found.retain(|it| matches!(it.kind, ChangeKind::ModPolicy { .. }));
    normalize(&stored.group, &mut files, &[]);
    found.extend(
        changes::between(&files, &stored.group)
            .into_iter()
            .filter(|it| gives_rights(it, &files)),
    );
    found.first()?;

    let lines = String::from_iter(
        found
            .iter()
            .map(|it| format!("\n{}", it.to_string().replace(char::is_control, "?"))),
    );
    let message = format!(
        "the imported genesis block of `{}` gives other rights than your configtx.yaml",
        channel.name
    );
    let help = format!(
        "ask the company that created the channel; if you accept these differences from your files, import its file again with `--trust {}`:{lines}",
        sha256(&stored.bytes)
    );
    Some(
        Problem::new(Code::FK0917, message)
            .at(&Place::file(&stored.path))
            .at(&channel.place)
            .help(help),
    )
}

fn gives_rights(change: &Change, files: &ConfigGroup) -> bool {
    let is_added = matches!(change.kind, ChangeKind::Added(_));
    match &change.element {
        Element::Group => is_added,
        _ if change.kind == ChangeKind::Reencoded || files.at(&change.group).is_none() => false,
        Element::Policy(_) => true,
        Element::Value { key, part } if key == "MSP" => {
            !matches!(change.kind, ChangeKind::Removed(_))
                && !part.as_deref().is_some_and(is_revocation)
        }
        Element::Value { key, .. } => key == "ACLs",
    }
}
