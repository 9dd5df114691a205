//! Finds out what the channels' lists of Kafka brokers mean: pods of a StatefulSet in this cluster,
//! a Service over all of them, or external brokers. `super` builds the pods.

#[cfg(test)]
mod tests;

use crate::diag::{Code, Place};
use crate::network::fabric::versions;
use crate::network::resolve::context::Context;
use crate::network::{HostPort, addresses, names};
use crate::yaml::Spanned;
use std::collections::{BTreeMap, BTreeSet};

/// The Kafka cluster that the lists of brokers describe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KafkaLayout {
    /// The name of the brokers' StatefulSet.
    pub name: String,
    /// The name of the headless Service, which gives each pod its DNS name.
    pub headless: String,
    pub namespace: String,
    pub port: u16,
    /// The part of each broker's host name that follows `<pod>.`.
    pub domain: String,
    /// How many brokers the channels list; `None` if they list one Service for all.
    pub listed_brokers: Option<usize>,
    /// The name of the Service for all brokers; `None` unless the channels list that Service.
    pub service: Option<String>,
    /// The name of a Service for each broker, if the channels list brokers as in Docker's networks
    /// (`kafka0`, `kafka1`); otherwise empty.
    pub services: Vec<String>,
    /// Where the first broker is written in configtx.yaml.
    pub place: Place,
}

/// The network's cluster domain and namespaces, which decide what a broker's host means.
#[derive(Clone, Copy, Debug)]
pub(super) struct NetworkNames<'a> {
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
    pod: Option<(String, usize)>,
    service: String,
    namespace: String,
    /// The host without the pod.
    domain: String,
    port: u16,
}

/// The Kafka cluster that the brokers of all channels describe; `None` if there are no brokers, if
/// they are external, or if they are invalid, which is reported.
pub(super) fn layout(
    cx: &Context<'_>,
    brokers: &[&Spanned<String>],
    around: NetworkNames<'_>,
) -> Option<KafkaLayout> {
    let here = local_brokers(cx, brokers, around)?;
    let (first, broker) = here.first()?;
    let services = services(&here);
    let (name, headless, domain, named) = if let Some((set, _)) = &broker.pod {
        (
            set.clone(),
            broker.service.clone(),
            broker.domain.clone(),
            Some(counted(cx, set, &here)?),
        )
    } else {
        let name = common_name(&services);
        let headless = format!("{name}-headless");
        let domain = addresses::service_fqdn(&headless, &broker.namespace, around.cluster_domain);
        let named = (services.len() > 1).then_some(services.len());
        (name, headless, domain, named)
    };
    let (service, services) = match services.as_slice() {
        [only] => (Some(only.clone()), Vec::new()),
        _ => (None, services),
    };
    let asked = KafkaLayout {
        name,
        headless,
        namespace: broker.namespace.clone(),
        port: broker.port,
        domain,
        listed_brokers: named,
        service,
        services,
        place: first.place.clone(),
    };
    note_unknown_namespace(cx, &asked, first, around);
    Some(asked)
}

/// Each broker with its meaning, if all are valid and belong to one Kafka cluster that fabkube
/// runs.
fn local_brokers<'b>(
    cx: &Context<'_>,
    brokers: &[&'b Spanned<String>],
    around: NetworkNames<'_>,
) -> Option<Vec<(&'b Spanned<String>, LocalBroker)>> {
    let mut here: Vec<(&Spanned<String>, LocalBroker)> = Vec::new();
    let mut elsewhere: Vec<&Spanned<String>> = Vec::new();
    let mut wrong = false;
    for broker in brokers {
        match meaning(broker, around) {
            Ok(Some(one)) => here.push((broker, one)),
            Ok(None) => elsewhere.push(broker),
            Err((reason, help)) => {
                wrong = true;
                cx.report_at(Code::InvalidBrokers, &broker.place, reason, help);
            }
        }
    }
    let Some((first, first_meaning)) = here.first() else {
        note_elsewhere(cx, &elsewhere);
        return None;
    };
    for other in &elsewhere {
        wrong = true;
        let message = format!("`{first}` is a broker that fabkube runs, but `{other}` is external");
        let help = "list only pods of one StatefulSet; if someone else runs all brokers, write \
                    `kafka: {create: false}` in values.yaml";
        let places = [&other.place, &first.place];
        cx.report_at_both(Code::InvalidBrokers, places, message, help);
    }
    for (other, other_meaning) in &here {
        if let Some((difference, help)) = difference(first_meaning, other_meaning) {
            wrong = true;
            let message = format!("the brokers `{first}` and `{other}` {difference}");
            let places = [&other.place, &first.place];
            cx.report_at_both(Code::InvalidBrokers, places, message, help);
        }
    }
    if wrong { None } else { Some(here) }
}

