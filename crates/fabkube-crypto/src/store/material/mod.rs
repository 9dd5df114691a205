//! The keys and certificates of a network. Private keys are separate from the public material,
//! which is all that blocks need.

pub(crate) mod assemble;
pub(crate) mod tls_chains;

use super::layout;
use super::own_ca::{record_current_certificates, should_record_holders};
use super::reader::retired::RetiredCa;
use super::sealed::backup_key::BackupSecret;
use crate::msp::chains::chain_towards_root;
use crate::msp::folder::MspFolder;
use crate::msp::revocations::Revocations;
use crate::x509::certificate::Certificate;
use crate::x509::profile::{Member, Usage};
use crate::x509::reissue::with_issuer_as_subject;
use crate::x509::secret::Secret;
use fabkube_network::{Network, NodeId, Org, OrgId, User};
use fabkube_project::lock::{self, Lock, OrgLock};
use fabkube_project::memo::Memo;
use fabric_proto::pem;
use std::collections::{BTreeMap, BTreeSet};

/// The keys and certificates of a network, in the order of its orgs, nodes and users.
#[derive(Debug)]
pub struct Material {
    pub(crate) public: PublicMaterial,
    /// The private keys of each org, in the order of [`Network::orgs`].
    pub(crate) keys: Vec<OrgKeys>,
    /// The keys for scheduled backups; `None` without a schedule, or if the project has no key yet.
    pub(crate) backup: Option<BackupSecret>,
    /// The paths in the store at which this run has generated keys.
    pub(crate) generated_paths: Vec<String>,
}

/// The certificates and MSP folders of a network, without any private key.
#[derive(Debug)]
pub struct PublicMaterial {
    /// The certificates of each org, in the order of [`Network::orgs`].
    pub orgs: Vec<OrgCerts>,
}

/// The public material of an org.
#[derive(Debug)]
pub struct OrgCerts {
    /// The org's own MSP folder, which channels contain.
    pub msp: MspFolder,
    /// The certificates that the lists in the org's MSP revoke.
    pub revocations: Revocations,
    /// The common names of the nodes that have a revoked certificate, current or old, in the org's
    /// folder.
    pub revoked_nodes: Vec<String>,
    /// The revoked signing certificates in the org's folder.
    pub revoked_certs: Vec<Certificate>,
    pub ca: Certificate,
    pub tlsca: Certificate,
    /// The certificates of each node, in the order of `Org::nodes`.
    pub nodes: Vec<MemberCerts>,
    /// The certificates of each user, in the order of `Org::users`. `None` for a user whom the
    /// network does not need, and whom the company's own CA has not certified.
    pub users: Vec<Option<UserCerts>>,
    /// All signing CAs, and all TLS CAs: the one that issues, the others in its folder, and those
    /// in the org's MSP.
    pub authorities: [Vec<Certificate>; 2],
    /// The CAs that were replaced, the newest first.
    pub retired_cas: Vec<RetiredCa>,
    /// The TLS certificate of the org's Fabric CA, if it has one.
    pub fabric_ca: Option<TlsCerts>,
    /// The TLS certificates of the chaincode servers that use TLS, in the order of
    /// `Org::chaincode_servers`.
    pub chaincodes: Vec<TlsCerts>,
}

/// The public material of a node.
#[derive(Debug)]
pub struct MemberCerts {
    pub msp: MspFolder,
    /// The signing certificate of the node.
    pub signing_cert: Certificate,
    pub tls: TlsCerts,
}

/// The public material of a user.
#[derive(Debug)]
pub struct UserCerts {
    pub msp: MspFolder,
    /// The signing certificate of the user.
    pub signing_cert: Certificate,
    /// The TLS client certificate. It can be `None` only if no node asks the user for one.
    pub tls_cert: Option<Certificate>,
    /// The content of `tls/ca.crt`, the TLS CA's certificate; empty if the file is missing.
    pub tls_ca: Vec<u8>,
}

/// A TLS certificate with its chain and its CA, but without its private key.
#[derive(Debug)]
pub struct TlsCerts {
    pub certificate: Certificate,
    /// The certificates in which replaced TLS CAs certify their successors, as PEM. Empty if no TLS
    /// CA was replaced, and for chaincode servers.
    pub cross_certs_pem: String,
    /// The content of `tls/ca.crt`, the TLS CA's certificate; empty if the file is missing.
    pub ca: Vec<u8>,
}

