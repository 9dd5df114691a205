//! Replaces the keys of nodes and users, and revokes the old ones. After an interruption, the old
//! certificate is still in place and revoked, so checks ask for the same command again. Without a
//! CA's key, the new keys have to be in the store already, and the CA has to revoke the old ones.

use super::adopt::Adoption;
use super::checks::unknown_member_problem;
use super::pairs::{Holder, NewPair};
use super::revocation_lists::NewLists;
use super::revoke::{Revocation, Revoked, possible_forgery_problem, require_issuer};
use crate::store::check::{lock_file, old_keys};
use crate::store::layout;
use crate::store::missing::expected_usages;
use crate::store::reader::{self, IssuedCerts, PairState, StoredOrg};
use crate::store::request::KeyRequest;
use crate::store::sealed::backup_key::BackupPublicFile;
use crate::x509::certificate::Certificate;
use crate::x509::issue::Issuer;
use crate::x509::profile::{Member, Usage};
use crate::x509::reissue::SanRetention;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_network::Org;
use fabkube_project::lock::{self, Lock, OrgLock};
use fabkube_project::store::Store;

/// The nodes, users and orgs that get new keys.
#[derive(Clone, Copy, Debug)]
pub struct KeyReplacementSelection<'a> {
    /// The names of the nodes and users that get new keys.
    pub member_names: &'a [String],
    /// The names of the orgs in which all nodes and `Admin` get new keys.
    pub org_names: &'a [String],
    pub san_retention: SanRetention,
}

/// The result of giving one node or user new keys.
#[derive(Debug)]
pub struct ReplacedKeys {
    /// Whether the keys were in the store already, with certificates from a company's own CA.
    pub is_adopted: bool,
    pub revocation: Revoked,
}

/// The new keys of one member, which are not written yet.
struct KeyReplacement<'a> {
    holder: Holder<'a>,
    /// The new keys with their certificates. The signing key comes last.
    pairs: Vec<NewPair>,
    revocation: Revocation<'a>,
}

impl KeyReplacementSelection<'_> {
    /// Gives the chosen members new keys, and revokes their old ones. Checks and issues everything
    /// first, then calls `save_lock` with the new lock file, and then writes the files.
    pub fn replace(
        self,
        request: &KeyRequest<'_>,
        problems: &mut Problems,
        save_lock: impl FnOnce(&Lock) -> Result<(), Stop>,
    ) -> Result<Vec<ReplacedKeys>, Stop> {
        let KeyRequest { network, store, .. } = *request;
        let stored_orgs = reader::read_orgs(network, store, problems)?;
        lock_file::check_recorded_keys(request, &stored_orgs, problems)?;

        let shared_key_problems: Vec<_> = problems
            .iter()
            .filter(|problem| problem.code == Code::SharedKey)
            .cloned()
            .collect();
        // Ignore the problems that replacing keys fixes. Shared keys and unrevoked certificates are
        // reported again below if they may remain.
        let remedied_codes = [
            Code::ChangedConsenterKey,
            Code::SharedKey,
            Code::ReplacedKey,
            Code::OldKeyNotRevoked,
        ];
        problems.retain(|problem| !remedied_codes.contains(&problem.code));

        self.check_members_exist(request, problems);
        let selected_org_ids: Vec<_> = self
            .org_names
            .iter()
            .filter_map(|name| network.select_org(name, problems).ok())
            .map(|org| org.id)
            .collect();
        problems.stop_on_errors()?;

        let mut replacements = Vec::new();
        for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
            let is_org_selected = selected_org_ids.contains(&org.id);
            let selected_members: Vec<_> = stored_org
                .members_of(org)
                .filter(|(member, _)| {
                    let is_named = self.member_names.iter().any(|name| member.has_name(name));
                    is_named || (is_org_selected && member.is_node_or_admin())
                })
                .collect();
            if selected_members.is_empty() {
                continue;
            }

            if is_org_selected && let Some(problem) = fabric_ca_keys_problem(org) {
                problems.push(problem);
            }
            let Some(replacer) =
                KeyReplacer::open(request, org, stored_org, self.san_retention, problems)?
            else {
                continue;
            };
            for (member, stored_member) in selected_members {
                let holder = Holder {
                    org,
                    member,
                    stored_member,
                };
                if let Some(replacement) = replacer.prepare_replacement(holder, problems)? {
                    replacements.push(replacement);
                }
            }
        }

        // A newly generated key is never shared, but an existing one can be.
        let uses_existing_key = replacements
            .iter()
            .flat_map(|replacement| &replacement.pairs)
            .any(NewPair::has_existing_key);
        if uses_existing_key {
            problems.extend(shared_key_problems);
        }
        problems.stop_on_errors()?;
        write_replacements(request, &replacements, problems, save_lock)
    }

    fn check_members_exist(self, request: &KeyRequest<'_>, problems: &mut Problems) {
        for name in self.member_names {
            let member_exists = request
                .network
                .orgs
                .iter()
                .flat_map(Member::all)
                .any(|member| member.has_name(name));
            if !member_exists {
                let place = Place::cli_option(&format!("--node {name}"));
                problems.push(unknown_member_problem(name).at(&place));
            }
        }
    }
}

