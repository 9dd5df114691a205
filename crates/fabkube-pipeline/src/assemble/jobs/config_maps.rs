//! Packs the files of Jobs into ConfigMaps.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_render::{ConfigMapData, MAX_CONFIG_MAP_SIZE, config_map_parts};
use std::collections::BTreeMap;

/// The contents of files, by name.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// Spreads files over ConfigMaps that `kubectl apply` accepts, called `base_name`, `base_name.2`
/// and so on. A large file is cut into `FILE.part0000` and so on, which the scripts join again.
pub(super) fn split_into_config_maps(base_name: &str, files: Files) -> BTreeMap<String, Files> {
    let entries = files
        .into_iter()
        .flat_map(|(file_name, content)| split_large_file(file_name, content));

    let mut config_maps = BTreeMap::<String, Files>::new();
    let mut current_name = base_name.to_owned();
    let mut current_size = 0;
    for (file_name, content) in entries {
        if current_size + content.len() > MAX_CONFIG_MAP_SIZE {
            current_name = format!("{base_name}.{}", config_maps.len() + 1);
            current_size = 0;
        }
        current_size += content.len();
        config_maps
            .entry(current_name.clone())
            .or_default()
            .insert(file_name, content);
    }
    config_maps
}

/// The numbered parts of a file that is too large for one ConfigMap, or else the file itself.
fn split_large_file(file_name: String, content: Vec<u8>) -> Vec<(String, Vec<u8>)> {
    if content.len() <= MAX_CONFIG_MAP_SIZE {
        return vec![(file_name, content)];
    }

    let parts: Vec<&[u8]> = match str::from_utf8(&content) {
        Ok(text) => config_map_parts(text)
            .into_iter()
            .map(str::as_bytes)
            .collect(),
        Err(_) => content.chunks(MAX_CONFIG_MAP_SIZE).collect(),
    };
    parts
        .into_iter()
        .enumerate()
        .map(|(index, part)| (format!("{file_name}.part{index:04}"), part.to_vec()))
        .collect()
}

/// Converts files into the data of a ConfigMap. Text stays readable, so that reviewers can see what
/// a Job does; other files become base64.
pub(super) fn config_map_data(files: Files) -> ConfigMapData {
    let mut data = ConfigMapData::default();
    for (name, content) in files {
        match str::from_utf8(&content) {
            Ok(text) if !text.contains(|c: char| c.is_control() && c != '\n') => {
                data.text.insert(name, text.to_owned())
            }
            _ => data.binary.insert(name, BASE64_STANDARD.encode(content)),
        };
    }
    data
}
