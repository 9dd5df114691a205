//! The user's four files, loaded and merged into structs with the same keys. `network` interprets them.

pub mod choices;
mod collections;
pub mod configtx;
pub mod crypto_config;
pub mod find;
mod load;
pub mod network_file;
mod org_names;
mod pivt;
pub mod schema;
pub mod sources;
pub mod values;
pub mod watch;

pub use load::{load, values as load_values};

use crate::diag::Place;
use crate::yaml::{Rules, Spanned, Unknown};
use configtx::ConfigTx;
use crypto_config::CryptoConfig;
use network_file::NetworkFile;
use sources::Sources;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use values::Values;

/// Everything that the user wrote.
#[derive(Debug)]
pub struct Inputs {
    /// One or more files, merged.
    pub crypto_config: CryptoConfig,
    /// The first of these files, for problems without a line.
    pub crypto_config_place: Place,
    pub configtx: Option<ConfigTxFile>,
    pub network: Option<NetworkInput>,
    pub values: Values,
    /// `-n`, which overrides values.yaml.
    pub namespace: Option<String>,
    /// `--fabric-version`, which overrides values.yaml.
    pub fabric_version: Option<String>,
}

/// configtx.yaml, and the folder that its paths are relative to.
#[derive(Clone, Debug)]
pub struct ConfigTxFile {
    pub content: ConfigTx,
    pub dir: PathBuf,
}

/// network.yaml, or the channel on the command line.
#[derive(Clone, Debug)]
pub struct NetworkInput {
    pub content: NetworkFile,
    /// The folder that its paths are relative to.
    pub dir: PathBuf,
    /// The folders of chaincodes that have no `image`, by their `path`.
    pub sources: BTreeMap<String, Result<Arc<Sources>, sources::Error>>,
}

impl NetworkInput {
    /// Also reads the folders of its chaincodes.
    pub fn new(content: NetworkFile, dir: PathBuf) -> Self {
        let chaincodes = content.network.chaincodes.iter();
        let paths = chaincodes
            .filter(|it| given_text(&it.image).is_none())
            .filter_map(|it| Some(&given_text(&it.path)?.value));
        let read = |path: &String| Sources::read(&dir.join(path), &dir).map(Arc::new);
        Self {
            sources: paths.map(|it| (it.clone(), read(it))).collect(),
            content,
            dir,
        }
    }
}

/// For files with settings, with examples in help texts.
pub(crate) const STRICT: Rules = Rules {
    forms: values::forms::FORMS,
    ..Rules::STRICT
};
/// For a part of a file that was already read with [`STRICT`].
pub(crate) const STRICT_BUT_PARTIAL: Rules = Rules {
    unknown: Unknown::Ignore,
    ..STRICT
};

/// Whether a value is set. In Fabric's files, an empty value is the same as none.
pub fn given(value: &Spanned<String>) -> bool {
    !value.is_empty()
}

/// An optional value, if it is set.
pub fn given_text(value: &Option<Spanned<String>>) -> Option<&Spanned<String>> {
    value.as_ref().filter(|value| given(value))
}

/// A value, or a default if it is not set.
pub fn given_or<'a>(value: &'a Spanned<String>, default: &'a str) -> &'a str {
    if given(value) { value } else { default }
}

/// The place of a value, or another one if it is not set.
pub fn place_or<'a>(value: &'a Spanned<String>, other: &'a Place) -> &'a Place {
    if given(value) { &value.place } else { other }
}