impl TlsCerts {
    /// The certificates that the holder sends in a TLS handshake, as PEM: its own, then the
    /// cross-certificates.
    pub fn served_chain(&self) -> Vec<u8> {
        pem::join([
            self.certificate.pem.as_slice(),
            self.cross_certs_pem.as_bytes(),
        ])
    }
}

/// The private keys of a node, as PEM.
#[derive(Debug)]
pub struct MemberKeys {
    /// The signing key; `None` if it is in an HSM.
    pub identity: Option<Secret>,
    pub tls: Secret,
}

/// The private keys of a user, as PEM.
#[derive(Debug)]
pub struct UserKeys {
    pub identity: Secret,
    /// The key of [`UserCerts::tls_cert`].
    pub tls: Option<Secret>,
}

/// The private keys of a Fabric CA, as PEM: those of the org's CAs, and its own.
#[derive(Debug)]
pub struct FabricCaKeys {
    pub ca: Secret,
    pub tlsca: Secret,
    pub tls: Secret,
}

/// The private keys of an org. Nodes and users are in the order of `Org::nodes` and `Org::users`.
#[derive(Debug)]
pub(crate) struct OrgKeys {
    pub nodes: Vec<MemberKeys>,
    pub users: Vec<Option<UserKeys>>,
    /// The keys of the org's Fabric CA; `None` if it has none. Nothing else gets the keys of the
    /// CAs.
    pub fabric_ca: Option<FabricCaKeys>,
    /// The TLS keys of the chaincode servers, in the order of [`OrgCerts::chaincodes`].
    pub chaincodes: Vec<Secret>,
}

impl PublicMaterial {
    pub fn org(&self, id: OrgId) -> &OrgCerts {
        &self.orgs[id.index()]
    }

    pub fn node(&self, id: NodeId) -> &MemberCerts {
        &self.org(id.org()).nodes[id.index()]
    }

    /// A salt for digests: the public key of the first org's CA, or empty without orgs. Each clone
    /// of the project has it, and redacted manifests do not show it.
    pub fn salt(&self) -> &[u8] {
        self.orgs.first().map_or(&[], |org| &org.ca.public_key)
    }
}

/// The certificates of a network's nodes and users, by their PEM. Unlike a copy in a channel's
/// configuration, they know who has signed them, or will. Other certificates are parsed once.
#[derive(Default)]
pub struct OwnCertificates<'a> {
    by_pem: BTreeMap<&'a [u8], &'a Certificate>,
    /// The other certificates that were parsed so far, because most channels have the same CAs.
    others: Memo<Vec<u8>, Option<Certificate>>,
}

impl<'a> OwnCertificates<'a> {
    pub fn new(public: &'a PublicMaterial) -> Self {
        let by_pem = public
            .orgs
            .iter()
            .flat_map(|org| {
                Usage::BOTH
                    .into_iter()
                    .flat_map(|usage| org.member_certificates(usage))
            })
            .map(|certificate| (&*certificate.pem, certificate))
            .collect();
        Self {
            by_pem,
            others: Memo::new(),
        }
    }

    /// The network's own certificate with this PEM, or else the result of parsing it; `None` if it
    /// cannot be read.
    pub fn get_or_parse(&self, pem: &[u8]) -> Option<Certificate> {
        match self.by_pem.get(pem) {
            Some(&certificate) => Some(certificate.clone()),
            None => self
                .others
                .get_or_compute(pem, || Certificate::parse(pem).ok()),
        }
    }
}

/// A certificate and its holder.
pub struct HeldCertificate<'a> {
    /// The common name of a CA, a node, a user or a server.
    pub holder: String,
    pub usage: Usage,
    pub certificate: &'a Certificate,
}

