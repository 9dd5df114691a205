//! The environment variables of each node: its own names, paths and ports, as its Fabric version
//! calls them. Settings that all nodes share are in the templates of core.yaml and orderer.yaml.

use super::{operations, state_database};
use crate::input::values::NodeSettings;
use crate::network::addresses::port;
use crate::network::resolve::context::Context;
use crate::network::resolve::reach::ordering::{ClusterPort, Ordering};
use crate::network::resolve::roster::drafts::NodeDraft;
use crate::network::{
    ChaincodeRuntime, DockerHost, EnvVar, OperationsPort, Overrides, Paths, Role, StateDatabase,
    Tls,
};

const PATHS: Paths = Paths::STANDARD;

/// The data for the variables of peers and orderers.
pub(super) struct Common<'a> {
    pub cx: &'a Context<'a>,
    pub settings: &'a NodeSettings,
    pub msp_id: &'a str,
    pub draft: &'a NodeDraft,
    pub operations: &'a OperationsPort,
}

/// The additional data for the variables of peers.
pub(super) struct Peer<'a> {
    /// The peer's `host:port` in the cluster.
    pub address: &'a str,
    /// The `host:port` that other orgs dial.
    pub external: &'a str,
    /// The host of the org's bootstrap peer, from which gossip starts.
    pub bootstrap: &'a str,
    /// The port of the peer's Service to which chaincodes connect.
    pub chaincode_port: u16,
    pub database: &'a StateDatabase,
    pub runtime: &'a ChaincodeRuntime,
}

/// Variables in the order in which they are set.
struct Env(Vec<EnvVar>);

impl Env {
    /// Starts with the variables that every node has.
    fn new(settings: &NodeSettings) -> Self {
        let mut all = vec![EnvVar::plain("FABRIC_CFG_PATH", PATHS.config)];
        all.extend(operations::logging(settings));
        Self(all)
    }

    fn set(&mut self, name: &str, value: impl Into<String>) {
        self.0.push(EnvVar::plain(name, value));
    }

    fn extend(&mut self, variables: impl IntoIterator<Item = EnvVar>) {
        self.0.extend(variables);
    }
}

/// The environment variables that fabkube sets for a peer.
pub(super) fn peer(common: &Common<'_>, peer: &Peer<'_>) -> Vec<EnvVar> {
    let Common { cx, draft, .. } = *common;
    let data = PATHS.peer_data;
    let mut env = Env::new(common.settings);
    let chaincode_address = match peer.runtime.docker().map(|docker| &docker.host) {
        // Chaincodes in a machine's Docker cannot use the cluster's DNS, and reach pods only by IP
        // address.
        Some(DockerHost::Machine(_)) => {
            env.extend([EnvVar::of_pod("POD_IP", "status.podIP")]);
            format!("$(POD_IP):{}", port::PEER_CHAINCODE)
        }
        Some(DockerHost::Pod(_) | DockerHost::Org) | None => {
            let host = cx.service_fqdn(&draft.name, &draft.namespace);
            format!("{host}:{}", peer.chaincode_port)
        }
    };
    env.set("CORE_PEER_ID", &draft.common_name);
    env.set("CORE_PEER_NETWORKID", &cx.network);
    env.set("CORE_PEER_ADDRESS", peer.address);
    env.set("CORE_PEER_LISTENADDRESS", listen_address(port::PEER_GRPC));
    env.extend([EnvVar::expanded(
        "CORE_PEER_CHAINCODEADDRESS",
        chaincode_address,
    )]);
    env.set(
        "CORE_PEER_CHAINCODELISTENADDRESS",
        listen_address(port::PEER_CHAINCODE),
    );
    let bootstrap = format!("{}:{}", peer.bootstrap, port::PEER_GRPC);
    env.set("CORE_PEER_GOSSIP_BOOTSTRAP", bootstrap);
    env.set("CORE_PEER_GOSSIP_EXTERNALENDPOINT", peer.external);
    env.set("CORE_PEER_LOCALMSPID", common.msp_id);
    env.set("CORE_PEER_MSPCONFIGPATH", PATHS.msp);
    env.set("CORE_PEER_TLS_ENABLED", is_on(cx.tls));
    env.set("CORE_PEER_TLS_CERT_FILE", tls_file("tls.crt"));
    env.set("CORE_PEER_TLS_KEY_FILE", tls_file("tls.key"));
    env.set("CORE_PEER_TLS_ROOTCERT_FILE", tls_file("ca.crt"));
    env.set("CORE_PEER_FILESYSTEMPATH", data);
    if cx.version.features().snapshots {
        env.set("CORE_LEDGER_SNAPSHOTS_ROOTDIR", format!("{data}/snapshots"));
    }
    env.extend(state_database::address(peer.database));
    env.extend(operations::env(common.operations, Role::Peer, &draft.name));

    if !matches!(peer.runtime, ChaincodeRuntime::None) && cx.version.features().ccaas_builder {
        let config = format!("{{\"peername\":\"{}\"}}", draft.name);
        env.set("CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG", config);
    }
    if let Some(docker) = peer.runtime.docker() {
        env.set("CORE_VM_ENDPOINT", &docker.endpoint);
    }
    if let ChaincodeRuntime::K8s(builder) = peer.runtime {
        env.set("FABRIC_K8S_BUILDER_NAMESPACE", &builder.namespace);
        env.set("FABRIC_K8S_BUILDER_SERVICE_ACCOUNT", &builder.name);
        env.set("FABRIC_K8S_BUILDER_OBJECT_NAME_PREFIX", &builder.prefix);
    }
    env.extend(state_database::credentials(peer.database));
    env.0
}

