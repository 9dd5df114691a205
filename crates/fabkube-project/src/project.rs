//! The paths of a project, and the command-line options that replace or extend its files. It reads
//! no file.

use crate::version::ProgramVersion;
use fabkube_fs::{Dir, UserPath};
use fabkube_yaml::SetKind;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The folder with one subfolder for each environment.
pub(crate) const ENVIRONMENTS: &str = "environments";

/// A project folder, and the options that replace or extend its files.
#[derive(Clone, Debug, Default)]
pub struct Project {
    /// The project folder (`-C DIR`). Default paths are below it; paths that the user gave are not.
    pub dir: PathBuf,
    /// The selected environment (`-e`), one of [`crate::environments::names`].
    pub environment: Option<String>,
    /// The files named with `--crypto-config`; empty for the project's crypto-config.yaml.
    pub explicit_crypto_config_files: Vec<PathBuf>,
    /// The file named with `--configtx`; `None` for the project's configtx.yaml.
    pub explicit_configtx_file: Option<PathBuf>,
    /// The file named with `--network`; `None` for the project's network.yaml.
    pub explicit_network_file: Option<PathBuf>,
    /// The values files named with `-f` or `--values`. They override the project's values.yaml, and
    /// later ones override earlier ones.
    pub extra_values_files: Vec<PathBuf>,
    /// The content of those `extra_values_files` that are pipes, such as `-` for stdin. A pipe can
    /// be read only once, but a command may load the project several times.
    pub piped_values: BTreeMap<PathBuf, Vec<u8>>,
    /// `--set`, `--set-string` and `--set-file`; those of one kind in the order typed.
    pub set_options: Vec<SetOption>,
    /// The folder of keys and certificates (`--crypto-dir`); `None` for the project's
    /// `crypto-config`.
    pub crypto_dir_override: Option<PathBuf>,
    /// Whether `crypto_dir` was found by [`crate::find::guess_crypto_dir`], not named by
    /// the user.
    pub is_crypto_dir_guessed: bool,
    /// The folder of genesis blocks (`--artifacts-dir`); `None` for the project's
    /// `channel-artifacts`.
    pub artifacts_dir: Option<PathBuf>,
    /// The namespace from `-n`, which overrides values.yaml.
    pub namespace: Option<String>,
    /// The Fabric version from `--fabric-version`, which overrides values.yaml.
    pub fabric_version: Option<String>,
    /// The only channel of this command, instead of those in network.yaml.
    pub channel: Option<ChannelChoice>,
    /// The form in which channel configurations get their addresses; `--as-written` changes it.
    pub address_form: AddressForm,
    /// Whether the command runs in a CI job, whose files are deleted when it ends.
    pub is_in_ci: bool,
    /// The version that `.fabkube-version` must name; `None` to ignore that file.
    pub program_version: Option<ProgramVersion>,
    /// What loading has seen in the folder of keys, for the next save.
    pub key_listings: fabkube_fs::KeyListings,
}

/// The form of addresses in channels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AddressForm {
    /// The addresses at which `render` deploys the nodes.
    #[default]
    Deployed,
    /// The addresses as written in configtx.yaml, even if they belong to no node. configtxgen uses
    /// these.
    AsWritten,
}

/// One `--set`, `--set-string` or `--set-file`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetOption {
    pub kind: SetKind,
    /// The option's argument, such as `peer.image.tag=2.5.16`.
    pub text: String,
}

/// The channel that the user has selected with `--channel`, and the profile from `--profile`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChannelChoice {
    pub name: String,
    /// The profile in configtx.yaml; `None` for the one that the files give the channel.
    pub profile: Option<String>,
}

impl Project {
    /// The project in a folder, with all files in their default places.
    pub fn in_dir(dir: &Path) -> Self {
        Self {
            dir: dir.to_path_buf(),
            ..Self::default()
        }
    }

    /// Prepares a path for access, so that it cannot follow this project's links to other places.
    pub fn user_path(&self, path: impl AsRef<Path>) -> UserPath {
        UserPath::new(path, &self.dir)
    }

    /// Opens the project's top folder, which all its environments share.
    pub fn open_dir(&self) -> Result<Dir, fabkube_fs::Error> {
        Dir::from_user_path(&self.user_path(&self.dir))
    }

    /// The paths of the crypto-config.yaml files to read: those from `--crypto-config`, or else the
    /// one of the environment or the project.
    pub fn crypto_config_files(&self) -> Vec<PathBuf> {
        if self.explicit_crypto_config_files.is_empty() {
            vec![self.env_or_shared_path("crypto-config.yaml")]
        } else {
            self.explicit_crypto_config_files.clone()
        }
    }

