//! New keys of one member, with their certificates.

use super::replace::{archive_files, with_paths_under};
use crate::msp::folder::read_secret_files;
use crate::store::own_ca::record_current_certificates;
use crate::store::reader::{StoredMember, retired};
use crate::store::{layout, spare_keys};
use crate::x509::certificate::Certificate;
use crate::x509::issue::{self, Issuer};
use crate::x509::key::{PrivateKey, signer};
use crate::x509::profile::{CertProfile, Member, Usage};
use crate::x509::reissue::{SanRetention, with_key_of};
use fabkube_diagnostics::{Code, Problem, Stop};
use fabkube_network::{Network, Org, Role};
use fabkube_project::lock::{self, Lock};
use fabkube_project::store::Store;
use std::path::Path;

/// A member, and its files before the change.
#[derive(Clone, Copy)]
pub(super) struct Holder<'a> {
    pub org: &'a Org,
    pub member: Member<'a>,
    pub stored_member: &'a StoredMember,
}

/// A new key and its certificate, which are not written yet.
pub(super) struct NewPair {
    pub usage: Usage,
    /// The new private key; `None` if it needs no writing, because it is adopted or in an HSM.
    pub generated_key: Option<PrivateKey>,
    pub certificate: Certificate,
}

impl NewPair {
    /// Whether the certificate is for a key that fabkube has not just generated.
    pub(super) fn has_existing_key(&self) -> bool {
        self.generated_key.is_none()
    }
}

/// The consenters that a channel needs to keep its quorum while one of them cannot vote.
const MIN_CONSENTERS_FOR_KEY_CHANGE: usize = 3;

