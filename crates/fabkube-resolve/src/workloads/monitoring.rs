//! Monitoring, as far as it is enabled: which nodes Prometheus scrapes, alerts, and the dashboard.
//! `operations` sets what a node reports.

use crate::context::Context;
use crate::pod;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::Code;
use fabkube_network::monitoring::{
    Dashboard, MonitoredClaims, MonitoredQuorum, Monitoring, NetworkRule, OrgMonitoring,
    OrgPrometheusRule, Relabeling, ScrapeTls, ServiceMonitor,
};
use fabkube_network::names::COMPONENT_LABEL;
use fabkube_network::{
    Channel, FabricCa, Kafka, Labels, MetricsConfig, Node, Org, PodSet, SharedService,
    StateDatabase, names,
};
use fabkube_project::choices::MetricsProvider;
use fabkube_project::is_non_empty;
use fabkube_project::values::{MonitoringSettings, ServiceMonitorSettings};
use fabkube_yaml::{OrderedMap, Spanned, VariantName};

/// Pairs of a label of a node's Service and the label of its time series that gets the value.
const RELABELINGS: [(&str, &str); 4] = [
    (PART_OF_LABEL, "network"),
    ("org", "org"),
    (names::NODE_LABEL, "node"),
    (COMPONENT_LABEL, "role"),
];
/// The label with the network's name. `instance` is not used, because Argo CD can replace it on
/// Services with the name of its application.
const PART_OF_LABEL: &str = "app.kubernetes.io/part-of";

/// Grafana's limit for the uid of a dashboard.
const MAX_DASHBOARD_UID_LENGTH: usize = 40;
/// A century, which keeps all calculations with dates in range.
const MAX_CERTIFICATE_DAYS: i64 = 36_500;

/// Reports settings that contradict each other or are out of range.
fn check_settings(cx: &Context<'_>) {
    let MonitoringSettings {
        service_monitor,
        prometheus_rule,
        dashboard,
    } = &cx.inputs.values.settings.monitoring;
    for (consumer, enabled) in [
        ("alerts", &prometheus_rule.enabled),
        ("the dashboard", &dashboard.enabled),
    ] {
        if enabled.value && !service_monitor.enabled.value {
            let message = format!(
                "{consumer} would have no data: Prometheus scrapes no nodes without a \
                 ServiceMonitor"
            );
            let help = "write `monitoring: {serviceMonitor: {enabled: true}}`";
            cx.report_at(Code::AlertsWithoutMetrics, &enabled.place, message, help);
        }
    }

    if service_monitor.enabled.value {
        check_scrape_times(cx, service_monitor);
    }

    let days = &prometheus_rule.certificate_days;
    if !(0..=MAX_CERTIFICATE_DAYS).contains(&days.value) {
        let message = format!("invalid number of days for certificate alerts: `{days}`");
        let help = "write a number such as `30`, or `0` to let each certificate's lifetime decide";
        cx.report_at(Code::InvalidSetting, &days.place, message, help);
    }
}

/// Reports times for which the Prometheus operator refuses a ServiceMonitor.
fn check_scrape_times(cx: &Context<'_>, settings: &ServiceMonitorSettings) {
    let ServiceMonitorSettings {
        interval,
        scrape_timeout,
        ..
    } = settings;
    for setting in [interval, scrape_timeout] {
        if parse_milliseconds(setting).is_none() {
            let message = format!("invalid duration `{setting}`");
            let help = "write whole numbers with units, such as `30s` or `1m30s`";
            cx.report_at(Code::InvalidQuantity, &setting.place, message, help);
        }
    }

    let (Some(interval_millis), Some(timeout_millis)) = (
        parse_milliseconds(interval),
        parse_milliseconds(scrape_timeout),
    ) else {
        return;
    };
    let is_interval_set = interval_millis > 0;
    if is_interval_set && timeout_millis > interval_millis {
        let message =
            format!("the scrape timeout `{scrape_timeout}` exceeds the interval `{interval}`");
        let help = "lower `scrapeTimeout`, or raise `interval`";
        let places = [&scrape_timeout.place, &interval.place];
        cx.report_at_both(Code::UnusableSetting, places, message, help);
    }
}

