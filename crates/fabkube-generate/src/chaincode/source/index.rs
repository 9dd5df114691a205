//! Checks a CouchDB index. Peers only log that they could not create one, and queries stay slow.

use super::File;
use fabkube_model::diag::{Code, Place, Problems};
use fabkube_model::input::sources::SourceFolder;
use fabkube_model::network::Chaincode;
use fabkube_model::words::names_or;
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

/// Warns of an index in a folder that peers skip (fabric `core/ledger/kvledger/txmgmt/
/// privacyenabledstate/db.go`, HandleChaincodeDeploy). `files` are those of a package.
pub(crate) fn check_folders(
    chaincode: &Chaincode,
    folder: &SourceFolder,
    files: &[File],
    problems: &mut Problems,
) {
    let known: Vec<&str> = chaincode.collections.iter().map(|of| &*of.name).collect();
    for (name, _) in files {
        let Some(below) = name.strip_prefix("META-INF/statedb/") else {
            continue;
        };
        if Path::new(name).extension().is_none_or(|end| end != "json") {
            continue;
        }
        let (reason, help) = match below.split('/').collect::<Vec<_>>()[..] {
            ["couchdb", "indexes", _] => continue,
            ["couchdb", "collections", collection, "indexes", _] => {
                if known.contains(&collection) || collection.starts_with("_implicit_org_") {
                    continue;
                }
                let reason = format!(
                    "the chaincode `{}` has no collection `{collection}`",
                    chaincode.name
                );
                let help = names_or(
                    "add it to `collections` in network.yaml, or name the folder after one of",
                    &known,
                    "add it to the chaincode's `collections` in network.yaml",
                );
                (reason, help)
            }
            _ => (
                "it is in an unknown folder".to_owned(),
                "move it into `META-INF/statedb/couchdb/indexes`, or for private data into \
                 `META-INF/statedb/couchdb/collections/NAME/indexes`"
                    .to_owned(),
            ),
        };
        let place = Place::file(&folder.shown().join(name));
        let message = format!("peers skip this CouchDB index: {reason}");
        problems.report_at(Code::InvalidIndex, &place, message, help);
    }
}
