//! Reads the `crypto-config` folder, including the file names and formats of other tools. Does not
//! check the content.

pub(crate) mod retired;
mod issued;
mod pair;

pub(crate) use issued::IssuedCerts;
pub(crate) use pair::{PairState, StoredPair, decryption_help};

use super::layout;
use super::request::KeyRequirement;
use crate::msp::folder::{self, MspFolder, PemFile, SecretFile};
use crate::x509::certificate::{self, Certificate};
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{Network, Org};
use fabkube_project::store::Store;
use pair::{CertificateFile, KeyFile, PairFiles, parse_certificate};
use rayon::prelude::*;
use retired::RetiredCa;
use std::cmp::Reverse;
use std::path::{Path, PathBuf};

/// An org's part of the store.
#[derive(Debug)]
pub(crate) struct StoredOrg {
    pub ca: StoredCa,
    pub tlsca: StoredCa,
    pub msp: MspFolder,
    /// The revoked signing certificates in the org's folder, including old ones.
    pub revoked_certs: IssuedCerts,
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
    pub certificates_in_dir: Vec<PemFile>,
}

/// A member's part of the store.
#[derive(Debug)]
pub(crate) struct StoredMember {
    pub msp: MspFolder,
    pub identity: StoredPair,
    pub tls: StoredPair,
    /// The content of `tls/ca.crt`; `None` if the file does not exist.
    pub tls_ca_pem: Option<Vec<u8>>,
}

/// What was read, with its own list of problems: orgs and members are read in parallel.
pub(crate) struct WithProblems<T> {
    pub value: T,
    problems: Problems,
}

impl<T> WithProblems<T> {
    /// Returns what was read, and drops its problems.
    pub(crate) fn ignoring_problems(self) -> T {
        self.value
    }

    /// Returns what was read, and adds its problems to the others.
    pub(crate) fn report_to(self, problems: &mut Problems) -> T {
        problems.append(self.problems);
        self.value
    }
}

impl StoredOrg {
    pub(crate) fn ca_pair(&self, usage: Usage) -> &StoredPair {
        &self.stored_ca(usage).pair
    }

    pub(crate) fn stored_ca(&self, usage: Usage) -> &StoredCa {
        match usage {
            Usage::Identity => &self.ca,
            Usage::Tls => &self.tlsca,
        }
    }

    /// All signing CAs or all TLS CAs of the org: the one that issues, the others in its folder,
    /// and those in the org's MSP.
    pub(crate) fn ca_certificates(&self, usage: Usage) -> Vec<Certificate> {
        let StoredCa {
            pair,
            certificates_in_dir,
        } = self.stored_ca(usage);
        let readable_certs = certificates_in_dir
            .iter()
            .filter_map(|file| file.certificate().ok());
        pair.certificate()
            .into_iter()
            .chain(readable_certs)
            .chain(self.msp.issuers(usage))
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
    pub(crate) fn has_ca_with_key(&self, usage: Usage, key: &str) -> bool {
        self.ca_certificates(usage)
            .iter()
            .any(|ca| ca.key_fingerprint == key)
    }

    /// The MSP folders of the org and of its members, with their paths.
    pub(crate) fn msps<'f>(
        &'f self,
        org: &'f Org,
    ) -> impl Iterator<Item = (PathBuf, &'f MspFolder)> {
        let member_msps = self.members_of(org).map(|(member, stored_member)| {
            (layout::member_msp_dir(org, member), &stored_member.msp)
        });
        std::iter::once((layout::org_msp_dir(org), &self.msp)).chain(member_msps)
    }

    /// Resolves `KeyRequirement::AllOrNone` for this org: `Required` if it has any private key, or
    /// else `Optional`. Other values stay the same.
    pub(crate) fn resolve_key_requirement(&self, requirement: KeyRequirement) -> KeyRequirement {
        let member_pairs = self
            .members
            .iter()
            .flat_map(|member| [&member.identity, &member.tls]);
        let has_any_key = [&self.ca.pair, &self.tlsca.pair]
            .into_iter()
            .chain(member_pairs)
            .any(|pair| pair.key().is_some());
        match requirement {
            KeyRequirement::AllOrNone if has_any_key => KeyRequirement::Required,
            KeyRequirement::AllOrNone => KeyRequirement::Optional,
            _ => requirement,
        }
    }

