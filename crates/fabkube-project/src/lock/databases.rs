//! The state databases of peers, as the lock file and exports name them.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The program that keeps a peer's state, wherever it runs. It decides which writes are valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DatabaseEngine {
    LevelDb,
    CouchDb,
}

impl DatabaseEngine {
    /// The engine with this name, in any case.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::LevelDb, Self::CouchDb]
            .into_iter()
            .find(|engine| engine.to_string().eq_ignore_ascii_case(name))
    }
}

impl fmt::Display for DatabaseEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LevelDb => "LevelDB",
            Self::CouchDb => "CouchDB",
        })
    }
}
