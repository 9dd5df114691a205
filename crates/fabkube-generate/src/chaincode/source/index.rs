//! Checks a CouchDB index. Peers only log that they could not create one, and queries stay slow.

use fabkube_model::diag::{Code, Place, Problems};
use serde_json::Value;
use std::path::Path;

/// Warns of a file that CouchDB refuses (fabric `internal/ccmetadata/validators.go`).
pub(super) fn check(file: &Path, content: &[u8], problems: &mut Problems) {
    let (message, line) = match serde_json::from_slice::<Value>(content) {
        Ok(index) if index["index"]["fields"].is_array() => return,
        Ok(_) => ("the CouchDB index has no list `index.fields`".to_owned(), 1),
        Err(error) => (
            format!("the CouchDB index is not valid JSON: {error}"),
            error.line(),
        ),
    };
    let place = Place::new(file, u32::try_from(line).unwrap_or(0));
    let help = r#"write an index such as `{"index": {"fields": ["owner"]}, "name": "owner", "type": "json"}`"#;
    problems.report_at(Code::InvalidIndex, &place, message, help);
}