/// The Services that the lists name instead of pods, each once, in their order.
fn services(here: &[(&Spanned<String>, LocalBroker)]) -> Vec<String> {
    let mut services: Vec<String> = Vec::new();
    for (_, one) in here.iter().filter(|(_, one)| one.pod.is_none()) {
        if !services.contains(&one.service) {
            services.push(one.service.clone());
        }
    }
    services
}

/// The name of the StatefulSet behind Services: `kafka` for `kafka0` and `kafka1`.
fn common_name(services: &[String]) -> String {
    let Some((first, others)) = services.split_first() else {
        return String::new();
    };
    if others.is_empty() {
        return first.clone();
    }
    let end = (0..=first.len())
        .rfind(|end| others.iter().all(|other| other.starts_with(&first[..*end])))
        .unwrap_or_default();
    let common = first[..end].trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');
    if common.is_empty() { "kafka" } else { common }.to_owned()
}

/// The broker that a `host:port` means; `None` if it is external. The error has the reason and the
/// help.
fn meaning(
    broker: &str,
    around: NetworkNames<'_>,
) -> Result<Option<LocalBroker>, (String, String)> {
    const HELP: &str = "to let fabkube run Kafka, write `Kafka: {Brokers: [kafka:9092]}`; if you \
                        run Kafka yourself, list its brokers, and write `kafka: {create: false}` \
                        in values.yaml";
    let with_help = |reason: String| (reason, HELP.to_owned());
    let HostPort { host, port } = broker.parse().map_err(with_help)?;
    let host = addresses::plain(&host);
    if addresses::is_loopback(&host) {
        let is_default = versions::DEFAULT
            .configtxgen()
            .kafka_brokers
            .contains(&broker);
        let why = if is_default {
            ", the default of `Kafka.Brokers`"
        } else {
            ""
        };
        return Err(with_help(format!(
            "orderers cannot reach a broker at the loopback address `{broker}`{why}"
        )));
    }
    if host.parse::<std::net::IpAddr>().is_ok() {
        return Ok(None);
    }
    addresses::check_host(&host).map_err(with_help)?;
    let full = format!(".svc.{}", around.cluster_domain);
    let short = host
        .strip_suffix(&full)
        .or_else(|| host.strip_suffix(".svc"));
    let labels: Vec<&str> = short.unwrap_or(&host).split('.').collect();
    let numbered = labels.first().and_then(|label| numbered(label));
    let (pod, service, namespace) = match (labels.as_slice(), numbered) {
        ([service], _) if short.is_none() => (None, *service, None),
        ([service, namespace], _) if short.is_some() || around.namespaces.contains(namespace) => {
            (None, *service, Some(*namespace))
        }
        ([_, service], Some(pod)) => (Some(pod), *service, None),
        ([_, service, namespace], Some(pod)) => (Some(pod), *service, Some(*namespace)),
        _ => return Ok(None),
    };
    let namespace = match namespace {
        Some(namespace) => namespace,
        None => default_namespace(broker, &host, port, around)?,
    };

    let set = pod.as_ref().map_or(service, |(set, _)| set);
    names::check_label(set, names::STATEFUL_SET_LIMIT)
        .and_then(|()| names::check_label(service, names::LABEL_LIMIT))
        .and_then(|()| names::check_namespace(namespace))
        .map_err(|reason| with_help(format!("invalid broker `{broker}`: {reason}")))?;
    let domain = host
        .split_once('.')
        .map_or("", |(_, domain)| domain)
        .to_owned();
    Ok(Some(LocalBroker {
        service: service.to_owned(),
        namespace: namespace.to_owned(),
        pod,
        domain,
        port,
    }))
}