/// The environment variables that fabkube sets for an orderer.
pub(super) fn orderer(common: &Common<'_>, ordering: &Ordering) -> Vec<EnvVar> {
    let certificate = tls_file("tls.crt");
    let key = tls_file("tls.key");
    let ca = format!("[{}/ca.crt]", PATHS.tls);
    let features = common.cx.version.features();

    let mut env = Env::new(common.settings);
    env.set("ORDERER_GENERAL_LISTENADDRESS", "0.0.0.0");
    env.set("ORDERER_GENERAL_LISTENPORT", port::ORDERER_GRPC.to_string());
    env.set("ORDERER_GENERAL_LOCALMSPID", common.msp_id);
    env.set("ORDERER_GENERAL_LOCALMSPDIR", PATHS.msp);
    env.set("ORDERER_GENERAL_TLS_ENABLED", is_on(common.cx.tls));
    env.set("ORDERER_GENERAL_TLS_CERTIFICATE", &certificate);
    env.set("ORDERER_GENERAL_TLS_PRIVATEKEY", &key);
    env.set("ORDERER_GENERAL_TLS_ROOTCAS", &ca);
    if ordering.cluster == ClusterPort::Own
        || (ordering.cluster == ClusterPort::Shared && !features.cluster_shows_server_certificate)
    {
        env.set("ORDERER_GENERAL_CLUSTER_CLIENTCERTIFICATE", &certificate);
        env.set("ORDERER_GENERAL_CLUSTER_CLIENTPRIVATEKEY", &key);
        env.set("ORDERER_GENERAL_CLUSTER_ROOTCAS", ca);
    }
    if ordering.cluster == ClusterPort::Own {
        let port = port::ORDERER_CLUSTER.to_string();
        env.set("ORDERER_GENERAL_CLUSTER_LISTENADDRESS", "0.0.0.0");
        env.set("ORDERER_GENERAL_CLUSTER_LISTENPORT", port);
        env.set("ORDERER_GENERAL_CLUSTER_SERVERCERTIFICATE", &certificate);
        env.set("ORDERER_GENERAL_CLUSTER_SERVERPRIVATEKEY", &key);
    }
    env.extend(bootstrap(common.cx, ordering));
    if features.channel_participation {
        let address = listen_address(port::ORDERER_ADMIN);
        let admins = format!("[{}/admins.crt]", PATHS.tls);
        env.set("ORDERER_CHANNELPARTICIPATION_ENABLED", "true");
        env.set("ORDERER_ADMIN_LISTENADDRESS", address);
        env.set("ORDERER_ADMIN_TLS_ENABLED", "true");
        env.set("ORDERER_ADMIN_TLS_CERTIFICATE", certificate);
        env.set("ORDERER_ADMIN_TLS_PRIVATEKEY", key);
        env.set("ORDERER_ADMIN_TLS_CLIENTAUTHREQUIRED", "true");
        env.set("ORDERER_ADMIN_TLS_CLIENTROOTCAS", admins);
    }
    let name = &common.draft.name;
    env.extend(operations::env(common.operations, Role::Orderer, name));

    let data = PATHS.orderer_data;
    env.set("ORDERER_FILELEDGER_LOCATION", data);
    env.set("ORDERER_CONSENSUS_WALDIR", format!("{data}/etcdraft/wal"));
    env.set(
        "ORDERER_CONSENSUS_SNAPDIR",
        format!("{data}/etcdraft/snapshot"),
    );
    env.0
}

