//! Summarizes envelopes: type of transaction, channel, and who created it.

use super::page::Page;
use super::{signers, text, tree, update};
use serde_json::Value;

/// Adds the summary of an envelope to the page. `what` begins its heading, such as `envelope 0`.
pub(super) fn envelope(envelope: &Value, what: &str, page: &mut Page) {
    let payload = &envelope["payload"];
    let header = &payload["header"]["channel_header"];
    let data = &payload["data"];
    match header["type"].as_i64() {
        // The numbers of `common.HeaderType`.
        Some(1) => configuration(data, &heading(what, "configuration", header), page),
        Some(2) => {
            update::envelope(data, &heading(what, "config update", header), page);
        }
        Some(3) => {
            page.line(0, &heading(what, "transaction", header));
            let id = text(&header["tx_id"]);
            page.line(1, &format!("transaction ID {id}"));
        }
        Some(4) => {
            page.line(0, &heading(what, "orderer transaction", header));
            self::envelope(data, "new channel", page);
        }
        Some(number) => page.line(
            0,
            &heading(what, &format!("message of type {number}"), header),
        ),
        None => page.line(0, &heading(what, "message without a type", header)),
    }
}

/// The first line for an envelope, such as
/// `envelope 0: configuration for channel mychannel, created 2026-11-20T12:12:45Z`.
fn heading(what: &str, kind: &str, header: &Value) -> String {
    let made = match text(&header["timestamp"]) {
        "" => String::new(),
        time => format!(", created {time}"),
    };
    format!(
        "{what}: {kind} for channel {}{made}",
        text(&header["channel_id"])
    )
}

/// Adds the summary of a `ConfigEnvelope` to the page: who signed the update that created it, and
/// its whole tree. `what` begins its heading.
pub(super) fn configuration(envelope: &Value, what: &str, page: &mut Page) {
    let config = &envelope["config"];
    let sequence = text(&config["sequence"]);
    page.line(0, &format!("{what}, sequence {sequence}"));
    let last = &envelope["last_update"]["payload"];
    if !last.is_null() {
        page.line(1, "created by a config update");
        signers::creator(&last["header"]["signature_header"], 2, page);
        signers::of_update(&last["data"], 2, page);
    }
    tree::group("/Channel", &config["channel_group"], page);
}
