//! Turns a network into keys, blocks, packages and manifests. [`pipeline`] runs these stages in
//! order. Nothing here opens a connection.
//!
//! Each module uses only those above it. The crate exists only for fabkube, and has no stable API.

mod crypto;
mod channel;
mod chaincode;
mod party;
mod profile;
mod graph;
mod render;
pub mod output;
mod cluster_config;
pub mod desired;
pub mod pipeline;

pub use chaincode::image;
pub use channel::{
    AddressForm, Change, Comparison, ConsensusState, Current, Edit, Form, Inspection, Membership,
    Operation, Outline, Part, Review, Setting, SettingHazard, SettingKey, Settings, Signable,
    Standing, Update, UpdateGroup, UpdateOrder, Verdict, Wanted, Wrapping,
    between as changes_between, certificate_of, commit_policy, definition_digest, endorsement,
    endorsement_rule, first_block, implicit_collection_policies, instantiation, msp_ids,
    signature_rule, verdicts,
};
pub use cluster_config::{DnsNames, Kind, Outside, Proxy, rewrites as dns_rewrites};
pub use crypto::{
    Audience, BackupKey, Certificate, Choice as RenewalChoice, Credentials,
    Entry as CertificateEntry, EntryRole, Holder, Identities, MspFolder, NewAuthorities,
    NewAuthority, NewKeys, OldNames, PrivateKeys, Recipient, Renewed, Request as KeyRequest,
    RetiredKeys, Revocations, Revoked, Sealed, SigningIdentity, Unsealed, Usage, Wallet,
    administrators, backup_recipient, check_of_others, former_administrators, former_keys,
    key_fingerprint, open_keys, removed_administrators, stage_in_cluster, wallets,
    warn_of_committable_keys, warn_of_unsealed,
};
pub use graph::{Graph, Lane, NodeBox, OrgBox, svg};
pub use party::{
    ExportOptions, ExternalAccess, LocalState, Machines, PartyFile, Readers, Services,
    read as read_import,
};
pub use profile::Profile;
pub use render::{
    Manifest, Masking, Origin, ScopeBuilder, SecretsMode, Template, Templates, check_templates,
    secret_store_entry,
};
