//! Checks the finished network without changing it.

mod collections;
mod consortium;
mod counterparts;
mod deployment;
mod hosts;
mod no_effect;
mod ordering;
mod orgs;
mod plugins;
mod sizes;
mod unique_names;
mod unused;

use super::chaincodes::k8s_builder;
use super::cluster::{namespaces, network_policies};
use super::context::Context;
use super::topology::Topology;
use super::topology::orgs::TopologyCompleteness;
use super::workloads::block_streams;
use fabkube_diagnostics::Stop;
use fabkube_network::{Network, Stage};

/// Runs all checks of the finished network. Those of the deployment as a whole run only if there
/// are no errors so far. Fails if any error has been reported.
pub(super) fn run(
    cx: &Context<'_>,
    topology: &Topology<'_>,
    network: &Network,
) -> Result<(), Stop> {
    let Network {
        orgs,
        channels,
        namespaces,
        ..
    } = network;
    let is_deployment_stage = cx.stage == Stage::Deployment;

    orgs::check_msp_ids(cx, orgs, channels);
    unique_names::check(cx, orgs, namespaces);
    hosts::check_aliases(cx, orgs);
    if is_deployment_stage {
        hosts::check_one_node_per_host(cx, orgs);
        network_policies::check(cx);
        k8s_builder::check_namespaces(cx, orgs);
    }
    let has_all_orgs_and_nodes = topology.completeness == TopologyCompleteness::Complete;
    if has_all_orgs_and_nodes {
        topology.placement.check_orgs(cx, &topology.orgs);
        orgs::check_settings_for_unknown_names(cx, orgs);
    }
    cx.stop_on_errors()?;

    if is_deployment_stage {
        deployment::check(cx, orgs, channels);
        no_effect::check(cx, network);
        unused::check(cx, network);
        sizes::check(cx, network);
        block_streams::check_limit(cx, network);
        counterparts::check(cx, network);
        plugins::check(cx, network);
        collections::check(cx, network);
        consortium::check(cx, network);
        orgs::warn_of_removed_members(cx, channels);
        namespaces::warn_of_missing_pod_security_labels(cx, namespaces);
    }
    cx.stop_on_errors()
}
