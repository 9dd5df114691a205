//! The Fabric settings of a node that differ from the defaults in its template.

use crate::fabric::units;
use fabkube_diagnostics::Place;
use fabkube_yaml::Spanned;
use std::collections::BTreeMap;

/// A node's Fabric settings from `config` and `extraEnv`, and those derived from them. They are
/// looked up by key, such as `peer.gossip.orgLeader`, in any case.
#[derive(Clone, Debug, Default)]
pub struct Overrides(BTreeMap<String, Spanned<String>>);

impl Overrides {
    /// Sets the value of a key. `key` can also be the name of its environment variable without the
    /// prefix: `PEER_GOSSIP_ORGLEADER`.
    pub fn set(&mut self, key: &str, value: Spanned<String>) {
        self.0.insert(to_variable_name(key), value);
    }

    /// Whether the node has only defaults.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The value of a key as text; `None` if it is not set.
    pub fn get(&self, key: &str) -> Option<&Spanned<String>> {
        // Most nodes have no overrides, so avoid allocating the variable's name.
        if self.is_empty() {
            return None;
        }
        self.0.get(&to_variable_name(key))
    }

    /// The places where the user has set any of `keys`.
    pub fn places(&self, keys: &[&str]) -> Vec<Place> {
        keys.iter()
            .filter_map(|key| self.get(key))
            .map(|value| value.place.clone())
            .collect()
    }

    /// The value of a key as Go's `strconv.ParseBool` reads it; `None` if it is not set or invalid.
    pub fn flag(&self, key: &str) -> Option<bool> {
        match self.get(key)?.to_ascii_lowercase().as_str() {
            "true" | "t" | "1" => Some(true),
            "false" | "f" | "0" => Some(false),
            _ => None,
        }
    }

    /// The value of a key as a whole number; `None` if it is not set or invalid.
    pub fn number(&self, key: &str) -> Option<u64> {
        units::parse_integer(self.get(key)?)
    }

    /// The value of a key in nanoseconds; `None` if it is not set, invalid or not positive. Fabric
    /// replaces 0 with its default.
    pub fn duration(&self, key: &str) -> Option<i64> {
        units::parse_go_duration(self.get(key)?)
            .ok()
            .filter(|time| *time > 0)
    }
}

fn to_variable_name(key: &str) -> String {
    key.to_ascii_uppercase().replace('.', "_")
}
