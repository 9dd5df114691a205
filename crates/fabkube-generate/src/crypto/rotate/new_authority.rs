//! Replaces CAs, and the keys of everything that they have issued. The files then have the final
//! state, and the old one is in folders `renewed-…`. `store::ca_rotation` leads from one to the
//! other.
//!
//! The old state is copied first. Everything else is written from that copy while the lock file
//! has [`CaRotation::unfinished`], so the next run can repeat it after an interruption.

use super::authority::{files, is_called};
use super::checks::unknown_authorities;
use super::pairs::{Holder, below};
use super::replace::keep_in;
use super::revoke::open;
use crate::crypto::msp::folder::files_with_keys;
use crate::crypto::store::check::lock_file;
use crate::crypto::store::reader::retired::{self, RetiredCa};
use crate::crypto::store::reader::{self, Pair, StoredOrg};
use crate::crypto::store::request::KeyRequest;
use crate::crypto::store::{ca_rotation, layout, sealed, spare_keys};
use crate::crypto::x509::bundle;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::issue::{self, Issuer};
use crate::crypto::x509::key::signer;
use crate::crypto::x509::profile::{CertProfile, Usage};
use crate::crypto::x509::reissue::{self, OldNames};
use fabkube_model::advice::Advice;
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::lock::{self, CaRotation, Lock, RotationStage};
use fabkube_model::network::{Network, Org, OrgKind};
use fabkube_model::store::Store;
use fabkube_model::{advice, command, guard};
use std::path::{Path, PathBuf};

/// The CAs to replace.
#[derive(Clone, Copy, Debug)]
pub struct NewAuthorities<'a> {
    /// The common names of the CAs to replace.
    pub names: &'a [String],
    pub old_names: OldNames,
}

/// A CA that was replaced.
#[derive(Debug)]
pub struct NewAuthority {
    /// The common name of the CA, which the old and the new one share.
    pub name: String,
    /// The number of members (nodes, users and servers) that got a certificate from the new CA.
    pub members: usize,
}

/// One org with CAs to replace.
struct Succession<'a> {
    network: &'a Network,
    store: &'a Store,
    org: &'a Org,
    found: &'a StoredOrg,
    /// Which of the org's two CAs the user has named.
    usages: Vec<Usage>,
}

impl NewAuthorities<'_> {
    /// Replaces the named CAs and the keys of their members, and finishes interrupted replacements.
    /// Checks everything before it writes the first file. `save` writes the lock file.
    pub fn replace(
        self,
        request: &KeyRequest<'_>,
        problems: &mut Problems,
        save: impl Fn(&Lock) -> Result<(), Stop>,
    ) -> Result<Vec<NewAuthority>, Stop> {
        let KeyRequest { network, store, .. } = *request;
        let found = reader::read(network, store, problems)?;
        lock_file::check(request, &found, problems)?;
        // This command is the remedy for a replacement that was interrupted.
        problems.retain(|problem| problem.code != Code::CaPartlyReplaced);
        problems.extend(unknown_authorities(self.names, &network.orgs, &found));

        let mut begun = Vec::new();
        let mut interrupted = Vec::new();
        for (org, found) in network.orgs.iter().zip(&found) {
            let replacing = request.lock.replacing.get(&lock::key(&org.dir()));
            let mut usages = Usage::BOTH.to_vec();
            usages.retain(|&usage| {
                self.names
                    .iter()
                    .any(|name| is_called(name, org, found, usage))
            });
            let succession = Succession {
                network,
                store,
                org,
                found,
                usages,
            };
            if replacing.is_some_and(|replacing| !replacing.unfinished.is_empty()) {
                succession.check_hsm(problems);
                interrupted.push(succession);
            } else if !succession.usages.is_empty() {
                succession.check_authorities(replacing, problems);
                succession.check_members(problems);
                if succession.usages.contains(&Usage::Identity) {
                    succession.check_hsm(problems);
                }
                begun.push(succession);
            }
        }
        problems.stop_on_errors()?;

        let mut lock = request.lock.clone();
        for succession in &begun {
            succession.keep(&mut lock)?;
        }
        store.sync_to_disk()?;
        save(&lock)?;

        let mut new = Vec::new();
        for succession in interrupted.iter().chain(&begun) {
            new.extend(succession.issue(self.old_names, &mut lock)?);
        }
        store.sync_to_disk()?;
        save(&lock)?;
        Ok(new)
    }
}