/// The namespace of a broker that names none: that of the orderers, if they all share one.
fn default_namespace<'a>(
    broker: &str,
    host: &str,
    port: u16,
    around: NetworkNames<'a>,
) -> Result<&'a str, (String, String)> {
    let known: Vec<&str> = around.orderer_namespaces.iter().copied().collect();
    let reason = match known[..] {
        [only] => return Ok(only),
        [] => format!(
            "`{broker}` has no namespace, and there are no orderers whose namespace could be used"
        ),
        _ => format!(
            "`{broker}` has no namespace, and orderers are in several: `{}`",
            known.join("`, `")
        ),
    };
    let example = known.first().unwrap_or(&"default");
    let help = format!("add the namespace: `{host}.{example}:{port}`");
    Err((reason, help))
}

/// Splits a pod's name such as `kafka-0` into its StatefulSet and its number; `None` if the label
/// has another form.
fn numbered(label: &str) -> Option<(String, usize)> {
    let (set, number) = label.rsplit_once('-')?;
    let ordinal: usize = number
        .parse()
        .ok()
        .filter(|ordinal: &usize| ordinal.to_string() == number)?;
    (!set.is_empty()).then(|| (set.to_owned(), ordinal))
}

/// Why two brokers belong to different Kafka clusters, and the help.
fn difference(one: &LocalBroker, other: &LocalBroker) -> Option<(String, String)> {
    let what = match (&one.pod, &other.pod) {
        (Some(_), None) | (None, Some(_)) => {
            return Some((
                "cannot be mixed: one is a pod, the other a Service".to_owned(),
                "list either all pods, or only their Service".to_owned(),
            ));
        }
        (Some((set, _)), Some((other_set, _))) if set != other_set => "StatefulSet",
        (Some(_), _) if one.service != other.service => "Service",
        _ if one.namespace != other.namespace => "namespace",
        _ if one.port != other.port => "port",
        _ => return None,
    };
    let help = format!(
        "use the same {what} for all brokers, in every channel: a network has one Kafka cluster"
    );
    Some((format!("have different {what}s"), help))
}

/// The number of brokers; `None` if the numbers of their pods have a gap, which is reported.
fn counted(cx: &Context<'_>, set: &str, here: &[(&Spanned<String>, LocalBroker)]) -> Option<usize> {
    let pods = here
        .iter()
        .filter_map(|(broker, one)| one.pod.as_ref().map(|(_, number)| (*number, *broker)));
    let numbers: BTreeMap<usize, &Spanned<String>> = pods.collect();
    let Some(missing) = (0..numbers.len()).find(|number| !numbers.contains_key(number)) else {
        return Some(numbers.len());
    };
    if let Some((highest, broker)) = numbers.last_key_value() {
        let message =
            format!("the brokers include the pod `{set}-{highest}`, but not `{set}-{missing}`");
        let help = format!(
            "add the pod `{set}-{missing}`: a StatefulSet numbers its pods from 0 without a gap"
        );
        cx.report_at(Code::InvalidBrokers, &broker.place, message, help);
    }
    None
}

/// Notes brokers that fabkube does not run.
fn note_elsewhere(cx: &Context<'_>, brokers: &[&Spanned<String>]) {
    if let Some(first) = brokers.first() {
        let names: BTreeSet<&str> = brokers.iter().map(|broker| broker.as_str()).collect();
        let names: Vec<&str> = names.into_iter().collect();
        let message = format!(
            "no Kafka is rendered, because the brokers are external: `{}`",
            names.join("`, `")
        );
        let help = "if someone else runs these brokers, ignore this note; to let fabkube run \
                    Kafka, write `Kafka: {Brokers: [kafka:9092]}`";
        cx.report_at(Code::AmbiguousBrokers, &first.place, message, help);
    }
}

/// `kafka-0.example.com` could also be an external host, so an unknown namespace is reported.
fn note_unknown_namespace(
    cx: &Context<'_>,
    asked: &KafkaLayout,
    first: &Spanned<String>,
    around: NetworkNames<'_>,
) {
    let namespace = asked.namespace.as_str();
    let in_full =
        addresses::is_in(&asked.domain, "svc") || asked.domain.ends_with(around.cluster_domain);
    if asked.listed_brokers.is_some()
        && !in_full
        && namespace != "default"
        && !around.namespaces.contains(namespace)
    {
        let message = format!(
            "`{first}` is treated as a pod, so Kafka is rendered in the namespace `{namespace}`"
        );
        let help =
            "if someone else runs the brokers, write `kafka: {create: false}` in values.yaml";
        cx.report_at(Code::AmbiguousBrokers, &first.place, message, help);
    }
}
