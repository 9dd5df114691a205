//! The channels that the files define, and the Fabric version for them. `channels` builds their
//! configuration.

mod required_features;
mod channels;
mod fabric_version;
mod names;
mod profiles;
mod system_channel;

pub(super) use channels::SelectedChannels;
pub(super) use fabric_version::{choose_version, inferred_version_reason, version_setting};
pub(super) use profiles::SelectedChannel;
pub(super) use required_features::{RequiredFeatures, version_dependent_keys};