/// Parses a duration of Prometheus, whose units go from large to small (prometheus/common
/// `model/time.go`). Empty text gives 0, which stands for the default.
fn parse_milliseconds(text: &str) -> Option<u64> {
    const DAY_MILLIS: u64 = 86_400_000;
    const UNITS: [(&str, u64); 7] = [
        ("ms", 1),
        ("s", 1_000),
        ("m", 60_000),
        ("h", 3_600_000),
        ("d", DAY_MILLIS),
        ("w", 7 * DAY_MILLIS),
        ("y", 365 * DAY_MILLIS),
    ];

    if text == "0" {
        return Some(0);
    }

    // The text is read from its end, where the smallest unit is.
    let mut unparsed = text;
    let mut total_millis: u64 = 0;
    for (unit, unit_millis) in UNITS {
        if let Some(before_unit) = unparsed.strip_suffix(unit) {
            let before_digits = before_unit.trim_end_matches(|c: char| c.is_ascii_digit());
            let digits = &before_unit[before_digits.len()..];
            let count: u64 = digits.parse().ok()?;
            total_millis = total_millis.checked_add(count.checked_mul(unit_millis)?)?;
            unparsed = before_digits;
        }
    }
    unparsed.is_empty().then_some(total_millis)
}

/// The network's PrometheusRule, dashboard and PromQL matchers. Reports contradictory `monitoring`
/// settings.
pub(crate) fn for_network(
    cx: &Context<'_>,
    orgs: &[Org],
    channels: &[Channel],
    kafka: Option<&Kafka>,
) -> Monitoring {
    check_settings(cx);
    let MonitoringSettings {
        prometheus_rule,
        dashboard,
        ..
    } = &cx.inputs.values.settings.monitoring;

    let mut namespaces: Vec<&str> = Vec::new();
    for org in orgs {
        if !namespaces.contains(&org.namespace.as_str()) {
            namespaces.push(&org.namespace);
        }
    }
    let namespace_matcher = match namespaces.as_slice() {
        [namespace] => format!("namespace=\"{namespace}\""),
        _ => format!("namespace=~\"{}\"", namespaces.join("|")),
    };

    let base_labels = names::network_wide_labels(&cx.network_name, "fabric", "network");
    let rule_labels = with_user_labels(cx, base_labels.clone(), &prometheus_rule.labels);
    let dashboard_labels = with_user_labels(cx, base_labels, &dashboard.labels);
    let first_namespace = namespaces.first().copied().unwrap_or_default().to_owned();
    let kafka_claims = match kafka {
        Some(kafka) => vec![
            monitored_claims(&kafka.pods),
            monitored_claims(&kafka.zookeeper.pods),
        ],
        None => Vec::new(),
    };

    let warning_days = prometheus_rule.certificate_days.value;
    Monitoring {
        expiry_warning_period: (1..=MAX_CERTIFICATE_DAYS)
            .contains(&warning_days)
            .then(|| time::Duration::days(warning_days)),
        matchers: format!("network=\"{}\",{namespace_matcher}", cx.network_name),
        namespace_matcher,
        rule: prometheus_rule.enabled.value.then(|| NetworkRule {
            name: cx.network_name.clone(),
            namespace: first_namespace.clone(),
            labels: rule_labels,
            certificate_days: warning_days,
            volumes: kafka_claims,
            quorums: channels
                .iter()
                .filter_map(|channel| monitored_quorum(orgs, channel))
                .collect(),
        }),
        dashboard: dashboard.enabled.value.then(|| Dashboard {
            name: names::dashboard(&cx.network_name),
            namespace: read_dashboard_namespace(cx, &dashboard.namespace)
                .unwrap_or(first_namespace),
            labels: dashboard_labels,
            uid: dashboard_uid(&cx.network_name),
        }),
    }
}

fn dashboard_uid(network_name: &str) -> String {
    format!("fabric-{network_name}")
        .chars()
        .take(MAX_DASHBOARD_UID_LENGTH)
        .collect()
}

