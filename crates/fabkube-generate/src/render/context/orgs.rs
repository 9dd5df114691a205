//! The variables of an org's Fabric CA, CLI pod and chaincodes, and of a namespace.

use super::View;
use crate::chaincode::PackageIds;
use crate::channel::Artifacts;
use crate::crypto::{self, Usage};
use crate::render::scope::{Variable, variable};
use fabkube_model::network::{ChaincodeServer, Cli, FabricCa, Namespace, Org, OrgRoot};
use serde_json::{Value, json};
use std::collections::BTreeMap;

impl View<'_> {
    /// Includes the genesis block if its orderers start with one.
    pub(super) fn namespace(
        &self,
        namespace: &Namespace,
        artifacts: &Artifacts,
    ) -> Vec<(&'static str, Variable)> {
        let mut variables = vec![("namespace", variable(namespace))];
        if namespace.hosts.is_some() {
            let hosts = self.network.hosts_to_resolve().into_iter();
            // The dot at the end prevents DNS from searching other domains.
            let lines =
                hosts.map(|(host, node)| format!("{host} {}.\n", self.network.service_fqdn(node)));
            variables.push(("hosts", variable(lines.collect::<String>())));
        }
        if let Some(genesis) = &namespace.genesis {
            let block = artifacts
                .blocks
                .iter()
                .find(|block| block.channel == genesis.channel);
            let data: BTreeMap<&str, String> = block
                .map(|block| ("genesis.block", self.public(&block.bytes)))
                .into_iter()
                .collect();
            variables.push(("genesis", variable(json!({ "data": data }))));
        }
        variables
    }

    /// The administrator's files, and the root certificates of all nodes that the pod connects to.
    pub(super) fn cli(&self, org: &Org, cli: &Cli) -> Vec<(&'static str, Variable)> {
        vec![
            ("org", self.summary(org)),
            ("cli", variable(cli)),
            ("admin", variable(self.administrator(org))),
            ("roots", self.roots(&cli.roots)),
        ]
    }

    /// How a pod mounts the MSP of an org's administrator.
    pub(super) fn administrator(&self, org: &Org) -> Value {
        let admin = org.users.iter().position(|user| user.admin);
        let admin = admin.map(|admin| {
            self.msp(
                &self.material.public().org(org.id).users[admin].msp,
                Some(self.material.user_keys(org.id, admin)),
            )
        });
        json!({ "msp": { "items": admin.unwrap_or_default().items } })
    }

    /// The TLS root certificates of orgs, as `data` of a Secret.
    pub(super) fn roots(&self, roots: &[OrgRoot]) -> Variable {
        let root = |of: &OrgRoot| self.public(&self.material.public().org(of.org).tls_roots());
        let data: BTreeMap<&str, String> = roots
            .iter()
            .map(|of| (of.file.as_str(), root(of)))
            .collect();
        variable(json!({ "data": data }))
    }

    /// The certificates and settings of a Fabric CA. Its first user has the same password for both
    /// CAs.
    pub(super) fn ca(&self, org: &Org, ca: &FabricCa) -> Option<Vec<(&'static str, Variable)>> {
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
            data.insert(format!("{name}-cert.pem"), self.public(own.as_bytes()));
            data.insert(format!("{name}-chain.pem"), self.public(chain.as_bytes()));
            data.insert(format!("{name}-key.pem"), self.secret(key));
            parts.extend([chain.into_bytes(), key.digest().as_bytes().to_vec()]);
        }
        parts.extend([
            tls.certificate.pem.clone(),
            tls.ca.clone(),
            keys.tls.digest().as_bytes().to_vec(),
        ]);
        let bootstrap = [
            ("username", self.public(ca.user.as_bytes())),
            ("password", self.secret(&password)),
        ];
        // A new CA starts with empty databases. Whoever has the old key can derive the registrar's
        // old password, and may have registered users.
        let mut former = public.former.iter();
        let database = match former.any(|former| former.usage == Usage::Identity) {
            true => format!("fabric-ca-server-{:.8}.db", keys.ca.digest()),
            false => "fabric-ca-server.db".to_owned(),
        };
        Some(vec![
            ("org", self.summary(org)),
            ("ca", variable(ca)),
            ("database", variable(database)),
            ("keys", variable(json!({ "data": data }))),
            ("tls", variable(self.tls(tls, &keys.tls))),
            (
                "bootstrap",
                variable(
                    json!({ "data": BTreeMap::from(bootstrap), "password": self.secret_text(&password) }),
                ),
            ),
            ("checksum", variable(self.checksum(parts))),
        ])
    }

    /// The chaincode servers of an org, each with its package ID and its TLS files.
    pub(super) fn chaincodes<'o>(
        &self,
        org: &'o Org,
        ids: &PackageIds,
    ) -> Vec<(&'o ChaincodeServer, Vec<(&'static str, Variable)>)> {
        let mut pairs = self
            .material
            .public()
            .org(org.id)
            .chaincodes
            .iter()
            .zip(self.material.chaincode_keys(org.id));
        let of_server = |server: &'o ChaincodeServer| {
            let mut own = vec![
                ("org", self.summary(org)),
                ("chaincode", variable(server)),
                ("package_id", variable(ids.of(server).unwrap_or_default())),
            ];
            if let Some((public, key)) = server.tls.as_ref().and_then(|_| pairs.next()) {
                let parts = [
                    public.certificate.pem.as_slice(),
                    public.ca.as_slice(),
                    key.digest().as_bytes(),
                ];
                own.push(("checksum", variable(self.checksum(parts))));
                own.push(("tls", variable(self.tls(public, key))));
            }
            (server, own)
        };
        org.chaincodes.iter().map(of_server).collect()
    }
}
