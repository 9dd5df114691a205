//! The variables of templates: the model, and keys and certificates. `fabkube show` prints the
//! same.

mod jobs;
mod orgs;
mod secrets;

use super::scope::{Variable, variable};
use super::{Scope, ScopeKind, Secrets};
use crate::chaincode::PackageIds;
use crate::channel::Artifacts;
use crate::crypto::{self, HeldCertificate, Material, OrgPublic};
use crate::profile::{self, Profile};
use fabkube_model::network::{
    Beginning, Kafka, Network, Node, Org, Role, StateDatabase, User, Workload, backup, names,
};
use rayon::prelude::*;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// How secret and long values are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// Unchanged.
    Values,
    /// Secret values are replaced by digests of their public parts.
    Digests,
    /// Every value of a Secret is replaced by its type.
    Placeholders,
}

impl From<Secrets> for Shown {
    fn from(secrets: Secrets) -> Self {
        match secrets {
            Secrets::Include | Secrets::Only => Shown::Values,
            Secrets::Omit | Secrets::Redact | Secrets::External => Shown::Digests,
        }
    }
}

impl View<'_> {
    /// Calls `each` for all scopes of the network in parallel, and returns the results in the order
    /// of the model. The scope of a node is built right before its call, because the variables
    /// of all nodes together need a lot of memory.
    pub fn map_scopes<T: Send>(
        &self,
        artifacts: &Artifacts,
        package_ids: &PackageIds,
        each: impl Fn(Scope) -> T + Sync,
    ) -> Vec<T> {
        let shared = shared(self.network);
        let builders = self.scope_builders(artifacts, package_ids, &shared);
        builders
            .into_par_iter()
            // By default, one thread can end up with a quarter of the scopes while the others wait.
            .with_max_len(4)
            .map(|build| each(build()))
            .collect()
    }

    fn scope_builders<'s>(
        &'s self,
        artifacts: &'s Artifacts,
        package_ids: &PackageIds,
        shared: &'s Variable,
    ) -> Vec<Box<dyn FnOnce() -> Scope + Send + 's>> {
        let network = self.network;
        let scope =
            |kind, name: &str, namespace: &str, own| scope(kind, name, namespace, own, shared);
        let of_pod = move |kind, pod: &Workload, own| scope(kind, &pod.name, &pod.namespace, own);
        let mut all: Vec<Box<dyn FnOnce() -> Scope + Send>> = Vec::new();
        for namespace in &network.namespaces {
            all.push(Box::new(move || {
                let own = self.namespace(namespace, artifacts);
                scope(ScopeKind::Namespace, &namespace.name, &namespace.name, own)
            }));
        }
        for org in &network.orgs {
            all.push(Box::new(move || {
                scope(ScopeKind::Org, &org.name, &org.namespace, self.org(org))
            }));
        }
        for org in &network.orgs {
            let Some(ca) = &org.fabric_ca else { continue };
            let Some(own) = self.ca(org, ca) else {
                continue;
            };
            all.push(Box::new(move || of_pod(ScopeKind::Ca, ca, own)));
        }
        for org in &network.orgs {
            let Some(cli) = &org.cli else { continue };
            all.push(Box::new(move || {
                of_pod(ScopeKind::Cli, cli, self.cli(org, cli))
            }));
        }
        for org in &network.orgs {
            for (server, own) in self.chaincodes(org, package_ids) {
                all.push(Box::new(move || of_pod(ScopeKind::Chaincode, server, own)));
            }
        }
        for org in &network.orgs {
            let Some(docker) = &org.docker else { continue };
            let own = vec![("org", self.summary(org)), ("docker", variable(docker))];
            all.push(Box::new(move || of_pod(ScopeKind::Docker, docker, own)));
        }
        for node in network.nodes() {
            let kind = match node.role {
                Role::Orderer => ScopeKind::Orderer,
                Role::Peer => ScopeKind::Peer,
            };
            all.push(Box::new(move || of_pod(kind, node, self.node(kind, node))));
        }
        for scope in network
            .kafka
            .iter()
            .flat_map(|kafka| of_kafka(kafka, shared))
        {
            all.push(Box::new(|| scope));
        }
        all.push(Box::new(move || {
            let first = network.namespaces.first();
            let namespace = first.map_or("", |namespace| namespace.name.as_str());
            let own = vec![
                ("monitoring", variable(&network.monitoring)),
                ("backup", variable(self.backup_secret())),
            ];
            scope(ScopeKind::Network, &network.name, namespace, own)
        }));
        all
    }
}

