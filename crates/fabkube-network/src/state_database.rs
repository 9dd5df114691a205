//! The state database of a peer.

use crate::{Channel, EnvVar, Image, Network, Node, Resources, Storage};
use fabkube_project::lock::{DatabaseEngine, Lock};
use serde::Serialize;
use std::collections::BTreeSet;

/// The kinds of state databases; templates read `kind`.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum StateDatabase {
    /// CouchDB in the peer's pod.
    #[serde(rename = "couchdb")]
    CouchDb(CouchDb),
    /// LevelDB within the peer.
    #[serde(rename = "leveldb")]
    LevelDb,
    /// A CouchDB that fabkube does not run.
    External(ExternalCouchDb),
}

impl Node {
    /// The engine of a peer's state database; `None` for an orderer.
    pub fn database_engine(&self) -> Option<DatabaseEngine> {
        Some(match self.state_database.as_ref()? {
            StateDatabase::LevelDb => DatabaseEngine::LevelDb,
            StateDatabase::CouchDb(_) | StateDatabase::External(_) => DatabaseEngine::CouchDb,
        })
    }
}

impl Network {
    /// The project's peers in a channel, each with the engine of its state database.
    pub fn peers_with_engines(&self, channel: &Channel) -> Vec<(&Node, DatabaseEngine)> {
        channel
            .members
            .iter()
            .flat_map(|id| self.org(*id).peers())
            .filter_map(|node| Some((node, node.database_engine()?)))
            .collect()
    }

    /// Updates [`Lock::state_databases`]. A channel without peers keeps its entry, because its blocks
    /// were validated with that database.
    pub fn record_state_databases(&self, lock: &mut Lock) {
        let databases = &mut lock.state_databases;
        databases.retain(|name, _| self.channel(name).is_some());
        for channel in &self.channels {
            let peers = self.peers_with_engines(channel);
            let engines: BTreeSet<_> = peers.iter().map(|(_, engine)| *engine).collect();
            if engines.len() > 1 {
                databases.remove(&channel.name);
            } else if let Some(engine) = engines.first() {
                databases.insert(channel.name.clone(), *engine);
            }
        }
    }
}

/// CouchDB in a peer's pod.
#[derive(Clone, Debug, Serialize)]
pub struct CouchDb {
    pub image: Image,
    /// Whether the image is from the default repository, in any registry. Only then is its entry
    /// point known.
    pub is_published_image: bool,
    /// The name of CouchDB's administrator.
    pub user: String,
    pub env: Vec<EnvVar>,
    /// The Secret with its administrator's name and password.
    pub secret: String,
    pub port: u16,
    pub storage: Storage,
    pub resources: Resources,
}

/// A peer's CouchDB that fabkube does not run.
#[derive(Clone, Debug, Serialize)]
pub struct ExternalCouchDb {
    /// `host:port`.
    pub address: String,
    /// The user's Secret, with the keys `username` and `password`.
    pub secret: String,
}
