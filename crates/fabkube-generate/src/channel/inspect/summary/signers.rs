//! Lists who signed. Signatures are not verified.

use super::list;
use super::page::{Page, identity};
use serde_json::Value;

/// The creator of a message, from its signature header.
pub(super) fn creator(header: &Value, depth: usize, page: &mut Page) {
    let creator = &header["creator"];
    if !creator.is_null() {
        page.line(depth, &format!("sent by {}", identity(creator)));
    }
}

/// The signatures of a config update.
pub(super) fn of_update(envelope: &Value, depth: usize, page: &mut Page) {
    let signatures = list(&envelope["signatures"]);
    if signatures.is_empty() {
        page.line(depth, "no signatures");
    }
    for signature in signatures {
        let signer = identity(&signature["signature_header"]["creator"]);
        page.line(depth, &format!("signed by {signer}"));
    }
}
