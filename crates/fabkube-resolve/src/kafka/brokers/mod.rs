//! Finds out what the channels' lists of Kafka brokers mean: pods of a StatefulSet in this cluster,
//! a Service over all of them, or external brokers. `super` builds the pods.

#[cfg(test)]
mod tests;

use crate::context::Context;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Place, ValuesFile, advice};
use fabkube_network::fabric::versions;
use fabkube_network::{HostPort, addresses, names};
use fabkube_yaml::Spanned;
use std::collections::{BTreeMap, BTreeSet};

/// The Kafka cluster that the lists of brokers describe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KafkaLayout {
    /// The name of the brokers' StatefulSet.
    pub name: String,
    /// The name of the headless Service, which gives each pod its DNS name.
    pub headless_service: String,
    pub namespace: String,
    pub port: u16,
    /// The part of each broker's host name that follows `<pod>.`.
    pub domain: String,
    /// How many brokers the channels list; `None` if they list one Service for all.
    pub listed_broker_count: Option<usize>,
    /// The name of the Service for all brokers; `None` unless the channels list that Service.
    pub shared_service: Option<String>,
    /// The name of a Service for each broker, if the channels list brokers as in Docker's networks
    /// (`kafka0`, `kafka1`); otherwise empty.
    pub broker_services: Vec<String>,
    /// Where the first broker is written in configtx.yaml.
    pub place: Place,
}

/// The network's cluster domain and namespaces, which decide what a broker's host means.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClusterDns<'a> {
    pub cluster_domain: &'a str,
    /// The namespaces of all orgs.
    pub namespaces: &'a BTreeSet<&'a str>,
    /// The namespaces with orderers. A broker without a namespace is looked up there.
    pub orderer_namespaces: &'a BTreeSet<&'a str>,
}

/// A broker of this cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
struct LocalBroker {
    /// The StatefulSet and the number of the pod; `None` for the Service over all pods.
    pod: Option<PodName>,
    service: String,
    namespace: String,
    /// The host without the pod.
    domain: String,
    port: u16,
}

/// The name of a pod of a StatefulSet, such as `kafka-0`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct PodName {
    stateful_set: String,
    ordinal: usize,
}

/// Why a broker's address is rejected, and how to correct it.
struct InvalidBroker {
    reason: String,
    help: Advice,
}

/// How two brokers differ, and how to correct it.
struct Mismatch {
    difference: String,
    help: String,
}

/// The Kafka cluster that the brokers of all channels describe; `None` if there are no brokers, if
/// they are external, or if they are invalid, which is reported.
pub(super) fn layout(
    cx: &Context<'_>,
    broker_addresses: &[&Spanned<String>],
    cluster_dns: ClusterDns<'_>,
) -> Option<KafkaLayout> {
    let local_brokers = parse_local_brokers(cx, broker_addresses, cluster_dns)?;
    let (first_address, first_broker) = local_brokers.first()?;

    let layout = match &first_broker.pod {
        Some(pod) => KafkaLayout {
            name: pod.stateful_set.clone(),
            headless_service: first_broker.service.clone(),
            namespace: first_broker.namespace.clone(),
            port: first_broker.port,
            domain: first_broker.domain.clone(),
            listed_broker_count: Some(count_consecutive_pods(
                cx,
                &pod.stateful_set,
                &local_brokers,
            )?),
            shared_service: None,
            broker_services: Vec::new(),
            place: first_address.place.clone(),
        },
        None => layout_behind_services(
            listed_services(&local_brokers),
            first_broker,
            &first_address.place,
            cluster_dns.cluster_domain,
        ),
    };
    warn_if_namespace_unknown(cx, &layout, first_address, cluster_dns);
    Some(layout)
}

/// The Kafka cluster for channels that list Services instead of pods.
fn layout_behind_services(
    services: Vec<String>,
    first_broker: &LocalBroker,
    place: &Place,
    cluster_domain: &str,
) -> KafkaLayout {
    let name = stateful_set_name(&services);
    let headless_service = format!("{name}-headless");
    let domain =
        addresses::service_fqdn(&headless_service, &first_broker.namespace, cluster_domain);

    let mut layout = KafkaLayout {
        name,
        headless_service,
        namespace: first_broker.namespace.clone(),
        port: first_broker.port,
        domain,
        listed_broker_count: None,
        shared_service: None,
        broker_services: Vec::new(),
        place: place.clone(),
    };
    let has_service_per_broker = services.len() > 1;
    if has_service_per_broker {
        layout.listed_broker_count = Some(services.len());
        layout.broker_services = services;
    } else {
        layout.shared_service = services.first().cloned();
    }
    layout
}

