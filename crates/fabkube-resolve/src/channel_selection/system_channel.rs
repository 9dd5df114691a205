//! The system channel that the files define, with its name and profile.

use super::SelectedChannel;
use super::profiles::{
    has_channels_with_consortiums, invalid_name_problem, is_consortium_channel,
    is_followed_channel, is_standalone_channel, is_system_channel, needs_system_channel,
    orderer_type, peer_orgs_that_order, unknown_profile_problem,
};
use fabkube_diagnostics::{Code, Problem, Problems};
use fabkube_network::{CreatedBy, check_channel_name};
use fabkube_project::Inputs;
use fabkube_project::configtx::{ConfigTx, Profile};
use fabkube_project::crypto_config::CryptoConfig;
use fabkube_project::lock::Lock;
use fabkube_project::network_file::ChannelEntry;
use fabkube_yaml::Spanned;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The default name of a system channel (fabric 1.4 `common/genesis`).
const DEFAULT_SYSTEM_CHANNEL: &str = "testchainid";

/// A system channel that the files define.
pub(super) struct SystemChannel<'a> {
    /// The name of the system channel's profile in configtx.yaml.
    pub profile_name: &'a Spanned<String>,
    name: Option<&'a Spanned<String>>,
}

/// Finds the system channel: that of `genesisProfile`, or of a profile with `Consortiums` if no
/// other channel works without one. `None` if the network has no system channel.
pub(super) fn find_system_channel<'a>(
    inputs: &'a Inputs,
    lock: &Lock,
    problems: &mut Problems,
) -> Option<SystemChannel<'a>> {
    let network_section = inputs.network.as_ref().map(|file| &file.content.network);
    let name = network_section.and_then(|section| section.system_channel_id.as_ref());
    if let Some(profile_name) = network_section.and_then(|section| section.genesis_profile.as_ref())
    {
        return Some(SystemChannel { profile_name, name });
    }

    let configtx = &inputs.configtx.as_ref()?.content;
    let profiles = &configtx.profiles;
    let mut candidates: Vec<&(Spanned<String>, Spanned<Profile>)> = profiles
        .iter()
        .filter(|(_, profile)| is_system_channel(profile))
        .collect();
    let channels_have_consortiums = has_channels_with_consortiums(configtx);
    if channels_have_consortiums {
        candidates.retain(|(_, profile)| !is_consortium_channel(profile));
    }
    let orderer_count = count_orderers(&inputs.crypto_config);

    let channel_entries = network_section
        .map(|section| section.channels.as_slice())
        .unwrap_or_default();
    let needs_system_channel = if channel_entries.is_empty() {
        !profiles
            .iter()
            .any(|(_, profile)| is_standalone_channel(profile))
    } else {
        let is_unambiguous = candidates.len() == 1 || channels_have_consortiums;
        // Without orderers, the system channel belongs to another company.
        let peer_orgs = &inputs.crypto_config.peer_orgs;
        let has_orderers = orderer_count > 0
            || candidates
                .iter()
                .flat_map(|(_, profile)| peer_orgs_that_order(profile))
                .any(|domain| peer_orgs.iter().any(|org| org.domain.value == domain));
        is_unambiguous && has_orderers && all_need_system_channel(channel_entries, configtx, lock)
    };
    if !needs_system_channel {
        return None;
    }

    candidates.sort_by_key(|(_, candidate)| !can_create_all_channels(candidate, configtx));
    let profile_name = choose_profile(&candidates, orderer_count, problems)?;

    if channels_have_consortiums && let Some(problem) = separate_services_problem(&candidates) {
        problems.push(problem);
        return Some(SystemChannel { profile_name, name });
    }

    // Only the order of the keys decides against these, and a tool may sort them.
    let is_any_complete = can_create_all_channels(&candidates.first()?.1, configtx);
    let rival = candidates.iter().find(|(name, profile)| {
        name.value != profile_name.value
            && can_create_all_channels(profile, configtx) == is_any_complete
            && !is_solo_with_several_orderers(profile, orderer_count)
    });
    if let Some((rival_name, _)) = rival {
        let message = format!(
            "the system channel uses the profile `{profile_name}`, but `{rival_name}` would fit \
             too, so reordering the profiles can change the network"
        );
        let help = format!(
            "to keep this profile, write `network: {{genesisProfile: {profile_name}}}` in \
             network.yaml"
        );
        let places = [&profile_name.place, &rival_name.place];
        problems.report_at_both(Code::GuessedSystemProfile, places, message, help);
    }
    Some(SystemChannel { profile_name, name })
}

/// The problem of system channels that share no orderer, like those of Fablo's groups. They are not
/// alternatives, but separate ordering services.
fn separate_services_problem(
    candidates: &[&(Spanned<String>, Spanned<Profile>)],
) -> Option<Problem> {
    let hosts = |profile: &Profile| -> BTreeSet<String> {
        let sections = profile.orderer.iter();
        sections
            .flat_map(|section| section.hosts())
            .map(str::to_owned)
            .collect()
    };
    let (first_name, first_profile) = candidates.first()?;
    let (other_name, _) = candidates[1..]
        .iter()
        .find(|(_, profile)| hosts(profile).is_disjoint(&hosts(first_profile)))?;

    let message = format!(
        "a network can have only one system channel, but `{first_name}` and `{other_name}` define \
         two, with different orderers"
    );
    let help = format!(
        "to order all channels with one of them, write `network: {{genesisProfile: {first_name}}}` in \
         network.yaml, and remove the other orderers from crypto-config.yaml"
    );
    Some(
        Problem::new(Code::NotOneSystemChannel, message)
            .at(&other_name.place)
            .at(&first_name.place)
            .help(help),
    )
}

