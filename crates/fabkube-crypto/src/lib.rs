//! A network's certificates and private keys: reads and checks them in cryptogen's layout,
//! generates missing ones, and renews and revokes existing ones. Never deletes any without keeping
//! a copy.
//!
//! Each part uses only those before it, and so do the modules within the first three.
//!
//! Start reading at [`provision`], which returns the [`Material`] of a network.

mod x509;
mod msp;
mod store;
mod rotate;

#[cfg(test)]
pub(crate) mod tests;

pub use msp::folder::{MspFolder, PemFile, keep_public_pem_blocks};
pub use msp::ou_config::{OuConfig, OuIdentifier, RoleOus};
pub use msp::revocations::Revocations;
pub use msp::trust::{ChannelMsp, TrustedItem};
pub use rotate::{
    CaReplacementSelection, CertificateHolder, KeyReplacementSelection, RenewalOutcome,
    RenewalSelection, Renewed, ReplacedCa, ReplacedKeys, RevocationSelection, Revoked,
    archive_and_replace, newer_of_same_holder, newer_with_same_key, renew, revoke,
};
pub use store::ca_rotation::rotation_in_cluster;
pub use store::check::check_external_msp;
pub use store::check::counted_twice::{multi_signer_rules, warn_of_keys_counted_twice};
pub use store::check::gitignore::{
    gitignore_existing_keys, protect_existing_keys, warn_of_committable_keys, warn_of_keys_among,
};
pub use store::check::orphans::note_orphaned_folders;
pub use store::expired_ca::{ExpiredCa, time_shift_help, upgrade_for_expired_tls_ca};
pub use store::expiry::{CertificateValidity, expiry_help, renewal_help};
pub use store::inventory::{CertificateEntry, EntryRole, list_certificates};
pub use store::layout::{is_archive_dir, tls_root_path, user_dir};
pub use store::match_keys::open_key_store;
pub use store::material::tls_chains::{TlsChains, stored_tls_chains};
pub use store::material::{
    Material, MemberCerts, MemberKeys, OrgCerts, OwnCertificates, PublicMaterial, TlsCerts,
    UserCerts, UserKeys,
};
pub use store::provenance::{find_fabkube_tls_certificate, lacks_service_sans};
pub use store::provision::provision;
pub use store::public_keys::public_key_fingerprints;
pub use store::reader::retired::{RetiredCa, RetiredKeys, archived_msps, retired_orderer_keys};
pub use store::replaced::{NetworkArchive, artifact_files, warn_of_current_keys_in_archives};
pub use store::request::{ConsenterKeyKind, KeyInBlock, KeyRequest, KeyRequirement, OrgInBlock};
pub use store::sealed::backup_key::{
    BackupKey, backup_key, backup_recipient, generate_backup_key, resolve_backup_proofs,
    trust_backup_key, with_backup_proofs_updated,
};
pub use store::sealed::encryption::{Identities, Recipient, generate_identity};
pub use store::sealed::{
    Access, Consent, ListedRecipient, RecipientList, SealCounts, SealedFile, UnsealCounts,
    check_list_fits_files, confirmed_lists, count_keys_of_other_lists, has_confirmed_list,
    is_admin_key, is_ca_key, key_ids, keys_added_since, readmission_problem, remove_outdated_files,
    require_list, reseal, seal, seal_new_keys, sealed_files, set_identity_source, unseal,
    unseal_in_memory, unseal_to_disk, warn_if_undeployable, warn_of_unsealed_keys,
};
pub use store::signing_identity::{
    SigningIdentity, administrators_of_removed_orgs, former_administrators, read_administrators,
};
pub use store::unfit::{hide_unusable_keys, is_for_other_namespace};
pub use store::users::{Leaver, Leavers, OrgUsers, record_stored_users};
pub use store::verify::verify;
pub use store::wallet::{Credentials, Wallet, read_wallets};
pub use x509::certificate::{Certificate, KeyKind, key_fingerprint};
pub use x509::describe::describe;
pub use x509::key::derive_password;
pub use x509::lifetime::{DateSelection, Lifetime};
pub use x509::profile::Usage;
pub use x509::prometheus::PrometheusIdentity;
pub use x509::reissue::SanRetention;
pub use x509::secret::Secret;
