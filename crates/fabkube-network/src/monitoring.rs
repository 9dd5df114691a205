//! Monitoring of a network: objects of the Prometheus operator, and a Grafana dashboard.

use crate::{Labels, Org, Role};
use serde::Serialize;

/// Monitoring of the whole network.
#[derive(Clone, Debug, Serialize)]
pub struct Monitoring {
    /// Label matchers for this network's time series: `network="fabric", namespace="fabric"`.
    pub matchers: String,
    /// Label matchers for other time series in its namespaces: `namespace="fabric"`.
    pub namespace_matcher: String,
    pub rule: Option<NetworkRule>,
    pub dashboard: Option<Dashboard>,
    /// How long before a certificate expires all warnings begin; `None` if its lifetime decides.
    #[serde(skip)]
    pub expiry_warning_period: Option<time::Duration>,
}

/// The PrometheusRule with the alerts that need the metrics of all nodes.
#[derive(Clone, Debug, Serialize)]
pub struct NetworkRule {
    pub name: String,
    pub namespace: String,
    pub labels: Labels,
    /// How many days before a certificate expires its alert begins; 0 if that depends on its lifetime.
    pub certificate_days: i64,
    /// The volumes of Kafka and ZooKeeper, which belong to no org.
    pub volumes: Vec<MonitoredClaims>,
    /// The orderers of each channel that this network orders.
    pub quorums: Vec<MonitoredQuorum>,
}

/// The network's own orderers on which a channel depends.
#[derive(Clone, Debug, Serialize)]
pub struct MonitoredQuorum {
    pub channel: String,
    /// A regular expression for the names of the orderers.
    pub node_pattern: String,
    /// How many of these orderers must run, if those of other companies do. At least one.
    pub quorum_size: usize,
}

/// The volume claims of identical pods.
#[derive(Clone, Debug, Serialize)]
pub struct MonitoredClaims {
    pub namespace: String,
    /// A regular expression for the names of the claims.
    pub claims: String,
    /// The name of the StatefulSet whose pods use the claims.
    pub holder: String,
}

/// A ConfigMap with a dashboard.
#[derive(Clone, Debug, Serialize)]
pub struct Dashboard {
    pub name: String,
    pub namespace: String,
    pub labels: Labels,
    /// The dashboard's ID in Grafana, at most 40 characters.
    pub uid: String,
}

/// Monitoring of one org's nodes.
#[derive(Clone, Debug, Default, Serialize)]
pub struct OrgMonitoring {
    /// The ServiceMonitor for the nodes behind [`Org::service`].
    pub service_monitor: Option<ServiceMonitor>,
    /// The ServiceMonitor for the nodes behind [`Org::second_service`].
    pub second_service_monitor: Option<ServiceMonitor>,
    pub rule: Option<OrgPrometheusRule>,
}

impl Org {
    /// How Prometheus connects to the org's nodes of a role; `None` without a ServiceMonitor, or
    /// without TLS.
    pub fn scrape_tls(&self, role: Role) -> Option<&ScrapeTls> {
        let monitor = if self.service.as_ref()?.role == role {
            &self.monitoring.service_monitor
        } else {
            &self.monitoring.second_service_monitor
        };
        monitor.as_ref()?.tls.as_ref()
    }
}

/// A ServiceMonitor, which makes Prometheus scrape an org's nodes, a Fabric CA or the operator.
#[derive(Clone, Debug, Serialize)]
pub struct ServiceMonitor {
    pub name: String,
    pub labels: Labels,
    /// The labels that select the scraped Services, together with `node_label`.
    pub selector: Labels,
    /// A label that only Services of single nodes have.
    pub node_label: String,
    /// The time between two scrapes; `None` for Prometheus' default.
    pub interval: Option<String>,
    pub scrape_timeout: Option<String>,
    pub tls: Option<ScrapeTls>,
    /// The labels that are copied from Services to their time series.
    pub relabelings: Vec<Relabeling>,
}

/// TLS between Prometheus and nodes. The Secrets are in the org's namespace.
#[derive(Clone, Debug, Serialize)]
pub struct ScrapeTls {
    /// A name that the certificates of all its nodes have.
    pub server_name: String,
    /// The rendered Secret with the CAs of the nodes, as `ca.crt`.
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

/// An org's PrometheusRule: data about the org for the network's alerts, and the alerts for its
/// volumes.
#[derive(Clone, Debug, Serialize)]
pub struct OrgPrometheusRule {
    pub name: String,
    pub labels: Labels,
    /// A regular expression for the volume claims of the org's pods; `None` if it has no volumes.
    pub claims: Option<String>,
}
