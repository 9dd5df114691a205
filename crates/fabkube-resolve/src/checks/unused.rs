//! Reports nodes and keys of network.yaml that have no effect. The network works, so none of them
//! is an error.

use crate::context::Context;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice};
use fabkube_network::{Channel, CreatedBy, Network, Node, Role};
use fabkube_project::non_empty_text;

/// Reports a network without channels, nodes that are in no channel, and keys without effect.
pub(super) fn check(cx: &Context<'_>, network: &Network) {
    if network.channels.is_empty() {
        report_no_channel(cx);
    } else {
        check_orderers(cx, network);
        check_peers(cx, network);
    }
    check_network_file(cx);
}

fn report_no_channel(cx: &Context<'_>) {
    let (cause, help) = if cx.inputs.configtx.is_some() {
        (
            "no profile in configtx.yaml has both an `Orderer` and an `Application` section",
            "for a channel of another company, import its genesis block, and list it in \
             network.yaml (`fabkube explain parties`); for one of your own, add the organization \
             and its keys to the files of that network (`fabkube explain changes`); for a new \
             channel, add a profile with both sections",
        )
    } else if [Code::UnreadFile, Code::MisnamedFile]
        .into_iter()
        .any(|code| cx.problems.borrow().has_code(code))
    {
        // The problem of the unread file already names the likely cause.
        return;
    } else {
        (
            "configtx.yaml was not found",
            "run `fabkube init` in the project folder to write one; if you have one, put it there, \
             or write its path: `--configtx FILE`",
        )
    };
    let message = format!("{cause}, so the nodes will join no channel");
    cx.report(Problem::new(Code::NoChannel, message).help(help));
}

fn check_orderers(cx: &Context<'_>, network: &Network) {
    let channels = &network.channels;
    let system_channel = network.system_channel();
    // The help names a profile to add consenters to. A channel that is created by a transaction
    // takes its consenters from the system channel, so its profile does not qualify.
    let channel_created_by_block = channels
        .iter()
        .find(|channel| channel.created_by == CreatedBy::Block);
    let Some(suggested_channel) = system_channel.or(channel_created_by_block) else {
        return;
    };

    for node in network.nodes().filter(|node| node.role == Role::Orderer) {
        let is_listed_in = |channel: &Channel| {
            channel
                .config
                .addresses()
                .any(|address| address.node == Some(node.id))
        };
        let is_used = match system_channel {
            Some(system_channel) => orders_channel(node, system_channel),
            // An orderer that is only an endpoint counts as used: `check_endpoints` reports it.
            None => channels
                .iter()
                .any(|channel| orders_channel(node, channel) || is_listed_in(channel)),
        };
        if !is_used {
            let message = "orderers that do not vote, because they are not consenters";
            let help = advice!(
                "add them to the consenters of the profile `{}` in configtx.yaml (`fabkube explain \
                 orderers`), or remove them from {}",
                suggested_channel.profile,
                file_with_nodes()
            );
            let problem = Problem::new(Code::IdleNodes, message).at(&node.place);
            let idle_orderer = format!("`{}`", node.common_name);
            cx.report_grouped(problem.help(help), &idle_orderer);
        }
    }
}

/// The file from which advice removes nodes, because other environments may need those of the shared
/// one.
fn file_with_nodes() -> Advice {
    Advice::by_environment(
        "crypto-config.yaml".into(),
        "this environment's own crypto-config.yaml (`fabkube explain environments`)".into(),
    )
}

/// Whether an orderer orders a channel. Solo and Kafka have no list of consenters, so every orderer
/// does.
fn orders_channel(node: &Node, channel: &Channel) -> bool {
    let consenters = channel.config.consenters();
    consenters.is_empty()
        || consenters
            .iter()
            .any(|consenter| consenter.local_node_id() == Some(node.id))
}

fn check_peers(cx: &Context<'_>, network: &Network) {
    for org in network.orgs.iter().filter(|org| org.has_peers()) {
        let joins_channel = network
            .channels
            .iter()
            .any(|channel| channel.members.contains(&org.id));
        if joins_channel {
            continue;
        }

        // Drop any `PeersDoNotJoin` note about this org, so that the mistake is reported once.
        let quoted_name = format!("`{}`", org.short_name);
        cx.problems.borrow_mut().retain(|problem| {
            let is_redundant =
                problem.code == Code::PeersDoNotJoin && problem.message.contains(&quoted_name);
            !is_redundant
        });
        let message = "organizations whose peers join no channel";
        let help = advice!(
            "add them to `Application.Organizations` of a channel's profile in configtx.yaml, and \
             to its `orgs` if network.yaml lists them (`fabkube explain changes`); or remove them \
             from {}",
            file_with_nodes()
        );
        let problem = Problem::new(Code::IdleNodes, message).at(&org.place);
        cx.report_grouped(problem.help(help), &quoted_name);
    }
}

fn check_network_file(cx: &Context<'_>) {
    let Some(file) = &cx.inputs.network else {
        return;
    };
    let section = &file.content.network;
    if let Some(channel_id) = non_empty_text(&section.system_channel_id)
        && !cx.selected_channels.has_system_channel
    {
        let message = "`systemChannelID` has no effect: the network has no system channel";
        let help = "remove it, or name the profile of the system channel in `genesisProfile`";
        cx.report_at(Code::IgnoredKey, &channel_id.place, message, help);
    }
}
