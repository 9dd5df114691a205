//! The settings of metrics, operations ports and monitoring. Names follow Fabric where possible.

use crate::choices::MetricsProvider;
use fabkube_yaml::{OrderedMap, Spanned, VariantName};
use serde::Deserialize;

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct MetricsSettings {
    pub provider: Spanned<VariantName<MetricsProvider>>,
    pub statsd: StatsdSettings,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StatsdSettings {
    pub address: Spanned<String>,
}

/// `operations` in values.yaml: the port at which nodes serve health checks and metrics.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OperationsSettings {
    pub tls: OperationsTlsSettings,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OperationsTlsSettings {
    pub enabled: bool,
    /// The name of the user's Secret with Prometheus's client certificate and its CA. Empty: nodes
    /// accept the client certificates of their org's TLS CA.
    pub client_secret: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct MonitoringSettings {
    pub service_monitor: ServiceMonitorSettings,
    pub prometheus_rule: PrometheusRuleSettings,
    pub dashboard: DashboardSettings,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServiceMonitorSettings {
    pub enabled: Spanned<bool>,
    pub interval: Spanned<String>,
    pub scrape_timeout: Spanned<String>,
    pub labels: OrderedMap<Spanned<String>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PrometheusRuleSettings {
    pub enabled: Spanned<bool>,
    pub labels: OrderedMap<Spanned<String>>,
    /// How many days before a certificate expires the warnings begin; 0 if that depends on its lifetime.
    pub certificate_days: Spanned<i64>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DashboardSettings {
    pub enabled: Spanned<bool>,
    pub namespace: Spanned<String>,
    pub labels: OrderedMap<Spanned<String>>,
}
