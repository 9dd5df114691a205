//! The project's key for backups: an age identity that encrypts them, and an HMAC key that is
//! derived from it, because age does not say who wrote a file.
//!
//! A pull request can replace `backup.pub`, the sealed identity, and even the identity itself,
//! because git overwrites ignored files. So `backup.pub` has a *proof* for each administrator: a
//! value that only its private key can derive from the public key. fabkube uses an identity only if
//! all administrators whose keys are here have a proof for it.

use super::encryption::{self, DecryptFailure, Identities, Recipient};
use super::short_digest;
use crate::msp::folder::read_private_keys;
use crate::store::reader::{self, StoredOrg};
use crate::store::request::{KeyRequest, KeyRequirement};
use crate::store::{layout, spare_keys};
use crate::x509::profile::Member;
use crate::x509::secret::Secret;
use age::secrecy::ExposeSecret;
use age::x25519;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Stop, advice, command};
use fabkube_fs::SecretBytes;
use fabkube_fs::conflict::MergeConflict;
use fabkube_network::{Network, Org};
use fabkube_project::store::Store;
use hkdf::Hkdf;
use ring::hmac;
use sha2::Sha256;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use zeroize::Zeroizing;

const HEADER: &str =
    "# The public key for backups. The proofs tie it to the keys of your administrators.\n";

const PROOF_PREFIX: &str = "# proof: ";

const HMAC_KEY_PURPOSE: &str = "backup index";

/// The project's key that encrypts and authenticates backups. It cannot be printed.
#[derive(Clone)]
pub struct BackupKey {
    recipient: Recipient,
    hmac: hmac::Key,
    /// The private key that decrypts backups. Empty in the CronJob, which cannot read backups.
    identity: Arc<Identities>,
}

/// The parts of a [`BackupKey`] that the backup CronJob gets: enough to write backups, but not to
/// read them.
#[derive(Debug)]
pub struct BackupSecret {
    /// The public key that encrypts backups: `age1…`.
    pub recipient: String,
    /// The HMAC key that authenticates backups, in hex.
    pub hmac_key: Secret,
}

impl BackupKey {
    /// A new key that is stored nowhere.
    pub fn random() -> Self {
        Self::from_identity(x25519::Identity::generate())
    }

    /// A key that can write backups but not decrypt them, from the values of a `BackupSecret`.
    /// `None` if they are invalid.
    pub fn for_writing(recipient: &[u8], hmac_key: &[u8]) -> Option<Self> {
        if hmac_key.is_empty() {
            return None;
        }
        Some(Self {
            recipient: str::from_utf8(recipient).ok()?.parse().ok()?,
            hmac: hmac::Key::new(hmac::HMAC_SHA256, hmac_key),
            identity: Arc::default(),
        })
    }

    fn from_identity(identity: x25519::Identity) -> Self {
        Self {
            recipient: Recipient::Age(identity.to_public()),
            hmac: hmac::Key::new(hmac::HMAC_SHA256, derive_hmac_key(&identity).as_bytes()),
            identity: Arc::new(identity.into()),
        }
    }

    /// The public key that encrypts backups: `age1…`.
    pub fn recipient(&self) -> String {
        self.recipient.to_string()
    }

    /// Appends the encrypted form of `plain` to `output`.
    pub fn encrypt(&self, plain: &[u8], output: Vec<u8>) -> io::Result<Vec<u8>> {
        encryption::encrypt(std::slice::from_ref(&self.recipient), None, plain, output)
    }

    /// A reader for the decrypted content of a file. Fails if the file is damaged or for another
    /// key. Success does not show who wrote it: anybody can encrypt.
    pub fn decrypt<'f>(&self, file: &'f [u8]) -> Result<impl Read + use<'f>, DecryptFailure> {
        self.identity.reader(file)
    }

    /// The HMAC-SHA256 of a message.
    pub fn mac(&self, message: &[u8]) -> [u8; 32] {
        let tag = hmac::sign(&self.hmac, message);
        std::array::from_fn(|index| tag.as_ref()[index])
    }

    /// The result of [`Self::mac`], in hex.
    pub fn mac_hex(&self, message: &[u8]) -> String {
        hex::encode(self.mac(message))
    }

    /// Whether `tag` is the result of [`Self::mac_hex`] for this message. Compares in constant
    /// time.
    pub fn verify_tag(&self, message: &[u8], tag: &str) -> bool {
        hex::decode(tag).is_ok_and(|tag| hmac::verify(&self.hmac, message, &tag).is_ok())
    }
}

