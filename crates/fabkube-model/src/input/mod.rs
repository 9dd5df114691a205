//! The user's four files, loaded and merged into structs with the same keys. `network` interprets
//! them.

pub mod choices;
mod collections;
pub mod configtx;
pub(crate) mod crypto_config;
pub mod environments;
pub mod find;
pub mod kubeconfig;
mod load;
pub(crate) mod network_file;
mod org_names;
mod pivt;
pub mod schema;
pub mod sources;
mod unread;
pub mod values;
pub mod watch;

pub use load::{load, values as load_values};

use crate::diag::Place;
use crate::fs::NamedPath;
use crate::project::{AddressForm, Project};
use crate::yaml::{Rules, Spanned, Unknown};
use configtx::ConfigTx;
use crypto_config::CryptoConfig;
use network_file::{ChaincodeEntry, NetworkFile};
use sources::{BuildSources, SourceFolder};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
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
    /// `--as-written`.
    pub hosts: AddressForm,
}

/// configtx.yaml, and the folder that its paths are relative to.
#[derive(Clone, Debug)]
pub struct ConfigTxFile {
    pub content: ConfigTx,
    pub file: PathBuf,
    dir: PathBuf,
    project: Project,
}

impl ConfigTxFile {
    /// A path as Fabric reads it, except that each environment has its own `crypto-config`.
    pub fn path(&self, text: &str) -> PathBuf {
        let path = self.dir.join(text);
        let keys = find::plain(&self.project.at("crypto-config"));
        match find::plain(&path).strip_prefix(keys) {
            Ok(below) if self.project.environment.is_some() => {
                self.project.crypto_store().join(below).to_path_buf()
            }
            _ => path,
        }
    }
}

/// network.yaml, or the channel on the command line.
#[derive(Clone, Debug)]
pub struct NetworkInput {
    pub content: NetworkFile,
    /// The folder that its paths are relative to.
    pub dir: NamedPath,
    /// The `crypto-config` folder.
    keys: NamedPath,
    /// The folders of chaincodes that have no `image`, by their `path`.
    pub sources: BTreeMap<String, Result<Arc<BuildSources>, sources::Error>>,
}

impl NetworkInput {
    /// Also reads the folders of its chaincodes.
    pub fn new(content: NetworkFile, dir: NamedPath, project: &Project) -> Self {
        let mut input = Self {
            content,
            dir,
            keys: project.crypto_store(),
            sources: BTreeMap::new(),
        };
        input.sources = input
            .built_folders()
            .map(|(path, folder)| (path, BuildSources::read(&folder).map(Arc::new)))
            .collect();
        input
    }

    /// The folder of a chaincode, at a path relative to network.yaml.
    pub fn folder(&self, entry: &ChaincodeEntry, path: &Path) -> SourceFolder {
        let place = given_text(&entry.path).unwrap_or(&entry.name).place.clone();
        SourceFolder {
            base: self.dir.clone(),
            path: path.to_owned(),
            place,
            test_keys: entry
                .test_keys
                .iter()
                .map(|line| line.value.clone())
                .collect(),
            keys: self.keys.clone(),
        }
    }

    /// The folders of chaincodes that have no `image`, with their `path`.
    fn built_folders(&self) -> impl Iterator<Item = (String, SourceFolder)> {
        let chaincodes = self.content.network.chaincodes.iter();
        chaincodes
            .filter(|entry| given_text(&entry.image).is_none())
            .filter_map(|entry| {
                let path = given_text(&entry.path)?;
                Some((path.value.clone(), self.folder(entry, path.value.as_ref())))
            })
    }
}

/// For files with settings, with examples in help texts.
pub const STRICT: Rules = Rules {
    forms: values::forms::FORMS,
    other_keys: values::forms::HELM_KEYS,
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
#[expect(clippy::ref_option, reason = "callers pass fields")]
pub(crate) fn given_text(value: &Option<Spanned<String>>) -> Option<&Spanned<String>> {
    value.as_ref().filter(|value| given(value))
}

/// A value, or a default if it is not set.
pub(crate) fn given_or<'a>(value: &'a Spanned<String>, default: &'a str) -> &'a str {
    if given(value) { value } else { default }
}

/// The place of a value, or another one if it is not set.
pub(crate) fn place_or<'a>(value: &'a Spanned<String>, other: &'a Place) -> &'a Place {
    if given(value) { &value.place } else { other }
}
