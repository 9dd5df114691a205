//! Generates what is missing, for all orgs in parallel: first the CAs, then the folders of members,
//! each as a whole or not at all. In an existing folder, a key is written before its certificate,
//! so that no certificate lacks its key. Only keys that this run has generated are certified.

mod member;

use super::missing::{Missing, MissingOfMember};
use super::reader::{self, StoredMember, StoredOrg};
use super::request::KeyRequest;
use super::{layout, spare_keys};
use crate::crypto::msp::folder::MspFolder;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::issue::{self, Issuer};
use crate::crypto::x509::key::{PrivateKey, PublicKey, signer};
use crate::crypto::x509::profile::{CertProfile, Member, Usage};
use fabkube_model::diag::{Progress, Stop};
use fabkube_model::fs::{FileMode, NewFile};
use fabkube_model::lock;
use fabkube_model::network::Org;
use fabkube_model::store::{Added, Store};
use rayon::prelude::*;
use std::path::{Path, PathBuf};
use time::OffsetDateTime;

/// The complete material, and the folders in which something was generated.
pub(crate) struct Completed {
    /// The files of each org after generation, in the order of the network's orgs.
    pub found: Vec<StoredOrg>,
    /// The folders that got new keys, relative to the store.
    pub made: Vec<String>,
}

/// Generates the missing keys, certificates and MSP files of all orgs, and adds them to the store.
pub(crate) fn generate(
    request: &KeyRequest<'_>,
    found: Vec<StoredOrg>,
    missing: &[Missing],
    progress: &dyn Progress,
) -> Result<Completed, Stop> {
    let now = issue::now();
    let orgs = &request.network.orgs;
    let made: Vec<String> = orgs
        .iter()
        .zip(missing)
        .flat_map(|(org, missing)| made(org, missing))
        .collect();
    layout::ignore_keys(request.store)?;
    progress.begin("generating keys", made.len());
    let work = orgs.par_iter().zip(found).zip(missing);
    let completed = work.map(|((org, found), missing)| {
        if missing.is_empty() {
            return Ok(found);
        }
        let generator = OrgGenerator {
            store: request.store,
            progress,
            now,
            org,
            found: &found,
            missing,
            members: Member::all(org).collect(),
        };
        let new_members = generator.run()?;
        let mut completed = reader::read_authorities(org, request.store)?.found;
        completed.members = found.members;
        for (index, member) in new_members {
            completed.members[index] = member;
        }
        Ok(completed)
    });
    let found = completed.collect::<Result<_, Stop>>()?;
    progress.end();
    Ok(Completed { found, made })
}

/// The folders that get keys.
fn made(org: &Org, missing: &Missing) -> Vec<String> {
    let members: Vec<Member<'_>> = Member::all(org).collect();
    let authorities = missing
        .authorities
        .iter()
        .map(|authority| layout::authority_dir(org, *authority));
    let with_pairs = missing
        .members
        .iter()
        .filter(|missing| !missing.pairs.is_empty());
    let dirs = with_pairs.map(|missing| layout::member_dir(org, members[missing.index]));
    authorities.chain(dirs).map(|dir| lock::key(&dir)).collect()
}

/// Generates what one org lacks.
struct OrgGenerator<'a> {
    store: &'a Store,
    progress: &'a dyn Progress,
    now: OffsetDateTime,
    org: &'a Org,
    found: &'a StoredOrg,
    missing: &'a Missing,
    members: Vec<Member<'a>>,
}

/// The CAs of an org, ready to issue.
struct Authorities {
    signing: IssuingCa,
    tls: IssuingCa,
}

struct IssuingCa {
    certificate: Certificate,
    /// The opened CA; `None` if its key is not here or not needed.
    issuer: Option<Issuer>,
}

impl Authorities {
    fn get(&self, authority: Usage) -> &IssuingCa {
        match authority {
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
struct File<'f> {
    path: PathBuf,
    bytes: &'f [u8],
    mode: FileMode,
}

impl<'f> File<'f> {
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
    missing: &'a MissingOfMember,
    pairs: Vec<NewPair>,
}

/// The new certificates that are copied into other public files.
#[derive(Clone, Copy)]
struct CertsToCopy<'a> {
    authorities: &'a Authorities,
    made: &'a [NewPairs<'a>],
}

/// The public part of a new folder.
struct NewMember {
    msp: MspFolder,
    tls_ca: Option<Vec<u8>>,
}

