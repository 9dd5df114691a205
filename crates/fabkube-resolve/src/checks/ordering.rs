//! Checks that the orderers of a deployment start and serve their channels.

use crate::context::Context;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, advice};
use fabkube_network::fabric::versions;
use fabkube_network::{Channel, Consensus, CreatedBy, Node, Org};

/// Reports orderers that would not start, or would not serve their channels. The channels must have
/// no other errors.
pub(super) fn check(cx: &Context<'_>, orgs: &[Org], channels: &[Channel]) {
    let orderer_orgs: Vec<&Org> = orgs.iter().filter(|org| org.has_orderers()).collect();
    let Some(first_org) = orderer_orgs.first() else {
        return;
    };

    check_system_channel(cx, first_org, channels);
    for channel in channels {
        if channel.created_by == CreatedBy::SystemBlock {
            check_consortiums(cx, channel, channels);
        }

        let is_joined_by_block = channel.created_by == CreatedBy::Block;
        match channel.config.consensus() {
            Some(Consensus::Raft { .. } | Consensus::Bft { .. }) => {
                check_endpoints(cx, channel, channels);
            }
            Some(Consensus::Kafka { .. }) if is_joined_by_block => {
                report_needs_system_channel(cx, channel, "kafka");
            }
            Some(Consensus::Solo) if is_joined_by_block => {
                report_needs_system_channel(cx, channel, "solo");
            }
            Some(Consensus::Solo) => check_solo(cx, &orderer_orgs, channel),
            Some(Consensus::Kafka { .. }) | None => {}
        }
    }
}

/// Orderers can only join channels with consenters (fabric
/// `orderer/common/multichannel/registrar.go`, `JoinChannel`).
fn report_needs_system_channel(cx: &Context<'_>, channel: &Channel, orderer_type: &str) {
    let message = format!(
        "the channel `{}` cannot be created without a system channel, because it has \
         `OrdererType: {orderer_type}`",
        channel.name
    );
    let help = "use `OrdererType: etcdraft`; or write `network: {genesisProfile: NAME}` \
                in network.yaml, with the name of a profile that has `Consortiums`, as \
                `fabkube init DIR --consensus kafka` does";
    cx.report_at(Code::NeedsSystemChannel, &channel.place, message, help);
}

/// Warns of addresses that lead clients to an orderer which does not order the channel.
fn check_endpoints(cx: &Context<'_>, channel: &Channel, all_channels: &[Channel]) {
    let config = &channel.config;
    let channel_addresses = config.orderer.iter().flat_map(|orderer| &orderer.addresses);
    let org_endpoints = config
        .orderer_orgs()
        .iter()
        .flat_map(|org| &org.orderer_endpoints);

    for address in channel_addresses.chain(org_endpoints) {
        let Some(node) = address.node.filter(|node| !config.is_consenter(*node)) else {
            continue;
        };

        let message = format!(
            "transactions of `{}` fail at the orderer `{}`, because it is not a consenter",
            channel.name, address.written
        );
        // Profiles usually share these lists, also with those that only other environments select.
        let profile_edit = format!(
            "edit only the profile `{}`: under its `Orderer`, give the organization its own \
             `OrdererEndpoints` with this channel's consenters, and likewise any `Addresses` \
             (`fabkube explain orderers`)",
            channel.profile
        );
        let help = if all_channels
            .iter()
            .any(|other| other.config.is_consenter(node))
        {
            advice!("other channels need this address, so {profile_edit}")
        } else {
            let shared_edit = "in configtx.yaml, remove it from `OrdererEndpoints` and \
                               `Addresses`, or add it to the consenters";
            Advice::by_environment(
                shared_edit.into(),
                advice!(
                    "if another environment needs this address, {profile_edit}\n\
                     otherwise, {shared_edit}"
                ),
            )
        };
        cx.report_at(Code::AddressNotAConsenter, &channel.place, message, help);
    }
}

