//! Transactions and keys for a terminal. All their text comes from others, so each piece stays on
//! one line.

use crate::cli::table::Table;
use crate::cli::terminal::{self, one_line};
use fabkube_live::ledger::{Change, Entry, Explanation, Summary, Transaction, Value};
use fabkube_model::diag::first;
use fabkube_model::guard::cut;
use fabric_proto::Height;

/// How many characters of a value are shown: in a table, and in a transaction.
const IN_TABLE: usize = 200;
const IN_TRANSACTION: usize = 1000;

pub fn blocks_heading() -> String {
    blocks_line([
        "BLOCK",
        "TIME",
        "TRANSACTION",
        "SENDER",
        "CHAINCODE",
        "FUNCTION",
        "VALIDITY",
    ])
}

pub fn blocks_row(summary: &Summary) -> String {
    blocks_line([
        &summary.height.block.to_string(),
        &summary.time,
        &summary.label(),
        &summary.sender.to_string(),
        &summary.chaincode,
        if summary.is_config {
            "(configuration)"
        } else {
            &summary.function
        },
        &summary.validity,
    ])
}

/// Whether tables leave out the sender, to fit the terminal.
fn is_narrow() -> bool {
    terminal::width().is_some_and(|width| width < 120)
}

/// Widths are fixed, because later rows are not known yet.
fn blocks_line(cells: [&str; 7]) -> String {
    let [block, time, id, sender, chaincode, function, validity] =
        cells.map(|cell| one_line(if cell.is_empty() { "-" } else { cell }));
    if is_narrow() {
        let call = if chaincode == "-" {
            function
        } else {
            format!("{chaincode} {function}")
        };
        let call = cut(&call, 16);
        return format!("{block:5}  {time:20}  {id:12.12}  {call:17}  {validity}\n");
    }
    format!(
        "{block:5}  {time:20}  {id:12.12}  {sender:31}  {chaincode:10}  \
         {function:20}  {validity}\n"
    )
}

pub fn state(entries: &[Entry]) -> String {
    let mut table = Table::new(&["KEY", "BLOCK", "VALUE"]);
    for Entry {
        key,
        value,
        version,
    } in entries
    {
        table.row(&[
            cut(&key.to_string(), IN_TABLE),
            version.block.to_string(),
            value.short(IN_TABLE),
        ]);
    }
    table.text()
}

pub fn history(changes: &[Change]) -> String {
    let mut table = Table::new(&[
        "BLOCK",
        "TIME",
        "TRANSACTION",
        "SENDER",
        "FUNCTION",
        "VALUE",
    ]);
    for Change { transaction, value } in changes {
        table.row(&[
            transaction.height.block.to_string(),
            transaction.time.clone(),
            transaction.label(),
            transaction.sender.to_string(),
            transaction.function.clone(),
            value
                .as_ref()
                .map_or("(deleted)".to_owned(), |value| value.short(IN_TABLE)),
        ]);
    }
    if is_narrow() {
        table.remove("SENDER");
    }
    table.text()
}

/// Indented lines: the reason, its facts, and the remedy.
pub fn explanation(explanation: &Explanation) -> String {
    let mut lines = vec![explanation.message.clone()];
    if let Some(winner) = &explanation.winner {
        lines.push(format!("the other transaction: {}", winner.id));
        let (place, function) = (place(winner.height), &winner.function);
        lines.push(format!("  `{function}` by {}, {place}", winner.sender));
    }
    lines.extend(
        explanation
            .policy
            .iter()
            .map(|policy| format!("the policy: {policy}")),
    );
    if !explanation.missing.is_empty() {
        lines.push(format!(
            "not endorsed by: {}",
            first(10, explanation.missing.iter())
        ));
    }
    lines.push(format!("help: {}", explanation.help));
    indented(&lines)
}

pub fn transaction(transaction: &Transaction) -> String {
    let Transaction { summary, .. } = transaction;
    let value = |value: &Value| value.short(IN_TRANSACTION);
    let name = Some(summary.id.clone()).filter(|id| !id.is_empty());
    let name = one_line(&name.unwrap_or_else(|| summary.label()));
    let mut text = format!("transaction {name:.200}: {}\n", summary.validity);
    text.extend(transaction.explanation.iter().map(explanation));

    let mut facts = vec![
        ("place", place(summary.height)),
        ("time", summary.time.clone()),
        ("sender", summary.sender.to_string()),
    ];
    let signers = transaction.signers.iter().map(ToString::to_string);
    let signed = if summary.is_config {
        "signed by"
    } else {
        "endorsed by"
    };
    facts.push((signed, first(usize::MAX, signers)));
    facts.push(("chaincode", summary.chaincode.clone()));
    facts.push(("function", summary.function.clone()));
    facts.extend(
        transaction
            .arguments
            .iter()
            .map(|argument| ("argument", value(argument))),
    );
    facts.extend(
        transaction
            .result
            .iter()
            .map(|result| ("answer", value(result))),
    );
    let event = transaction.event.iter();
    facts.extend(event.map(|event| ("event", format!("{} {}", event.name, value(&event.payload)))));
    text += "\n";
    for (name, fact) in facts {
        if !fact.is_empty() || name == "argument" {
            text += &format!("{name:11}  {}\n", one_line(&fact));
        }
    }

    let reads = transaction.reads.iter().map(|read| {
        let version = read
            .version
            .map(|version| format!("from {}", place(version)));
        let name = read.key.name_in(&summary.chaincode);
        format!("{name} ({})", version.as_deref().unwrap_or("did not exist"))
    });
    let reads: Vec<_> = reads.chain(transaction.ranges.iter().cloned()).collect();

    let mut writes = Vec::new();
    for write in &transaction.writes {
        let name = write.key.name_in(&summary.chaincode);
        writes.push(match &write.value {
            Some(new) => format!("{name} = {}", value(new)),
            None if write.is_delete => format!("{name} (deleted)"),
            None => name,
        });
        let before = write.before.iter().flatten();
        writes.extend(before.map(|old| format!("  before: {}", value(old))));
        writes.extend(write.policy.as_deref().map(|policy| match policy {
            "" => "  endorsement policy: removed".to_owned(),
            policy => format!("  endorsement policy: {policy}"),
        }));
    }

    let written = match transaction.explanation {
        Some(_) => "writes, which were not applied",
        None => "writes",
    };
    for (heading, lines) in [
        ("changes", &transaction.changes),
        ("reads", &reads),
        (written, &writes),
    ] {
        if !lines.is_empty() {
            text += &format!("\n{heading}:\n{}", indented(lines));
        }
    }
    text
}

fn place(height: Height) -> String {
    format!("block {}, position {}", height.block, height.index)
}

fn indented(lines: &[String]) -> String {
    lines
        .iter()
        .map(|line| format!("  {}\n", one_line(line)))
        .collect()
}
