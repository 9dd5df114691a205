//! One node with the settings of values.yaml: the names in its certificates, its environment, pod
//! and probes.

use super::build_images::chaincode_build_images;
use super::environment::{self, NodeInputs};
use super::{
    block_streams, counterparts, fabric_config, hsm, monitoring, operations, state_database,
    volumes,
};
use crate::chaincodes::runtime;
use crate::context::Context;
use crate::plan::NetworkLayout;
use crate::pod::{self, settings};
use crate::topology::drafts::{NodeDraft, OrgDraft};
use crate::topology::placement;
use fabkube_diagnostics::{Code, Place, ValuesFile, advice};
use fabkube_network::fabric::config_values::variable_problem;
use fabkube_network::{
    AffinityNamespaces, ChaincodeRuntime, EnvVar, Listener, Node, OperationsPort, Overrides, Paths,
    PodSecurity, Probe, Probes, Role, ServicePort, SharedService, StateDatabase, Storage, Workload,
    addresses, names,
};
use fabkube_project::choices::{DatabaseKind, JoinBy, Rollout};
use fabkube_project::values::NodeSettings;
use fabkube_project::values::is_default;
use fabkube_yaml::Value;
use std::collections::BTreeMap;

/// Builds the nodes of one org.
pub(super) struct NodeBuilder<'a> {
    pub cx: &'a Context<'a>,
    pub layout: &'a NetworkLayout<'a>,
    pub org: &'a OrgDraft,
    /// The org's Service for each role that its nodes have.
    pub shared_services: &'a [SharedService],
}

/// The fields of a [`Node`] that configure Fabric: fabkube's settings merged with the user's.
struct MergedSettings {
    env: Vec<EnvVar>,
    config: Value,
    overrides: Overrides,
    build_images: BTreeMap<&'static str, String>,
}

