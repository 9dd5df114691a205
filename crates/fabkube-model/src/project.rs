//! The paths of a project, and the command-line options that replace or extend its files. It reads
//! nothing.

use crate::lock::{LockPolicy, Replacements};
use crate::yaml::SetKind;
use std::path::{Path, PathBuf};

/// A project folder, and the options that replace or extend its files.
#[derive(Clone, Debug, Default)]
pub struct Project {
    /// `-C DIR`. Default paths are below it; paths that the user gave are not.
    pub dir: PathBuf,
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
    pub assignments: Vec<Assignment>,
    /// `--crypto-dir`.
    pub crypto_dir: Option<PathBuf>,
    /// `--artifacts-dir`.
    pub artifacts_dir: Option<PathBuf>,
    /// `-n`.
    pub namespace: Option<String>,
    /// `--fabric-version`.
    pub fabric_version: Option<String>,
    /// The only channel of this command, instead of those in network.yaml.
    pub channel: Option<ChannelChoice>,
    /// `--as-written`.
    pub hosts: Hosts,
    /// `--new-network`.
    pub lock_policy: LockPolicy,
    /// The stages of CAs that are being replaced, instead of those in the lock file.
    pub replacing: Option<Replacements>,
}

/// The form of addresses in channels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Hosts {
    /// As deployed by `render`.
    #[default]
    Deployed,
    /// As written by the user, even if they belong to no node. configtxgen uses these.
    AsWritten,
}

/// One `--set`, `--set-string` or `--set-file`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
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

    /// One or several crypto-config.yaml.
    pub fn crypto_config_files(&self) -> Vec<PathBuf> {
        if self.crypto_config.is_empty() {
            vec![self.at("crypto-config.yaml")]
        } else {
            self.crypto_config.clone()
        }
    }

    /// The candidates for configtx.yaml; the first that exists is used (fabric
    /// `internal/configtxgen/genesisconfig`).
    pub fn configtx_files(&self) -> Vec<PathBuf> {
        match &self.configtx {
            Some(file) => vec![file.clone()],
            None => vec![self.at("configtx.yaml"), self.at("configtx.yml")],
        }
    }

    /// network.yaml.
    pub fn network_file(&self) -> PathBuf {
        self.network
            .clone()
            .unwrap_or_else(|| self.at("network.yaml"))
    }

    /// The project's own values.yaml, which may not exist. Values files that the user names
    /// override it, as in Helm.
    pub fn values_file(&self) -> PathBuf {
        self.at("values.yaml")
    }

    /// The `crypto-config` folder.
    pub fn crypto_store(&self) -> PathBuf {
        self.crypto_dir
            .clone()
            .unwrap_or_else(|| self.at("crypto-config"))
    }

    /// The folder of genesis blocks.
    pub fn artifacts_store(&self) -> PathBuf {
        self.artifacts_dir
            .clone()
            .unwrap_or_else(|| self.at("channel-artifacts"))
    }

    /// The lock file.
    pub fn lock_file(&self) -> PathBuf {
        self.at("fabkube.lock")
    }

    /// The folder for updates that other companies must sign.
    pub fn proposals(&self) -> PathBuf {
        self.lock_file().with_file_name("proposals")
    }

    fn at(&self, name: &str) -> PathBuf {
        if self.dir.as_os_str().is_empty() || self.dir == Path::new(".") {
            PathBuf::from(name)
        } else {
            self.dir.join(name)
        }
    }
}