/// The network's own consenters of a channel, or its orderers with Solo and Kafka; `None` if only
/// other companies order it.
fn monitored_quorum(orgs: &[Org], channel: &Channel) -> Option<MonitoredQuorum> {
    let consensus = channel.config.consensus()?;
    // Solo and Kafka have no consenters.
    let uses_all_orderers = consensus.consenters().is_empty();
    let orderer_names: Vec<&str> = orgs
        .iter()
        .filter(|org| channel.config.is_ordered_by(org.id))
        .flat_map(Org::orderers)
        .filter(|node| uses_all_orderers || consensus.has_consenter(node.id))
        .map(|node| node.name.as_str())
        .collect();
    if orderer_names.is_empty() {
        return None;
    }

    // The tolerated failures also count external consenters, so they can exceed our orderers.
    let orderer_count = orderer_names.len();
    let quorum_size = orderer_count.saturating_sub(consensus.tolerated_failures(orderer_count));
    Some(MonitoredQuorum {
        channel: channel.name.clone(),
        node_pattern: orderer_names.join("|"),
        quorum_size: quorum_size.max(1),
    })
}

/// The volume claims of a StatefulSet's pods.
fn monitored_claims(pods: &PodSet) -> MonitoredClaims {
    let name = &pods.name;
    MonitoredClaims {
        namespace: pods.namespace.clone(),
        claims: format!("data-{name}-[0-9]+"),
        holder: name.clone(),
    }
}

/// The ServiceMonitors for an org's nodes, and the alert rules for its pods and certificates, as far
/// as they are enabled.
pub(crate) fn for_org(
    cx: &Context<'_>,
    org: &OrgDraft,
    nodes: &[Node],
    services: &[SharedService],
    fabric_ca: Option<&FabricCa>,
) -> OrgMonitoring {
    // The name of the rule must stay if the org gets nodes of another role.
    let rule_role = org.kind.default_role();
    let rule_labels = names::node_labels(&cx.network_name, rule_role, Some(&org.name));
    let rule_settings = &cx.inputs.values.settings.monitoring.prometheus_rule;
    let prometheus_rule = rule_settings.enabled.value.then(|| OrgPrometheusRule {
        name: names::node_group(&org.name, rule_role),
        labels: with_user_labels(cx, rule_labels, &rule_settings.labels),
        claims: claims_pattern(nodes, fabric_ca),
    });

    let monitor_of = |service: &SharedService| {
        let first_node = nodes.iter().find(|node| node.role == service.role)?;
        let name = names::node_group(&org.name, service.role);
        let tls = scrape_tls(cx, org, first_node, service);
        build_service_monitor(cx, name, tls, service.labels.clone())
    };
    OrgMonitoring {
        service_monitor: services.first().and_then(monitor_of),
        second_service_monitor: services.get(1).and_then(monitor_of),
        rule: prometheus_rule,
    }
}

/// How Prometheus connects to a node's operations port; `None` if that port has no TLS.
fn scrape_tls(
    cx: &Context<'_>,
    org: &OrgDraft,
    node: &Node,
    service: &SharedService,
) -> Option<ScrapeTls> {
    let tls = node.operations.tls.as_ref()?;
    let own_secret = names::prometheus_secret(&org.name);
    Some(ScrapeTls {
        server_name: cx.service_fqdn(&service.name, &org.namespace),
        client_secret: tls.client_secret.as_ref().unwrap_or(&own_secret).clone(),
        ca_secret: own_secret,
    })
}

/// The ServiceMonitor of an org's Fabric CA; `None` if ServiceMonitors are disabled. The CA's
/// operations port always uses plain HTTP, even if those of nodes use TLS.
pub(crate) fn for_fabric_ca(
    cx: &Context<'_>,
    org: &OrgDraft,
    name: &str,
) -> Option<ServiceMonitor> {
    let base = names::labels(&cx.network_name, "fabric-ca", names::CA, Some(&org.name));
    build_service_monitor(cx, name.to_owned(), None, base)
}

/// The ServiceMonitor of the operators, whose objects have the labels `base`; `None` if
/// ServiceMonitors are disabled.
pub(crate) fn for_operator(cx: &Context<'_>, base: Labels) -> Option<ServiceMonitor> {
    build_service_monitor(cx, names::operator(&cx.network_name), None, base)
}

