//! An organization's Fabric CA: a server that runs the org's CA and its TLS CA.

use crate::monitoring::ServiceMonitor;
use crate::workload::embeds;
use crate::{Exposure, Port, ServicePort, Storage, Workload};
use fabkube_project::choices::CaLogLevel;
use fabkube_yaml::Value;
use serde::Serialize;

/// One server for both CAs of an org.
#[derive(Clone, Debug, Serialize)]
pub struct FabricCa {
    /// The server's pod, named `<org>-ca`.
    #[serde(flatten)]
    pub workload: Workload,
    /// The common name of its TLS certificate and its folder in the store.
    pub common_name: String,
    /// Its address in the cluster, without `https://`.
    pub address: String,
    /// How it is reached from outside the cluster.
    pub exposure: Option<Exposure>,
    /// Every host name that clients use to reach the server.
    pub dialled_hosts: Vec<String>,
    /// The names in a generated TLS certificate.
    pub sans: Vec<String>,
    pub secrets: FabricCaSecrets,
    /// The name of the bootstrap user, who may register others.
    pub user: String,
    /// The bootstrap user's password from values.yaml; `None` if it is generated.
    #[serde(skip)]
    pub password: Option<String>,
    /// The affiliation that the server starts with, besides Fabric CA's defaults: the org's name.
    pub affiliation: String,
    pub log_level: CaLogLevel,
    /// The user's additions to fabric-ca-server-config.yaml.
    pub config: Value,
    pub ports: Vec<Port>,
    pub service_ports: Vec<ServicePort>,
    pub storage: Storage,
    /// The ServiceMonitor that makes Prometheus scrape the server, if there is one.
    pub service_monitor: Option<ServiceMonitor>,
    pub paths: FabricCaPaths,
}

embeds!(FabricCa, workload: Workload);

/// The names of a Fabric CA's Secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FabricCaSecrets {
    /// The Secret with the certificates and private keys of both CAs. No other Secret has these
    /// keys.
    pub keys: String,
    /// The Secret with the server's TLS key pair.
    pub tls: String,
    /// The Secret with the bootstrap user's name and password.
    pub bootstrap: String,
    /// The Secret with the server's configuration, which contains the bootstrap user's password.
    pub config: String,
}

/// The mount paths in a Fabric CA's container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct FabricCaPaths {
    pub config: &'static str,
    pub keys: &'static str,
    pub tls: &'static str,
    /// Its volume: a folder for each CA, with its database and its own keys for Idemix.
    pub data: &'static str,
    /// The keystore, a volume in memory, because Fabric's crypto library copies the CAs' keys into
    /// it (`util/csp.go`, ImportBCCSPKeyFromPEM).
    pub keystore: &'static str,
}

impl FabricCaPaths {
    /// The mount paths of every Fabric CA. They avoid the image's own
    /// `/etc/hyperledger/fabric-ca-server`.
    pub const STANDARD: FabricCaPaths = FabricCaPaths {
        config: "/etc/hyperledger/config",
        keys: "/etc/hyperledger/ca",
        tls: "/etc/hyperledger/tls",
        data: "/var/hyperledger/fabric-ca",
        keystore: "/var/run/keystore",
    };
}