/// Saves the lock file, then writes the new keys, and warns of what adopted keys leave to do.
fn write_replacements(
    request: &KeyRequest<'_>,
    replacements: &[KeyReplacement<'_>],
    problems: &mut Problems,
    save_lock: impl FnOnce(&Lock) -> Result<(), Stop>,
) -> Result<Vec<ReplacedKeys>, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let revocations = replacements
        .iter()
        .map(|replacement| &replacement.revocation);
    let lists = NewLists::sign(store, revocations, problems)?;
    let mut lock = request.lock.clone();
    for replacement in replacements {
        replacement.record_in_lock(&mut lock);
    }
    save_lock(&lock)?;
    lists.write(store)?;

    // Sync before returning an error, so that the successful writes reach the disk.
    let write_result: Result<_, _> = replacements
        .iter()
        .map(|replacement| replacement.write(store, &lists))
        .collect();
    store.sync_to_disk()?;
    let replaced_keys = write_result?;

    for org in &network.orgs {
        // Only an org with an external CA needs manual steps, and the lock file lists the keys of
        // nodes and users only for such an org.
        if let Some(org_lock) = lock.orgs.get(&lock::folder_key(&org.dir()))
            && !org_lock.holders.is_empty()
        {
            report_remaining_manual_steps(store, org, org_lock, replacements, problems)?;
        }
    }
    Ok(replaced_keys)
}

/// Reports the old certificates of an org that its CA has yet to revoke, and a missing proof of the
/// key for backups.
fn report_remaining_manual_steps(
    store: &Store,
    org: &Org,
    org_lock: &OrgLock,
    replacements: &[KeyReplacement<'_>],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let stored_org = reader::read_org(org, store)?.ignoring_problems();
    problems.extend(old_keys::unrevoked_cert_problems(
        store,
        org,
        &stored_org,
        org_lock,
    ));

    // An adopted `Admin` key has not confirmed the backup key yet, so its proof may be missing.
    let is_admin_key_adopted = replacements.iter().any(|replacement| {
        let holder = replacement.holder;
        holder.org.id == org.id
            && holder.member.is_org_admin()
            && replacement.adopted_identity().is_some()
    });
    if is_admin_key_adopted
        && let Some(backup_file) = BackupPublicFile::read(store)?
        && let Some(problem) = backup_file.missing_proof_problem(store, org, &stored_org)
    {
        problems.push(problem);
    }
    Ok(())
}

/// The problem that the keys in a Fabric CA's Secret are not replaced, although whoever has read
/// them can issue identities. `None` if the org has no Fabric CA.
fn fabric_ca_keys_problem(org: &Org) -> Option<Problem> {
    let secret = &org.fabric_ca.as_ref()?.secrets.keys;
    let message = format!("the keys of the CAs of `{}` are not replaced", org.domain);
    let help = format!(
        "if the Secret `{secret}` has leaked too, replace its CAs (`fabkube explain leak`)"
    );
    Some(
        Problem::new(Code::OldKeyNotRevoked, message)
            .at(&org.place)
            .help(help),
    )
}

fn key_in_hsm_problem(member: Member<'_>) -> Option<Problem> {
    let Member::Node(node) = member else {
        return None;
    };
    if !node.uses_hsm {
        return None;
    }

    let message = format!("the key of `{}` is in an HSM", node.common_name);
    let help = advice!(
        "generate a new key there (`fabkube explain keys`), and revoke the old certificate with {}",
        command::fabkube("crypto revoke FILE")
    );
    Some(
        Problem::new(Code::CannotRevoke, message)
            .at(&node.place)
            .help(help),
    )
}

/// An org whose members get new keys.
struct KeyReplacer<'a> {
    request: &'a KeyRequest<'a>,
    stored_org: &'a StoredOrg,
    org_lock: OrgLock,
    issued_certs: IssuedCerts,
    /// The CAs that can issue here. New keys for any other usage have to be adopted.
    issuers: Vec<(Usage, Issuer)>,
    san_retention: SanRetention,
}

