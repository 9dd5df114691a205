//! Runs single steps, for tests. See [`crate::sample`].

use super::cluster::namespaces;
use super::context::Context;
use super::kafka;
use super::topology::Topology;
use fabkube_diagnostics::Problems;
use fabkube_network::{Consensus, Network, Stage};
use fabkube_project::Inputs;
use fabkube_yaml::Spanned;

/// Runs a step on inputs. Returns its result and the reported problems.
pub(crate) fn in_context<T>(
    inputs: &Inputs,
    step: impl FnOnce(&Context<'_>) -> T,
) -> (T, Problems) {
    let cx = Context::new(
        inputs,
        crate::sample::NO_LOCK,
        Stage::Deployment,
        Problems::new(),
    );
    let result = step(&cx);
    (result, cx.problems.into_inner())
}

/// Changes an existing network to use these Kafka brokers.
pub(crate) fn with_kafka_brokers(cx: &Context<'_>, network: Network, brokers: &[&str]) -> Network {
    let mut network = network;
    for orderer in network
        .channels
        .iter_mut()
        .filter_map(|channel| channel.config.orderer.as_mut())
    {
        let brokers = brokers
            .iter()
            .map(|broker| Spanned::without_place((*broker).to_owned()))
            .collect();
        orderer.consensus = Consensus::Kafka { brokers };
    }
    let topology = Topology::new(cx);
    network.kafka = kafka::resolve(cx, &network.channels, &topology.orgs);
    network.topic_replicas = Some(kafka::topic_replicas(network.kafka.as_ref()));
    if let Some(kafka) = &network.kafka {
        let has_one = |of: &fabkube_network::Namespace| of.name == kafka.pods.namespace;
        if !network.namespaces.iter().any(has_one) {
            network
                .namespaces
                .push(namespaces::kafka_namespace(cx, kafka));
        }
    }
    network
}
