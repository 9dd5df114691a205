//! The variables of templates: the model, and keys and certificates. `fabkube show` prints the
//! same.

mod clients;
mod jobs;
mod orgs;
mod secrets;

pub use jobs::{BundleText, ConfigMapData, MAX_CONFIG_MAP_SIZE, Scripts, config_map_parts};

use crate::profile::{self, ConnectionProfile};
use crate::scope::{Variable, Variables, variable};
use crate::supplied::SuppliedValues;
use crate::{Scope, ScopeKind, Templates};
use fabkube_chaincode::PackageIds;
use fabkube_channel::Artifacts;
use fabkube_crypto::{Material, OrgCerts, PrometheusIdentity};
use fabkube_network::{
    CreatedBy, Kafka, Network, Node, Org, Role, StateDatabase, Workload, backup, names,
};
use rayon::prelude::*;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// What template variables contain in place of secret and long values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Masking {
    /// For rendering: keys and passwords are replaced by placeholders with digests of their public
    /// parts. Public values are real.
    ForRendering,
    /// For display: keys, certificates and checksums are replaced by names such as `<secret>` and
    /// `<base64>`.
    ForDisplay,
}

/// The ConfigMaps that describe channels and chaincodes.
#[derive(Debug, serde::Serialize)]
pub struct Descriptions {
    pub namespace: String,
    pub labels: fabkube_network::Labels,
    /// The files of each ConfigMap, by ConfigMap name. Each inner map has texts by file name.
    pub config_maps: BTreeMap<String, BTreeMap<String, String>>,
}

/// Builds a scope when it is needed.
type LazyScope<'a> = Box<dyn FnOnce(&ScopeBuilder<'_>) -> Scope + Send + 'a>;

fn already_built<'a>(scope: Scope) -> LazyScope<'a> {
    Box::new(|_| scope)
}

/// The variable `network`, which every scope has. Omits what other scopes contain.
fn network_variable(network: &Network) -> Variable {
    // Every field is listed, so that a new one needs a decision on whether templates see it.
    let Network {
        name,
        fabric_version,
        tls,
        has_mutual_tls: _,
        protects_volumes: _,
        namespaces_created_by_default: _,
        addressing,
        kube_context: _,
        inferred_version_reason: _,
        cluster_domain,
        common_labels,
        common_annotations,
        patches: _,
        custom: _,
        openshift,
        external_secrets: _,
        common_namespace: _,
        namespaces: _,
        orgs: _,
        channels,
        chaincodes: _,
        kafka: _,
        job_pods: _,
        agents: _,
        topic_replicas,
        monitoring: _,
        new_port_allocations: _,
        external_nodes: _,
        partner_namespaces: _,
    } = network;

    let has_system_channel = channels
        .iter()
        .any(|channel| channel.created_by == CreatedBy::SystemBlock);
    let channel_names: Vec<&str> = channels
        .iter()
        .map(|channel| channel.name.as_str())
        .collect();
    variable(json!({
        "name": name, "fabric_version": fabric_version, "features": fabric_version.features(),
        "tls": tls, "addressing": addressing, "cluster_domain": cluster_domain,
        "common_labels": common_labels, "common_annotations": common_annotations,
        "openshift": openshift, "channels": channel_names,
        "has_system_channel": has_system_channel, "topic_replicas": topic_replicas,
    }))
}

/// The variable `org`. Omits the nodes, which have their own scopes.
fn org_variable(org: &Org) -> Variable {
    let mut summary = json!(org);
    summary["chaincode_runtime"] = json!(org.chaincode_runtime());
    variable(summary)
}

