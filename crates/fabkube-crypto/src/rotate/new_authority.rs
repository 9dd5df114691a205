//! Replaces CAs, and the keys of everything that they have issued. The files then have the final
//! state, and the old one is in folders `renewed-…`. `store::ca_rotation` leads from one to the
//! other.
//!
//! The old state is copied first. Everything else is written from that copy while the lock file
//! has [`CaRotation::unfinished_ca_keys`], so the next run can repeat it after an interruption.

use super::authority::{ca_has_name, files_with_ca_certificates};
use super::checks::unknown_ca_problems;
use super::pairs::Holder;
use super::replace::{archive_files, with_paths_under};
use super::revoke::require_issuer;
use crate::PemFile;
use crate::msp::folder::read_secret_files;
use crate::store::check::lock_file;
use crate::store::reader::retired::{self, RetiredCa};
use crate::store::reader::{self, PairState, StoredOrg};
use crate::store::request::KeyRequest;
use crate::store::{ca_rotation, layout, sealed, spare_keys};
use crate::x509::bundle;
use crate::x509::certificate::Certificate;
use crate::x509::issue::{self, Issuer};
use crate::x509::key::signer;
use crate::x509::profile::{CertProfile, Usage};
use crate::x509::reissue::{self, SanRetention};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::key_detection;
use fabkube_network::{Network, Org};
use fabkube_project::lock::{self, CaRotation, Lock, RotationStage};
use fabkube_project::store::Store;
use std::path::{Path, PathBuf};

/// The CAs to replace.
#[derive(Clone, Copy, Debug)]
pub struct CaReplacementSelection<'a> {
    /// The common names of the CAs to replace.
    pub ca_names: &'a [String],
    pub san_retention: SanRetention,
}

/// A CA that was replaced.
#[derive(Debug)]
pub struct ReplacedCa {
    /// The common name of the CA, which the old and the new one share.
    pub name: String,
    /// The number of members (nodes, users and servers) that got a certificate from the new CA.
    pub member_count: usize,
}

/// One org with CAs to replace.
struct CaReplacement<'a> {
    network: &'a Network,
    store: &'a Store,
    org: &'a Org,
    stored_org: &'a StoredOrg,
    /// Which of the org's two CAs the user has named.
    selected_usages: Vec<Usage>,
}

impl CaReplacementSelection<'_> {
    /// Replaces the named CAs and the keys of their members, and finishes interrupted replacements.
    /// Checks everything before it writes the first file. `save_lock` writes the lock file.
    pub fn replace(
        self,
        request: &KeyRequest<'_>,
        problems: &mut Problems,
        save_lock: impl Fn(&Lock) -> Result<(), Stop>,
    ) -> Result<Vec<ReplacedCa>, Stop> {
        let KeyRequest { network, store, .. } = *request;
        let stored_orgs = reader::read_orgs(network, store, problems)?;
        lock_file::check_recorded_keys(request, &stored_orgs, problems)?;
        // An interrupted replacement is not an error here, because this command completes it.
        problems.retain(|problem| problem.code != Code::CaPartlyReplaced);
        problems.extend(unknown_ca_problems(
            self.ca_names,
            &network.orgs,
            &stored_orgs,
        ));

        let mut new_replacements = Vec::new();
        let mut interrupted_replacements = Vec::new();
        for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
            let rotation = request.recorded_rotation(org);
            let is_selected = |usage: &Usage| {
                self.ca_names
                    .iter()
                    .any(|name| ca_has_name(name, org, stored_org, *usage))
            };
            let selected_usages = Usage::BOTH.into_iter().filter(is_selected).collect();
            let replacement = CaReplacement {
                network,
                store,
                org,
                stored_org,
                selected_usages,
            };

            let was_interrupted =
                rotation.is_some_and(|rotation| !rotation.unfinished_ca_keys.is_empty());
            if was_interrupted {
                replacement.check_hsm_certificates(problems);
                interrupted_replacements.push(replacement);
            } else if !replacement.selected_usages.is_empty() {
                replacement.check_cas(rotation, problems);
                replacement.check_members(problems);
                if replacement.selected_usages.contains(&Usage::Identity) {
                    replacement.check_hsm_certificates(problems);
                }
                new_replacements.push(replacement);
            }
        }
        problems.stop_on_errors()?;

        // The lock is saved before the keys change, so that an interrupted run can be finished.
        let mut lock = request.lock.clone();
        for replacement in &new_replacements {
            replacement.archive_old_state(&mut lock)?;
        }
        store.sync_to_disk()?;
        save_lock(&lock)?;

        let mut replaced_cas = Vec::new();
        for replacement in interrupted_replacements.iter().chain(&new_replacements) {
            replaced_cas.extend(replacement.write_new_state(self.san_retention, &mut lock)?);
        }
        store.sync_to_disk()?;
        save_lock(&lock)?;
        Ok(replaced_cas)
    }
}

