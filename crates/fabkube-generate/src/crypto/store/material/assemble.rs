//! Builds the material of a network from files that have been checked.

use super::{
    FabricCaKeys, Material, MemberCerts, MemberKeys, OrgCerts, OrgKeys, PublicMaterial, TlsCerts,
    UserCerts, UserKeys,
};
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::store::ca_rotation;
use crate::crypto::store::reader::{Pair, StoredMember, StoredOrg, StoredPair};
use crate::crypto::store::request::KeyRequest;
use crate::crypto::store::sealed::backup_key;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::key::PrivateKey;
use crate::crypto::x509::profile::Usage;
use crate::crypto::x509::secret::Secret;
use fabkube_model::diag::Stop;
use fabkube_model::lock::{self, Lock};
use fabkube_model::network::Org;
use rayon::prelude::*;

/// Builds the [`Material`] of a network from complete files that have been checked. `made` are the
/// folders with new keys. Generates the key for scheduled backups if it is needed and missing.
pub(crate) fn assemble(
    request: &KeyRequest<'_>,
    mut found: Vec<StoredOrg>,
    mut made: Vec<String>,
) -> Result<Material, Stop> {
    ca_rotation::rewind(request, &mut found)?;
    let orgs = request.network.orgs.par_iter().zip(found);
    let orgs: Vec<_> = orgs
        .map(|(org, found)| of_org(org, found, request.lock))
        .collect();
    let (orgs, keys) = orgs.into_iter().collect::<Result<_, Stop>>()?;
    let schedule = request.network.agents.backups.schedule.as_ref();
    let backup = schedule.map(|_| backup_key::secret(request, &mut made));
    Ok(Material {
        public: PublicMaterial { orgs },
        keys,
        backup: backup.transpose()?.flatten(),
        generated_paths: made,
    })
}

fn of_org(org: &Org, found: StoredOrg, lock: &Lock) -> Result<(OrgCerts, OrgKeys), Stop> {
    let authorities = Usage::BOTH.map(|authority| found.authorities(authority));
    // In the order of [`Member::all`].
    let mut members = found.members.into_iter();

    let nodes = members.by_ref().take(org.nodes.len()).map(node);
    let (mut nodes, mut node_keys): (Vec<_>, Vec<_>) = nodes.collect::<Result<_, Stop>>()?;
    let users = members.by_ref().take(org.users.len());
    let (users, user_keys) = users.map(|found| user(found).unzip()).unzip();
    let fabric_ca = match org.fabric_ca {
        Some(_) => members.next().map(server).transpose()?,
        None => None,
    };
    let (chaincodes, chaincode_keys) = members.map(server).collect::<Result<_, Stop>>()?;

    for (node, keys) in org.nodes.iter().zip(&mut node_keys) {
        if node.hsm {
            keys.identity = None;
        }
    }
    // A node checks its administrators, for example when they install a chaincode, only against
    // its own MSP. So that MSP needs the org's revocation lists too.
    for node in &mut nodes {
        node.msp
            .crls
            .retain(|own| found.msp.crls.iter().all(|list| list.bytes != own.bytes));
        node.msp.crls.extend_from_slice(&found.msp.crls);
    }

    let (ca, ca_key) = certificate_and_key(found.ca.pair, "ca")?;
    let (tlsca, tlsca_key) = certificate_and_key(found.tlsca.pair, "tlsca")?;
    let (mut fabric_ca, tls) = fabric_ca.unzip();
    let former = found.retired_cas.iter().filter(|ca| ca.usage == Usage::Tls);
    let successors = former.filter_map(|former| former.successor.as_ref());
    let chain: String = successors.map(Certificate::block).collect();
    let node_tls = nodes.iter_mut().map(|node| &mut node.tls);
    for server in node_tls.chain(&mut fabric_ca) {
        server.chain.clone_from(&chain);
    }

    let names = org.nodes.iter().map(|node| &node.common_name);
    let revocations = Revocations::of(&found.msp);
    let known = lock.orgs.get(&lock::key(&org.dir()));
    let revoked = names.filter(|name| {
        let holder = known.and_then(|known| known.holders.get(*name));
        let mut recorded = holder.into_iter().flat_map(|holder| &holder.certificates);
        !found.revoked.of_holder(name).is_empty()
            || recorded.any(|old| revocations.has_serial(&old.serial))
    });
    let public = OrgCerts {
        revoked_nodes: revoked.cloned().collect(),
        revocations,
        msp: found.msp,
        ca,
        tlsca,
        nodes,
        users,
        authorities,
        retired_cas: found.retired_cas,
        fabric_ca,
        chaincodes,
    };
    let fabric_ca = tls.map(|tls| FabricCaKeys {
        ca: ca_key,
        tlsca: tlsca_key,
        tls,
    });
    let keys = OrgKeys {
        nodes: node_keys,
        users: user_keys,
        fabric_ca,
        chaincodes: chaincode_keys,
    };
    Ok((public, keys))
}

/// The material of a user; `None` without a signing certificate.
fn user(found: StoredMember) -> Option<(UserCerts, UserKeys)> {
    let (certificate, identity) = certificate_and_key(found.identity, "identity key").ok()?;
    let (tls, tls_key) = certificate_and_key(found.tls, "tls key").ok().unzip();
    let public = UserCerts {
        msp: found.msp,
        certificate,
        tls,
        tls_ca: found.tls_ca.unwrap_or_default(),
    };
    let tls = tls_key;
    Some((public, UserKeys { identity, tls }))
}

fn node(found: StoredMember) -> Result<(MemberCerts, MemberKeys), Stop> {
    let (certificate, identity) = certificate_and_key(found.identity, "identity key")?;
    let (tls_certificate, tls) = certificate_and_key(found.tls, "tls key")?;
    let public = MemberCerts {
        msp: found.msp,
        certificate,
        tls: tls_certs(tls_certificate, found.tls_ca),
    };
    let identity = Some(identity);
    Ok((public, MemberKeys { identity, tls }))
}

/// The TLS pair of a Fabric CA or a chaincode server.
fn server(found: StoredMember) -> Result<(TlsCerts, Secret), Stop> {
    let (certificate, key) = certificate_and_key(found.tls, "tls key")?;
    Ok((tls_certs(certificate, found.tls_ca), key))
}

fn tls_certs(certificate: Certificate, ca: Option<Vec<u8>>) -> TlsCerts {
    TlsCerts {
        certificate,
        chain: String::new(),
        ca: ca.unwrap_or_default(),
    }
}

/// The certificate and the secret of a pair.
fn certificate_and_key(found: StoredPair, purpose: &str) -> Result<(Certificate, Secret), Stop> {
    let (certificate, key) = match found.pair {
        Pair::WithKey(certificate, key) => (certificate, Some(key)),
        Pair::Certificate(certificate) => (certificate, None),
        Pair::Missing | Pair::Broken => {
            return Err(Stop::Internal(format!(
                "`{}` is missing although it was checked",
                found.path.display()
            )));
        }
    };
    let value = key.map(PrivateKey::into_pem);
    let secret = Secret::new(&certificate.key_fingerprint, purpose, value);
    Ok((certificate, secret))
}
