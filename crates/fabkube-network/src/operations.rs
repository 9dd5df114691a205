//! The operations port of a node: its metrics and its TLS settings.

use serde::Serialize;

/// The settings of a node's operations port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OperationsPort {
    pub metrics: MetricsConfig,
    /// The port's TLS settings; `None` if it serves plain HTTP.
    pub tls: Option<OperationsTls>,
}

impl OperationsPort {
    /// Whether everybody who reaches the port can read the node's metrics.
    pub fn is_public(&self) -> bool {
        self.tls.is_none() && self.metrics == MetricsConfig::Prometheus
    }

    /// The Secret with the CA of clients, if that is not the node's own TLS CA.
    pub fn client_ca_secret(&self) -> Option<&str> {
        self.tls.as_ref()?.client_secret.as_deref()
    }
}

/// Where a node's metrics go (`metrics.provider` of core.yaml, `Metrics.Provider` of orderer.yaml).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "provider", rename_all = "kebab-case")]
pub enum MetricsConfig {
    /// Prometheus reads the metrics at `/metrics`.
    Prometheus,
    /// The node sends its metrics to a StatsD server.
    Statsd {
        /// `host:port`.
        address: String,
    },
    Disabled,
}

impl MetricsConfig {
    /// The provider's name in Fabric's configuration: `prometheus`, `statsd` or `disabled`.
    pub fn as_str(&self) -> &'static str {
        match self {
            MetricsConfig::Prometheus => "prometheus",
            MetricsConfig::Statsd { .. } => "statsd",
            MetricsConfig::Disabled => "disabled",
        }
    }
}

/// TLS with the node's own key pair. Only `/metrics` and `/logspec` require a client certificate
/// (`core/operations/system.go`): if the whole listener required one (`clientAuthRequired`), the
/// kubelet's probes would fail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OperationsTls {
    /// The user's Secret with the CA of clients; `None`: the node's own TLS CA.
    pub client_secret: Option<String>,
}
