//! Finds the channels: those of network.yaml, or one for each suitable profile.
//! `resolve::channels` builds their configuration.

use super::names::{DEFAULT_CHANNEL, Names, channel_name};
use super::system_channel::{SystemChannel, system_channel, wanted_system_channel};
use crate::diag::{Code, Place, Problem, Problems};
use crate::input::configtx::{ConfigTx, Profile};
use crate::input::network_file::ChannelEntry;
use crate::input::{Inputs, given_text, place_or};
use crate::lock::Lock;
use crate::network::fabric::versions::Level;
use crate::network::{CreatedBy, MspVersion, check_channel_name};
use crate::words::names_or;
use crate::yaml::Spanned;
use crate::{advice, command};
use std::path::Path;

/// A channel to build from its profile.
pub(crate) struct Wanted<'a> {
    pub name: String,
    pub profile_name: String,
    pub profile: &'a Spanned<Profile>,
    pub created_by: CreatedBy,
    /// The names of our orgs whose peers join, from the channel's `orgs` in network.yaml; `None`
    /// means all our peer orgs in the profile.
    pub members: Option<&'a [Spanned<String>]>,
    /// Where the channel is named: in network.yaml, or else by its profile in configtx.yaml.
    pub place: Place,
}

impl Wanted<'_> {
    /// The `OrdererType` of the channel's profile, by default `solo`; `None` if the profile has no
    /// Orderer section.
    pub(crate) fn orderer_type(&self) -> Option<&str> {
        orderer_type(self.profile)
    }

    /// The enabled capabilities in all sections of the channel's profile, each with its level.
    pub(crate) fn capabilities(&self) -> impl Iterator<Item = (Level, &str)> {
        let profile = self.profile;
        let channel = profile.capabilities.iter().map(|map| (Level::Channel, map));
        let orderer = profile
            .orderer
            .iter()
            .flat_map(|section| &section.capabilities);
        let application = profile
            .application
            .iter()
            .flat_map(|section| &section.capabilities);
        let all = channel
            .chain(orderer.map(|map| (Level::Orderer, map)))
            .chain(application.map(|map| (Level::Application, map)));
        all.flat_map(|(level, map)| {
            let on = map.iter().filter(|(_, on)| *on);
            on.map(move |(name, _)| (level, name.as_str()))
        })
    }
}

/// `OrdererType` with configtxgen's default; `None` if the profile has no Orderer section.
pub(super) fn orderer_type(profile: &Profile) -> Option<&str> {
    let kind = &profile.orderer.as_ref()?.orderer_type;
    Some(given_text(kind).map_or("solo", |kind| kind))
}

/// The channels that the files define.
#[derive(Default)]
pub(crate) struct WantedChannels<'a> {
    /// The channels that have a profile, in the files' order, the system channel first.
    pub list: Vec<Wanted<'a>>,
    /// The channels of other companies, which have an imported block instead of a profile.
    pub followed: Vec<&'a Spanned<ChannelEntry>>,
    /// Whether the files define a system channel, even an invalid one.
    pub has_system_channel: bool,
    /// Problems with the channels. They are not reported if no channels are needed.
    pub problems: Problems,
}

impl<'a> WantedChannels<'a> {
    /// Finds the channels in network.yaml, or in the profiles of configtx.yaml.
    pub(crate) fn new(inputs: &'a Inputs, lock: &Lock) -> Self {
        let Some(configtx) = &inputs.configtx else {
            return Self::default();
        };
        let mut problems = Problems::new();
        let system = system_channel(inputs, lock, &mut problems);
        let list = wanted(
            inputs,
            &configtx.content,
            system.as_ref(),
            lock,
            &mut problems,
        );
        let has_system_block = list
            .iter()
            .any(|channel| channel.created_by == CreatedBy::SystemBlock);
        let mut followed = Vec::new();
        let network = inputs.network.iter();
        for entry in network.flat_map(|network| &network.content.network.channels) {
            let is_new = |known: &&Spanned<ChannelEntry>| known.name.value != entry.name.value;
            if is_followed(entry, &configtx.content, lock)
                && followed.iter().all(is_new)
                && list.iter().all(|known| known.name != entry.name.value)
            {
                followed.push(entry);
            }
        }
        Self {
            followed,
            has_system_channel: system.is_some() || has_system_block,
            list,
            problems,
        }
    }

