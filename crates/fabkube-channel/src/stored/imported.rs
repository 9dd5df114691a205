//! Finds what a genesis block from another company lets others do, beyond what the files say.

use super::genesis::{BlockContent, StoredGenesis, sha256};
use crate::config::consensus::{consenters, replace_consenters};
use crate::config::orgs::{all_orgs, msp_of, to_msp_value};
use crate::inspect::summary::ConsensusFact;
use crate::update::changes::{self, ChangeKind, ChangedElement, ConfigChange};
use crate::update::control::{ForeignRight, OwnOrg, find_foreign_rights};
use crate::update::desired::adopt_org_names;
use crate::update::normalize::drop_cosmetic_changes;
use fabkube_crypto::MspFolder;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::{Channel, Network};
use fabric_proto::configtx::ConfigGroup;

impl BlockContent {
    /// The MSP ID and the certificates of each org in the block.
    pub fn msps(&self) -> Vec<(String, MspFolder)> {
        all_orgs(&self.group)
            .filter_map(msp_of)
            .map(|msp| (msp.name.clone(), MspFolder::from_channel_msp(&msp)))
            .collect()
    }

    /// The rights over our organizations in this block that our files do not grant. An older
    /// definition of our own counts only if it has come back since `last_block`.
    pub fn foreign_rights(
        &self,
        own_orgs: &[OwnOrg],
        last_block: Option<&Self>,
    ) -> Vec<ForeignRight> {
        let earlier_config = last_block
            .filter(|block| block.number <= self.number)
            .map(|block| &block.group);
        find_foreign_rights(&self.group, earlier_config, own_orgs)
    }
}

/// The problem of an imported genesis block that gives other rights than `desired_config`, the
/// configuration from configtx.yaml. A running channel can have changed since its genesis block, so
/// only the first run compares them, and `import --trust` skips that.
pub(super) fn unexpected_rights_problem(
    genesis: &StoredGenesis,
    channel: &Channel,
    network: &Network,
    desired_config: ConfigGroup,
) -> Option<Problem> {
    if !genesis.is_unchecked_import {
        return None;
    }

    let differences = differences_in_rights(&genesis.group, desired_config, network);
    if differences.is_empty() {
        return None;
    }

    let lines: Vec<_> = differences
        .iter()
        .map(|change| change.to_string().replace('\n', " "))
        .collect();
    let message = format!(
        "the imported genesis block of `{}` gives other rights than your configtx.yaml",
        channel.name
    );
    let help = format!(
        "ask the company that created the channel; if you accept these differences from your \
         files, import its file again with `--trust {}`:\n{}",
        sha256(&genesis.bytes),
        lines.join("\n")
    );
    Some(
        Problem::new(Code::NewTrust, message)
            .at_places([Place::file(&genesis.path), channel.place.clone()])
            .help(help),
    )
}

fn differences_in_rights(
    block_config: &ConfigGroup,
    mut desired_config: ConfigGroup,
    network: &Network,
) -> Vec<ConfigChange> {
    adopt_org_names(block_config, &mut desired_config);
    // `drop_cosmetic_changes` hides differences in `mod_policy`, so they are collected first.
    let mut differences = changes::changes_between(&desired_config, block_config);
    differences.retain(|change| matches!(change.kind, ChangeKind::ModPolicy { .. }));

    let no_renewed_msps = &[];
    drop_cosmetic_changes(block_config, &mut desired_config, no_renewed_msps);
    adopt_consenter_addresses(block_config, &mut desired_config);
    adopt_revocations(block_config, &mut desired_config);

    // Only a founder's files describe the genesis block. Those of a later member describe the
    // channel as it is now.
    let is_founder = all_orgs(block_config)
        .filter_map(msp_of)
        .any(|msp| network.orgs.iter().any(|org| org.msp_id == msp.name));
    for change in changes::changes_between(&desired_config, block_config) {
        if gives_rights(&change, &desired_config)
            || (is_founder && changes_members_or_consensus(&change))
        {
            differences.push(change);
        }
    }
    differences
}

/// Copies the revocation list of each MSP from the block to `desired_group`, so that the
/// comparison ignores them. A revocation cannot grant rights.
fn adopt_revocations(block_group: &ConfigGroup, desired_group: &mut ConfigGroup) {
    if let Some(block_msp) = msp_of(block_group)
        && let Some(mut desired_msp) = msp_of(desired_group)
        && desired_msp.revocation_list != block_msp.revocation_list
    {
        desired_msp.revocation_list = block_msp.revocation_list;
        desired_group.replace_value("MSP", &to_msp_value(&desired_msp));
    }

    for (name, desired_subgroup) in &mut desired_group.groups {
        if let Some(block_subgroup) = block_group.groups.get(name) {
            adopt_revocations(block_subgroup, desired_subgroup);
        }
    }
}

fn gives_rights(change: &ConfigChange, desired_config: &ConfigGroup) -> bool {
    let is_only_reencoded = change.kind == ChangeKind::Reencoded;
    let is_in_added_group = desired_config.group_at(&change.group_path).is_none();
    match &change.element {
        ChangedElement::Group => matches!(change.kind, ChangeKind::Added(_)),
        // An added group is reported as a whole.
        _ if is_only_reencoded || is_in_added_group => false,
        ChangedElement::Policy(_) => true,
        ChangedElement::Value { key, .. } if key == "MSP" => {
            !matches!(change.kind, ChangeKind::Removed(_))
        }
        ChangedElement::Value { key, .. } => key == "ACLs",
    }
}

/// Whether a change leaves out a member, or concerns who orders.
fn changes_members_or_consensus(change: &ConfigChange) -> bool {
    if change.kind == ChangeKind::Reencoded {
        return false;
    }
    match &change.element {
        ChangedElement::Group => true,
        ChangedElement::Value {
            key,
            part: fact_name,
        } if key == "ConsensusType" => {
            let is_whole_value = fact_name.is_none();
            let fact = fact_name.as_deref().and_then(ConsensusFact::from_name);
            is_whole_value || matches!(fact, Some(ConsensusFact::Type | ConsensusFact::Consenter))
        }
        ChangedElement::Value { key, .. } => key == "Orderers",
        ChangedElement::Policy(_) => false,
    }
}

/// Gives the consenters in `desired_config` the addresses that they have in the block. A
/// consenter's key gives rights, but its address does not, and configtxgen writes other addresses
/// than fabkube.
fn adopt_consenter_addresses(block_config: &ConfigGroup, desired_config: &mut ConfigGroup) {
    let block_consenters = consenters(block_config);
    let mut desired_consenters = consenters(desired_config);
    for consenter in &mut desired_consenters {
        if let Some(block_consenter) = block_consenters
            .iter()
            .find(|candidate| candidate.server_tls_cert == consenter.server_tls_cert)
        {
            consenter.host.clone_from(&block_consenter.host);
            consenter.port = block_consenter.port;
        }
    }

    let is_solo_or_kafka = desired_consenters.is_empty();
    if !is_solo_or_kafka {
        replace_consenters(desired_config, desired_consenters);
    }
}
