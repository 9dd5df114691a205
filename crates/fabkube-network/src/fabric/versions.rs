//! The capabilities, keys and defaults of each Fabric version, as data. `fabkube-resolve` chooses
//! the version of a network.

use fabkube_diagnostics::{Code, Problems};
use fabkube_yaml::Spanned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::str::FromStr;

/// A Fabric release, `2.5.16`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FabricVersion {
    pub major: u32,
    pub minor: u32,
    pub patch: u32,
}

impl FabricVersion {
    /// Whether only later releases have a capability, such as `V3_0`.
    pub fn predates_capability(self, capability: &str) -> bool {
        CAPABILITIES
            .iter()
            .any(|(_, name, since)| *name == capability && (self.major, self.minor) < *since)
    }

    pub const fn new(major: u32, minor: u32, patch: u32) -> Self {
        Self {
            major,
            minor,
            patch,
        }
    }
}

impl fmt::Display for FabricVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

impl Serialize for FabricVersion {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for FabricVersion {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// The patch release that each current release line means. A change would upgrade the running
/// networks whose files name only the line.
const CURRENT_RELEASES: &[FabricVersion] = &[
    FabricVersion::new(1, 4, 12),
    FabricVersion::new(2, 2, 15),
    FabricVersion::new(2, 5, 16),
    FabricVersion::new(3, 1, 5),
];

/// The newest known patch releases, where they are newer than those that their lines mean.
const NEWEST_PATCHES: &[FabricVersion] = &[RELEASE_FOR_NEW_PROJECTS, FabricVersion::new(3, 1, 6)];

/// The newest patch releases of lines that messages never recommend, because later lines have the
/// same features.
const SUPERSEDED_RELEASES: &[FabricVersion] = &[
    FabricVersion::new(1, 0, 6),
    FabricVersion::new(1, 1, 1),
    FabricVersion::new(1, 2, 1),
    FabricVersion::new(1, 3, 0),
    FabricVersion::new(2, 0, 1),
    FabricVersion::new(2, 1, 1),
    FabricVersion::new(2, 3, 3),
    FabricVersion::new(2, 4, 9),
    FabricVersion::new(3, 0, 0),
];

impl FromStr for FabricVersion {
    type Err = String;

    /// `2.5.16`, or a release line such as `2.5`, which means a fixed patch release; also
    /// `v2.5.16`, as in git tags.
    fn from_str(text: &str) -> Result<Self, String> {
        let parts: Option<Vec<u32>> = text
            .strip_prefix('v')
            .unwrap_or(text)
            .split('.')
            .map(parse_digits)
            .collect();
        let (major, minor, patch) = match parts.as_deref() {
            Some(&[major, minor, patch]) => (major, minor, Some(patch)),
            Some(&[major, minor]) => (major, minor, None),
            _ => return Err(format!("invalid Fabric version `{text}`")),
        };

        let release = release_of_line(major, minor)
            .ok_or_else(|| format!("unknown Fabric version `{text}`"))?;
        Ok(Self {
            patch: patch.unwrap_or(release.patch),
            ..release
        })
    }
}

/// Parses a number. Unlike `str::parse`, this refuses a leading `+`.
fn parse_digits(text: &str) -> Option<u32> {
    if text.starts_with('+') {
        return None;
    }
    text.parse().ok()
}

impl FabricVersion {
    /// Parses the version that a node, a record or a backup reports; `None` if it is invalid.
    /// Unlike `parse`, this accepts release lines that only a newer fabkube knows, so that the
    /// checks against downgrades see them.
    pub fn parse_reported(text: &str) -> Option<Self> {
        let parts: Vec<u32> = text
            .trim_start_matches('v')
            .split('.')
            .map(parse_digits)
            .collect::<Option<_>>()?;
        match parts[..] {
            [major, minor, patch] => Some(Self::new(major, minor, patch)),
            _ => text.parse().ok(),
        }
    }

    /// The newest patch release of this version's line that fabkube knows, if this version is newer
    /// than that; otherwise `None`.
    pub fn fallback_for_unknown_patch(self) -> Option<Self> {
        self.newest_known_patch().filter(|release| *release < self)
    }

