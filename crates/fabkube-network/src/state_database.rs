//! The state database of a peer.

use crate::{EnvVar, Image, Resources, Storage};
use serde::Serialize;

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
