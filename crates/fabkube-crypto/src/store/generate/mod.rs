//! Generates what is missing, for all orgs in parallel: first the CAs, then the folders of members,
//! each as a whole or not at all. In an existing folder, a key is written before its certificate,
//! so that no certificate lacks its key. Only keys that this run has generated are certified.

mod member;

use super::missing::{IncompleteMember, MissingMaterial};
use super::reader::{self, StoredMember, StoredOrg};
use super::request::KeyRequest;
use super::{layout, spare_keys};
use crate::msp::folder::MspFolder;
use crate::x509::certificate::Certificate;
use crate::x509::issue::{self, Issuer};
use crate::x509::key::{PrivateKey, PublicKey, signer};
use crate::x509::profile::{CertProfile, Member, Usage};
use fabkube_diagnostics::{Progress, Stop};
use fabkube_fs::{FileMode, NewFile};
use fabkube_network::Org;
use fabkube_project::lock;
use fabkube_project::store::{Added, Store};
use rayon::prelude::*;
use std::path::{Path, PathBuf};
use time::OffsetDateTime;

/// The complete material, and the folders in which something was generated.
pub(crate) struct GenerationOutcome {
    /// The files of each org after generation, in the order of the network's orgs.
    pub stored_orgs: Vec<StoredOrg>,
    /// The folders that got new keys, relative to the store.
    pub generated_dirs: Vec<String>,
}

/// Generates the missing keys, certificates and MSP files of all orgs, and adds them to the store.
pub(crate) fn generate_missing(
    request: &KeyRequest<'_>,
    stored_orgs: Vec<StoredOrg>,
    missing_by_org: &[MissingMaterial],
    progress: &dyn Progress,
) -> Result<GenerationOutcome, Stop> {
    let now = issue::now();
    let orgs = &request.network.orgs;
    let generated_dirs: Vec<String> = orgs
        .iter()
        .zip(missing_by_org)
        .flat_map(|(org, missing)| dirs_to_generate(org, missing))
        .collect();
    layout::gitignore_keys(request.store)?;
    progress.begin("generating keys", generated_dirs.len());

    let completed_orgs = orgs
        .par_iter()
        .zip(stored_orgs)
        .zip(missing_by_org)
        .map(|((org, stored_org), missing)| {
            if missing.is_empty() {
                return Ok(stored_org);
            }
            let generator = OrgGenerator {
                store: request.store,
                progress,
                now,
                org,
                stored_org: &stored_org,
                missing_material: missing,
                members: Member::all(org).collect(),
            };
            let completed_members = generator.run()?;

            // The CAs and the org's MSP are read back, but the members are already in memory.
            let mut completed_org =
                reader::read_org_without_members(org, request.store)?.ignoring_problems();
            completed_org.members = stored_org.members;
            for (index, member) in completed_members {
                completed_org.members[index] = member;
            }
            Ok(completed_org)
        })
        .collect::<Result<_, Stop>>()?;
    progress.end();
    Ok(GenerationOutcome {
        stored_orgs: completed_orgs,
        generated_dirs,
    })
}

/// The folders that get keys.
fn dirs_to_generate(org: &Org, missing: &MissingMaterial) -> Vec<String> {
    let members: Vec<Member<'_>> = Member::all(org).collect();
    let ca_dirs = missing
        .usages_without_ca
        .iter()
        .map(|usage| layout::ca_dir(org, *usage));
    let member_dirs = missing
        .incomplete_members
        .iter()
        .filter(|incomplete_member| !incomplete_member.missing_usages.is_empty())
        .map(|incomplete_member| layout::member_dir(org, members[incomplete_member.index]));
    ca_dirs
        .chain(member_dirs)
        .map(|dir| lock::folder_key(&dir))
        .collect()
}

/// Generates what one org lacks.
struct OrgGenerator<'a> {
    store: &'a Store,
    progress: &'a dyn Progress,
    now: OffsetDateTime,
    org: &'a Org,
    stored_org: &'a StoredOrg,
    missing_material: &'a MissingMaterial,
    members: Vec<Member<'a>>,
}

