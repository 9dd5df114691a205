//! The scopes of an org's Fabric CA, CLI pod, Docker and chaincodes, and of a namespace.

use super::ScopeBuilder;
use super::secrets::MspOwner;
use crate::scope::{Scope, ScopeKind, Variable, variable};
use fabkube_chaincode::PackageIds;
use fabkube_channel::Artifacts;
use fabkube_crypto::Usage;
use fabkube_network::{CliPod, EnvVar, Namespace, Org};
use serde_json::{Value, json};
use std::collections::BTreeMap;

impl ScopeBuilder<'_> {
    /// The scope of a namespace. It includes the genesis block if the namespace's orderers start
    /// with one.
    pub(super) fn namespace_scope(&self, namespace: &Namespace, artifacts: &Artifacts) -> Scope {
        let mut variables = vec![("namespace", variable(namespace))];
        if namespace.hosts_config_map_labels.is_some() {
            let mut host_lines = String::new();
            for line in self.network.host_lines() {
                host_lines.push_str(&format!("{line}\n"));
            }
            variables.push(("hosts", variable(host_lines)));
        }

        if let Some(genesis) = &namespace.genesis {
            let block = artifacts
                .blocks
                .iter()
                .find(|block| block.channel == genesis.channel);
            let mut data = BTreeMap::new();
            if let Some(block) = block {
                data.insert("genesis.block", self.encode_public_file(&block.bytes));
            }
            variables.push(("genesis", variable(json!({ "data": data }))));
        }

        let name = &namespace.name;
        self.finish_scope(ScopeKind::Namespace, name, name, variables)
    }

    /// The scope of an org's CLI pod, with the administrator's files and the TLS root certificates
    /// of all nodes that the pod connects to.
    pub(super) fn cli_scope(&self, org: &Org, cli: &CliPod, artifacts: &Artifacts) -> Scope {
        let mut cli = cli.clone();
        let mut tls_roots = BTreeMap::new();
        for root in &cli.roots {
            let pem = self.material.public().org(root.org).tls_roots();
            tls_roots.insert(root.file.clone(), pem);
        }

        // A project without orderers uses an orderer of the first imported channel.
        let has_orderer = cli
            .env
            .iter()
            .any(|env_var| env_var.name == "ORDERER_ADDRESS");
        if !has_orderer && let Some(orderer) = artifacts.imported_orderers().into_iter().next() {
            let file = "imported_orderer.pem";
            cli.env.extend([
                EnvVar::plain("ORDERER_ADDRESS", orderer.address),
                EnvVar::plain("ORDERER_CA", format!("{}/{file}", cli.paths.roots)),
            ]);
            tls_roots.insert(file.to_owned(), orderer.roots.pem.to_vec());
        }

        // Fabric's `peer` fails if its settings name a missing TLS client certificate.
        let admin = self.material.public().org(org.id).admin(org);
        if admin.is_some_and(|admin| admin.tls_cert.is_none()) {
            cli.env
                .retain(|env_var| !env_var.name.starts_with("CORE_PEER_TLS_CLIENT"));
        }

        let variables = vec![
            ("org", self.org_variable(org)),
            ("cli", variable(&cli)),
            ("admin", variable(self.admin_mount(org))),
            ("roots", self.cli_roots_variable(&cli, &tls_roots)),
        ];
        self.workload_scope(ScopeKind::Cli, &cli, variables)
    }

    /// The volume items with which a pod mounts the MSP of an org's administrator, as
    /// `{msp: {items}}`. The list is empty if the org has no administrator.
    pub(super) fn admin_mount(&self, org: &Org) -> Value {
        let Some((admin, keys)) = self.material.admin(org) else {
            return json!({ "msp": { "items": [] } });
        };
        // Only the paths are used, so the key is not supplied to this scope.
        let owner = MspOwner::Holder {
            signing_key: Some(&keys.identity),
        };
        let items = self.fork().msp_volume(&admin.msp, owner).items;
        json!({ "msp": { "items": items } })
    }

    /// The TLS root certificates of orgs and the addresses of nodes, as `data` of a Secret.
    fn cli_roots_variable(&self, cli: &CliPod, files: &BTreeMap<String, Vec<u8>>) -> Variable {
        let mut data = json!({});
        for (file, pem) in files {
            data[file] = self.encode_public_file(pem).into();
        }
        data["endpoints.sh"] = self.encode_public_file(cli.endpoints.as_bytes()).into();
        variable(json!({ "data": data }))
    }

    /// The scope of an org's Fabric CA, with its keys, certificates and settings; `None` if the org
    /// has none. The bootstrap user has the same password for the identity CA and the TLS CA.
    pub(super) fn ca_scope(&self, org: &Org) -> Option<Scope> {
        let fabric_ca = org.fabric_ca.as_ref()?;
        let org_certs = self.material.public().org(org.id);
        let keys = self.material.fabric_ca_keys(org.id)?;
        let server_tls = org_certs.fabric_ca.as_ref()?;
        let password = match &fabric_ca.password {
            Some(text) => fabkube_crypto::Secret::from_user_value(text, &fabric_ca.name),
            None => fabkube_crypto::derive_password(
                &org_certs.ca,
                &keys.ca,
                &format!("fabric-ca {}", fabric_ca.name),
            ),
        };

        let authorities = [
            ("ca", org_certs.ca_chain(), &keys.ca),
            ("tlsca", org_certs.tlsca_chain(), &keys.tlsca),
        ];
        let mut ca_files = BTreeMap::new();
        let mut restart_checksum_inputs = vec![
            fabric_ca.user.clone().into_bytes(),
            password.digest().as_bytes().to_vec(),
        ];
        for (name, chain, key) in authorities {
            let ca_certificate = chain.first().map(String::as_str).unwrap_or_default();
            let chain_pem = chain.concat();
            ca_files.insert(
                format!("{name}-cert.pem"),
                self.encode_public_file(ca_certificate.as_bytes()),
            );
            ca_files.insert(
                format!("{name}-chain.pem"),
                self.encode_public_file(chain_pem.as_bytes()),
            );
            ca_files.insert(format!("{name}-key.pem"), self.secret_placeholder(key));
            restart_checksum_inputs
                .extend([chain_pem.into_bytes(), key.digest().as_bytes().to_vec()]);
        }
        restart_checksum_inputs.extend([
            server_tls.certificate.pem.clone(),
            server_tls.ca.clone(),
            keys.tls.digest().as_bytes().to_vec(),
        ]);

        let login = BTreeMap::from([
            (
                "username",
                self.encode_public_text("username", &fabric_ca.user),
            ),
            ("password", self.secret_placeholder(&password)),
        ]);
        let bootstrap = json!({ "data": login, "password": self.secret_placeholder(&password) });

        let variables = vec![
            ("org", self.org_variable(org)),
            ("ca", variable(fabric_ca)),
            ("database", variable(ca_database_file(org_certs, &keys.ca))),
            ("keys", variable(json!({ "data": ca_files }))),
            (
                "tls",
                variable(self.server_tls_volume(server_tls, &keys.tls)),
            ),
            ("bootstrap", variable(bootstrap)),
            ("checksum", variable(self.checksum(restart_checksum_inputs))),
        ];
        Some(self.workload_scope(ScopeKind::Ca, fabric_ca, variables))
    }

    /// A scope for each chaincode server of an org, with the server's package ID and TLS files.
    pub(super) fn chaincode_scopes(&self, org: &Org, package_ids: &PackageIds) -> Vec<Scope> {
        // There is one certificate and key for each server with TLS, in the order of the servers.
        let mut tls_pairs = self
            .material
            .public()
            .org(org.id)
            .chaincodes
            .iter()
            .zip(self.material.chaincode_keys(org.id));

        let mut scopes = Vec::new();
        for server in &org.chaincode_servers {
            let mut variables = vec![
                ("org", self.org_variable(org)),
                ("chaincode", variable(server)),
                (
                    "package_id",
                    variable(package_ids.for_server(server).unwrap_or_default()),
                ),
            ];
            if server.tls.is_some()
                && let Some((tls_certs, key)) = tls_pairs.next()
            {
                let checksum_inputs = [
                    tls_certs.certificate.pem.as_slice(),
                    tls_certs.ca.as_slice(),
                    key.digest().as_bytes(),
                ];
                variables.push(("checksum", variable(self.checksum(checksum_inputs))));
                variables.push(("tls", variable(self.server_tls_volume(tls_certs, key))));
            }
            scopes.push(self.workload_scope(ScopeKind::Chaincode, server, variables));
        }
        scopes
    }

    /// The scope of the Docker daemon that an org's peers share; `None` if the org has none.
    pub(super) fn docker_scope(&self, org: &Org) -> Option<Scope> {
        let docker = org.docker.as_ref()?;
        let variables = vec![
            ("org", self.org_variable(org)),
            ("docker", variable(docker)),
        ];
        Some(self.workload_scope(ScopeKind::Docker, docker, variables))
    }
}

fn ca_database_file(
    org_certs: &fabkube_crypto::OrgCerts,
    ca_key: &fabkube_crypto::Secret,
) -> String {
    // A new CA starts with empty databases. Whoever has the old key can derive the registrar's
    // old password, and may have registered users.
    let has_replaced_ca = org_certs
        .retired_cas
        .iter()
        .any(|retired_ca| retired_ca.usage == Usage::Identity);
    if has_replaced_ca {
        format!("fabric-ca-server-{:.8}.db", ca_key.digest())
    } else {
        "fabric-ca-server.db".to_owned()
    }
}