    /// The oldest MSP version among the channels of an org; `None` if it is in none. Channels that
    /// are created by a transaction do not count: they have the capabilities of the system
    /// channel.
    pub(crate) fn msp_version(&self, org_dir: &Path) -> Option<MspVersion> {
        let msp_dir = org_dir.join("msp");
        let channels = self.list.iter().filter(|channel| {
            let mut orgs = channel.profile.organizations().into_iter();
            channel.created_by != CreatedBy::Transaction
                && orgs.any(|org| Path::new(&org.msp_dir.value).ends_with(&msp_dir))
        });
        let versions = channels.map(|channel| {
            let capabilities = channel.profile.capabilities.iter();
            let on = capabilities.flat_map(|map| map.iter().filter(|(_, on)| *on));
            MspVersion::of(on.map(|(name, _)| name.as_str()))
        });
        versions.min()
    }
}

/// Whether a channel of network.yaml is followed: it has an imported block, and neither names a
/// profile nor has the name of one. A profile that was lost or misspelt must not turn one of our
/// own channels into a followed one.
pub(super) fn is_followed(entry: &ChannelEntry, configtx: &ConfigTx, lock: &Lock) -> bool {
    entry.profile.is_none()
        && configtx.profiles.get(&entry.name).is_none()
        && check_channel_name(&entry.name).is_ok()
        && lock.imported(&entry.name).is_some()
}

/// Whether a profile can define a system channel: it has `Orderer` and `Consortiums`.
pub(super) fn is_system_channel(profile: &Profile) -> bool {
    profile.orderer.is_some() && profile.consortiums.is_some()
}

fn is_application_channel(profile: &Profile) -> bool {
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
    is_application_channel(profile) && (has_policies || !has_consortium(profile))
}

fn has_consortium(profile: &Profile) -> bool {
    given_text(&profile.consortium).is_some()
}

/// Whether orderers can create a profile's channel through a system channel.
fn is_created_channel(profile: &Profile) -> bool {
    profile.application.is_some() && has_consortium(profile)
}

/// Whether a profile's channel can only be created through a system channel.
pub(super) fn needs_system_channel(profile: &Profile) -> bool {
    created_by(profile, None) == CreatedBy::Transaction
}

/// How the channel of a profile is created. With a system channel, all others are created by
/// transactions.
fn created_by(profile: &Profile, system: Option<&SystemChannel<'_>>) -> CreatedBy {
    match system {
        Some(_) if is_created_channel(profile) => CreatedBy::Transaction,
        _ if profile.consortiums.is_some() => CreatedBy::SystemBlock,
        Some(_) => CreatedBy::Transaction,
        None if is_created_channel(profile) && profile.orderer.is_none() => CreatedBy::Transaction,
        None => CreatedBy::Block,
    }
}

fn wanted<'a>(
    inputs: &'a Inputs,
    configtx: &'a ConfigTx,
    system: Option<&SystemChannel<'a>>,
    lock: &Lock,
    problems: &mut Problems,
) -> Vec<Wanted<'a>> {
    let mut channels: Vec<Wanted> = Vec::new();
    if let Some(system) = system {
        channels.extend(wanted_system_channel(system, configtx, lock, problems));
    }
    match &inputs.network {
        Some(network) if !network.content.network.channels.is_empty() => {
            for entry in &network.content.network.channels {
                let name = &entry.name;
                let profile_name = entry.profile.as_ref().unwrap_or(name);
                if let Err(reason) = check_channel_name(name) {
                    let place = place_or(name, &entry.place);
                    problems.push(bad_name(name, &reason, place));
                    continue;
                }
                if let Some(known) = channels.iter().find(|known| known.name == name.value) {
                    let message = format!("duplicate channel `{name}`");
                    let help = "remove one of them";
                    let places = [&name.place, &known.place];
                    problems.report_at_both(Code::DuplicateChannel, places, message, help);
                    continue;
                }
                if is_followed(entry, configtx, lock) {
                    continue;
                }
                let Some(profile) = configtx.profiles.get(profile_name) else {
                    let mut problem = unknown_profile(name, "profile", profile_name, configtx);
                    if let (None, Some(help)) = (&entry.profile, &mut problem.help) {
                        *help += advice!(
                            "; if the channel belongs to other companies, import its genesis \
                             block instead: {}",
                            command::fabkube("import FILE")
                        );
                    }
                    problems.push(problem);
                    continue;
                };
                channels.push(Wanted {
                    name: name.value.clone(),
                    profile_name: profile_name.value.clone(),
                    profile,
                    created_by: created_by(profile, system),
                    members: entry.orgs.as_deref(),
                    place: name.place.clone(),
                });
            }
        }
        _ => {
            let found = from_profiles(configtx, system, lock, problems);
            channels.extend(found);
        }
    }
    channels
}

