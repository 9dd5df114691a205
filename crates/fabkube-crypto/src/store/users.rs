//! Records the signing certificates of users, and finds those that have left the files, but still
//! give their holders access.

use crate::msp::folder::MspFolder;
use crate::msp::revocations::Revocations;
use crate::store::check::orphans::orphaned_user_dirs;
use crate::store::layout::USERS_DIR;
use crate::store::material::OrgCerts;
use crate::store::own_ca::{RevocationTarget, revocation_steps};
use crate::store::reader::{self, IssuedCerts, StoredOrg};
use crate::x509::certificate::Certificate;
use crate::x509::issue;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{Network, Org, User};
use fabkube_project::lock::{self, Lock, OrgLock, UserCertificate};
use fabkube_project::store::Store;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// The digits of a key's fingerprint that the lock file has: enough to tell one user's keys apart.
const KEY_DIGITS: usize = 12;

/// The users of an org in the files, except `Admin`, with their current certificates.
pub struct OrgUsers<'a> {
    org: &'a Org,
    msp: &'a MspFolder,
    revocations: &'a Revocations,
    current: BTreeMap<&'a str, (&'a User, &'a Certificate)>,
    store: &'a Store,
    /// All certificates in the org's folder. They are slow to read, and rarely needed.
    issued: OnceCell<IssuedCerts>,
}

/// A user with valid certificates that the files no longer have.
pub struct Leaver<'a> {
    pub org: &'a Org,
    /// The user's common name.
    pub name: String,
    pub is_admin: bool,
    /// Whether the files still have the user, with another key.
    pub is_listed: bool,
    /// Whether the files lack the user, but the store still has the user's certificates.
    pub has_folder: bool,
    /// The serial numbers of the recorded certificates, in hex.
    pub(crate) serials: BTreeSet<String>,
}

/// What the lock file does with the certificates of a [`Leaver`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Leavers {
    Keep,
    Forget,
}

impl<'a> OrgUsers<'a> {
    pub fn new(org: &'a Org, certs: &'a OrgCerts, store: &'a Store) -> Self {
        let users = certs
            .users_with_certificates(org)
            .map(|(user, certs)| (user, &certs.signing_cert));
        Self::from_parts(org, &certs.msp, &certs.revocations, users, store)
    }

    pub(crate) fn from_stored(
        org: &'a Org,
        stored_org: &'a StoredOrg,
        revocations: &'a Revocations,
        store: &'a Store,
    ) -> Self {
        let users = stored_org
            .members_of(org)
            .filter_map(|(member, stored_member)| match member {
                Member::User(user) => Some((user, stored_member.identity.certificate()?)),
                _ => None,
            });
        Self::from_parts(org, &stored_org.msp, revocations, users, store)
    }

    fn from_parts(
        org: &'a Org,
        msp: &'a MspFolder,
        revocations: &'a Revocations,
        users: impl Iterator<Item = (&'a User, &'a Certificate)>,
        store: &'a Store,
    ) -> Self {
        Self {
            org,
            msp,
            revocations,
            current: users
                .filter(|(user, _)| !user.is_default_admin)
                .map(|(user, certificate)| (user.common_name.as_str(), (user, certificate)))
                .collect(),
            store,
            issued: OnceCell::new(),
        }
    }

    pub(crate) fn issued(&self) -> Result<&IssuedCerts, Stop> {
        if let Some(issued) = self.issued.get() {
            return Ok(issued);
        }
        let issued = IssuedCerts::read(self.store, self.org)?;
        Ok(self.issued.get_or_init(|| issued))
    }

