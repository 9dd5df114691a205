//! The scopes of an org's Fabric CA, CLI pod, Docker and chaincodes, and of a namespace.

use super::ScopeBuilder;
use super::secrets::MspOwner;
use crate::chaincode::PackageIds;
use crate::channel::Artifacts;
use crate::crypto::{self, Usage};
use crate::render::scope::{Scope, ScopeKind, Variable, variable};
use fabkube_model::network::{CliPod, EnvVar, Namespace, Org};
use serde_json::{Value, json};
use std::collections::BTreeMap;

impl ScopeBuilder<'_> {
    /// The scope of a namespace. It includes the genesis block if the namespace's orderers start
    /// with one.
    pub(super) fn namespace(&self, namespace: &Namespace, artifacts: &Artifacts) -> Scope {
        let mut variables = vec![("namespace", variable(namespace))];
        if namespace.hosts.is_some() {
            let mut lines = String::new();
            for (host, node) in self.network.hosts_to_resolve() {
                // The dot at the end prevents DNS from searching other domains.
                lines.push_str(&format!("{host} {}.\n", self.network.service_fqdn(node)));
            }
            variables.push(("hosts", variable(lines)));
        }
        if let Some(genesis) = &namespace.genesis {
            let block = artifacts
                .blocks
                .iter()
                .find(|block| block.channel == genesis.channel);
            let data: BTreeMap<&str, String> = block
                .map(|block| ("genesis.block", self.public_file(&block.bytes)))
                .into_iter()
                .collect();
            variables.push(("genesis", variable(json!({ "data": data }))));
        }
        let name = &namespace.name;
        self.scope(ScopeKind::Namespace, name, name, variables)
    }

    /// The scope of an org's CLI pod, with the administrator's files and the TLS root certificates
    /// of all nodes that the pod connects to.
    pub(super) fn cli(&self, org: &Org, cli: &CliPod, artifacts: &Artifacts) -> Scope {
        let mut cli = cli.clone();
        let mut roots = BTreeMap::new();
        for root in &cli.roots {
            let pem = self.material.public().org(root.org).tls_roots();
            roots.insert(root.file.clone(), pem);
        }
        // A project without orderers uses one of the first channel that it follows.
        let has_orderer = cli.env.iter().any(|known| known.name == "ORDERER_ADDRESS");
        if !has_orderer && let Some(orderer) = artifacts.imported_orderers().into_iter().next() {
            let file = "imported_orderer.pem";
            cli.env.extend([
                EnvVar::plain("ORDERER_ADDRESS", orderer.address),
                EnvVar::plain("ORDERER_CA", format!("{}/{file}", cli.paths.roots)),
            ]);
            roots.insert(file.to_owned(), orderer.roots.pem.to_vec());
        }
        // Fabric's `peer` fails if its settings name a missing TLS client certificate.
        let admin = self.material.public().org(org.id).admin(org);
        if admin.is_some_and(|admin| admin.tls.is_none()) {
            cli.env
                .retain(|variable| !variable.name.starts_with("CORE_PEER_TLS_CLIENT"));
        }

        let own = vec![
            ("org", self.org_variable(org)),
            ("cli", variable(&cli)),
            ("admin", variable(self.administrator(org))),
            ("roots", self.roots(&cli, &roots)),
        ];
        self.workload_scope(ScopeKind::Cli, &cli, own)
    }

    /// The volume items with which a pod mounts the MSP of an org's administrator, as
    /// `{msp: {items}}`. The list is empty if the org has no administrator.
    pub(super) fn administrator(&self, org: &Org) -> Value {
        let Some((admin, keys)) = self.material.admin(org) else {
            return json!({ "msp": { "items": [] } });
        };
        // Only the paths are used, so the key is not supplied to this scope.
        let owner = MspOwner::Holder(Some(&keys.identity));
        let items = self.detached().msp(&admin.msp, owner).items;
        json!({ "msp": { "items": items } })
    }

    /// The TLS root certificates of orgs and the addresses of nodes, as `data` of a Secret.
    fn roots(&self, cli: &CliPod, files: &BTreeMap<String, Vec<u8>>) -> Variable {
        let mut data = json!({});
        for (file, pem) in files {
            data[file] = self.public_file(pem).into();
        }
        data["endpoints.sh"] = self.public_file(cli.endpoints.as_bytes()).into();
        variable(json!({ "data": data }))
    }

    /// The scope of an org's Fabric CA, with its keys, certificates and settings; `None` if the org
    /// has none. The bootstrap user has the same password for the identity CA and the TLS CA.
    pub(super) fn ca(&self, org: &Org) -> Option<Scope> {
        let ca = org.fabric_ca.as_ref()?;
        let public = self.material.public().org(org.id);
        let keys = self.material.fabric_ca_keys(org.id)?;
        let tls = public.fabric_ca.as_ref()?;
        let password = match &ca.password {
            Some(text) => crypto::Secret::given(text, &ca.name),
            None => crypto::password(&public.ca, &keys.ca, &format!("fabric-ca {}", ca.name)),
        };

        let authorities = [
            ("ca", public.ca_chain(), &keys.ca),
            ("tlsca", public.tlsca_chain(), &keys.tlsca),
        ];
        let mut data = BTreeMap::new();
        let mut parts = vec![
            ca.user.clone().into_bytes(),
            password.digest().as_bytes().to_vec(),
        ];
        for (name, chain, key) in authorities {
            let own = chain.first().map(String::as_str).unwrap_or_default();
            let chain = chain.concat();
            data.insert(format!("{name}-cert.pem"), self.public_file(own.as_bytes()));
            data.insert(
                format!("{name}-chain.pem"),
                self.public_file(chain.as_bytes()),
            );
            data.insert(format!("{name}-key.pem"), self.placeholder(key));
            parts.extend([chain.into_bytes(), key.digest().as_bytes().to_vec()]);
        }
        parts.extend([
            tls.certificate.pem.clone(),
            tls.ca.clone(),
            keys.tls.digest().as_bytes().to_vec(),
        ]);

        let login = BTreeMap::from([
            ("username", self.public_text("username", &ca.user)),
            ("password", self.placeholder(&password)),
        ]);
        let bootstrap = json!({ "data": login, "password": self.placeholder(&password) });

        // A new CA starts with empty databases. Whoever has the old key can derive the registrar's
        // old password, and may have registered users.
        let mut former = public.retired_cas.iter();
        let database = if former.any(|former| former.usage == Usage::Identity) {
            format!("fabric-ca-server-{:.8}.db", keys.ca.digest())
        } else {
            "fabric-ca-server.db".to_owned()
        };
        let own = vec![
            ("org", self.org_variable(org)),
            ("ca", variable(ca)),
            ("database", variable(database)),
            ("keys", variable(json!({ "data": data }))),
            ("tls", variable(self.tls(tls, &keys.tls))),
            ("bootstrap", variable(bootstrap)),
            ("checksum", variable(self.checksum(parts))),
        ];
        Some(self.workload_scope(ScopeKind::Ca, ca, own))
    }

    /// A scope for each chaincode server of an org, with the server's package ID and TLS files.
    pub(super) fn chaincodes(&self, org: &Org, ids: &PackageIds) -> Vec<Scope> {
        // Only servers with TLS have a certificate and a key.
        let certificates = self.material.public().org(org.id).chaincodes.iter();
        let mut pairs = certificates.zip(self.material.chaincode_keys(org.id));
        let mut scopes = Vec::new();
        for server in &org.chaincodes {
            let mut own = vec![
                ("org", self.org_variable(org)),
                ("chaincode", variable(server)),
                ("package_id", variable(ids.of(server).unwrap_or_default())),
            ];
            if server.tls.is_some()
                && let Some((public, key)) = pairs.next()
            {
                let parts = [
                    public.certificate.pem.as_slice(),
                    public.ca.as_slice(),
                    key.digest().as_bytes(),
                ];
                own.push(("checksum", variable(self.checksum(parts))));
                own.push(("tls", variable(self.tls(public, key))));
            }
            scopes.push(self.workload_scope(ScopeKind::Chaincode, server, own));
        }
        scopes
    }

    /// The scope of the Docker daemon that an org's peers share; `None` if the org has none.
    pub(super) fn docker(&self, org: &Org) -> Option<Scope> {
        let docker = org.docker.as_ref()?;
        let own = vec![
            ("org", self.org_variable(org)),
            ("docker", variable(docker)),
        ];
        Some(self.workload_scope(ScopeKind::Docker, docker, own))
    }
}