/// Builds the scopes for which templates are rendered. It turns the model, keys and certificates
/// into their variables.
pub struct ScopeBuilder<'a> {
    pub(crate) network: &'a Network,
    material: &'a Material,
    masking: Masking,
    /// Whether the templates allow several peers to use one ConfigMap for their core.yaml.
    peers_share_config: bool,
    /// The public values and secret placeholders given to the scope that is being built.
    supplied_values: Mutex<SuppliedValues>,
    network_variable: Variable,
    custom_variable: Variable,
    /// The variable `org` of each org.
    org_variables: Arc<[Variable]>,
    /// The client of the operations ports for each org whose nodes have TLS there.
    prometheus_identities: Arc<[Option<PrometheusIdentity>]>,
}

impl<'a> ScopeBuilder<'a> {
    /// Creates the builder for a network. Its variables never contain a secret value.
    pub fn new(
        network: &'a Network,
        material: &'a Material,
        templates: &Templates,
        masking: Masking,
    ) -> Self {
        Self {
            network,
            material,
            masking,
            peers_share_config: templates.allows_shared_peer_config(),
            supplied_values: Mutex::default(),
            network_variable: network_variable(network),
            custom_variable: variable(&network.custom),
            org_variables: network.orgs.par_iter().map(org_variable).collect(),
            prometheus_identities: network
                .orgs
                .par_iter()
                .map(|org| clients::prometheus_identity(org, material))
                .collect(),
        }
    }

    /// A copy of this builder with an empty record of supplied values. A builder builds one scope
    /// at a time, so scopes that are built in parallel each need a copy.
    pub fn fork(&self) -> Self {
        Self {
            supplied_values: Mutex::default(),
            network_variable: self.network_variable.clone(),
            custom_variable: self.custom_variable.clone(),
            org_variables: self.org_variables.clone(),
            prometheus_identities: self.prometheus_identities.clone(),
            ..*self
        }
    }

