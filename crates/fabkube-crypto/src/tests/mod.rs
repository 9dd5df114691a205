//! Tests for the whole module, with a store in a temporary folder.

mod generating;
mod refusing;
mod renewing;

use super::*;
use crate::x509::key::signer;
use fabkube_diagnostics::{Code, NoProgress, Place, Problems, Stop};
use fabkube_fs::testing::plain_path;
use fabkube_network::{Network, NodeId, NodeOus};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabkube_resolve::sample;
use fabric_proto::pem;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

pub(crate) const PEER: &str = "peerOrganizations/org1.example.com/peers/peer0.org1.example.com";
pub(crate) const ORDERER: &str = "ordererOrganizations/example.com/orderers/orderer0.example.com";

/// The files in a store.
type Files = Vec<(PathBuf, Vec<u8>)>;

/// A network and its store.
pub(crate) struct Case {
    pub network: Network,
    dir: tempfile::TempDir,
    pub lock: Lock,
    pub consenter_keys: Vec<KeyInBlock>,

    pub keys: KeyRequirement,
}

impl Case {
    /// An empty store.
    pub(crate) fn empty() -> Self {
        Self {
            network: sample::two_orgs(),
            dir: tempfile::tempdir().unwrap(),
            lock: Lock::default(),
            consenter_keys: vec![],

            keys: KeyRequirement::Required,
        }
    }

    /// A complete store with its lock file. It is copied, because generating one takes time.
    pub(crate) fn made() -> Self {
        static MADE: OnceLock<(Files, Lock)> = OnceLock::new();
        let (files, lock) = MADE.get_or_init(|| {
            let mut lock = Lock::default();
            let case = Self::empty();
            case.generate().record_in_lock(&case.network, &mut lock);
            (
                case.files()
                    .into_iter()
                    .map(|(path, (bytes, _))| (path, bytes))
                    .collect(),
                lock,
            )
        });
        Self {
            lock: lock.clone(),
            ..Self::of(files)
        }
    }

    pub(crate) fn of(files: &Files) -> Self {
        let case = Self::empty();
        for (path, bytes) in files {
            case.overwrite(path.to_str().unwrap(), bytes);
        }
        case
    }

    fn store(&self) -> Store {
        Store::open_for_private_keys(&plain_path(self.dir.path())).unwrap()
    }

    pub(crate) fn run(&self) -> (Result<Material, Stop>, Problems) {
        let store = self.store();
        let request = KeyRequest {
            consenter_keys_in_blocks: &self.consenter_keys,
            is_frozen: false,
            private_keys: self.keys,
            ..KeyRequest::new(&self.network, &store, &self.lock)
        };
        let mut problems = Problems::new();
        let result = provision(&request, &NoProgress, &mut problems);
        (result, problems)
    }

    pub(crate) fn generate(&self) -> Material {
        let (result, problems) = self.run();
        assert!(problems.is_empty(), "{problems:#?}");
        result.unwrap()
    }

    /// The problems of a run that wrote nothing.
    pub(crate) fn refused(&self) -> Vec<String> {
        let before = self.files();
        let (result, problems) = self.run();
        assert!(
            matches!(result, Err(Stop::Reported)),
            "it was not refused: {problems:?}"
        );
        assert_eq!(self.files(), before, "a refused run wrote something");
        problems.iter().map(ToString::to_string).collect()
    }

    pub(crate) fn codes(&self) -> Vec<Code> {
        self.run().1.iter().map(|problem| problem.code).collect()
    }

    /// Every file with its bytes and time.
    pub(crate) fn files(&self) -> BTreeMap<PathBuf, (Vec<u8>, std::time::SystemTime)> {
        let read = |path: PathBuf| {
            let whole = self.dir.path().join(&path);
            (
                path,
                (
                    fabkube_fs::testing::read(&whole).unwrap(),
                    whole.metadata().unwrap().modified().unwrap(),
                ),
            )
        };
        fabkube_fs::testing::walk(self.dir.path())
            .unwrap()
            .into_iter()
            .map(read)
            .collect()
    }

    pub(crate) fn path(&self, below: &str) -> PathBuf {
        self.dir.path().join(below)
    }

    fn read(&self, below: &str) -> Vec<u8> {
        fabkube_fs::testing::read(&self.path(below)).unwrap()
    }

    pub(crate) fn delete(&self, below: &str) {
        let path = self.path(below);
        if path.is_dir() {
            std::fs::remove_dir_all(path).unwrap();
        } else {
            std::fs::remove_file(path).unwrap();
        }
    }

    pub(crate) fn overwrite(&self, below: &str, bytes: &[u8]) {
        fabkube_fs::testing::write(&self.path(below), bytes).unwrap();
    }
}

pub(crate) fn node_id(case: &Case, name: &str) -> NodeId {
    case.network
        .nodes()
        .find(|node| node.common_name == name)
        .unwrap()
        .id
}
