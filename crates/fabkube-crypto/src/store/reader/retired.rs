//! The keys and CAs that `crypto renew --new-key` has replaced, in folders `renewed-…`. Genesis
//! blocks and older backups still contain them.

use super::StoredPair;
use crate::msp::folder::{MspFolder, PemFile, read_private_keys, read_secret_files};
use crate::msp::revocations::Revocations;
use crate::store::{layout, reader};
use crate::x509::certificate::Certificate;
use crate::x509::certificate::signature::SignatureStatus;
use crate::x509::issue::Issuer;
use crate::x509::key::{KeyMatch, PrivateKey};
use crate::x509::profile::{Member, Usage};
use crate::x509::revocation_list::RevocationList;
use fabkube_diagnostics::Stop;
use fabkube_network::{Consensus, Network, Org, Role};
use fabkube_project::store::Store;
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// A former root CA of an org, which is kept in a folder `renewed-…`.
#[derive(Clone, Debug)]
pub struct RetiredCa {
    pub usage: Usage,
    pub certificate: Certificate,
    /// The certificate that this CA has issued for the key of its replacement; `None` if this CA's
    /// key was not at hand. It shows that the new CA needs no new trust. Servers also send it with
    /// their TLS certificate, for clients that know only the old CA, such as a peer that starts
    /// from the genesis block.
    pub successor_cert: Option<Certificate>,
    /// Whether nodes still run with certificates from this CA, as in the first stage of its
    /// replacement (see `store::ca_rotation`).
    pub is_in_use: bool,
    /// The path of the folder `renewed-…` that keeps this CA, relative to the store.
    pub(crate) dir: PathBuf,
    /// The `admincerts` and `crls` that the org had under this CA. Empty for a TLS CA.
    pub(crate) msp: MspFolder,
}

impl RetiredCa {
    /// The fingerprint of this CA's public key.
    pub fn key_fingerprint(&self) -> &String {
        &self.certificate.key_fingerprint
    }

    /// The certificates that this CA has revoked.
    pub fn revocations(&self) -> Revocations {
        Revocations::from_msp(&MspFolder {
            cacerts: vec![PemFile::unnamed(self.certificate.pem.clone())],
            crls: self.msp.crls.clone(),
            ..MspFolder::default()
        })
    }

    /// Whether both CAs have the same key.
    pub(crate) fn has_same_key(&self, other: &Self) -> bool {
        self.key_fingerprint() == other.key_fingerprint()
    }

    /// Whether a file is a revocation list of this CA, as far as fabkube can verify.
    pub(crate) fn has_signed_crl(&self, file: &PemFile) -> bool {
        RevocationList::parse(&file.bytes)
            .is_ok_and(|crl| crl.verify_issuer(&self.certificate) != SignatureStatus::Invalid)
    }

    /// Opens this CA for issuing; `None` if its private key is not here or cannot sign.
    pub(crate) fn open_issuer(&self, store: &Store) -> Result<Option<Issuer>, Stop> {
        let dir = self.dir.join(layout::ca_dir_name(self.usage));
        let key = find_key(store, &dir, &self.certificate)?;
        Ok(key.and_then(|key| Issuer::new(&self.certificate, &key).ok()))
    }
}

fn find_key(
    store: &Store,
    dir: &Path,
    certificate: &Certificate,
) -> Result<Option<PrivateKey>, Stop> {
    let keys = read_private_keys(store, dir)?;
    Ok(keys
        .into_iter()
        .find(|key| key.matches_certificate(certificate) != KeyMatch::No))
}

/// The folders `renewed-…` in a folder, the newest first.
pub(crate) fn archive_dirs(store: &Store, dir: &Path) -> Result<Vec<PathBuf>, Stop> {
    let mut names = store.list(dir)?;
    names.retain(|name| layout::is_archive_dir(name));
    names.sort_by_cached_key(|name| {
        let (day, number) = name.split_once('.').unwrap_or((name, "1"));
        (day.to_owned(), number.parse::<u32>().ok())
    });
    Ok(names.iter().rev().map(|name| dir.join(name)).collect())
}

