//! The channels that the files define, and the Fabric version for them. `channels` builds their
//! configuration.

mod required_features;
mod channels;
mod fabric_version;
mod names;
mod system_channel;

pub use channels::{Wanted, WantedChannels};
pub use fabric_version::{named_version, version, wanted as wanted_version};
pub use required_features::{RequiredFeatures, keys_of_versions};
