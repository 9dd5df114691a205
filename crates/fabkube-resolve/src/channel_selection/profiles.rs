//! A single channel and its profile: the kinds of channel that a profile can define, and the
//! problems with their names.

use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::fabric::versions::{self, CapabilityLevel};
use fabkube_network::{CreatedBy, check_channel_name};
use fabkube_project::configtx::{ConfigTx, Profile};
use fabkube_project::lock::Lock;
use fabkube_project::network_file::ChannelEntry;
use fabkube_project::non_empty_text;
use fabkube_yaml::Spanned;
use std::borrow::Cow;

/// A channel to build from its profile.
pub(crate) struct SelectedChannel<'a> {
    pub name: String,
    pub profile_name: String,
    /// The profile, with the system channel's Orderer section if its own is ignored.
    pub profile: Cow<'a, Spanned<Profile>>,
    pub created_by: CreatedBy,
    /// The names of our orgs whose peers join, from the channel's `orgs` in network.yaml; `None`
    /// means all our peer orgs in the profile.
    pub joining_org_names: Option<&'a [Spanned<String>]>,
    /// Where the channel is named: in network.yaml, or else by its profile in configtx.yaml.
    pub place: Place,
}

impl SelectedChannel<'_> {
    /// The `OrdererType` of the channel's profile, by default `solo`; `None` if the profile has no
    /// Orderer section.
    pub(crate) fn orderer_type(&self) -> Option<&str> {
        orderer_type(&self.profile)
    }

    /// The enabled capabilities in all sections of the channel's profile, each with its level.
    pub(crate) fn enabled_capabilities(&self) -> impl Iterator<Item = (CapabilityLevel, &str)> {
        let profile = &self.profile;
        let orderer_flags = profile
            .orderer
            .as_ref()
            .and_then(|orderer| orderer.capabilities.as_ref());
        let application_flags = profile
            .application
            .as_ref()
            .and_then(|application| application.capabilities.as_ref());
        let flags_by_level = [
            (CapabilityLevel::Channel, profile.capabilities.as_ref()),
            (CapabilityLevel::Orderer, orderer_flags),
            (CapabilityLevel::Application, application_flags),
        ];

        flags_by_level
            .into_iter()
            .filter_map(|(level, flags)| Some((level, flags?)))
            .flat_map(|(level, flags)| {
                flags
                    .iter()
                    .filter(|(_, is_enabled)| *is_enabled)
                    .map(move |(name, _)| (level, name.as_str()))
            })
    }
}

/// `OrdererType` with configtxgen's default; `None` if the profile has no Orderer section.
pub(super) fn orderer_type(profile: &Profile) -> Option<&str> {
    let kind = &profile.orderer.as_ref()?.orderer_type;
    Some(non_empty_text(kind).map_or("solo", |kind| kind))
}

/// Whether a channel of network.yaml is followed: it has an imported block, and neither names a
/// profile nor has the name of one. A profile that was lost or misspelt must not turn one of our
/// own channels into a followed one.
pub(super) fn is_followed_channel(entry: &ChannelEntry, configtx: &ConfigTx, lock: &Lock) -> bool {
    entry.profile.is_none()
        && configtx.profiles.get(&entry.name).is_none()
        && check_channel_name(&entry.name).is_ok()
        && lock.current_imported_channel(&entry.name).is_some()
}

/// Whether a profile can define a system channel: it has `Orderer` and `Consortiums`.
pub(super) fn is_system_channel(profile: &Profile) -> bool {
    profile.orderer.is_some() && profile.consortiums.is_some()
}

pub(super) fn is_application_channel(profile: &Profile) -> bool {
    profile.application.is_some() && profile.orderer.is_some() && profile.consortiums.is_none()
}

/// Whether a profile defines an application channel that needs no system channel. Files for Fabric
/// 1 may have an unused Orderer section in a channel's profile: such a profile has a Consortium and
/// no policies.
pub(super) fn is_standalone_channel(profile: &Profile) -> bool {
    let has_policies = profile
        .policies
        .as_ref()
        .is_some_and(|policies| !policies.is_empty());
    is_application_channel(profile)
        && (has_policies || !has_consortium(profile))
        && !needs_system_channel(profile)
}

fn has_consortium(profile: &Profile) -> bool {
    non_empty_text(&profile.consortium).is_some()
}

/// Whether orderers can create a profile's channel through a system channel.
pub(super) fn is_consortium_channel(profile: &Profile) -> bool {
    profile.application.is_some() && has_consortium(profile)
}