    /// The newest patch release of this version's line that fabkube knows.
    pub fn newest_known_patch(self) -> Option<Self> {
        let newer_patch = NEWEST_PATCHES
            .iter()
            .find(|release| (release.major, release.minor) == (self.major, self.minor));
        newer_patch
            .copied()
            .or_else(|| release_of_line(self.major, self.minor))
    }
}

fn release_of_line(major: u32, minor: u32) -> Option<FabricVersion> {
    CURRENT_RELEASES
        .iter()
        .chain(SUPERSEDED_RELEASES)
        .copied()
        .find(|release| (release.major, release.minor) == (major, minor))
}

/// All release lines that can be deployed: `2.5`.
pub fn deployable_release_lines() -> Vec<String> {
    let mut releases: Vec<&FabricVersion> = CURRENT_RELEASES
        .iter()
        .chain(SUPERSEDED_RELEASES)
        .filter(|release| **release >= OLDEST_DEPLOYABLE)
        .collect();
    releases.sort();
    releases
        .iter()
        .map(|release| format!("{}.{}", release.major, release.minor))
        .collect()
}

/// The section of a channel's configuration that has a capability.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CapabilityLevel {
    Channel,
    Orderer,
    Application,
}

/// Every capability and the first minor release that has it (fabric
/// `common/capabilities/{channel,orderer,application}.go`).
const CAPABILITIES: &[(CapabilityLevel, &str, (u32, u32))] = &[
    (CapabilityLevel::Channel, "V1_1", (1, 1)),
    (CapabilityLevel::Channel, "V1_3", (1, 3)),
    (CapabilityLevel::Channel, "V1_4_2", (1, 4)),
    (CapabilityLevel::Channel, "V1_4_3", (1, 4)),
    (CapabilityLevel::Channel, "V2_0", (2, 0)),
    (CapabilityLevel::Channel, "V3_0", (3, 0)),
    (CapabilityLevel::Orderer, "V1_1", (1, 1)),
    (CapabilityLevel::Orderer, "V1_4_2", (1, 4)),
    (CapabilityLevel::Orderer, "V2_0", (2, 0)),
    (CapabilityLevel::Application, "V1_1", (1, 1)),
    (CapabilityLevel::Application, "V1_2", (1, 2)),
    (CapabilityLevel::Application, "V1_3", (1, 3)),
    (CapabilityLevel::Application, "V1_4_2", (1, 4)),
    (CapabilityLevel::Application, "V2_0", (2, 0)),
    (CapabilityLevel::Application, "V2_5", (2, 5)),
];

/// An inclusive range of Fabric release lines, each as `(major, minor)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReleaseRange {
    pub since: (u32, u32),
    /// The last release line in the range; `None` if the range has no end.
    pub until: Option<(u32, u32)>,
}

impl ReleaseRange {
    const fn since(major: u32, minor: u32) -> Self {
        Self {
            since: (major, minor),
            until: None,
        }
    }

    const fn until(major: u32, minor: u32) -> Self {
        Self {
            since: (1, 0),
            until: Some((major, minor)),
        }
    }

    /// Whether a release is in this range.
    pub fn contains(self, version: FabricVersion) -> bool {
        let release_line = (version.major, version.minor);
        self.since <= release_line && self.until.is_none_or(|until| release_line <= until)
    }
}

/// Every `OrdererType` and the releases whose configtxgen knows it (fabric
/// `internal/configtxgen/genesisconfig/config.go`).
const ORDERER_TYPES: &[(&str, ReleaseRange)] = &[
    ("solo", ReleaseRange::since(1, 0)),
    ("kafka", ReleaseRange::until(2, 5)),
    ("etcdraft", ReleaseRange::since(1, 4)),
    ("BFT", ReleaseRange::since(3, 0)),
];

/// The keys of configtx.yaml that only some releases know; the others refuse the file (same
/// source).
const VERSION_SPECIFIC_KEYS: &[(&str, ReleaseRange)] = &[
    ("Resources", ReleaseRange::until(2, 1)),
    ("SkipAsForeign", ReleaseRange::since(2, 0)),
    ("Kafka", ReleaseRange::until(2, 5)),
    ("ConsenterMapping", ReleaseRange::since(3, 0)),
    ("SmartBFT", ReleaseRange::since(3, 0)),
];

/// The defaults of a release's configtxgen, and what it requires.
#[derive(Clone, Copy, Debug)]
pub struct ConfigtxgenDefaults {
    /// The default of `Orderer.Addresses`.
    pub orderer_addresses: &'static [&'static str],
    pub kafka_brokers: &'static [&'static str],
    pub snapshot_interval_size: u32,
    pub policies: DefaultPolicies,
    pub empty_lists: EmptyLists,
}

/// The meaning of an empty list for a setting with a default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EmptyLists {
    /// The default applies, as without a list (Fabric before 2.2).
    UseDefault,
    /// The list stays empty (Fabric 2.2 and later).
    StayEmpty,
}