impl<'a> Succession<'a> {
    fn holders(&self) -> impl Iterator<Item = Holder<'a>> {
        let org = self.org;
        let members = self.found.members_of(org);
        members.map(move |(member, found)| Holder { org, member, found })
    }

    /// The pairs of a member that change with the CAs for these usages.
    fn pairs(&self, holder: Holder<'_>, usages: &[Usage]) -> Vec<Usage> {
        let changes_both = ca_rotation::changes_both_keys(self.network, holder.member);
        let all = holder.member.pairs().iter().rev().copied();
        all.filter(|usage| usages.contains(usage) || (*usage == Usage::Tls && changes_both))
            .filter(|usage| holder.found.pair(*usage).certificate().is_some())
            .collect()
    }

    fn check_authorities(&self, replacing: Option<&CaRotation>, problems: &mut Problems) {
        let Self { org, found, .. } = *self;
        for &usage in &self.usages {
            let pair = found.authority(usage);
            let refusal = |reason: &str, help: Advice| {
                let message = format!("`{}` cannot be replaced: {reason}", usage.ca_name(org));
                let place = self.store.place(&pair.path);
                Problem::new(Code::CannotRevoke, message)
                    .at(&place)
                    .help(help)
            };
            let is_pending = replacing.is_some_and(|replacing| {
                let mut former = found
                    .retired_cas
                    .iter()
                    .filter(|former| former.usage == usage);
                replacing.stage == RotationStage::Switch
                    || former.any(|former| replacing.former.contains(former.key()))
            });
            if is_pending {
                let help = advice!("finish that with {} first", command::apply());
                problems.push(refusal("an earlier replacement is not finished", help));
            } else if !pair.certificate().is_some_and(|ca| ca.is_issued_by(ca)) {
                let help = advice!(
                    "if your company's CA has issued it, let that revoke it; a CA that does not \
                     exist yet comes from {}",
                    command::fabkube("crypto generate")
                );
                problems.push(refusal("it is not a root CA", help));
            } else if (usage == Usage::Tls && org.kind == OrgKind::Orderer)
                || sealed::is_used(self.store)
            {
                // The old CA must be able to certify the new one (`RetiredCa::successor`). With
                // sealed keys, a missing key is not lost: it is withheld from this user, who must
                // not get a CA in this way either.
                problems.extend(open(self.store, org, found, usage).err());
            }
        }
    }

    /// Reports keys in an HSM that the current CA has not certified. Such a key stays, so the new
    /// CA would certify it unseen. Former CAs and those without their key do not count, because a
    /// pull request can invent them.
    fn check_hsm(&self, problems: &mut Problems) {
        for holder in self.holders().filter(|holder| holder.member.has_hsm()) {
            let pair = &holder.found.identity;
            if let Some(old) = pair.certificate()
                && !matches!(&self.found.ca.pair.pair, Pair::WithKey(ca, _) if holder.owns(old, ca))
            {
                let message = format!(
                    "fabkube cannot tell that the key of `{}` is the one in your HSM",
                    holder.member.common_name()
                );
                let help = "restore the key of the CA that has issued this certificate; or replace the \
                            certificate with one from the org's current CA";
                let place = self.store.place(&pair.path);
                problems.report_at(Code::CaCannotIssue, &place, message, help);
            }
        }
    }

    /// Checks that nodes and the administrator can keep working until they get their new keys.
    fn check_members(&self, problems: &mut Problems) {
        for holder in self.holders().filter(|holder| holder.member.is_essential()) {
            let member = holder.member;
            let pairs = self.pairs(holder, &self.usages);
            let without_key = pairs.iter().find(|usage| {
                member.pairs_on_disk().contains(usage)
                    && !matches!(holder.found.pair(**usage).pair, Pair::WithKey(..))
            });
            if let Some(&usage) = without_key {
                let message = format!(
                    "`{}` needs its old private key until channels trust the new CA",
                    member.common_name()
                );
                let place = self.store.place(&holder.found.pair(usage).path);
                let help = advice!(
                    "restore it with {}, or from the cluster (`fabkube explain keys`)",
                    command::fabkube("crypto unseal -i KEY")
                );
                problems.report_at(Code::MissingPrivateKey, &place, message, help);
            }
            if pairs.contains(&Usage::Tls) {
                problems.extend(holder.refuse_new_key(self.network));
                if !self.usages.contains(&Usage::Tls) {
                    problems.extend(open(self.store, self.org, self.found, Usage::Tls).err());
                }
            }
        }
    }

    /// Copies the old state, and notes in the lock file that it is being replaced.
    fn keep(&self, lock: &mut Lock) -> Result<(), Stop> {
        let Self {
            store, org, found, ..
        } = *self;
        let replacing = lock.replacing.entry(lock::key(&org.dir())).or_default();
        for &usage in &self.usages {
            let Some(old) = found.authority(usage).certificate() else {
                continue;
            };
            replacing.former.insert(old.key_fingerprint.clone());
            replacing.unfinished.insert(old.key_fingerprint.clone());

            let dir = layout::authority_dir(org, usage);
            let folder = Path::new(layout::authority_folder(usage));
            let own = files_with_keys(store, &dir)?;
            let (keys, others): (Vec<_>, Vec<_>) = own
                .iter()
                .partition(|file| guard::holds_key(file.bytes.expose()));
            let mut public: Vec<(PathBuf, &[u8])> = others
                .iter()
                .map(|file| (folder.join(&file.name), file.bytes.expose()))
                .collect();
            if !found.authority(usage).path.starts_with(&dir) {
                public.push((folder.join("certificate.pem"), &old.pem));
            }
            if usage == Usage::Identity {
                let listed = below("msp/admincerts", &found.msp.admincerts);
                let files = listed.chain(below("msp/crls", &found.msp.crls));
                public.extend(files.map(|(path, bytes)| (path, bytes.as_slice())));
            }

            let kept = keep_in(store, &org.dir(), &public, issue::now().date())?;
            for key in keys {
                let path = kept.join(folder).join(&key.name);
                spare_keys::put(store, &path, key.bytes.expose())?;
            }
        }
        for holder in self.holders() {
            let pairs = self.pairs(holder, &self.usages);
            if !pairs.is_empty() {
                holder.keep(store, &pairs)?;
            }
        }
        Ok(())
    }

    /// Writes the org's new CAs and its members' new keys and certificates, and records them in
    /// `lock`. Returns the CAs that were replaced.
    fn issue(&self, old_names: OldNames, lock: &mut Lock) -> Result<Vec<NewAuthority>, Stop> {
        let Self {
            store, org, found, ..
        } = *self;
        let key = lock::key(&org.dir());
        let replacing = lock.replacing.entry(key.clone()).or_default();
        let unfinished = std::mem::take(&mut replacing.unfinished);
        let mut former = retired::kept_authorities(store, org)?;
        former.retain(|former| unfinished.contains(former.key()));
        let usages: Vec<_> = former.iter().map(|former| former.usage).collect();

        let mut issuers = Vec::new();
        for former in &former {
            let issuer = self.new_authority(former)?;
            let known = lock.orgs.entry(key.clone()).or_default();
            let pinned = match former.usage {
                Usage::Identity => &mut known.ca,
                Usage::Tls => &mut known.tlsca,
            };
            pinned.clone_from(&issuer.certificate.key_fingerprint);
            if former.usage == Usage::Identity {
                // Channels drop the old CA, so its certificates need no revocation.
                known.holders.clear();
            }
            issuers.push((former.usage, issuer));
        }
        if let Pair::WithKey(certificate, key) = &found.tlsca.pair.pair
            && !usages.contains(&Usage::Tls)
        {
            issuers.extend(Issuer::open(certificate, key).map(|issuer| (Usage::Tls, issuer)));
        }
        let issuer = |usage: Usage| {
            issuers
                .iter()
                .find_map(|(other, issuer)| (*other == usage).then_some(issuer))
                .ok_or_else(|| Stop::Internal(format!("`{}` cannot issue", usage.ca_name(org))))
        };

        let mut written = Vec::new();
        for holder in self.holders() {
            let mut pairs = Vec::new();
            for usage in self.pairs(holder, &usages) {
                pairs.push(holder.new_pair(
                    usage,
                    issuer(usage)?,
                    found.authority(usage).certificate(),
                    old_names,
                )?);
            }
            holder.write(store, &pairs)?;
            holder.record_in_lock(&pairs, lock);
            written.extend(pairs.into_iter().map(|pair| (holder, pair)));
        }
        if let Some(former) = former.iter().find(|former| former.usage == Usage::Identity) {
            let identities: Vec<_> = written
                .iter()
                .filter(|(_, pair)| pair.usage == former.usage)
                .map(|(holder, pair)| (*holder, &pair.certificate))
                .collect();
            self.replace_lists(former, issuer(former.usage)?, &identities)?;
        }

        let new = usages.into_iter().map(|usage| NewAuthority {
            name: usage.ca_name(org),
            members: written.iter().filter(|(_, new)| new.usage == usage).count(),
        });
        Ok(new.collect())
    }

    /// Writes a CA with the name of the old one, because that is part of each client's ID in
    /// chaincodes (fabric-chaincode-go `pkg/cid/cid.go`, GetID).
    fn new_authority(&self, former: &RetiredCa) -> Result<Issuer, Stop> {
        let Self {
            store, org, found, ..
        } = *self;
        let usage = former.usage;
        let old = &former.certificate;
        let now = issue::now();
        let profile = CertProfile::of_authority(org, usage);
        let key = signer::new_key(org.ca.key_algorithm)?;
        let new = reissue::namesake(old, &profile, &key, now)?;
        let issuer = Issuer::open(&new, &key).map_err(Stop::Internal)?;

        if let Some(predecessor) = former.open(store)? {
            let successor = predecessor.certify_namesake(&profile, &issuer, now)?;
            store.replace(&layout::successor(&former.dir, usage), &successor.pem)?;
        }
        // The old certificate, or the one with which a killed run has replaced it.
        let is_meant = |other: &Certificate| other.is_ca && other.subject == old.subject;
        let dir = layout::authority_dir(org, usage);
        for (path, bytes) in files(org, found) {
            if bundle::holds(bytes, is_meant) && !path.starts_with(&dir) {
                let current = store.read(&path)?.unwrap_or_default();
                store.replace(&path, &bundle::with_replaced(&current, is_meant, &new.pem))?;
            }
        }
        for file in files_with_keys(store, &dir)? {
            store.remove(&dir.join(file.name))?;
        }
        spare_keys::put(store, &dir.join(layout::KEY), key.pem().as_bytes())?;
        store.replace(&layout::authority_certificate(org, usage), &new.pem)?;
        Ok(issuer)
    }

    /// Replaces the administrators and the revocation lists of the old identity CA in all MSPs.
    fn replace_lists(
        &self,
        former: &RetiredCa,
        issuer: &Issuer,
        identities: &[(Holder<'_>, &Certificate)],
    ) -> Result<(), Stop> {
        let Self {
            store, org, found, ..
        } = *self;
        // Revoked users have a new certificate like all others, so that they are still known as
        // revoked.
        let old = former.revocations();
        let mut revoked = Vec::new();
        for (holder, new) in identities {
            let kept = retired::kept_by(store, org, holder.member, former)?;
            let kept = kept.as_ref().and_then(|kept| kept.pair.certificate());
            if kept.is_some_and(|kept| old.has(kept)) && !holder.member.is_essential() {
                revoked.push(*new);
            }
        }

        let list = layout::org_msp(org).join("crls/revoked-before.pem");
        store.remove(&list)?;
        for (dir, msp) in found.msps(org) {
            for file in msp.crls.iter().filter(|file| former.has_signed(file)) {
                store.remove(&dir.join("crls").join(&file.name))?;
            }
            let mut listed = Vec::new();
            for file in &msp.admincerts {
                let certificate = file.certificate().ok();
                let Some(old) = certificate.filter(|old| old.issuer == former.certificate.subject)
                else {
                    continue;
                };
                let mut new = identities.iter().map(|(_, new)| *new);
                let new = new.find(|new| new.common_name == old.common_name);
                let path = dir.join("admincerts").join(&file.name);
                match new.filter(|new| !listed.contains(new)) {
                    Some(new) => {
                        store.replace(&path, &new.pem)?;
                        listed.push(new);
                    }
                    None => store.remove(&path)?,
                }
            }
        }
        if !revoked.is_empty() {
            store.replace(&list, issuer.revoke(&revoked, issue::now())?.as_bytes())?;
        }
        Ok(())
    }
}
