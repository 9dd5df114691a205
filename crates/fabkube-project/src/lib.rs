//! A project on disk: the user's crypto-config.yaml, configtx.yaml, network.yaml and values.yaml,
//! the [`lock`] file, and the [`store`] of generated keys and blocks.
//!
//! Start reading at [`Project`], which has the paths, and at [`load()`], which merges the files
//! into [`Inputs`]: structs with the same keys. `fabkube-resolve` interprets them.

mod allow;
pub mod choices;
mod collections;
mod sdk_policy;
pub mod configtx;
pub mod crypto_config;
pub mod environments;
pub mod find;
pub mod kubeconfig;
mod load;
pub mod network_file;
mod network_overrides;
mod org_names;
mod pivt;
mod repeated_chaincodes;
pub mod schema;
pub mod sources;
mod unread;
pub mod values;
pub mod version;
pub mod watch;
mod written_chaincodes;
pub mod clock;
pub mod lock;
pub mod memo;
pub mod store;
pub mod test_sampling;
mod project;

pub use allow::allowed_codes;
pub use load::{load, load_values};
pub(crate) use project::ENVIRONMENTS;
pub use project::{AddressForm, ChannelChoice, Project, SetOption};
pub use written_chaincodes::WrittenChaincodes;

use configtx::ConfigTx;
use crypto_config::CryptoConfig;
use fabkube_diagnostics::Place;
use fabkube_fs::UserPath;
use fabkube_yaml::{OnUnknownKey, Rules, Spanned};
use network_file::{ChaincodeEntry, NetworkFile};
use sources::{BuildSources, SourceFolder};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use values::Values;

/// The content of a project's files, and the command-line options that affect the network.
#[derive(Debug)]
pub struct Inputs {
    /// The orgs of all crypto-config files, merged.
    pub crypto_config: CryptoConfig,
    /// The first crypto-config file, as the place of problems that have no line.
    pub crypto_config_place: Place,
    /// The project's configtx.yaml; `None` if it has none.
    pub configtx: Option<ConfigTxFile>,
    /// The project's network.yaml; `None` if it has none, and neither values nor options replace
    /// it.
    pub network: Option<NetworkInput>,
    /// The application channel of each genesis block in `channel-artifacts/`, by file name.
    /// They guide the guess of a name, and so are read only if network.yaml lists no channel.
    pub stored_channels: BTreeMap<String, String>,
    /// The folders of the nodes under `peerOrganizations` in `crypto-config`, relative to that. They
    /// show where other tools have put the keys of orderers.
    pub stored_node_dirs: BTreeSet<PathBuf>,
    pub values: Values,
    /// The paths of network.yaml and values.yaml that the selected environment shares with others;
    /// empty without an environment. They need not exist.
    pub shared_files: Vec<PathBuf>,
    /// The namespace given with `-n`, which overrides values.yaml.
    pub namespace: Option<String>,
    /// The version given with `--fabric-version`, which overrides values.yaml.
    pub fabric_version: Option<String>,
    /// Whether channels get the addresses of nodes as deployed, or as written (`--as-written`).
    pub address_form: AddressForm,
}

/// configtx.yaml, and the folder that its paths are relative to.
#[derive(Clone, Debug)]
pub struct ConfigTxFile {
    pub content: ConfigTx,
    /// The path of configtx.yaml.
    pub file: PathBuf,
    dir: PathBuf,
    project: Project,
}

impl ConfigTxFile {
    /// Resolves a path that is written in configtx.yaml, as Fabric does. If an environment is
    /// selected, a path into the project's `crypto-config` leads to that environment's keys
    /// instead.
    pub fn resolve_path(&self, text: &str) -> PathBuf {
        let path = self.dir.join(text);
        let crypto_dir = find::normalize_path(&self.project.shared_path("crypto-config"));
        match find::normalize_path(&path).strip_prefix(crypto_dir) {
            Ok(relative_path) if self.project.environment.is_some() => {
                self.project.crypto_dir().join(relative_path).to_path_buf()
            }
            _ => path,
        }
    }
}

/// The content of network.yaml, with the overrides from values and the command line, and the
/// sources of its chaincodes.
#[derive(Clone, Debug)]
pub struct NetworkInput {
    pub content: NetworkFile,
    /// The folder that the paths in network.yaml are relative to.
    pub dir: UserPath,
    /// The `crypto-config` folder.
    crypto_dir: UserPath,
    /// The sources of each chaincode that has a `path` and no `image`, or why no image can be built
    /// from them. The key is the `path` as written.
    pub sources: BTreeMap<String, Result<Arc<BuildSources>, sources::Error>>,
}

impl NetworkInput {
    /// Wraps the content of network.yaml, and reads the folders of its chaincodes into `sources`.
    pub fn new(content: NetworkFile, dir: UserPath, project: &Project) -> Self {
        let mut input = Self {
            content,
            dir,
            crypto_dir: project.crypto_dir(),
            sources: BTreeMap::new(),
        };
        input.sources = input
            .folders_to_build()
            .into_iter()
            .map(|(path, folder)| (path, BuildSources::read(&folder).map(Arc::new)))
            .collect();
        input
    }

    /// The folder of a chaincode, at a path relative to network.yaml.
    pub fn source_folder(&self, entry: &ChaincodeEntry, path: &Path) -> SourceFolder {
        let path_or_name = non_empty_text(&entry.path).unwrap_or(&entry.name);
        SourceFolder {
            base_dir: self.dir.clone(),
            path: path.to_owned(),
            place: path_or_name.place.clone(),
            test_key_patterns: entry
                .test_keys
                .iter()
                .map(|pattern| pattern.value.clone())
                .collect(),
            crypto_dir: self.crypto_dir.clone(),
        }
    }

    /// The folders of chaincodes that have no `image`, by their `path`.
    fn folders_to_build(&self) -> BTreeMap<String, SourceFolder> {
        self.content
            .network
            .chaincodes
            .iter()
            .flat_map(|entry| entry.in_each_channel())
            .filter(|entry| entry.image.is_none())
            .filter_map(|entry| {
                let path = non_empty_text(&entry.path)?;
                Some((
                    path.value.clone(),
                    self.source_folder(&entry, path.value.as_ref()),
                ))
            })
            .collect()
    }
}

/// The rules for reading values files: unknown keys are errors, and help texts have examples of
/// correct settings.
pub const STRICT: Rules = Rules {
    examples: values::forms::FORMS,
    help_by_unknown_key: values::forms::HELM_KEYS,
    ..Rules::STRICT
};
/// The rules for reading some keys of a file that was already checked with [`STRICT`]. All other
/// keys are ignored.
pub(crate) const STRICT_BUT_PARTIAL: Rules = Rules {
    on_unknown_key: OnUnknownKey::Ignore,
    ..STRICT
};

/// Whether a value is set. In Fabric's files, an empty value is the same as none.
pub fn is_non_empty(value: &Spanned<String>) -> bool {
    !value.is_empty()
}

/// The text of an optional key; `None` if the key is absent or empty.
pub fn non_empty_text(value: &Option<Spanned<String>>) -> Option<&Spanned<String>> {
    value.as_ref().filter(|value| is_non_empty(value))
}

/// The text of `value`, or `default` if it is empty.
pub fn non_empty_or<'a>(value: &'a Spanned<String>, default: &'a str) -> &'a str {
    if is_non_empty(value) { value } else { default }
}

/// The place of `value`, or `fallback` if the value is empty.
pub fn place_or_fallback<'a>(value: &'a Spanned<String>, fallback: &'a Place) -> &'a Place {
    if is_non_empty(value) {
        &value.place
    } else {
        fallback
    }
}
