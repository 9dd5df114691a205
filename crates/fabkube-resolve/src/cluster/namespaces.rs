//! The namespaces of a network. `topology::placement` decides which org is in which.

use super::network_policies::PolicyBuilder;
use crate::context::Context;
use crate::endpoints::ordering::Genesis;
use crate::plan::NetworkLayout;
use crate::pod::settings;
use crate::topology::placement::{NamespacePlacement, is_system_namespace};
use fabkube_diagnostics::{Code, Place, Problem, advice, command};
use fabkube_network::agent::AgentConfig;
use fabkube_network::{
    Addressing, Channel, DisruptionBudget, GenesisSecret, Kafka, LimitRange, Namespace, Org,
    PodSecurity, PodTemplate, Role, names,
};
use fabkube_project::values::is_default;
use fabkube_yaml::Spanned;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Every namespace with objects of the network. Those of orgs come first, in their order.
pub(crate) fn build(
    cx: &Context<'_>,
    layout: &NetworkLayout<'_>,
    orgs: &[Org],
    job_pods: &BTreeMap<String, PodTemplate>,
    agents: &AgentConfig,
) -> Vec<Namespace> {
    let mut namespaces = org_namespaces(cx, layout, orgs, |namespace| {
        required_pod_security(namespace, orgs, layout.kafka.as_ref(), job_pods, agents)
    });
    namespaces.extend(chaincode_job_namespaces(cx, orgs, &namespaces));
    if let Some(kafka) = &layout.kafka
        && !has_namespace(&namespaces, &kafka.pods.namespace)
    {
        namespaces.push(kafka_namespace(cx, kafka));
    }

    let policy_builder = PolicyBuilder::new(cx, &namespaces, orgs, layout.kafka.as_ref());
    for namespace in &mut namespaces {
        namespace.network_policies = policy_builder.for_namespace(namespace);
    }

    add_external_services(cx, layout, &mut namespaces);
    namespaces
}

fn add_external_services(
    cx: &Context<'_>,
    layout: &NetworkLayout<'_>,
    namespaces: &mut Vec<Namespace>,
) {
    for (namespace_name, service) in &layout.external_nodes.services {
        // The Services of external nodes may be in namespaces with nothing else in them.
        if !has_namespace(namespaces, namespace_name) {
            let labels = names::network_wide_labels(&cx.network_name, "fabric", "network");
            namespaces.push(Namespace {
                labels,
                ..empty_namespace(cx, namespace_name, PodSecurity::Restricted)
            });
        }
        for namespace in namespaces.iter_mut() {
            if namespace.name == *namespace_name {
                namespace.external_services.push(service.clone());
            }
        }
    }
}

fn has_namespace(namespaces: &[Namespace], name: &str) -> bool {
    namespaces.iter().any(|namespace| namespace.name == name)
}

/// The namespaces of orgs.
fn org_namespaces(
    cx: &Context<'_>,
    layout: &NetworkLayout<'_>,
    all_orgs: &[Org],
    pod_security_of: impl Fn(&str) -> PodSecurity,
) -> Vec<Namespace> {
    let orgs_by_namespace = group_by_namespace(all_orgs);
    let orderers_per_namespace: Vec<usize> = orgs_by_namespace
        .iter()
        .map(|(_, orgs)| count_orderers(orgs))
        .collect();
    let max_unavailable_per_namespace = divide_disruption_budget(
        max_unavailable_orderers(all_orgs, &layout.channels),
        &orderers_per_namespace,
    );

    let mut namespaces = Vec::new();
    for (index, (name, orgs)) in orgs_by_namespace.into_iter().enumerate() {
        let owner_org_name = match (&layout.topology.placement, orgs.as_slice()) {
            (NamespacePlacement::PerOrg(_), [org]) => Some(org.name.as_str()),
            _ => None,
        };
        let pod_security = pod_security_of(name);
        let hosts_config_map_labels = (cx.addressing == Addressing::Domain)
            .then(|| names::network_wide_labels(&cx.network_name, "fabric", "hosts"));

        let mut namespace = Namespace {
            hosts_config_map_labels,
            labels: names::namespace_labels(&cx.network_name, pod_security, owner_org_name),
            ..empty_namespace(cx, name, pod_security)
        };
        if orderers_per_namespace[index] > 0 {
            namespace.genesis = layout
                .ordering
                .genesis
                .as_ref()
                .map(|genesis| genesis_secret(cx, genesis));
            namespace.orderers_budget = Some(orderers_budget(
                cx,
                orderers_per_namespace[index],
                max_unavailable_per_namespace[index],
            ));
        }
        namespaces.push(namespace);
    }
    namespaces
}

fn group_by_namespace(orgs: &[Org]) -> Vec<(&str, Vec<&Org>)> {
    let mut groups: Vec<(&str, Vec<&Org>)> = Vec::new();
    for org in orgs {
        match groups
            .iter_mut()
            .find(|(namespace, _)| *namespace == org.namespace)
        {
            Some((_, members)) => members.push(org),
            None => groups.push((&org.namespace, vec![org])),
        }
    }
    groups
}

