//! Logs and metrics of a node. `monitoring` builds the objects that watch them.

use crate::context::Context;
use crate::pod::settings;
use fabkube_diagnostics::Code;
use fabkube_network::addresses::port;
use fabkube_network::fabric::log_spec;
use fabkube_network::{
    EnvVar, HostPort, MetricsConfig, OperationsPort, OperationsTls, Paths, Role, StateDatabase,
};
use fabkube_project::choices::MetricsProvider;
use fabkube_project::is_non_empty;
use fabkube_project::values::{MetricsSettings, NodeSettings};
use fabkube_yaml::{Spanned, VariantName};

/// The metrics of a node, and the TLS of its operations port.
pub(super) fn resolve(cx: &Context<'_>, metrics: &MetricsSettings) -> OperationsPort {
    let tls = &cx.inputs.values.settings.operations.tls;
    let secret = &tls.client_secret;
    let client_secret = is_non_empty(secret).then(|| secret.value.clone());
    OperationsPort {
        metrics: self::metrics_config(cx, metrics),
        tls: tls.enabled.then_some(OperationsTls { client_secret }),
    }
}

/// Reports an invalid `operations.tls.clientSecret`.
pub(super) fn check(cx: &Context<'_>) {
    let tls = &cx.inputs.values.settings.operations.tls;
    let help = "write the name of a Secret that exists in the namespace of every org";
    settings::check_name(cx, &tls.client_secret, "a Secret", help);
}

/// Where a node sends its metrics.
fn metrics_config(cx: &Context<'_>, settings: &MetricsSettings) -> MetricsConfig {
    let MetricsSettings { provider, statsd } = settings;
    let provider_kind = settings::parse_choice(cx, provider, "metrics provider");
    match provider_kind.unwrap_or(MetricsProvider::Prometheus) {
        MetricsProvider::Statsd => {
            check_statsd(cx, provider, &statsd.address);
            MetricsConfig::Statsd {
                address: statsd.address.value.clone(),
            }
        }
        MetricsProvider::Disabled => MetricsConfig::Disabled,
        MetricsProvider::Prometheus => MetricsConfig::Prometheus,
    }
}

fn check_statsd(
    cx: &Context<'_>,
    provider: &Spanned<VariantName<MetricsProvider>>,
    address: &Spanned<String>,
) {
    let help = "write the address of StatsD: `metrics: {provider: statsd, statsd: {address: \
                \"statsd:8125\"}}`";
    if address.is_empty() {
        let message = "`provider: statsd` needs `metrics.statsd.address`, which is empty";
        cx.report_at(Code::UnusableSetting, &provider.place, message, help);
    } else if let Err(reason) = HostPort::parse_dialable(address) {
        cx.report_at(Code::InvalidAddress, &address.place, reason, help);
    }
}

/// The variables for metrics and the operations port. Data for StatsD does not name the node, so
/// its name is the prefix.
pub(super) fn env(operations: &OperationsPort, role: Role, node_name: &str) -> Vec<EnvVar> {
    let OperationsPort { metrics, tls } = operations;
    let paths = Paths::STANDARD;
    let prefix = match role {
        Role::Peer => "CORE",
        Role::Orderer => "ORDERER",
    };
    let prefixed_variable =
        |key: &str, value: &str| EnvVar::plain(&format!("{prefix}_{key}"), value);

    let mut env = vec![prefixed_variable(
        "OPERATIONS_LISTENADDRESS",
        &format!("0.0.0.0:{}", port::OPERATIONS),
    )];
    if let Some(tls) = tls {
        let certificate = format!("{}/tls.crt", paths.tls);
        let private_key = format!("{}/tls.key", paths.tls);
        let mut client_cas = vec![format!(
            "{}/{}",
            paths.tls,
            OperationsTls::PROMETHEUS_CA_FILE
        )];
        if tls.client_secret.is_some() {
            client_cas.push(format!("{}/ca.crt", paths.operations));
        }
        let tls_files = match role {
            Role::Peer => [
                ("CERT_FILE", certificate),
                ("KEY_FILE", private_key),
                ("CLIENTROOTCAS_FILES", client_cas.join(" ")),
            ],
            Role::Orderer => [
                ("CERTIFICATE", certificate),
                ("PRIVATEKEY", private_key),
                // An orderer reads a list from a variable in brackets.
                ("CLIENTROOTCAS", format!("[{}]", client_cas.join(","))),
            ],
        };

        env.extend([
            prefixed_variable("OPERATIONS_TLS_ENABLED", "true"),
            // The kubelet's probes have no client certificate.
            prefixed_variable("OPERATIONS_TLS_CLIENTAUTHREQUIRED", "false"),
        ]);
        for (key, value) in &tls_files {
            env.push(prefixed_variable(&format!("OPERATIONS_TLS_{key}"), value));
        }
    }

    env.push(prefixed_variable("METRICS_PROVIDER", metrics.as_str()));
    if let MetricsConfig::Statsd { address } = metrics {
        env.extend([
            prefixed_variable("METRICS_STATSD_ADDRESS", address),
            prefixed_variable("METRICS_STATSD_PREFIX", node_name),
        ]);
    }
    env
}

/// The variables for the log level and, if set, the log format.
pub(super) fn logging_env(settings: &NodeSettings) -> Vec<EnvVar> {
    let spec = &settings.log_spec.value;
    let format = &settings.log_format;
    let mut env = vec![EnvVar::plain("FABRIC_LOGGING_SPEC", spec)];
    if is_non_empty(format) {
        let format = log_format_name(format).unwrap_or(&format.value);
        env.push(EnvVar::plain("FABRIC_LOGGING_FORMAT", format));
    }
    env
}

/// Fabric's spelling of a log format that has a name; `None` for a pattern.
fn log_format_name(format: &str) -> Option<&'static str> {
    ["json", "logfmt"]
        .into_iter()
        .find(|name| name.eq_ignore_ascii_case(format))
}

/// Reports a log format that is neither a name that Fabric knows nor a pattern with its verbs
/// (`common/flogging/logging.go`, `SetFormat`): every line of the log would be that one word.
pub(super) fn check_log_format(cx: &Context<'_>, format: &Spanned<String>) {
    if is_non_empty(format) && log_format_name(format).is_none() && !format.contains("%{message}") {
        let message = format!("invalid log format `{format}`");
        let help = "write `json`, `logfmt`, or a pattern with `%{message}`";
        cx.report_at(Code::InvalidSetting, &format.place, message, help);
    }
}

/// Keeps the password of a peer's CouchDB out of its log. Only warns if `spec` asks for that very
/// logger.
pub(super) fn hide_password(
    cx: &Context<'_>,
    spec: &mut Spanned<String>,
    database: &StateDatabase,
) {
    let uses_couchdb = !matches!(database, StateDatabase::LevelDb);
    let Some(logger) = log_spec::password_leaking_logger(cx.version) else {
        return;
    };
    if !uses_couchdb || !log_spec::prints_debug(spec, logger) {
        return;
    }

    if log_spec::own_level(spec, logger).is_none() {
        spec.value += &format!(":{logger}=info");
    } else {
        let message = format!(
            "with the logging specification `{spec}`, peers print the password of their CouchDB \
             to the log"
        );
        let help = format!("remove `{logger}` from it to keep the password out of the log");
        cx.report_at(Code::PasswordInLog, &spec.place, message, help);
    }
}