/// The profiles that define application channels, with their names.
fn channel_profiles<'a>(
    configtx: &'a ConfigTx,
    system: Option<&SystemChannel<'_>>,
) -> Vec<&'a (Spanned<String>, Spanned<Profile>)> {
    let is_candidate = if system.is_some() {
        is_created_channel
    } else {
        is_application_channel
    };
    let profiles = configtx.profiles.iter();
    let mut candidates: Vec<&(Spanned<String>, Spanned<Profile>)> = profiles
        .filter(|(_, profile)| is_candidate(profile))
        .collect();
    // A profile with Consortiums can also define an application channel. It does so only if no
    // other profile defines one.
    if candidates
        .iter()
        .any(|(_, profile)| profile.consortiums.is_none())
    {
        candidates.retain(|(_, profile)| profile.consortiums.is_none());
    } else {
        candidates
            .retain(|(name, _)| system.is_some_and(|system| system.profile.value == name.value));
    }
    candidates
}

/// Without channels in network.yaml: one for each suitable profile, named after it. If only one
/// profile has no valid channel name, its channel is `mychannel`.
fn from_profiles<'a>(
    configtx: &'a ConfigTx,
    system: Option<&SystemChannel<'_>>,
    lock: &Lock,
    problems: &mut Problems,
) -> Vec<Wanted<'a>> {
    let candidates = channel_profiles(configtx, system);
    let unnamed: Vec<&Spanned<String>> = candidates
        .iter()
        .map(|(name, _)| name)
        .filter(|name| check_channel_name(name).is_err())
        .collect();
    let default_is_free = !candidates
        .iter()
        .any(|(name, _)| name.value == DEFAULT_CHANNEL);
    let mut channels: Vec<Wanted> = Vec::new();
    for (key, profile) in candidates {
        let name = if check_channel_name(key).is_ok() {
            key.value.clone()
        } else if unnamed.len() == 1 && default_is_free {
            DEFAULT_CHANNEL.to_owned()
        } else {
            channel_name(key)
        };
        channels.push(Wanted {
            name,
            profile_name: key.value.clone(),
            profile,
            created_by: created_by(profile, system),
            members: None,
            place: key.place.clone(),
        });
    }
    let all_are_default = channels
        .iter()
        .all(|channel| channel.profile_name.eq_ignore_ascii_case(DEFAULT_CHANNEL));
    if !unnamed.is_empty() && !all_are_default {
        let genesis_profile = system.map(|system| system.profile.as_str());
        let names = Names {
            channels: &channels,
            invalid_profile_names: &unnamed,
            genesis_profile,
        };
        problems.push(names.problem(lock));
    }
    channels
}

/// The problem for an invalid channel name. Its help suggests a similar name that is valid.
pub(super) fn bad_name(name: &str, reason: &str, place: &Place) -> Problem {
    let slug = name.to_ascii_lowercase().replace(['_', ' '], "-");
    let problem = Problem::new(
        Code::InvalidChannelName,
        format!("invalid channel name `{name}`: {reason}"),
    )
    .at(place);
    let is_valid = slug != name && check_channel_name(&slug).is_ok();
    problem.help(if is_valid {
        format!("use `{slug}`")
    } else {
        "write, for example, `name: mychannel`".to_owned()
    })
}

/// The problem for a channel whose profile is not in configtx.yaml. `key` is the setting that names
/// the profile.
pub(super) fn unknown_profile(
    channel: &Spanned<String>,
    key: &str,
    profile: &Spanned<String>,
    configtx: &ConfigTx,
) -> Problem {
    let known: Vec<&str> = configtx
        .profiles
        .iter()
        .map(|(name, _)| name.value.as_str())
        .collect();
    Problem::new(
        Code::UnknownProfile,
        format!(
            "the channel `{channel}` uses the profile `{profile}`, which configtx.yaml does not \
             define"
        ),
    )
    .at(&profile.place)
    .help(names_or(
        &format!("set `{key}` to a profile in configtx.yaml:"),
        &known,
        "configtx.yaml has no profiles: check whether the file is complete",
    ))
}