/// The newest certificate of each root CA in an org's folders `renewed-…`, the newest first. A
/// renewal leaves a current CA there too.
pub(crate) fn archived_cas(store: &Store, org: &Org) -> Result<Vec<RetiredCa>, Stop> {
    let mut retired_cas = Vec::<RetiredCa>::new();
    for archive_dir in archive_dirs(store, &org.dir())? {
        for usage in Usage::BOTH {
            let ca_dir = archive_dir.join(layout::ca_dir_name(usage));
            for file in read_secret_files(store, &ca_dir)? {
                let Ok(ca_cert) = Certificate::parse(file.bytes.expose()) else {
                    continue;
                };
                let is_self_signed = ca_cert.is_issued_by(&ca_cert);
                if !is_self_signed {
                    continue;
                }

                let retired_ca = RetiredCa {
                    usage,
                    successor_cert: read_successor_cert(store, &archive_dir, usage, &ca_cert)?,
                    // Parsing the block again drops anything else that the file contains.
                    certificate: Certificate::parse(ca_cert.pem_block().as_bytes())
                        .map_err(Stop::Internal)?,
                    is_in_use: false,
                    msp: match usage {
                        Usage::Identity => {
                            MspFolder::read_unchecked(store, &archive_dir.join("msp"))?
                        }
                        Usage::Tls => MspFolder::default(),
                    },
                    dir: archive_dir.clone(),
                };
                // Archives are listed newest first, so keep the first certificate for each key.
                let is_key_already_listed = retired_cas
                    .iter()
                    .any(|newer_ca| newer_ca.has_same_key(&retired_ca));
                if !is_key_already_listed {
                    retired_cas.push(retired_ca);
                }
            }
        }
    }
    Ok(retired_cas)
}

/// The certificate in which an archived root CA certifies its successor; `None` if it is missing or
/// invalid.
fn read_successor_cert(
    store: &Store,
    archive_dir: &Path,
    usage: Usage,
    root: &Certificate,
) -> Result<Option<Certificate>, Stop> {
    let successor = store
        .read(&layout::successor_cert_path(archive_dir, usage))?
        .and_then(|pem| Certificate::parse(&pem).ok())
        .filter(|successor| successor.is_ca && successor.subject == root.subject)
        .filter(|successor| successor.verify_signed_by(root) == SignatureStatus::Valid);
    Ok(successor)
}

/// What an org's folders `renewed-…` keep of its earlier MSPs: CAs, `admincerts`, revocation lists
/// and `config.yaml`.
pub fn archived_msps(store: &Store, org: &Org) -> Result<Vec<MspFolder>, Stop> {
    let mut msps = Vec::new();
    for dir in archive_dirs(store, &org.dir())? {
        msps.push(MspFolder::read_unchecked(store, &dir.join("msp"))?);
    }

    for retired_ca in archived_cas(store, org)? {
        let mut msp = retired_ca.msp;
        let roots = match retired_ca.usage {
            Usage::Identity => &mut msp.cacerts,
            Usage::Tls => &mut msp.tlscacerts,
        };
        roots.push(PemFile::unnamed(retired_ca.certificate.pem.clone()));
        msps.push(msp);
    }
    Ok(msps)
}

/// The last pair that a former CA issued to a member.
pub(crate) struct ArchivedPair {
    /// The path of the member's folder `renewed-…` that keeps the pair.
    pub dir: PathBuf,
    pub pair: StoredPair,
    /// What was kept of the member's MSP folder: only `signcerts` and `admincerts`.
    pub msp: MspFolder,
}

/// The last pair that a former CA issued to a member; `None` if the member is newer than the CA.
pub(crate) fn newest_archived_pair_issued_by(
    store: &Store,
    org: &Org,
    member: Member<'_>,
    retired_ca: &RetiredCa,
) -> Result<Option<ArchivedPair>, Stop> {
    // Archives are listed newest first.
    for dir in archive_dirs(store, &layout::member_dir(org, member))? {
        if let Some(pair) = read_archived_pair(store, org, member, retired_ca.usage, &dir)?
            && let Some(certificate) = pair.certificate()
            && certificate.is_issued_by(&retired_ca.certificate)
        {
            let msp = MspFolder::read_unchecked(store, &dir.join("msp"))?;
            return Ok(Some(ArchivedPair { dir, pair, msp }));
        }
    }
    Ok(None)
}

