//! An organization's Fabric CA: a server that runs the org's CA and its TLS CA.

use super::monitoring::ServiceMonitor;
use super::{Exposure, Port, ServicePort, Storage, Workload, workload::embeds};
use crate::input::choices::CaLogLevel;
use crate::yaml::Value;
use serde::Serialize;

/// One server for both CAs of an org.
#[derive(Clone, Debug, Serialize)]
pub struct FabricCa {
    /// Called `<org>-ca`.
    #[serde(flatten)]
    pub workload: Workload,
    /// The common name of its TLS certificate and its folder in the store.
    pub common_name: String,
    /// Its address in the cluster, without `https://`.
    pub address: String,
    /// How it is reached from outside the cluster.
    pub exposure: Option<Exposure>,
    /// Every host that it is dialled by.
    pub dialled: Vec<String>,
    /// The names in a generated TLS certificate.
    pub sans: Vec<String>,
    pub secrets: FabricCaSecrets,
    /// The first user, who may register others.
    pub user: String,
    /// That user's password in values.yaml; `None` if it is generated.
    #[serde(skip)]
    pub password: Option<String>,
    /// The first affiliation.
    pub affiliation: String,
    pub log_level: CaLogLevel,
    /// The user's additions to fabric-ca-server-config.yaml.
    pub config: Value,
    pub ports: Vec<Port>,
    pub service_ports: Vec<ServicePort>,
    pub storage: Storage,
    /// Makes Prometheus scrape it.
    pub service_monitor: Option<ServiceMonitor>,
    pub paths: FabricCaPaths,
}

embeds!(FabricCa, workload: Workload);

/// The names of a Fabric CA's Secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FabricCaSecrets {
    /// The certificates and private keys of both CAs. No other Secret has these keys.
    pub keys: String,
    /// Its TLS key pair.
    pub tls: String,
    /// Its first user's name and password.
    pub bootstrap: String,
    /// Its configuration, which contains that password.
    pub config: String,
}

/// Where things are mounted in its container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct FabricCaPaths {
    pub config: &'static str,
    pub keys: &'static str,
    pub tls: &'static str,
    /// Its volume: a folder for each CA, with its database and its own keys for Idemix.
    pub data: &'static str,
    /// In memory: Fabric's crypto library copies the CAs' keys into its keystore (`util/csp.go`,
    /// ImportBCCSPKeyFromPEM).
    pub keystore: &'static str,
}

impl FabricCaPaths {
    /// Not in the image's own `/etc/hyperledger/fabric-ca-server`.
    pub const STANDARD: FabricCaPaths = FabricCaPaths {
        config: "/etc/hyperledger/config",
        keys: "/etc/hyperledger/ca",
        tls: "/etc/hyperledger/tls",
        data: "/var/hyperledger/fabric-ca",
        keystore: "/var/run/keystore",
    };
}
