//! The status for people: problems first, then a table each of nodes, channels and chaincodes.

use crate::cli::report::Reporter;
use crate::cli::table::Table;
use crate::cli::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_reconcile::observed::ObservedDefinition;
use fabkube_reconcile::status::{
    ChaincodeStatus, Finding, FindingSeverity, Health, LedgerStatus, NodeStatus, QuorumStatus,
    Status,
};
use std::collections::BTreeMap;

/// The number of nodes above which those in the same state share a row.
const MAX_UNGROUPED_NODES: usize = 16;

/// The number of channels above which a node's row names only those in which it is behind.
const MAX_LISTED_CHANNELS: usize = 4;

/// The output of `fabkube status`: the health, the problems, and the tables of nodes, channels and
/// chaincodes. `kube_context` is the kubeconfig context, for the first line.
pub(super) fn status_text(status: &Status, kube_context: &str, reporter: &Reporter) -> Text {
    const MAX_LISTED_NAMESPACES: usize = 3;

    let health = match status.health {
        Health::Healthy => bold_text(AnsiColor::Green, "healthy"),
        Health::Waiting => bold_text(AnsiColor::Cyan, "waiting for other companies"),
        Health::Unhealthy => bold_text(AnsiColor::Red, "not healthy"),
        Health::Unknown => bold_text(AnsiColor::Yellow, "only partly visible"),
    };
    let namespaces = list_at_most(MAX_LISTED_NAMESPACES, status.namespaces.iter());
    let mut text = Text::from(format!("network `{}` is ", status.network));
    text.push(health).push(format!(
        " (context {kube_context}, namespace {namespaces})\n"
    ));

    for finding in &status.problems {
        text.push("\n").push(format_finding(finding, reporter));
    }
    let mut text = text.wrapped(terminal::stdout_width());

    let tables = [
        node_table(status),
        channel_table(status),
        chaincode_table(status),
    ];
    for table in tables.iter().filter(|table| !table.is_empty()) {
        text.push("\n").push(table.text());
    }
    text
}

/// A finding in one line: who has the problem, and what it is.
pub(crate) fn headline(finding: &Finding) -> String {
    one_line(&format!(
        "{}: {}",
        list_at_most(4, finding.subjects.iter()),
        finding.message
    ))
}

/// A finding as colored text: its severity, its headline, its details and its remedy.
pub(crate) fn format_finding(finding: &Finding, reporter: &Reporter) -> Text {
    const MAX_DETAIL_CHARS: usize = 800;

    let mut text = match finding.severity {
        FindingSeverity::Error => bold_text(AnsiColor::Red, "error"),
        FindingSeverity::Unknown => bold_text(AnsiColor::Yellow, "unknown"),
        FindingSeverity::Waiting => bold_text(AnsiColor::Cyan, "waiting"),
        FindingSeverity::Warning => bold_text(AnsiColor::Yellow, "warning"),
        FindingSeverity::Note => bold_text(AnsiColor::Cyan, "note"),
    };
    let mut details = String::new();
    for line in &finding.details {
        details += &format!("  | {:.MAX_DETAIL_CHARS$}\n", one_line(line));
    }

    let headline = headline(finding);
    let help = one_line(&reporter.format_advice(&finding.help));
    text.push(format!(": {headline}\n{details}  help: {help}\n"));
    text
}

fn node_table(status: &Status) -> Table {
    const MAX_NAMES_PER_ROW: usize = 2;

    struct Row<'a> {
        nodes: Vec<&'a NodeStatus>,
        state_cells: [String; 5],
    }

    let mut ledgers_by_node = ledgers_by_node(status);
    let is_large_network = status.nodes.len() > MAX_UNGROUPED_NODES;
    let mut rows: Vec<Row<'_>> = Vec::new();
    for node in &status.nodes {
        let ledgers = ledgers_by_node
            .remove(node.name.as_str())
            .unwrap_or_default();
        let heights = if is_large_network || ledgers.len() > MAX_LISTED_CHANNELS {
            format_lagging_heights(&ledgers)
        } else {
            format_heights(&ledgers)
        };
        let state_cells = [
            cell_or_dash(node.ready.map(|ready| if ready { "yes" } else { "no" })),
            cell_or_dash(node.version.as_ref()),
            node.restarts.to_string(),
            cell_or_dash(node.outdated.then_some("yes")),
            heights,
        ];

        // In a large network, nodes with the same role and state share a row.
        let shared_row = if is_large_network {
            rows.iter_mut()
                .find(|row| row.nodes[0].role == node.role && row.state_cells == state_cells)
        } else {
            None
        };
        match shared_row {
            Some(row) => row.nodes.push(node),
            None => rows.push(Row {
                nodes: vec![node],
                state_cells,
            }),
        }
    }

    let mut table = Table::new(&["NODE", "READY", "VERSION", "RESTARTS", "OUTDATED", "HEIGHT"]);
    for Row { nodes, state_cells } in rows {
        let names = list_at_most(MAX_NAMES_PER_ROW, nodes.iter().map(|node| &node.name));
        let mut row_cells = vec![names];
        row_cells.extend(state_cells);
        table.add_row(&row_cells);
    }
    table
}