impl OrgCerts {
    /// The org's certificates that the manifests or the channels contain, except revoked ones:
    /// those of its CAs, nodes, administrators, applications, Fabric CA and chaincode servers.
    pub fn certificates<'a>(&'a self, org: &'a Org) -> Vec<HeldCertificate<'a>> {
        let mut certificates = self.ca_certificates(org);
        let mut add_certificate = |holder: &str, usage, certificate| {
            certificates.push(HeldCertificate {
                holder: holder.to_owned(),
                usage,
                certificate,
            });
        };

        for (node, certs) in org.all_nodes().iter().zip(&self.nodes) {
            add_certificate(&node.common_name, Usage::Identity, &certs.signing_cert);
            add_certificate(&node.common_name, Usage::Tls, &certs.tls.certificate);
        }
        for (user, certs) in self.users_with_certificates(org) {
            let needs_certificate = Member::User(user).needs_certificate(Usage::Identity);
            if needs_certificate && !self.revocations.is_revoked(&certs.signing_cert) {
                add_certificate(&user.common_name, Usage::Identity, &certs.signing_cert);
                if let Some(tls) = &certs.tls_cert {
                    add_certificate(&user.common_name, Usage::Tls, tls);
                }
            }
        }

        let servers = Member::all(org)
            .filter(|member| matches!(member, Member::FabricCa(_) | Member::Chaincode(_)));
        let server_certs = self.fabric_ca.iter().chain(&self.chaincodes);
        // Both iterators yield the Fabric CA first, and then the chaincode servers.
        for (member, tls) in servers.zip(server_certs) {
            add_certificate(member.common_name(), Usage::Tls, &tls.certificate);
        }
        certificates
    }

    /// The certificates of the org's issuing CAs, and of its other CAs, such as the root above an
    /// intermediate one. Those may share a name, so their holder includes a part of their key.
    fn ca_certificates(&self, org: &Org) -> Vec<HeldCertificate<'_>> {
        const SHORT_FINGERPRINT_LEN: usize = 16;