/// A ServiceMonitor for the Services with `base_labels`; `None` if ServiceMonitors are
/// disabled.
fn build_service_monitor(
    cx: &Context<'_>,
    name: String,
    tls: Option<ScrapeTls>,
    base_labels: Labels,
) -> Option<ServiceMonitor> {
    let ServiceMonitorSettings {
        enabled,
        labels: user_labels,
        interval,
        scrape_timeout,
    } = &cx.inputs.values.settings.monitoring.service_monitor;
    if !enabled.value {
        return None;
    }

    let selector_keys = ["org", COMPONENT_LABEL, PART_OF_LABEL];
    let mut selector = base_labels.clone();
    selector.retain(|key, _| selector_keys.contains(&key.as_str()));

    Some(ServiceMonitor {
        name,
        labels: with_user_labels(cx, base_labels, user_labels),
        selector,
        node_label: names::NODE_LABEL.to_owned(),
        interval: is_non_empty(interval).then(|| interval.value.clone()),
        scrape_timeout: is_non_empty(scrape_timeout).then(|| scrape_timeout.value.clone()),
        tls,
        relabelings: RELABELINGS
            .iter()
            .map(|(service_label, target)| Relabeling {
                source: source_label(service_label),
                target,
            })
            .collect(),
    })
}

/// Reports nodes that have no metrics for Prometheus, if it scrapes them.
pub(crate) fn check_metrics_provider(
    cx: &Context<'_>,
    provider: &Spanned<VariantName<MetricsProvider>>,
    metrics: &MetricsConfig,
) {
    let monitor = &cx.inputs.values.settings.monitoring.service_monitor;
    if monitor.enabled.value && *metrics != MetricsConfig::Prometheus {
        let message = format!(
            "Prometheus would find no metrics: a ServiceMonitor is enabled, but \
             `metrics.provider` is `{provider}`"
        );
        let help = "write `metrics: {provider: prometheus}`, or `monitoring: {serviceMonitor: \
                    {enabled: false}}`";
        cx.report_at(Code::NoMetrics, &provider.place, message, help);
    }
}

/// The labels of an object, with the user's own.
fn with_user_labels(
    cx: &Context<'_>,
    mut base: Labels,
    settings: &OrderedMap<Spanned<String>>,
) -> Labels {
    let user_labels = pod::user_labels(cx, settings, &base);
    base.extend(user_labels);
    base
}

/// Prometheus's name for a label of a Service (`discovery/kubernetes`, `SanitizeLabelName`).
fn source_label(label: &str) -> String {
    let sanitized: String = label
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '_' })
        .collect();
    format!("__meta_kubernetes_service_label_{sanitized}")
}

/// A regular expression for all volume claims of an org's StatefulSets; `None` if it has none.
/// Their names need no escaping.
fn claims_pattern(nodes: &[Node], fabric_ca: Option<&FabricCa>) -> Option<String> {
    let ca_name = fabric_ca.map(|ca| ca.name.as_str());
    let stateful_sets: Vec<&str> = nodes
        .iter()
        .map(|node| node.name.as_str())
        .chain(ca_name)
        .collect();
    if stateful_sets.is_empty() {
        return None;
    }

    let has_couchdb = nodes
        .iter()
        .any(|node| matches!(node.state_database, Some(StateDatabase::CouchDb(_))));
    let volume_pattern = if has_couchdb {
        "(data|couchdb)"
    } else {
        "data"
    };
    // A StatefulSet names its claims `<volume>-<name>-<ordinal>`.
    Some(format!("{volume_pattern}-({})-0", stateful_sets.join("|")))
}

fn read_dashboard_namespace(cx: &Context<'_>, setting: &Spanned<String>) -> Option<String> {
    if setting.is_empty() {
        return None;
    }
    if let Err(reason) = names::check_namespace(setting) {
        let message = format!("invalid namespace `{setting}`: {reason}");
        let help = "write the namespace where Grafana looks for dashboards; it must exist";
        cx.report_at(Code::InvalidKubernetesName, &setting.place, message, help);
    }
    Some(setting.value.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_whole_numbers_and_descending_units() {
        assert_eq!(parse_milliseconds("1m30s5ms"), Some(90_005));
        for invalid in ["30", "1.5s", "30s1m", "s", "30 s"] {
            assert_eq!(parse_milliseconds(invalid), None, "{invalid}");
        }
    }

    #[test]
    fn service_labels_use_prometheus_naming() {
        assert_eq!(
            source_label("app.kubernetes.io/part-of"),
            "__meta_kubernetes_service_label_app_kubernetes_io_part_of"
        );
    }
}