/// The CAs of an org, ready to issue.
struct IssuingCas {
    signing: IssuingCa,
    tls: IssuingCa,
}

struct IssuingCa {
    certificate: Certificate,
    /// The opened CA; `None` if its key is not here or not needed.
    issuer: Option<Issuer>,
}

impl IssuingCas {
    fn get(&self, usage: Usage) -> &IssuingCa {
        match usage {
            Usage::Identity => &self.signing,
            Usage::Tls => &self.tls,
        }
    }
}

/// A new pair that is not written yet.
struct NewPair {
    usage: Usage,
    key: PrivateKey,
    certificate: Certificate,
}

/// A file to write.
struct PendingFile<'f> {
    path: PathBuf,
    bytes: &'f [u8],
    mode: FileMode,
}

impl<'f> PendingFile<'f> {
    fn key(path: PathBuf, key: &'f PrivateKey) -> Self {
        let bytes = key.pem().as_bytes();
        let mode = FileMode::Secret;
        Self { path, bytes, mode }
    }

    fn public(path: PathBuf, bytes: &'f [u8]) -> Self {
        let mode = FileMode::Public;
        Self { path, bytes, mode }
    }
}

/// The new pairs of a member.
struct NewPairs<'a> {
    incomplete_member: &'a IncompleteMember,
    pairs: Vec<NewPair>,
}

/// The new certificates that are copied into other public files.
#[derive(Clone, Copy)]
struct CertsToCopy<'a> {
    issuing_cas: &'a IssuingCas,
    new_pairs: &'a [NewPairs<'a>],
}

/// The public part of a new folder.
struct NewMemberFolder {
    msp: MspFolder,
    tls_ca_pem: Option<Vec<u8>>,
}

impl NewPairs<'_> {
    fn signing_cert_pem(&self) -> Option<&[u8]> {
        self.pairs
            .iter()
            .find(|pair| pair.usage == Usage::Identity)
            .map(|pair| pair.certificate.pem.as_slice())
    }
}