/// The ledgers of each node, with the names of their channels, by node name.
fn ledgers_by_node(status: &Status) -> BTreeMap<&str, Vec<(&str, &LedgerStatus)>> {
    let mut ledgers: BTreeMap<&str, Vec<(&str, &LedgerStatus)>> = BTreeMap::new();
    for channel in &status.channels {
        for ledger in &channel.nodes {
            let node_name = &ledger.name;
            ledgers
                .entry(node_name)
                .or_default()
                .push((&channel.name, ledger));
        }
    }
    ledgers
}

fn format_heights(ledgers: &[(&str, &LedgerStatus)]) -> String {
    let heights = ledgers.iter().map(|(channel, ledger)| match ledger.lag {
        Some(lag @ 1..) => format!("{channel} {} ({lag} behind)", cell_or_dash(ledger.height)),
        _ => format!("{channel} {}", cell_or_dash(ledger.height)),
    });
    list_at_most(MAX_LISTED_CHANNELS, heights)
}

fn format_lagging_heights(ledgers: &[(&str, &LedgerStatus)]) -> String {
    let mut lagging_ledgers = ledgers.to_vec();
    lagging_ledgers.retain(|(_, ledger)| ledger.lag != Some(0));
    if lagging_ledgers.is_empty() {
        format!("up to date in {}", count(ledgers.len(), "channel"))
    } else {
        format_heights(&lagging_ledgers)
    }
}

fn format_quorum(quorum: QuorumStatus) -> String {
    let up = format!("{} of {} up", quorum.up, quorum.consenters);
    match quorum.unknown {
        unknown if unknown == quorum.consenters => {
            format!("{unknown} not visible, {} needed", quorum.needed)
        }
        0 => format!("{up}, {} needed", quorum.needed),
        unknown => format!("{up}, {unknown} not visible, {} needed", quorum.needed),
    }
}

fn channel_table(status: &Status) -> Table {
    let mut table = Table::new(&["CHANNEL", "HEIGHT", "CONSENSUS", "LEADER", "QUORUM"]);
    for channel in &status.channels {
        table.add_row(&[
            channel.name.clone(),
            cell_or_dash(channel.height),
            cell_or_dash(channel.consensus.as_ref()),
            cell_or_dash(channel.leader.as_ref()),
            cell_or_dash(channel.quorum.map(format_quorum)),
        ]);
    }
    table
}

/// How many entries are true, such as `1 of 2`. `None` if there are no entries.
fn format_ratio(flags: &BTreeMap<String, bool>) -> Option<String> {
    if flags.is_empty() {
        return None;
    }
    let true_count = flags.values().filter(|flag| **flag).count();
    Some(format!("{true_count} of {}", flags.len()))
}

fn chaincode_table(status: &Status) -> Table {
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
        let committed = chaincode.committed.as_ref();
        let Some(pending) = &chaincode.pending else {
            let servers = if chaincode.committed_servers.is_empty() {
                &chaincode.servers
            } else {
                &chaincode.committed_servers
            };
            table.add_row(&chaincode_row(chaincode, committed, servers));
            continue;
        };

        if committed.is_some() {
            table.add_row(&chaincode_row(
                chaincode,
                committed,
                &chaincode.committed_servers,
            ));
        }
        let marked_pending = ObservedDefinition {
            version: format!("{} (pending)", pending.version),
            ..pending.clone()
        };
        table.add_row(&chaincode_row(
            chaincode,
            Some(&marked_pending),
            &chaincode.servers,
        ));
    }
    table
}

fn chaincode_row(
    chaincode: &ChaincodeStatus,
    definition: Option<&ObservedDefinition>,
    servers: &BTreeMap<String, bool>,
) -> [String; 7] {
    // Restarts are only counted for the servers in the files.
    let has_restarts = !servers.is_empty() && *servers == chaincode.servers;
    let restarts = has_restarts.then_some(chaincode.restarts);
    [
        chaincode.name.clone(),
        chaincode.channel.clone(),
        cell_or_dash(definition.map(|definition| &definition.version)),
        cell_or_dash(definition.and_then(|definition| definition.sequence)),
        cell_or_dash(definition.and_then(|definition| format_ratio(&definition.approvals))),
        cell_or_dash(format_ratio(servers)),
        cell_or_dash(restarts),
    ]
}

fn cell_or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

fn bold_text(color: AnsiColor, word: &str) -> Text {
    let mut text = Text::default();
    text.paint(color.on_default().bold(), word);
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_network::Role;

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
        let table = node_table(&status).text();
        let names: Vec<_> = table
            .lines()
            .filter_map(|line| line.split("  ").next())
            .collect();
        assert_eq!(names, ["NODE", "peer0, peer1 and 97 more", "peer57"]);
    }
}