        let mut certificates = Vec::new();
        for (usage, issuing_ca) in [(Usage::Identity, &self.ca), (Usage::Tls, &self.tlsca)] {
            let mut seen_keys = BTreeSet::new();
            for certificate in std::iter::once(issuing_ca).chain(self.cas_for(usage)) {
                let fingerprint = &certificate.key_fingerprint;
                let is_new_key = seen_keys.insert(fingerprint);
                if !is_new_key {
                    continue;
                }
                let holder = if *fingerprint == issuing_ca.key_fingerprint {
                    usage.ca_name(org)
                } else {
                    let short_fingerprint: String =
                        fingerprint.chars().take(SHORT_FINGERPRINT_LEN).collect();
                    format!("{} ({short_fingerprint})", certificate.common_name)
                };
                certificates.push(HeldCertificate {
                    holder,
                    usage,
                    certificate,
                });
            }
        }
        certificates
    }

    /// All signing CAs, or all TLS CAs.
    fn cas_for(&self, usage: Usage) -> &[Certificate] {
        let [signing_cas, tls_cas] = &self.authorities;
        match usage {
            Usage::Identity => signing_cas,
            Usage::Tls => tls_cas,
        }
    }

    /// The users of the org who have a certificate, with their public material.
    pub fn users_with_certificates<'a>(
        &'a self,
        org: &'a Org,
    ) -> impl Iterator<Item = (&'a User, &'a UserCerts)> {
        org.users
            .iter()
            .zip(&self.users)
            .filter_map(|(user, certs)| Some((user, certs.as_ref()?)))
    }

    /// The signing certificates or the TLS certificates of all nodes and users.
    fn member_certificates(&self, usage: Usage) -> impl Iterator<Item = &Certificate> {
        let node_certs = self.nodes.iter().map(move |node| match usage {
            Usage::Identity => &node.signing_cert,
            Usage::Tls => &node.tls.certificate,
        });
        let user_certs = self
            .users
            .iter()
            .filter_map(Option::as_ref)
            .filter_map(move |user| match usage {
                Usage::Identity => Some(&user.signing_cert),
                Usage::Tls => user.tls_cert.as_ref(),
            });
        node_certs.chain(user_certs)
    }

    /// The certificates that the admin port of the org's orderers trusts, as PEM: the TLS
    /// certificates of its administrators. TLS ignores revocations, so if the port trusted the
    /// org's TLS CA, any leaked key could remove channels.
    pub fn admin_tls_pem_bundle(&self, org: &Org) -> Vec<u8> {
        let admin_tls_certs = self
            .users_with_certificates(org)
            .filter(|(user, certs)| {
                let is_revoked = || self.revocations.is_revoked(&certs.signing_cert);
                // The default administrator is trusted even if revoked, because fabkube acts as it.
                user.is_default_admin || (user.has_admin_rights() && !is_revoked())
            })
            .filter_map(|(_, certs)| certs.tls_cert.as_ref());

        let mut pem = String::new();
        for certificate in admin_tls_certs {
            pem.push_str(&certificate.pem_block());
            // A Go client sends its certificate only if the server lists the issuer among its
            // trusted subjects, so add a stand-in certificate with the issuer's name.
            if let Some(issuer_stand_in) = with_issuer_as_subject(certificate) {
                pem.push_str(&issuer_stand_in.pem_block());
            }
        }
        pem.into_bytes()
    }

    /// The key fingerprints of the CAs that the org has replaced, the newest first.
    pub fn retired_ca_fingerprints(&self) -> Vec<String> {
        self.retired_cas
            .iter()
            .map(RetiredCa::key_fingerprint)
            .cloned()
            .collect()
    }

    /// The certificates of the org's `Admin`; `None` if it has no such user.
    pub fn admin(&self, org: &Org) -> Option<&UserCerts> {
        let index = org.users.iter().position(|user| user.is_default_admin)?;
        self.users.get(index)?.as_ref()
    }

    /// The org's signing CA and the CAs above it, one PEM block each.
    pub fn ca_chain(&self) -> Vec<String> {
        pem_chain(&self.ca, self.cas_for(Usage::Identity))
    }

    /// The root and intermediate TLS CAs in the org's MSP, as PEM.
    pub fn tls_roots(&self) -> Vec<u8> {
        let files = self
            .msp
            .tlscacerts
            .iter()
            .chain(&self.msp.tlsintermediatecerts);
        pem::join(files.map(|file| file.bytes.as_slice()))
    }

    /// The org's TLS CA and the CAs above it, one PEM block each.
    pub fn tlsca_chain(&self) -> Vec<String> {
        pem_chain(&self.tlsca, self.cas_for(Usage::Tls))
    }

    /// The CA key to record in the lock file: the recorded one as long as it belongs to one of the
    /// org's CAs, otherwise that of a CA that issued to members, because an MSP may contain
    /// unused CAs.
    fn ca_key_to_pin(&self, usage: Usage, pinned_key: &str) -> String {
        let default_ca = match usage {
            Usage::Identity => &self.ca,
            Usage::Tls => &self.tlsca,
        };
        let cas = self.cas_for(usage);
        if cas.iter().any(|ca| ca.key_fingerprint == pinned_key) {
            return pinned_key.to_owned();
        }

        let ca_in_use = cas.iter().find(|ca| {
            self.member_certificates(usage)
                .any(|certificate| certificate.is_issued_by(ca))
        });
        ca_in_use.unwrap_or(default_ca).key_fingerprint.clone()
    }

    /// Records the present certificates of all nodes and users. Anybody can have put them there, so
    /// an earlier key counts as replaced only when its certificate is revoked.
    fn record_holders(&self, org: &Org, org_lock: &mut OrgLock) {
        let nodes = org
            .all_nodes()
            .iter()
            .zip(&self.nodes)
            .map(|(node, certs)| {
                let tls_cert = Some(&certs.tls.certificate);
                (&node.common_name, &certs.signing_cert, tls_cert)
            });
        let users = self.users_with_certificates(org).map(|(user, certs)| {
            (
                &user.common_name,
                &certs.signing_cert,
                certs.tls_cert.as_ref(),
            )
        });

        for (name, signing_cert, tls_cert) in nodes.chain(users) {
            // A user can go back to a replaced key with only a warning, but the lock file must
            // keep the newer key.
            if org_lock
                .replaced_keys
                .contains(&signing_cert.key_fingerprint)
            {
                continue;
            }
            let holder_lock = org_lock.holders.entry(name.clone()).or_default();
            record_current_certificates(holder_lock, signing_cert, tls_cert);
            let revoked_keys: Vec<_> = holder_lock
                .old_certificates()
                .filter(|old_cert| self.revocations.is_serial_revoked(&old_cert.serial))
                .map(|old_cert| old_cert.key.clone())
                .collect();
            for key in revoked_keys {
                org_lock.retire_key(&key);
            }
        }
    }

    /// Pins the keys of the org's consenters. A former consenter stays pinned while it is a node.
    fn record_consenter_keys(&self, network: &Network, org: &Org, org_lock: &mut OrgLock) {
        let tls_keys = &mut org_lock.consenter_tls_keys;
        let signing_keys = &mut org_lock.consenter_signing_keys;
        let is_node = |name: &str| org.all_nodes().iter().any(|node| node.common_name == name);
        tls_keys.retain(|name, _| is_node(name));
        signing_keys.retain(|name, _| is_node(name));

        for (node, certs) in org.all_nodes().iter().zip(&self.nodes) {
            let name = &node.common_name;
            // A former consenter stays pinned for as long as it is a node.
            if network.is_consenter(node.id) || tls_keys.contains_key(name) {
                tls_keys.insert(name.clone(), certs.tls.certificate.key_fingerprint.clone());
            }
            if network.is_signing_consenter(node.id) || signing_keys.contains_key(name) {
                signing_keys.insert(name.clone(), certs.signing_cert.key_fingerprint.clone());
            }
        }
    }
}

