//! Finds the channels: those of network.yaml, or one for each suitable profile.
//! `resolve::channels` builds their configuration.

use super::names::{DEFAULT_CHANNEL, DerivedNames, derive_channel_name};
use super::profiles::{
    SelectedChannel, has_channels_with_consortiums, invalid_name_problem, is_application_channel,
    is_consortium_channel, is_followed_channel, unknown_profile_problem, with_inherited_sections,
};
use super::system_channel::{SystemChannel, find_system_channel, wanted_system_channel};
use fabkube_diagnostics::{Code, Problem, Problems, advice, command};
use fabkube_network::fabric::versions::CapabilityLevel;
use fabkube_network::{CreatedBy, MspVersion, check_channel_name};
use fabkube_project::configtx::{ConfigTx, Profile};
use fabkube_project::lock::Lock;
use fabkube_project::network_file::ChannelEntry;
use fabkube_project::{Inputs, place_or_fallback};
use fabkube_yaml::Spanned;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::Path;

/// The channels that the files define.
#[derive(Default)]
pub(crate) struct SelectedChannels<'a> {
    /// The channels that have a profile, in the files' order, the system channel first.
    pub with_profile: Vec<SelectedChannel<'a>>,
    /// The channels of other companies, which have an imported block instead of a profile.
    pub followed_channels: Vec<&'a Spanned<ChannelEntry>>,
    /// Whether the files define a system channel, even an invalid one.
    pub has_system_channel: bool,
    /// Problems with the channels. They are not reported if no channels are needed.
    pub problems: Problems,
}

impl<'a> SelectedChannels<'a> {
    /// Finds the channels in network.yaml, or in the profiles of configtx.yaml.
    pub(crate) fn new(inputs: &'a Inputs, lock: &Lock) -> Self {
        let Some(configtx) = &inputs.configtx else {
            return Self::default();
        };

        let mut problems = Problems::new();
        let system_channel = find_system_channel(inputs, lock, &mut problems);
        let mut channels = channels_with_profile(
            inputs,
            &configtx.content,
            system_channel.as_ref(),
            lock,
            &mut problems,
        );
        inherit_from_system_channel(&mut channels);
        let has_system_block = channels
            .iter()
            .any(|channel| channel.created_by == CreatedBy::SystemBlock);

        let mut followed_channels: Vec<&Spanned<ChannelEntry>> = Vec::new();
        for entry in channel_entries(inputs) {
            let name = &entry.name.value;
            let is_duplicate = followed_channels
                .iter()
                .any(|earlier| earlier.name.value == *name);
            let is_defined_locally = channels.iter().any(|channel| channel.name == *name);
            if is_followed_channel(entry, &configtx.content, lock)
                && !is_duplicate
                && !is_defined_locally
            {
                followed_channels.push(entry);
            }
        }

        Self {
            followed_channels,
            has_system_channel: system_channel.is_some() || has_system_block,
            with_profile: channels,
            problems,
        }
    }

    /// The oldest MSP version among the channels of an org; `None` if it is in none. Channels that
    /// are created by a transaction do not count: they have the capabilities of the system
    /// channel.
    pub(crate) fn oldest_msp_version(&self, org_dir: &Path) -> Option<MspVersion> {
        let msp_dir = org_dir.join("msp");
        let has_org = |channel: &SelectedChannel<'_>| {
            channel
                .profile
                .organizations()
                .into_iter()
                .any(|org| Path::new(&org.msp_dir.value).ends_with(&msp_dir))
        };
        let has_own_capabilities =
            |channel: &SelectedChannel<'_>| channel.created_by != CreatedBy::Transaction;

        self.with_profile
            .iter()
            .filter(|channel| has_own_capabilities(channel) && has_org(channel))
            .map(|channel| {
                let channel_capabilities = channel
                    .enabled_capabilities()
                    .filter(|(level, _)| matches!(level, CapabilityLevel::Channel))
                    .map(|(_, name)| name);
                MspVersion::from_capabilities(channel_capabilities)
            })
            .min()
    }
}

