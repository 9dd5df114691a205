//! Turns objects without private keys into manifests for reviewers. Values that Kubernetes expects
//! in base64 become text, so it refuses these objects.

use super::{Object, REDACTED};
use crate::crypto;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_model::network::names;
use fabkube_model::yaml::{Mapping, Value};
use rayon::prelude::*;
use sha2::{Digest, Sha256};

/// Shows certificates in words, other public files as text, and binary files by their digests.
/// Leaves out what only repeats a change. `objects` were rendered with [`super::Secrets::Redact`].
pub fn redact(objects: &mut [Object]) {
    objects.par_iter_mut().for_each(|object| {
        let encoded = if object.is_secret() {
            "data"
        } else {
            "binaryData"
        };
        let has_files_of_agent = object.has_files_of_agent();
        object.edit("metadata", |value| {
            remove_checksum(value);
            if let Some(Value::Mapping(files)) = value.get_mut(encoded) {
                files.values_mut().for_each(decode);
            }
            if has_files_of_agent {
                hide_text_files(value);
            }
        });
    });
}

fn remove_checksum(object: &mut Value) {
    if let Some(Value::Mapping(metadata)) = object.get_mut("metadata")
        && let Some(Value::Mapping(annotations)) = metadata.get_mut("annotations")
    {
        annotations.shift_remove(names::MANIFEST_CHECKSUM);
        if annotations.is_empty() {
            metadata.shift_remove("annotations");
        }
    }
}

fn hide_text_files(object: &mut Value) {
    if let Value::Mapping(fields) = object
        && fields.shift_remove("data").is_some()
        && let Value::Mapping(binary) = fields
            .entry("binaryData".into())
            .or_insert(Mapping::new().into())
    {
        binary.insert(
            "text-files".into(),
            "(these repeat the other manifests)".into(),
        );
    }
}

fn decode(value: &mut Value) {
    let Some(Ok(bytes)) = value.as_str().map(|text| BASE64_STANDARD.decode(text)) else {
        return;
    };
    *value = describe(&bytes).into();
}

fn describe(bytes: &[u8]) -> String {
    if let Some(words) = crypto::describe(bytes) {
        return words;
    }
    match str::from_utf8(bytes) {
        Ok(text) if !text.contains(|c: char| c.is_control() && !c.is_whitespace()) => {
            // Kubernetes would accept a short word such as `Org1` as base64.
            if text
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "+/=\r\n".contains(c))
            {
                format!("text: {text}")
            } else {
                text.to_owned()
            }
        }
        _ => format!("{REDACTED}sha256:{}", hex::encode(Sha256::digest(bytes))),
    }
}
