//! Reads signing identities: the certificate and the key of an MSP folder.

use super::reader::retired;
use super::request::KeyRequest;
use super::{ca_rotation, layout};
use crate::x509::certificate::Certificate;
use crate::x509::key::signer::MessageSigner;
use crate::x509::key::{KeyMatch, PrivateKey};
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_network::{Network, Org};
use fabkube_project::lock::{OrgLock, RotationStage};
use fabkube_project::store::Store;
use fabric_proto::msp::SerializedIdentity;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The identity of an MSP folder, as `peer` uses it with `CORE_PEER_MSPCONFIGPATH` and
/// `CORE_PEER_LOCALMSPID`.
pub struct SigningIdentity {
    msp_id: String,
    certificate: Certificate,
    pub(crate) signer: Arc<MessageSigner>,
}

impl fmt::Debug for SigningIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "SigningIdentity({}, {})",
            self.msp_id, self.certificate.common_name
        )
    }
}

impl SigningIdentity {
    /// Reads the identities of an MSP folder, which must come from
    /// [`Store::open_for_private_keys`]. The last one has the first certificate in `signcerts/`, as
    /// in Fabric, and its key from `keystore/`. Older certificates for that key in `admincerts/`
    /// come before it: until a channel is updated, it knows an administrator by one of these.
    /// Reports a problem and fails if the folder cannot sign.
    pub fn read(msp: &Store, msp_id: &str, problems: &mut Problems) -> Result<Vec<Self>, Stop> {
        Self::read_from_dir(msp, Path::new(""), msp_id, problems)
    }

    /// Reads the identities of the MSP folder `msp_dir` in a store, as [`Self::read`] does.
    fn read_from_dir(
        store: &Store,
        msp_dir: &Path,
        msp_id: &str,
        problems: &mut Problems,
    ) -> Result<Vec<Self>, Stop> {
        let signcert = read_signcert(store, msp_dir, problems)?;
        let key = find_private_key(store, msp_dir, &signcert, problems)?;
        let Some(signer) = MessageSigner::from_key(&key) else {
            let message = unsupported_key_message(&signcert);
            let help = "use an identity with an ECDSA key (P-256 or P-384), or since Fabric 3.0 \
                        an Ed25519 key";
            let place = Place::file(&store.path(&msp_dir.join("signcerts")));
            problems.report_at(Code::UnsupportedKeyType, &place, message, help);
            return Err(Stop::Reported);
        };

        let mut certificates = other_admincerts_with_same_key(store, msp_dir, &signcert)?;
        certificates.push(signcert);

        let signer = Arc::new(signer);
        Ok(certificates
            .into_iter()
            .map(|certificate| Self {
                msp_id: msp_id.to_owned(),
                certificate,
                signer: signer.clone(),
            })
            .collect())
    }

    /// An identity from a certificate and its private key in PEM, or why they cannot sign.
    pub fn from_bytes(certificate: &[u8], key: &[u8], msp_id: &str) -> Result<Self, String> {
        let certificate = Certificate::parse(certificate)?;
        let key = PrivateKey::parse(key).ok_or("the private key is encrypted or invalid")?;
        if matches!(key.matches_certificate(&certificate), KeyMatch::No) {
            let name = &certificate.common_name;
            return Err(format!("the private key does not belong to `{name}`"));
        }

        let signer =
            MessageSigner::from_key(&key).ok_or_else(|| unsupported_key_message(&certificate))?;
        Ok(Self {
            msp_id: msp_id.to_owned(),
            certificate,
            signer: Arc::new(signer),
        })
    }

    pub fn msp_id(&self) -> &str {
        &self.msp_id
    }

    pub fn certificate(&self) -> &Certificate {
        &self.certificate
    }

    /// The certificate as Fabric writes it into signatures: only its PEM block.
    pub fn id_bytes(&self) -> Vec<u8> {
        self.certificate.pem_block().into_bytes()
    }

    /// A signature over a message: ECDSA over its SHA-256 on either curve, with a low S, or Ed25519
    /// (fabric `msp/identities.go`).
    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Stop> {
        self.signer.sign(message)
    }
}

