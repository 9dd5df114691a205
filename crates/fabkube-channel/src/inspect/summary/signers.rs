//! Lists who signed. Signatures are not verified.

use super::json_array;
use super::page::{Level, Page, describe_identity};
use serde_json::Value;

/// Adds a line with the sender of a message, if its signature header names one.
pub(super) fn write_creator(header: &Value, level: Level, page: &mut Page) {
    let creator = &header["creator"];
    if !creator.is_null() {
        page.add_line(level, &format!("sent by {}", describe_identity(creator)));
    }
}

/// Adds a line for each signer of a config update, or says that it has no signatures.
pub(super) fn write_update_signers(envelope: &Value, level: Level, page: &mut Page) {
    let signatures = json_array(&envelope["signatures"]);
    if signatures.is_empty() {
        page.add_line(level, "no signatures");
    }
    for signature in signatures {
        let signer = describe_identity(&signature["signature_header"]["creator"]);
        page.add_line(level, &format!("signed by {signer}"));
    }
}
