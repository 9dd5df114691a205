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
    /// Whether fabkube can read the node's metrics without the key of an administrator.
    pub fn has_readable_metrics(&self) -> bool {
        self.metrics == MetricsConfig::Prometheus
    }

    /// The user's Secret with a further CA of clients.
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
    /// The user's Secret with a CA of clients, which the port trusts beside its own.
    pub client_secret: Option<String>,
}

impl OperationsTls {
    /// The file in a node's TLS Secret with the port's own CA. The org's TLS CA is not trusted,
    /// because each client can set the log level, and TLS ignores revocations.
    pub const PROMETHEUS_CA_FILE: &str = "prometheus-ca.crt";
}
