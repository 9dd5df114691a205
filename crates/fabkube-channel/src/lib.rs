//! Channel configurations: genesis blocks, config updates and their signatures. The model defines
//! the channels; `crypto` provides the public parts of keys.
//!
//! Each module uses only those above it.
//!
//! Start reading at [`ensure_genesis_blocks`] for a new channel, and at [`RunningConfig`] for the
//! update of a running one.

mod file;
mod config;
mod inspect;
mod encode;
mod update;
mod stored;
#[cfg(test)]
mod testing;

pub use config::consensus::{OrdererType, is_bft};
pub use config::membership::{Membership, bft_quorum, raft_quorum};
pub use config::outline::Outline;
pub use config::policy::{
    commit_policy, encode_endorsement, endorsement_rule, implicit_collection_policies, msp_ids,
    signature_rule,
};
pub use config::signatures::{Verdict, certificate_of, verify_signatures};
pub use config::update_file::Wrapping;
pub use encode::approved_definition::{
    DefinitionDifference, can_write_definition, decode_definition_argument,
};
pub use encode::creation::{
    AnchorPeersRequest, ArtifactFile, anchor_peers_transaction, creation_transaction,
    without_timestamp,
};
pub use encode::definition::{
    as_base64, chaincode_definition, definition_digest, to_instantiation,
};
pub use encode::definition_json::definition_json;
pub use encode::definition_lines::{
    OPTIONAL_DEFINITION_KEYS, default_definition, definition_diff_lines, definition_yaml,
    definition_yaml_lines,
};
pub use encode::deployment::encode_deployment_spec;
pub use encode::genesis::genesis_block;
pub use encode::input::{AddressForm, EncodingInput};
pub use encode::organization::org_group_json;
pub use encode::preflight::preflight;
pub use inspect::content::{ConsenterEntry, SettingContent};
pub use inspect::inspection::Inspection;
pub use inspect::msp::{MspContent, MspPart};
pub use inspect::summary::format_policy as format_json_policy;
pub use stored::artifacts::{
    Artifacts, ChannelBlock, ensure_genesis_blocks, new_block_for_existing_keys_note, stored_blocks,
};
pub use stored::drift::check_kept_block;
pub use stored::followed::{
    ImportedOrderer, imported_orderers, missing_followed_block_problem, newest_block_file,
    stored_newest_block,
};
pub use stored::founding::{check_founders, first_external_participant, report_if_shared};
pub use stored::genesis::{
    BlockContent, ReceivedBlock, read_config_block, read_genesis_block, sha256,
    without_peer_metadata,
};
pub use stored::history::{StoredChannels, read_stored_channels, stored_system_channel};
pub use stored::kept::{
    KeptBlock, kept_blocks, replace_genesis_block, warn_of_missing_kept_blocks,
};
pub use stored::migration::{check_migration, migration_count};
pub use stored::overrides::{OrdererHistory, OrdererSet};
pub use stored::ownership::SAME_MSP_ID_HELP;
pub use update::changes::{ConfigChange, changes_between};
pub use update::compute::{ChannelUpdate, UpdateFormat};
pub use update::control::{ForeignRight, GrantingSetting, OwnOrg};
pub use update::current::{ConsensusState, RunningConfig, TargetConfig};
pub use update::desired::{DesiredConfig, LocalParts, desired_configs, local_parts};
pub use update::edit::Edit;
pub use update::faults::Faults;
pub use update::known_values::KnownValues;
pub use update::order::{Operation, UpdateGroup, UpdateOrder};
pub use update::parts::{EditablePart, consenter_identities};
pub use update::proposal::{ProposalState, Review};
pub use update::setting_key::{SettingKey, SettingPart};
pub use update::settings::{ChannelSettings, Comparison, Setting, SettingHazard};
pub use update::signing::SignableUpdate;
pub use update::start::{ChannelStart, RenamedOrg};