/// The scopes of ZooKeeper and Kafka.
pub(super) fn of_kafka(kafka: &Kafka, shared: &Variable) -> [Scope; 2] {
    let (brokers, servers) = (&kafka.pods, &kafka.zookeeper.pods);
    let of_zookeeper = vec![("zookeeper", variable(&kafka.zookeeper))];
    let mut of_kafka = json!(kafka);
    if let Some(fields) = of_kafka.as_object_mut() {
        fields.remove("zookeeper");
    }
    [
        scope(
            ScopeKind::ZooKeeper,
            &servers.name,
            &servers.namespace,
            of_zookeeper,
            shared,
        ),
        scope(
            ScopeKind::Kafka,
            &brokers.name,
            &brokers.namespace,
            vec![("kafka", variable(of_kafka))],
            shared,
        ),
    ]
}

/// A scope with its own variables and the common ones.
fn scope(
    kind: ScopeKind,
    name: &str,
    namespace: &str,
    own: Vec<(&'static str, Variable)>,
    shared: &Variable,
) -> Scope {
    let variables = [("network", shared.clone())]
        .into_iter()
        .chain(own)
        .collect();
    Scope {
        kind,
        name: name.to_owned(),
        namespace: namespace.to_owned(),
        variables,
    }
}

/// The variable `network`, which every scope has. Omits what other scopes contain.
pub(super) fn shared(network: &Network) -> Variable {
    let Network {
        name,
        fabric_version,
        tls,
        has_mutual_tls: _,
        addressing,
        kube_context: _,
        cluster_domain,
        openshift,
        external_secrets: _,
        common_namespace: _,
        namespaces: _,
        orgs: _,
        channels,
        chaincodes: _,
        kafka: _,
        flow: _,
        agents: _,
        topic_replicas,
        monitoring: _,
        allotted_ports: _,
        external_nodes: _,
        partner_namespaces: _,
    } = network;
    let has_system_channel = channels
        .iter()
        .any(|channel| channel.begins_with == Beginning::SystemBlock);
    let channels: Vec<&str> = channels
        .iter()
        .map(|channel| channel.name.as_str())
        .collect();
    variable(json!({
        "name": name, "fabric_version": fabric_version, "features": fabric_version.features(), "tls": tls,
        "addressing": addressing, "cluster_domain": cluster_domain, "openshift": openshift, "channels": channels,
        "has_system_channel": has_system_channel, "topic_replicas": topic_replicas,
    }))
}

/// Turns the model, keys and certificates into variables.
pub struct View<'a> {
    network: &'a Network,
    material: &'a Material,
    shown: Shown,
    /// The variable `org` of each org.
    orgs: Vec<Variable>,
}

impl<'a> View<'a> {
    /// `shown` decides whether variables contain secrets.
    pub fn new(network: &'a Network, material: &'a Material, shown: Shown) -> Self {
        // Without nodes, which have their own scopes.
        let summary = |org: &Org| {
            let mut summary = json!(org);
            summary["chaincode_runtime"] = json!(org.chaincode_runtime());
            variable(summary)
        };
        Self {
            network,
            material,
            shown,
            orgs: network.orgs.par_iter().map(summary).collect(),
        }
    }

    fn summary(&self, org: &Org) -> Variable {
        self.orgs[org.id.index()].clone()
    }

    fn org(&self, org: &Org) -> Vec<(&'static str, Variable)> {
        let public = self.material.public().org(org.id);
        let nodes: Vec<Value> = org
            .nodes
            .iter()
            .map(|node| json!({ "name": node.name, "role": node.role }))
            .collect();
        let mut variables = vec![
            ("org", self.summary(org)),
            ("msp", variable(self.msp(&public.msp, None))),
            ("nodes", variable(nodes)),
            ("certificates", variable(self.certificates(org, public))),
            ("applications", variable(self.applications(org))),
        ];
        if let Some(admin) = org.users.iter().position(|user| user.admin) {
            let identity =
                self.identity(&public.users[admin], self.material.user_keys(org.id, admin));
            variables.push(("admin", variable(identity)));
        }
        if org.connection_profile.is_some() {
            let (json, yaml) = match self.shown {
                Shown::Placeholders => ("<json>".to_owned(), "<yaml>".to_owned()),
                Shown::Values | Shown::Digests => {
                    let profile = Profile::new(self.network, org, self.material.public());
                    (profile.json(), profile.yaml())
                }
            };
            variables.push((
                "connection_profile",
                variable(json!({ "data": { "connection.json": json, "connection.yaml": yaml } })),
            ));
        }
        variables
    }

