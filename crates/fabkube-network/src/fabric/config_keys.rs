//! The keys of core.yaml and orderer.yaml in each Fabric version.
//!
//! The lists are next to this file, with one key per line. If not all releases have a key, ranges
//! of release lines or of patches follow it. For core.yaml, the list has the keys of the file that
//! Fabric ships; for orderer.yaml also the other fields of its `localconfig`, because orderers
//! refuse unknown keys. `*` matches any name that no line before has. A last word gives the type,
//! as Fabric 2.5 and 3.1 read the key.

use super::config_values::ValueType;
use crate::{FabricVersion, Role};
use std::ops::RangeInclusive;

const CORE_KEYS: &str = include_str!("core-keys.txt");
const ORDERER_KEYS: &str = include_str!("orderer-keys.txt");

/// The release lines whose keys are listed.
const RELEASE_LINES: &[(u32, u32)] = &[
    (1, 4),
    (2, 0),
    (2, 1),
    (2, 2),
    (2, 3),
    (2, 4),
    (2, 5),
    (3, 0),
    (3, 1),
];

/// The known keys of core.yaml or orderer.yaml in one Fabric version, each as a path.
pub struct ConfigKeys(Vec<ConfigKey>);

struct ConfigKey {
    path: Vec<&'static str>,
    /// `None` for a key whose values are not checked.
    value_type: Option<ValueType>,
}

/// The key in a line of a list, if the version has this key.
fn parse_key_line(line: &'static str, version: FabricVersion) -> Option<ConfigKey> {
    let mut words = line.split_whitespace();
    let path = words.next()?.split('.').collect();
    let value_type = words.clone().find_map(ValueType::parse);
    let spans: Vec<_> = words.filter_map(parse_range).collect();
    let release = [version.major, version.minor, version.patch];
    let is_included = spans.is_empty() || spans.iter().any(|span| span.contains(&release));
    is_included.then_some(ConfigKey { path, value_type })
}

/// Parses a range of releases: `2.2.4..2.5` includes both ends, with all patches of 2.5; `2.2..` and
/// `..2.5` are open on one side. `None` if it is invalid.
fn parse_range(text: &str) -> Option<RangeInclusive<[u32; 3]>> {
    let parse_bound = |bound: &str, missing_number| {
        let mut numbers = [missing_number; 3];
        for (number, digits) in numbers.iter_mut().zip(bound.split_terminator('.')) {
            *number = digits.parse().ok()?;
        }
        Some(numbers)
    };
    let (since, until) = text.split_once("..")?;
    Some(parse_bound(since, 0)?..=parse_bound(until, u32::MAX)?)
}

/// What a path names in core.yaml or orderer.yaml.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyMatch {
    /// A key, or something within its value.
    Key,
    /// A map of keys.
    Section,
    Unknown,
}

impl ConfigKeys {
    /// The keys of a role's file; `None` if the version is not listed.
    pub fn for_role(role: Role, version: FabricVersion) -> Option<Self> {
        if !RELEASE_LINES.contains(&(version.major, version.minor)) {
            return None;
        }
        let text = match role {
            Role::Peer => CORE_KEYS,
            Role::Orderer => ORDERER_KEYS,
        };
        Some(Self(
            text.lines()
                .filter_map(|line| parse_key_line(line, version))
                .collect(),
        ))
    }

    /// Whether a path names a key, a section or nothing known. As in Fabric, case is ignored.
    pub fn look_up(&self, path: &[&str]) -> KeyMatch {
        let keys_along_path: Vec<_> = self
            .paths()
            .filter(|key| one_is_prefix_of_other(key, path))
            .collect();
        let is_at_or_below_key = keys_along_path.iter().any(|key| key.len() <= path.len());
        if is_at_or_below_key {
            KeyMatch::Key
        } else if keys_along_path.is_empty() {
            KeyMatch::Unknown
        } else {
            KeyMatch::Section
        }
    }

    /// The paths of all keys.
    pub fn paths(&self) -> impl Iterator<Item = &[&'static str]> {
        self.0.iter().map(|key| key.path.as_slice())
    }

    /// Whether a path names a key, or something within a key that is not known to be a scalar.
    pub(crate) fn has_value_at(&self, path: &[&str]) -> bool {
        self.0.iter().any(|key| {
            let fits = key.path.len() == path.len()
                || (key.path.len() < path.len() && key.value_type.is_none());
            fits && one_is_prefix_of_other(&key.path, path)
        })
    }

