//! The environment variables of each node: its own names, paths and ports, as its Fabric version
//! calls them. Settings that all nodes share are in the templates of core.yaml and orderer.yaml.

use super::{operations, state_database};
use crate::input::values::NodeSettings;
use crate::network::addresses::port;
use crate::network::resolve::context::Context;
use crate::network::resolve::reach::ordering::{ClusterPort, Ordering};
use crate::network::resolve::roster::drafts::NodeDraft;
use crate::network::{
    ChaincodeRuntime, DockerHost, EnvVar, Operations, Overrides, Paths, Role, StateDatabase, Tls,
};

const PATHS: Paths = Paths::STANDARD;

/// The data for the variables of peers and orderers.
pub struct Common<'a> {
    pub cx: &'a Context<'a>,
    pub settings: &'a NodeSettings,
    pub msp_id: &'a str,
    pub draft: &'a NodeDraft,
    pub operations: &'a Operations,
}

/// The additional data for the variables of peers.
pub struct Peer<'a> {
    /// Its `host:port`.
    pub address: &'a str,
    /// The `host:port` that other orgs dial.
    pub external: &'a str,
    /// The host that gossip starts from.
    pub bootstrap: &'a str,
    /// The port of its Service for chaincodes.
    pub chaincode: u16,
    pub database: &'a StateDatabase,
    pub runtime: &'a ChaincodeRuntime,
}

/// A peer's variables.
pub fn peer(common: &Common<'_>, peer: &Peer<'_>) -> Vec<EnvVar> {
    let Common {
        cx,
        settings,
        msp_id,
        draft,
        operations,
    } = *common;
    let Peer {
        address,
        external,
        bootstrap,
        chaincode,
        database,
        runtime,
    } = *peer;
    let (msp, tls, data) = (PATHS.msp, PATHS.tls, PATHS.peer_data);
    let mut all = beginning(settings);
    let chaincode_address = match runtime.docker().map(|docker| &docker.host) {
        // Chaincodes in a machine's Docker cannot use the cluster's DNS, and reach pods only by IP
        // address.
        Some(DockerHost::Machine(_)) => {
            all.push(EnvVar::of_pod("POD_IP", "status.podIP"));
            format!("$(POD_IP):{}", port::PEER_CHAINCODE)
        }
        Some(DockerHost::Pod(_) | DockerHost::Org) | None => {
            format!(
                "{}:{chaincode}",
                cx.service_fqdn(&draft.name, &draft.namespace)
            )
        }
    };
    all.extend(env([
        ("CORE_PEER_ID", draft.common_name.clone()),
        ("CORE_PEER_NETWORKID", cx.network.clone()),
        ("CORE_PEER_ADDRESS", address.to_owned()),
        (
            "CORE_PEER_LISTENADDRESS",
            format!("0.0.0.0:{}", port::PEER_GRPC),
        ),
    ]));
    all.push(EnvVar::expanded(
        "CORE_PEER_CHAINCODEADDRESS",
        chaincode_address,
    ));
    all.extend(env([
        (
            "CORE_PEER_CHAINCODELISTENADDRESS",
            format!("0.0.0.0:{}", port::PEER_CHAINCODE),
        ),
        (
            "CORE_PEER_GOSSIP_BOOTSTRAP",
            format!("{bootstrap}:{}", port::PEER_GRPC),
        ),
        ("CORE_PEER_GOSSIP_EXTERNALENDPOINT", external.to_owned()),
        ("CORE_PEER_LOCALMSPID", msp_id.to_owned()),
        ("CORE_PEER_MSPCONFIGPATH", msp.to_owned()),
        ("CORE_PEER_TLS_ENABLED", is_on(cx.tls)),
        ("CORE_PEER_TLS_CERT_FILE", format!("{tls}/tls.crt")),
        ("CORE_PEER_TLS_KEY_FILE", format!("{tls}/tls.key")),
        ("CORE_PEER_TLS_ROOTCERT_FILE", format!("{tls}/ca.crt")),
        ("CORE_PEER_FILESYSTEMPATH", data.to_owned()),
    ]));
    if cx.version.features().snapshots {
        all.extend(env([(
            "CORE_LEDGER_SNAPSHOTS_ROOTDIR",
            format!("{data}/snapshots"),
        )]));
    }
    all.extend(state_database::address(database));
    all.extend(operations::env(operations, Role::Peer, &draft.name));
    if !matches!(runtime, ChaincodeRuntime::None) && cx.version.features().ccaas_builder {
        let config = format!("{{\"peername\":\"{}\"}}", draft.name);
        all.extend(env([("CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG", config)]));
    }
    if let Some(docker) = runtime.docker() {
        all.extend(env([("CORE_VM_ENDPOINT", docker.endpoint.clone())]));
    }
    if let ChaincodeRuntime::K8s(builder) = runtime {
        all.extend(env([
            ("FABRIC_K8S_BUILDER_NAMESPACE", builder.namespace.clone()),
            ("FABRIC_K8S_BUILDER_SERVICE_ACCOUNT", builder.name.clone()),
            (
                "FABRIC_K8S_BUILDER_OBJECT_NAME_PREFIX",
                builder.prefix.clone(),
            ),
        ]));
    }
    all.extend(state_database::credentials(database));
    all
}