/// The strictest level that admits all pods in a namespace of orgs.
fn required_pod_security(
    namespace: &str,
    orgs: &[Org],
    kafka: Option<&Kafka>,
    job_templates_by_namespace: &BTreeMap<String, PodTemplate>,
    agents: &AgentConfig,
) -> PodSecurity {
    let kafka_workloads = kafka
        .into_iter()
        .flat_map(|kafka| [&kafka.pods.workload, &kafka.zookeeper.pods.workload]);
    let operator_workloads = agents
        .operator
        .iter()
        .flat_map(|operator| operator.workloads.values());
    let mut levels: Vec<PodSecurity> = orgs
        .iter()
        .flat_map(Org::workloads)
        .chain(kafka_workloads)
        .chain(operator_workloads)
        .filter(|workload| workload.namespace == namespace)
        .map(|workload| workload.pod.security)
        .collect();
    if let Some(job_template) = job_templates_by_namespace.get(namespace) {
        levels.push(job_template.pod.security);
    }

    let has_chaincode_jobs = orgs
        .iter()
        .filter_map(Org::k8s_builder)
        .any(|builder| builder.namespace == namespace);
    if has_chaincode_jobs {
        levels.push(CHAINCODE_JOB_SECURITY);
    }

    let most_permissive = levels.into_iter().max();
    most_permissive.unwrap_or(PodSecurity::Restricted)
}

/// A separate namespace for Kafka and ZooKeeper, for use when no org is in theirs.
pub(crate) fn kafka_namespace(cx: &Context<'_>, kafka: &Kafka) -> Namespace {
    let Kafka {
        pods, zookeeper, ..
    } = kafka;
    let pod_security = pods.pod.security.max(zookeeper.pods.pod.security);
    empty_namespace(cx, &pods.namespace, pod_security)
}

/// The namespaces of chaincode Jobs, if no org is in them. The pods of these Jobs request no
/// resources, so the namespace sets defaults.
fn chaincode_job_namespaces(
    cx: &Context<'_>,
    orgs: &[Org],
    existing_namespaces: &[Namespace],
) -> Vec<Namespace> {
    let mut new_names: Vec<&str> = Vec::new();
    for builder in orgs.iter().filter_map(Org::k8s_builder) {
        let name = builder.namespace.as_str();
        if !new_names.contains(&name) && !has_namespace(existing_namespaces, name) {
            new_names.push(name);
        }
    }

    let limits = LimitRange {
        // The LimitRange shares the name of the builder's ServiceAccount.
        name: names::k8s_builder_account(&cx.network_name),
        resources: settings::resources(cx, &cx.inputs.values.settings.chaincode.resources),
    };
    new_names
        .into_iter()
        .map(|name| Namespace {
            // A system namespace such as `default` gets no limits, because they would also apply
            // to the pods of other applications.
            limits: (!is_system_namespace(name)).then(|| limits.clone()),
            ..empty_namespace(cx, name, CHAINCODE_JOB_SECURITY)
        })
        .collect()
}

/// How many orderers may be down at once: as many as every channel tolerates. Without channels, as
/// many as Raft will tolerate.
fn max_unavailable_orderers(orgs: &[Org], channels: &[Channel]) -> usize {
    let orderer_count = count_orderers(&orgs.iter().collect::<Vec<_>>());
    channels
        .iter()
        .filter_map(|channel| channel.config.consensus())
        .map(|consensus| consensus.tolerated_failures(orderer_count))
        .min()
        .unwrap_or(orderer_count.saturating_sub(1) / 2)
}

/// Whether a namespace is rendered. Namespaces that exist in every cluster are neither created nor
/// labelled: the labels could keep other pods there from starting.
fn should_create(cx: &Context<'_>, name: &str) -> bool {
    cx.inputs.values.settings.namespaces.create.value && !is_system_namespace(name)
}

/// The namespaces that are rendered although the user has not asked for that.
pub(crate) fn created_by_default(
    cx: &Context<'_>,
    placement: &NamespacePlacement<'_>,
    orgs: &[Org],
    namespaces: &[Namespace],
) -> Vec<Spanned<String>> {
    if !is_default(&cx.inputs.values.settings.namespaces.create) {
        return Vec::new();
    }

    let place_of = |namespace: &str| {
        let org = orgs.iter().find(|org| org.namespace == namespace)?;
        let setting = match placement {
            NamespacePlacement::Single(_) => place_of_name(cx),
            NamespacePlacement::PerOrg(namespaces_by_org) => namespaces_by_org
                .iter()
                .find(|(_, name)| name.value == namespace)
                .map(|(_, name)| name.place.clone()),
        };
        Some(setting.unwrap_or_else(|| org.place.clone()))
    };
    namespaces
        .iter()
        .filter(|namespace| namespace.create)
        .map(|Namespace { name, .. }| {
            Spanned::new(name.clone(), place_of(name).unwrap_or_default())
        })
        .collect()
}