/// What happens to a group without policies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultPolicies {
    /// Fabric 1.4 adds default policies.
    FilledIn,
    /// Fabric 2.0 and later require policies.
    None,
}

impl FabricVersion {
    /// Whether the release belongs to this release line or a later one.
    pub fn is_at_least(self, major: u32, minor: u32) -> bool {
        (self.major, self.minor) >= (major, minor)
    }

    /// The defaults and requirements of its configtxgen.
    pub fn configtxgen_defaults(self) -> ConfigtxgenDefaults {
        const MB: u32 = 1024 * 1024;

        let (orderer_addresses, empty_lists): (&[&str], _) = if self.is_at_least(2, 2) {
            (&[], EmptyLists::StayEmpty)
        } else {
            (&["127.0.0.1:7050"], EmptyLists::UseDefault)
        };
        let (default_policies, snapshot_interval_size) = if self.is_at_least(2, 0) {
            (DefaultPolicies::None, 16 * MB)
        } else {
            (DefaultPolicies::FilledIn, 20 * MB)
        };

        ConfigtxgenDefaults {
            orderer_addresses,
            kafka_brokers: &["127.0.0.1:9092"],
            snapshot_interval_size,
            policies: default_policies,
            empty_lists,
        }
    }
}

/// The releases whose orderers know system channels.
pub const SYSTEM_CHANNEL_RELEASES: ReleaseRange = ReleaseRange::until(2, 5);

/// The releases whose orderers know the type `solo`, which configtxgen always takes.
pub const SOLO_ORDERER_RELEASES: ReleaseRange = ReleaseRange::until(2, 5);

/// The releases whose configtxgen knows an `OrdererType`; `None` if it is unknown.
pub fn releases_with_orderer_type(name: &str) -> Option<ReleaseRange> {
    look_up_releases(ORDERER_TYPES, name)
}

/// The releases whose configtxgen knows a key of configtx.yaml that not every release knows.
pub fn releases_with_key(name: &str) -> Option<ReleaseRange> {
    look_up_releases(VERSION_SPECIFIC_KEYS, name)
}

/// The releases that have a capability; `None` if it is unknown.
pub fn releases_with_capability(level: CapabilityLevel, name: &str) -> Option<ReleaseRange> {
    CAPABILITIES
        .iter()
        .find(|(entry_level, entry_name, _)| *entry_level == level && *entry_name == name)
        .map(|&(_, _, (major, minor))| ReleaseRange::since(major, minor))
}

impl FabricVersion {
    /// Whether its peers can join a channel with a capability in `/Channel` or, with the path
    /// `["Application"]`, in that section.
    pub fn has_capability(self, path: &[&str], name: &str) -> bool {
        let level = match path {
            [] => CapabilityLevel::Channel,
            _ => CapabilityLevel::Application,
        };
        releases_with_capability(level, name).is_some_and(|releases| releases.contains(self))
    }
}

fn look_up_releases(table: &[(&str, ReleaseRange)], name: &str) -> Option<ReleaseRange> {
    table
        .iter()
        .find(|(entry_name, _)| *entry_name == name)
        .map(|(_, releases)| *releases)
}

/// The release to recommend that is in all these ranges: the default if possible, else the newest.
/// `None` if there is none.
pub fn recommended_release(required_ranges: &[ReleaseRange]) -> Option<FabricVersion> {
    [DEFAULT_VERSION]
        .into_iter()
        .chain(CURRENT_RELEASES.iter().rev().copied())
        .find(|version| required_ranges.iter().all(|range| range.contains(*version)))
}

/// The release for files that need Fabric 3.
pub const DEFAULT_FABRIC_3_VERSION: FabricVersion = FabricVersion::new(3, 1, 5);

/// The release for files that have a system channel and need nothing newer than Fabric 1.4.
pub const NEWEST_1_4_RELEASE: FabricVersion = FabricVersion::new(1, 4, 12);

/// The oldest release that can be deployed. Older orderers refuse keys in the orderer.yaml of
/// 1.4.12, and older nodes do not serve `/version`.
pub const OLDEST_DEPLOYABLE: FabricVersion = FabricVersion::new(1, 4, 5);

/// The oldest release whose images also run on ARM machines (fabric#3847).
pub const OLDEST_ON_ARM: FabricVersion = FabricVersion::new(2, 5, 0);

/// The default release, if the files need no other.
pub const DEFAULT_VERSION: FabricVersion = FabricVersion::new(2, 5, 16);

