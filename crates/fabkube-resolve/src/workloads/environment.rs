//! The environment variables of each node: its own names, paths and ports, as its Fabric version
//! calls them. Settings that all nodes share are in the templates of core.yaml and orderer.yaml.

use super::{operations, state_database};
use crate::context::Context;
use crate::endpoints::ordering::{ClusterPort, OrderingService};
use crate::topology::drafts::NodeDraft;
use fabkube_network::addresses::port;
use fabkube_network::{
    ChaincodeRuntime, DockerHost, EnvVar, OperationsPort, Overrides, Paths, Role, StateDatabase,
    Tls,
};
use fabkube_project::values::NodeSettings;

const PATHS: Paths = Paths::STANDARD;

/// The data for the variables of peers and orderers.
pub(super) struct NodeInputs<'a> {
    pub cx: &'a Context<'a>,
    pub settings: &'a NodeSettings,
    pub msp_id: &'a str,
    pub draft: &'a NodeDraft,
    pub operations: &'a OperationsPort,
}

/// The additional data for the variables of peers.
pub(super) struct PeerInputs<'a> {
    /// The peer's `host:port` in the cluster.
    pub address: &'a str,
    /// The `host:port` that other orgs dial.
    pub external_address: &'a str,
    /// The host of the org's bootstrap peer, from which gossip starts.
    pub bootstrap_host: &'a str,
    /// The port of the peer's Service to which chaincodes connect.
    pub chaincode_port: u16,
    pub database: &'a StateDatabase,
    pub runtime: &'a ChaincodeRuntime,
}

/// Variables in the order in which they are set.
struct Env {
    variables: Vec<EnvVar>,
}

impl Env {
    /// Starts with the variables that every node has.
    fn new(settings: &NodeSettings) -> Self {
        let mut variables = vec![EnvVar::plain("FABRIC_CFG_PATH", PATHS.config)];
        variables.extend(operations::logging_env(settings));
        Self { variables }
    }

    fn set(&mut self, name: &str, value: impl Into<String>) {
        self.variables.push(EnvVar::plain(name, value));
    }

    fn push(&mut self, variable: EnvVar) {
        self.variables.push(variable);
    }

    fn extend(&mut self, variables: impl IntoIterator<Item = EnvVar>) {
        self.variables.extend(variables);
    }
}

/// The environment variables that fabkube sets for a peer.
pub(super) fn for_peer(node: &NodeInputs<'_>, peer: &PeerInputs<'_>) -> Vec<EnvVar> {
    let NodeInputs { cx, draft, .. } = *node;
    let data_dir = PATHS.peer_data;
    let mut env = Env::new(node.settings);
    let chaincode_address = match peer.runtime.docker().map(|docker| &docker.host) {
        // Chaincodes in a machine's Docker cannot use the cluster's DNS, and reach pods only by IP
        // address.
        Some(DockerHost::Machine(_)) => {
            env.push(EnvVar::from_pod_field("POD_IP", "status.podIP"));
            format!("$(POD_IP):{}", port::PEER_CHAINCODE)
        }
        Some(DockerHost::Pod(_) | DockerHost::Org) | None => {
            let host = cx.service_fqdn(&draft.name, &draft.namespace);
            format!("{host}:{}", peer.chaincode_port)
        }
    };

    env.set("CORE_PEER_ID", &draft.common_name);
    env.set("CORE_PEER_NETWORKID", &cx.network_name);
    env.set("CORE_PEER_ADDRESS", peer.address);
    env.set("CORE_PEER_LISTENADDRESS", listen_address(port::PEER_GRPC));
    env.push(EnvVar::with_variable_references(
        "CORE_PEER_CHAINCODEADDRESS",
        chaincode_address,
    ));
    env.set(
        "CORE_PEER_CHAINCODELISTENADDRESS",
        listen_address(port::PEER_CHAINCODE),
    );
    let bootstrap_address = format!("{}:{}", peer.bootstrap_host, port::PEER_GRPC);
    env.set("CORE_PEER_GOSSIP_BOOTSTRAP", bootstrap_address);
    env.set("CORE_PEER_GOSSIP_EXTERNALENDPOINT", peer.external_address);

    env.set("CORE_PEER_LOCALMSPID", node.msp_id);
    env.set("CORE_PEER_MSPCONFIGPATH", PATHS.msp);
    env.set("CORE_PEER_TLS_ENABLED", tls_enabled_value(cx.tls));
    env.set("CORE_PEER_TLS_CERT_FILE", tls_file("tls.crt"));
    env.set("CORE_PEER_TLS_KEY_FILE", tls_file("tls.key"));
    env.set("CORE_PEER_TLS_ROOTCERT_FILE", tls_file("ca.crt"));

    env.set("CORE_PEER_FILESYSTEMPATH", data_dir);
    if cx.version.features().has_snapshots {
        env.set(
            "CORE_LEDGER_SNAPSHOTS_ROOTDIR",
            format!("{data_dir}/snapshots"),
        );
    }
    env.extend(state_database::address_env(peer.database));
    env.extend(operations::env(node.operations, Role::Peer, &draft.name));

    set_chaincode_runtime(&mut env, node, peer.runtime);
    env.extend(state_database::credentials_env(peer.database));
    env.variables
}