    /// The type of the key at a path; `None` if its values are not checked.
    pub fn value_type(&self, path: &[&str]) -> Option<ValueType> {
        self.0
            .iter()
            .find(|key| key.path.len() == path.len() && one_is_prefix_of_other(&key.path, path))?
            .value_type
    }

    /// The names directly below a section.
    pub fn names_in_section(&self, section: &[&str]) -> Vec<&'static str> {
        let mut names: Vec<&str> = self
            .paths()
            .filter(|key| one_is_prefix_of_other(key, section))
            .filter_map(|key| key.get(section.len()).copied())
            .collect();
        names.dedup();
        names
    }

    /// The first known path that ends with `name`, joined with dots; `None` if there is none.
    pub fn path_ending_with(&self, name: &str) -> Option<String> {
        self.paths().find_map(|key| {
            let index = key
                .iter()
                .position(|word| word.eq_ignore_ascii_case(name))?;
            Some(key.get(..=index)?.join("."))
        })
    }
}

/// Whether a key and a path are the same up to the end of the shorter one.
fn one_is_prefix_of_other(key: &[&str], path: &[&str]) -> bool {
    key.iter()
        .zip(path)
        .all(|(pattern, word)| *pattern == "*" || pattern.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    const V25: FabricVersion = FabricVersion::new(2, 5, 16);

    #[test]
    fn path_is_classified_as_key_section_or_unknown() {
        let core = ConfigKeys::for_role(Role::Peer, V25).unwrap();
        for (path, fit) in [
            ("peer.gossip.pullInterval", KeyMatch::Key),
            ("PEER.Gossip.pullinterval", KeyMatch::Key),
            ("peer.gossip", KeyMatch::Section),
            ("peer.handlers.endorsers.mine.library", KeyMatch::Key),
            ("peer.handlers.endorsers.mine", KeyMatch::Section),
            ("chaincode.externalBuilders.0.name", KeyMatch::Key),
            ("peer.gosip.pullInterval", KeyMatch::Unknown),
            ("peer.deliveryclient.policy", KeyMatch::Unknown),
        ] {
            assert_eq!(
                core.look_up(&path.split('.').collect::<Vec<_>>()),
                fit,
                "{path}"
            );
        }
    }

    #[test]
    fn known_keys_depend_on_the_version() {
        use KeyMatch::{Key, Unknown};
        for (version, path, fit) in [
            ("2.5.16", "Kafka.Verbose", Key),
            ("3.1.5", "Kafka.Verbose", Unknown),
            ("2.2.15", "Admin.ListenAddress", Unknown),
            ("1.4.12", "General.LedgerType", Key),
            // Removed in one release, and added again later.
            ("2.0.0", "General.TLS.TLSHandshakeTimeShift", Unknown),
            ("2.1.0", "General.TLS.TLSHandshakeTimeShift", Unknown),
            ("2.2.0", "General.TLS.TLSHandshakeTimeShift", Unknown),
            ("2.2.1", "General.TLS.TLSHandshakeTimeShift", Key),
            ("1.4.12", "General.TLS.TLSHandshakeTimeShift", Key),
            ("3.1.5", "General.MaxConcurrentStreams", Unknown),
            ("3.1.6", "General.MaxConcurrentStreams", Key),
        ] {
            let keys = ConfigKeys::for_role(Role::Orderer, version.parse().unwrap()).unwrap();
            let words: Vec<&str> = path.split('.').collect();
            assert_eq!(keys.look_up(&words), fit, "{path} in {version}");
        }
        assert!(ConfigKeys::for_role(Role::Orderer, FabricVersion::new(2, 6, 0)).is_none());
    }

    #[test]
    fn every_key_list_line_has_a_key_and_version_ranges() {
        for line in CORE_KEYS.lines().chain(ORDERER_KEYS.lines()) {
            let mut words = line.split(' ');
            let key = words.next().unwrap_or_default();
            assert!(!key.is_empty() && !key.contains(".."), "{line}");
            assert!(
                words.all(|word| parse_range(word).is_some() || ValueType::parse(word).is_some()),
                "{line}"
            );
        }
    }

    #[test]
    fn keys_are_found_by_section_and_by_name() {
        let core = ConfigKeys::for_role(Role::Peer, V25).unwrap();
        assert_eq!(core.names_in_section(&["peer", "limits"]), ["concurrency"]);
        assert_eq!(
            core.path_ending_with("couchdbconfig").as_deref(),
            Some("ledger.state.couchDBConfig")
        );
        assert_eq!(core.path_ending_with("nothing"), None);
    }
}
