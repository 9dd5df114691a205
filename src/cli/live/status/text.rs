//! The status for people: problems first, then a table each of nodes, channels and chaincodes.

use crate::cli::report::Reporter;
use crate::cli::table::Table;
use crate::cli::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use fabkube_live::reconcile::observed::Definition;
use fabkube_live::reconcile::status::{
    Finding, FindingSeverity, Health, LedgerStatus, NodeStatus, QuorumStatus, Status,
};
use fabkube_model::words::{count, first_few};
use std::collections::BTreeMap;

/// The number of nodes above which those in the same state share a row.
const MOST_NODES: usize = 16;

/// The number of channels above which a node's row names only those in which it is behind.
const MOST_CHANNELS: usize = 4;

/// The output of `fabkube status`: the health, the problems, and the tables of nodes, channels and
/// chaincodes. `context` is the kubeconfig context, for the first line.
pub(super) fn text(status: &Status, context: &str, reporter: &Reporter) -> Text {
    let health = match status.health {
        Health::Healthy => paint(AnsiColor::Green, "healthy"),
        Health::Unhealthy => paint(AnsiColor::Red, "not healthy"),
        Health::Unknown => paint(AnsiColor::Yellow, "only partly visible"),
    };
    let namespaces = first_few(3, status.namespaces.iter());
    let mut text = Text::from(format!("network `{}` is ", status.network));
    text.push(health)
        .push(format!(" (context {context}, namespace {namespaces})\n"));

    for finding in &status.problems {
        text.push("\n").push(problem(finding, reporter));
    }
    let mut text = text.wrapped(terminal::width());
    let tables = [nodes(status), channels(status), chaincodes(status)];
    for table in tables.iter().filter(|table| !table.is_empty()) {
        text.push("\n").push(table.text());
    }
    text
}

/// A finding in one line: who has the problem, and what it is.
pub(crate) fn headline(finding: &Finding) -> String {
    one_line(&format!(
        "{}: {}",
        first_few(4, finding.subjects.iter()),
        finding.message
    ))
}

/// A finding as colored text: its severity, its headline, its details and its remedy.
pub(crate) fn problem(finding: &Finding, reporter: &Reporter) -> Text {
    let mut text = match finding.severity {
        FindingSeverity::Error => paint(AnsiColor::Red, "error"),
        FindingSeverity::Unknown => paint(AnsiColor::Yellow, "unknown"),
        FindingSeverity::Warning => paint(AnsiColor::Yellow, "warning"),
    };
    let mut details = String::new();
    for line in &finding.details {
        details += &format!("  | {:.800}\n", one_line(line));
    }
    let headline = headline(finding);
    let help = one_line(&reporter.write(&finding.help));
    text.push(format!(": {headline}\n{details}  help: {help}\n"));
    text
}

fn nodes(status: &Status) -> Table {
    let mut ledgers: BTreeMap<&str, Vec<(&str, &LedgerStatus)>> = BTreeMap::new();
    for channel in &status.channels {
        for ledger in &channel.nodes {
            ledgers
                .entry(&ledger.name)
                .or_default()
                .push((&channel.name, ledger));
        }
    }

    let is_large = status.nodes.len() > MOST_NODES;
    let mut rows: Vec<(Vec<&NodeStatus>, [String; 5])> = Vec::new();
    for node in &status.nodes {
        let ledgers = ledgers.remove(&*node.name).unwrap_or_default();
        let cells = [
            cell(node.ready.map(|ready| if ready { "yes" } else { "no" })),
            cell(node.version.as_ref()),
            node.restarts.to_string(),
            cell(node.outdated.then_some("yes")),
            if is_large || ledgers.len() > MOST_CHANNELS {
                lags(&ledgers)
            } else {
                heights(&ledgers)
            },
        ];
        match rows
            .iter_mut()
            .find(|(nodes, known)| is_large && nodes[0].role == node.role && *known == cells)
        {
            Some((nodes, _)) => nodes.push(node),
            None => rows.push((vec![node], cells)),
        }
    }

    let mut table = Table::new(&["NODE", "READY", "VERSION", "RESTARTS", "OUTDATED", "HEIGHT"]);
    for (nodes, cells) in rows {
        let names = first_few(2, nodes.iter().map(|node| &node.name));
        table.row(&[&[names], &cells[..]].concat());
    }
    table
}