impl<'a> CaReplacement<'a> {
    fn holders(&self) -> impl Iterator<Item = Holder<'a>> {
        let org = self.org;
        self.stored_org
            .members_of(org)
            .map(move |(member, stored_member)| Holder {
                org,
                member,
                stored_member,
            })
    }

    /// The pairs of a member that change with the CAs for these usages.
    fn affected_usages(&self, holder: Holder<'_>, usages: &[Usage]) -> Vec<Usage> {
        let needs_new_tls_key = ca_rotation::rotates_both_keys(self.network, holder.member);
        holder
            .member
            .usages()
            .iter()
            .rev()
            .copied()
            .filter(|usage| usages.contains(usage) || (*usage == Usage::Tls && needs_new_tls_key))
            .filter(|usage| holder.stored_member.pair(*usage).certificate().is_some())
            .collect()
    }

    fn check_cas(&self, rotation: Option<&CaRotation>, problems: &mut Problems) {
        let Self {
            org, stored_org, ..
        } = *self;
        for &usage in &self.selected_usages {
            let ca_pair = stored_org.ca_pair(usage);
            let refusal_problem = |reason: &str, help: Advice| {
                let message = format!("`{}` cannot be replaced: {reason}", usage.ca_name(org));
                let place = self.store.place(&ca_pair.certificate_path);
                Problem::new(Code::CannotRevoke, message)
                    .at(&place)
                    .help(help)
            };
            let has_pending_rotation = rotation.is_some_and(|rotation| {
                let is_retiring_this_ca = stored_org
                    .retired_cas
                    .iter()
                    .filter(|ca| ca.usage == usage)
                    .any(|ca| rotation.former_ca_keys.contains(ca.key_fingerprint()));
                rotation.stage == RotationStage::Switch || is_retiring_this_ca
            });
            let is_root_ca = ca_pair.certificate().is_some_and(|ca| ca.is_issued_by(ca));
            // The old TLS CA of orderers must certify the new one (`RetiredCa::successor_cert`).
            let must_cross_certify = usage == Usage::Tls && org.is_ordering_org();
            // If keys are sealed, a missing CA key is withheld from this user rather than lost.
            // Requiring the key keeps such a user from taking over the CA by replacing it.
            let has_sealed_keys = || sealed::has_sealed_keys(self.store);

            if has_pending_rotation {
                let help = advice!("finish that with {} first", command::apply());
                problems.push(refusal_problem(
                    "an earlier replacement is not finished",
                    help,
                ));
            } else if !is_root_ca {
                let help = advice!(
                    "if your company's CA has issued it, let that revoke it; a CA that does not \
                     exist yet comes from {}",
                    command::fabkube("crypto generate")
                );
                problems.push(refusal_problem("it is not a root CA", help));
            } else if must_cross_certify || has_sealed_keys() {
                self.check_can_sign(usage, problems);
            }
        }
    }

    fn check_can_sign(&self, usage: Usage, problems: &mut Problems) {
        if let Err(problem) = require_issuer(self.store, self.org, self.stored_org, usage) {
            problems.push(problem);
        }
    }

    /// Reports keys in an HSM that the current CA has not certified. Such a key stays, so the new
    /// CA would certify it unseen. Former CAs and those without their key do not count, because a
    /// pull request can invent them.
    fn check_hsm_certificates(&self, problems: &mut Problems) {
        for holder in self.holders().filter(|holder| holder.member.has_hsm()) {
            let pair = &holder.stored_member.identity;
            let Some(old_cert) = pair.certificate() else {
                continue;
            };
            // A CA certificate without its key proves nothing, as anybody could have committed it.
            let is_from_ca_with_key = match &self.stored_org.ca.pair.state {
                PairState::WithKey(ca_cert, _key) => holder.is_own_cert_from_ca(old_cert, ca_cert),
                _ => false,
            };
            if !is_from_ca_with_key {
                let message = format!(
                    "fabkube cannot tell that the key of `{}` is the one in your HSM",
                    holder.member.common_name()
                );
                let help = "restore the key of the CA that has issued this certificate; or replace \
                            the certificate with one from the org's current CA";
                let place = self.store.place(&pair.certificate_path);
                problems.report_at(Code::CaCannotIssue, &place, message, help);
            }
        }
    }

    /// Checks that nodes and the administrator can keep working until they get their new keys.
    fn check_members(&self, problems: &mut Problems) {
        for holder in self
            .holders()
            .filter(|holder| holder.member.is_node_or_admin())
        {
            let member = holder.member;
            let affected_usages = self.affected_usages(holder, &self.selected_usages);
            let usage_without_key = affected_usages.iter().copied().find(|&usage| {
                let needs_key_file = member.usages_with_key_file().contains(&usage);
                needs_key_file && holder.stored_member.pair(usage).key().is_none()
            });
            if let Some(usage) = usage_without_key {
                let message = format!(
                    "`{}` needs its old private key until channels trust the new CA",
                    member.common_name()
                );
                let place = self
                    .store
                    .place(&holder.stored_member.pair(usage).certificate_path);
                let help = advice!(
                    "restore it with {}, or from the cluster (`fabkube explain keys`)",
                    command::fabkube("crypto unseal -i KEY")
                );
                problems.report_at(Code::MissingPrivateKey, &place, message, help);
            }

            if affected_usages.contains(&Usage::Tls) {
                if let Some(problem) = holder.too_few_consenters_problem(self.network) {
                    problems.push(problem);
                }
                let keeps_tls_ca = !self.selected_usages.contains(&Usage::Tls);
                if keeps_tls_ca {
                    // The current TLS CA has to certify the member's new TLS key.
                    self.check_can_sign(Usage::Tls, problems);
                }
            }
        }
    }

    /// Copies the old state, and notes in the lock file that it is being replaced.
    fn archive_old_state(&self, lock: &mut Lock) -> Result<(), Stop> {
        let rotation = lock
            .ca_rotations
            .entry(lock::folder_key(&self.org.dir()))
            .or_default();
        for &usage in &self.selected_usages {
            let Some(old_cert) = self.stored_org.ca_pair(usage).certificate() else {
                continue;
            };
            rotation
                .former_ca_keys
                .insert(old_cert.key_fingerprint.clone());
            rotation
                .unfinished_ca_keys
                .insert(old_cert.key_fingerprint.clone());
            self.archive_ca(usage, old_cert)?;
        }

        for holder in self.holders() {
            let affected_usages = self.affected_usages(holder, &self.selected_usages);
            if !affected_usages.is_empty() {
                holder.archive_pairs(self.store, &affected_usages)?;
            }
        }
        Ok(())
    }

    /// Archives a CA's folder and, for the signing CA, the org's `admincerts` and CRLs.
    fn archive_ca(&self, usage: Usage, old_cert: &Certificate) -> Result<(), Stop> {
        let Self {
            store,
            org,
            stored_org,
            ..
        } = *self;
        let ca_dir = layout::ca_dir(org, usage);
        let ca_dir_name = Path::new(layout::ca_dir_name(usage));
        let ca_files = read_secret_files(store, &ca_dir)?;
        let (key_files, non_key_files): (Vec<_>, Vec<_>) = ca_files
            .iter()
            .partition(|file| key_detection::contains_private_key(file.bytes.expose()));

        let mut public_files: Vec<(PathBuf, &[u8])> = non_key_files
            .iter()
            .map(|file| (ca_dir_name.join(&file.name), file.bytes.expose()))
            .collect();
        let is_cert_in_ca_dir = stored_org
            .ca_pair(usage)
            .certificate_path
            .starts_with(&ca_dir);
        if !is_cert_in_ca_dir {
            public_files.push((ca_dir_name.join("certificate.pem"), &old_cert.pem));
        }
        if usage == Usage::Identity {
            let admincerts = with_paths_under("msp/admincerts", &stored_org.msp.admincerts);
            let crls = with_paths_under("msp/crls", &stored_org.msp.crls);
            public_files.extend(
                admincerts
                    .chain(crls)
                    .map(|(path, bytes)| (path, bytes.as_slice())),
            );
        }

        let archive_dir = archive_files(store, &org.dir(), &public_files, issue::now().date())?;
        for key_file in key_files {
            let path = archive_dir.join(ca_dir_name).join(&key_file.name);
            spare_keys::write_key(store, &path, key_file.bytes.expose())?;
        }
        Ok(())
    }

    /// Writes the org's new CAs and its members' new keys and certificates, and records them in
    /// `lock`. Returns the CAs that were replaced.
    fn write_new_state(
        &self,
        san_retention: SanRetention,
        lock: &mut Lock,
    ) -> Result<Vec<ReplacedCa>, Stop> {
        let Self {
            store,
            org,
            stored_org,
            ..
        } = *self;
        let org_folder = lock::folder_key(&org.dir());
        let rotation = lock.ca_rotations.entry(org_folder).or_default();
        let keys_being_replaced = std::mem::take(&mut rotation.unfinished_ca_keys);
        let mut retired_cas = retired::archived_cas(store, org)?;
        retired_cas.retain(|retired_ca| keys_being_replaced.contains(retired_ca.key_fingerprint()));
        let replaced_usages: Vec<_> = retired_cas
            .iter()
            .map(|retired_ca| retired_ca.usage)
            .collect();

        let mut issuers = Vec::new();
        for retired_ca in &retired_cas {
            let issuer = self.write_new_ca(retired_ca)?;
            self.record_new_ca(retired_ca.usage, &issuer.certificate, lock);
            issuers.push((retired_ca.usage, issuer));
        }

        // Even if the TLS CA is not replaced, it may have to certify members' new TLS keys.
        if let PairState::WithKey(certificate, key) = &stored_org.tlsca.pair.state
            && !replaced_usages.contains(&Usage::Tls)
            && let Ok(issuer) = Issuer::new(certificate, key)
        {
            issuers.push((Usage::Tls, issuer));
        }
        let issuer_for = |usage: Usage| {
            issuers
                .iter()
                .find(|(issuer_usage, _)| *issuer_usage == usage)
                .map(|(_, issuer)| issuer)
                .ok_or_else(|| Stop::Internal(format!("`{}` cannot issue", usage.ca_name(org))))
        };

        let mut written_pairs = Vec::new();
        for holder in self.holders() {
            let mut new_pairs = Vec::new();
            for usage in self.affected_usages(holder, &replaced_usages) {
                let issuer = issuer_for(usage)?;
                let old_ca = stored_org.ca_pair(usage).certificate();
                new_pairs.push(holder.generate_pair(usage, issuer, old_ca, san_retention)?);
            }
            holder.write_pairs(store, &new_pairs)?;
            holder.record_in_lock(&new_pairs, lock);
            written_pairs.extend(new_pairs.into_iter().map(|pair| (holder, pair)));
        }

        let retired_identity_ca = retired_cas.iter().find(|ca| ca.usage == Usage::Identity);
        if let Some(retired_ca) = retired_identity_ca {
            let new_signing_certs: Vec<_> = written_pairs
                .iter()
                .filter(|(_, pair)| pair.usage == Usage::Identity)
                .map(|(holder, pair)| (*holder, &pair.certificate))
                .collect();
            self.replace_admincerts_and_crls(
                retired_ca,
                issuer_for(Usage::Identity)?,
                &new_signing_certs,
            )?;
        }

        Ok(replaced_usages
            .into_iter()
            .map(|usage| ReplacedCa {
                name: usage.ca_name(org),
                member_count: written_pairs
                    .iter()
                    .filter(|(_, pair)| pair.usage == usage)
                    .count(),
            })
            .collect())
    }

    fn record_new_ca(&self, usage: Usage, new_ca: &Certificate, lock: &mut Lock) {
        let org_folder = lock::folder_key(&self.org.dir());
        let org_lock = lock.orgs.entry(org_folder).or_default();
        match usage {
            Usage::Identity => {
                org_lock.ca_key.clone_from(&new_ca.key_fingerprint);
                // Channels drop the old CA, so its certificates need no revocation.
                org_lock.admin_serials.clear();
                org_lock.users.clear();
                org_lock.holders.clear();
            }
            Usage::Tls => org_lock.tlsca_key.clone_from(&new_ca.key_fingerprint),
        }
    }

    /// Writes a CA with the name of the old one, because that is part of each client's ID in
    /// chaincodes (fabric-chaincode-go `pkg/cid/cid.go`, GetID).
    fn write_new_ca(&self, retired_ca: &RetiredCa) -> Result<Issuer, Stop> {
        let Self { store, org, .. } = *self;
        let usage = retired_ca.usage;
        let old_cert = &retired_ca.certificate;
        let now = issue::now();
        let profile = CertProfile::for_ca(org, usage);
        let key = signer::new_key(org.ca.key_algorithm)?;
        let new_cert = reissue::root_ca_with_same_subject(old_cert, &profile, &key, now)?;
        let issuer = Issuer::new(&new_cert, &key).map_err(Stop::Internal)?;

        if let Some(old_issuer) = retired_ca.open_issuer(store)? {
            let cross_cert = old_issuer.cross_certify(&profile, &issuer, now)?;
            store.replace(
                &layout::successor_cert_path(&retired_ca.dir, usage),
                &cross_cert.pem,
            )?;
        }

        self.replace_ca_copies(retired_ca, &new_cert)?;

        let ca_dir = layout::ca_dir(org, usage);
        for file in read_secret_files(store, &ca_dir)? {
            store.remove(&ca_dir.join(file.name))?;
        }
        spare_keys::write_key(store, &ca_dir.join(layout::KEY_FILE), key.pem().as_bytes())?;
        store.replace(&layout::ca_cert_path(org, usage), &new_cert.pem)?;
        Ok(issuer)
    }

    fn replace_ca_copies(&self, old_ca: &RetiredCa, new_cert: &Certificate) -> Result<(), Stop> {
        // Match by subject, so that a new certificate left by an interrupted run is replaced too.
        let is_outdated = |candidate: &Certificate| {
            candidate.is_ca && candidate.subject == old_ca.certificate.subject
        };
        let ca_dir = layout::ca_dir(self.org, old_ca.usage);
        for (path, bytes) in files_with_ca_certificates(self.org, self.stored_org) {
            let is_outside_ca_dir = !path.starts_with(&ca_dir);
            if is_outside_ca_dir && bundle::contains_certificate(bytes, is_outdated) {
                // Reread the file, because the org's other CA may just have been replaced in it.
                let old_pem = self.store.read(&path)?.unwrap_or_default();
                let new_pem = bundle::replace_certificates(&old_pem, is_outdated, &new_cert.pem);
                self.store.replace(&path, &new_pem)?;
            }
        }
        Ok(())
    }

    /// Replaces the administrators and the revocation lists of the old identity CA in all MSPs.
    fn replace_admincerts_and_crls(
        &self,
        retired_ca: &RetiredCa,
        issuer: &Issuer,
        new_signing_certs: &[(Holder<'_>, &Certificate)],
    ) -> Result<(), Stop> {
        let Self {
            store,
            org,
            stored_org,
            ..
        } = *self;
        // Revoked users get a new certificate too. It is revoked at once, so they stay revoked.
        let old_revocations = retired_ca.revocations();
        let mut certs_to_revoke = Vec::new();
        for (holder, new_cert) in new_signing_certs {
            let archived =
                retired::newest_archived_pair_issued_by(store, org, holder.member, retired_ca)?;
            let was_revoked = archived
                .as_ref()
                .and_then(|archived| archived.pair.certificate())
                .is_some_and(|old_cert| old_revocations.is_revoked(old_cert));
            // The network cannot work without its nodes and its administrator.
            if was_revoked && !holder.member.is_node_or_admin() {
                certs_to_revoke.push(*new_cert);
            }
        }

        let carried_over_crl_path = layout::org_msp_dir(org).join("crls/revoked-before.pem");
        store.remove(&carried_over_crl_path)?;
        for (msp_dir, msp) in stored_org.msps(org) {
            for file in msp
                .crls
                .iter()
                .filter(|file| retired_ca.has_signed_crl(file))
            {
                store.remove(&msp_dir.join("crls").join(&file.name))?;
            }

            self.replace_admincerts(&msp_dir, &msp.admincerts, retired_ca, new_signing_certs)?;
        }

        if !certs_to_revoke.is_empty() {
            let crl = issuer.issue_revocation_list(
                &certs_to_revoke
                    .iter()
                    .map(|certificate| certificate.serial.clone())
                    .collect(),
                issue::now(),
            )?;
            store.replace(&carried_over_crl_path, crl.as_bytes())?;
        }
        Ok(())
    }

    /// Replaces the `admincerts` that the retired CA has issued, and leaves one for each holder.
    fn replace_admincerts(
        &self,
        msp_dir: &Path,
        admincerts: &[PemFile],
        retired_ca: &RetiredCa,
        new_signing_certs: &[(Holder<'_>, &Certificate)],
    ) -> Result<(), Stop> {
        let mut written_certs = Vec::new();
        for file in admincerts {
            let Ok(old_cert) = file.certificate() else {
                continue;
            };
            if old_cert.issuer != retired_ca.certificate.subject {
                continue;
            }

            let new_cert = new_signing_certs
                .iter()
                .map(|(_, new_cert)| *new_cert)
                .find(|new_cert| new_cert.common_name == old_cert.common_name);
            let path = msp_dir.join("admincerts").join(&file.name);
            if let Some(new_cert) = new_cert
                && !written_certs.contains(&new_cert)
            {
                self.store.replace(&path, &new_cert.pem)?;
                written_certs.push(new_cert);
            } else {
                // This administrator has no new certificate, or another file already lists it.
                self.store.remove(&path)?;
            }
        }
        Ok(())
    }
}