/// The release that `init` writes: the default of Fabric's `scripts/install-fabric.sh`, whose images
/// are therefore published.
pub const RELEASE_FOR_NEW_PROJECTS: FabricVersion = FabricVersion::new(2, 5, 17);

/// Parses a Fabric version; `None`, and a problem, if it is invalid. A patch release that is newer
/// than this fabkube is reported, but accepted.
pub fn parse_fabric_version(
    setting: &Spanned<String>,
    problems: &mut Problems,
) -> Option<FabricVersion> {
    match setting.parse::<FabricVersion>() {
        Ok(version) => {
            if let Some(newest) = version.fallback_for_unknown_patch() {
                let message = format!(
                    "unknown Fabric release {version}: the newest that this fabkube knows is \
                     {newest}"
                );
                let help =
                    format!("make sure that {version} exists; fabkube treats it like {newest}");
                problems.report_at(Code::UnknownPatchRelease, &setting.place, message, help);
            }
            Some(version)
        }
        Err(reason) => {
            let release_lines = deployable_release_lines().join("`, `");
            let help = format!(
                "write a release such as `{DEFAULT_VERSION}`, or a release line: `{release_lines}`"
            );
            problems.report_at(Code::UnknownFabricVersion, &setting.place, reason, help);
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_observed_version_can_be_of_an_unknown_line() {
        let reported = FabricVersion::parse_reported("v9.1.2");
        assert_eq!(reported, Some(FabricVersion::new(9, 1, 2)));
    }

    #[test]
    fn release_line_keeps_its_patch() {
        assert_eq!("2.5".parse(), Ok(FabricVersion::new(2, 5, 16)));
        assert_eq!("2.5.4".parse(), Ok(FabricVersion::new(2, 5, 4)));
        assert_eq!("2.4".parse(), Ok(FabricVersion::new(2, 4, 9)));
        assert_eq!("v2.5.4".parse(), Ok(FabricVersion::new(2, 5, 4)));
        for wrong in [
            "", "2", "latest", "v", "2.+5", "2.5.", "2.6", "2.6.0", "3.2.0", "4.0", "9.9.9",
            "1.5.1",
        ] {
            assert!(wrong.parse::<FabricVersion>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn unknown_newer_patch_is_accepted() {
        let fallback = |text: &str| {
            text.parse::<FabricVersion>()
                .unwrap()
                .fallback_for_unknown_patch()
        };
        assert_eq!(fallback("3.1.99"), Some(FabricVersion::new(3, 1, 6)));
        for known in ["3.1", "3.1.6", "2.5.16", "2.5.17", "1.3.0"] {
            assert_eq!(fallback(known), None, "{known}");
        }
    }

    #[test]
    fn suggested_release_supports_all_requested_features() {
        let [resources, kafka, bft] = [
            releases_with_key("Resources"),
            releases_with_orderer_type("kafka"),
            releases_with_orderer_type("BFT"),
        ]
        .map(Option::unwrap);
        let v2_0 = releases_with_capability(CapabilityLevel::Application, "V2_0").unwrap();
        let v2_5 = releases_with_capability(CapabilityLevel::Application, "V2_5").unwrap();
        for (asked, advised) in [
            (vec![], Some(DEFAULT_VERSION)),
            (vec![v2_0], Some(DEFAULT_VERSION)),
            (vec![v2_0, v2_5, kafka], Some(DEFAULT_VERSION)),
            (vec![bft, v2_0], Some(DEFAULT_FABRIC_3_VERSION)),
            (vec![resources, kafka], Some(FabricVersion::new(1, 4, 12))),
            (vec![resources, v2_0], None),
            (vec![kafka, bft], None),
        ] {
            assert_eq!(recommended_release(&asked), advised, "{asked:?}");
        }
    }

    #[test]
    fn no_release_supports_misspelt_or_misplaced_features() {
        assert_eq!(
            releases_with_capability(CapabilityLevel::Orderer, "V2_5"),
            None
        );
        assert_eq!(releases_with_orderer_type("Solo"), None);
    }

    #[test]
    fn orderer_address_has_a_default_before_2_2() {
        let addresses = |version: &str| {
            version
                .parse::<FabricVersion>()
                .unwrap()
                .configtxgen_defaults()
                .orderer_addresses
        };
        assert_eq!(
            ["1.4", "2.0", "2.1"].map(addresses),
            [["127.0.0.1:7050"]; 3]
        );
        assert!(
            ["2.2", "2.5", "3.1"]
                .iter()
                .all(|version| addresses(version).is_empty())
        );
    }
}