fn set_chaincode_runtime(env: &mut Env, node: &NodeInputs<'_>, runtime: &ChaincodeRuntime) {
    let runs_chaincodes = !matches!(runtime, ChaincodeRuntime::None);
    if runs_chaincodes && node.cx.version.features().has_ccaas_builder {
        let config = format!(r#"{{"peername":"{}"}}"#, node.draft.name);
        env.set("CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG", config);
    }
    if let Some(docker) = runtime.docker() {
        env.set("CORE_VM_ENDPOINT", &docker.endpoint);
    }
    if let ChaincodeRuntime::K8s(builder) = runtime {
        env.set("FABRIC_K8S_BUILDER_NAMESPACE", &builder.namespace);
        env.set("FABRIC_K8S_BUILDER_SERVICE_ACCOUNT", &builder.account_name);
        env.set("FABRIC_K8S_BUILDER_OBJECT_NAME_PREFIX", &builder.job_prefix);
    }
}

/// The environment variables that fabkube sets for an orderer.
pub(super) fn for_orderer(node: &NodeInputs<'_>, ordering: &OrderingService) -> Vec<EnvVar> {
    let mut env = Env::new(node.settings);
    env.set("ORDERER_GENERAL_LISTENADDRESS", "0.0.0.0");
    env.set("ORDERER_GENERAL_LISTENPORT", port::ORDERER_GRPC.to_string());
    env.set("ORDERER_GENERAL_LOCALMSPID", node.msp_id);
    env.set("ORDERER_GENERAL_LOCALMSPDIR", PATHS.msp);
    env.set(
        "ORDERER_GENERAL_TLS_ENABLED",
        tls_enabled_value(node.cx.tls),
    );
    env.set("ORDERER_GENERAL_TLS_CERTIFICATE", tls_file("tls.crt"));
    env.set("ORDERER_GENERAL_TLS_PRIVATEKEY", tls_file("tls.key"));
    env.set("ORDERER_GENERAL_TLS_ROOTCAS", tls_file_list("ca.crt"));

    set_cluster_tls_and_listener(&mut env, node.cx, ordering);
    env.extend(bootstrap_env(node.cx, ordering));
    if node.cx.version.features().has_channel_participation {
        set_admin_listener(&mut env);
    }
    let name = &node.draft.name;
    env.extend(operations::env(node.operations, Role::Orderer, name));

    let data_dir = PATHS.orderer_data;
    env.set("ORDERER_FILELEDGER_LOCATION", data_dir);
    env.set(
        "ORDERER_CONSENSUS_WALDIR",
        format!("{data_dir}/etcdraft/wal"),
    );
    env.set(
        "ORDERER_CONSENSUS_SNAPDIR",
        format!("{data_dir}/etcdraft/snapshot"),
    );
    env.variables
}

/// A list with one TLS file, as orderers read it from a variable.
fn tls_file_list(file_name: &str) -> String {
    format!("[{}]", tls_file(file_name))
}

fn set_cluster_tls_and_listener(env: &mut Env, cx: &Context<'_>, ordering: &OrderingService) {
    let certificate = tls_file("tls.crt");
    let key = tls_file("tls.key");

    let defaults_to_server_certificate =
        cx.version.features().cluster_client_defaults_to_server_cert;
    let needs_client_certificate = match ordering.cluster_port {
        ClusterPort::Separate => true,
        ClusterPort::Shared => !defaults_to_server_certificate,
        ClusterPort::None => false,
    };
    if needs_client_certificate {
        env.set("ORDERER_GENERAL_CLUSTER_CLIENTCERTIFICATE", &certificate);
        env.set("ORDERER_GENERAL_CLUSTER_CLIENTPRIVATEKEY", &key);
        env.set("ORDERER_GENERAL_CLUSTER_ROOTCAS", tls_file_list("ca.crt"));
    }

    if ordering.cluster_port == ClusterPort::Separate {
        let port = port::ORDERER_CLUSTER.to_string();
        env.set("ORDERER_GENERAL_CLUSTER_LISTENADDRESS", "0.0.0.0");
        env.set("ORDERER_GENERAL_CLUSTER_LISTENPORT", port);
        env.set("ORDERER_GENERAL_CLUSTER_SERVERCERTIFICATE", certificate);
        env.set("ORDERER_GENERAL_CLUSTER_SERVERPRIVATEKEY", key);
    }
}

fn set_admin_listener(env: &mut Env) {
    let address = listen_address(port::ORDERER_ADMIN);
    let admin_cas = tls_file_list("admins.crt");
    env.set("ORDERER_CHANNELPARTICIPATION_ENABLED", "true");
    env.set("ORDERER_ADMIN_LISTENADDRESS", address);
    env.set("ORDERER_ADMIN_TLS_ENABLED", "true");
    env.set("ORDERER_ADMIN_TLS_CERTIFICATE", tls_file("tls.crt"));
    env.set("ORDERER_ADMIN_TLS_PRIVATEKEY", tls_file("tls.key"));
    env.set("ORDERER_ADMIN_TLS_CLIENTAUTHREQUIRED", "true");
    env.set("ORDERER_ADMIN_TLS_CLIENTROOTCAS", admin_cas);
}

/// The variables that start an orderer with or without the genesis block of a system channel.
fn bootstrap_env(cx: &Context<'_>, ordering: &OrderingService) -> Vec<EnvVar> {
    let has_legacy_names = cx.version.features().has_genesis_method;
    let (method_variable, file_variable) = if has_legacy_names {
        (
            "ORDERER_GENERAL_GENESISMETHOD",
            "ORDERER_GENERAL_GENESISFILE",
        )
    } else {
        (
            "ORDERER_GENERAL_BOOTSTRAPMETHOD",
            "ORDERER_GENERAL_BOOTSTRAPFILE",
        )
    };

    if ordering.genesis.is_none() {
        return vec![EnvVar::plain(method_variable, "none")];
    }
    let block_path = format!("{}/genesis.block", PATHS.genesis);
    vec![
        EnvVar::plain(method_variable, "file"),
        EnvVar::plain(file_variable, block_path),
    ]
}

/// The variables with which a node requires client certificates, if `mutualTls` or the user's
/// `overrides` ask for that. Those that the user sets are left out. A node trusts the TLS CAs of
/// its channels, but needs its own before it joins one.
pub(super) fn mutual_tls(cx: &Context<'_>, role: Role, overrides: &Overrides) -> Vec<EnvVar> {
    let roots = if cx.has_mutual_tls() {
        "clients.crt"
    } else {
        "ca.crt"
    };
    let (client_auth_variable, root_cas_variable, root_cas) = match role {
        Role::Peer => (
            "CORE_PEER_TLS_CLIENTAUTHREQUIRED",
            "CORE_PEER_TLS_CLIENTROOTCAS_FILES",
            tls_file(roots),
        ),
        Role::Orderer => (
            "ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED",
            "ORDERER_GENERAL_TLS_CLIENTROOTCAS",
            tls_file_list(roots),
        ),
    };

    let requires_client_auth = overrides
        .flag(override_key(client_auth_variable))
        .unwrap_or(cx.has_mutual_tls());
    if !requires_client_auth {
        return Vec::new();
    }

    let is_set_by_user = |variable: &str| overrides.get(override_key(variable)).is_some();
    let mut env = Vec::new();
    if !is_set_by_user(client_auth_variable) {
        env.push(EnvVar::plain(client_auth_variable, "true"));
    }
    if !is_set_by_user(root_cas_variable) {
        env.push(EnvVar::plain(root_cas_variable, root_cas));
    }

    // With the default replication policy, a lagging BFT orderer never catches up, because it
    // requests blocks without the TLS certificate hash that mutual TLS requires (fabric
    // `orderer/consensus/smartbft/synchronizer_bft.go`).
    let policy_variable = "ORDERER_GENERAL_CLUSTER_REPLICATIONPOLICY";
    let is_bft_capable_orderer = role == Role::Orderer && cx.version.major >= 3;
    if is_bft_capable_orderer && !is_set_by_user(policy_variable) {
        env.push(EnvVar::plain(policy_variable, "simple"));
    }
    env
}

/// The variable `NO_PROXY=*`, which bypasses a proxy that the platform injects; `None` if the
/// user's variables configure a proxy. A list of the network's hosts would restart all nodes
/// whenever an org joins.
pub(super) fn no_proxy_variable(user_env: &[EnvVar]) -> Option<EnvVar> {
    let is_configured = user_env
        .iter()
        .map(|variable| variable.name.to_uppercase())
        .any(|name| name == "HTTPS_PROXY" || name == "NO_PROXY");
    (!is_configured).then(|| EnvVar::plain("NO_PROXY", "*"))
}

/// A variable without its prefix, which is its key in [`Overrides`].
fn override_key(variable: &str) -> &str {
    variable.split_once('_').map_or(variable, |(_, key)| key)
}

fn tls_enabled_value(tls: Tls) -> String {
    (tls == Tls::On).to_string()
}

fn tls_file(name: &str) -> String {
    format!("{}/{name}", PATHS.tls)
}

fn listen_address(port: u16) -> String {
    format!("0.0.0.0:{port}")
}
