//! Reads the `crypto-config` folder, including the file names and formats of other tools. Does not
//! check the content.

pub(crate) mod retired;
mod issued;
mod pair;

pub(crate) use issued::Issued;
pub(crate) use pair::{Pair, StoredPair, decryption_help};

use super::layout;
use super::request::PrivateKeys;
use crate::crypto::msp::folder::{self, MspFolder, PemFile, SecretFile};
use crate::crypto::x509::certificate::{self, Certificate};
use crate::crypto::x509::profile::{Member, Usage};
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::network::{Network, Org};
use fabkube_model::store::Store;
use pair::{CertificateFile, KeyFile, Parts, read_file};
use rayon::prelude::*;
use retired::RetiredCa;
use std::path::{Path, PathBuf};

/// An org's part of the store.
#[derive(Debug)]
pub(crate) struct StoredOrg {
    pub ca: StoredCa,
    pub tlsca: StoredCa,
    pub msp: MspFolder,
    /// The revoked signing certificates in the org's folder, including old ones.
    pub revoked: Issued,
    /// The CAs that were replaced, the newest first.
    pub retired_cas: Vec<RetiredCa>,
    /// The files of each member, in the order of [`Member::all`].
    pub members: Vec<StoredMember>,
}

/// A CA of an org.
#[derive(Debug)]
pub(crate) struct StoredCa {
    pub pair: StoredPair,
    /// The certificates in the CA's folder, one per entry: its own, and others such as the root of
    /// a company's CA.
    pub folder_certificates: Vec<PemFile>,
}

/// A member's part of the store.
#[derive(Debug)]
pub(crate) struct StoredMember {
    pub msp: MspFolder,
    pub identity: StoredPair,
    pub tls: StoredPair,
    /// The content of `tls/ca.crt`; `None` if the file does not exist.
    pub tls_ca: Option<Vec<u8>>,
}

/// What was read, with its own list of problems: orgs and members are read in parallel.
pub(crate) struct Read<T> {
    pub found: T,
    problems: Problems,
}

impl<T> Read<T> {
    /// Returns what was read, and adds its problems to the others.
    pub(crate) fn report(self, problems: &mut Problems) -> T {
        problems.append(self.problems);
        self.found
    }
}

impl StoredOrg {
    pub(crate) fn authority(&self, authority: Usage) -> &StoredPair {
        &self.stored_ca(authority).pair
    }

    pub(crate) fn stored_ca(&self, authority: Usage) -> &StoredCa {
        match authority {
            Usage::Identity => &self.ca,
            Usage::Tls => &self.tlsca,
        }
    }

    /// All signing CAs or all TLS CAs of the org: the one that issues, the others in its folder,
    /// and those in the org's MSP.
    pub(crate) fn authorities(&self, authority: Usage) -> Vec<Certificate> {
        let StoredCa {
            pair,
            folder_certificates: above,
        } = self.stored_ca(authority);
        let above = above.iter().filter_map(|file| file.certificate().ok());
        pair.certificate()
            .into_iter()
            .chain(above)
            .chain(self.msp.issuers(authority))
            .cloned()
            .collect()
    }

    /// Each member of the org, with its files.
    pub(crate) fn members_of<'f>(
        &'f self,
        org: &'f Org,
    ) -> impl Iterator<Item = (Member<'f>, &'f StoredMember)> {
        std::iter::zip(Member::all(org), &self.members)
    }

    /// Whether one of the org's CAs for `usage` has the key with this fingerprint.
    pub(crate) fn has_authority(&self, usage: Usage, key: &str) -> bool {
        let authorities = self.authorities(usage);
        authorities.iter().any(|ca| ca.key_fingerprint == key)
    }

    /// The MSP folders of the org and of its members, with their paths.
    pub(crate) fn msps<'f>(
        &'f self,
        org: &'f Org,
    ) -> impl Iterator<Item = (PathBuf, &'f MspFolder)> {
        let of_members = self
            .members_of(org)
            .map(|(member, found)| (layout::member_msp(org, member), &found.msp));
        std::iter::once((layout::org_msp(org), &self.msp)).chain(of_members)
    }

    /// Resolves `PrivateKeys::AllOrNone` for this org: `Required` if it has any private key, or
    /// else `Optional`. Other values stay the same.
    pub(crate) fn needs(&self, keys: PrivateKeys) -> PrivateKeys {
        let of_members = self
            .members
            .iter()
            .flat_map(|member| [&member.identity, &member.tls]);
        let any = [&self.ca.pair, &self.tlsca.pair]
            .into_iter()
            .chain(of_members)
            .any(|pair| pair.key().is_some());
        match keys {
            PrivateKeys::AllOrNone if any => PrivateKeys::Required,
            PrivateKeys::AllOrNone => PrivateKeys::Optional,
            other => other,
        }
    }

    /// Whether the org's MSP contains the CA that issues, or no CA at all.
    pub(crate) fn msp_knows_issuer(&self, authority: Usage) -> bool {
        let issuer = self.authority(authority).fingerprint();
        let mut known = self.msp.issuers(authority).peekable();
        known.peek().is_none()
            || known.any(|certificate| Some(&certificate.key_fingerprint) == issuer.as_ref())
    }
}

