//! Packs the files of Jobs into ConfigMaps.

use fabkube_render::{BinaryFile, ConfigMapData, MAX_CONFIG_MAP_SIZE, config_map_parts};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The contents of files, by name.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// A file in parts that each fit into a ConfigMap. Its clones share them, because all orgs may
/// install the same large package.
#[derive(Clone)]
pub(super) struct PackedFile(Arc<[Part]>);

struct Part {
    size: usize,
    /// The SHA-256 of the part, in hex.
    digest: String,
    content: Content,
}

/// Text stays readable, so that reviewers can see what a Job does.
enum Content {
    Text(String),
    Binary(BinaryFile),
}

impl PackedFile {
    pub(super) fn new(content: &[u8]) -> Self {
        let parts: Vec<&[u8]> = match str::from_utf8(content) {
            Ok("") => vec![content],
            Ok(text) => config_map_parts(text)
                .into_iter()
                .map(str::as_bytes)
                .collect(),
            Err(_) => content.chunks(MAX_CONFIG_MAP_SIZE).collect(),
        };
        Self(parts.into_iter().map(Part::new).collect())
    }
}

impl Part {
    fn new(bytes: &[u8]) -> Self {
        let digest = hex::encode(Sha256::digest(bytes));
        let content = match str::from_utf8(bytes) {
            Ok(text) if !text.contains(|c: char| c.is_control() && c != '\n') => {
                Content::Text(text.to_owned())
            }
            _ => Content::Binary(BinaryFile::new(bytes, &digest)),
        };
        Self {
            size: bytes.len(),
            digest,
            content,
        }
    }
}

pub(super) fn pack(files: &Files) -> BTreeMap<String, PackedFile> {
    files
        .iter()
        .map(|(name, content)| (name.clone(), PackedFile::new(content)))
        .collect()
}

/// The ConfigMaps of one Job.
#[derive(Default)]
pub(super) struct ConfigMaps {
    pub by_name: BTreeMap<String, ConfigMapData>,
    /// The line that `sha256sum` prints for each of their files.
    digest_lines: Vec<String>,
}

impl ConfigMaps {
    /// Spreads files over ConfigMaps that `kubectl apply` accepts, called `base_name`,
    /// `base_name.2` and so on. The parts of a large file are called `FILE.part0000` and so on,
    /// which the scripts join again.
    pub(super) fn add(&mut self, base_name: &str, files: &BTreeMap<String, PackedFile>) {
        let mut number = 1;
        let mut current_name = base_name.to_owned();
        let mut current_size = 0;
        for (file_name, PackedFile(parts)) in files {
            for (index, part) in parts.iter().enumerate() {
                if current_size + part.size > MAX_CONFIG_MAP_SIZE {
                    number += 1;
                    current_name = format!("{base_name}.{number}");
                    current_size = 0;
                }
                current_size += part.size;

                let key = match parts.len() {
                    1 => file_name.clone(),
                    _ => format!("{file_name}.part{index:04}"),
                };
                self.digest_lines.push(digest_line(&part.digest, &key));
                let data = self.by_name.entry(current_name.clone()).or_default();
                match &part.content {
                    Content::Text(text) => {
                        data.text.insert(key, text.clone());
                    }
                    Content::Binary(file) => {
                        data.binary.insert(key, file.clone());
                    }
                }
            }
        }
    }

    /// The [`checksum`] of the folder in which a Job mounts them all.
    pub(super) fn checksum(&self) -> String {
        digest_of_lines(self.digest_lines.clone())
    }
}

/// What `sha256sum * | sort | sha256sum` prints in a folder with these files.
pub(super) fn checksum(files: &Files) -> String {
    let lines = files
        .iter()
        .map(|(name, content)| content_digest_line(name, content));
    digest_of_lines(lines.collect())
}

/// What `sha256sum` prints for one file.
pub(super) fn content_digest_line(file_name: &str, content: &[u8]) -> String {
    digest_line(&hex::encode(Sha256::digest(content)), file_name)
}

fn digest_line(digest: &str, file_name: &str) -> String {
    format!("{digest}  {file_name}\n")
}

/// The [`checksum`] of the files with these lines of `sha256sum`.
pub(super) fn digest_of_lines(mut lines: Vec<String>) -> String {
    lines.sort();
    hex::encode(Sha256::digest(lines.concat()))
}