    /// The Secret of scheduled backups, which has the name of their CronJob.
    fn backup_secret(&self) -> Option<Value> {
        let (job, keys) = (
            self.network.scheduled_backup()?,
            self.material.backup_secret()?,
        );
        let Workload {
            name, namespace, ..
        } = &job.workload;
        let data = json!({
            backup::RECIPIENT: self.public(keys.recipient.as_bytes()),
            backup::HMAC_KEY: self.secret(&keys.hmac_key),
        });
        let labels = &job.workload.labels;
        Some(json!({ "name": name, "namespace": namespace, "labels": labels, "data": data }))
    }

    /// The Secrets of the users that applications sign as.
    fn applications(&self, org: &Org) -> Vec<Value> {
        let public = self.material.public();
        let secret = |(index, user): (usize, &User)| {
            let namespace = user.secret_namespace()?;
            let own = &public.org(org.id).users[index];
            let keys = self.material.user_keys(org.id, index);
            let address = profile::gateway_address(self.network, org, public).unwrap_or_default();
            let mut data = json!({
                "address": self.public(address.as_bytes()),
                "msp-id": self.public(org.msp_id.as_bytes()),
                "ca.crt": self.public(&public.org(org.id).tls_roots()),
                "cert.pem": self.public(&own.certificate.pem),
                "key.pem": self.secret(keys.identity.as_ref()?),
            });
            if self.network.has_mutual_tls {
                data["tls.crt"] = self.public(&own.tls.certificate.pem).into();
                data["tls.key"] = self.secret(&keys.tls).into();
            }
            let name = names::user_secret(&org.name, user.short_name());
            Some(json!({ "name": name, "namespace": namespace, "data": data }))
        };
        org.users.iter().enumerate().filter_map(secret).collect()
    }

    /// When the certificates of an org expire, in seconds since 1970.
    fn certificates(&self, org: &Org, public: &OrgPublic) -> Vec<Value> {
        let entry = |held: HeldCertificate<'_>| {
            let end = match self.shown {
                Shown::Placeholders => json!("<seconds>"),
                Shown::Values | Shown::Digests => {
                    json!(held.certificate.not_after.unix_timestamp())
                }
            };
            json!({ "holder": held.holder, "usage": held.usage.as_str(), "not_after": end })
        };
        public.certificates(org).into_iter().map(entry).collect()
    }

    fn node(&self, kind: ScopeKind, node: &Node) -> Vec<(&'static str, Variable)> {
        let org = self.network.org(node.id.org());
        let public = self.material.public().node(node.id);
        let keys = self.material.node_keys(node.id);
        let mut identity = self.identity(public, keys);
        let mut variables = vec![("org", self.summary(org)), (kind.folder(), variable(node))];
        if let Some(StateDatabase::CouchDb(couchdb)) = &node.state_database {
            let (certificate, key) = match &keys.identity {
                Some(key) => (&public.certificate, key),
                None => (&public.tls.certificate, &keys.tls),
            };
            let password = crypto::password(certificate, key, &format!("couchdb {}", node.name));
            identity.checksum = self.checksum([
                identity.checksum.as_bytes(),
                couchdb.user.as_bytes(),
                password.digest().as_bytes(),
            ]);
            let data = BTreeMap::from([
                ("username", self.public(couchdb.user.as_bytes())),
                ("password", self.secret(&password)),
            ]);
            variables.push(("couchdb", variable(json!({ "data": data }))));
        }
        if node.role == Role::Orderer
            && self.network.fabric_version.features().channel_participation
        {
            let admins = self
                .material
                .public()
                .org(org.id)
                .administrators_for_tls(org);
            identity.checksum = self.checksum([identity.checksum.as_bytes(), &admins]);
            identity
                .tls
                .data
                .insert("admins.crt".to_owned(), self.public(&admins));
        }
        variables.push(("identity", variable(identity)));
        variables
    }
}
