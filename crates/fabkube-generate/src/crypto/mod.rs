//! A network's certificates and private keys: reads and checks them in cryptogen's layout,
//! generates missing ones, and renews and revokes existing ones. Never deletes any without keeping
//! a copy.
//!
//! Each part uses only those before it, and so do the modules within the first three.

mod x509;
mod msp;
mod store;
mod rotate;

#[cfg(test)]
pub(crate) mod tests;

pub use msp::folder::{MspFolder, PemFile, only_certificates};
pub use msp::ou_config::{NodeOus, OuConfig, OuIdentifier};
pub use msp::revocations::Revocations;
pub use msp::trust::{ChannelMsp, Trusted};
pub use rotate::{
    Choice, Holder, NewAuthorities, NewAuthority, NewKeys, Renewed, Revoked, later, newer, renew,
    retire_admincerts, revoke, take_renewed,
};
pub use store::ca_rotation::stage_in_cluster;
pub use store::check::check_of_others;
pub use store::check::gitignore::warn_of_committable_keys;
pub use store::check::orphans::note_orphans;
pub use store::inventory::{Entry, EntryRole, list};
pub use store::layout::{exclude_keys, tls_root, user_dir};
pub use store::match_keys::open_keys;
pub use store::material::tls_chains::{TlsChains, stored_tls_chains};
pub use store::material::{
    FabricCaKeys, HeldCertificate, IdentityPublic, Material, OrgPublic, OwnCertificates, PairKeys,
    PublicMaterial, TlsPublic,
};
pub use store::provenance::{issued, names_hosts_alone};
pub use store::provision::provision;
pub use store::public_keys::public_keys;
pub use store::reader::retired::{RetiredCa, RetiredKeys, former_keys};
pub use store::request::{ConsenterKeyKind, KeyInBlock, OrgInBlock, PrivateKeys, Request};
pub use store::sealed::backup_key::{
    BackupKey, BackupSecret, backup_key, backup_recipient, generate_backup_key, keeping_proofs,
    trust_backup_key,
};
pub use store::sealed::encryption::{Identities, Recipient};
pub use store::sealed::{
    Audience, Sealed, Unsealed, seal, unseal, warn_of_undeployable, warn_of_unsealed,
};
pub use store::signing_identity::{
    SigningIdentity, administrators, former_administrators, removed_administrators,
};
pub use store::verify::verify;
pub use store::wallet::{Credentials, Wallet, wallets};
pub use x509::certificate::{Certificate, KeyKind, key_fingerprint};
pub use x509::describe::describe;
pub use x509::key::password;
pub use x509::profile::Usage;
pub use x509::reissue::OldNames;
pub use x509::secret::Secret;
