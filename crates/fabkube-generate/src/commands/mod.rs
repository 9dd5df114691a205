//! The work of the offline commands other than `render`, and the offline preparation of live
//! commands, with a file for each command or group of commands. Each runs the stages of
//! [`crate::pipeline`] that it needs, and prints nothing.

mod caller;
mod certificates;
mod channels;
mod connect;
mod flow;
mod genesis;
mod packages;
mod parties;
mod restore;
mod review;
mod transactions;

pub use caller::{SelectedCaller, WantedCaller, wallets};
pub use certificates::{
    Signers, administrators, backup_key, certificates, generate_backup_key, generate_keys, renew,
    replace_authorities, replace_keys, revoke, seal, trust_backup_key, unseal, verify,
};
pub use channels::{ChannelUpdates, WantedOrg, channel_updates, organization, try_channel};
pub use connect::{LocalUser, WantedUser};
pub use flow::flow;
pub use genesis::{NewBlock, generate_blocks, new_block, replace_block};
pub use packages::{OrgPackage, WantedPackages, packages};
pub use parties::{Imported, export, import};
pub use restore::restore;
pub use review::{check, images};
pub use transactions::{
    anchors_transaction, channel_transaction, store_artifacts, store_channel_transactions,
};
