//! New keys of one member, with their certificates.

use super::replace::keep_in;
use crate::crypto::msp::folder::{PemFile, files_with_keys};
use crate::crypto::store::own_ca::record_holder;
use crate::crypto::store::reader::{Pair, StoredMember, retired};
use crate::crypto::store::{layout, spare_keys};
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::issue::{self, Issuer};
use crate::crypto::x509::key::{PrivateKey, signer};
use crate::crypto::x509::profile::{CertProfile, Member, Usage};
use crate::crypto::x509::reissue::{OldNames, with_key_of};
use fabkube_model::diag::{Code, Problem, Stop};
use fabkube_model::fs;
use fabkube_model::lock::{self, Lock};
use fabkube_model::network::{Network, Org, Role};
use fabkube_model::store::Store;
use std::path::{Path, PathBuf};

/// A member, and its files before the change.
#[derive(Clone, Copy)]
pub(super) struct Holder<'a> {
    pub org: &'a Org,
    pub member: Member<'a>,
    pub found: &'a StoredMember,
}

/// A new key and its certificate, which are not written yet.
pub(super) struct NewPair {
    pub usage: Usage,
    /// The new private key; `None` if it needs no writing, because it is adopted or in an HSM.
    pub key: Option<PrivateKey>,
    pub certificate: Certificate,
}

/// The content of each file, with its path in `folder`, for a copy in a folder `renewed-…`.
pub(super) fn below<'f>(
    folder: &'f str,
    files: &'f [PemFile],
) -> impl Iterator<Item = (PathBuf, &'f Vec<u8>)> {
    files
        .iter()
        .map(move |file| (Path::new(folder).join(&file.name), &file.bytes))
}