/// Each broker with its meaning, if all are valid and belong to one Kafka cluster that fabkube
/// runs.
fn parse_local_brokers<'b>(
    cx: &Context<'_>,
    broker_addresses: &[&'b Spanned<String>],
    cluster_dns: ClusterDns<'_>,
) -> Option<Vec<(&'b Spanned<String>, LocalBroker)>> {
    let mut local_brokers: Vec<(&Spanned<String>, LocalBroker)> = Vec::new();
    let mut external_addresses: Vec<&Spanned<String>> = Vec::new();
    let mut has_errors = false;
    for address in broker_addresses {
        match parse_broker_if_local(address, cluster_dns) {
            Ok(Some(local_broker)) => local_brokers.push((address, local_broker)),
            Ok(None) => external_addresses.push(address),
            Err(InvalidBroker { reason, help }) => {
                has_errors = true;
                cx.report_at(Code::InvalidBrokers, &address.place, reason, help);
            }
        }
    }

    let Some((first_address, first_broker)) = local_brokers.first() else {
        report_external_brokers(cx, &external_addresses);
        return None;
    };

    for address in &external_addresses {
        has_errors = true;
        let message =
            format!("`{first_address}` is a broker that fabkube runs, but `{address}` is external");
        let help = advice!(
            "list only pods of one StatefulSet; if someone else runs all brokers, write \
             `kafka: {{create: false}}` in {}",
            ValuesFile
        );
        let places = [&address.place, &first_address.place];
        cx.report_at_both(Code::InvalidBrokers, places, message, help);
    }
    for (address, broker) in &local_brokers {
        if let Some(Mismatch { difference, help }) = cluster_mismatch(first_broker, broker) {
            has_errors = true;
            let message = format!("the brokers `{first_address}` and `{address}` {difference}");
            let places = [&address.place, &first_address.place];
            cx.report_at_both(Code::InvalidBrokers, places, message, help);
        }
    }

    if has_errors {
        None
    } else {
        Some(local_brokers)
    }
}

/// The Services that the lists name instead of pods, each once, in their order.
fn listed_services(brokers: &[(&Spanned<String>, LocalBroker)]) -> Vec<String> {
    let mut services: Vec<String> = Vec::new();
    for (_, broker) in brokers.iter().filter(|(_, broker)| broker.pod.is_none()) {
        if !services.contains(&broker.service) {
            services.push(broker.service.clone());
        }
    }
    services
}

/// The name of the StatefulSet behind Services: `kafka` for `kafka0` and `kafka1`.
fn stateful_set_name(services: &[String]) -> String {
    let Some((first_service, other_services)) = services.split_first() else {
        return String::new();
    };
    if other_services.is_empty() {
        return first_service.clone();
    }

    let mut common_prefix = first_service.clone();
    for service in other_services {
        while !service.starts_with(&common_prefix) {
            common_prefix.pop();
        }
    }
    match common_prefix.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-') {
        "" => "kafka".to_owned(),
        name => name.to_owned(),
    }
}

