//! Runs the stages in order. [`network`] reads a project, and [`build()`] turns that network into
//! keys, blocks and objects, all in memory. Only [`Stores::save`] writes them.

mod build;
mod bundle;
mod caller;
mod certificates;
mod channels;
mod ci;
mod connect;
mod descriptions;
mod environments;
mod first_blocks;
mod flow;
mod generate;
mod genesis_edits;
mod ignored;
mod input_files;
mod jobs;
mod load;
mod lock_file;
mod namespace;
mod new_network;
mod options;
mod packages;
mod parties;
mod review;
mod stores;
mod transactions;

pub use build::{Build, build, build_despite_faults};
pub use bundle::add_checksums;
pub use caller::{SelectedCaller, WantedCaller, wallets};
pub use certificates::{
    Signers, administrators, backup_key, certificates, generate_backup_key, generate_keys, renew,
    replace_authorities, replace_keys, revoke, seal, trust_backup_key, unseal, verify,
};
pub use channels::{ChannelUpdates, WantedOrg, channel_updates, organization, try_channel};
pub use ci::KeyLifetime;
pub use connect::{LocalUser, WantedUser};
pub use environments::RenderedObjects;
pub use first_blocks::{NewBlock, generate_blocks, new_block, replace_block};
pub use flow::flow;
pub use generate::{Generated, deployed_material, generate, imported_orderers};
pub use ignored::{commit_advice, warn_of_ignored};
pub use load::network;
pub use lock_file::{locked_blocks, locked_namespaces, save_stages};
pub use new_network::restore;
pub use options::{Mode, Options};
pub use packages::{OrgPackage, WantedPackages, packages};
pub use parties::{Imported, export, import};
pub use review::{check, images};
pub use stores::{Additions, Saved, Stores};
pub use transactions::{
    anchors_transaction, channel_transaction, store_artifacts, store_channel_transactions,
};
