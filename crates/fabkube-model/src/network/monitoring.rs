//! Monitoring of a network: objects of the Prometheus operator, and a Grafana dashboard.

use super::Labels;
use serde::Serialize;

/// Monitoring of the whole network.
#[derive(Clone, Debug, Serialize)]
pub struct Monitoring {
    /// Label matchers for this network's time series: `network="fabric", namespace="fabric"`.
    pub matchers: String,
    /// Label matchers for other time series in its namespaces: `namespace="fabric"`.
    pub namespaces: String,
    pub rule: Option<NetworkRule>,
    pub dashboard: Option<Dashboard>,
}

/// The alerts that need the metrics of all nodes.
#[derive(Clone, Debug, Serialize)]
pub struct NetworkRule {
    pub name: String,
    pub namespace: String,
    pub labels: Labels,
    pub certificate_days: i64,
    /// The volumes of Kafka and ZooKeeper, which belong to no org.
    pub volumes: Vec<MonitoredClaims>,
}

/// The volume claims of identical pods.
#[derive(Clone, Debug, Serialize)]
pub struct MonitoredClaims {
    pub namespace: String,
    /// A regular expression for their names.
    pub claims: String,
    /// The common name of the pods.
    pub holder: String,
}

/// A ConfigMap with a dashboard.
#[derive(Clone, Debug, Serialize)]
pub struct Dashboard {
    pub name: String,
    pub namespace: String,
    pub labels: Labels,
    /// Its ID in Grafana, at most 40 characters.
    pub uid: String,
}

/// Monitoring of one org's nodes.
#[derive(Clone, Debug, Default, Serialize)]
pub struct OrgMonitoring {
    pub service_monitor: Option<ServiceMonitor>,
    pub rule: Option<OrgRule>,
}

/// Makes Prometheus scrape the org's nodes.
#[derive(Clone, Debug, Serialize)]
pub struct ServiceMonitor {
    pub name: String,
    pub labels: Labels,
    /// Selects the Services of its nodes, together with the label below.
    pub selector: Labels,
    /// A label that only Services of single nodes have.
    pub node_label: String,
    /// `None`: Prometheus' default.
    pub interval: Option<String>,
    pub scrape_timeout: Option<String>,
    pub tls: Option<ScrapeTls>,
    /// The labels of Services that time series get.
    pub relabelings: Vec<Relabeling>,
}

/// TLS between Prometheus and nodes. The Secrets are in the org's namespace.
#[derive(Clone, Debug, Serialize)]
pub struct ScrapeTls {
    /// A name that the certificates of all its nodes have.
    pub server_name: String,
    /// The Secret with the CA of nodes, as `ca.crt`.
    pub ca_secret: String,
    /// The Secret with the client's key pair, as `tls.crt` and `tls.key`.
    pub client_secret: String,
}

/// Copies a label of Services to time series.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Relabeling {
    pub source: String,
    pub target: &'static str,
}

/// Data about an org for the network's alerts, and the alerts for its volumes.
#[derive(Clone, Debug, Serialize)]
pub struct OrgRule {
    pub name: String,
    pub labels: Labels,
    /// A regular expression for the volume claims of its nodes.
    pub claims: String,
}