impl fabric_proto::signer::Signer for SigningIdentity {
    fn identity(&self) -> SerializedIdentity {
        SerializedIdentity {
            mspid: self.msp_id.clone(),
            id_bytes: self.id_bytes(),
        }
    }

    fn sign(&self, message: &[u8]) -> fabric_proto::Result<Vec<u8>> {
        self.signer
            .sign(message)
            .map_err(|stop| fabric_proto::Error::Credentials(stop.to_string()))
    }
}

/// The administrators of a network's orgs whose keys are in its store. Until channels trust a new
/// CA, they sign with their old keys.
pub fn read_administrators(
    request: &KeyRequest<'_>,
    problems: &mut Problems,
) -> Result<Vec<SigningIdentity>, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let mut identities = Vec::new();
    for org in &network.orgs {
        let Some(admin) = org.admin() else { continue };
        let msp_dir = msp_dir_trusted_by_channels(request, org, Member::User(admin))?;
        let has_key = !list_files(store, &msp_dir.join("keystore"))?.is_empty();
        if has_key {
            identities.extend(SigningIdentity::read_from_dir(
                store,
                &msp_dir,
                &org.msp_id,
                problems,
            )?);
        }
    }
    Ok(identities)
}

/// The member's MSP folder, or its archived one while the network may not trust a new CA yet.
fn msp_dir_trusted_by_channels(
    request: &KeyRequest<'_>,
    org: &Org,
    member: Member<'_>,
) -> Result<PathBuf, Stop> {
    let KeyRequest { store, lock, .. } = *request;
    let retired_cas = retired::archived_cas(store, org)?;
    // In the first stage of a rotation, channels may not trust the new CA yet, so the member signs
    // with its certificate from the old CA.
    if let Some((still_trusted_cas, RotationStage::Trust)) =
        ca_rotation::still_trusted_cas(lock, org, &retired_cas)
        && let Some(identity_ca) = still_trusted_cas
            .iter()
            .find(|ca| ca.usage == Usage::Identity)
        && let Some(retired_pair) =
            retired::newest_archived_pair_issued_by(store, org, member, identity_ca)?
    {
        return Ok(retired_pair.dir.join("msp"));
    }
    Ok(layout::member_msp_dir(org, member))
}

fn other_admincerts_with_same_key(
    store: &Store,
    msp_dir: &Path,
    signcert: &Certificate,
) -> Result<Vec<Certificate>, Stop> {
    let mut admincerts = Vec::new();
    for path in list_files(store, &msp_dir.join("admincerts"))? {
        let pem = store.read(&path)?.unwrap_or_default();
        let Ok(admincert) = Certificate::parse(&pem) else {
            continue;
        };
        if admincert.key_fingerprint == signcert.key_fingerprint && !admincert.is_same_as(signcert)
        {
            admincerts.push(admincert);
        }
    }
    Ok(admincerts)
}

/// The replaced keys of administrators whom channels know by their certificates. Only these can
/// sign the update with the new ones.
pub fn former_administrators(
    network: &Network,
    store: &Store,
) -> Result<Vec<SigningIdentity>, Stop> {
    let mut identities = Vec::new();
    for org in &network.orgs {
        // Only a channel that knows its administrators by their certificates needs the old keys.
        if !org.node_ous.uses_admincerts() {
            continue;
        }
        let Some(admin) = org.admin() else { continue };

        let admin_dir = layout::member_dir(org, Member::User(admin));
        for subdir in store.list(&admin_dir)? {
            if layout::is_archive_dir(&subdir) {
                identities.extend(read_identities_or_empty(
                    store,
                    &admin_dir.join(subdir).join("msp"),
                    &org.msp_id,
                ));
            }
        }
    }
    Ok(identities)
}

/// The administrators of orgs that the files no longer have, if their keys are still in the store.
/// In a channel of two orgs, each must sign its own removal.
pub fn administrators_of_removed_orgs(request: &KeyRequest<'_>) -> Vec<SigningIdentity> {
    let KeyRequest { network, store, .. } = *request;
    let mut identities = Vec::new();
    for (org_dir, OrgLock { msp_id, .. }) in &request.lock.orgs {
        let is_still_declared = network.has_channel_member(msp_id)
            || network.orgs.iter().any(|org| org.msp_id == *msp_id);
        if !msp_id.is_empty() && !is_still_declared {
            let msp_dir = layout::admin_msp(Path::new(org_dir));
            identities.extend(read_identities_or_empty(store, &msp_dir, msp_id));
        }
    }
    identities
}