impl<'a> KeyReplacer<'a> {
    /// Opens each of the org's CAs whose private key is in the project. If one is unusable, reports
    /// that and returns `None`.
    fn open(
        request: &'a KeyRequest<'a>,
        org: &Org,
        stored_org: &'a StoredOrg,
        san_retention: SanRetention,
        problems: &mut Problems,
    ) -> Result<Option<Self>, Stop> {
        let mut issuers = Vec::new();
        for usage in Usage::BOTH {
            let lacks_ca_key = matches!(
                stored_org.ca_pair(usage).state,
                PairState::CertificateOnly(_)
            );
            if lacks_ca_key {
                // Certificates for this usage must then be issued elsewhere, and adopted.
                continue;
            }
            match require_issuer(request.store, org, stored_org, usage) {
                Ok(issuer) => issuers.push((usage, issuer)),
                Err(problem) => {
                    problems.push(problem);
                    return Ok(None);
                }
            }
        }

        Ok(Some(Self {
            request,
            stored_org,
            org_lock: request.org_lock(org).cloned().unwrap_or_default(),
            issued_certs: IssuedCerts::read(request.store, org)?,
            issuers,
            san_retention,
        }))
    }

    fn issuer(&self, usage: Usage) -> Option<&Issuer> {
        self.issuers
            .iter()
            .find(|(issuer_usage, _)| *issuer_usage == usage)
            .map(|(_, issuer)| issuer)
    }

    /// Generates or adopts the new keys of a member; `None` after an error, which is reported.
    fn prepare_replacement(
        &self,
        holder: Holder<'a>,
        problems: &mut Problems,
    ) -> Result<Option<KeyReplacement<'a>>, Stop> {
        let Holder {
            org,
            member,
            stored_member,
        } = holder;
        let adoption = Adoption {
            request: self.request,
            holder,
            stored_org: self.stored_org,
            org_lock: &self.org_lock,
            issued_certs: &self.issued_certs,
            san_retention: self.san_retention,
        };

        let mut generated_pairs = Vec::new();
        let mut adopted_pairs = Vec::new();
        let mut unchanged_usages = Vec::new();
        for usage in expected_usages(org, self.stored_org, member, stored_member) {
            // fabkube cannot generate a key in an HSM, so such a node gets only adopted keys.
            if let Some(issuer) = self.issuer(usage)
                && !member.has_hsm()
            {
                // The CA stays the same, so it has also issued the old certificate.
                let old_ca = Some(&issuer.certificate);
                let pair = holder.generate_pair(usage, issuer, old_ca, self.san_retention)?;
                generated_pairs.push(pair);
            } else if let Some(pair) = adoption.pair_to_adopt(usage) {
                adopted_pairs.push(pair);
            } else {
                unchanged_usages.push(usage);
            }
        }