    /// Whether the org's MSP contains the CA that issues, or no CA at all.
    pub(crate) fn msp_accepts_issuing_ca(&self, usage: Usage) -> bool {
        let issuer_key = self.ca_pair(usage).key_fingerprint();
        let mut msp_cas = self.msp.issuers(usage).peekable();
        msp_cas.peek().is_none()
            || msp_cas.any(|certificate| Some(&certificate.key_fingerprint) == issuer_key.as_ref())
    }
}

impl StoredMember {
    fn empty(org: &Org, member: Member<'_>) -> Self {
        let missing_pair = |usage| {
            StoredPair::new(
                layout::certificate_path(org, member, usage),
                PairState::Missing,
            )
        };
        Self {
            msp: MspFolder::default(),
            identity: missing_pair(Usage::Identity),
            tls: missing_pair(Usage::Tls),
            tls_ca_pem: None,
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
pub(crate) fn read_orgs(
    network: &Network,
    store: &Store,
    problems: &mut Problems,
) -> Result<Vec<StoredOrg>, Stop> {
    let orgs: Vec<WithProblems<StoredOrg>> = network
        .orgs
        .par_iter()
        // One task per org, so that a large org does not hold up others.
        .with_max_len(1)
        .map(|org| read_org(org, store))
        .collect::<Result<_, Stop>>()?;
    Ok(orgs
        .into_iter()
        .map(|org| org.report_to(problems))
        .collect())
}

/// Reads an org with its members.
pub(crate) fn read_org(org: &Org, store: &Store) -> Result<WithProblems<StoredOrg>, Stop> {
    let WithProblems {
        value: mut stored_org,
        mut problems,
    } = read_org_without_members(org, store)?;
    // A new org has no folder yet, so skip the lookups for its possibly thousands of members.
    if !store.exists(&org.dir())? {
        stored_org.members = Member::all(org)
            .map(|member| StoredMember::empty(org, member))
            .collect();
        return Ok(WithProblems {
            value: stored_org,
            problems,
        });
    }

    let members: Vec<_> = Member::all(org).collect();
    let stored_members: Vec<WithProblems<StoredMember>> = members
        .into_par_iter()
        .map(|member| read_member_with_org_msp(&stored_org.msp, org, member, store))
        .collect::<Result<_, Stop>>()?;
    stored_org.members = stored_members
        .into_iter()
        .map(|member| member.report_to(&mut problems))
        .collect();
    Ok(WithProblems {
        value: stored_org,
        problems,
    })
}

/// Reads an org's CAs and its own MSP folder. `members` stays empty.
pub(crate) fn read_org_without_members(
    org: &Org,
    store: &Store,
) -> Result<WithProblems<StoredOrg>, Stop> {
    let mut reader = Reader::new(store);
    let no_certs_to_reuse = MspFolder::default();
    let msp = reader.read_msp(&layout::org_msp_dir(org), &no_certs_to_reuse)?;
    let mut stored_org = StoredOrg {
        ca: reader.read_ca(org, Usage::Identity, &msp)?,
        tlsca: reader.read_ca(org, Usage::Tls, &msp)?,
        revoked_certs: IssuedCerts::read_revoked(store, org, &msp)?,
        msp,
        retired_cas: Vec::new(),
        members: Vec::new(),
    };

    for mut retired_ca in retired::archived_cas(store, org)? {
        let fingerprint = retired_ca.key_fingerprint();
        let is_still_current = stored_org.has_ca_with_key(Usage::Identity, fingerprint)
            || stored_org.has_ca_with_key(Usage::Tls, fingerprint);
        if is_still_current {
            continue;
        }

        // Ignore a cross-certificate for a CA of the other usage. Otherwise, the key of a retired
        // TLS CA could vouch for an identity CA.
        if let Some(cross_cert) = &retired_ca.successor_cert
            && stored_org.has_ca_with_key(retired_ca.usage.other(), &cross_cert.key_fingerprint)
        {
            retired_ca.successor_cert = None;
        }
        stored_org.retired_cas.push(retired_ca);
    }
    Ok(reader.finish(stored_org))
}

/// Reads the files of one member.
pub(crate) fn read_member(
    org: &Org,
    member: Member<'_>,
    store: &Store,
) -> Result<WithProblems<StoredMember>, Stop> {
    read_member_with_org_msp(&MspFolder::default(), org, member, store)
}

fn read_member_with_org_msp(
    org_msp: &MspFolder,
    org: &Org,
    member: Member<'_>,
    store: &Store,
) -> Result<WithProblems<StoredMember>, Stop> {
    let mut reader = Reader::new(store);
    let stored_member = if store.exists(&layout::member_dir(org, member))? {
        reader.read_member(org_msp, org, member)?
    } else {
        StoredMember::empty(org, member)
    };
    Ok(reader.finish(stored_member))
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

    fn finish<T>(self, value: T) -> WithProblems<T> {
        let problems = self.problems;
        WithProblems { value, problems }
    }

    fn read_key_files(&self, dir: &Path) -> Result<Vec<KeyFile>, Stop> {
        let files = folder::read_secret_files(self.store, dir)?;
        Ok(files
            .iter()
            .map(|SecretFile { name, bytes }| KeyFile::parse(dir.join(name), bytes))
            .collect())
    }

    fn read_msp(&mut self, dir: &Path, already_parsed_msp: &MspFolder) -> Result<MspFolder, Stop> {
        let msp =
            already_parsed_msp.read_reusing_certificates(self.store, dir, &mut self.problems)?;
        msp.check_readable(self.store, dir, &mut self.problems);
        Ok(msp)
    }

    fn report_unreadable(&mut self, path: &Path, reason: &str) {
        let place = self.store.place(path);
        self.problems
            .push(folder::unreadable_certificate_problem(reason).at(&place));
    }

    /// Reads a public file, and reports a private key in it; `None` if the file does not exist.
    fn read_public_file(&mut self, path: &Path) -> Result<Option<Vec<u8>>, Stop> {
        let bytes = self.store.read(path)?;
        if let Some(bytes) = &bytes {
            folder::check_no_private_key(self.store, path, bytes, &mut self.problems);
        }
        Ok(bytes)
    }

    /// Reads a CA from its folder. Its certificate may be only in the org's MSP, because the key of
    /// a Fabric CA stays on its server.
    fn read_ca(&mut self, org: &Org, usage: Usage, msp: &MspFolder) -> Result<StoredCa, Stop> {
        let [(roots_folder_name, msp_roots), _intermediates] = msp.ca_folders(usage);
        let default_cert_path = layout::ca_cert_path(org, usage);
        let ca_dir = layout::ca_dir(org, usage);

        let mut candidates = Vec::<CertificateFile>::new();
        let mut certificates_in_dir = Vec::new();
        let mut keys = Vec::new();
        for SecretFile { name, bytes } in folder::read_secret_files(self.store, &ca_dir)? {
            let path = ca_dir.join(name);
            if path == default_cert_path || certificate::looks_like_certificate(bytes.expose()) {
                folder::check_no_private_key(self.store, &path, bytes.expose(), &mut self.problems);
                let split_files = folder::split_certificates(&path, bytes.expose());
                certificates_in_dir.extend(
                    split_files
                        .into_iter()
                        .map(|file| file.reusing_certificate_of(msp_roots)),
                );
                // Reuse the parsed certificate if the MSP has the same file, as it usually does.
                let copy_in_msp = msp_roots.iter().find(|file| file.bytes == bytes.expose());
                let parse_result = match copy_in_msp {
                    Some(file) => parse_certificate(file),
                    None => Certificate::parse(bytes.expose()),
                };
                candidates.push((path, parse_result));
            } else {
                keys.push(KeyFile::parse(path, &bytes));
            }
        }

        // The file with the default name is preferred, so it comes first.
        candidates.sort_by_key(|(path, _)| Reverse(*path == default_cert_path));
        let roots_dir = layout::org_msp_dir(org).join(roots_folder_name);
        for file in msp_roots {
            candidates.push((roots_dir.join(&file.name), parse_certificate(file)));
        }
        let issuing_ca = take_issuing_ca(&mut candidates, &keys, &default_cert_path);
        let other_cas = candidates;

        // A folder may hold several CAs. The keys of the others must not count as mismatched.
        keys.retain(|key| {
            let is_issuing_ca_key = issuing_ca.as_ref().is_some_and(|ca| key.matches(ca));
            let is_other_ca_key = other_cas.iter().any(|ca| key.matches(ca));
            is_issuing_ca_key || !is_other_ca_key
        });

        let pair = PairFiles {
            certificate_file: issuing_ca,
            key_files: keys,
            default_cert_path,
            default_key_path: ca_dir.join(layout::KEY_FILE),
        }
        .into_pair(self);
        Ok(StoredCa {
            pair,
            certificates_in_dir,
        })
    }

    fn read_member(
        &mut self,
        org_msp: &MspFolder,
        org: &Org,
        member: Member<'_>,
    ) -> Result<StoredMember, Stop> {
        let msp_dir = layout::member_msp_dir(org, member);
        // Members hold copies of their org's certificates, which need not be parsed again.
        let msp = self.read_msp(&msp_dir, org_msp)?;
        let signcert = msp.signcerts.first().map(|file| {
            (
                msp_dir.join("signcerts").join(&file.name),
                parse_certificate(file),
            )
        });
        let identity_files = PairFiles {
            certificate_file: signcert,
            key_files: self.read_key_files(&layout::keystore(org, member))?,
            default_cert_path: layout::certificate_path(org, member, Usage::Identity),
            default_key_path: layout::key_path(org, member, Usage::Identity),
        };
        let tls_files = self.read_tls_files(org, member)?;
        let tls_ca_pem = self.read_tls_ca(&layout::tls_ca_path(org, member), org_msp)?;

        Ok(StoredMember {
            msp,
            identity: identity_files.into_pair(self),
            tls: tls_files.into_pair(self),
            tls_ca_pem,
        })
    }

    fn read_tls_files(&mut self, org: &Org, member: Member<'_>) -> Result<PairFiles, Stop> {
        let cert_path = layout::certificate_path(org, member, Usage::Tls);
        let key_path = layout::key_path(org, member, Usage::Tls);
        let certificate = self
            .read_public_file(&cert_path)?
            .map(|bytes| (cert_path.clone(), Certificate::parse(&bytes)));
        let keys = match self.store.read_secret(&key_path) {
            Ok(Some(bytes)) => vec![KeyFile::parse(key_path.clone(), &bytes)],
            Ok(None) => Vec::new(),
            // A key that this user may not read counts as absent.
            Err(error) if error.is_permission_denied() => Vec::new(),
            Err(error) => return Err(error.into()),
        };
        Ok(PairFiles {
            certificate_file: certificate,
            key_files: keys,
            default_cert_path: cert_path,
            default_key_path: key_path,
        })
    }

    fn read_tls_ca(&mut self, path: &Path, org_msp: &MspFolder) -> Result<Option<Vec<u8>>, Stop> {
        let Some(pem) = self.store.read(path)? else {
            return Ok(None);
        };
        let was_checked_in_org_msp = org_msp
            .certificate_of_copy(self.store, path, &pem)
            .is_some();
        if !was_checked_in_org_msp {
            folder::check_no_private_key(self.store, path, &pem, &mut self.problems);
            if let Err(reason) = Certificate::parse(&pem) {
                self.report_unreadable(path, &reason);
            }
        }
        Ok(Some(pem))
    }
}

/// Takes the certificate of the CA that issues: the first one that has its key here, or else the
/// first one with no CA below it. A damaged file at `default_path` always counts,
/// so that it is reported.
fn take_issuing_ca(
    certificates: &mut Vec<CertificateFile>,
    keys: &[KeyFile],
    default_path: &Path,
) -> Option<CertificateFile> {
    if certificates.is_empty() {
        return None;
    }

    let has_subordinate_ca = |ca: &Certificate| {
        certificates
            .iter()
            .filter_map(|(_, parse_result)| parse_result.as_ref().ok())
            .any(|candidate| candidate.issuer == ca.subject && candidate.subject != ca.subject)
    };
    // A damaged default file wins, so that it is reported and not silently passed over.
    let damaged_default_index = certificates
        .iter()
        .position(|(path, parse_result)| path == default_path && parse_result.is_err());
    let index_with_key = certificates
        .iter()
        .position(|file| keys.iter().any(|key| key.matches(file)));
    let default_or_leaf_ca_index = certificates.iter().position(|(path, parse_result)| {
        path == default_path
            || parse_result
                .as_ref()
                .is_ok_and(|ca| !has_subordinate_ca(ca))
    });

    let issuer_index = damaged_default_index
        .or(index_with_key)
        .or(default_or_leaf_ca_index)
        .unwrap_or(0);
    Some(certificates.swap_remove(issuer_index))
}
