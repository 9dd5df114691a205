//! Finds what a genesis block from another company lets others do, beyond what the files say.

use super::genesis::{FirstBlock, Stored, sha256};
use crate::channel::config::consensus::{consenters, replace_consenters};
use crate::channel::config::orgs::{msp_of, sections};
use crate::channel::config::policy::required;
use crate::channel::inspect::summary::is_revocation;
use crate::channel::update::changes::{self, Change, ChangeKind, Element};
use crate::channel::update::normalize::normalize;
use crate::channel::update::wanted::use_names_of_channel;
use crate::crypto::MspFolder;
use fabkube_model::diag::{Code, Place, Problem};
use fabkube_model::network::{Channel, Network};
use fabric_proto::configtx::ConfigGroup;

impl FirstBlock {
    /// The ID and the certificates of each MSP.
    pub fn msps(&self) -> Vec<(String, MspFolder)> {
        let msps = orgs(&self.group).filter_map(|(_, org)| msp_of(org));
        msps.map(|msp| (msp.name.clone(), MspFolder::of_channel(&msp)))
            .collect()
    }

    /// The policies through which others could act for an MSP, or change it.
    pub fn foreign_policies(&self, msp_id: &str) -> Vec<String> {
        let mut found = Vec::new();
        for (path, org) in
            orgs(&self.group).filter(|(_, org)| msp_of(org).is_some_and(|msp| msp.name == msp_id))
        {
            let path: Vec<_> = path.iter().map(String::as_str).collect();
            let of_values = org.values.values().map(|value| &value.mod_policy);
            let guards = of_values
                .chain(org.policies.values().map(|policy| &policy.mod_policy))
                .chain([&org.mod_policy]);
            let is_open = |name: &&String| {
                required(&self.group, &path, name).holds(&|principal| principal.msp_id != msp_id)
            };
            found.extend(org.policies.keys().chain(guards).filter(is_open).cloned());
        }
        found.sort();
        found.dedup();
        found
    }
}

/// All orgs with their paths.
fn orgs(root: &ConfigGroup) -> impl Iterator<Item = (Vec<String>, &ConfigGroup)> {
    sections(root).into_iter().flat_map(|section| {
        let orgs = root
            .at(&section)
            .into_iter()
            .flat_map(|group| &group.groups);
        orgs.map(move |(name, org)| ([&section[..], std::slice::from_ref(name)].concat(), org))
    })
}

/// Compares an imported block with the configuration in the files, in all that decides who may do
/// what. A running channel can have changed since its first block, so only the first run does this,
/// and `import --trust` skips it.
pub(super) fn check(
    stored: &Stored,
    channel: &Channel,
    network: &Network,
    mut files: ConfigGroup,
) -> Option<Problem> {
    if !stored.is_unchecked {
        return None;
    }
    use_names_of_channel(&stored.group, &mut files);
    let mut found = changes::between(&files, &stored.group);
    found.retain(|change| matches!(change.kind, ChangeKind::ModPolicy { .. }));
    normalize(&stored.group, &mut files, &[]);
    use_addresses_of_block(&stored.group, &mut files);
    // The files of a later member describe the channel as it is now.
    let is_own = |org: &ConfigGroup| {
        msp_of(org).is_some_and(|msp| network.orgs.iter().any(|own| own.msp_id == msp.name))
    };
    let is_founder = orgs(&stored.group).any(|(_, org)| is_own(org));
    found.extend(
        changes::between(&files, &stored.group)
            .into_iter()
            .filter(|change| gives_rights(change, &files) || is_founder && shifts_control(change)),
    );
    found.first()?;

    let lines: String = found
        .iter()
        .map(|change| format!("\n{}", change.to_string().replace('\n', " ")))
        .collect();
    let message = format!(
        "the imported genesis block of `{}` gives other rights than your configtx.yaml",
        channel.name
    );
    let help = format!(
        "ask the company that created the channel; if you accept these differences from your \
         files, import its file again with `--trust {}`:{lines}",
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

/// Whether a change leaves out a member, or concerns who orders.
fn shifts_control(change: &Change) -> bool {
    match &change.element {
        _ if change.kind == ChangeKind::Reencoded => false,
        Element::Group => true,
        Element::Value { key, part } if key == "ConsensusType" => part
            .as_deref()
            .is_none_or(|part| part == "type" || part.starts_with("consenter ")),
        Element::Value { key, .. } => key == "Orderers",
        Element::Policy(_) => false,
    }
}

/// A consenter's key gives rights, but its address does not, and configtxgen writes other addresses
/// than fabkube.
fn use_addresses_of_block(block: &ConfigGroup, files: &mut ConfigGroup) {
    let (known, mut list) = (consenters(block), consenters(files));
    for consenter in &mut list {
        if let Some(same) = known
            .iter()
            .find(|other| other.server_tls_cert == consenter.server_tls_cert)
        {
            (consenter.host, consenter.port) = (same.host.clone(), same.port);
        }
    }
    if !list.is_empty() {
        replace_consenters(files, list);
    }
}
