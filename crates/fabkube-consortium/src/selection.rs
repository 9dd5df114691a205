//! Chooses the blocks and organizations of an export, which must not reveal other channels.

use crate::ExportOptions;
use fabkube_channel::ChannelBlock;
use fabkube_diagnostics::{Code, Place, Problem, Problems, advice, command};
use fabkube_network::{Channel, Network, Org};

/// The genesis blocks of the named channels. A project with blocks has to name them, or none. Before
/// its first block, a project with several channels has to choose at least its organizations.
pub(crate) fn select_blocks<'b>(
    network: &Network,
    blocks: &'b [ChannelBlock],
    options: ExportOptions<'_>,
    problems: &mut Problems,
) -> Vec<&'b ChannelBlock> {
    let known_names: Vec<_> = blocks.iter().map(|block| block.channel.as_str()).collect();
    let Some(names) = options.channels else {
        if !blocks.is_empty() {
            let message = "choose the channels whose genesis blocks the other company gets";
            let help = format!(
                "add `--channel NAME` for each of `{}` that you share with it; if you join its \
                 channel, add `--no-channels`",
                known_names.join("`, `")
            );
            problems.push(Problem::new(Code::ExportNotChosen, message).help(help));
        } else if options.orgs.is_empty() && has_several_channels(network) {
            let message = "your files have several channels, so choose the organizations that the \
                           other company gets";
            let help = org_option_help(network);
            problems.push(Problem::new(Code::ExportNotChosen, message).help(help));
        }
        return Vec::new();
    };

    for name in names {
        if known_names.contains(&name.as_str()) {
            continue;
        }
        let message = format!("no genesis block was found for channel `{name}`");
        let place = Place::cli_option(&format!("--channel {name}"));
        let help = if known_names.is_empty() {
            advice!(
                "run {} to generate the genesis blocks of channels without external organizations",
                command::fabkube("render")
            )
        } else {
            advice!("use one of `{}`", known_names.join("`, `"))
        };
        problems.report_at(Code::ChannelNotSelected, &place, message, help);
    }
    blocks
        .iter()
        .filter(|block| names.contains(&block.channel))
        .collect()
}

/// The orgs to export, in the order of the files. Named orgs replace the default ones, unless they
/// only add to the selected channels.
pub(crate) fn select_orgs<'n>(
    network: &'n Network,
    blocks: &[ChannelBlock],
    options: ExportOptions<'_>,
    problems: &mut Problems,
) -> Vec<&'n Org> {
    let named_ids: Vec<_> = options
        .orgs
        .iter()
        .filter_map(|name| Some(network.select_org(name, problems).ok()?.id))
        .collect();
    let is_named = |org: &Org| named_ids.contains(&org.id);
    let all_orgs = network.orgs.iter();

    match options.channels {
        Some(names @ [_, ..]) => {
            let is_selected = |channel: &Channel| names.contains(&channel.name);
            let is_narrowed = all_orgs
                .clone()
                .any(|org| is_named(org) && channels_of(network, org).any(is_selected));
            all_orgs
                .filter(|org| {
                    is_named(org) || !(is_narrowed || is_only_elsewhere(network, org, is_selected))
                })
                .collect()
        }
        _ if !options.orgs.is_empty() => all_orgs.filter(|org| is_named(org)).collect(),
        Some([]) => joining_orgs(network, blocks, problems),
        None => all_orgs.collect(),
    }
}

/// The orgs with which a company joins a channel that its export does not name: those that are not
/// only in its private channels or in those with third companies, or else its only org with peers.
fn joining_orgs<'n>(
    network: &'n Network,
    blocks: &[ChannelBlock],
    problems: &mut Problems,
) -> Vec<&'n Org> {
    let is_shared = |channel: &&Channel| {
        channel.belongs_to_other_party() || !channel.external_msp_ids().is_empty()
    };
    let has_one_shared_channel = network.channels.iter().filter(is_shared).count() == 1;
    let may_be_joined = |channel: &Channel| {
        let has_block = blocks.iter().any(|block| block.channel == channel.name);
        is_shared(&channel) && (has_one_shared_channel || !has_block)
    };
    let mut orgs: Vec<_> = network.orgs.iter().collect();
    orgs.retain(|org| !is_only_elsewhere(network, org, may_be_joined));
    if !orgs.is_empty() {
        return orgs;
    }

    orgs.extend(network.orgs.iter().filter(|org| org.has_peers()));
    if orgs.len() != 1 {
        let message = "all your organizations are in other channels, so choose those that join";
        problems.push(Problem::new(Code::ExportNotChosen, message).help(org_option_help(network)));
    }
    orgs
}

fn org_option_help(network: &Network) -> String {
    let names: Vec<_> = network.orgs.iter().map(|org| &*org.short_name).collect();
    format!(
        "add `--org NAME` for each of `{}` that the other company needs",
        names.join("`, `")
    )
}

fn has_several_channels(network: &Network) -> bool {
    network.channels.len() - usize::from(network.system_channel().is_some()) > 1
}

/// Whether an org is in channels, but in none that the reader of the export needs.
fn is_only_elsewhere(network: &Network, org: &Org, is_needed: impl Fn(&Channel) -> bool) -> bool {
    let mut channels = channels_of(network, org).peekable();
    channels.peek().is_some() && !channels.any(is_needed)
}

fn channels_of<'n>(network: &'n Network, org: &Org) -> impl Iterator<Item = &'n Channel> {
    let id = org.id;
    network.channels.iter().filter(move |channel| {
        channel.members.contains(&id)
            || channel
                .config
                .orgs()
                .any(|(_, member)| member.local_org_id() == Some(id))
    })
}
