//! Summarizes envelopes: type of transaction, channel, and who created it.

use super::page::{Level, Page};
use super::{json_str, signers, tree, update};
use fabric_proto::common::{
    HEADER_TYPE_CONFIG, HEADER_TYPE_CONFIG_UPDATE, HEADER_TYPE_ENDORSER_TRANSACTION,
    HEADER_TYPE_ORDERER_TRANSACTION,
};
use serde_json::Value;

/// Adds the summary of an envelope to the page. `title` begins its heading, such as `envelope 0`.
pub(super) fn write_envelope(envelope: &Value, title: &str, page: &mut Page) {
    let payload = &envelope["payload"];
    let header = &payload["header"]["channel_header"];
    let data = &payload["data"];
    let header_type = header["type"]
        .as_i64()
        .and_then(|number| i32::try_from(number).ok());
    let heading_for = |kind: &str| heading(title, kind, header);

    match header_type {
        Some(HEADER_TYPE_CONFIG) => write_configuration(data, &heading_for("configuration"), page),
        Some(HEADER_TYPE_CONFIG_UPDATE) => {
            update::write_update_envelope(data, &heading_for("config update"), page);
        }
        Some(HEADER_TYPE_ENDORSER_TRANSACTION) => {
            page.add_heading(&heading_for("transaction"));
            let id = json_str(&header["tx_id"]);
            page.add_item(&format!("transaction ID {id}"));
        }
        Some(HEADER_TYPE_ORDERER_TRANSACTION) => {
            page.add_heading(&heading_for("orderer transaction"));
            write_envelope(data, "new channel", page);
        }
        Some(number) => page.add_heading(&heading_for(&format!("message of type {number}"))),
        None => page.add_heading(&heading_for("message without a type")),
    }
}

/// The first line for an envelope, such as
/// `envelope 0: configuration for channel mychannel, created 2026-11-20T12:12:45Z`.
fn heading(title: &str, kind: &str, header: &Value) -> String {
    let creation_time = match json_str(&header["timestamp"]) {
        "" => String::new(),
        time => format!(", created {time}"),
    };
    format!(
        "{title}: {kind} for channel {}{creation_time}",
        json_str(&header["channel_id"])
    )
}

/// Adds the summary of a `ConfigEnvelope` to the page: who signed the update that created it, and
/// its whole tree. `title` begins its heading.
pub(super) fn write_configuration(envelope: &Value, title: &str, page: &mut Page) {
    let config = &envelope["config"];
    let sequence = json_str(&config["sequence"]);
    page.add_heading(&format!("{title}, sequence {sequence}"));

    let last_update = &envelope["last_update"]["payload"];
    if !last_update.is_null() {
        page.add_item("created by a config update");
        signers::write_creator(
            &last_update["header"]["signature_header"],
            Level::Detail,
            page,
        );
        signers::write_update_signers(&last_update["data"], Level::Detail, page);
    }
    tree::write_group("/Channel", &config["channel_group"], page);
}