impl Holder<'_> {
    /// The problem of a consenter in a channel with fewer than three: it cannot vote while its key
    /// changes. `None` if the member can get a new key.
    pub(super) fn too_few_consenters_problem(self, network: &Network) -> Option<Problem> {
        let Member::Node(node) = self.member else {
            return None;
        };
        let channel = network.channels.iter().find(|channel| {
            let consenters = channel.config.consenters();
            let includes_node = consenters
                .iter()
                .any(|consenter| consenter.local_node_id() == Some(node.id));
            includes_node && consenters.len() < MIN_CONSENTERS_FOR_KEY_CHANGE
        })?;

        let message = format!(
            "`{}` has too few consenters to replace the key of `{}`",
            channel.name, node.common_name
        );
        let help = "add orderers until it has three (`fabkube explain orderers`), and run this \
                    command again";
        Some(
            Problem::new(Code::CannotRevoke, message)
                .at(&channel.place)
                .help(help),
        )
    }

    /// Whether a CA has issued a certificate for this member. A pull request can put any
    /// certificate into its folder, such as one with the subject of an administrator.
    pub(super) fn is_own_cert_from_ca(self, certificate: &Certificate, ca: &Certificate) -> bool {
        let name = &certificate.common_name;
        let names_another_member = name != self.member.common_name()
            && Member::all(self.org).any(|member| member.common_name() == name);
        let mut allowed_roles = vec!["client", self.member.role(self.org.node_ous)];
        // cryptogen calls each node under `PeerOrgs` a peer.
        if matches!(self.member, Member::Node(_)) && self.org.has_orderers_among_peers() {
            allowed_roles.push("peer");
        }
        !names_another_member
            && certificate
                .role()
                .is_none_or(|role| allowed_roles.contains(&role))
            && super::has_verifiably_signed(ca, certificate)
    }

    /// Generates a key, and issues its certificate. `old_ca` is the org's CA before this run.
    pub(super) fn generate_pair(
        self,
        usage: Usage,
        issuer: &Issuer,
        old_ca: Option<&Certificate>,
        san_retention: SanRetention,
    ) -> Result<NewPair, Stop> {
        let Self {
            org,
            member,
            stored_member,
        } = self;
        let profile = CertProfile::for_member(org, member, usage);
        let now = issue::now();
        let reissue = |template: &Certificate| {
            let role_to_add = None;
            issuer.reissue(template, &profile, role_to_add, san_retention, now)
        };
        let old_cert = stored_member.pair(usage).certificate();

        // A key without a file, such as one in an HSM, stays and only gets a new certificate.
        let has_key_file = member.usages_with_key_file().contains(&usage);
        if !has_key_file && let Some(old_cert) = old_cert {
            return Ok(NewPair {
                usage,
                generated_key: None,
                certificate: reissue(old_cert)?,
            });
        }

        let new_key = signer::new_key(member.key_algorithm())?;
        let public_key = new_key
            .public_key()
            .ok_or_else(|| Stop::Internal("a new key cannot sign".to_owned()))?;
        let mut certificate = issuer.issue(&profile, public_key, now)?;

        // Keep the old subject and SANs: chaincodes identify a client by its subject, and partners
        // dial a node by its SANs. Users that are named in values.yaml take theirs from that file.
        let may_keep_old_subject = member.named_user().is_none();
        if may_keep_old_subject
            && let Some(old_cert) = old_cert
            && old_ca.is_some_and(|old_ca| self.is_own_cert_from_ca(old_cert, old_ca))
            && let Some(old_cert_with_new_key) = with_key_of(old_cert, &certificate)
        {
            certificate = reissue(&old_cert_with_new_key)?;
        }
        Ok(NewPair {
            usage,
            generated_key: Some(new_key),
            certificate,
        })
    }

    /// Puts the new keys into the lock file, if it has the old ones or the member is an orderer.
    pub(super) fn record_in_lock(self, pairs: &[NewPair], lock: &mut Lock) {
        let org_lock = lock
            .orgs
            .entry(lock::folder_key(&self.org.dir()))
            .or_default();
        self.pin_new_keys(pairs, org_lock);
        self.update_holder_lock(pairs, org_lock);
    }

    /// Pins the new keys of an orderer or an administrator, and records an orderer's old ones.
    fn pin_new_keys(self, pairs: &[NewPair], org_lock: &mut lock::OrgLock) {
        for pair in pairs {
            let new_key = &pair.certificate.key_fingerprint;
            match (self.member, pair.usage) {
                (Member::Node(node), usage) if node.role == Role::Orderer => {
                    let pinned_keys = match usage {
                        Usage::Identity => &mut org_lock.consenter_signing_keys,
                        Usage::Tls => &mut org_lock.consenter_tls_keys,
                    };
                    let old_key = match pinned_keys.get_mut(&node.common_name) {
                        Some(pinned_key) => Some(std::mem::replace(pinned_key, new_key.clone())),
                        None => self.stored_member.pair(usage).key_fingerprint(),
                    };
                    if let Some(old_key) = old_key
                        && old_key != *new_key
                    {
                        org_lock.replaced_keys.push(old_key);
                    }
                }
                (Member::User(user), Usage::Identity) if user.is_default_admin => {
                    org_lock.admin_key.clone_from(new_key);
                }
                _ => {}
            }
        }
    }

    /// Updates the member's entry in `holders`, if it has one, and retires its old keys.
    fn update_holder_lock(self, pairs: &[NewPair], org_lock: &mut lock::OrgLock) {
        let current_cert = |usage: Usage| match pairs.iter().find(|pair| pair.usage == usage) {
            Some(new_pair) => Some(&new_pair.certificate),
            None => self.stored_member.pair(usage).certificate(),
        };
        let name = self.member.common_name();
        if let Some(holder_lock) = org_lock.holders.get_mut(name)
            && let Some(signing_cert) = current_cert(Usage::Identity)
        {
            let previous_tls_key = holder_lock.tls_key.clone();
            record_current_certificates(holder_lock, signing_cert, current_cert(Usage::Tls));

            let mut keys_to_retire = Vec::new();
            if previous_tls_key != holder_lock.tls_key {
                keys_to_retire.push(previous_tls_key);
            }
            keys_to_retire.extend(
                holder_lock
                    .old_certificates()
                    .map(|old_cert| old_cert.key.clone()),
            );
            for key in keys_to_retire {
                org_lock.retire_key(&key);
            }
        }
    }

    /// Copies the member's old certificates and keys to a folder `renewed-…`. Without NodeOUs, only
    /// the old key of an administrator can announce the new one.
    pub(super) fn archive_pairs(self, store: &Store, usages: &[Usage]) -> Result<(), Stop> {
        let member_dir = layout::member_dir(self.org, self.member);
        let relative_path = |path: &Path| path.strip_prefix(&member_dir).unwrap_or(path).to_owned();
        let mut cert_files = Vec::new();
        for &usage in usages {
            let pair = self.stored_member.pair(usage);
            if let Some(old_cert) = pair.certificate() {
                cert_files.push((relative_path(&pair.certificate_path), &old_cert.pem));
            }
        }
        cert_files.extend(with_paths_under(
            "msp/admincerts",
            &self.stored_member.msp.admincerts,
        ));
        if cert_files.is_empty() {
            return Ok(());
        }

        let archive_dir = archive_files(store, &member_dir, &cert_files, issue::now().date())?;
        for &usage in usages {
            if let Some(key) = self.stored_member.pair(usage).key() {
                let key_path = layout::key_path(self.org, self.member, usage);
                let archive_path = archive_dir.join(relative_path(&key_path));
                spare_keys::write_key(store, &archive_path, key.pem().as_bytes())?;
            }
        }
        Ok(())
    }

    /// Copies the former signing certificates that only `admincerts` still has to folders
    /// `renewed-…`. Their keys then move there too, so that an administrator's old key can announce
    /// the new one.
    pub(super) fn archive_old_certificates(
        self,
        store: &Store,
        old_certs: &[Certificate],
    ) -> Result<(), Stop> {
        let member_dir = layout::member_dir(self.org, self.member);
        let mut archived_fingerprints = Vec::new();
        for archive_dir in retired::archive_dirs(store, &member_dir)? {
            let pair = retired::read_archived_pair(
                store,
                self.org,
                self.member,
                Usage::Identity,
                &archive_dir,
            )?;
            archived_fingerprints.extend(pair.and_then(|pair| pair.key_fingerprint()));
        }

        let file_name = layout::certificate_file_name(self.member.common_name());
        for old_cert in old_certs {
            if archived_fingerprints.contains(&old_cert.key_fingerprint) {
                continue;
            }
            let files = [(Path::new("msp/signcerts").join(&file_name), &old_cert.pem)];
            archive_files(store, &member_dir, &files, issue::now().date())?;
        }
        Ok(())
    }

    /// Writes new keys and certificates over the member's old ones. Call [`Self::archive_pairs`]
    /// first.
    pub(super) fn write_pairs(self, store: &Store, new_pairs: &[NewPair]) -> Result<(), Stop> {
        for new_pair in new_pairs {
            let old_pair = self.stored_member.pair(new_pair.usage);
            if let Some(new_key) = &new_pair.generated_key {
                let key_path = layout::key_path(self.org, self.member, new_pair.usage);
                if let Some(old_key) = old_pair.key() {
                    // The old key's file can have any name, so find it by its content.
                    let key_dir = fabkube_fs::parent(&key_path);
                    for file in read_secret_files(store, key_dir)? {
                        let path = key_dir.join(file.name);
                        spare_keys::remove_if_same_key(store, &path, old_key.pem().as_bytes())?;
                    }
                }
                spare_keys::write_key(store, &key_path, new_key.pem().as_bytes())?;
            }
            store.replace(&old_pair.certificate_path, &new_pair.certificate.pem)?;
        }
        Ok(())
    }
}
