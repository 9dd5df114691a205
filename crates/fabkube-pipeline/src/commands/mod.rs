//! The work of the offline commands other than `render`, and the offline preparation of live
//! commands, with a file for each command or group of commands. Each runs the stages of
//! [`crate`] that it needs, and prints nothing.

mod caller;
mod certificates;
mod channels;
mod connect;
mod flow;
mod genesis;
mod key_change;
mod packages;
mod parties;
mod restore;
mod review;
mod transactions;

pub use caller::{CallerOptions, SelectedCaller, load_wallets};
pub use certificates::{
    Signers, backup_key, generate_backup_key, generate_keys, list_certificates,
    load_administrators, renew, replace_cas, replace_keys, revoke, seal, seal_network,
    trust_backup_key, unseal, verify_keys,
};
pub use channels::{
    ChannelUpdates, OrgSelector, channel_updates, organization_json, try_load_channel_config,
};
pub use connect::{LocalUser, UserOptions};
pub use flow::render_flow;
pub use genesis::{NewBlock, generate_blocks, new_block, replace_block};
pub use packages::{OrgPackage, PackageSelector, build_packages};
pub use parties::{Imported, export, import};
pub use restore::restore;
pub use review::{check, check_committable_files, required_images};
pub use transactions::{
    anchor_peers_transaction, channel_transaction, store_artifacts, store_channel_transactions,
};
