//! Checks a CouchDB index. Peers only log that they could not create one, and queries stay slow.

use super::PathAndContent;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problems};
use fabkube_network::Chaincode;
use fabkube_project::sources::SourceFolder;
use fabric_proto::names::IMPLICIT_COLLECTION_PREFIX;
use serde_json::Value;
use std::path::Path;

/// Warns of a file that CouchDB refuses (fabric `internal/ccmetadata/validators.go`).
pub(super) fn check(file: &Path, content: &[u8], problems: &mut Problems) {
    const FIRST_LINE: usize = 1;

    let (message, line) = match serde_json::from_slice::<Value>(content) {
        Ok(index) if index["index"]["fields"].is_array() => return,
        Ok(_) => (
            "the CouchDB index has no list `index.fields`".to_owned(),
            FIRST_LINE,
        ),
        Err(_) if !content.first().is_none_or(u8::is_ascii) => (
            "the CouchDB index begins with a BOM, but peers read only UTF-8 without one".to_owned(),
            FIRST_LINE,
        ),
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
pub(crate) fn check_index_locations(
    chaincode: &Chaincode,
    folder: &SourceFolder,
    files: &[PathAndContent],
    problems: &mut Problems,
) {
    let collection_names: Vec<&str> = chaincode
        .collection_names
        .iter()
        .map(String::as_str)
        .collect();
    for (file_path, _) in files {
        let Some(statedb_path) = file_path.strip_prefix("META-INF/statedb/") else {
            continue;
        };
        let is_json = Path::new(file_path)
            .extension()
            .is_some_and(|extension| extension == "json");
        if !is_json {
            continue;
        }

        let segments: Vec<_> = statedb_path.split('/').collect();
        let (reason, help) = match segments[..] {
            ["couchdb", "indexes", _] => continue,
            ["couchdb", "collections", collection, "indexes", _]
                if collection.starts_with(IMPLICIT_COLLECTION_PREFIX) =>
            {
                (
                    "an implicit collection cannot have indexes".to_owned(),
                    "remove it; for rich queries, add a collection to the chaincode's \
                     `collections` in network.yaml, and name the folder after that"
                        .to_owned(),
                )
            }
            ["couchdb", "collections", collection, "indexes", _] => {
                if collection_names.contains(&collection) {
                    continue;
                }
                let reason = format!(
                    "the chaincode `{}` has no collection `{collection}`",
                    chaincode.name
                );
                let help = list_names_or_fallback(
                    "add it to `collections` in network.yaml, or name the folder after one of",
                    &collection_names,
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

        let place = Place::file(&folder.display_path().join(file_path));
        let message = format!("peers skip this CouchDB index: {reason}");
        problems.report_at(Code::InvalidIndex, &place, message, help);
    }
}
