//! The keys and certificates of a network. Private keys are separate from the public material,
//! which is all that blocks need.

pub(crate) mod assemble;
pub(crate) mod tls_chains;

use super::layout;
use super::reader::retired::RetiredCa;
use super::sealed::backup_key::BackupSecret;
use crate::crypto::msp::chains::upwards;
use crate::crypto::msp::folder::MspFolder;
use crate::crypto::msp::revocations::Revocations;
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::profile::{Member, Usage};
use crate::crypto::x509::reissue::with_name_of_issuer;
use crate::crypto::x509::secret::Secret;
use fabkube_model::lock::{self, Lock};
use fabkube_model::network::{Network, NodeId, Org, OrgId};
use fabric_proto::pem;
use std::collections::BTreeMap;

/// The keys and certificates of a network, in the order of its orgs, nodes and users.
#[derive(Debug)]
pub struct Material {
    pub(crate) public: PublicMaterial,
    pub(crate) keys: Vec<OrgKeys>,
    pub(crate) backup: Option<BackupSecret>,
    pub(crate) made: Vec<String>,
}

/// The public material. It contains no private key.
#[derive(Debug)]
pub struct PublicMaterial {
    /// In the order of [`Network::orgs`].
    pub orgs: Vec<OrgCerts>,
}

/// The public material of an org.
#[derive(Debug)]
pub struct OrgCerts {
    /// Its verifying MSP.
    pub msp: MspFolder,
    /// Those in its MSP.
    pub revocations: Revocations,
    /// The common names of the nodes that have a revoked certificate in its folder.
    pub revoked_nodes: Vec<String>,
    pub ca: Certificate,
    pub tlsca: Certificate,
    /// In the order of `Org::nodes`.
    pub nodes: Vec<MemberCerts>,
    /// In the order of `Org::users`.
    pub users: Vec<MemberCerts>,
    /// In the order of [`Usage::BOTH`]: all certificates that count as the org's CA.
    pub authorities: [Vec<Certificate>; 2],
    /// The CAs that were replaced, the newest first.
    pub former: Vec<RetiredCa>,
    /// The TLS certificate of the org's Fabric CA, if it has one.
    pub fabric_ca: Option<TlsCerts>,
    /// Those of `Org::chaincodes` with TLS, in the same order.
    pub chaincodes: Vec<TlsCerts>,
}

/// The public material of a node or a user.
#[derive(Debug)]
pub struct MemberCerts {
    pub msp: MspFolder,
    /// Its signing certificate.
    pub certificate: Certificate,
    pub tls: TlsCerts,
}

/// A TLS pair without its key.
#[derive(Debug)]
pub struct TlsCerts {
    pub certificate: Certificate,
    /// For a node or a Fabric CA: each [`RetiredCa::successor`] of TLS, as PEM.
    pub chain: String,
    /// The file `tls/ca.crt`.
    pub ca: Vec<u8>,
}

impl TlsCerts {
    /// The certificates that it sends to the other side, as PEM.
    pub fn served_chain(&self) -> Vec<u8> {
        pem::join([self.certificate.pem.as_slice(), self.chain.as_bytes()])
    }
}

/// The private keys of a node or a user, as PEM.
#[derive(Debug)]
pub struct MemberKeys {
    /// `None` if it is in an HSM.
    pub identity: Option<Secret>,
    pub tls: Secret,
}

/// The private keys of a Fabric CA, as PEM: those of the org's CAs, and its own.
#[derive(Debug)]
pub struct FabricCaKeys {
    pub ca: Secret,
    pub tlsca: Secret,
    pub tls: Secret,
}

#[derive(Debug)]
pub(crate) struct OrgKeys {
    pub nodes: Vec<MemberKeys>,
    pub users: Vec<MemberKeys>,
    /// Only a Fabric CA gets the keys of the org's CAs.
    pub fabric_ca: Option<FabricCaKeys>,
    /// In the order of [`OrgCerts::chaincodes`].
    pub chaincodes: Vec<Secret>,
}

impl PublicMaterial {
    pub fn org(&self, id: OrgId) -> &OrgCerts {
        &self.orgs[id.index()]
    }

    pub fn node(&self, id: NodeId) -> &MemberCerts {
        &self.org(id.org()).nodes[id.index()]
    }

    /// Bytes that each clone of the project has, and that redacted manifests do not show: the
    /// public key of its first CA.
    pub fn salt(&self) -> &[u8] {
        self.orgs.first().map_or(&[], |org| &org.ca.public_key)
    }
}