        let network = self.request.network;
        if generated_pairs.is_empty() && adopted_pairs.is_empty() {
            let problem = key_in_hsm_problem(member)
                .or_else(|| holder.too_few_consenters_problem(network))
                .unwrap_or_else(|| self.nothing_to_adopt_problem(&adoption, &unchanged_usages));
            problems.push(problem);
            return Ok(None);
        }

        // Raft knows a consenter only by its TLS key, but BFT also by its signing key.
        let changes_only_signing_key = unchanged_usages == [Usage::Tls];
        let is_non_bft_node =
            matches!(member, Member::Node(node) if !network.is_signing_consenter(node.id));
        let leaves_consenters_unchanged = changes_only_signing_key && is_non_bft_node;
        if !leaves_consenters_unchanged
            && let Some(problem) = holder.too_few_consenters_problem(network)
        {
            problems.push(problem);
            return Ok(None);
        }

        if !adopted_pairs.is_empty() {
            problems.extend(adoption.problems_with(&adopted_pairs));
        }
        for usage in unchanged_usages {
            // If the lock file records no TLS key, the user may have replaced that key too.
            let may_already_be_replaced = usage == Usage::Tls
                && !adopted_pairs.is_empty()
                && !adoption.has_recorded_key(usage);
            if !may_already_be_replaced {
                problems.push(self.unreplaced_key_problem(&adoption, usage));
            }
        }

        let mut pairs = adopted_pairs;
        pairs.extend(generated_pairs);
        // The signing key is written last, so that an interrupted run leaves the revoked
        // certificate in place, and checks ask for the same command again.
        pairs.sort_by_key(|pair| pair.usage == Usage::Identity);
        Ok(Some(KeyReplacement {
            revocation: self.prepare_revocation(&adoption, &pairs, problems),
            holder,
            pairs,
        }))
    }

    /// The error that a member has no new key to adopt.
    fn nothing_to_adopt_problem(
        &self,
        adoption: &Adoption<'_>,
        unchanged_usages: &[Usage],
    ) -> Problem {
        let Holder { org, member, .. } = adoption.holder;
        let message = format!(
            "`{}` needs new keys from its CA, whose private key was not found",
            member.common_name()
        );
        // The list is empty for a user who has no certificates yet.
        let usages_to_request = if unchanged_usages.is_empty() {
            &[Usage::Identity]
        } else {
            unchanged_usages
        };
        let place = self.request.store.place(&layout::member_dir(org, member));

        let mut help = adoption.request_certificates_help(usages_to_request);
        let holder_lock = self.org_lock.holders.get(member.common_name());
        let has_old_certs =
            holder_lock.is_some_and(|holder_lock| holder_lock.old_certificates().next().is_some());
        if has_old_certs {
            help += advice!(
                "\nif its present keys are the new ones, `fabkube.lock` has them already, and {} \
                 says what is left to revoke",
                command::fabkube("check")
            );
        }
        Problem::new(Code::CaCannotIssue, message)
            .at(&place)
            .help(help)
    }

    /// The warning that one key of a member stays, while the other one is replaced.
    fn unreplaced_key_problem(&self, adoption: &Adoption<'_>, usage: Usage) -> Problem {
        let Holder {
            member,
            stored_member,
            ..
        } = adoption.holder;
        let kind = match usage {
            Usage::Identity => "signing",
            Usage::Tls => "TLS",
        };
        let message = format!(
            "the {kind} key of `{}` is not replaced",
            member.common_name()
        );
        Problem::new(Code::OldKeyNotRevoked, message)
            .at(&self
                .request
                .store
                .place(&stored_member.pair(usage).certificate_path))
            .help(advice!(
                "if it has leaked too, {}",
                adoption.request_certificates_help(&[usage])
            ))
    }

    /// The revocation of the signing certificates that `pairs` make obsolete.
    fn prepare_revocation(
        &self,
        adoption: &Adoption<'_>,
        pairs: &[NewPair],
        problems: &mut Problems,
    ) -> Revocation<'a> {
        let store = self.request.store;
        let name = adoption.holder.member.common_name();
        let org = self.request.network.org(adoption.holder.org.id);
        let without_crl =
            |old_certs| Revocation::without_crl(org, self.stored_org, name, old_certs);
        let Some(signing_pair) = pairs.iter().find(|pair| pair.usage == Usage::Identity) else {
            // A new TLS key revokes nothing.
            return without_crl(Vec::new());
        };

        let is_from_external_ca = signing_pair.has_existing_key();
        let old_certs = if is_from_external_ca {
            adoption.old_certificates()
        } else {
            self.issued_certs
                .including_same_key_certs(self.issued_certs.for_holder(name))
        };
        let is_recorded_in_lock = self.org_lock.holders.contains_key(name);
        if old_certs.is_empty() && !is_recorded_in_lock {
            let message = format!("no old certificate of `{name}` was found, so none is revoked");
            let help = advice!(
                "if somebody else may have the old key, revoke its certificate: {}",
                command::fabkube("crypto revoke FILE")
            );
            problems.report_at(Code::OldKeyNotRevoked, &org.place, message, help);
        }

        if is_from_external_ca {
            // Write no CRL: the user has to revoke the old certificates at the external CA.
            return without_crl(old_certs);
        }
        if let Some(problem) = possible_forgery_problem(org, self.stored_org, name) {
            problems.push(problem);
        }
        let revocation = Revocation::new(org, self.stored_org, name, old_certs);
        if let Some(problem) = revocation.reenrollment_warning(store) {
            problems.push(problem);
        }
        revocation
    }
}

