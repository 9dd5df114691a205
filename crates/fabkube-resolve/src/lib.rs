//! Resolves the user's files into a [`Network`], or reports everything that is wrong with them. It
//! reads no files and generates nothing. Each module uses only those above it in this file.
//!
//! Start reading at [`resolve()`].

mod others;
mod channel_selection;
mod context;
mod pod;
mod topology;
mod endpoints;
mod channels;
mod chaincodes;
mod kafka;
mod plan;
mod workloads;
mod cluster;
mod checks;

mod testing;
#[doc(hidden)]
pub mod sample;

#[cfg(test)]
mod tests;

use cluster::{external_secrets, namespaces};
use context::Context;
pub use context::cluster_domain;
use endpoints::exposure::Exposures;
use endpoints::ordering::OrderingService;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::{Network, Patch, Stage, StandaloneOrg};
use fabkube_project::Inputs;
use fabkube_project::lock::Lock;
use plan::NetworkLayout;
use pod::metadata;
use topology::Topology;
use workloads::{agents, monitoring, orgs};

/// Resolves the user's files into a [`Network`], as far as `stage` needs it. Adds all problems to
/// `problems`, and fails if there is an error. `previous` is the lock file of the last run, which
/// keeps node ports and bootstrap nodes stable.
pub fn resolve(
    inputs: &Inputs,
    previous: &Lock,
    stage: Stage,
    problems: &mut Problems,
) -> Result<Network, Stop> {
    let cx = Context::new(inputs, previous, stage, std::mem::take(problems));
    let network = build(&cx);
    *problems = cx.problems.into_inner();
    network
}

/// Builds each part of the network from the parts before it, and then checks the whole.
fn build(cx: &Context<'_>) -> Result<Network, Stop> {
    let layout = NetworkLayout::new(cx);
    let orgs = orgs::build(cx, &layout);
    let job_pods = agents::job_pods(cx, &orgs, &layout.external_nodes.ips_by_host);
    let agents = agents::resolve(cx, &orgs);
    let namespaces = namespaces::build(cx, &layout, &orgs, &job_pods, &agents);
    let kube_context = &cx.inputs.values.settings.kube_context;

    let network = Network {
        name: cx.network_name.clone(),
        fabric_version: cx.version,
        inferred_version_reason: channel_selection::inferred_version_reason(
            cx.inputs,
            &cx.selected_channels,
        ),
        tls: cx.tls,
        has_mutual_tls: cx.has_mutual_tls(),
        protects_volumes: cx.inputs.values.settings.protect_volumes,
        addressing: cx.addressing,
        kube_context: (!kube_context.is_empty()).then(|| kube_context.clone()),
        cluster_domain: cx.cluster_domain.clone(),
        common_labels: metadata::common_labels(cx),
        common_annotations: metadata::common_annotations(cx),
        patches: parse_patches(cx),
        custom: cx.inputs.values.settings.custom.to_value(),
        external_secrets: external_secrets::resolve(cx),
        openshift: cx.inputs.values.settings.openshift.enabled,
        common_namespace: layout.topology.placement.common_namespace(),
        namespaces_created_by_default: namespaces::created_by_default(
            cx,
            &layout.topology.placement,
            &orgs,
            &namespaces,
        ),
        namespaces,
        job_pods,
        agents,
        topic_replicas: layout
            .ordering
            .uses_kafka
            .then(|| kafka::topic_replicas(layout.kafka.as_ref())),
        monitoring: monitoring::for_network(cx, &orgs, &layout.channels, layout.kafka.as_ref()),
        new_port_allocations: layout.exposures.new_node_ports,
        external_nodes: layout.external_nodes.nodes,
        partner_namespaces: layout.external_nodes.partner_namespaces,
        orgs,
        channels: layout.channels,
        chaincodes: layout.chaincodes.list,
        kafka: layout.kafka,
    };

    checks::run(cx, &layout.topology, &network)?;
    Ok(network)
}

/// The user's patches. Call it after all containers have got their variables.
fn parse_patches(cx: &Context<'_>) -> Vec<Patch> {
    let mut patches: Vec<Patch> = Vec::new();
    for settings in &cx.inputs.values.settings.patches {
        match Patch::new(settings, cx.managed_variables.borrow().clone(), cx.version) {
            Ok(patch) => patches.push(patch),
            Err(problem) => cx.report(problem),
        }
    }
    patches
}

/// Resolves a single organization of configtx.yaml, by its `Name` or `ID` there, or by its name or
/// domain in crypto-config.yaml. With `profile`, it is looked up in that profile. Fails if it is
/// not found, or if `problems` has an error.
pub fn resolve_standalone_org(
    inputs: &Inputs,
    lock: &Lock,
    name: &str,
    profile: Option<&str>,
    problems: &mut Problems,
) -> Result<StandaloneOrg, Stop> {
    let cx = Context::new(inputs, lock, Stage::Channels, std::mem::take(problems));
    let organization = standalone_organization(&cx, name, profile);
    *problems = cx.problems.into_inner();
    problems.stop_on_errors()?;
    organization.ok_or(Stop::Reported)
}

fn standalone_organization(
    cx: &Context<'_>,
    name: &str,
    profile: Option<&str>,
) -> Option<StandaloneOrg> {
    let topology = Topology::new(cx);
    let exposures = Exposures::new(cx, &topology.orgs, &OrderingService::new(cx));
    channels::build_organization(cx, &topology, &exposures, name, profile)
}