fn check_consortiums(cx: &Context<'_>, system_channel: &Channel, channels: &[Channel]) {
    let consortiums = system_channel.config.consortiums();
    let has_consortium = |name: &str| consortiums.iter().any(|consortium| consortium.name == name);
    let created_by_transaction = channels
        .iter()
        .filter(|channel| channel.created_by == CreatedBy::Transaction);
    for channel in created_by_transaction {
        if let Some(name) = &channel.config.consortium
            && !has_consortium(name)
        {
            let message = format!(
                "orderers cannot create `{}`, because the system channel has no consortium `{name}`",
                channel.name
            );
            let help = format!(
                "add it to `Consortiums` of the profile `{}`, or name one of those as the channel's \
                 `Consortium`",
                system_channel.profile
            );
            cx.report_at(Code::UnknownConsortium, &channel.place, message, help);
        }

        // A running channel can admit others, so this only concerns one that may never have run.
        let may_be_new =
            cx.lock.has_drafts() || !cx.lock.channels_without_blocks.contains(&channel.name);
        let consortium = consortiums
            .iter()
            .find(|consortium| Some(&consortium.name) == channel.config.consortium.as_ref());
        if let Some(consortium) = consortium
            && may_be_new
            && let Some(outsider) = channel
                .config
                .application_orgs()
                .iter()
                .find(|member| consortium.orgs.iter().all(|org| org.name != member.name))
        {
            let message = format!(
                "orderers cannot create `{}`, because `{}` is not in the consortium `{}`",
                channel.name, outsider.name, consortium.name
            );
            let help = format!(
                "add it to that consortium in the profile `{}`",
                system_channel.profile
            );
            cx.report_at(Code::UnknownConsortium, &channel.place, message, help);
        }
    }
}

/// Reports several system channels, or none before Fabric 2.3: orderers start in neither case.
fn check_system_channel(cx: &Context<'_>, orderer_org: &Org, channels: &[Channel]) {
    let system_channels: Vec<&Channel> = channels
        .iter()
        .filter(|channel| channel.created_by == CreatedBy::SystemBlock)
        .collect();
    let version = cx.version;
    let default_version = versions::DEFAULT_VERSION;

    match system_channels.as_slice() {
        [] if !version.features().has_channel_participation => {
            let message = format!(
                "orderers of Fabric {version} need a system channel to start, but the files \
                 define none"
            );
            let help = format!(
                "write `network: {{genesisProfile: NAME}}` in network.yaml, with the name of a \
                 profile that has `Consortiums`; or use Fabric {default_version}, which needs no \
                 system channel: `fabric: {{version: {default_version}}}`"
            );
            cx.report_at(Code::NotOneSystemChannel, &orderer_org.place, message, help);
        }
        [first, second, ..] => {
            let message = format!(
                "orderers can only start with one system channel, but there are `{}` and `{}`",
                first.name, second.name
            );
            let help = "remove one of them: a channel is a system channel if its profile has \
                        `Consortiums`";
            let places = [&second.place, &first.place];
            cx.report_at_both(Code::NotOneSystemChannel, places, message, help);
        }
        _ => {}
    }
}

fn check_solo(cx: &Context<'_>, orderer_orgs: &[&Org], channel: &Channel) {
    let orderers: Vec<&Node> = orderer_orgs.iter().flat_map(|org| org.orderers()).collect();
    let [_, second_orderer, ..] = orderers.as_slice() else {
        return;
    };

    let message = format!(
        "`OrdererType: solo` works with one orderer only, but there are {}",
        orderers.len()
    );
    let help = "keep one orderer in crypto-config.yaml; to use all of them, write `OrdererType: \
                etcdraft` and list them in `EtcdRaft.Consenters`";
    let places = [&second_orderer.place, &channel.place];
    cx.report_at_both(Code::SeveralSoloOrderers, places, message, help);
}