impl NewPairs<'_> {
    fn identity(&self) -> Option<&[u8]> {
        self.pairs
            .iter()
            .find(|pair| pair.usage == Usage::Identity)
            .map(|pair| pair.certificate.pem.as_slice())
    }
}

impl OrgGenerator<'_> {
    /// Generates what the org lacks. Returns the members that lacked something, with their indexes.
    fn run(&self) -> Result<Vec<(usize, StoredMember)>, Stop> {
        let authorities = Authorities {
            signing: self.authority(Usage::Identity)?,
            tls: self.authority(Usage::Tls)?,
        };
        let mut made: Vec<NewPairs<'_>> = self
            .missing
            .members
            .par_iter()
            .map(|missing| self.issue_pairs(missing, &authorities))
            .collect::<Result<_, _>>()?;
        // Other folders can have copies of an administrator's certificate, so a killed run must
        // have saved its key first.
        made.sort_by_key(|new| !self.members[new.missing.index].is_admin());
        let sources = CertsToCopy {
            authorities: &authorities,
            made: &made,
        };
        let folders = made
            .iter()
            .map(|member| self.write_member(member, sources))
            .collect::<Result<Vec<_>, _>>()?;
        let files = self.public_files(&self.missing.files, sources)?;
        self.add(&layout::org_msp(self.org), &files)?;
        made.into_par_iter()
            .zip(folders)
            .map(|(made, folder)| self.stored_member(made, folder))
            .collect()
    }

    /// The CA that the org has, or a new one.
    fn authority(&self, authority: Usage) -> Result<IssuingCa, Stop> {
        let found = self.found.authority(authority);
        if let Some(certificate) = found.certificate() {
            let mut members = self.missing.members.iter();
            let is_needed = members.any(|member| member.pairs.contains(&authority));
            let issuer = match found.key() {
                Some(key) if is_needed => {
                    Some(Issuer::open(certificate, key).map_err(Stop::Internal)?)
                }
                _ => None,
            };
            return Ok(IssuingCa {
                certificate: certificate.clone(),
                issuer,
            });
        }
        spare_keys::set_aside(self.store, found)?;
        let key = &signer::new_key(self.org.ca.key_algorithm)?;
        let profile = CertProfile::of_authority(self.org, authority);
        let certificate = issue::root_ca(&profile, key, self.now)?;
        let dir = layout::authority_dir(self.org, authority);
        let path = layout::authority_certificate(self.org, authority);
        let files = [
            File::key(dir.join(layout::KEY), key),
            File::public(path, &certificate.pem),
        ];
        self.add(&dir, &files)?;
        self.progress.step();
        let issuer = Issuer::open(&certificate, key).map_err(Stop::Internal)?;
        Ok(IssuingCa {
            certificate,
            issuer: Some(issuer),
        })
    }

    fn issue_pairs<'l>(
        &'l self,
        missing: &'l MissingOfMember,
        authorities: &Authorities,
    ) -> Result<NewPairs<'l>, Stop> {
        let member = self.members[missing.index];
        let mut pairs = Vec::with_capacity(missing.pairs.len());
        for &usage in &missing.pairs {
            let key = signer::new_key(member.key_algorithm())?;
            let public = key.public().ok_or_else(|| {
                Stop::Internal("a certificate was planned for a key that cannot sign".to_owned())
            })?;
            let profile = CertProfile::of_member(self.org, member, usage);
            let certificate = self.issue(authorities.get(usage), &profile, public)?;
            pairs.push(NewPair {
                usage,
                key,
                certificate,
            });
        }
        Ok(NewPairs { missing, pairs })
    }

    fn issue(
        &self,
        ca: &IssuingCa,
        profile: &CertProfile,
        key: &PublicKey,
    ) -> Result<Certificate, Stop> {
        let Some(issuer) = &ca.issuer else {
            if self.store.key_dir().is_some() {
                return Err(Stop::Internal("the key of a CA is missing".to_owned()));
            }
            return issue::plan(&ca.certificate, profile, key, self.now);
        };
        let certificate = issuer.issue(profile, key, self.now)?;
        if let Some(signature) = certificate.signature() {
            signature.mark_valid(&ca.certificate);
        }
        Ok(certificate)
    }

    /// Adds files to the store, all of which must be below `dir`.
    fn add(&self, dir: &Path, files: &[File<'_>]) -> Result<Added, Stop> {
        if files.is_empty() {
            return Ok(Added::Files);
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