/// Reads a member's old certificate and key from `archive_dir`, one of its folders `renewed-…`.
/// `None` if that has no certificate for this usage. After a renewal, it has no key.
pub(crate) fn read_archived_pair(
    store: &Store,
    org: &Org,
    member: Member<'_>,
    usage: Usage,
    archive_dir: &Path,
) -> Result<Option<StoredPair>, Stop> {
    let member_dir = layout::member_dir(org, member);
    let archived_parent_of = |path: &Path| {
        let relative_path = path.strip_prefix(&member_dir).unwrap_or(path);
        fabkube_fs::parent(&archive_dir.join(relative_path)).to_owned()
    };
    let certificate_dir = archived_parent_of(&layout::certificate_path(org, member, usage));
    let key_dir = archived_parent_of(&layout::key_path(org, member, usage));

    // For TLS, this folder also holds the key, so its files are read as secrets.
    for file in read_secret_files(store, &certificate_dir)? {
        if let Ok(certificate) = Certificate::parse(file.bytes.expose()) {
            let state = match find_key(store, &key_dir, &certificate)? {
                Some(key) => reader::PairState::WithKey(certificate, key),
                None => reader::PairState::CertificateOnly(certificate),
            };
            return Ok(Some(StoredPair::new(
                certificate_dir.join(file.name),
                state,
            )));
        }
    }
    Ok(None)
}

/// A certificate with its private key, as PEM.
type CertificateAndKey = (Certificate, Zeroizing<String>);

fn into_certificate_and_key(stored_pair: StoredPair) -> Option<CertificateAndKey> {
    match stored_pair.state {
        reader::PairState::WithKey(certificate, key) => Some((certificate, key.into_pem())),
        _ => None,
    }
}

/// The keys by which channels once knew a consenter. They cannot be printed.
pub struct RetiredKeys {
    /// The common name of the orderer.
    pub holder: String,
    tls: CertificateAndKey,
    /// The signing pair; `None` if it was not kept, or if no channel uses BFT, which needs it.
    identity: Option<CertificateAndKey>,
}

impl RetiredKeys {
    /// The fingerprint of the TLS key.
    pub fn tls_key_fingerprint(&self) -> &str {
        let (certificate, _) = &self.tls;
        &certificate.key_fingerprint
    }

    /// Whether the consenter's old signing key is included, besides its TLS key.
    pub fn has_signing_key(&self) -> bool {
        self.identity.is_some()
    }

    /// The name and the content of each certificate and key, as files of an orderer's Secrets.
    pub fn files(&self) -> impl Iterator<Item = (&'static str, &[u8])> {
        self.identity
            .iter()
            .map(|pair| (["cert.pem", "key.pem"], pair))
            .chain([(["tls.crt", "tls.key"], &self.tls)])
            .flat_map(|(names, (certificate, key))| {
                names.into_iter().zip([&*certificate.pem, key.as_bytes()])
            })
    }
}

/// The former keys of all orderers that are still in the store.
pub fn retired_orderer_keys(network: &Network, store: &Store) -> Result<Vec<RetiredKeys>, Stop> {
    let has_bft_channel = network
        .channels
        .iter()
        .any(|channel| matches!(channel.config.consensus(), Some(Consensus::Bft { .. })));

    let mut retired_keys = Vec::new();
    for node in network.nodes().filter(|node| node.role == Role::Orderer) {
        let org = network.org(node.id.org());
        let member = Member::Node(node);
        for archive_dir in archive_dirs(store, &layout::member_dir(org, member))? {
            let identity = read_archived_pair(store, org, member, Usage::Identity, &archive_dir)?
                .and_then(into_certificate_and_key);
            let tls = read_archived_pair(store, org, member, Usage::Tls, &archive_dir)?
                .and_then(into_certificate_and_key);
            if let Some(tls) = tls {
                retired_keys.push(RetiredKeys {
                    holder: node.common_name.clone(),
                    tls,
                    // Only BFT identifies a consenter by its signing key.
                    identity: if has_bft_channel { identity } else { None },
                });
            }
        }
    }
    Ok(retired_keys)
}