    /// Adds the current certificates to `org_lock`, and drops the revoked ones.
    pub fn record(&self, org_lock: &mut OrgLock, leavers: Leavers) -> Result<(), Stop> {
        self.complete_admins(org_lock)?;
        let mut lost_serials = self.lost_serials(org_lock)?;
        if leavers == Leavers::Forget {
            org_lock.retain_certificates(|name, certificate| {
                let lost = lost_serials.get(name);
                lost.is_none_or(|serials| !serials.contains(&certificate.serial))
            });
            lost_serials.clear();
        }

        let today = today();
        for (&name, &(user, certificate)) in &self.current {
            let recorded = org_lock.users.entry(name.to_owned()).or_default();
            if !recorded.contains(&entry_of(certificate)) {
                if certificate.is_renewal {
                    let earlier = self.issued()?.for_key(&certificate.key_fingerprint);
                    recorded.extend(earlier.iter().map(entry_of));
                }
                // Only now, so that the passing of time never changes the lock file.
                recorded.retain(|entry| entry.expires >= today);
                recorded.insert(entry_of(certificate));
            }
            if user.is_additional_admin() || self.is_admin(certificate) {
                let serial = certificate.serial_in_hex();
                org_lock.admin_serials.insert(name.to_owned(), serial);
            } else if !lost_serials.contains_key(name) {
                org_lock.admin_serials.remove(name);
            }
        }
        org_lock.retain_certificates(|_, entry| !self.revocations.is_serial_revoked(&entry.serial));
        Ok(())
    }

    /// The users whose certificates in `past` are valid, but have left the files, and the
    /// administrators of whom only a folder is left.
    pub fn leavers(&self, past: &OrgLock) -> Result<Vec<Leaver<'a>>, Stop> {
        let mut past = past.clone();
        self.complete_admins(&mut past)?;
        let mut lost_serials = self.lost_serials(&past)?;

        let folders = orphaned_user_dirs(self.org, self.store)?;
        let mut admins: BTreeSet<_> = past.admin_serials.keys().collect();
        for name in &folders {
            if self
                .valid_certificates(name)?
                .iter()
                .any(|certificate| self.is_admin(certificate))
            {
                lost_serials.entry(name.clone()).or_default();
                admins.insert(name);
            }
        }

        let leavers = lost_serials.into_iter().map(|(name, serials)| Leaver {
            org: self.org,
            is_admin: admins.contains(&name),
            is_listed: self.current.contains_key(name.as_str()),
            has_folder: folders.contains(&name),
            name,
            serials,
        });
        // With a company's own CA, `holders` has the old keys of users, and FK0372 reports them.
        Ok(leavers
            .filter(|leaver| leaver.is_admin || !leaver.is_listed || past.holders.is_empty())
            .collect())
    }

    fn is_admin(&self, certificate: &Certificate) -> bool {
        certificate.role() == Some("admin") || self.msp.lists_admin(certificate)
    }

    /// The certificates of a holder in the store that Fabric still accepts.
    pub(crate) fn valid_certificates(&self, name: &str) -> Result<Vec<Certificate>, Stop> {
        let mut certificates = self.issued()?.for_holder(name);
        certificates.retain(|certificate| {
            certificate.not_after >= issue::now()
                && self.msp.has_issued(certificate, Usage::Identity)
                && !self.revocations.is_revoked(certificate)
        });
        Ok(certificates)
    }

    /// The serial numbers in `past` that are valid, and belong to no user in the files, by name.
    fn lost_serials(&self, past: &OrgLock) -> Result<BTreeMap<String, BTreeSet<String>>, Stop> {
        let today = today();
        let mut lost = BTreeMap::<_, BTreeSet<_>>::new();
        for (name, entries) in &past.users {
            for entry in entries {
                if entry.expires < today || self.revocations.is_serial_revoked(&entry.serial) {
                    continue;
                }
                // A replacement of keys keeps the old certificate, and has its own messages.
                let stays = match self.current.get(name.as_str()) {
                    Some((_, current)) => {
                        entry.key == key_of(current) || self.find(name, &entry.serial)?.is_some()
                    }
                    None => false,
                };
                if !stays {
                    let serials = lost.entry(name.clone()).or_default();
                    serials.insert(entry.serial.clone());
                }
            }
        }
        Ok(lost)
    }

    /// A current or former certificate of a user in the store.
    fn find(&self, name: &str, serial: &str) -> Result<Option<Certificate>, Stop> {
        let has_serial = |certificate: &Certificate| certificate.serial_in_hex() == serial;
        if let Some(&(_, current)) = self.current.get(name)
            && has_serial(current)
        {
            return Ok(Some(current.clone()));
        }
        Ok(self.issued()?.for_holder(name).into_iter().find(has_serial))
    }

    /// Adds to `users` the administrators of a lock file that has only their serial numbers.
    fn complete_admins(&self, org_lock: &mut OrgLock) -> Result<(), Stop> {
        for (name, serial) in &org_lock.admin_serials {
            if !org_lock.users.contains_key(name) {
                let unknown = || UserCertificate {
                    expires: "9999-12-31".to_owned(),
                    serial: serial.clone(),
                    key: "unknown".to_owned(),
                };
                let certificate = self.find(name, serial)?;
                let entry = certificate.as_ref().map_or_else(unknown, entry_of);
                org_lock.users.insert(name.clone(), [entry].into());
            }
        }
        Ok(())
    }
}