impl Material {
    pub fn public(&self) -> &PublicMaterial {
        &self.public
    }

    pub fn node_keys(&self, id: NodeId) -> &MemberKeys {
        &self.keys[id.org().index()].nodes[id.index()]
    }

    /// The certificates and private keys of the user at this index in `Org::users`; `None` if the
    /// user has no certificate.
    pub fn user(&self, org: OrgId, index: usize) -> Option<(&UserCerts, &UserKeys)> {
        let certs = self.public.org(org).users[index].as_ref();
        certs.zip(self.keys[org.index()].users[index].as_ref())
    }

    /// The certificates and private keys of an org's `Admin`; `None` if it has no such user.
    pub fn admin(&self, org: &Org) -> Option<(&UserCerts, &UserKeys)> {
        self.user(
            org.id,
            org.users.iter().position(|user| user.is_default_admin)?,
        )
    }

    /// The keys of an org's chaincode servers, in the order of [`OrgCerts::chaincodes`].
    pub fn chaincode_keys(&self, org: OrgId) -> &[Secret] {
        &self.keys[org.index()].chaincodes
    }

    /// The keys of an org's Fabric CA, if it has one.
    pub fn fabric_ca_keys(&self, org: OrgId) -> Option<&FabricCaKeys> {
        self.keys[org.index()].fabric_ca.as_ref()
    }

    /// The keys for scheduled backups; `None` without a schedule, or if the project has no key yet.
    pub fn backup_secret(&self) -> Option<&BackupSecret> {
        self.backup.as_ref()
    }

    /// The paths in the store at which this run has generated keys: `backup.key`, or folders such
    /// as `peerOrganizations/org1.example.com/peers/peer0.org1.example.com`.
    pub fn generated_paths(&self) -> &[String] {
        &self.generated_paths
    }

    /// Whether this run has generated a CA for one of the network's orgs.
    pub fn has_new_ca(&self, network: &Network) -> bool {
        network.orgs.iter().any(|org| {
            let dirs = Usage::BOTH.map(|usage| lock::folder_key(&layout::ca_dir(org, usage)));
            dirs.iter().any(|dir| self.generated_paths.contains(dir))
        })
    }

    /// Records fingerprints of CAs, administrators and consenters in the lock file. An orderer that
    /// is no longer a consenter stays there as long as it is a node of the network, because
    /// blocks may still name it.
    pub fn record_in_lock(&self, network: &Network, lock: &mut Lock) {
        for (org, org_certs) in network.orgs.iter().zip(&self.public.orgs) {
            // Recording the keys from a retired CA would overwrite the new ones in the lock file.
            if org_certs.retired_cas.iter().any(|ca| ca.is_in_use) {
                continue;
            }

            let org_lock = lock.orgs.entry(lock::folder_key(&org.dir())).or_default();
            let is_channel_member = network.has_channel_member(&org.msp_id);
            // Only a render records another ID, because it has to report that change.
            if is_channel_member && org_lock.msp_id.is_empty() {
                org_lock.msp_id.clone_from(&org.msp_id);
            }
            org_lock.ca_key = org_certs.ca_key_to_pin(Usage::Identity, &org_lock.ca_key);
            org_lock.tlsca_key = org_certs.ca_key_to_pin(Usage::Tls, &org_lock.tlsca_key);
            if let Some(admin) = org_certs.admin(org) {
                org_lock
                    .admin_key
                    .clone_from(&admin.signing_cert.key_fingerprint);
            }
            if should_record_holders(org, [&org_certs.ca, &org_certs.tlsca], org_lock) {
                org_certs.record_holders(org, org_lock);
            }
            org_certs.record_consenter_keys(network, org, org_lock);
        }
    }
}

/// `first_ca`, followed by the CAs above it among `authorities`, one PEM block each.
pub(crate) fn pem_chain(first_ca: &Certificate, authorities: &[Certificate]) -> Vec<String> {
    chain_towards_root(Some(first_ca), authorities.iter().collect(), |ca| ca)
        .into_iter()
        .map(Certificate::pem_block)
        .collect()
}