/// An orderer's variables.
pub fn orderer(common: &Common<'_>, ordering: &Ordering) -> Vec<EnvVar> {
    let Common {
        cx,
        settings,
        msp_id,
        draft,
        operations,
    } = *common;
    let (msp, tls, data) = (PATHS.msp, PATHS.tls, PATHS.orderer_data);
    let (certificate, key, ca) = (
        format!("{tls}/tls.crt"),
        format!("{tls}/tls.key"),
        format!("[{tls}/ca.crt]"),
    );
    let features = cx.version.features();
    let mut all = beginning(settings);
    all.extend(env([
        ("ORDERER_GENERAL_LISTENADDRESS", "0.0.0.0".to_owned()),
        ("ORDERER_GENERAL_LISTENPORT", port::ORDERER_GRPC.to_string()),
        ("ORDERER_GENERAL_LOCALMSPID", msp_id.to_owned()),
        ("ORDERER_GENERAL_LOCALMSPDIR", msp.to_owned()),
        ("ORDERER_GENERAL_TLS_ENABLED", is_on(cx.tls)),
        ("ORDERER_GENERAL_TLS_CERTIFICATE", certificate.clone()),
        ("ORDERER_GENERAL_TLS_PRIVATEKEY", key.clone()),
        ("ORDERER_GENERAL_TLS_ROOTCAS", ca.clone()),
    ]));
    if ordering.cluster == ClusterPort::Own
        || (ordering.cluster == ClusterPort::Shared && !features.cluster_shows_server_certificate)
    {
        all.extend(env([
            (
                "ORDERER_GENERAL_CLUSTER_CLIENTCERTIFICATE",
                certificate.clone(),
            ),
            ("ORDERER_GENERAL_CLUSTER_CLIENTPRIVATEKEY", key.clone()),
            ("ORDERER_GENERAL_CLUSTER_ROOTCAS", ca.clone()),
        ]));
    }
    if ordering.cluster == ClusterPort::Own {
        all.extend(env([
            (
                "ORDERER_GENERAL_CLUSTER_LISTENADDRESS",
                "0.0.0.0".to_owned(),
            ),
            (
                "ORDERER_GENERAL_CLUSTER_LISTENPORT",
                port::ORDERER_CLUSTER.to_string(),
            ),
            (
                "ORDERER_GENERAL_CLUSTER_SERVERCERTIFICATE",
                certificate.clone(),
            ),
            ("ORDERER_GENERAL_CLUSTER_SERVERPRIVATEKEY", key.clone()),
        ]));
    }
    let (method, file) = if features.genesis_method {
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
    match &ordering.genesis {
        Some(_) => all.extend(env([
            (method, "file".to_owned()),
            (file, format!("{}/genesis.block", PATHS.genesis)),
        ])),
        None => all.extend(env([(method, "none".to_owned())])),
    }
    if features.channel_participation {
        all.extend(env([
            ("ORDERER_CHANNELPARTICIPATION_ENABLED", "true".to_owned()),
            (
                "ORDERER_ADMIN_LISTENADDRESS",
                format!("0.0.0.0:{}", port::ORDERER_ADMIN),
            ),
            ("ORDERER_ADMIN_TLS_ENABLED", "true".to_owned()),
            ("ORDERER_ADMIN_TLS_CERTIFICATE", certificate),
            ("ORDERER_ADMIN_TLS_PRIVATEKEY", key),
            ("ORDERER_ADMIN_TLS_CLIENTAUTHREQUIRED", "true".to_owned()),
            (
                "ORDERER_ADMIN_TLS_CLIENTROOTCAS",
                format!("[{tls}/admins.crt]"),
            ),
        ]));
    }
    all.extend(operations::env(operations, Role::Orderer, &draft.name));
    all.extend(env([
        ("ORDERER_FILELEDGER_LOCATION", data.to_owned()),
        ("ORDERER_CONSENSUS_WALDIR", format!("{data}/etcdraft/wal")),
        (
            "ORDERER_CONSENSUS_SNAPDIR",
            format!("{data}/etcdraft/snapshot"),
        ),
    ]));
    all
}

/// The variables for mutual TLS. A node trusts the TLS CAs of its channels, but needs its own
/// before it joins one. `own` can also ask for client certificates.
pub fn mutual_tls(cx: &Context<'_>, role: Role, own: &Overrides) -> Vec<EnvVar> {
    let ca = format!("{}/ca.crt", PATHS.tls);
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
    let key = |variable: &'static str| variable.split_once('_').map_or(variable, |(_, key)| key);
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

/// The first variables of every node.
fn beginning(settings: &NodeSettings) -> Vec<EnvVar> {
    let mut all = env([("FABRIC_CFG_PATH", PATHS.config.to_owned())]);
    all.extend(operations::logging(settings));
    all
}

fn is_on(tls: Tls) -> String {
    (tls == Tls::On).to_string()
}

fn env<const N: usize>(pairs: [(&'static str, String); N]) -> Vec<EnvVar> {
    pairs.map(|(name, value)| EnvVar::plain(name, value)).into()
}
