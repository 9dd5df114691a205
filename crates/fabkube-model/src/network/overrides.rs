//! The Fabric settings of a node that differ from the defaults in its template.

use super::fabric::units;
use crate::diag::Place;
use crate::yaml::Spanned;
use std::collections::BTreeMap;

/// Values from `config` and `extraEnv`, and those derived from them, by key:
/// `peer.gossip.orgLeader`.
#[derive(Clone, Debug, Default)]
pub struct Overrides(BTreeMap<String, Spanned<String>>);

impl Overrides {
    /// Sets a key, or its variable without the prefix: `PEER_GOSSIP_ORGLEADER`.
    pub fn set(&mut self, key: &str, value: Spanned<String>) {
        self.0.insert(variable(key), value);
    }

    /// Whether the node has only defaults.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The value as text.
    pub fn get(&self, key: &str) -> Option<&Spanned<String>> {
        // Most nodes have no overrides, so avoid allocating the variable's name.
        if self.is_empty() {
            return None;
        }
        self.0.get(&variable(key))
    }

    /// The places of those keys that are set.
    pub fn places(&self, keys: &[&str]) -> Vec<Place> {
        let set = keys.iter().filter_map(|key| self.get(key));
        set.map(|value| value.place.clone()).collect()
    }

    /// The value as Go's `strconv.ParseBool` reads it.
    pub fn flag(&self, key: &str) -> Option<bool> {
        match self.get(key)?.to_ascii_lowercase().as_str() {
            "true" | "t" | "1" => Some(true),
            "false" | "f" | "0" => Some(false),
            _ => None,
        }
    }

    /// The value as a whole number.
    pub fn number(&self, key: &str) -> Option<u64> {
        units::integer(self.get(key)?)
    }

    /// The value in nanoseconds. Fabric replaces 0 with its default.
    pub fn duration(&self, key: &str) -> Option<i64> {
        units::duration(self.get(key)?)
            .ok()
            .filter(|time| *time > 0)
    }
}

fn variable(key: &str) -> String {
    key.to_ascii_uppercase().replace('.', "_")
}
