//! Asks the cluster and all nodes about their state. Changes nothing.

mod channel;
mod departures;
mod hashes;
pub(super) mod inventory;
mod missing;
mod node;
mod operations;
mod packages;
mod partners;
pub(super) mod private_data;
mod secrets;
mod status;
pub(super) mod volume;

pub use volume::{AfterSearch, PeerVolume};

use super::NetworkClient;
use fabkube_channel::DesiredConfig;
use fabkube_crypto::{Revocations, key_fingerprint};
use fabkube_kubernetes::{CONCURRENCY, run_concurrently};
use fabkube_network::Role;
use fabkube_reconcile::Observed;
use futures_util::{StreamExt, stream};
use node::{Client, NodeProbe};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// How long nodes get to reach the highest ledger. In a busy channel, heights always differ.
const TIME_TO_CATCH_UP: Duration = Duration::from_secs(3);

impl NetworkClient {
    /// Observes the workloads, nodes and channels, and compares channels with the wanted `configs`,
    /// by channel name. Fails only if the cluster does not answer; all other failures are part of
    /// the observation.
    pub async fn observe(
        &self,
        configs: &BTreeMap<String, DesiredConfig>,
    ) -> Result<Observed, fabkube_kubernetes::Error> {
        let mut observed = observe_cluster(self).await?;
        self.node_backend
            .observe(self, configs, &mut observed)
            .await;
        Ok(observed)
    }
}

/// Asks all running nodes and the partners' orderers, and adds the nodes and channels to
/// `observed`. Channels are also compared with their entry in `desired_configs`.
pub(super) async fn ask_nodes(
    live: &NetworkClient,
    desired_configs: &BTreeMap<String, DesiredConfig>,
    observed: &mut Observed,
) {
    let desired = &live.desired;
    let scope = live.scope();
    let own_probe_futures = desired.nodes.iter().filter_map(|node| {
        let pod = observed.pod(node)?;
        pod.is_running.then(|| NodeProbe::new(live, node, pod))
    });
    let managed_channels = &scope
        .managed_nodes()
        .flat_map(|node| &node.channels)
        .collect::<BTreeSet<_>>();
    let partner_probe_futures = desired
        .nodes
        .iter()
        .filter(|node| {
            node.role == Role::Orderer && scope.is_partner_namespace(&node.key.namespace)
        })
        .map(|node| NodeProbe::for_partner(live, node, managed_channels));
    let (mut probes, partner_probes) = tokio::join!(
        run_concurrently(own_probe_futures),
        run_concurrently(partner_probe_futures)
    );

    let mut heights = channel_heights(probes.iter().chain(&partner_probes));
    if live.is_for_plans() {
        raise_to_announced_heights(live, &probes, &mut heights).await;
    }

    let deadline = Instant::now() + TIME_TO_CATCH_UP;
    // Each `async move` block needs its own copy of these references.
    let heights = &heights;
    let observed_cluster = &*observed;
    run_concurrently(probes.iter_mut().map(|probe| async move {
        probe.wait_for_catch_up(heights, deadline).await;
        probe
            .observe_failed_dial(heights, observed_cluster.pod(probe.node))
            .await;
        probe.observe_last_warning().await;
        probe.observe_unloaded_channels().await;
        probe.observe_external_orderer_problems().await;
        probe.fetch_genesis_hashes().await;
        probe.query_chaincodes().await;
    }))
    .await;

    probes.extend(partner_probes);
    hashes::fetch_for_comparison(&mut probes, heights).await;

    let channel_futures = desired.channels.iter().filter_map(|desired_channel| {
        let height = *heights.get(&desired_channel.name)?;
        let desired_config = desired_configs.get(&desired_channel.name);
        let observation = channel::observe(&probes, desired_channel, desired_config, height);
        Some(async { (desired_channel.name.clone(), observation.await) })
    });
    observed
        .channels
        .extend(run_concurrently(channel_futures).await);
    if live.is_for_plans() {
        for probe in &mut probes {
            Box::pin(departures::observe(probe, &mut observed.channels)).await;
        }
    }
    for probe in probes {
        observed
            .nodes
            .insert(probe.node.key.clone(), probe.observed);
    }
}

/// The height of the highest ledger of each channel, by channel name.
fn channel_heights<'a, 'live: 'a>(
    probes: impl Iterator<Item = &'a NodeProbe<'live>>,
) -> BTreeMap<String, u64> {
    let mut heights = BTreeMap::new();
    for (channel, ledger) in probes.flat_map(NodeProbe::ledgers) {
        let max_height = heights.entry(channel.clone()).or_default();
        *max_height = ledger.height.max(*max_height);
    }
    heights
}