/// Replaces the sections that the system channel decides in the profiles of the other channels.
fn inherit_from_system_channel(channels: &mut [SelectedChannel<'_>]) {
    let [system_channel, others @ ..] = channels else {
        return;
    };
    if system_channel.created_by != CreatedBy::SystemBlock {
        return;
    }
    for channel in others {
        if channel.created_by == CreatedBy::Transaction
            && let Cow::Borrowed(profile) = channel.profile
        {
            channel.profile = with_inherited_sections(profile, &system_channel.profile);
        }
    }
}

/// How the channel of a profile is created. With a system channel, all others are created by
/// transactions.
fn created_by(profile: &Profile, system: Option<&SystemChannel<'_>>) -> CreatedBy {
    match system {
        Some(_) if is_consortium_channel(profile) => CreatedBy::Transaction,
        _ if profile.consortiums.is_some() => CreatedBy::SystemBlock,
        Some(_) => CreatedBy::Transaction,
        None if is_consortium_channel(profile) && profile.orderer.is_none() => {
            CreatedBy::Transaction
        }
        None => CreatedBy::Block,
    }
}

fn channels_with_profile<'a>(
    inputs: &'a Inputs,
    configtx: &'a ConfigTx,
    system_channel: Option<&SystemChannel<'a>>,
    lock: &Lock,
    problems: &mut Problems,
) -> Vec<SelectedChannel<'a>> {
    let mut channels: Vec<SelectedChannel> = Vec::new();
    if let Some(system_channel) = system_channel
        && let Some(channel) = wanted_system_channel(system_channel, configtx, lock, problems)
    {
        channels.push(channel);
    }

    let entries = channel_entries(inputs);
    if entries.is_empty() {
        channels.extend(infer_channels(
            configtx,
            &inputs.stored_channels,
            system_channel,
            lock,
            problems,
        ));
        return channels;
    }

    for entry in entries {
        let name = &entry.name;
        let profile_name = entry.profile.as_ref().unwrap_or(name);
        if let Err(reason) = check_channel_name(name) {
            let place = place_or_fallback(name, &entry.place);
            problems.push(invalid_name_problem(name, &reason, place));
            continue;
        }
        if let Some(existing) = channels.iter().find(|existing| existing.name == name.value) {
            let message = format!("duplicate channel `{name}`");
            let help = "remove one of them";
            let places = [&name.place, &existing.place];
            problems.report_at_both(Code::DuplicateChannel, places, message, help);
            continue;
        }
        if is_followed_channel(entry, configtx, lock) {
            // Other companies define this channel, so it has no profile.
            continue;
        }

        let Some(profile) = configtx.profiles.get(profile_name) else {
            problems.push(missing_profile_problem(entry, configtx));
            continue;
        };
        channels.push(SelectedChannel {
            name: name.value.clone(),
            profile_name: profile_name.value.clone(),
            profile: Cow::Borrowed(profile),
            created_by: created_by(profile, system_channel),
            joining_org_names: entry.orgs.as_deref(),
            place: name.place.clone(),
        });
    }
    channels
}

/// The channels that network.yaml lists.
fn channel_entries(inputs: &Inputs) -> &[Spanned<ChannelEntry>] {
    match &inputs.network {
        Some(file) => &file.content.network.channels,
        None => &[],
    }
}

fn missing_profile_problem(entry: &ChannelEntry, configtx: &ConfigTx) -> Problem {
    let profile_name = entry.profile.as_ref().unwrap_or(&entry.name);
    let mut problem = unknown_profile_problem(&entry.name, "profile", profile_name, configtx);
    if entry.profile.is_none()
        && let Some(help) = &mut problem.help
    {
        *help += advice!(
            "; if the channel belongs to other companies, import its genesis block instead: {}",
            command::fabkube("import FILE")
        );
    }
    problem
}

/// The profiles that define application channels, with their names.
fn channel_profiles<'a>(
    configtx: &'a ConfigTx,
    system_channel: Option<&SystemChannel<'_>>,
) -> Vec<&'a (Spanned<String>, Spanned<Profile>)> {
    let is_candidate = if system_channel.is_some() {
        is_consortium_channel
    } else {
        is_application_channel
    };
    let mut candidates: Vec<&(Spanned<String>, Spanned<Profile>)> = configtx
        .profiles
        .iter()
        .filter(|(_, profile)| is_candidate(profile))
        .collect();

    if system_channel.is_some() && has_channels_with_consortiums(configtx) {
        return candidates;
    }

    // Prefer profiles without `Consortiums`. If every candidate has `Consortiums`, the system
    // channel's profile doubles as the only application channel.
    let any_lacks_consortiums = candidates
        .iter()
        .any(|(_, profile)| profile.consortiums.is_none());
    if any_lacks_consortiums {
        candidates.retain(|(_, profile)| profile.consortiums.is_none());
    } else {
        candidates.retain(|(name, _)| {
            system_channel
                .is_some_and(|system_channel| system_channel.profile_name.value == name.value)
        });
    }
    candidates
}

