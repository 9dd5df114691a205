//! Checks that nodes can work with a stored block. It may differ from the files: updates lead from
//! one to the other, and pinned blocks are never changed.

use super::genesis::StoredGenesis;
use super::kept::KeptBlock;
use super::ownership::SAME_MSP_ID_HELP;
use crate::config::addresses::orderer_addresses;
use crate::config::orgs::{OrgRoots, stored_msp};
use crate::encode::input::EncodingInput;
use fabkube_diagnostics::{
    Code, Place, Problems, Severity, ValuesFile, advice, help_with_new_network_hint,
};
use fabkube_network::addresses::is_loopback;
use fabkube_network::{Channel, MspSource, Network};
use fabric_proto::configtx::ConfigGroup;
use std::collections::BTreeSet;
use std::path::Path;

/// Reports errors if nodes cannot work with a stored genesis block: it has other CAs than the
/// store, or names orderers that do not resolve.
pub(super) fn check(
    genesis: &StoredGenesis,
    channel: &Channel,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) {
    let errors_before = problems.count(Severity::Error);
    check_root_cas(&genesis.group, &genesis.path, channel, encoding, problems);
    let roots_match = problems.count(Severity::Error) == errors_before;

    // A partner's orderers may share our nodes' host names, so its channels are skipped.
    if roots_match && !channel.belongs_to_other_party() {
        check_hosts(genesis, channel, encoding.network, problems);
    }
}

/// Reports errors if a kept block has other CAs than the store. A network may run with that block,
/// and the manifests would overwrite its keys.
pub fn check_kept_block(block: &KeptBlock, encoding: EncodingInput<'_>, problems: &mut Problems) {
    if let Some(channel) = encoding.network.channel(&block.content.channel) {
        check_root_cas(
            &block.content.group,
            &block.path,
            channel,
            encoding,
            problems,
        );
    }
}

/// Reports orderer hosts in a block that do not resolve in the cluster. Nodes start with the
/// addresses in the genesis block, even if config updates have changed them.
fn check_hosts(
    genesis: &StoredGenesis,
    channel: &Channel,
    network: &Network,
    problems: &mut Problems,
) {
    let addresses = orderer_addresses(&genesis.group);
    let unresolvable_hosts: BTreeSet<&str> = addresses
        .iter()
        .map(|address| address.host.as_str())
        .filter(|host| network.is_unresolvable_node_host(host))
        .collect();
    if unresolvable_hosts.is_empty() {
        return;
    }

    let hosts: Vec<&str> = unresolvable_hosts.iter().copied().collect();
    let message = format!(
        "the genesis block of channel `{}` names hosts that do not resolve in the cluster: `{}`",
        channel.name,
        hosts.join("`, `")
    );

    let are_domain_names = unresolvable_hosts
        .iter()
        .all(|host| host.contains('.') && !is_loopback(host));
    let are_node_hosts = unresolvable_hosts
        .iter()
        .all(|host| network.is_node_host_in_configtx(host) && !is_loopback(host));
    let remedy = if are_domain_names {
        advice!(
            "make these hosts resolve: set `addressing: domain` in {}",
            ValuesFile
        )
    } else if are_node_hosts {
        advice!(
            "make these hosts resolve: set `defaults.hostAliases` in {}",
            ValuesFile
        )
    } else {
        advice!("restore the settings with which these hosts resolved")
    };
    let help = help_with_new_network_hint(remedy);
    let place = Place::file(&genesis.path);
    problems.report_at(Code::UnresolvableBlockHosts, &place, message, help);
}

/// Reports orgs that have other CAs in a block than in the store. A channel recognizes the nodes
/// and users of an org by the root certificates in its block.
fn check_root_cas(
    block_config: &ConfigGroup,
    block_path: &Path,
    channel: &Channel,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) {
    for (section_path, org) in channel.config.orgs() {
        let MspSource::Org(org_id) = org.msp else {
            continue;
        };
        let Some(block_msp) = stored_msp(block_config, &section_path, org) else {
            continue;
        };

        let org_material = encoding.public_material.org(org_id);
        let mismatched_kinds = OrgRoots::from_msp(block_msp)
            .mismatched_ca_kinds(&org_material.msp, &org_material.retired_ca_fingerprints());
        for ca_kind in mismatched_kinds {
            let message = format!(
                "the genesis block of channel `{}` has another {ca_kind} for `{}` than `{}`",
                channel.name,
                org.name,
                encoding.network.org(org_id).dir().join("msp").display()
            );
            let is_ordered_by_partner = channel.followed.is_some();
            let help = if is_ordered_by_partner {
                format!(
                    "{SAME_MSP_ID_HELP}; otherwise, restore the keys with which you became a member"
                )
                .into()
            } else {
                help_with_new_network_hint(
                    "undo any change of the org's `Domain` or `ID`, and add a new org instead (`fabkube \
                 explain changes`); or restore the keys of this channel, or its original block",
                )
            };
            let places = [&Place::file(block_path), &org.place];
            problems.report_at_both(Code::BlockWithOtherCas, places, message, help);
        }
    }
}
