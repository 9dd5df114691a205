//! Names for channels that network.yaml does not name, derived from the names of their profiles.

use super::SelectedChannel;
use fabkube_diagnostics::{Code, Problem, help_with_new_network_hint};
use fabkube_network::{MAX_CHANNEL_NAME_LENGTH, is_channel_name_char};
use fabkube_project::lock::Lock;
use fabkube_yaml::Spanned;

/// The name of the channel if a single profile has no valid channel name.
pub(super) const DEFAULT_CHANNEL: &str = "mychannel";

/// Turns the name of a profile into a valid channel name.
pub(super) fn derive_channel_name(profile: &str) -> String {
    let name: String = profile
        .to_ascii_lowercase()
        .chars()
        .skip_while(|c| !c.is_ascii_lowercase())
        .map(|c| if is_channel_name_char(c) { c } else { '-' })
        .take(MAX_CHANNEL_NAME_LENGTH)
        .collect();
    if name.is_empty() {
        DEFAULT_CHANNEL.to_owned()
    } else {
        name
    }
}

/// Channel names that fabkube chose, because the names of the profiles are not valid for channels.
pub(super) struct DerivedNames<'a> {
    /// All channels that were derived from profiles, with their names.
    pub channels: &'a [SelectedChannel<'a>],
    /// The names of the profiles that are not valid as channel names.
    pub invalid_profile_names: &'a [&'a Spanned<String>],
    /// The profile of the system channel, if there is one.
    pub genesis_profile: Option<&'a str>,
}

impl DerivedNames<'_> {
    /// A note with the chosen names, or an error if they are ambiguous: two channels would have the
    /// same name, or several profiles could belong to the existing channel `mychannel`.
    pub(super) fn problem(&self, lock: &Lock) -> Problem {
        let names: Vec<String> = self
            .channels
            .iter()
            .map(|channel| channel.name.clone())
            .collect();
        let duplicate_index = index_of_first_duplicate(&names);
        let drops_locked_default_channel = lock.channels.contains_key(DEFAULT_CHANNEL)
            && !names.iter().any(|name| name == DEFAULT_CHANNEL);

        let problem = if let Some(index) = duplicate_index {
            let message = format!(
                "two profiles would get the same channel name `{}`",
                names[index]
            );
            let mut suggested_names = names.clone();
            suggested_names[index].push_str("-2");
            let help = format!(
                "set the names in network.yaml: `{}`",
                self.network_yaml_snippet(&suggested_names)
            );
            Problem::new(Code::AmbiguousChannelNames, message).help(help)
        } else if drops_locked_default_channel {
            let message = format!(
                "several profiles could belong to the existing channel `{DEFAULT_CHANNEL}`"
            );
            let mut suggested_names = names.clone();
            suggested_names[0] = String::from(DEFAULT_CHANNEL);
            let help = format!(
                "choose the profile in network.yaml, for example `{}`",
                self.network_yaml_snippet(&suggested_names)
            );
            Problem::new(Code::AmbiguousChannelNames, message)
                .help(help_with_new_network_hint(help))
        } else {
            let help = format!(
                "to use another name, add this to network.yaml and change `name`: `{}`",
                self.network_yaml_snippet(&names)
            );
            Problem::new(Code::GuessedChannelName, self.chosen_names_message()).help(help)
        };

        let places = self
            .invalid_profile_names
            .iter()
            .map(|name| name.place.clone());
        problem.at_places(places)
    }

    /// network.yaml with these names for the channels.
    fn network_yaml_snippet(&self, name_per_channel: &[String]) -> String {
        let genesis = self
            .genesis_profile
            .map(|profile| format!("genesisProfile: {profile}, "))
            .unwrap_or_default();
        let entries: Vec<String> = self
            .channels
            .iter()
            .zip(name_per_channel)
            .map(|(channel, name)| format!("{{name: {name}, profile: {}}}", channel.profile_name))
            .collect();
        format!("network: {{{genesis}channels: [{}]}}", entries.join(", "))
    }

    /// The message with the chosen names.
    fn chosen_names_message(&self) -> String {
        let mut clauses = Vec::new();
        for channel in self.channels {
            let profile = &channel.profile_name;
            let is_renamed = self
                .invalid_profile_names
                .iter()
                .any(|name| name.value == *profile);
            if is_renamed {
                clauses.push(format!(
                    "the profile `{profile}` becomes the channel `{}`",
                    channel.name
                ));
            }
        }
        clauses.join(", ")
    }
}

fn index_of_first_duplicate(names: &[String]) -> Option<usize> {
    (0..names.len()).find(|&index| names[..index].contains(&names[index]))
}
