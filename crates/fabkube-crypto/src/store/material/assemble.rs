//! Builds the material of a network from files that have been checked.

use super::{
    FabricCaKeys, Material, MemberCerts, MemberKeys, OrgCerts, OrgKeys, PublicMaterial, TlsCerts,
    UserCerts, UserKeys,
};
use crate::PemFile;
use crate::msp::revocations::Revocations;
use crate::store::ca_rotation;
use crate::store::reader::retired::RetiredCa;
use crate::store::reader::{IssuedCerts, PairState, StoredMember, StoredOrg, StoredPair};
use crate::store::request::KeyRequest;
use crate::store::sealed::backup_key;
use crate::x509::certificate::Certificate;
use crate::x509::key::PrivateKey;
use crate::x509::profile::Usage;
use crate::x509::secret::Secret;
use fabkube_diagnostics::Stop;
use fabkube_network::Org;
use fabkube_project::lock::{self, Lock, OrgLock};
use rayon::prelude::*;

/// Builds the [`Material`] of a network from complete files that have been checked.
/// `generated_paths` are the folders with new keys. Generates the key for scheduled backups if it
/// is needed and missing.
pub(crate) fn build_material(
    request: &KeyRequest<'_>,
    mut stored_orgs: Vec<StoredOrg>,
    mut generated_paths: Vec<String>,
) -> Result<Material, Stop> {
    ca_rotation::rewind_to_rotation_stage(request, &mut stored_orgs)?;
    let org_results: Vec<_> = request
        .network
        .orgs
        .par_iter()
        .zip(stored_orgs)
        .map(|(org, stored_org)| org_material(org, stored_org, request.lock))
        .collect();
    // Rayon would return any of the errors; this sequential pass always returns the first.
    let (org_certs, org_keys) = org_results.into_iter().collect::<Result<_, Stop>>()?;

    let has_scheduled_backups = request.network.agents.backups.schedule.is_some();
    let backup_secret = if has_scheduled_backups {
        backup_key::provision_secret(request, &mut generated_paths)?
    } else {
        None
    };
    Ok(Material {
        public: PublicMaterial { orgs: org_certs },
        keys: org_keys,
        backup: backup_secret,
        generated_paths,
    })
}

fn org_material(
    org: &Org,
    stored_org: StoredOrg,
    lock: &Lock,
) -> Result<(OrgCerts, OrgKeys), Stop> {
    let authorities = Usage::BOTH.map(|usage| stored_org.ca_certificates(usage));
    // Members are stored in the order of `Member::all`: nodes, users, Fabric CA, chaincode servers.
    let mut stored_members = stored_org.members.into_iter();

    let (mut node_certs, mut node_keys): (Vec<_>, Vec<_>) = stored_members
        .by_ref()
        .take(org.all_nodes().len())
        .map(node_material)
        .collect::<Result<_, Stop>>()?;
    let mut user_certs = Vec::new();
    let mut user_keys = Vec::new();
    for stored_user in stored_members.by_ref().take(org.users.len()) {
        let (certs, keys) = user_material(stored_user).unzip();
        user_certs.push(certs);
        user_keys.push(keys);
    }
    let fabric_ca_member = if org.fabric_ca.is_some() {
        stored_members.next()
    } else {
        None
    };
    let (mut fabric_ca_certs, fabric_ca_tls_key) =
        fabric_ca_member.map(server_material).transpose()?.unzip();
    let (chaincode_certs, chaincode_keys) = stored_members
        .map(server_material)
        .collect::<Result<_, Stop>>()?;

    for (node, keys) in org.all_nodes().iter().zip(&mut node_keys) {
        if node.uses_hsm {
            keys.identity = None;
        }
    }
    // A node checks its administrators, for example when they install a chaincode, only against
    // its own MSP. So that MSP needs the org's revocation lists too.
    for certs in &mut node_certs {
        add_org_crls(&mut certs.msp.crls, &stored_org.msp.crls);
    }

    let cross_certs_pem = cross_certificates_pem(&stored_org.retired_cas);
    for certs in &mut node_certs {
        certs.tls.cross_certs_pem.clone_from(&cross_certs_pem);
    }
    if let Some(tls_certs) = &mut fabric_ca_certs {
        tls_certs.cross_certs_pem = cross_certs_pem;
    }

    let (ca, ca_key) = certificate_and_key(stored_org.ca.pair, "ca")?;
    let (tlsca, tlsca_key) = certificate_and_key(stored_org.tlsca.pair, "tlsca")?;
    let revocations = Revocations::from_msp(&stored_org.msp);
    let org_lock = lock.orgs.get(&lock::folder_key(&org.dir()));
    let revoked_nodes = revoked_node_names(org, org_lock, &stored_org.revoked_certs, &revocations);
    let certs = OrgCerts {
        revoked_nodes,
        revoked_certs: stored_org.revoked_certs.certificates().cloned().collect(),
        revocations,
        msp: stored_org.msp,
        ca,
        tlsca,
        nodes: node_certs,
        users: user_certs,
        authorities,
        retired_cas: stored_org.retired_cas,
        fabric_ca: fabric_ca_certs,
        chaincodes: chaincode_certs,
    };
    let fabric_ca_keys = fabric_ca_tls_key.map(|tls| FabricCaKeys {
        ca: ca_key,
        tlsca: tlsca_key,
        tls,
    });
    let keys = OrgKeys {
        nodes: node_keys,
        users: user_keys,
        fabric_ca: fabric_ca_keys,
        chaincodes: chaincode_keys,
    };
    Ok((certs, keys))
}