fn heights(ledgers: &[(&str, &LedgerStatus)]) -> String {
    let heights = ledgers.iter().map(|(channel, ledger)| match ledger.lag {
        Some(lag @ 1..) => format!("{channel} {} ({lag} behind)", cell(ledger.height)),
        _ => format!("{channel} {}", cell(ledger.height)),
    });
    first_few(MOST_CHANNELS, heights)
}

fn lags(ledgers: &[(&str, &LedgerStatus)]) -> String {
    let mut behind = ledgers.to_vec();
    behind.retain(|(_, ledger)| ledger.lag != Some(0));
    if behind.is_empty() {
        format!("up to date in {}", count(ledgers.len(), "channel"))
    } else {
        heights(&behind)
    }
}

fn quorum(quorum: QuorumStatus) -> String {
    let up = format!("{} of {} up", quorum.up, quorum.consenters);
    match quorum.unknown {
        all if all == quorum.consenters => format!("{all} not visible, {} needed", quorum.needed),
        0 => format!("{up}, {} needed", quorum.needed),
        unknown => format!("{up}, {unknown} not visible, {} needed", quorum.needed),
    }
}

fn channels(status: &Status) -> Table {
    let mut table = Table::new(&["CHANNEL", "HEIGHT", "CONSENSUS", "LEADER", "QUORUM"]);
    for channel in &status.channels {
        table.row(&[
            channel.name.clone(),
            cell(channel.height),
            cell(channel.consensus.as_ref()),
            cell(channel.leader.as_ref()),
            cell(channel.quorum.map(quorum)),
        ]);
    }
    table
}

/// How many entries are true, such as `1 of 2`. `None` if there are no entries.
fn share(all: &BTreeMap<String, bool>) -> Option<String> {
    let yes = all.values().filter(|is_yes| **is_yes).count();
    (!all.is_empty()).then(|| format!("{yes} of {}", all.len()))
}

fn chaincodes(status: &Status) -> Table {
    let mut table = Table::new(&[
        "CHAINCODE",
        "CHANNEL",
        "VERSION",
        "SEQUENCE",
        "APPROVALS",
        "SERVERS",
        "RESTARTS",
    ]);
    for chaincode in &status.chaincodes {
        let mut row = |definition: Option<&Definition>, remark: &str, servers: Option<String>| {
            table.row(&[
                chaincode.name.clone(),
                chaincode.channel.clone(),
                cell(definition.map(|definition| &definition.version)) + remark,
                cell(definition.and_then(|definition| definition.sequence)),
                cell(definition.and_then(|definition| share(&definition.approvals))),
                cell(servers.as_ref()),
                cell(servers.map(|_| chaincode.restarts)),
            ]);
        };
        // The servers belong to the definition in the files.
        let servers = share(&chaincode.servers);
        if chaincode.pending.is_none() {
            row(chaincode.committed.as_ref(), "", servers);
        } else {
            if chaincode.committed.is_some() {
                row(chaincode.committed.as_ref(), "", None);
            }
            row(chaincode.pending.as_ref(), " (pending)", servers);
        }
    }
    table
}

fn cell(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

fn paint(color: AnsiColor, word: &str) -> Text {
    let mut text = Text::default();
    text.paint(color.on_default().bold(), word);
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_model::network::Role;

    #[test]
    fn a_large_network_shows_only_unusual_nodes_separately() {
        let peer = |number| NodeStatus {
            name: format!("peer{number}"),
            namespace: String::new(),
            role: Role::Peer,
            msp_id: String::new(),
            ready: Some(number != 57),
            version: None,
            restarts: 0,
            outdated: false,
        };
        let status = Status {
            nodes: (0..100).map(peer).collect(),
            ..Status::default()
        };
        let table = nodes(&status).text();
        let names: Vec<_> = table
            .lines()
            .filter_map(|line| line.split("  ").next())
            .collect();
        assert_eq!(names, ["NODE", "peer0, peer1 and 97 more", "peer57"]);
    }
}