/// Without channels in network.yaml: one for each suitable profile, named after it. If only one
/// profile has no valid channel name, its channel is that of a stored block, or else `mychannel`.
fn infer_channels<'a>(
    configtx: &'a ConfigTx,
    stored_channels: &BTreeMap<String, String>,
    system_channel: Option<&SystemChannel<'_>>,
    lock: &Lock,
    problems: &mut Problems,
) -> Vec<SelectedChannel<'a>> {
    let candidates = channel_profiles(configtx, system_channel);
    let invalid_profile_names: Vec<&Spanned<String>> = candidates
        .iter()
        .map(|(name, _)| name)
        .filter(|name| check_channel_name(name).is_err())
        .collect();
    let is_default_name_free = !candidates
        .iter()
        .any(|(name, _)| name.value == DEFAULT_CHANNEL);
    let can_use_default_name = invalid_profile_names.len() == 1 && is_default_name_free;

    let unclaimed_blocks: Vec<_> = stored_channels
        .iter()
        .filter(|(_file, name)| {
            check_channel_name(name).is_ok()
                && configtx.profiles.get(name).is_none()
                && !lock.imported_channels.contains_key(*name)
                && !lock.removed_channels.contains(*name)
        })
        .collect();

    let mut channels: Vec<SelectedChannel> = Vec::new();
    for (profile_name, profile) in candidates {
        let name = if check_channel_name(profile_name).is_ok() {
            profile_name.value.clone()
        } else if can_use_default_name {
            default_name(&unclaimed_blocks, lock).to_owned()
        } else {
            derive_channel_name(profile_name)
        };
        let all_local_peer_orgs = None;
        channels.push(SelectedChannel {
            name,
            profile_name: profile_name.value.clone(),
            profile: Cow::Borrowed(profile),
            created_by: created_by(profile, system_channel),
            joining_org_names: all_local_peer_orgs,
            place: profile_name.place.clone(),
        });
    }

    for (file, name) in unclaimed_blocks {
        // The removal of a channel that the lock file knows has its own note.
        if !lock.channels.contains_key(name) && channels.iter().all(|channel| channel.name != *name)
        {
            problems.push(unused_block_note(file, name));
        }
    }

    // A profile that differs from the default channel name only in case is not worth a report.
    let has_only_default_profile = channels.iter().all(|channel| {
        channel.profile_name.eq_ignore_ascii_case(DEFAULT_CHANNEL)
            && channel.name == DEFAULT_CHANNEL
    });
    let has_derived_names = !invalid_profile_names.is_empty();
    if has_derived_names && !has_only_default_profile {
        let genesis_profile =
            system_channel.map(|system_channel| system_channel.profile_name.as_str());
        let derived_names = DerivedNames {
            channels: &channels,
            invalid_profile_names: &invalid_profile_names,
            genesis_profile,
        };
        problems.push(derived_names.problem(lock));
    }
    channels
}

/// The name for the only profile that has no valid one: that of the only stored block without a
/// profile, unless the project already has the channel `mychannel`.
fn default_name<'a>(unclaimed_blocks: &[(&String, &'a String)], lock: &Lock) -> &'a str {
    let has_default_channel = lock.channels.contains_key(DEFAULT_CHANNEL)
        || lock.guessed_channels.contains_key(DEFAULT_CHANNEL);
    match unclaimed_blocks {
        [(file, name)] if !has_default_channel && **file == format!("{name}.block") => name,
        _ => DEFAULT_CHANNEL,
    }
}

fn unused_block_note(file: &str, channel: &str) -> Problem {
    let message =
        format!("`{file}` is the genesis block of `{channel}`, which your files do not name");
    let mut help = format!(
        "to use it, write `network: {{channels: [{{name: {channel}, profile: PROFILE}}]}}` in network.yaml"
    );
    if file != format!("{channel}.block") {
        help += &format!(", and rename it to `{channel}.block`");
    }
    Problem::new(Code::UnusedGenesisBlock, message).help(help)
}