fn derive_hmac_key(identity: &x25519::Identity) -> Zeroizing<String> {
    let text = identity.to_string();
    let mut key = Zeroizing::new([0; 32]);
    // This fails only for far longer outputs.
    let _ = Hkdf::<Sha256>::new(None, text.expose_secret().as_bytes())
        .expand(b"fabkube backup index", key.as_mut_slice());
    Zeroizing::new(hex::encode(key.as_slice()))
}

fn parse_identity(file: &[u8]) -> Option<x25519::Identity> {
    let text = str::from_utf8(file).ok()?;
    encryption::non_comment_lines(text).next()?.parse().ok()
}

/// The public key (`age1…`) of the age identity in a file; `None` if the file has none.
pub(crate) fn recipient_of(file: &[u8]) -> Option<String> {
    Some(parse_identity(file)?.to_public().to_string())
}

/// The content of `backup.pub`: the public key for backups, and the administrators' proofs. age can
/// read it as a file of recipients.
pub(crate) struct BackupPublicFile {
    /// The public key for backups: `age1…`.
    pub recipient: String,
    /// The [`short_digest`] of the administrator's key that has derived a proof, by proof.
    key_digests_by_proof: BTreeMap<String, String>,
}

impl BackupPublicFile {
    fn new(recipient: String) -> Self {
        Self {
            recipient,
            key_digests_by_proof: BTreeMap::new(),
        }
    }

    /// Reads `backup.pub`; `None` if it is missing, or has no public key. Fails if it has two
    /// different keys, as after a merge conflict.
    pub(crate) fn read(store: &Store) -> Result<Option<Self>, Stop> {
        let Some(bytes) = store.read(layout::BACKUP_PUBLIC_KEY.as_ref())? else {
            return Ok(None);
        };
        let text = String::from_utf8_lossy(&bytes);
        let recipients: Vec<x25519::Recipient> = encryption::non_comment_lines(&text)
            .filter_map(|line| line.parse().ok())
            .collect();
        let Some(first_recipient) = recipients.first() else {
            return Ok(None);
        };
        let has_merge_conflict = recipients
            .iter()
            .any(|recipient| recipient != first_recipient);
        if has_merge_conflict {
            return Err(backup_key_error(
                store,
                layout::BACKUP_PUBLIC_KEY,
                "this file has a merge conflict between two keys for backups",
                "take the whole file from the branch whose key has encrypted your backups",
            ));
        }

        let key_digests_by_proof = text
            .lines()
            .filter_map(|line| line.trim_end().strip_prefix(PROOF_PREFIX))
            .filter_map(|entry| entry.split_once(' '))
            .map(|(proof, key_digest)| (proof.to_owned(), key_digest.to_owned()))
            .collect();
        Ok(Some(Self {
            recipient: first_recipient.to_string(),
            key_digests_by_proof,
        }))
    }

    /// The proofs that the keys in the keystore of an org's administrator derive.
    fn key_digests_by_proof(
        &self,
        org: &Org,
        store: &Store,
    ) -> Result<BTreeMap<String, String>, Stop> {
        let Some(admin) = org.admin() else {
            return Ok(BTreeMap::new());
        };
        let keys = read_private_keys(store, &layout::keystore(org, Member::User(admin)))?;
        let purpose = format!("backup key {}", self.recipient);
        Ok(keys
            .iter()
            .filter_map(|key| {
                let proof = key.derive_proof(&purpose)?;
                let key_digest = short_digest(&key.fingerprint()?);
                Some((proof, key_digest))
            })
            .collect())
    }