/// The certificates of a network's nodes and users, by their PEM. Unlike a copy in a channel's
/// configuration, they know who has signed them, or will.
#[derive(Default)]
pub struct OwnCertificates<'a>(BTreeMap<&'a [u8], &'a Certificate>);

impl<'a> OwnCertificates<'a> {
    pub fn new(public: &'a PublicMaterial) -> Self {
        let holders = public
            .orgs
            .iter()
            .flat_map(|org| org.nodes.iter().chain(&org.users));
        let all = holders.flat_map(|holder| [&holder.certificate, &holder.tls.certificate]);
        Self(
            all.map(|certificate| (&*certificate.pem, certificate))
                .collect(),
        )
    }

    /// The certificate in a PEM file; `None` if it cannot be read.
    pub fn get_or_parse(&self, pem: &[u8]) -> Option<Certificate> {
        let own = self.0.get(pem).copied().cloned();
        own.or_else(|| Certificate::parse(pem).ok())
    }
}

/// A certificate and its holder.
pub struct HeldCertificate<'a> {
    /// The common name of a CA, a node or a user.
    pub holder: String,
    pub usage: Usage,
    pub certificate: &'a Certificate,
}

impl OrgCerts {
    /// The certificates that the org cannot run without: those of its CAs, its nodes, its
    /// administrators and its Fabric CA.
    pub fn certificates(&self, org: &Org) -> Vec<HeldCertificate<'_>> {
        let mut all = Vec::new();
        let mut add = |holder: &str, usage, certificate| {
            all.push(HeldCertificate {
                holder: holder.to_owned(),
                usage,
                certificate,
            });
        };
        add(&Usage::Identity.ca_name(org), Usage::Identity, &self.ca);
        add(&Usage::Tls.ca_name(org), Usage::Tls, &self.tlsca);
        for (member, public) in Member::all(org).zip(self.nodes.iter().chain(&self.users)) {
            if member.is_essential() {
                add(member.common_name(), Usage::Identity, &public.certificate);
                add(member.common_name(), Usage::Tls, &public.tls.certificate);
            }
        }
        if let (Some(ca), Some(tls)) = (&org.fabric_ca, &self.fabric_ca) {
            add(&ca.common_name, Usage::Tls, &tls.certificate);
        }
        all
    }

    /// What the admin port of its orderers trusts, as PEM: the TLS certificates of its
    /// administrators. TLS ignores revocations, so with the org's TLS CA, any leaked key could
    /// remove channels.
    pub fn administrators_for_tls(&self, org: &Org) -> Vec<u8> {
        let users = org.users.iter().zip(&self.users);
        let admins = users.filter(|(user, identity)| {
            user.admin || user.administers() && !self.revocations.has(&identity.certificate)
        });
        let blocks = admins.flat_map(|(_, identity)| {
            // Servers announce the names of what they trust, and clients in Go present a
            // certificate only if its issuer is among them.
            let hint = with_name_of_issuer(&identity.tls.certificate).map(|hint| hint.block());
            [identity.tls.certificate.block()].into_iter().chain(hint)
        });
        blocks.collect::<String>().into_bytes()
    }

    /// The fingerprints of the CAs that it has replaced.
    pub fn former_keys(&self) -> Vec<String> {
        self.former.iter().map(RetiredCa::key).cloned().collect()
    }

    /// The public material of its `Admin`.
    pub fn admin(&self, org: &Org) -> Option<&MemberCerts> {
        self.users
            .get(org.users.iter().position(|user| user.admin)?)
    }

    /// The org's CA and the CAs above it.
    pub fn ca_chain(&self) -> Vec<String> {
        chain(&self.ca, &self.authorities[0])
    }

    /// The root and intermediate CAs that verify its TLS certificates, as PEM.
    pub fn tls_roots(&self) -> Vec<u8> {
        let files = self
            .msp
            .tlscacerts
            .iter()
            .chain(&self.msp.tlsintermediatecerts);
        pem::join(files.map(|file| file.bytes.as_slice()))
    }

    /// Like [`Self::ca_chain`], for its TLS CA.
    pub fn tlsca_chain(&self) -> Vec<String> {
        chain(&self.tlsca, &self.authorities[1])
    }

    /// The CA key to record in the lock file: the recorded one as long as it belongs to one of the
    /// org's CAs, otherwise that of a CA that issued to members, because an MSP may contain
    /// unused CAs.
    fn ca_fingerprint(&self, authority: Usage, pinned: &str) -> String {
        let (own, all) = match authority {
            Usage::Identity => (&self.ca, &self.authorities[0]),
            Usage::Tls => (&self.tlsca, &self.authorities[1]),
        };
        if all.iter().any(|ca| ca.key_fingerprint == pinned) {
            return pinned.to_owned();
        }
        let issuer = all.iter().find(|issuer| {
            let mut members = self.nodes.iter().chain(&self.users);
            members.any(|member| match authority {
                Usage::Identity => member.certificate.is_issued_by(issuer),
                Usage::Tls => member.tls.certificate.is_issued_by(issuer),
            })
        });
        issuer.unwrap_or(own).key_fingerprint.clone()
    }
}