impl OrgGenerator<'_> {
    /// Generates what the org lacks. Returns the members that lacked something, with their indexes.
    fn run(&self) -> Result<Vec<(usize, StoredMember)>, Stop> {
        let issuing_cas = IssuingCas {
            signing: self.open_or_generate_ca(Usage::Identity)?,
            tls: self.open_or_generate_ca(Usage::Tls)?,
        };
        let mut pairs_by_member: Vec<NewPairs<'_>> = self
            .missing_material
            .incomplete_members
            .par_iter()
            .map(|incomplete_member| self.issue_pairs(incomplete_member, &issuing_cas))
            .collect::<Result<_, _>>()?;

        // Write `Admin` first, so that an interrupted run cannot leave copies of its certificate in
        // other folders while its key is lost. `Store::commit` keeps it first.
        pairs_by_member.sort_by_key(|new_pairs| {
            let member = self.members[new_pairs.incomplete_member.index];
            std::cmp::Reverse(member.is_org_admin())
        });
        let certs_to_copy = CertsToCopy {
            issuing_cas: &issuing_cas,
            new_pairs: &pairs_by_member,
        };
        let new_folders = pairs_by_member
            .iter()
            .map(|new_pairs| self.write_member(new_pairs, certs_to_copy))
            .collect::<Result<Vec<_>, _>>()?;
        let org_msp_files =
            self.public_files(&self.missing_material.org_msp_files, certs_to_copy)?;
        self.add_files(&layout::org_msp_dir(self.org), &org_msp_files)?;

        pairs_by_member
            .into_par_iter()
            .zip(new_folders)
            .map(|(new_pairs, new_folder)| self.member_after_generation(new_pairs, new_folder))
            .collect()
    }

    /// The CA that the org has, or a new one.
    fn open_or_generate_ca(&self, usage: Usage) -> Result<IssuingCa, Stop> {
        let stored_ca = self.stored_org.ca_pair(usage);
        let Some(certificate) = stored_ca.certificate() else {
            spare_keys::set_aside_unmatched_keys(self.store, stored_ca)?;
            return self.generate_ca(usage);
        };

        let has_certs_to_issue = self
            .missing_material
            .incomplete_members
            .iter()
            .any(|member| member.missing_usages.contains(&usage));
        let issuer = match stored_ca.key() {
            Some(key) if has_certs_to_issue => {
                Some(Issuer::new(certificate, key).map_err(Stop::Internal)?)
            }
            _ => None,
        };
        Ok(IssuingCa {
            certificate: certificate.clone(),
            issuer,
        })
    }

    fn generate_ca(&self, usage: Usage) -> Result<IssuingCa, Stop> {
        let key = &signer::new_key(self.org.ca.key_algorithm)?;
        let profile = CertProfile::for_ca(self.org, usage);
        let certificate = issue::root_ca(&profile, key, self.now)?;

        let dir = layout::ca_dir(self.org, usage);
        let cert_path = layout::ca_cert_path(self.org, usage);
        let files = [
            PendingFile::key(dir.join(layout::KEY_FILE), key),
            PendingFile::public(cert_path, &certificate.pem),
        ];
        self.add_files(&dir, &files)?;
        self.progress.step();

        let issuer = Issuer::new(&certificate, key).map_err(Stop::Internal)?;
        Ok(IssuingCa {
            certificate,
            issuer: Some(issuer),
        })
    }

    fn issue_pairs<'m>(
        &'m self,
        incomplete_member: &'m IncompleteMember,
        issuing_cas: &IssuingCas,
    ) -> Result<NewPairs<'m>, Stop> {
        let member = self.members[incomplete_member.index];
        let mut pairs = Vec::with_capacity(incomplete_member.missing_usages.len());
        for &usage in &incomplete_member.missing_usages {
            let key = signer::new_key(member.key_algorithm())?;
            let public_key = key.public_key().ok_or_else(|| {
                Stop::Internal("a certificate was planned for a key that cannot sign".to_owned())
            })?;
            let profile = CertProfile::for_member(self.org, member, usage);
            let certificate = self.issue(issuing_cas.get(usage), &profile, public_key)?;
            pairs.push(NewPair {
                usage,
                key,
                certificate,
            });
        }
        Ok(NewPairs {
            incomplete_member,
            pairs,
        })
    }

    fn issue(
        &self,
        ca: &IssuingCa,
        profile: &CertProfile,
        key: &PublicKey,
    ) -> Result<Certificate, Stop> {
        let Some(issuer) = &ca.issuer else {
            let has_access_to_keys = self.store.key_dir().is_some();
            if has_access_to_keys {
                return Err(Stop::Internal("the key of a CA is missing".to_owned()));
            }
            // Commands such as `check` open no private keys, so new certificates stay unsigned.
            return issue::preview_certificate(&ca.certificate, profile, key, self.now);
        };

        let certificate = issuer.issue(profile, key, self.now)?;
        // The signature was made just now, so later checks need not verify it.
        if let Some(signature) = certificate.signature() {
            signature.remember_verified_signer(&ca.certificate);
        }
        Ok(certificate)
    }

    /// Adds files to the store, all of which must be below `dir`.
    fn add_files(&self, dir: &Path, files: &[PendingFile<'_>]) -> Result<Added, Stop> {
        if files.is_empty() {
            return Ok(Added::ToExistingFolder);
        }
        let files: Vec<NewFile<'_>> = files
            .iter()
            .map(|file| NewFile {
                path: file.path.strip_prefix(dir).unwrap_or(&file.path),
                bytes: file.bytes,
                mode: file.mode,
            })
            .collect();
        Ok(self.store.add_all(dir, &files)?)
    }
}