    fn supplied_values(&self) -> MutexGuard<'_, SuppliedValues> {
        self.supplied_values
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Calls `map` for all scopes of the network in parallel, and returns the results in the order
    /// of the model. The scope of a node is built right before its call, because the variables
    /// of all nodes together need a lot of memory.
    pub fn par_map_scopes<T: Send>(
        &self,
        artifacts: &Artifacts,
        package_ids: &PackageIds,
        map: impl Fn(Scope) -> T + Sync,
    ) -> Vec<T> {
        let network = self.network;
        let mut lazy_scopes: Vec<LazyScope<'_>> = Vec::new();
        for namespace in &network.namespaces {
            lazy_scopes.push(Box::new(move |builder| {
                builder.namespace_scope(namespace, artifacts)
            }));
        }
        for org in &network.orgs {
            lazy_scopes.push(Box::new(move |builder| builder.org_scope(org, artifacts)));
        }

        // CA, chaincode and Docker scopes are built now, because that shows which of them exist.
        for scope in network.orgs.iter().filter_map(|org| self.ca_scope(org)) {
            lazy_scopes.push(already_built(scope));
        }
        for org in &network.orgs {
            if let Some(cli) = &org.cli {
                lazy_scopes.push(Box::new(move |builder| {
                    builder.cli_scope(org, cli, artifacts)
                }));
            }
        }
        for org in &network.orgs {
            for scope in self.chaincode_scopes(org, package_ids) {
                lazy_scopes.push(already_built(scope));
            }
        }
        for scope in network.orgs.iter().filter_map(|org| self.docker_scope(org)) {
            lazy_scopes.push(already_built(scope));
        }

        for node in network.nodes() {
            lazy_scopes.push(Box::new(move |builder| builder.node_scope(node, artifacts)));
        }
        if let Some(kafka) = &network.kafka {
            lazy_scopes.push(Box::new(move |builder| builder.zookeeper_scope(kafka)));
            lazy_scopes.push(Box::new(move |builder| builder.kafka_scope(kafka)));
        }
        #[expect(
            clippy::redundant_closure_for_method_calls,
            reason = "only a closure accepts a builder with any lifetime"
        )]
        lazy_scopes.push(Box::new(|builder| builder.network_scope()));

        lazy_scopes
            .into_par_iter()
            // Use small batches, or one thread can get a quarter of the scopes while others idle.
            .with_max_len(4)
            // A builder builds one scope at a time, so each parallel task needs its own.
            .map(|build_scope| map(build_scope(&self.fork())))
            .collect()
    }

    /// A scope with its own variables and `network`.
    fn finish_scope(
        &self,
        kind: ScopeKind,
        name: &str,
        namespace: &str,
        scope_variables: Variables,
    ) -> Scope {
        let mut variables = BTreeMap::from([
            ("network", self.network_variable.clone()),
            ("custom", self.custom_variable.clone()),
        ]);
        variables.extend(scope_variables);
        Scope {
            kind,
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            variables,
            // The values were collected for this scope, so the next one starts without them.
            supplied_values: std::mem::take(&mut self.supplied_values()),
        }
    }

    fn workload_scope(&self, kind: ScopeKind, workload: &Workload, variables: Variables) -> Scope {
        self.finish_scope(kind, &workload.name, &workload.namespace, variables)
    }

    /// The scope of the ConfigMaps that describe channels and chaincodes in words.
    pub fn descriptions_scope(&self, descriptions: &Descriptions) -> Scope {
        let variables = vec![("descriptions", variable(descriptions))];
        self.finish_scope(
            ScopeKind::Descriptions,
            &self.network.name,
            &descriptions.namespace,
            variables,
        )
    }

    fn network_scope(&self) -> Scope {
        let namespace = self
            .network
            .namespaces
            .first()
            .map_or("", |namespace| namespace.name.as_str());
        let variables = vec![
            ("monitoring", variable(&self.network.monitoring)),
            ("backup", variable(self.backup_secret())),
        ];
        self.finish_scope(ScopeKind::Network, &self.network.name, namespace, variables)
    }

    fn zookeeper_scope(&self, kafka: &Kafka) -> Scope {
        let variables = vec![("zookeeper", variable(&kafka.zookeeper))];
        self.workload_scope(ScopeKind::ZooKeeper, &kafka.zookeeper.pods, variables)
    }

    fn kafka_scope(&self, kafka: &Kafka) -> Scope {
        let mut brokers = json!(kafka);
        if let Some(fields) = brokers.as_object_mut() {
            fields.remove("zookeeper");
        }
        let variables = vec![("kafka", variable(brokers))];
        self.workload_scope(ScopeKind::Kafka, &kafka.pods, variables)
    }

    fn org_variable(&self, org: &Org) -> Variable {
        self.org_variables[org.id.index()].clone()
    }

    fn org_scope(&self, org: &Org, artifacts: &Artifacts) -> Scope {
        let org_certs = self.material.public().org(org.id);
        let nodes: Vec<Value> = org
            .all_nodes()
            .iter()
            .map(|node| json!({ "name": node.name, "role": node.role }))
            .collect();
        let application_secrets: Vec<Value> = (0..org.users.len())
            .filter_map(|user_index| self.application_secret(org, user_index))
            .collect();

        let mut variables = vec![
            ("org", self.org_variable(org)),
            (
                "msp",
                variable(self.msp_volume(&org_certs.msp, secrets::MspOwner::Org)),
            ),
            ("nodes", variable(nodes)),
            (
                "certificates",
                variable(self.certificate_expiries(org, org_certs)),
            ),
            ("applications", variable(application_secrets)),
            ("prometheus", variable(self.prometheus_secret(org))),
        ];

        if let Some((admin, keys)) = self.material.admin(org) {
            variables.push(("admin", variable(self.user_identity(admin, keys))));
        }
        if org.connection_profile.is_some() {
            let (json, yaml) = match self.masking {
                Masking::ForDisplay => ("<json>".to_owned(), "<yaml>".to_owned()),
                Masking::ForRendering => {
                    let profile =
                        ConnectionProfile::in_cluster(self.network, org, self.material.public())
                            .with_imported_orderers(self.network, &artifacts.imported_orderers());
                    (profile.to_json(), profile.to_yaml())
                }
            };
            let data = json!({ "connection.json": json, "connection.yaml": yaml });
            variables.push(("connection_profile", variable(json!({ "data": data }))));
        }
        self.finish_scope(ScopeKind::Org, &org.name, &org.namespace, variables)
    }

    /// The variable `backup`: the Secret of scheduled backups, which has the name of their CronJob.
    /// `None` without scheduled backups or their keys.
    fn backup_secret(&self) -> Option<Value> {
        let job = &self.network.scheduled_backup_agent()?.workload;
        let keys = self.material.backup_secret()?;
        let data = json!({
            backup::RECIPIENT: self.encode_public_file(keys.recipient.as_bytes()),
            backup::HMAC_KEY: self.secret_placeholder(&keys.hmac_key),
        });
        Some(json!({
            "name": job.name, "namespace": job.namespace, "labels": job.labels, "data": data,
        }))
    }

    /// The Secret of the user with this index, if an application signs as that user.
    fn application_secret(&self, org: &Org, user_index: usize) -> Option<Value> {
        let public_material = self.material.public();
        let user = &org.users[user_index];
        let namespace = user.secret_namespace()?;
        let (user_certs, keys) = self.material.user(org.id, user_index)?;
        let gateway_org = profile::gateway_org(self.network, org);
        let address = profile::gateway_address(self.network, gateway_org, public_material)
            .unwrap_or_default();

        let mut data = json!({
            "address": self.encode_public_text("address", &address),
            "msp-id": self.encode_public_text("msp-id", &org.msp_id),
            "ca.crt": self.encode_public_file(&public_material.org(gateway_org.id).tls_roots()),
            "cert.pem": self.encode_public_file(&user_certs.signing_cert.pem),
            "key.pem": self.secret_placeholder(&keys.identity),
        });
        if self.network.has_mutual_tls {
            data["tls.crt"] = self
                .encode_public_file(&user_certs.tls_cert.as_ref()?.pem)
                .into();
            data["tls.key"] = self.secret_placeholder(keys.tls.as_ref()?).into();
        }
        let name = names::user_secret(&org.name, user.short_name());
        Some(json!({ "name": name, "namespace": namespace, "data": data }))
    }

    /// The variable `certificates`: the holder, usage and expiry of each certificate of an org.
    /// Expiry is in seconds since 1970, and its alert begins `warning_seconds` earlier.
    fn certificate_expiries(&self, org: &Org, org_certs: &OrgCerts) -> Vec<Value> {
        let mut entries = Vec::new();
        for org_certificate in org_certs.certificates(org) {
            let lifetime = org_certificate.certificate.lifetime();
            let warning = lifetime.warning_period(self.network.monitoring.expiry_warning_period);
            let seconds = |value: i64| match self.masking {
                Masking::ForDisplay => json!("<seconds>"),
                Masking::ForRendering => json!(value),
            };
            entries.push(json!({
                "holder": org_certificate.holder,
                "usage": org_certificate.usage.as_str(),
                "not_after": seconds(lifetime.not_after.unix_timestamp()),
                "warning_seconds": seconds(warning.whole_seconds()),
            }));
        }
        entries
    }

    fn node_scope(&self, node: &Node, artifacts: &Artifacts) -> Scope {
        let kind = match node.role {
            Role::Orderer => ScopeKind::Orderer,
            Role::Peer => ScopeKind::Peer,
        };
        let org = self.network.org(node.id.org());
        let node_certs = self.material.public().node(node.id);
        let keys = self.material.node_keys(node.id);
        let mut identity = self.node_identity(node_certs, keys);
        let node_variable_name = kind.folder();
        let mut variables = vec![
            ("org", self.org_variable(org)),
            (node_variable_name, variable(node)),
        ];

        if let Some(StateDatabase::CouchDb(couchdb)) = &node.state_database {
            let secret = self.couchdb_secret(node, &couchdb.user, &mut identity);
            variables.push(("couchdb", variable(secret)));
        }

        self.add_trusted_clients(node, &mut identity);

        if node.role == Role::Peer {
            let overrides = self.add_address_overrides(node, artifacts, &mut identity);
            variables.push(("address_overrides", variable(overrides)));
            variables.push(("config_map", variable(self.peer_config_map(node, org))));
        }

        variables.push(("identity", variable(identity)));
        self.workload_scope(kind, node, variables)
    }

    /// The Secret with the login of a peer's CouchDB. Adds the login to the checksum of `identity`.
    fn couchdb_secret(&self, peer: &Node, user: &str, identity: &mut secrets::Identity) -> Value {
        let peer_certs = self.material.public().node(peer.id);
        let keys = self.material.node_keys(peer.id);
        // A peer whose identity key is not stored uses its TLS key to derive the password.
        let (certificate, key) = match &keys.identity {
            Some(key) => (&peer_certs.signing_cert, key),
            None => (&peer_certs.tls.certificate, &keys.tls),
        };
        let password =
            fabkube_crypto::derive_password(certificate, key, &format!("couchdb {}", peer.name));

        // The peer must restart when its login changes.
        identity.checksum = self.checksum([
            identity.checksum.as_bytes(),
            user.as_bytes(),
            password.digest().as_bytes(),
        ]);
        let data = BTreeMap::from([
            ("username", self.encode_public_text("username", user)),
            ("password", self.secret_placeholder(&password)),
        ]);
        json!({ "data": data })
    }

    /// The variable `config_map`, which names the ConfigMap with a peer's core.yaml. The first peer
    /// that uses a ConfigMap renders it.
    fn peer_config_map(&self, peer: &Node, org: &Org) -> Value {
        if peer.has_own_config || !self.peers_share_config {
            return json!({"name": peer.name, "labels": peer.labels, "is_first_use": true});
        }
        let first_peer = org.peers().find(|node| !node.has_own_config);
        json!({
            "name": names::peer_config(&org.name),
            "labels": names::node_labels(&self.network.name, Role::Peer, Some(&org.name)),
            "is_first_use": first_peer.is_some_and(|first_peer| first_peer.id == peer.id),
        })
    }

    fn is_own_address(&self, address: &str) -> bool {
        self.network
            .channels
            .iter()
            .flat_map(|channel| channel.config.addresses())
            .any(|channel_address| {
                channel_address.node.is_some()
                    && channel_address.deployed_host_port().to_string() == address
            })
    }

    /// The `addressOverrides` of a peer. Adds their CAs to its TLS Secret, which is mounted as a
    /// whole, so that a new file does not change the pod.
    fn add_address_overrides(
        &self,
        peer: &Node,
        artifacts: &Artifacts,
        identity: &mut secrets::Identity,
    ) -> Vec<Value> {
        let mut entries = Vec::new();
        for redirect in artifacts.orderer_history.overrides() {
            let is_current_address = redirect.from == redirect.to;
            // An override of a partner's current address would pin its TLS CA, but peers must be
            // able to learn a new one from the channel.
            if is_current_address && !self.is_own_address(redirect.to) {
                continue;
            }

            let tls_roots = &*redirect.roots.pem;
            let mut entry = json!({ "from": redirect.from, "to": redirect.to });
            if !tls_roots.is_empty() {
                let file_name = format!("orderer-{}.crt", redirect.roots.id);
                entry["caCertsFile"] = format!("{}/{file_name}", peer.paths.tls).into();
                identity
                    .tls
                    .data
                    .insert(file_name, self.encode_public_file(tls_roots));
            }

            // Peers read overrides only at startup, so restart them when the override of a current
            // address changes. Former addresses need no restart: a running peer does not dial them.
            if is_current_address {
                identity.checksum = self.checksum([
                    identity.checksum.as_bytes(),
                    redirect.to.as_bytes(),
                    tls_roots,
                ]);
            }
            entries.push(entry);
        }
        entries
    }
}
