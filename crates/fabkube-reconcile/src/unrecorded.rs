//! Channels that only the nodes know. Their ledgers may be the only copy, so they are not deleted.

use crate::observed::Inventory;
use crate::owner::fetch_genesis_command;
use fabkube_desired::Desired;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::names;

/// Whether a channel is missing from the files, the records and the digests of Jobs.
pub(crate) fn is_unrecorded(channel: &str, desired: &Desired, inventory: &Inventory) -> bool {
    let digests_name = names::digests_config_map(&desired.name, channel);
    desired.channel(channel).is_none()
        && !inventory.records.contains_key(channel)
        && inventory
            .channel_digests
            .keys()
            .all(|key| key.name != digests_name)
}

/// The obstacle that a plan reports instead of deleting an unrecorded channel.
pub(crate) fn unrecorded_channel_problem(channel: &str) -> Problem {
    let message = format!(
        "your files lack the channel `{channel}`; fabkube has no record of it, and keeps its ledgers"
    );
    Problem::new(Code::UnrecordedChannel, message).help(adoption_help(channel))
}

/// How to adopt or remove an unrecorded channel.
pub(crate) fn adoption_help(channel: &str) -> Advice {
    advice!(
        "to adopt it, add it to network.yaml, run {} in the folder of `fabkube.lock` unless you \
         have that block, and run {}; to remove it, adopt it first, then delete it from \
         network.yaml, and apply again (`fabkube explain FK1093`)",
        fetch_genesis_command(channel, &format!("{channel}.block")),
        command::apply()
    )
}
