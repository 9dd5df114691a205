//! The channels that the files define, and the Fabric version for them. `channels` builds their
//! configuration.

mod asked;
mod channels;
mod fabric_version;
mod names;
mod system_channel;

pub use asked::{Asked, keys_of_versions};
pub use channels::{Wanted, WantedChannels};
pub use fabric_version::{named_version, version, wanted as wanted_version};