impl StoredMember {
    fn nothing(org: &Org, member: Member<'_>) -> Self {
        let missing =
            |usage| StoredPair::new(layout::certificate(org, member, usage), Pair::Missing);
        Self {
            msp: MspFolder::default(),
            identity: missing(Usage::Identity),
            tls: missing(Usage::Tls),
            tls_ca: None,
        }
    }

    pub(crate) fn pair(&self, usage: Usage) -> &StoredPair {
        match usage {
            Usage::Identity => &self.identity,
            Usage::Tls => &self.tls,
        }
    }
}

/// Reads the files of each org from the store, in the order of the network's orgs, and reports
/// damaged ones.
pub(crate) fn read(
    network: &Network,
    store: &Store,
    problems: &mut Problems,
) -> Result<Vec<StoredOrg>, Stop> {
    let orgs: Vec<Read<StoredOrg>> = network
        .orgs
        .par_iter()
        .with_max_len(1)
        .map(|org| read_org(org, store))
        .collect::<Result<_, Stop>>()?;
    Ok(orgs.into_iter().map(|org| org.report(problems)).collect())
}

/// Reads an org with its members.
pub(crate) fn read_org(org: &Org, store: &Store) -> Result<Read<StoredOrg>, Stop> {
    let Read {
        mut found,
        mut problems,
    } = read_authorities(org, store)?;
    // Do not look for thousands of folders of a new org.
    if !store.has(&org.dir())? {
        found.members = Member::all(org)
            .map(|member| StoredMember::nothing(org, member))
            .collect();
        return Ok(Read { found, problems });
    }
    let members: Vec<_> = Member::all(org).collect();
    let members: Vec<Read<StoredMember>> = members
        .into_par_iter()
        .map(|member| read_member_of(&found.msp, org, member, store))
        .collect::<Result<_, Stop>>()?;
    found.members = members
        .into_iter()
        .map(|member| member.report(&mut problems))
        .collect();
    Ok(Read { found, problems })
}

/// Reads an org's CAs and its own MSP folder. `members` stays empty.
pub(crate) fn read_authorities(org: &Org, store: &Store) -> Result<Read<StoredOrg>, Stop> {
    let mut reader = Reader::new(store);
    let msp = reader.msp(&layout::org_msp(org), &MspFolder::default())?;
    let mut found = StoredOrg {
        ca: reader.authority(org, Usage::Identity, &msp)?,
        tlsca: reader.authority(org, Usage::Tls, &msp)?,
        revoked: Issued::revoked(store, org, &msp)?,
        msp,
        retired_cas: Vec::new(),
        members: Vec::new(),
    };
    for mut former in retired::kept_authorities(store, org)? {
        let key = former.key();
        if found.has_authority(Usage::Identity, key) || found.has_authority(Usage::Tls, key) {
            continue;
        }
        // The key of a TLS CA must not be enough to bring in an identity CA.
        let other = match former.usage {
            Usage::Identity => Usage::Tls,
            Usage::Tls => Usage::Identity,
        };
        former
            .successor
            .take_if(|successor| found.has_authority(other, &successor.key_fingerprint));
        found.retired_cas.push(former);
    }
    Ok(reader.finish(found))
}

/// Reads the files of one member.
pub(crate) fn read_member(
    org: &Org,
    member: Member<'_>,
    store: &Store,
) -> Result<Read<StoredMember>, Stop> {
    read_member_of(&MspFolder::default(), org, member, store)
}

fn read_member_of(
    org_msp: &MspFolder,
    org: &Org,
    member: Member<'_>,
    store: &Store,
) -> Result<Read<StoredMember>, Stop> {
    let mut reader = Reader::new(store);
    let found = if store.has(&layout::member_dir(org, member))? {
        reader.member(org_msp, org, member)?
    } else {
        StoredMember::nothing(org, member)
    };
    Ok(reader.finish(found))
}

struct Reader<'a> {
    store: &'a Store,
    problems: Problems,
}

impl<'a> Reader<'a> {
    fn new(store: &'a Store) -> Self {
        let problems = Problems::new();
        Self { store, problems }
    }

    fn finish<T>(self, found: T) -> Read<T> {
        let problems = self.problems;
        Read { found, problems }
    }

    fn keys(&self, dir: &Path) -> Result<Vec<KeyFile>, Stop> {
        let files = folder::files_with_keys(self.store, dir)?;
        Ok(files
            .iter()
            .map(|SecretFile { name, bytes }| KeyFile::read(dir.join(name), bytes))
            .collect())
    }

    fn msp(&mut self, dir: &Path, similar: &MspFolder) -> Result<MspFolder, Stop> {
        let msp = similar.read_similar(self.store, dir, &mut self.problems)?;
        msp.check_readable(self.store, dir, &mut self.problems);
        Ok(msp)
    }

    fn unreadable(&mut self, path: &Path, reason: &str) {
        let place = self.store.place(path);
        self.problems.push(folder::unreadable(reason).at(&place));
    }