impl Leaver<'_> {
    /// The user's folder in the store.
    pub fn dir(&self) -> PathBuf {
        self.org.dir().join(USERS_DIR).join(&self.name)
    }

    /// Whether a lock file has one of the user's lost certificates.
    pub fn is_recorded_in(&self, org_lock: &OrgLock) -> bool {
        recorded_serials(org_lock, &self.name).any(|serial| self.serials.contains(serial))
    }

    /// The steps that revoke some leavers of an org at its own CA.
    pub fn steps_at_ca<'l>(
        leavers: impl Iterator<Item = &'l Self>,
        org: &Org,
        org_lock: Option<&'l OrgLock>,
        store: &Store,
    ) -> Advice
    where
        Self: 'l,
    {
        let targets = leavers.map(|leaver| {
            // The common name in a certificate is the enrollment ID.
            let holder = org_lock.and_then(|org_lock| org_lock.holders.get(&leaver.name));
            let certificate = holder.and_then(|holder| holder.certificates.first());
            RevocationTarget::Identity(certificate.map_or(&leaver.name, |old| &old.common_name))
        });
        revocation_steps(store, org, targets)
    }
}

/// The serial numbers that a lock file has for a user.
pub(crate) fn recorded_serials<'l>(
    org_lock: &'l OrgLock,
    name: &str,
) -> impl Iterator<Item = &'l String> + use<'l> {
    let entries = org_lock.users.get(name).into_iter().flatten();
    entries
        .map(|entry| &entry.serial)
        .chain(org_lock.admin_serials.get(name))
}

/// Records the users' certificates after a command has changed them in the store.
pub fn record_stored_users(network: &Network, store: &Store, lock: &mut Lock) -> Result<(), Stop> {
    let stored_orgs = reader::read_orgs(network, store, &mut Problems::new())?;
    for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
        if let Some(org_lock) = lock.orgs.get_mut(&lock::folder_key(&org.dir())) {
            let revocations = Revocations::from_msp(&stored_org.msp);
            OrgUsers::from_stored(org, stored_org, &revocations, store)
                .record(org_lock, Leavers::Keep)?;
        }
    }
    Ok(())
}

fn entry_of(certificate: &Certificate) -> UserCertificate {
    UserCertificate {
        expires: certificate.not_after.date().to_string(),
        serial: certificate.serial_in_hex(),
        key: key_of(certificate).to_owned(),
    }
}

fn key_of(certificate: &Certificate) -> &str {
    let digits = certificate.key_fingerprint.trim_start_matches("sha256:");
    digits.get(..KEY_DIGITS).unwrap_or(digits)
}

fn today() -> String {
    issue::now().date().to_string()
}