impl Material {
    pub fn public(&self) -> &PublicMaterial {
        &self.public
    }

    pub fn node_keys(&self, id: NodeId) -> &MemberKeys {
        &self.keys[id.org().index()].nodes[id.index()]
    }

    /// `user` is an index in `Org::users`.
    pub fn user_keys(&self, org: OrgId, user: usize) -> &MemberKeys {
        &self.keys[org.index()].users[user]
    }

    /// The keys of an org's chaincode servers, in the order of [`OrgCerts::chaincodes`].
    pub fn chaincode_keys(&self, org: OrgId) -> &[Secret] {
        &self.keys[org.index()].chaincodes
    }

    /// The keys of an org's Fabric CA, if it has one.
    pub fn fabric_ca_keys(&self, org: OrgId) -> Option<&FabricCaKeys> {
        self.keys[org.index()].fabric_ca.as_ref()
    }

    /// The keys for scheduled backups, if there are any.
    pub fn backup_secret(&self) -> Option<&BackupSecret> {
        self.backup.as_ref()
    }

    /// The folders in which this run generated something:
    /// `peerOrganizations/org1.example.com/peers/peer0.org1.example.com`.
    pub fn made(&self) -> &[String] {
        &self.made
    }

    /// Whether this run has generated a CA for one of the network's orgs.
    pub fn has_new_ca(&self, network: &Network) -> bool {
        network.orgs.iter().any(|org| {
            let dirs = Usage::BOTH.map(|usage| lock::key(&layout::authority_dir(org, usage)));
            dirs.iter().any(|dir| self.made.contains(dir))
        })
    }

    /// Records fingerprints of CAs, administrators and consenters in the lock file. An orderer that
    /// is no longer a consenter stays there as long as it is a node of the network, because
    /// blocks may still name it.
    pub fn remember(&self, network: &Network, lock: &mut Lock) {
        for (org, public) in network.orgs.iter().zip(&self.public.orgs) {
            // The lock file already has the new keys.
            if public.former.iter().any(|former| former.is_in_use) {
                continue;
            }
            let known = lock.orgs.entry(lock::key(&org.dir())).or_default();
            if network.has_member(&org.msp_id) {
                known.msp_id.clone_from(&org.msp_id);
            }
            known.ca = public.ca_fingerprint(Usage::Identity, &known.ca);
            known.tlsca = public.ca_fingerprint(Usage::Tls, &known.tlsca);
            if let Some(admin) = public.admin(org) {
                known.admin.clone_from(&admin.certificate.key_fingerprint);
            }
            for keys in [&mut known.consenters, &mut known.signers] {
                keys.retain(|name, _| org.nodes.iter().any(|node| &node.common_name == name));
            }
            for (node, public) in org.nodes.iter().zip(&public.nodes) {
                let name = &node.common_name;
                if network.is_consenter(node.id) || known.consenters.contains_key(name) {
                    let key = public.tls.certificate.key_fingerprint.clone();
                    known.consenters.insert(name.clone(), key);
                }
                if network.is_signing_consenter(node.id) || known.signers.contains_key(name) {
                    let key = public.certificate.key_fingerprint.clone();
                    known.signers.insert(name.clone(), key);
                }
            }
        }
    }
}

/// A CA and those of the CAs above it that are here, one PEM block each.
pub(crate) fn chain(own: &Certificate, authorities: &[Certificate]) -> Vec<String> {
    let chain = upwards(Some(own), authorities.iter().collect(), |ca| ca);
    chain.into_iter().map(Certificate::block).collect()
}