/// Raises the `heights` of channels that only others order to those of our orgs' other peers. New
/// peers would otherwise seem to have caught up as soon as they agree with each other.
async fn raise_to_announced_heights(
    live: &NetworkClient,
    probes: &[NodeProbe<'_>],
    heights: &mut BTreeMap<String, u64>,
) {
    for channel in &live.desired.channels {
        let has_own_orderers = live.desired.orderers_of(channel).next().is_some();
        if has_own_orderers {
            continue;
        }
        let Some(height) = heights.get_mut(&channel.name) else {
            continue;
        };

        let mut requests = Vec::new();
        for probe in probes {
            if let Ok(Client::Peer(peer)) = &probe.client
                && probe.ledger(&channel.name).is_some()
                && channel.may_write(&probe.node.msp_id)
            {
                // Discovery does not answer our auditors, so the other members ask for them.
                let own_auditors = live
                    .desired
                    .orgs
                    .iter()
                    .map(|org| &org.msp_id)
                    .filter(|msp_id| !channel.may_write(msp_id));
                for msp_id in own_auditors.chain([&probe.node.msp_id]) {
                    requests.push(peer.announced_height(&channel.name, msp_id));
                }
            }
        }
        // Errors are ignored, because the discovery service may be disabled.
        *height = run_concurrently(requests.into_iter())
            .await
            .into_iter()
            .filter_map(|answer| answer.ok().flatten())
            .fold(*height, u64::max);
    }
}

/// Observes the workloads, and the CAs and revocations in the orgs' Secrets. Asks only Kubernetes,
/// and no node.
pub async fn observe_cluster(live: &NetworkClient) -> Result<Observed, fabkube_kubernetes::Error> {
    let desired = &live.desired;
    let scope = live.scope();
    let mut observed = Observed {
        time: Some(fabkube_project::clock::now()),
        emptied_databases: live.emptied_databases.clone(),
        pods_ended_to_load_ledgers: live.pods_ended_to_load_ledgers.borrow().clone(),
        ..Observed::default()
    };
    let (partner_namespaces, own_namespaces): (Vec<_>, Vec<_>) = desired
        .namespaces()
        .into_iter()
        .partition(|namespace| scope.is_partner_namespace(namespace));
    for namespace in partner_namespaces {
        let reason = "it has its own agent".to_owned();
        observed
            .forbidden_namespaces
            .insert(namespace.to_owned(), reason);
    }

    let requests = own_namespaces
        .into_iter()
        .map(|namespace| async move { (namespace, live.cluster.workloads(namespace).await) });
    let mut answers = stream::iter(requests).buffer_unordered(CONCURRENCY);
    while let Some((namespace, answer)) = answers.next().await {
        match answer {
            Err(fabkube_kubernetes::Error::Forbidden(reason)) => {
                observed
                    .forbidden_namespaces
                    .insert(namespace.to_owned(), reason);
            }
            answer => observed.workloads.extend(answer?),
        }
    }

    observe_org_secrets(live, &mut observed).await?;
    if let Some(input) = &live.plan_input
        && !scope.applies_manifests()
    {
        live.add_outdated_secrets_for_plan(&input.facts, &mut observed)
            .await?;
    }
    Ok(observed)
}

/// Notes the CAs and the revocations in each org's Secret, if this run can read it.
async fn observe_org_secrets(
    live: &NetworkClient,
    observed: &mut Observed,
) -> Result<(), fabkube_kubernetes::Error> {
    let scope = live.scope();
    let requests = live
        .desired
        .orgs
        .iter()
        .filter(|org| !scope.is_partner_namespace(&org.msp_secret.namespace))
        .map(|org| async move { (org, live.cluster.read_secret(&org.msp_secret).await) });
    for (org, answer) in run_concurrently(requests).await {
        let files = match answer {
            // Skipping is safe: the nodes' TLS certificates also show whose network this is.
            Err(
                fabkube_kubernetes::Error::NotFound(_) | fabkube_kubernetes::Error::Forbidden(_),
            ) => continue,
            answer => answer?,
        };
        let fingerprints = files
            .values()
            .filter_map(|pem| key_fingerprint(pem))
            .collect();
        observed
            .ca_fingerprints_by_secret
            .insert(org.msp_secret.clone(), fingerprints);
        let revoked = Revocations::from_secret(&files)
            .revoked_cert_names()
            .collect();
        observed
            .revocations_by_secret
            .insert(org.msp_secret.clone(), revoked);
    }
    Ok(())
}
