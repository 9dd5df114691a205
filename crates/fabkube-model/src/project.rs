//! The paths of a project, and the command-line options that replace or extend its files. It reads
//! no file.

use crate::fs::NamedPath;
use crate::yaml::SetKind;
use std::path::{Path, PathBuf};

/// The folder with one subfolder for each environment.
pub(crate) const ENVIRONMENTS: &str = "environments";

/// A project folder, and the options that replace or extend its files.
#[derive(Clone, Debug, Default)]
pub struct Project {
    /// `-C DIR`. Default paths are below it; paths that the user gave are not.
    pub dir: PathBuf,
    /// `-e`: one of [`crate::input::environments::names`].
    pub environment: Option<String>,
    /// `--crypto-config`, repeatable.
    pub crypto_config: Vec<PathBuf>,
    /// `--configtx`.
    pub configtx: Option<PathBuf>,
    /// `--network`.
    pub network: Option<PathBuf>,
    /// `-f`, `--values`, repeatable. They override the project's values.yaml, and later ones
    /// override earlier ones.
    pub values: Vec<PathBuf>,
    /// `--set`, `--set-string` and `--set-file`; those of one kind in the order typed.
    pub assignments: Vec<SetOption>,
    /// `--crypto-dir`.
    pub crypto_dir: Option<PathBuf>,
    /// Whether `crypto_dir` comes from [`crate::input::find::crypto_dir`] instead.
    pub is_crypto_dir_guessed: bool,
    /// `--artifacts-dir`.
    pub artifacts_dir: Option<PathBuf>,
    /// `-n`.
    pub namespace: Option<String>,
    /// `--fabric-version`.
    pub fabric_version: Option<String>,
    /// The only channel of this command, instead of those in network.yaml.
    pub channel: Option<ChannelChoice>,
    /// `--as-written`.
    pub hosts: AddressForm,
    /// Whether the command runs in a CI job, whose files are deleted when it ends.
    pub is_in_ci: bool,
}

/// The form of addresses in channels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AddressForm {
    /// As deployed by `render`.
    #[default]
    Deployed,
    /// As written by the user, even if they belong to no node. configtxgen uses these.
    AsWritten,
}

/// One `--set`, `--set-string` or `--set-file`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetOption {
    pub kind: SetKind,
    pub text: String,
}

/// `--channel C`, and `--profile P` to use another profile than the files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChannelChoice {
    pub channel: String,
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
    pub fn named(&self, path: impl AsRef<Path>) -> NamedPath {
        NamedPath::new(path, &self.dir)
    }

    /// One or several crypto-config.yaml.
    pub fn crypto_config_files(&self) -> Vec<PathBuf> {
        if self.crypto_config.is_empty() {
            vec![self.replaceable("crypto-config.yaml")]
        } else {
            self.crypto_config.clone()
        }
    }

    /// The candidates for configtx.yaml; the first that exists is used (fabric
    /// `internal/configtxgen/genesisconfig`).
    pub fn configtx_files(&self) -> Vec<PathBuf> {
        if let Some(file) = &self.configtx {
            return vec![file.clone()];
        }
        let names = ["configtx.yaml", "configtx.yml"];
        let mut files = names.map(|name| self.env_path(name)).to_vec();
        if self.environment.is_some() {
            files.extend(names.map(|name| self.at(name)));
        }
        files
    }

    /// network.yaml.
    pub fn network_file(&self) -> PathBuf {
        self.network
            .clone()
            .unwrap_or_else(|| self.replaceable("network.yaml"))
    }

    /// The values.yaml of the project, and then that of the environment. They need not exist.
    /// Values files that the user names override them, as in Helm.
    pub fn values_files(&self) -> Vec<PathBuf> {
        let mut files = vec![self.at("values.yaml"), self.env_path("values.yaml")];
        files.dedup();
        files
    }

    /// The `crypto-config` folder.
    pub fn crypto_store(&self) -> NamedPath {
        let usual = self.env_path("crypto-config");
        self.named(self.crypto_dir.as_ref().unwrap_or(&usual))
    }

    /// The folder of genesis blocks.
    pub fn artifacts_store(&self) -> NamedPath {
        let usual = self.env_path("channel-artifacts");
        self.named(self.artifacts_dir.as_ref().unwrap_or(&usual))
    }

    /// The lock file.
    pub fn lock_file(&self) -> NamedPath {
        self.named(self.env_path("fabkube.lock"))
    }

    /// The folder of the user's templates.
    pub fn templates(&self) -> NamedPath {
        self.named(self.at("templates"))
    }

    /// The folder for updates that other companies must sign.
    pub fn proposals(&self) -> NamedPath {
        self.named(self.env_path("proposals"))
    }

    /// The folder from which the paths in a file start. For the files of an environment, this is
    /// the project, so that a copy of the project's file means the same.
    pub fn base_of(&self, file: &Path) -> PathBuf {
        let name = file.file_name().unwrap_or_default();
        let shared = self.at(name);
        let file = if file == self.env_path(name) {
            &shared
        } else {
            file
        };
        file.parent().map(Path::to_path_buf).unwrap_or_default()
    }

    /// A path in the folder of the environment; without one, in the project.
    pub fn env_path(&self, name: impl AsRef<Path>) -> PathBuf {
        match &self.environment {
            Some(environment) => self.at(ENVIRONMENTS).join(environment).join(name),
            None => self.at(name),
        }
    }

    /// A broken link counts, so that it is reported, and the project's file is not used instead.
    fn replaceable(&self, name: &str) -> PathBuf {
        let own = self.env_path(name);
        if own.exists() || own.is_symlink() {
            own
        } else {
            self.at(name)
        }
    }

    /// A path in the project folder, which all environments share.
    pub fn at(&self, name: impl AsRef<Path>) -> PathBuf {
        if self.dir.as_os_str().is_empty() || self.dir == Path::new(".") {
            name.as_ref().to_owned()
        } else {
            self.dir.join(name)
        }
    }
}