/// Whether the consortiums of a system channel's profile have the members of all other profiles.
fn can_create_all_channels(system_profile: &Profile, configtx: &ConfigTx) -> bool {
    configtx.profiles.iter().all(|(_, profile)| {
        let (Some(name), Some(application)) = (&profile.consortium, &profile.application) else {
            return true;
        };
        let consortium = system_profile
            .consortiums
            .as_ref()
            .and_then(|all| all.get(name));
        consortium.is_some_and(|consortium| {
            application.organizations.iter().all(|member| {
                consortium
                    .organizations
                    .iter()
                    .any(|org| org.name.value == member.name.value)
            })
        })
    })
}

/// Whether network.yaml lists channels of this network, and each needs a system channel.
fn all_need_system_channel(
    entries: &[Spanned<ChannelEntry>],
    configtx: &ConfigTx,
    lock: &Lock,
) -> bool {
    let own_channel_entries: Vec<_> = entries
        .iter()
        .filter(|entry| !is_followed_channel(entry, configtx, lock))
        .collect();
    let implies_system_channel = |entry: &Spanned<ChannelEntry>| {
        // An entry without a line number comes from `--profile`, which asks for only that channel
        // and so implies no system channel.
        let is_from_file = entry.place.line().is_some();
        let profile_name = entry.profile.as_ref().unwrap_or(&entry.name);
        let profile = configtx.profiles.get(profile_name);
        is_from_file
            && profile.is_some_and(|profile| {
                let has_ignored_consortiums = is_consortium_channel(profile)
                    && profile.consortiums.is_some()
                    && has_channels_with_consortiums(configtx);
                needs_system_channel(profile) || has_ignored_consortiums
            })
    };
    !own_channel_entries.is_empty() && own_channel_entries.into_iter().all(implies_system_channel)
}

/// The name of the first candidate, or of one with Raft if the first cannot run all orderers.
fn choose_profile<'a>(
    candidates: &[&'a (Spanned<String>, Spanned<Profile>)],
    orderer_count: usize,
    problems: &mut Problems,
) -> Option<&'a Spanned<String>> {
    let (first_name, first_profile) = *candidates.first()?;
    if !is_solo_with_several_orderers(first_profile, orderer_count) {
        return Some(first_name);
    }

    let raft_candidate = candidates
        .iter()
        .copied()
        .find(|(_, profile)| orderer_type(profile) == Some("etcdraft"));
    let Some((raft_name, _)) = raft_candidate else {
        return Some(first_name);
    };

    let message = format!(
        "the system channel uses the profile `{raft_name}`, not `{first_name}`: `solo` supports \
         only one orderer, but crypto-config.yaml has {orderer_count}"
    );
    let help = format!(
        "to use `solo`, keep only one orderer in crypto-config.yaml and write `network: \
         {{genesisProfile: {first_name}}}` in network.yaml"
    );
    let places = [&raft_name.place, &first_name.place];
    problems.report_at_both(Code::GuessedChannelName, places, message, help);
    Some(raft_name)
}

fn is_solo_with_several_orderers(profile: &Profile, orderer_count: usize) -> bool {
    orderer_count > 1 && orderer_type(profile) == Some("solo")
}

fn count_orderers(crypto_config: &CryptoConfig) -> usize {
    crypto_config
        .orderer_orgs
        .iter()
        .map(|org| org.specs.len() + usize::try_from(org.template.count.value).unwrap_or_default())
        .sum()
}

/// The system channel to build, named by `systemChannelID`, else by the lock file, else
/// `testchainid`. `None` if its name is invalid or its profile is unknown, which is reported.
pub(super) fn wanted_system_channel<'a>(
    system_channel: &SystemChannel<'a>,
    configtx: &'a ConfigTx,
    lock: &Lock,
    problems: &mut Problems,
) -> Option<SelectedChannel<'a>> {
    let fallback_name = if lock.system_channel.is_empty() {
        DEFAULT_SYSTEM_CHANNEL
    } else {
        &lock.system_channel
    };
    let name = match system_channel.name {
        Some(name) => name.clone(),
        None => Spanned::new(
            fallback_name.to_owned(),
            system_channel.profile_name.place.clone(),
        ),
    };
    if let Err(reason) = check_channel_name(&name) {
        problems.push(invalid_name_problem(&name, &reason, &name.place));
        return None;
    }

    let Some(profile) = configtx.profiles.get(system_channel.profile_name) else {
        problems.push(unknown_profile_problem(
            &name,
            "genesisProfile",
            system_channel.profile_name,
            configtx,
        ));
        return None;
    };
    Some(SelectedChannel {
        name: name.value,
        profile_name: system_channel.profile_name.value.clone(),
        profile: Cow::Borrowed(profile),
        created_by: CreatedBy::SystemBlock,
        joining_org_names: None,
        place: name.place,
    })
}
