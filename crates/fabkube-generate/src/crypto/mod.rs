//! A network's certificates and private keys: reads and checks them in cryptogen's layout,
//! generates missing ones, and renews and revokes existing ones. Never deletes any without keeping
//! a copy.

mod armor;
mod arrange;
mod assemble;
mod backup_key;
mod bundle;
mod certificate;
mod chains;
mod check;
mod der;
mod describe;
mod encryption;
mod former;
mod found;
mod generate;
mod inventory;
mod issue;
mod key;
mod missing;
mod layout;
mod material;
mod msp;
mod ou_config;
mod plan;
mod public_keys;
mod recorded;
mod reissue;
mod renew;
mod revocations;
mod sealed;
mod secret;
mod shape;
mod signature;
mod signer;
mod signing_identity;
mod stages;
#[cfg(test)]
pub(crate) mod tests;
mod tls_chains;
mod trace;
mod trust;
mod unignored;
mod unnamed;
mod unused;
mod verify;
mod wallet;

pub use arrange::open_keys;
pub use backup_key::{
    BackupKey, BackupSecret, backup_key, backup_recipient, generate_backup_key, keeping_proofs,
    trust_backup_key,
};
pub use certificate::{Certificate, KeyKind, key_fingerprint};
pub use check::check_of_others;
pub use describe::describe;
pub use encryption::{Identities, Recipient};
pub use former::{FormerCa, FormerKeys, former_keys};
pub use inventory::{Entry, EntryRole, list};
pub use key::password;
pub use layout::{exclude_keys, tls_root, user_dir};
pub use material::{
    FabricCaKeys, HeldCertificate, IdentityPublic, Material, OrgPublic, OwnCertificates, PairKeys,
    PublicMaterial, TlsPublic,
};
pub use msp::{MspFolder, PemFile, only_certificates};
pub use ou_config::{NodeOus, OuConfig, OuIdentifier};
pub use plan::Usage;
pub use public_keys::public_keys;
pub use reissue::OldNames;
pub use renew::{
    Choice, Holder, NewAuthorities, NewAuthority, NewKeys, Renewed, Revoked, later, newer, renew,
    retire_admincerts, revoke, take_renewed,
};
pub use revocations::Revocations;
pub use sealed::{
    Audience, Sealed, Unsealed, seal, unseal, warn_of_undeployable, warn_of_unsealed,
};
pub use secret::Secret;
pub use signing_identity::{
    SigningIdentity, administrators, former_administrators, removed_administrators,
};
pub use stages::stage_in_cluster;
pub use tls_chains::{TlsChains, stored_tls_chains};
pub use trace::{issued, names_hosts_alone};
pub use trust::{ChannelMsp, Trusted};
pub use unignored::warn_of_unignored;
pub use unnamed::note_unnamed;
pub use verify::verify;
pub use wallet::{Credentials, Wallet, wallets};

use check::Check;
use found::FoundOrg;
use generate::Completed;
use missing::Missing;

use fabkube_model::diag::{Place, Problems, Progress, Stop};
use fabkube_model::lock::Lock;
use fabkube_model::network::{Network, OrgId};
use fabkube_model::store::Store;
use rayon::prelude::*;

/// The input of [`provision`].
#[derive(Clone, Copy)]
pub struct Request<'a> {
    pub network: &'a Network,
    /// `crypto-config/`.
    pub store: &'a Store,
    pub lock: &'a Lock,
    pub pinned: &'a [Pinned],
    pub rooted: &'a [Rooted],
    /// Whether missing files are errors, instead of being generated.
    pub is_frozen: bool,
    pub private_keys: PrivateKeys,
    /// Whether certificates must contain the hosts by which their nodes are dialled.
    pub checks_hosts: bool,
}

impl<'a> Request<'a> {
    /// For commands that generate no keys, and need no private ones.
    pub fn new(network: &'a Network, store: &'a Store, lock: &'a Lock) -> Self {
        Self {
            network,
            store,
            lock,
            pinned: &[],
            rooted: &[],
            is_frozen: true,
            private_keys: PrivateKeys::Optional,
            checks_hosts: true,
        }
    }
}

/// What a command needs of the private keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrivateKeys {
    /// None is opened, because the files may not have been reviewed. New certificates of existing
    /// CAs then stay unsigned.
    Unopened,
    /// The output does not contain them, but those that are here can sign.
    Optional,
    /// They are part of the output, so missing keys are errors.
    Required,
    /// Only an org that has any needs all of them (`crypto verify`). An org without any belongs to
    /// another company, or this is a copy for reviews.
    AllOrNone,
}

/// The public key of a consenter of this network, as a stored block names it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pinned {
    /// As in `fabkube.lock`.
    pub fingerprint: String,
    pub key: PinnedKey,
    /// The consenter's address: `orderer0.example.com:7050`.
    pub holder: String,
    pub place: Place,
}

/// The key by which a channel identifies a consenter: Raft uses its TLS key, BFT also its signing
/// key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PinnedKey {
    Tls,
    Signing,
}

impl PinnedKey {
    /// The folder of a node that contains it.
    fn folder(self) -> &'static str {
        match self {
            PinnedKey::Tls => "tls",
            PinnedKey::Signing => "msp",
        }
    }

    fn as_str(self) -> &'static str {
        match self {
            PinnedKey::Tls => "TLS key",
            PinnedKey::Signing => "signing key",
        }
    }
}

/// An org whose CAs are in a stored block. The channel would not accept new ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rooted {
    pub org: OrgId,
    pub channel: String,
    pub place: Place,
}

/// Checks the existing material, and adds what is missing to the store. Adds nothing if
/// `problems` has an error.
pub fn provision(
    request: &Request<'_>,
    progress: &dyn Progress,
    problems: &mut Problems,
) -> Result<Material, Stop> {
    let Request { network, store, .. } = *request;
    let found = found::read(network, store, problems)?;
    let without_ca = recorded::check(request, &found, problems)?;
    let missing = missing_of(network, &found);
    let of_orgs: Vec<Problems> = (&network.orgs, &found, &missing)
        .into_par_iter()
        .filter(|(org, ..)| !without_ca.contains(&org.id.index()))
        .map(|(org, found, missing)| {
            let mut problems = Problems::new();
            if request.is_frozen {
                missing.report(request, org, &mut problems);
            } else {
                missing.check(request, org, found, &mut problems);
            }
            Check::new(request, org, found, missing).run(&mut problems);
            problems
        })
        .collect();
    for of_org in of_orgs {
        problems.append(of_org);
    }
    problems.stop_on_errors()?;
    if missing.iter().all(Missing::is_empty) {
        return assemble::assemble(request, found, Vec::new());
    }

    let Completed { found, made } = keeping_proofs(network, store, || {
        generate::generate(request, found, &missing, progress)
    })?;
    if !missing_of(network, &found).iter().all(Missing::is_empty) {
        return Err(Stop::Internal(
            "the generated keys are not in the store".to_owned(),
        ));
    }
    assemble::assemble(request, found, made)
}

fn missing_of(network: &Network, found: &[FoundOrg]) -> Vec<Missing> {
    network
        .orgs
        .par_iter()
        .zip(found)
        .map(|(org, found)| Missing::of(org, found))
        .collect()
}