/// The identities of an MSP folder; none if it cannot sign, as after a renewal, which keeps no key.
fn read_identities_or_empty(store: &Store, dir: &Path, msp_id: &str) -> Vec<SigningIdentity> {
    SigningIdentity::read_from_dir(store, dir, msp_id, &mut Problems::new()).unwrap_or_default()
}

fn unsupported_key_message(certificate: &Certificate) -> String {
    format!(
        "Fabric does not accept signatures with a key of type {}",
        certificate.key_kind
    )
}

fn read_signcert(
    store: &Store,
    msp_dir: &Path,
    problems: &mut Problems,
) -> Result<Certificate, Stop> {
    let signcerts_dir = msp_dir.join("signcerts");
    let mut reason = "`signcerts` is empty".to_owned();
    for path in list_files(store, &signcerts_dir)? {
        match Certificate::parse(&store.read(&path)?.unwrap_or_default()) {
            Ok(certificate) => return Ok(certificate),
            Err(error) => reason = format!("`{}`: {error}", store.path(&path).display()),
        }
    }

    let message = format!(
        "`{}` has no certificate to sign with: {reason}",
        store.path(msp_dir).display()
    );
    let help = "set `--msp-dir` to the MSP folder of an administrator: \
                `crypto-config/peerOrganizations/<Domain>/users/Admin@<Domain>/msp`";
    let place = Place::file(&store.path(&signcerts_dir));
    problems.report_at(Code::UnreadableCertificate, &place, message, help);
    Err(Stop::Reported)
}

/// The key of a certificate, whatever its file name.
fn find_private_key(
    store: &Store,
    msp_dir: &Path,
    certificate: &Certificate,
    problems: &mut Problems,
) -> Result<PrivateKey, Stop> {
    let keystore = msp_dir.join("keystore");
    let mut unverifiable_key = None;
    for path in list_files(store, &keystore)? {
        let bytes = store.read_secret(&path)?;
        let Some(key) = bytes.and_then(|bytes| PrivateKey::parse(bytes.expose())) else {
            continue;
        };
        match key.matches_certificate(certificate) {
            KeyMatch::Yes => return Ok(key),
            KeyMatch::No => {}
            KeyMatch::Unknown => unverifiable_key = Some(key),
        }
    }

    if let Some(key) = unverifiable_key {
        return Ok(key);
    }

    let message = format!(
        "the private key of `{}` was not found",
        certificate.common_name
    );
    let help = "put the private key that belongs to the certificate into the `keystore` folder, \
                with any file name; it must be unencrypted (PKCS#8 or SEC1)";
    let place = Place::file(&store.path(&keystore));
    problems.report_at(Code::MissingPrivateKey, &place, message, help);
    Err(Stop::Reported)
}

/// The files of a folder, sorted by name.
fn list_files(store: &Store, dir: &Path) -> Result<Vec<PathBuf>, Stop> {
    let mut files = Vec::new();
    for path in store.list(dir)?.into_iter().map(|name| dir.join(name)) {
        if !store.dir().is_dir(&path)? {
            files.push(path);
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_fs::testing::plain_path;

    #[test]
    fn an_identity_from_bytes_needs_the_key_of_its_certificate() {
        let org = fabkube_fs::testing::repository()
            .join("tests/fixtures/bft/crypto-config/ordererOrganizations/east.example.com");
        let msp = org.join("orderers/orderer.east.example.com/msp");
        let pem = read_signcert(
            &Store::open(&plain_path(&org)).unwrap(),
            msp.strip_prefix(&org).unwrap(),
            &mut Problems::new(),
        )
        .unwrap()
        .pem
        .clone();
        let with = |key: PathBuf| {
            SigningIdentity::from_bytes(&pem, &fabkube_fs::testing::read(&key).unwrap(), "East")
        };

        let identity = with(msp.join("keystore/priv_sk")).unwrap();
        assert!(identity.sign(b"message").is_ok());
        let reason = with(org.join("ca/priv_sk")).unwrap_err();
        assert!(reason.contains("does not belong"), "{reason}");
    }
}
