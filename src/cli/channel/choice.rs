//! The options that select a channel.

use fabkube_project::ChannelChoice;

#[derive(Debug, clap::Args)]
pub(super) struct ChannelArgs {
    /// The channel's profile in configtx.yaml (default: as in network.yaml)
    #[arg(long, value_name = "PROFILE", requires = "channel")]
    profile: Option<String>,
    /// Only this channel
    #[arg(long, value_name = "NAME")]
    channel: Option<String>,
}

impl ChannelArgs {
    /// The channel and profile that the options select. `None` without `--channel`.
    pub(super) fn selected_channel(&self) -> Option<ChannelChoice> {
        self.channel.clone().map(|channel| ChannelChoice {
            name: channel,
            profile: self.profile.clone(),
        })
    }
}