    /// The problem of an org whose `Admin` has no proof in `backup.pub`, as can happen after a
    /// merge. Needs no private key.
    pub(crate) fn missing_proof_problem(
        &self,
        store: &Store,
        org: &Org,
        stored_org: &StoredOrg,
    ) -> Option<Problem> {
        let (admin, stored_admin) = stored_org
            .members_of(org)
            .find(|(member, _)| member.is_org_admin())?;
        let admin_key_digest = short_digest(&stored_admin.identity.key_fingerprint()?);
        let has_proof = self
            .key_digests_by_proof
            .values()
            .any(|key_digest| *key_digest == admin_key_digest);
        if has_proof {
            return None;
        }

        let message = format!(
            "`{}` has not confirmed the key for backups, so a clone cannot unseal it",
            admin.common_name()
        );
        let help = advice!(
            "where that administrator's key is, run {} with the last line of `backup.pub` in a \
             commit that you trust, and commit",
            command::fabkube("backup trust KEY")
        );
        let place = store.place(layout::BACKUP_PUBLIC_KEY.as_ref());
        Some(
            Problem::new(Code::MissingBackupProof, message)
                .at(&place)
                .help(help),
        )
    }

    /// Whether an administrator's key is here, and every key in their folders has a proof. A pull
    /// request can add keys with proofs, so one of them must also fit the certificate.
    fn is_confirmed_by_admins(&self, network: &Network, store: &Store) -> Result<bool, Stop> {
        let mut has_confirming_admin = false;
        for org in &network.orgs {
            let Some(admin) = org.admin() else { continue };
            let expected_proofs = self.key_digests_by_proof(org, store)?;
            // Each key in the administrator's keystore derives one proof.
            let has_private_key = !expected_proofs.is_empty();
            if !has_private_key {
                continue;
            }

            let stored_admin = reader::read_member(org, Member::User(admin), store)?.value;
            let has_all_proofs = expected_proofs
                .keys()
                .all(|proof| self.key_digests_by_proof.contains_key(proof));
            let key_matches_certificate = stored_admin.identity.key().is_some();
            if !key_matches_certificate || !has_all_proofs {
                return Ok(false);
            }
            has_confirming_admin = true;
        }
        Ok(has_confirming_admin)
    }

    /// Fails unless the store has an administrator's private key, and all such keys confirm this
    /// public key.
    pub(crate) fn check_confirmed_by_admins(
        &self,
        network: &Network,
        store: &Store,
    ) -> Result<(), Stop> {
        if !self.is_confirmed_by_admins(network, store)? {
            return Err(untrusted_key_error(store));
        }
        Ok(())
    }

    /// Writes `backup.pub`, with added proofs of the administrators whose keys are here. Fails if
    /// it would have no proof.
    fn write_with_admin_proofs(mut self, network: &Network, store: &Store) -> Result<(), Stop> {
        for org in &network.orgs {
            let proofs = self.key_digests_by_proof(org, store)?;
            self.key_digests_by_proof.extend(proofs);
        }
        if self.key_digests_by_proof.is_empty() {
            let message = "the key for backups needs the private key of an administrator";
            let help = advice!(
                "in a clone, run {} first; for a new network, run {}",
                command::fabkube("crypto unseal -i KEY"),
                command::fabkube("crypto generate")
            );
            return Err(Problem::new(Code::MissingPrivateKey, message)
                .help(help)
                .into());
        }

        self.write(store)
    }

    fn write(&self, store: &Store) -> Result<(), Stop> {
        let mut text = HEADER.to_owned();
        for (proof, key_digest) in &self.key_digests_by_proof {
            text += &format!("{PROOF_PREFIX}{proof} {key_digest}\n");
        }
        text += &format!("{}\n", self.recipient);
        store.replace(layout::BACKUP_PUBLIC_KEY.as_ref(), text.as_bytes())?;
        Ok(store.sync_to_disk()?)
    }
}

/// Keeps the proofs of both sides, if a merge has left a conflict in `backup.pub`.
pub fn resolve_backup_proofs(store: &Store) -> Result<(), Stop> {
    let text = store.read(layout::BACKUP_PUBLIC_KEY.as_ref())?;
    if text.is_some_and(|text| MergeConflict::find(&text).is_some())
        && let Some(public_file) = BackupPublicFile::read(store)?
    {
        public_file.write(store)?;
    }
    Ok(())
}

fn backup_key_error(store: &Store, file: &str, message: &str, help: impl Into<Advice>) -> Stop {
    let place = store.place(file.as_ref());
    Problem::new(Code::NoBackupKey, message)
        .at(&place)
        .help(help)
        .into()
}