impl KeyReplacement<'_> {
    /// The adopted signing certificate; `None` if the signing key is generated, or stays.
    fn adopted_identity(&self) -> Option<&Certificate> {
        let pair = self
            .pairs
            .iter()
            .filter(|pair| pair.generated_key.is_none())
            .find(|pair| pair.usage == Usage::Identity)?;
        Some(&pair.certificate)
    }

    /// Records the new keys in the lock file. After an adoption, it also gets the old signing
    /// certificates, so that checks can warn until the CA has revoked them.
    fn record_in_lock(&self, lock: &mut Lock) {
        if self.adopted_identity().is_some() {
            let Holder { org, member, .. } = self.holder;
            let org_lock = lock.orgs.entry(lock::folder_key(&org.dir())).or_default();
            let name = member.common_name().to_owned();
            let holder_lock = org_lock.holders.entry(name).or_default();
            for old_cert in &self.revocation.certificates {
                holder_lock.record_certificate(old_cert.to_lock_entry());
            }
        }
        self.holder.record_in_lock(&self.pairs, lock);
    }

    fn write(&self, store: &Store, lists: &NewLists) -> Result<ReplacedKeys, Stop> {
        let generated_usages: Vec<_> = self
            .pairs
            .iter()
            .filter(|pair| !pair.has_existing_key())
            .map(|pair| pair.usage)
            .collect();
        if !generated_usages.is_empty() {
            self.holder.archive_pairs(store, &generated_usages)?;
        }
        if self.adopted_identity().is_some() {
            self.holder
                .archive_old_certificates(store, &self.revocation.certificates)?;
        }
        store.sync_to_disk()?;

        let new_signing_cert = self
            .pairs
            .iter()
            .find(|pair| pair.usage == Usage::Identity)
            .map(|pair| &pair.certificate);
        let mut revocation_outcome = self.revocation.finish(store, lists, new_signing_cert)?;
        let are_all_keys_adopted = self.pairs.iter().all(NewPair::has_existing_key);
        if are_all_keys_adopted {
            // Adopted keys are certified outside fabkube, so that CA must revoke the old ones.
            revocation_outcome.needs_revocation_at_ca = true;
        }
        store.sync_to_disk()?;
        self.holder.write_pairs(store, &self.pairs)?;
        Ok(ReplacedKeys {
            is_adopted: are_all_keys_adopted,
            revocation: revocation_outcome,
        })
    }
}
