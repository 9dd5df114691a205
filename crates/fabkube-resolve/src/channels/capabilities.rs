//! Reads the capabilities of a section, and reports those that the Fabric version does not have.

use super::ProfileReader;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::Capabilities;
use fabkube_network::fabric::versions::{CapabilityLevel, releases_with_capability};
use fabkube_yaml::{OrderedMap, Spanned};

/// The `Capabilities` of one section, at the place of that key.
type Flags = Spanned<OrderedMap<bool>>;

/// The capabilities that a help suggests, the oldest first.
const SUGGESTIONS: [&str; 5] = ["V1_4_2", "V1_4_3", "V2_0", "V2_5", "V3_0"];

impl ProfileReader<'_> {
    /// The enabled capabilities of the section at `section_place`; `None` if it lists none.
    pub(super) fn read_capabilities(
        &self,
        level: CapabilityLevel,
        flags: Option<&Flags>,
        section_place: &Place,
    ) -> Capabilities {
        let flags = flags.filter(|map| !map.is_empty())?;
        let mut enabled_names = Vec::new();
        for (name, is_enabled) in flags.iter() {
            if *is_enabled {
                self.check_capability(level, name, flags, section_place);
                enabled_names.push(name.value.clone());
            }
        }
        Some(enabled_names)
    }

    fn check_capability(
        &self,
        level: CapabilityLevel,
        name: &Spanned<String>,
        flags: &Flags,
        section_place: &Place,
    ) {
        let version = self.cx.version;
        let message = format!("Fabric {version} has no {level:?} capability `{name}`");
        if let Some(releases) = releases_with_capability(level, name) {
            if !releases.contains(version) {
                let help = self.required_features.version_help();
                self.cx
                    .report_at(Code::UnsupportedCapability, &name.place, message, help);
            }
            return;
        }

        let suggestion = self.similar_capability(level, name);
        let own_capabilities = format!("`Capabilities: {{{suggestion}: true}}`");
        let (place, help) = match self.rightful_user(name) {
            None => (
                &name.place,
                format!("write `{suggestion}` instead: nodes refuse unknown capabilities"),
            ),
            // Both sections have merged the same defaults.
            Some((_, other_flags)) if is_same_spot(&other_flags.place, &flags.place) => (
                section_place,
                format!("add {own_capabilities} at the end of this {level:?} section"),
            ),
            Some((other_level, other_flags)) => {
                let reason = format!("the {other_level:?} section needs `{name}`");
                if defines(flags, name) {
                    let help = format!(
                        "write `{suggestion}` instead; {reason}, so first replace its alias at {} \
                         with `Capabilities: {{{name}: true}}`",
                        other_flags.place
                    );
                    (&name.place, help)
                } else {
                    let help = format!(
                        "write {own_capabilities} in place of this alias, and leave its anchor: \
                         {reason}"
                    );
                    (&flags.place, help)
                }
            }
        };
        self.cx
            .report_at(Code::UnsupportedCapability, place, message, help);
    }

    /// The newest capability of this level and Fabric version that is not newer than `name`.
    fn similar_capability(&self, level: CapabilityLevel, name: &str) -> &'static str {
        let version = self.cx.version;
        let oldest = if version.major < 2 { "V1_4_2" } else { "V2_0" };
        let name = name.to_uppercase();
        SUGGESTIONS
            .into_iter()
            .filter(|known| (oldest..=name.as_str()).contains(known))
            .rfind(|known| {
                releases_with_capability(level, known).is_some_and(|range| range.contains(version))
            })
            .unwrap_or(oldest)
    }

    /// A section that shares the line of `name` through an anchor, and has such a capability.
    fn rightful_user(&self, name: &Spanned<String>) -> Option<(CapabilityLevel, &Flags)> {
        let configtx = &self.configtx.content;
        let of_channels = configtx
            .profiles_and_channel_defaults()
            .map(|profile| (CapabilityLevel::Channel, &profile.capabilities));
        let of_orderers = configtx
            .orderers()
            .map(|section| (CapabilityLevel::Orderer, &section.capabilities));
        let of_applications = configtx
            .applications()
            .map(|section| (CapabilityLevel::Application, &section.capabilities));
        of_channels
            .chain(of_orderers)
            .chain(of_applications)
            .filter(|(level, _)| releases_with_capability(*level, name).is_some())
            .filter_map(|(level, flags)| Some((level, flags.as_ref()?)))
            .find(|(_, flags)| {
                flags
                    .keys()
                    .any(|key| is_same_spot(&key.place, &name.place))
            })
    }
}

/// Whether `name` is written below the key of `flags`. An anchor is always above its aliases.
fn defines(flags: &Flags, name: &Spanned<String>) -> bool {
    let start = |place: &Place| (place.line(), place.columns().start);
    start(&name.place) > start(&flags.place)
}

/// Whether two places are the same characters. Places in one line are equal otherwise.
fn is_same_spot(left: &Place, right: &Place) -> bool {
    left == right && left.columns() == right.columns()
}