    /// The candidates for configtx.yaml; the first that exists is used (fabric
    /// `internal/configtxgen/genesisconfig`).
    pub fn configtx_candidates(&self) -> Vec<PathBuf> {
        if let Some(file) = &self.explicit_configtx_file {
            return vec![file.clone()];
        }
        let names = ["configtx.yaml", "configtx.yml"];
        let mut files = names.map(|name| self.environment_path(name)).to_vec();
        if self.environment.is_some() {
            files.extend(names.map(|name| self.shared_path(name)));
        }
        files
    }

    /// The path of network.yaml: from `--network`, or else that of the environment or the project.
    pub fn network_file(&self) -> PathBuf {
        self.explicit_network_file
            .clone()
            .unwrap_or_else(|| self.env_or_shared_path("network.yaml"))
    }

    /// The project's own network.yaml and values.yaml, if an environment is selected.
    pub(crate) fn files_shared_with_other_environments(&self) -> Vec<PathBuf> {
        if self.environment.is_none() {
            return Vec::new();
        }
        vec![
            self.shared_path("network.yaml"),
            self.shared_path("values.yaml"),
        ]
    }

    /// The values.yaml of the project, and then that of the environment. They need not exist.
    /// Values files that the user names override them, as in Helm.
    pub fn default_values_files(&self) -> Vec<PathBuf> {
        let mut files = vec![
            self.shared_path("values.yaml"),
            self.environment_path("values.yaml"),
        ];
        files.dedup();
        files
    }

    /// The folder of keys and certificates: `crypto-config`, unless `crypto_dir` is set.
    pub fn crypto_dir(&self) -> UserPath {
        let default_dir = self.environment_path("crypto-config");
        self.user_path(self.crypto_dir_override.as_ref().unwrap_or(&default_dir))
    }

    /// The folder of genesis blocks.
    pub fn blocks_dir(&self) -> UserPath {
        let default_dir = self.environment_path("channel-artifacts");
        self.user_path(self.artifacts_dir.as_ref().unwrap_or(&default_dir))
    }

    /// The path of `fabkube.lock`. Each environment has its own.
    pub fn lock_file(&self) -> UserPath {
        self.user_path(self.environment_path("fabkube.lock"))
    }

    /// The folder of the user's templates.
    pub fn templates_dir(&self) -> UserPath {
        self.user_path(self.shared_path("templates"))
    }

    /// The folder for updates that other companies must sign.
    pub fn proposals_dir(&self) -> UserPath {
        self.user_path(self.environment_path("proposals"))
    }

    /// The folder against which the relative paths in `file` are resolved. For the files of an
    /// environment, this is the project folder, so that a copy of the project's file means the
    /// same.
    pub fn base_dir_of(&self, file: &Path) -> PathBuf {
        let name = file.file_name().unwrap_or_default();
        let shared_path = self.shared_path(name);
        let file = if file == self.environment_path(name) {
            &shared_path
        } else {
            file
        };
        file.parent().map(Path::to_path_buf).unwrap_or_default()
    }

    /// A path in the folder of the environment; without one, in the project.
    pub fn environment_path(&self, name: impl AsRef<Path>) -> PathBuf {
        match &self.environment {
            Some(environment) => self.shared_path(ENVIRONMENTS).join(environment).join(name),
            None => self.shared_path(name),
        }
    }

    /// The folder of the environment; without one, that of the project.
    pub fn environment_dir(&self) -> PathBuf {
        self.environment_path("")
    }

    /// The environment's file with this name if it exists, or else the project's. A broken link
    /// counts as existing, so that it is reported.
    fn env_or_shared_path(&self, name: &str) -> PathBuf {
        let env_path = self.environment_path(name);
        if env_path.exists() || env_path.is_symlink() {
            env_path
        } else {
            self.shared_path(name)
        }
    }

    /// The project folder as messages write it: empty for the current folder.
    pub fn display_dir(&self) -> PathBuf {
        self.shared_path("")
    }

    /// A path in the project folder, which all environments share.
    pub fn shared_path(&self, name: impl AsRef<Path>) -> PathBuf {
        if self.dir.as_os_str().is_empty() || self.dir == Path::new(".") {
            name.as_ref().to_owned()
        } else {
            self.dir.join(name)
        }
    }
}
