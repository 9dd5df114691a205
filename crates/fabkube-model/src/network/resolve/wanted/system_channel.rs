//! The system channel that the files define, with its name and profile.

use super::Wanted;
use super::channels::{
    bad_name, is_followed, is_standalone_channel, is_system_channel, needs_system_channel,
    orderer_type, unknown_profile,
};
use crate::diag::{Code, Problems};
use crate::input::Inputs;
use crate::input::configtx::{ConfigTx, Profile};
use crate::input::crypto_config::CryptoConfig;
use crate::lock::Lock;
use crate::network::{CreatedBy, check_channel_name};
use crate::yaml::Spanned;

/// The default name of a system channel (fabric 1.4 `common/genesis`).
const DEFAULT_SYSTEM_CHANNEL: &str = "testchainid";

/// A system channel that the files define.
pub(super) struct SystemChannel<'a> {
    /// The name of the system channel's profile in configtx.yaml.
    pub profile: &'a Spanned<String>,
    name: Option<&'a Spanned<String>>,
}

/// Finds the system channel: that of `genesisProfile`, or of a profile with `Consortiums` if no
/// other channel works without one. `None` if the network has no system channel.
pub(super) fn system_channel<'a>(
    inputs: &'a Inputs,
    lock: &Lock,
    problems: &mut Problems,
) -> Option<SystemChannel<'a>> {
    let section = inputs
        .network
        .as_ref()
        .map(|network| &network.content.network);
    let name = section.and_then(|section| section.system_channel_id.as_ref());
    if let Some(profile) = section.and_then(|section| section.genesis_profile.as_ref()) {
        return Some(SystemChannel { profile, name });
    }
    let configtx = &inputs.configtx.as_ref()?.content;
    let profiles = &configtx.profiles;
    let candidates: Vec<&(Spanned<String>, Spanned<Profile>)> = profiles
        .iter()
        .filter(|(_, profile)| is_system_channel(profile))
        .collect();
    let orderers = count_orderers(&inputs.crypto_config);
    let is_needed = match section.map_or(&[][..], |section| &section.channels) {
        [] => !profiles
            .iter()
            .any(|(_, profile)| is_standalone_channel(profile)),
        // Without orderers, the system channel belongs to another company. `--profile` asks for
        // only one channel.
        listed => {
            let mut own = listed
                .iter()
                .filter(|entry| !is_followed(entry, configtx, lock))
                .peekable();
            candidates.len() == 1
                && orderers > 0
                && own.peek().is_some()
                && own.all(|entry| {
                    let profile = profiles.get(entry.profile.as_ref().unwrap_or(&entry.name));
                    entry.place.line().is_some()
                        && profile.is_some_and(|profile| needs_system_channel(profile))
                })
        }
    };
    if !is_needed {
        return None;
    }

    let (first, first_profile) = candidates.first()?;
    let replacement = if orderers > 1 && orderer_type(first_profile) == Some("solo") {
        candidates
            .iter()
            .find(|(_, profile)| orderer_type(profile) == Some("etcdraft"))
    } else {
        None
    };
    let Some((profile, _)) = replacement else {
        return Some(SystemChannel {
            profile: first,
            name,
        });
    };
    let message = format!(
        "the system channel uses the profile `{profile}`, not `{first}`: `solo` supports only one \
         orderer, but crypto-config.yaml has {orderers}"
    );
    let help = format!(
        "to use `solo`, keep only one orderer in crypto-config.yaml and write `network: \
         {{genesisProfile: {first}}}` in network.yaml"
    );
    let places = [&profile.place, &first.place];
    problems.report_at_both(Code::GuessedChannelName, places, message, help);
    Some(SystemChannel { profile, name })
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
    system: &SystemChannel<'a>,
    configtx: &'a ConfigTx,
    lock: &Lock,
    problems: &mut Problems,
) -> Option<Wanted<'a>> {
    let name = match (system.name, lock.system_channel.as_str()) {
        (Some(name), _) => name.clone(),
        (None, "") => Spanned::new(
            DEFAULT_SYSTEM_CHANNEL.to_owned(),
            system.profile.place.clone(),
        ),
        (None, known) => Spanned::new(known.to_owned(), system.profile.place.clone()),
    };
    if let Err(reason) = check_channel_name(&name) {
        problems.push(bad_name(&name, &reason, &name.place));
        return None;
    }
    let Some(profile) = configtx.profiles.get(system.profile) else {
        problems.push(unknown_profile(
            &name,
            "genesisProfile",
            system.profile,
            configtx,
        ));
        return None;
    };
    Some(Wanted {
        name: name.value,
        profile_name: system.profile.value.clone(),
        profile,
        created_by: CreatedBy::SystemBlock,
        members: None,
        place: name.place,
    })
}