fn untrusted_key_error(store: &Store) -> Stop {
    backup_key_error(
        store,
        layout::BACKUP_PUBLIC_KEY,
        "the keys of your administrators do not confirm the key for backups",
        advice!(
            "if their keys are missing, run {}. Otherwise, somebody may have replaced \
             `backup.pub` or `backup.key`: restore both. If you have replaced an administrator's \
             key by hand, on another branch, or in a run that was interrupted, run {} with the \
             last line of an older commit of `backup.pub`",
            command::fabkube("crypto unseal -i KEY"),
            command::fabkube("backup trust KEY")
        ),
    )
}

/// The project's identity; `None` if it has never had one. Fails if it is missing or not proven.
fn read_age_identity(network: &Network, store: &Store) -> Result<Option<x25519::Identity>, Stop> {
    let key_file = store.read_secret(layout::BACKUP_KEY.as_ref())?;
    match (key_file, BackupPublicFile::read(store)?) {
        // The key is sealed on this git branch, so `backup.pub` was deleted or damaged.
        (Some(key_file), None) if super::is_backup_key_sealed(store, key_file.expose())? => {
            Err(untrusted_key_error(store))
        }
        // Without `backup.pub`, ignore any key file as a leftover from another git branch.
        (_, None) => Ok(None),
        (None, Some(_)) => Err(backup_key_error(
            store,
            layout::BACKUP_KEY,
            "the key for backups was not found",
            advice!(
                "run {}, or copy it from the machine that has it; if it is lost, so are your \
                 backups: delete `backup.pub` to get a new one",
                command::fabkube("crypto unseal -i KEY")
            ),
        )),
        (Some(key_file), Some(public_file)) => {
            let is_key_pair =
                recipient_of(key_file.expose()).as_ref() == Some(&public_file.recipient);
            if !is_key_pair {
                return Err(untrusted_key_error(store));
            }
            public_file.check_confirmed_by_admins(network, store)?;
            Ok(parse_identity(key_file.expose()))
        }
    }
}

/// The project's key for backups; `None` if it has never had one. Fails if the key is missing, or
/// the administrators' keys do not confirm it.
pub fn backup_key(network: &Network, store: &Store) -> Result<Option<BackupKey>, Stop> {
    Ok(read_age_identity(network, store)?.map(BackupKey::from_identity))
}

/// The public key in `backup.pub`, without checking its proofs; `None` if the project has none.
pub fn backup_recipient(store: &Store) -> Result<Option<String>, Stop> {
    Ok(BackupPublicFile::read(store)?.map(|public_file| public_file.recipient))
}

/// Generates and stores the key for backups of a project that has none. Fails without the private
/// key of an administrator.
pub fn generate_backup_key(network: &Network, store: &Store) -> Result<BackupKey, Stop> {
    generate_age_identity(network, store).map(BackupKey::from_identity)
}

fn generate_age_identity(network: &Network, store: &Store) -> Result<x25519::Identity, Stop> {
    let identity = x25519::Identity::generate();
    let recipient = identity.to_public().to_string();
    let secret_key = identity.to_string();
    // Unlike `format!`, `concat` allocates once, so it leaves no copy of the key in freed memory.
    let parts = [
        "# public key: ",
        &recipient,
        "\n",
        secret_key.expose_secret(),
        "\n",
    ];
    let key_file = SecretBytes::new(parts.concat().into_bytes());

    // Write `backup.pub` first. If this run is then interrupted, the next one reports the missing
    // key and explains how to generate a new one.
    BackupPublicFile::new(recipient).write_with_admin_proofs(network, store)?;
    spare_keys::write_key(store, layout::BACKUP_KEY.as_ref(), key_file.expose())?;
    store.sync_to_disk()?;
    Ok(identity)
}

