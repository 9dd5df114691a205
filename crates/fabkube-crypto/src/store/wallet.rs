//! The keys and certificates for calls to a running network. They are read as they are, without
//! checks: a network with an expired certificate must still be visible.

use super::ca_rotation;
use super::expired_ca::{ExpiredCa, last_expired_ca};
use super::inventory::{self, CertificateEntry};
use super::material::OrgCerts;
use super::reader::retired::{RetiredCa, archived_msps};
use super::reader::{self, StoredMember, StoredOrg};
use super::request::KeyRequest;
use super::signing_identity::SigningIdentity;
use crate::msp::folder::MspFolder;
use crate::msp::revocations::Revocations;
use crate::x509::certificate::Certificate;
use crate::x509::issue;
use crate::x509::key::PrivateKey;
use crate::x509::key::signer::MessageSigner;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_fs::{Dir, KeyDir, UserPath};
use fabkube_network::Org;
use fabkube_project::lock::{self, Lock};
use fabric_proto::Error;
use fabric_proto::msp::SerializedIdentity;
use fabric_proto::signer::{Signer, TlsIdentity};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use zeroize::Zeroizing;

/// The certificates and users' keys that the project has of one org, for calls to its network.
#[derive(Default)]
pub struct Wallet {
    /// The key fingerprints of the org's CAs and TLS CAs.
    pub ca_fingerprints: BTreeSet<String>,
    /// The certificates of the org's TLS CAs, as PEM.
    pub tls_roots_pem: Vec<u8>,
    /// The CAs that the org has replaced, the newest first.
    pub retired_cas: Vec<RetiredCa>,
    /// The last expired certificate of the org's CA and of its TLS CA, even if they were renewed.
    /// Empty from [`Wallet::public`].
    pub expired_cas: Vec<ExpiredCa>,
    /// The org's MSP folder. Empty from [`Wallet::public`].
    pub msp: MspFolder,
    /// What the project has kept of the org's earlier MSPs. Empty from [`Wallet::public`].
    pub former_msps: Vec<MspFolder>,
    /// The certificates that the lists in the org's MSP revoke.
    pub revocations: Revocations,
    /// The serial numbers, in hex, in those revocation lists that concern neither a node nor the
    /// org's administrator. Empty from [`Wallet::public`].
    pub revoked_user_serials: BTreeSet<String>,
    /// An entry for each certificate of the org's CAs and members. Empty from [`Wallet::public`].
    pub certificates: Vec<CertificateEntry>,
    /// The users who have a certificate and its key, by common name.
    pub users: BTreeMap<String, Arc<Credentials>>,
}

/// A user's identity for signing, and its TLS client pair if it has one. It cannot be printed.
pub struct Credentials {
    pub certificate: Certificate,
    msp_id: String,
    signer: Arc<MessageSigner>,
    tls: Option<(Certificate, Zeroizing<String>)>,
}

/// Reads a wallet for each org, in the order of the network's orgs. Generates nothing.
pub fn read_wallets(
    request: &KeyRequest<'_>,
    problems: &mut Problems,
) -> Result<Vec<Wallet>, Stop> {
    let KeyRequest { network, store, .. } = *request;
    let mut stored_orgs = reader::read_orgs(network, store, problems)?;
    ca_rotation::rewind_to_rotation_stage(request, &mut stored_orgs)?;

    let mut wallets = Vec::new();
    for (org, stored_org) in network.orgs.iter().zip(&stored_orgs) {
        let mut user_credentials = BTreeMap::new();
        for (member, stored_member) in stored_org.members_of(org) {
            if let Member::User(user) = member
                && let Some(credentials) = Credentials::new(&org.msp_id, stored_member)
            {
                user_credentials.insert(user.common_name.clone(), Arc::new(credentials));
            }
        }

        let mut expired_cas = Vec::new();
        for usage in Usage::BOTH {
            expired_cas.extend(last_expired_ca(
                store,
                org,
                stored_org,
                usage,
                issue::now(),
            )?);
        }

        let identity_cas = stored_org.ca_certificates(Usage::Identity);
        let tls_cas = stored_org.ca_certificates(Usage::Tls);
        wallets.push(Wallet {
            expired_cas,
            msp: stored_org.msp.clone(),
            former_msps: archived_msps(store, org)?,
            revocations: Revocations::from_msp(&stored_org.msp),
            revoked_user_serials: revoked_user_serials(org, stored_org, request.lock),
            certificates: inventory::org_entries(org, stored_org, store),
            users: user_credentials,
            ..Wallet::from_cas(&identity_cas, &tls_cas, &stored_org.retired_cas)
        });
    }
    Ok(wallets)
}