/// The variables that start an orderer with or without the genesis block of a system channel.
fn bootstrap(cx: &Context<'_>, ordering: &Ordering) -> Vec<EnvVar> {
    let (method, file) = if cx.version.features().genesis_method {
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
        return vec![EnvVar::plain(method, "none")];
    }
    let block = format!("{}/genesis.block", PATHS.genesis);
    vec![EnvVar::plain(method, "file"), EnvVar::plain(file, block)]
}

/// The variables with which a node requires client certificates, if `mutualTls` or the user's `own`
/// settings ask for that. Those that the user sets are left out. A node trusts the TLS CAs of its
/// channels, but needs its own before it joins one.
pub(super) fn mutual_tls(cx: &Context<'_>, role: Role, own: &Overrides) -> Vec<EnvVar> {
    let ca = tls_file("ca.crt");
    let (required, roots, ca) = match role {
        Role::Peer => (
            "CORE_PEER_TLS_CLIENTAUTHREQUIRED",
            "CORE_PEER_TLS_CLIENTROOTCAS_FILES",
            ca,
        ),
        Role::Orderer => (
            "ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED",
            "ORDERER_GENERAL_TLS_CLIENTROOTCAS",
            format!("[{ca}]"),
        ),
    };
    let mut all = Vec::new();
    if cx.has_mutual_tls() && own.get(key(required)).is_none() {
        all.push(EnvVar::plain(required, "true"));
    }
    if !own.flag(key(required)).unwrap_or(cx.has_mutual_tls()) {
        return all;
    }

    let mut defaults = vec![(roots, ca)];
    // With Fabric's default, a BFT orderer that lags never catches up: it asks for blocks without
    // the hash of its TLS certificate (fabric `orderer/consensus/smartbft/synchronizer_bft.go`).
    if role == Role::Orderer && cx.version.major >= 3 {
        let policy = "ORDERER_GENERAL_CLUSTER_REPLICATIONPOLICY";
        defaults.push((policy, "simple".to_owned()));
    }
    defaults.retain(|(variable, _)| own.get(key(variable)).is_none());
    for (variable, value) in defaults {
        all.push(EnvVar::plain(variable, value));
    }
    all
}

/// The variable `NO_PROXY=*`, which bypasses a proxy that the platform injects; `None` if the
/// user's `own` variables configure a proxy. A list of the network's hosts would restart all nodes
/// whenever an org joins.
pub(super) fn no_proxy(own: &[EnvVar]) -> Option<EnvVar> {
    let mut names = own.iter().map(|variable| variable.name.to_uppercase());
    let is_configured = names.any(|name| name == "HTTPS_PROXY" || name == "NO_PROXY");
    (!is_configured).then(|| EnvVar::plain("NO_PROXY", "*"))
}

/// A variable without its prefix, which is its key in [`Overrides`].
fn key(variable: &str) -> &str {
    variable.split_once('_').map_or(variable, |(_, key)| key)
}

fn is_on(tls: Tls) -> String {
    (tls == Tls::On).to_string()
}

fn tls_file(name: &str) -> String {
    format!("{}/{name}", PATHS.tls)
}

fn listen_address(port: u16) -> String {
    format!("0.0.0.0:{port}")
}