/// Whether a profile's channel can only be created through a system channel, because it has no
/// Orderer section with which orderers could join it.
pub(super) fn needs_system_channel(profile: &Profile) -> bool {
    let can_be_joined = !matches!(orderer_type(profile), None | Some("solo" | "kafka"))
        && !has_application_capability_for_orderers(profile);
    is_consortium_channel(profile) && profile.consortiums.is_none() && !can_be_joined
}

/// Whether the Orderer section has a capability that only exists for applications, as Fablo writes
/// it into the profiles of channels. Nothing reads it there.
fn has_application_capability_for_orderers(profile: &Profile) -> bool {
    let exists = |level, name: &str| versions::releases_with_capability(level, name).is_some();
    profile
        .orderer
        .iter()
        .flat_map(|section| &section.capabilities)
        .flat_map(|flags| flags.iter())
        .any(|(name, is_enabled)| {
            *is_enabled
                && exists(CapabilityLevel::Application, name)
                && !exists(CapabilityLevel::Orderer, name)
        })
}

/// Whether profiles with `Consortium` and `Application` are channels although they have
/// `Consortiums`, as Fablo writes them. In other files, such a profile defines a system channel.
pub(super) fn has_channels_with_consortiums(configtx: &ConfigTx) -> bool {
    let (channels, others): (Vec<_>, Vec<_>) = configtx
        .profiles
        .values()
        .partition(|profile| is_consortium_channel(profile));
    let all_have_consortiums =
        !channels.is_empty() && channels.iter().all(|profile| profile.consortiums.is_some());
    others.iter().any(|profile| {
        is_system_channel(profile)
            && (all_have_consortiums || peer_orgs_that_order(profile).next().is_some())
    })
}

/// The Domains of the orgs under `PeerOrgs` that a profile lists in its Orderer section.
pub(super) fn peer_orgs_that_order(profile: &Profile) -> impl Iterator<Item = &str> {
    profile
        .orderer
        .iter()
        .flat_map(|section| &section.organizations)
        .filter_map(|org| org.peer_org_domain())
}

/// The profile of a channel as the orderers create it from a system channel. configtxgen leaves
/// `Consortiums` and `Orderer` out of the transaction. Only an ordinary Orderer section stays, because
/// it is how users edit the ordering of a running channel.
pub(super) fn with_inherited_sections<'a>(
    profile: &'a Spanned<Profile>,
    system_profile: &Profile,
) -> Cow<'a, Spanned<Profile>> {
    if profile.consortiums.is_none() && !has_application_capability_for_orderers(profile) {
        return Cow::Borrowed(profile);
    }
    let mut inherited = profile.clone();
    inherited.value.consortiums = None;
    if inherited.orderer.is_some() {
        inherited.value.orderer.clone_from(&system_profile.orderer);
    }
    Cow::Owned(inherited)
}

/// The problem for an invalid channel name. Its help suggests a similar name that is valid.
pub(super) fn invalid_name_problem(name: &str, reason: &str, place: &Place) -> Problem {
    let message = format!("invalid channel name `{name}`: {reason}");
    let slug = name.to_ascii_lowercase().replace(['_', ' '], "-");
    let can_suggest_slug = slug != name && check_channel_name(&slug).is_ok();
    let help = if can_suggest_slug {
        format!("use `{slug}`")
    } else {
        "write, for example, `name: mychannel`".to_owned()
    };
    Problem::new(Code::InvalidChannelName, message)
        .at(place)
        .help(help)
}

/// The problem for a channel whose profile is not in configtx.yaml. `profile_key` is the setting
/// that names the profile.
pub(super) fn unknown_profile_problem(
    channel_name: &Spanned<String>,
    profile_key: &str,
    profile_name: &Spanned<String>,
    configtx: &ConfigTx,
) -> Problem {
    let defined_names: Vec<&str> = configtx
        .profiles
        .iter()
        .map(|(name, _)| name.value.as_str())
        .collect();
    let message = format!(
        "the channel `{channel_name}` uses the profile `{profile_name}`, which configtx.yaml \
         does not define"
    );
    let help = list_names_or_fallback(
        &format!("set `{profile_key}` to a profile in configtx.yaml:"),
        &defined_names,
        "configtx.yaml has no profiles: check whether the file is complete",
    );
    Problem::new(Code::UnknownProfile, message)
        .at(&profile_name.place)
        .help(help)
}