impl Holder<'_> {
    /// The problem of a consenter in a channel with fewer than three: it cannot vote while its key
    /// changes. `None` if the member can get a new key.
    pub(super) fn refuse_new_key(self, network: &Network) -> Option<Problem> {
        let Member::Node(node) = self.member else {
            return None;
        };
        let channel = network.channels.iter().find(|channel| {
            let consenters = channel.config.consenters();
            consenters.len() < 3
                && consenters
                    .iter()
                    .any(|consenter| consenter.node() == Some(node.id))
        })?;
        let message = format!(
            "`{}` has too few consenters to replace the key of `{}`",
            channel.name, node.common_name
        );
        let help = "add orderers until it has three (`fabkube explain apply`), and run this \
                    command again";
        Some(
            Problem::new(Code::CannotRevoke, message)
                .at(&channel.place)
                .help(help),
        )
    }

    /// Whether a CA has issued a certificate for this member. A pull request can put any certificate
    /// into its folder, such as one with the subject of an administrator.
    pub(super) fn owns(self, old: &Certificate, ca: &Certificate) -> bool {
        let name = &old.common_name;
        let is_of_another = name != self.member.common_name()
            && Member::all(self.org).any(|other| other.common_name() == name);
        let roles = ["client", self.member.role(self.org.node_ous)];
        !is_of_another
            && old.role().is_none_or(|role| roles.contains(&role))
            && super::has_certified(ca, old)
    }

    /// Generates a key, and issues its certificate. `ca` is the org's CA before this run.
    pub(super) fn new_pair(
        self,
        usage: Usage,
        issuer: &Issuer,
        ca: Option<&Certificate>,
        old_names: OldNames,
    ) -> Result<NewPair, Stop> {
        let Self { org, member, found } = self;
        let profile = CertProfile::of_member(org, member, usage);
        let now = issue::now();
        let old = found.pair(usage).certificate();
        if let Some(old) = old
            && !member.pairs_on_disk().contains(&usage)
        {
            return Ok(NewPair {
                usage,
                key: None,
                certificate: issuer.reissue(old, &profile, None, old_names, now)?,
            });
        }

        let key = signer::new_key(member.key_algorithm())?;
        let public = key
            .public()
            .ok_or_else(|| Stop::Internal("a new key cannot sign".to_owned()))?;
        let mut certificate = issuer.issue(&profile, public, now)?;
        // The old subject and names stay: chaincodes know a client by its subject, and partners
        // dial a node by its names. Only named users get what values.yaml says.
        if member.named().is_none()
            && let Some(old) = old
            && ca.is_some_and(|ca| self.owns(old, ca))
            && let Some(old) = with_key_of(old, &certificate)
        {
            certificate = issuer.reissue(&old, &profile, None, old_names, now)?;
        }
        Ok(NewPair {
            usage,
            key: Some(key),
            certificate,
        })
    }

    /// Puts the new keys into the lock file, if it has the old ones or the member is an orderer.
    pub(super) fn record_in_lock(self, pairs: &[NewPair], lock: &mut Lock) {
        let known = lock.orgs.entry(lock::key(&self.org.dir())).or_default();
        for pair in pairs {
            let new = &pair.certificate.key_fingerprint;
            match (self.member, pair.usage) {
                (Member::Node(node), usage) if node.role == Role::Orderer => {
                    let keys = match usage {
                        Usage::Identity => &mut known.signers,
                        Usage::Tls => &mut known.consenters,
                    };
                    let recorded = keys
                        .get_mut(&node.common_name)
                        .map(|key| std::mem::replace(key, new.clone()));
                    let old = recorded.or(self.found.pair(usage).fingerprint());
                    known.replaced.extend(old.filter(|old| old != new));
                }
                (Member::User(user), Usage::Identity) if user.admin => known.admin.clone_from(new),
                _ => {}
            }
        }

        let certificate = |usage: Usage| {
            let new = pairs.iter().find(|pair| pair.usage == usage);
            new.map_or(self.found.pair(usage).certificate(), |pair| {
                Some(&pair.certificate)
            })
        };
        let name = self.member.common_name();
        if let Some(holder) = known.holders.get_mut(name)
            && let Some(signing) = certificate(Usage::Identity)
        {
            let mut former = vec![holder.tls.clone()];
            record_holder(holder, signing, certificate(Usage::Tls));
            former.retain(|key| *key != holder.tls);
            former.extend(holder.old_certificates().map(|old| old.key.clone()));
            for key in former {
                known.retire(&key);
            }
        }
    }

    /// Copies the member's old certificates and keys to a folder `renewed-…`. Without NodeOUs, only
    /// the old key of an administrator can announce the new one.
    pub(super) fn keep(self, store: &Store, usages: &[Usage]) -> Result<(), Stop> {
        let dir = layout::member_dir(self.org, self.member);
        let within = |path: &Path| path.strip_prefix(&dir).unwrap_or(path).to_owned();
        let mut files = Vec::new();
        for &usage in usages {
            let pair = self.found.pair(usage);
            files.extend(pair.certificate().map(|old| (within(&pair.path), &old.pem)));
        }
        files.extend(below("msp/admincerts", &self.found.msp.admincerts));
        if files.is_empty() {
            return Ok(());
        }
        let kept = keep_in(store, &dir, &files, issue::now().date())?;
        for &usage in usages {
            let path = kept.join(within(&layout::key(self.org, self.member, usage)));
            if let Pair::WithKey(_, key) = &self.found.pair(usage).pair {
                spare_keys::put(store, &path, key.pem().as_bytes())?;
            }
        }
        Ok(())
    }

    /// Copies the former signing certificates that only `admincerts` still has to folders
    /// `renewed-…`. Their keys then move there too, so that an administrator's old key can announce
    /// the new one.
    pub(super) fn keep_former(self, store: &Store, former: &[Certificate]) -> Result<(), Stop> {
        let dir = layout::member_dir(self.org, self.member);
        let mut kept = Vec::new();
        for folder in retired::kept_dirs(store, &dir)? {
            let pair = retired::pair(store, self.org, self.member, Usage::Identity, &folder)?;
            kept.extend(pair.and_then(|pair| pair.fingerprint()));
        }
        let name = layout::certificate_name(self.member.common_name());
        for old in former
            .iter()
            .filter(|old| !kept.contains(&old.key_fingerprint))
        {
            let files = [(Path::new("msp/signcerts").join(&name), &old.pem)];
            keep_in(store, &dir, &files, issue::now().date())?;
        }
        Ok(())
    }

    /// Writes new keys and certificates over the member's old ones. Call [`Self::keep`] first.
    pub(super) fn write(self, store: &Store, pairs: &[NewPair]) -> Result<(), Stop> {
        for pair in pairs {
            if let Some(key) = &pair.key {
                let path = layout::key(self.org, self.member, pair.usage);
                if let Some(old) = self.found.pair(pair.usage).key() {
                    let dir = fs::parent(&path);
                    for file in files_with_keys(store, dir)? {
                        spare_keys::remove_copy(store, &dir.join(file.name), old.pem().as_bytes())?;
                    }
                }
                spare_keys::put(store, &path, key.pem().as_bytes())?;
            }
            store.replace(&self.found.pair(pair.usage).path, &pair.certificate.pem)?;
        }
        Ok(())
    }
}