impl NodeBuilder<'_> {
    /// Builds a node from its draft and its settings in values.yaml, and reports invalid settings.
    /// Records a peer's external CouchDB in `used_couchdbs`.
    pub(super) fn build_node(
        &self,
        draft: &NodeDraft,
        used_couchdbs: &mut state_database::UsedCouchDbs,
    ) -> Node {
        let values = &self.cx.inputs.values;
        let mut node_settings =
            values.node_settings(draft.role.as_str(), &self.org.domain, &draft.hostname);
        self.cx.check_log_spec(&node_settings.log_spec);
        let hsm_env = hsm::env(self.cx, &node_settings.hsm, draft.role);
        let uses_hsm = !hsm_env.is_empty();
        if uses_hsm {
            node_settings.log_spec.value =
                hsm::log_spec_hiding_pin(&node_settings.log_spec, draft.role);
        }

        let secrets = names::node_secrets(&draft.name);
        let state_database =
            self.state_database(draft, &node_settings, &secrets.couchdb, used_couchdbs);
        let operations = operations::resolve(self.cx, &node_settings.metrics);
        monitoring::check_metrics_provider(
            self.cx,
            &node_settings.metrics.provider,
            &operations.metrics,
        );
        operations::check_log_format(self.cx, &node_settings.log_format);
        if let Some(database) = &state_database {
            operations::hide_password(self.cx, &mut node_settings.log_spec, database);
        }

        let mut env = self.managed_env(draft, &node_settings, &operations, state_database.as_ref());
        env.extend(hsm_env);
        let merged_settings = self.merge_configuration(draft.role, &node_settings, env);

        let endpoint = self.layout.endpoints.for_node(draft.id);
        let chaincode_runtime = self.chaincode_runtime(draft.role);
        let shared_service_hosts = self.shared_service_hosts(draft.role);
        Node {
            id: draft.id,
            role: draft.role,
            workload: self.build_workload(draft, &node_settings, &operations),
            hostname: draft.hostname.clone(),
            common_name: draft.common_name.clone(),
            parent_folder: draft.parent_folder,
            key_algorithm: draft.key_algorithm,
            msp_id: self.org.msp_id.clone(),
            secrets,
            uses_hsm,
            sans: self.sans(draft, &endpoint.dialled_hosts, &shared_service_hosts),
            // cryptogen puts the common name and the hostname first.
            configured_sans: draft.cryptogen_sans.iter().skip(2).cloned().collect(),
            host: endpoint.host.clone(),
            address: endpoint.address.clone(),
            discovery_address: endpoint.discovery_address.clone(),
            dialled_hosts: endpoint.dialled_hosts.clone(),
            ports: endpoint.ports.clone(),
            service_ports: endpoint.service_ports.clone(),
            shared_service_hosts,
            exposure: self.layout.exposures.node(draft.id).cloned(),
            env: merged_settings.env,
            config: merged_settings.config,
            has_own_config: values.has_node_specific_config(&self.org.domain, &draft.hostname),
            overrides: merged_settings.overrides,
            build_images: merged_settings.build_images,
            claims: volumes::claims(
                self.storage(draft, &node_settings),
                state_database.as_ref(),
                chaincode_runtime,
            ),
            probes: self.probes(draft.role, chaincode_runtime),
            awaited_folders: self.awaited_folders(draft.role),
            operations,
            state_database,
            state_database_place: (!is_default(&node_settings.state_database))
                .then(|| node_settings.state_database.place.clone()),
            couchdb_ini: self.couchdb_ini(draft),
            chaincode_runtime: chaincode_runtime.cloned(),
            genesis: self.genesis_secret(draft.role).cloned(),
            paths: Paths::STANDARD,
            rollout: settings::parse_choice(self.cx, &node_settings.rollout, "rollout")
                .unwrap_or(Rollout::Ordered),
            join_by: self.join_by(draft.role, &node_settings),
            termination_grace_period_seconds: self.grace_period(draft.role, &node_settings),
            place: draft.place.clone(),
        }
    }

    /// The claim of a node's ledgers. Notes if its class does not reach the claim of its CouchDB.
    fn storage(&self, draft: &NodeDraft, node_settings: &NodeSettings) -> Storage {
        let storage = settings::storage(self.cx, &node_settings.storage);
        let has_couchdb =
            draft.role == Role::Peer && node_settings.state_database.is(DatabaseKind::CouchDb);
        if has_couchdb && storage.class.is_some() {
            let couchdb = self
                .cx
                .inputs
                .values
                .couchdb_settings(&self.org.domain, &draft.hostname);
            let class_name = &couchdb.storage.class_name;
            if fabkube_project::values::is_default(class_name) {
                let message = "this storage class does not apply to the volumes of CouchDB";
                let help = advice!(
                    "before the first deployment, set `defaults.storage.className` in {}, which \
                     applies to all volumes; to keep the cluster's default, write `couchdb: \
                     {{storage: {{className: \"\"}}}}`",
                    ValuesFile
                );
                self.cx.report_at(
                    Code::CouchDbWithoutClass,
                    &node_settings.storage.class_name.place,
                    message,
                    help,
                );
            }
        }
        storage
    }

    fn join_by(&self, role: Role, node_settings: &NodeSettings) -> JoinBy {
        match role {
            Role::Peer => settings::parse_choice(self.cx, &node_settings.join_by, "way to join")
                .unwrap_or(JoinBy::Genesis),
            Role::Orderer => JoinBy::Genesis,
        }
    }

    /// The variables that fabkube sets. Only peers have a `database`.
    fn managed_env(
        &self,
        draft: &NodeDraft,
        settings: &NodeSettings,
        operations: &OperationsPort,
        database: Option<&StateDatabase>,
    ) -> Vec<EnvVar> {
        let node_inputs = NodeInputs {
            cx: self.cx,
            settings,
            msp_id: &self.org.msp_id,
            draft,
            operations,
        };
        // A node without a state database and a chaincode runtime is an orderer.
        let runtime = self.chaincode_runtime(draft.role);
        let (Some(database), Some(runtime)) = (database, runtime) else {
            return environment::for_orderer(&node_inputs, &self.layout.ordering);
        };

        let endpoint = self.layout.endpoints.for_node(draft.id);
        let external_address = self
            .layout
            .exposures
            .external_address(draft.id, Listener::Grpc)
            .map(|address| address.to_string());
        let peer_inputs = environment::PeerInputs {
            address: &endpoint.address,
            external_address: external_address
                .as_deref()
                .unwrap_or(&endpoint.discovery_address),
            bootstrap_host: self.bootstrap_host(),
            chaincode_port: ServicePort::number_for_listener(
                Listener::Chaincode,
                &endpoint.service_ports,
            )
            .unwrap_or(addresses::port::PEER_CHAINCODE),
            database,
            runtime,
        };
        environment::for_peer(&node_inputs, &peer_inputs)
    }

    /// Adds the user's `config` and `extraEnv` to fabkube's variables, with the settings that
    /// follow from them.
    fn merge_configuration(
        &self,
        role: Role,
        settings: &NodeSettings,
        managed_env: Vec<EnvVar>,
    ) -> MergedSettings {
        let image_release = settings::release_in_image(self.cx, &settings.image);
        let version = image_release.unwrap_or(self.cx.version);
        let fabric_config::NodeConfig {
            mut config,
            mut env,
        } = fabric_config::resolve(self.cx, &settings.config, role, version, managed_env);
        let user_env = pod::extra_env(self.cx, &settings.extra_env, &env);
        for variable in &settings.extra_env {
            let is_managed = env
                .iter()
                .any(|managed| managed.name == variable.name.value);
            if !is_managed
                && let Some(problem) = variable_problem(
                    role,
                    version,
                    &variable.name,
                    variable.value.value.as_deref(),
                )
            {
                self.cx.report(problem.at(&variable.name.place));
            }
        }
        let user_overrides = counterparts::user_overrides(settings, role);
        env.extend(environment::mutual_tls(self.cx, role, &user_overrides));
        let mut overrides = counterparts::add_implied_settings(
            &self.cx.version.features(),
            user_overrides,
            &mut config,
        );
        if role == Role::Orderer {
            block_streams::lift_limits(self.cx, image_release, &mut overrides, &mut config);
        }

        let build_images = match self.chaincode_runtime(role) {
            Some(ChaincodeRuntime::Docker(_)) => {
                chaincode_build_images(self.cx, &overrides, &user_env, &mut config)
            }
            _ => BTreeMap::new(),
        };

        env.extend(environment::no_proxy_variable(&user_env));
        env.extend(user_env);
        MergedSettings {
            env,
            config,
            overrides,
            build_images,
        }
    }

    fn build_workload(
        &self,
        draft: &NodeDraft,
        node_settings: &NodeSettings,
        operations: &OperationsPort,
    ) -> Workload {
        settings::check_image_version(self.cx, &node_settings.image);
        let default_tag = self.cx.version.to_string();
        let image = settings::resolve_image(self.cx, &node_settings.image, &default_tag);
        let labels = names::node_labels(&self.cx.network_name, draft.role, Some(&self.org.name));
        let genesis_secret = self.genesis_secret(draft.role);
        let chaincode_runtime = self.chaincode_runtime(draft.role);
        let managed_parts = pod::ManagedParts {
            siblings: Some(self.siblings(draft.role)),
            mount_paths: volumes::mount_paths(
                draft.role,
                genesis_secret,
                chaincode_runtime,
                operations,
            ),
            security_level: chaincode_runtime
                .map_or(PodSecurity::Restricted, runtime::required_pod_security),
            extra_hosts: Some(&self.layout.external_nodes.ips_by_host),
            ..pod::ManagedParts::new(labels, image)
        };
        pod::workload(
            self.cx,
            &draft.name,
            &draft.namespace,
            node_settings,
            managed_parts,
        )
    }

    /// The Secret with the genesis block that an orderer starts with.
    fn genesis_secret(&self, role: Role) -> Option<&String> {
        match role {
            Role::Orderer => Some(&self.layout.ordering.genesis.as_ref()?.secret),
            Role::Peer => None,
        }
    }

    /// The seconds that a peer's pod gets to stop, if set. The setting has no effect on orderers,
    /// and is reported there.
    fn grace_period(&self, role: Role, settings: &NodeSettings) -> Option<u64> {
        let seconds = settings.termination_grace_period_seconds.as_ref()?;
        if role == Role::Orderer {
            let message =
                "`terminationGracePeriodSeconds` is set for an orderer, but only works for peers";
            let help = "remove it, or move it to a peer";
            self.cx
                .report_at(Code::InapplicableSetting, &seconds.place, message, help);
            return None;
        }

        let Ok(grace_period) = u64::try_from(seconds.value) else {
            let message = format!("invalid `terminationGracePeriodSeconds`: `{seconds}`");
            let help = "write a whole number of seconds, 0 or more";
            self.cx
                .report_at(Code::InvalidQuantity, &seconds.place, message, help);
            return None;
        };
        Some(grace_period)
    }

    /// The host from which gossip starts.
    fn bootstrap_host(&self) -> &str {
        self.org
            .bootstrap_node
            .map_or("", |node| &self.layout.endpoints.for_node(node).host)
    }

    fn chaincode_runtime(&self, role: Role) -> Option<&ChaincodeRuntime> {
        match role {
            Role::Peer => self.layout.runtimes.for_org(self.org.id),
            Role::Orderer => None,
        }
    }

    fn shared_service(&self, role: Role) -> Option<&SharedService> {
        self.shared_services
            .iter()
            .find(|service| service.role == role)
    }

    /// The hosts of the Service over the org's nodes of a role, inside and outside the cluster.
    fn shared_service_hosts(&self, role: Role) -> Vec<String> {
        let cluster_host = self
            .shared_service(role)
            .map(|service| self.cx.service_fqdn(&service.name, &self.org.namespace));
        let exposure = match role {
            Role::Peer => self.layout.exposures.gateway(self.org.id),
            Role::Orderer => None,
        };
        let external_host = exposure.and_then(|exposure| exposure.host.clone());
        cluster_host.into_iter().chain(external_host).collect()
    }

    /// Liveness does not depend on Docker or the state database: a restart of the peer would not
    /// repair them.
    fn probes(&self, role: Role, runtime: Option<&ChaincodeRuntime>) -> Probes {
        let health_needs_docker = self.cx.version.features().needs_docker_for_health;
        let has_docker = runtime.and_then(ChaincodeRuntime::docker).is_some();
        let readiness = match role {
            Role::Orderer => self.layout.ordering.readiness(),
            Role::Peer if health_needs_docker && !has_docker => Probe::Version,
            Role::Peer => Probe::Health,
        };
        Probes {
            readiness,
            liveness: Probe::Version,
        }
    }

    /// The folders of Fabric's data that a peer must have filled before it gets clients
    /// (`ledgermgmt`, `ccprovider`). Empty for orderers, and for peers that join no channel.
    fn awaited_folders(&self, role: Role) -> Vec<&'static str> {
        let channels = &self.layout.channels;
        let joins_channel = channels
            .iter()
            .any(|channel| channel.members.contains(&self.org.id));
        if role == Role::Orderer || !joins_channel {
            return Vec::new();
        }

        let installs_chaincode = self.layout.chaincodes.list.iter().any(|chaincode| {
            let is_for_org = chaincode
                .installs
                .iter()
                .any(|install| install.org == self.org.id);
            // Peers install nothing for channels that only run chaincodes of Fabric 1.4.
            is_for_org && chaincode.needs_install(channels)
        });

        let mut folders = vec!["ledgersData/chains/chains"];
        if installs_chaincode {
            let has_v2_lifecycle = self.cx.version.features().has_v2_lifecycle;
            folders.push(if has_v2_lifecycle {
                "lifecycle/chaincodes"
            } else {
                "chaincodes"
            });
        }
        folders
    }

    /// The names in the node's certificate: first those of cryptogen, then those of the Services of
    /// the node and its org, all others by which it is dialled, and the machine itself.
    fn sans(
        &self,
        draft: &NodeDraft,
        dialled_hosts: &[String],
        shared_service_hosts: &[String],
    ) -> Vec<String> {
        let namespace = &self.org.namespace;
        let mut extra_names = Vec::new();
        extra_names.extend(self.cx.service_names(&draft.name, namespace));
        if let Some(service) = self.shared_service(draft.role) {
            extra_names.extend(self.cx.service_names(&service.name, namespace));
        }
        extra_names.extend_from_slice(dialled_hosts);
        extra_names.extend_from_slice(shared_service_hosts);
        extra_names.extend(addresses::loopback_hosts());

        let mut sans = draft.cryptogen_sans.clone();
        for name in extra_names {
            if !sans.contains(&name) {
                sans.push(name);
            }
        }
        sans
    }

    /// The state database of a peer. Orderers have none, and settings for it are reported there.
    fn state_database(
        &self,
        draft: &NodeDraft,
        settings: &NodeSettings,
        couchdb_secret: &str,
        used_couchdbs: &mut state_database::UsedCouchDbs,
    ) -> Option<StateDatabase> {
        if draft.role == Role::Orderer {
            self.report_database_settings_of_orderer(settings);
            return None;
        }

        let values = &self.cx.inputs.values;
        let couchdb = values.couchdb_settings(&self.org.domain, &draft.hostname);
        let database = state_database::resolve(self.cx, settings, &couchdb, couchdb_secret);
        if let StateDatabase::External(_) = database {
            used_couchdbs.claim(self.cx, &draft.name, &couchdb.external.address);
        }
        Some(database)
    }

    fn report_database_settings_of_orderer(&self, settings: &NodeSettings) {
        let report_inapplicable = |key: &str, place: &Place| {
            let message = format!("`{key}` is set for an orderer, which has no state database");
            let help = "remove it, or move it to a peer";
            self.cx
                .report_at(Code::InapplicableSetting, place, message, help);
        };
        if settings.state_database.is_set() {
            report_inapplicable("stateDatabase", &settings.state_database.place);
        }
        if let Some(couchdb) = &settings.couchdb {
            report_inapplicable("couchdb", &couchdb.place);
        }
    }

    fn couchdb_ini(&self, draft: &NodeDraft) -> Option<String> {
        (draft.role == Role::Peer).then(|| {
            let values = &self.cx.inputs.values;
            state_database::couchdb_ini(
                self.cx,
                &values.couchdb_settings(&self.org.domain, &draft.hostname),
            )
        })
    }

    /// The nodes that replace each other: the peers of an org, or all orderers in all namespaces.
    fn siblings(&self, role: Role) -> pod::Siblings {
        match role {
            Role::Peer => pod::Siblings {
                selector: names::org_selector(&self.org.name, role.as_str()),
                namespaces: AffinityNamespaces::SameAsPod,
            },
            Role::Orderer => pod::Siblings {
                selector: names::orderers_selector(&self.cx.network_name),
                namespaces: placement::orderer_affinity_namespaces(self.cx),
            },
        }
    }
}