/// The Secret for scheduled backups. Without private keys, it has only the public key, and is
/// `None` if there is none yet. A new key is added to `generated_paths`.
pub(crate) fn provision_secret(
    request: &KeyRequest<'_>,
    generated_paths: &mut Vec<String>,
) -> Result<Option<BackupSecret>, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let is_review = request.private_keys == KeyRequirement::NeverRead;
    let may_skip_private_key = match request.private_keys {
        KeyRequirement::NeverRead => true,
        KeyRequirement::Required => false,
        KeyRequirement::Optional | KeyRequirement::AllOrNone => {
            !store.exists(layout::BACKUP_KEY.as_ref())?
        }
    };

    if may_skip_private_key {
        let public_file = BackupPublicFile::read(store)?;
        if public_file.is_none() && is_review && !request.is_frozen {
            // A review opens no administrator's key and saves nothing, so use a throwaway key.
            let throwaway_key = x25519::Identity::generate().to_public();
            return Ok(Some(public_only_secret(throwaway_key.to_string())));
        }

        let can_generate = !request.is_frozen && has_admin_key(network, store)?;
        if let Some(public_file) = public_file {
            return Ok(Some(public_only_secret(public_file.recipient)));
        }
        if !can_generate {
            return Ok(None);
        }
    }

    let identity = match read_age_identity(network, store)? {
        Some(identity) => identity,
        None if request.is_frozen => return Err(ungenerated_key_problem(store).into()),
        None => {
            generated_paths.push(layout::BACKUP_KEY.to_owned());
            generate_age_identity(network, store)?
        }
    };
    let recipient = identity.to_public().to_string();
    Ok(Some(BackupSecret {
        hmac_key: Secret::new(
            &recipient,
            HMAC_KEY_PURPOSE,
            Some(derive_hmac_key(&identity)),
        ),
        recipient,
    }))
}

fn public_only_secret(recipient: String) -> BackupSecret {
    let hmac_value = None;
    BackupSecret {
        hmac_key: Secret::new(&recipient, HMAC_KEY_PURPOSE, hmac_value),
        recipient,
    }
}

fn ungenerated_key_problem(store: &Store) -> Problem {
    let place = store.place(Path::new(layout::BACKUP_KEY));
    let message = "the key for backups is missing, and this command does not generate it";
    let help = advice!(
        "on the machine with the network's keys, run {}",
        command::fabkube("crypto generate")
    );
    Problem::new(Code::MissingKeys, message)
        .at(&place)
        .help(help)
}

/// Whether the store has an administrator's key that can prove a new key for backups.
fn has_admin_key(network: &Network, store: &Store) -> Result<bool, Stop> {
    let blank_file = BackupPublicFile::new(String::new());
    let mut has_any_key = false;
    for org in &network.orgs {
        has_any_key |= !blank_file.key_digests_by_proof(org, store)?.is_empty();
    }
    Ok(has_any_key)
}

/// Runs `change`, which may give administrators new keys. If the old keys confirmed the key for
/// backups, adds proofs of the new ones to `backup.pub`.
pub fn with_backup_proofs_updated<T>(
    network: &Network,
    store: &Store,
    change: impl FnOnce() -> Result<T, Stop>,
) -> Result<T, Stop> {
    // Verify `backup.pub` before `change`, which may replace the keys that confirm it.
    let confirmed_file = match BackupPublicFile::read(store)? {
        Some(public_file) if public_file.is_confirmed_by_admins(network, store)? => {
            Some(public_file)
        }
        _ => None,
    };
    let outcome = change()?;
    if let Some(public_file) = confirmed_file {
        public_file.write_with_admin_proofs(network, store)?;
    }
    Ok(outcome)
}

/// Writes the administrators' proofs for `trusted_key` to `backup.pub`. Fails if `backup.key`
/// belongs to another public key, or, without that file, if `backup.pub` does not name
/// `trusted_key`.
pub fn trust_backup_key(
    network: &Network,
    store: &Store,
    trusted_key: &Recipient,
) -> Result<(), Stop> {
    let private_key = store.read_secret(layout::BACKUP_KEY.as_ref())?;
    let trusted_recipient = trusted_key.to_string();
    let matching_public_file =
        BackupPublicFile::read(store)?.filter(|file| file.recipient == trusted_recipient);
    // Without the private key, the public file is enough: `unseal` can restore the key later.
    let matches_stored_key = match private_key {
        Some(private_key) => {
            recipient_of(private_key.expose()).as_ref() == Some(&trusted_recipient)
        }
        None => matching_public_file.is_some(),
    };
    if !matches_stored_key {
        return Err(backup_key_error(
            store,
            layout::BACKUP_KEY,
            "the key for backups does not belong to this public key",
            advice!(
                "restore `backup.pub` and `sealed` from git, move `backup.key` out of the folder, \
                 and run {}",
                command::fabkube("crypto unseal -i KEY")
            ),
        ));
    }

    matching_public_file
        .unwrap_or(BackupPublicFile::new(trusted_recipient))
        .write_with_admin_proofs(network, store)
}