/// The broker that a `host:port` means; `None` if it is external. The error has the reason and the
/// help.
fn parse_broker_if_local(
    address: &str,
    cluster_dns: ClusterDns<'_>,
) -> Result<Option<LocalBroker>, InvalidBroker> {
    let invalid_broker = |reason: String| InvalidBroker {
        reason,
        help: advice!(
            "to let fabkube run Kafka, write `Kafka: {{Brokers: [kafka:9092]}}`; if you run Kafka \
             yourself, list its brokers, and write `kafka: {{create: false}}` in {}\n\
             Kafka also needs a system channel: `fabkube init DIR --consensus kafka` writes a \
             complete example",
            ValuesFile
        ),
    };
    let HostPort { host, port } = address.parse().map_err(invalid_broker)?;
    let host = addresses::normalize_host(&host);

    if addresses::is_loopback(&host) {
        return Err(invalid_broker(loopback_reason(address)));
    }
    if host.parse::<std::net::IpAddr>().is_ok() {
        return Ok(None);
    }
    addresses::check_host(&host).map_err(invalid_broker)?;

    let Some(ClusterHost {
        pod,
        service,
        namespace,
    }) = parse_cluster_host(&host, cluster_dns)
    else {
        return Ok(None);
    };
    let namespace = match namespace {
        Some(namespace) => namespace,
        None => default_namespace(address, &host, port, cluster_dns)?,
    };

    let stateful_set = pod.as_ref().map_or(service, |pod| &pod.stateful_set);
    names::check_dns_1035_label(stateful_set, names::MAX_STATEFUL_SET_NAME_LENGTH)
        .and_then(|()| names::check_dns_1035_label(service, names::MAX_LABEL_LENGTH))
        .and_then(|()| names::check_namespace(namespace))
        .map_err(|reason| invalid_broker(format!("invalid broker `{address}`: {reason}")))?;

    let (_first_label, domain) = host.split_once('.').unwrap_or_default();
    Ok(Some(LocalBroker {
        service: service.to_owned(),
        namespace: namespace.to_owned(),
        pod,
        domain: domain.to_owned(),
        port,
    }))
}

/// The parts of a host name in the cluster: `[pod.]service[.namespace]`.
struct ClusterHost<'h> {
    pod: Option<PodName>,
    service: &'h str,
    namespace: Option<&'h str>,
}

fn parse_cluster_host<'h>(host: &'h str, cluster_dns: ClusterDns<'_>) -> Option<ClusterHost<'h>> {
    let cluster_suffix = format!(".svc.{}", cluster_dns.cluster_domain);
    let host_without_suffix = host
        .strip_suffix(&cluster_suffix)
        .or_else(|| host.strip_suffix(".svc"));
    let has_svc_suffix = host_without_suffix.is_some();
    let is_namespace = |label: &str| has_svc_suffix || cluster_dns.namespaces.contains(label);

    let dns_labels: Vec<&str> = host_without_suffix.unwrap_or(host).split('.').collect();
    match dns_labels[..] {
        [service] if !has_svc_suffix => Some(ClusterHost {
            pod: None,
            service,
            namespace: None,
        }),
        [service, namespace] if is_namespace(namespace) => Some(ClusterHost {
            pod: None,
            service,
            namespace: Some(namespace),
        }),
        [pod, service] => Some(ClusterHost {
            pod: Some(parse_pod_name(pod)?),
            service,
            namespace: None,
        }),
        [pod, service, namespace] => Some(ClusterHost {
            pod: Some(parse_pod_name(pod)?),
            service,
            namespace: Some(namespace),
        }),
        _ => None,
    }
}

fn loopback_reason(broker: &str) -> String {
    let default_brokers = versions::DEFAULT_VERSION
        .configtxgen_defaults()
        .kafka_brokers;
    let default_note = if default_brokers.contains(&broker) {
        ", the default of `Kafka.Brokers`"
    } else {
        ""
    };
    format!("orderers cannot reach a broker at the loopback address `{broker}`{default_note}")
}

/// The namespace of a broker that names none: that of the orderers, if they all share one.
fn default_namespace<'a>(
    address: &str,
    host: &str,
    port: u16,
    cluster_dns: ClusterDns<'a>,
) -> Result<&'a str, InvalidBroker> {
    let orderer_namespaces: Vec<&str> = cluster_dns.orderer_namespaces.iter().copied().collect();
    if let [only_namespace] = orderer_namespaces[..] {
        return Ok(only_namespace);
    }

    let reason = if orderer_namespaces.is_empty() {
        format!(
            "`{address}` has no namespace, and there are no orderers whose namespace could be used"
        )
    } else {
        format!(
            "`{address}` has no namespace, and orderers are in several: `{}`",
            orderer_namespaces.join("`, `")
        )
    };
    let example_namespace = orderer_namespaces.first().unwrap_or(&"default");
    let help = advice!("add the namespace: `{host}.{example_namespace}:{port}`");
    Err(InvalidBroker { reason, help })
}

/// Splits a pod's name such as `kafka-0` into its StatefulSet and its number; `None` if the label
/// has another form.
fn parse_pod_name(label: &str) -> Option<PodName> {
    let (stateful_set, number) = label.rsplit_once('-')?;
    let ordinal: usize = number
        .parse()
        .ok()
        .filter(|ordinal: &usize| ordinal.to_string() == number)?;
    (!stateful_set.is_empty()).then(|| PodName {
        stateful_set: stateful_set.to_owned(),
        ordinal,
    })
}