/// Appends the org's revocation lists to those of a node, without duplicating any.
fn add_org_crls(node_crls: &mut Vec<PemFile>, org_crls: &[PemFile]) {
    let is_org_crl = |crl: &PemFile| org_crls.iter().any(|org_crl| org_crl.bytes == crl.bytes);
    node_crls.retain(|crl| !is_org_crl(crl));
    node_crls.extend_from_slice(org_crls);
}

/// The certificates in which replaced TLS CAs certify their successors, as PEM.
fn cross_certificates_pem(retired_cas: &[RetiredCa]) -> String {
    retired_cas
        .iter()
        .filter(|ca| ca.usage == Usage::Tls)
        .filter_map(|ca| ca.successor_cert.as_ref())
        .map(Certificate::pem_block)
        .collect()
}

/// The common names of the nodes with a revoked certificate in the org's folder or in the lock
/// file.
fn revoked_node_names(
    org: &Org,
    org_lock: Option<&OrgLock>,
    revoked_certs_on_disk: &IssuedCerts,
    revocations: &Revocations,
) -> Vec<String> {
    let has_revoked_cert_in_lock = |name: &str| {
        let Some(holder) = org_lock.and_then(|org_lock| org_lock.holders.get(name)) else {
            return false;
        };
        holder
            .certificates
            .iter()
            .any(|certificate| revocations.is_serial_revoked(&certificate.serial))
    };
    let has_revoked_cert_on_disk = |name: &str| !revoked_certs_on_disk.for_holder(name).is_empty();
    org.all_nodes()
        .iter()
        .map(|node| &node.common_name)
        .filter(|name| has_revoked_cert_on_disk(name) || has_revoked_cert_in_lock(name))
        .cloned()
        .collect()
}

/// The material of a user; `None` without a signing certificate.
fn user_material(stored_member: StoredMember) -> Option<(UserCerts, UserKeys)> {
    // Unlike a node, a user may lack either certificate, so these errors are ignored.
    let (signing_cert, signing_key) =
        certificate_and_key(stored_member.identity, "identity key").ok()?;
    let (tls_cert, tls_key) = certificate_and_key(stored_member.tls, "tls key")
        .ok()
        .unzip();
    let certs = UserCerts {
        msp: stored_member.msp,
        signing_cert,
        tls_cert,
        tls_ca: stored_member.tls_ca_pem.unwrap_or_default(),
    };
    let keys = UserKeys {
        identity: signing_key,
        tls: tls_key,
    };
    Some((certs, keys))
}

fn node_material(stored_member: StoredMember) -> Result<(MemberCerts, MemberKeys), Stop> {
    let (certificate, signing_key) = certificate_and_key(stored_member.identity, "identity key")?;
    let (tls_certificate, tls_key) = certificate_and_key(stored_member.tls, "tls key")?;
    let certs = MemberCerts {
        msp: stored_member.msp,
        signing_cert: certificate,
        tls: tls_certs(tls_certificate, stored_member.tls_ca_pem),
    };
    let keys = MemberKeys {
        identity: Some(signing_key),
        tls: tls_key,
    };
    Ok((certs, keys))
}

/// The TLS pair of a Fabric CA or a chaincode server.
fn server_material(stored_member: StoredMember) -> Result<(TlsCerts, Secret), Stop> {
    let (certificate, key) = certificate_and_key(stored_member.tls, "tls key")?;
    Ok((tls_certs(certificate, stored_member.tls_ca_pem), key))
}

fn tls_certs(certificate: Certificate, ca: Option<Vec<u8>>) -> TlsCerts {
    TlsCerts {
        certificate,
        cross_certs_pem: String::new(),
        ca: ca.unwrap_or_default(),
    }
}

/// The certificate and the secret of a pair.
fn certificate_and_key(
    stored_pair: StoredPair,
    purpose: &str,
) -> Result<(Certificate, Secret), Stop> {
    let (certificate, key) = match stored_pair.state {
        PairState::WithKey(certificate, key) => (certificate, Some(key)),
        PairState::CertificateOnly(certificate) => (certificate, None),
        PairState::Missing | PairState::Broken => {
            return Err(Stop::Internal(format!(
                "`{}` is missing although it was checked",
                stored_pair.certificate_path.display()
            )));
        }
    };
    let key_pem = key.map(PrivateKey::into_pem);
    let secret = Secret::new(&certificate.key_fingerprint, purpose, key_pem);
    Ok((certificate, secret))
}
