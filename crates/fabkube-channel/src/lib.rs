//! Channel configurations: genesis blocks, config updates and their signatures. The model defines
//! the channels; `crypto` provides the public parts of keys.
//!
//! Each module uses only those above it.

mod file;
mod config;
mod inspect;
mod encode;
mod update;
mod stored;
#[cfg(test)]
mod testing;

pub use config::consensus::OrdererType;
pub(crate) use config::membership::raft_quorum;
pub use config::membership::{Membership, bft_quorum};
pub use config::outline::Outline;
pub use config::policy::{
    commit_policy, encode_endorsement, endorsement_rule, implicit_collection_policies, msp_ids,
    signature_rule,
};
pub use config::signatures::{Verdict, certificate_of, verify_signatures};
pub use config::update_file::Wrapping;
pub(crate) use encode::creation::{
    AnchorPeersRequest, ArtifactFile, anchor_peers_transaction, creation_transaction,
    without_timestamp,
};
pub(crate) use encode::definition::{as_base64, chaincode_definition};
pub use encode::definition::{definition_digest, to_instantiation};
pub(crate) use encode::definition_json::definition_json;
pub use encode::definition_lines::definition_yaml;
pub(crate) use encode::deployment::encode_deployment_spec;
pub(crate) use encode::genesis::genesis_block;
pub use encode::input::AddressForm;
pub(crate) use encode::input::EncodingInput;
pub(crate) use encode::organization::org_group_json;
pub(crate) use encode::preflight::preflight;
pub use inspect::content::{ConsenterEntry, SettingContent};
pub use inspect::inspection::Inspection;
pub use inspect::msp::{MspContent, MspPart};
pub(crate) use inspect::summary::format_policy as format_json_policy;
pub(crate) use stored::artifacts::{
    Artifacts, ChannelBlock, ensure_genesis_blocks, new_block_for_existing_keys_note, stored_blocks,
};
pub use stored::followed::ImportedOrderer;
pub(crate) use stored::followed::{
    imported_orderers, missing_followed_block_problem, newest_block_file, stored_newest_block,
};
pub(crate) use stored::founding::{check_founders, first_external_participant, report_if_shared};
pub use stored::genesis::read_genesis_block;
pub(crate) use stored::genesis::{
    BlockContent, ReceivedBlock, read_config_block, sha256, without_peer_metadata,
};
pub(crate) use stored::history::{StoredChannels, read_stored_channels, stored_system_channel};
pub(crate) use stored::migration::{check_migration, migration_count};
pub(crate) use stored::overrides::OrdererHistory;
pub(crate) use stored::ownership::SAME_MSP_ID_HELP;
pub use update::changes::{ConfigChange, changes_between};
pub use update::compute::{ChannelUpdate, UpdateFormat};
pub use update::control::{ForeignRight, GrantingSetting, OwnOrg};
pub use update::current::{ConsensusState, RunningConfig, TargetConfig};
pub use update::edit::Edit;
pub(crate) use update::faults::Faults;
pub use update::order::{Operation, UpdateGroup, UpdateOrder};
pub(crate) use update::parts::{EditablePart, consenter_identities};
pub use update::proposal::{ProposalState, Review};
pub use update::setting_key::{SettingKey, SettingPart};
pub use update::settings::{ChannelSettings, Comparison, Setting, SettingHazard};
pub use update::signing::SignableUpdate;
pub(crate) use update::start::ChannelStart;
pub use update::wanted::WantedConfig;
pub(crate) use update::wanted::{LocalParts, local_parts, wanted_configs};