    /// Reads a public file, and reports a private key in it; `None` if the file does not exist.
    fn public(&mut self, path: &Path) -> Result<Option<Vec<u8>>, Stop> {
        let bytes = self.store.read(path)?;
        if let Some(bytes) = &bytes {
            folder::check_public(self.store, path, bytes, &mut self.problems);
        }
        Ok(bytes)
    }

    /// Reads a CA from its folder. Its certificate may be only in the org's MSP, because the key of
    /// a Fabric CA stays on its server.
    fn authority(
        &mut self,
        org: &Org,
        authority: Usage,
        msp: &MspFolder,
    ) -> Result<StoredCa, Stop> {
        let [(folder, roots_of_msp), _] = msp.authorities(authority);
        let expected = layout::authority_certificate(org, authority);
        let dir = layout::authority_dir(org, authority);
        let mut certificates = Vec::<CertificateFile>::new();
        let mut above = Vec::new();
        let mut keys = Vec::new();
        for SecretFile { name, bytes } in folder::files_with_keys(self.store, &dir)? {
            let path = dir.join(name);
            if path == expected || certificate::is_meant_as_certificate(bytes.expose()) {
                folder::check_public(self.store, &path, bytes.expose(), &mut self.problems);
                above.extend(folder::split(&path, bytes.expose()));
                // The MSP usually contains the same file, which is parsed already.
                let in_msp = roots_of_msp
                    .iter()
                    .find(|file| file.bytes == bytes.expose());
                let read = in_msp.map_or_else(|| Certificate::parse(bytes.expose()), read_file);
                certificates.push((path, read));
            } else {
                keys.push(KeyFile::read(path, &bytes));
            }
        }

        certificates.sort_by_key(|(path, _)| path != &expected);
        let roots = layout::org_msp(org).join(folder);
        for file in roots_of_msp {
            certificates.push((roots.join(&file.name), read_file(file)));
        }
        let chosen = take_issuer(&mut certificates, &keys, &expected);
        // A folder may hold several CAs, each with its key.
        keys.retain(|key| {
            chosen.iter().any(|chosen| key.fits(chosen))
                || !certificates.iter().any(|other| key.fits(other))
        });
        let pair = Parts {
            certificate: chosen,
            keys,
            expected,
            key: dir.join(layout::KEY),
        }
        .pair(self);
        Ok(StoredCa {
            pair,
            folder_certificates: above,
        })
    }

    fn member(
        &mut self,
        org_msp: &MspFolder,
        org: &Org,
        member: Member<'_>,
    ) -> Result<StoredMember, Stop> {
        let dir = layout::member_msp(org, member);
        let msp = self.msp(&dir, org_msp)?;
        let signcert = msp
            .signcerts
            .first()
            .map(|file| (dir.join("signcerts").join(&file.name), read_file(file)));
        let identity = Parts {
            certificate: signcert,
            keys: self.keys(&layout::keystore(org, member))?,
            expected: layout::certificate(org, member, Usage::Identity),
            key: layout::key(org, member, Usage::Identity),
        };
        let expected = layout::certificate(org, member, Usage::Tls);
        let key = layout::key(org, member, Usage::Tls);
        let certificate = self
            .public(&expected)?
            .map(|bytes| (expected.clone(), Certificate::parse(&bytes)));
        let key_file = match self.store.read_secret(&key) {
            Err(error) if error.is_denied() => None,
            read => read?.map(|bytes| KeyFile::read(key.clone(), &bytes)),
        };
        let tls = Parts {
            certificate,
            keys: key_file.into_iter().collect(),
            expected,
            key,
        };
        let path = layout::tls_ca(org, member);
        let tls_ca = self.store.read(&path)?;
        if let Some(bytes) = &tls_ca
            && org_msp.find(bytes).is_none()
        {
            folder::check_public(self.store, &path, bytes, &mut self.problems);
            if let Err(reason) = Certificate::parse(bytes) {
                self.unreadable(&path, &reason);
            }
        }
        Ok(StoredMember {
            msp,
            identity: identity.pair(self),
            tls: tls.pair(self),
            tls_ca,
        })
    }
}

/// Takes the certificate of the CA that issues: the first one that has its key here, or else the
/// first one with no CA below it. A damaged file at the `expected` path always counts,
/// so that it is reported.
fn take_issuer(
    certificates: &mut Vec<CertificateFile>,
    keys: &[KeyFile],
    expected: &Path,
) -> Option<CertificateFile> {
    if certificates.is_empty() {
        return None;
    }
    let damaged = certificates
        .iter()
        .position(|(path, read)| path == expected && read.is_err());
    let with_key = certificates
        .iter()
        .position(|file| keys.iter().any(|key| key.fits(file)));
    let lowest = certificates.iter().position(|(path, read)| {
        let mut others = certificates.iter().flat_map(|(_, other)| other);
        path == expected
            || read.as_ref().is_ok_and(|ca| {
                !others.any(|other| other.issuer == ca.subject && other.subject != ca.subject)
            })
    });
    Some(certificates.swap_remove(damaged.or(with_key).or(lowest).unwrap_or(0)))
}