/// Why two brokers belong to different Kafka clusters, and the help.
fn cluster_mismatch(first: &LocalBroker, second: &LocalBroker) -> Option<Mismatch> {
    let mixes_pod_and_service = first.pod.is_some() != second.pod.is_some();
    if mixes_pod_and_service {
        return Some(Mismatch {
            difference: "cannot be mixed: one is a pod, the other a Service".to_owned(),
            help: "list either all pods, or only their Service".to_owned(),
        });
    }

    let differing_part = match (&first.pod, &second.pod) {
        (Some(first_pod), Some(second_pod))
            if first_pod.stateful_set != second_pod.stateful_set =>
        {
            "StatefulSet"
        }
        (Some(_), Some(_)) if first.service != second.service => "Service",
        _ if first.namespace != second.namespace => "namespace",
        _ if first.port != second.port => "port",
        _ => return None,
    };
    let help = format!(
        "use the same {differing_part} for all brokers, in every channel: a network has one Kafka \
         cluster"
    );
    Some(Mismatch {
        difference: format!("have different {differing_part}s"),
        help,
    })
}

/// The number of brokers; `None` if the numbers of their pods have a gap, which is reported.
fn count_consecutive_pods(
    cx: &Context<'_>,
    stateful_set: &str,
    brokers: &[(&Spanned<String>, LocalBroker)],
) -> Option<usize> {
    let addresses_by_ordinal: BTreeMap<usize, &Spanned<String>> = brokers
        .iter()
        .filter_map(|(address, broker)| broker.pod.as_ref().map(|pod| (pod.ordinal, *address)))
        .collect();
    let count = addresses_by_ordinal.len();
    let first_gap = (0..count).find(|ordinal| !addresses_by_ordinal.contains_key(ordinal));
    if let Some(missing_ordinal) = first_gap
        && let Some((last_ordinal, last_address)) = addresses_by_ordinal.last_key_value()
    {
        let missing_pod = format!("{stateful_set}-{missing_ordinal}");
        let message = format!(
            "the brokers include the pod `{stateful_set}-{last_ordinal}`, but not `{missing_pod}`"
        );
        let help = format!(
            "add the pod `{missing_pod}`: a StatefulSet numbers its pods from 0 without a gap"
        );
        cx.report_at(Code::InvalidBrokers, &last_address.place, message, help);
        return None;
    }
    Some(count)
}

/// Notes brokers that fabkube does not run.
fn report_external_brokers(cx: &Context<'_>, brokers: &[&Spanned<String>]) {
    if let Some(first) = brokers.first() {
        let unique_addresses: BTreeSet<&str> =
            brokers.iter().map(|broker| broker.as_str()).collect();
        let message = format!(
            "no Kafka is rendered, because the brokers are external: `{}`",
            Vec::from_iter(unique_addresses).join("`, `")
        );
        let help = "if someone else runs these brokers, ignore this note; to let fabkube run \
                    Kafka, write `Kafka: {Brokers: [kafka:9092]}`";
        cx.report_at(Code::AmbiguousBrokers, &first.place, message, help);
    }
}

/// `kafka-0.example.com` could also be an external host, so an unknown namespace is reported.
fn warn_if_namespace_unknown(
    cx: &Context<'_>,
    layout: &KafkaLayout,
    address: &Spanned<String>,
    cluster_dns: ClusterDns<'_>,
) {
    let namespace = layout.namespace.as_str();
    let is_fully_qualified = addresses::is_in_domain(&layout.domain, "svc")
        || layout.domain.ends_with(cluster_dns.cluster_domain);
    let lists_each_broker = layout.listed_broker_count.is_some();
    let is_known_namespace = namespace == "default" || cluster_dns.namespaces.contains(namespace);

    if lists_each_broker && !is_fully_qualified && !is_known_namespace {
        let message = format!(
            "`{address}` is treated as a pod, so Kafka is rendered in the namespace `{namespace}`"
        );
        let help = advice!(
            "if someone else runs the brokers, write `kafka: {{create: false}}` in {}",
            ValuesFile
        );
        cx.report_at(Code::AmbiguousBrokers, &address.place, message, help);
    }
}