/// Warns of namespaces whose pods need more than the Pod Security level `restricted`, but which
/// fabkube neither creates nor labels: their owner must allow that level.
pub(crate) fn warn_of_missing_pod_security_labels(cx: &Context<'_>, namespaces: &[Namespace]) {
    for namespace in namespaces {
        if namespace.create || namespace.pod_security == PodSecurity::Restricted {
            continue;
        }

        let label = names::POD_SECURITY_ENFORCE_LABEL;
        let level = namespace.pod_security.as_str();
        let message = format!(
            "fabkube does not create or label the namespace `{}`, but its pods need the Pod \
             Security level `{level}`",
            namespace.name
        );
        // `--overwrite` is needed, because most existing namespaces already have this label.
        let help = advice!(
            "if the namespace does not allow this level yet, run {}",
            command::kubectl(format!(
                "label --overwrite namespace {} {label}={level}",
                namespace.name
            ))
        );
        cx.report(
            Problem::new(Code::PodSecurityLevel, message)
                .at_places(place_that_prevents_creation(cx))
                .help(help),
        );
    }
}

/// The setting or option because of which fabkube does not create a namespace.
fn place_that_prevents_creation(cx: &Context<'_>) -> Option<Place> {
    let create = &cx.inputs.values.settings.namespaces.create;
    if create.value {
        place_of_name(cx)
    } else {
        Some(create.place.clone())
    }
}

/// The setting or option that names the common namespace; `None` if it is the default one.
fn place_of_name(cx: &Context<'_>) -> Option<Place> {
    let settings = &cx.inputs.values.settings.namespaces;
    if let Some(cli_namespace) = &cx.inputs.namespace {
        Some(Place::cli_option(&format!("-n {cli_namespace}")))
    } else if is_default(&settings.name) {
        None
    } else {
        Some(settings.name.place.clone())
    }
}

/// The Pod Security level of chaincode Jobs. The pods of fabric-builder-k8s specify neither users
/// nor privileges (fabric-builder-k8s `internal/util/k8s.go`, getChaincodeJobSpec).
const CHAINCODE_JOB_SECURITY: PodSecurity = PodSecurity::Baseline;

/// A namespace without orgs.
fn empty_namespace(cx: &Context<'_>, name: &str, pod_security: PodSecurity) -> Namespace {
    Namespace {
        name: name.to_owned(),
        create: should_create(cx, name),
        pod_security,
        orderers_budget: None,
        genesis: None,
        hosts_config_map_labels: None,
        limits: None,
        network_policies: Vec::new(),
        external_services: Vec::new(),
        labels: names::namespace_labels(&cx.network_name, pod_security, None),
    }
}

fn count_orderers(orgs: &[&Org]) -> usize {
    orgs.iter().flat_map(|org| org.orderers()).count()
}

/// The Secret with the genesis block, for every namespace in which an orderer mounts it.
fn genesis_secret(cx: &Context<'_>, genesis: &Genesis) -> GenesisSecret {
    let Genesis {
        channel,
        secret: name,
    } = genesis;
    GenesisSecret {
        name: name.clone(),
        labels: names::node_labels(&cx.network_name, Role::Orderer, None),
        channel: channel.clone(),
    }
}

/// The disruption budget for all orderers of a namespace, whichever org they belong to.
fn orderers_budget(
    cx: &Context<'_>,
    orderer_count: usize,
    tolerated_failures: usize,
) -> DisruptionBudget {
    DisruptionBudget::new(
        names::node_group(&cx.network_name, Role::Orderer),
        names::node_labels(&cx.network_name, Role::Orderer, None),
        names::orderers_selector(&cx.network_name),
        orderer_count,
        tolerated_failures,
    )
}

/// Divides `total` among namespaces with `orderer_counts` orderers each. A budget applies to one
/// namespace, but the consensus spans all of them, so the shares add up to what it tolerates.
/// Each namespace gets one while they last, the largest first.
fn divide_disruption_budget(total: usize, orderer_counts: &[usize]) -> Vec<usize> {
    let mut shares = vec![0; orderer_counts.len()];
    for _ in 0..total {
        // Among equal shares, the namespace with the most orderers comes first.
        let recipient = (0..orderer_counts.len())
            .filter(|&i| shares[i] < orderer_counts[i])
            .min_by_key(|&i| (shares[i], Reverse(orderer_counts[i])));
        let Some(recipient) = recipient else {
            break;
        };
        shares[recipient] += 1;
    }
    shares
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disruption_budgets_sum_to_the_fault_tolerance() {
        for (whole, held, dealt) in [
            (1, vec![3], vec![1]),
            (1, vec![0, 3, 0], vec![0, 1, 0]),
            (1, vec![1, 1, 1], vec![1, 0, 0]),
            (1, vec![1, 2], vec![0, 1]),
            (2, vec![4, 1], vec![1, 1]),
            (3, vec![2, 5], vec![1, 2]),
            (0, vec![1], vec![0]),
            (9, vec![1, 2], vec![1, 2]),
            (1, vec![], vec![]),
        ] {
            assert_eq!(
                divide_disruption_budget(whole, &held),
                dealt,
                "{whole} among {held:?}"
            );
        }
    }
}