/// The serial numbers, in hex, in an org's revocation lists that concern only users.
fn revoked_user_serials(org: &Org, stored_org: &StoredOrg, lock: &Lock) -> BTreeSet<String> {
    let mut known_serials = stored_org.revoked_certs.serials_of_users_and_others(org);
    if let Some(org_lock) = lock.orgs.get(&lock::folder_key(&org.dir())) {
        let node_and_admin_serials = Member::all(org)
            .filter(|member| member.is_node_or_admin())
            .filter_map(|member| org_lock.holders.get(member.common_name()))
            .flat_map(|holder| &holder.certificates)
            .map(|certificate| certificate.serial.clone());
        known_serials
            .nodes_and_admins
            .extend(node_and_admin_serials);
    }

    // Without orderers, an unknown serial counts as a user's, because the project lacks the
    // certificates of Fabric CA users. With orderers it does not: it may belong to a running one,
    // whose blocks peers would then never accept.
    let revokes_only_users = |serials: &BTreeSet<String>| {
        if org.is_ordering_org() {
            serials.is_subset(&known_serials.users)
        } else {
            serials.is_disjoint(&known_serials.nodes_and_admins)
        }
    };
    stored_org
        .msp
        .crls
        .iter()
        .map(|crl| Revocations::serials_in(&crl.bytes))
        .filter(revokes_only_users)
        .flatten()
        .collect()
}

impl Wallet {
    /// A wallet with only an org's CAs and revocations, for someone who has no private keys.
    pub fn public(org: &OrgCerts) -> Self {
        let [identity_cas, tls_cas] = &org.authorities;
        Self {
            revocations: org.revocations.clone(),
            ..Self::from_cas(identity_cas, tls_cas, &org.retired_cas)
        }
    }

    fn from_cas(
        identity_cas: &[Certificate],
        tls_cas: &[Certificate],
        retired_cas: &[RetiredCa],
    ) -> Self {
        Self {
            ca_fingerprints: identity_cas
                .iter()
                .chain(tls_cas)
                .map(|ca| ca.key_fingerprint.clone())
                .collect(),
            tls_roots_pem: tls_cas
                .iter()
                .flat_map(|ca| ca.pem_block().into_bytes())
                .collect(),
            retired_cas: retired_cas.to_vec(),
            ..Self::default()
        }
    }
}

impl Credentials {
    /// Combines an identity with `tls.crt` and `tls.key` from the folder where a pod mounts its
    /// Secret. If one is missing or invalid, the result has no TLS pair.
    pub fn with_mounted_tls(identity: &SigningIdentity, tls_path: &UserPath) -> Result<Self, Stop> {
        let tls_dir = Dir::from_user_path(tls_path)?;
        let tls_certificate = tls_dir
            .read(Path::new("tls.crt"))?
            .and_then(|pem| Certificate::parse(&pem).ok());
        let tls_key = KeyDir::new(&tls_dir)
            .read(Path::new("tls.key"))?
            .and_then(|pem| PrivateKey::parse(pem.expose()))
            .map(PrivateKey::into_pem);
        Ok(Self {
            certificate: identity.certificate().clone(),
            msp_id: identity.msp_id().to_owned(),
            signer: identity.signer.clone(),
            tls: tls_certificate.zip(tls_key),
        })
    }

    fn new(msp_id: &str, stored_member: &StoredMember) -> Option<Self> {
        let tls_key = stored_member
            .tls
            .key()
            .map(|key| key.pem().to_owned().into());
        Some(Self {
            certificate: stored_member.identity.certificate()?.clone(),
            msp_id: msp_id.to_owned(),
            signer: MessageSigner::from_key(stored_member.identity.key()?)?.into(),
            tls: stored_member.tls.certificate().cloned().zip(tls_key),
        })
    }

    /// The user's client certificate for mutual TLS, with its key; `None` if one of them is
    /// missing.
    pub fn tls(&self) -> Option<TlsIdentity<'_>> {
        let (certificate, key) = self.tls.as_ref()?;
        Some(TlsIdentity {
            certificate: &certificate.pem,
            key: key.as_bytes(),
        })
    }
}

impl Signer for Credentials {
    fn identity(&self) -> SerializedIdentity {
        SerializedIdentity {
            mspid: self.msp_id.clone(),
            id_bytes: self.certificate.pem_block().into_bytes(),
        }
    }

    fn sign(&self, message: &[u8]) -> fabric_proto::Result<Vec<u8>> {
        self.signer
            .sign(message)
            .map_err(|stop| Error::Credentials(stop.to_string()))
    }
}
