//! The questions about one channel, which any of its nodes can answer.

use super::node::{Client, NodeProbe};
use crate::controller::NetworkClient;
use fabkube_channel::{DesiredConfig, ForeignRight, Membership, RunningConfig};
use fabkube_desired::{DesiredChaincode, DesiredChannel, NamespacedName};
use fabkube_kubernetes::run_concurrently;
use fabkube_network::{Lifecycle, Role};
use fabkube_reconcile::observed::{
    ComparedConfig, ObservedChaincode, ObservedChannel, ObservedDefinition, OrgApprovals,
    QueryResult,
};
use fabric_client::Error;
use fabric_client::peer::{Approvals, PeerClient};
use fabric_proto::configtx::Config;
use fabric_proto::rpc::lifecycle;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The peers that are asked about a channel's chaincodes.
struct QueriedPeers<'a> {
    channel: &'a str,
    /// The peer with the highest ledger.
    highest_peer: &'a PeerClient,
    /// The peers that have all blocks, by MSP ID. Only an org's own peers can read its approval.
    peers_by_org: BTreeMap<&'a str, Vec<&'a PeerClient>>,
    /// Whether other companies, or agents of other namespaces, approve too.
    has_partners: bool,
    /// Whether the peers can still list the chaincodes that Fabric 1.4 has instantiated.
    can_list_instantiated: bool,
    /// Whether the observation is for a plan, which also compares the approved packages.
    is_for_plan: bool,
}

/// Observes a channel's configuration and chaincodes at the nodes with the highest ledgers.
/// `height` is that of the highest ledger. With `wanted`, it also compares the configurations.
pub(super) async fn observe(
    probes: &[NodeProbe<'_>],
    desired_channel: &DesiredChannel,
    desired_config: Option<&DesiredConfig>,
    height: u64,
) -> ObservedChannel {
    let channel = &desired_channel.name;
    let mut joined_nodes: Vec<_> = probes
        .iter()
        .filter(|probe| probe.height(channel).is_some())
        .collect();
    // At the same height, peers come first, because they are already connected.
    joined_nodes.sort_by_key(|probe| {
        let is_orderer = probe.node.role == Role::Orderer;
        (Reverse(probe.height(channel)), is_orderer)
    });

    let config_answer = fetch_config(&joined_nodes, channel).await;
    let mut comparison = None;
    let mut rights_of_others = Vec::new();
    let mut peers_that_can_catch_up = BTreeSet::new();
    if let Some(Ok(config)) = &config_answer {
        if desired_config.is_some() {
            let lagging_nodes = joined_nodes
                .iter()
                .copied()
                .filter(|probe| probe.height(channel) < Some(height));
            peers_that_can_catch_up =
                peers_with_current_orderer(lagging_nodes, channel, config).await;
        }
        comparison = desired_config.map(|desired_config| {
            let current = RunningConfig::new(channel, config.clone());
            current
                .compare(desired_config)
                .map(|comparison| ComparedConfig {
                    sequence: config.sequence,
                    current,
                    comparison,
                })
        });
        if let Some(probe) = joined_nodes.first() {
            rights_of_others = foreign_rights(probe.live, desired_channel, desired_config, config);
        }
    }

    // Peers tell only those who may write about definitions. A member that has to approve is asked
    // nevertheless, so that the user learns why it cannot.
    joined_nodes.retain(|probe| {
        let msp_id = &probe.node.msp_id;
        desired_channel.may_write(msp_id)
            || desired_channel
                .chaincodes
                .iter()
                .any(|chaincode| desired_channel.must_approve(msp_id, chaincode))
    });
    let chaincodes = observe_chaincodes(&joined_nodes, desired_channel, height).await;
    let config = config_answer.iter().flatten().next();
    let running_config = config.map(|config| RunningConfig::new(channel, config.clone()));
    let unlisted = if running_config
        .as_ref()
        .is_some_and(RunningConfig::has_v2_lifecycle)
    {
        unlisted_chaincodes(&joined_nodes, desired_channel).await
    } else {
        Ok(BTreeMap::new())
    };
    ObservedChannel {
        height,
        config_sequence: config.map(|config| config.sequence),
        expired_cas: running_config
            .iter()
            .flat_map(|config| config.expired_cas(fabkube_project::clock::now()))
            .collect(),
        running_config,
        config: config_answer.map(|answer| answer.map(|config| Membership::from_config(&config))),
        comparison,
        peers_that_can_catch_up,
        foreign_rights: rights_of_others,
        chaincodes,
        listing_error: unlisted.as_ref().err().cloned(),
        unlisted_chaincodes: unlisted.unwrap_or_default(),
    }
}

/// The peers among `nodes` whose own configuration has an orderer address of `newest_config`.
async fn peers_with_current_orderer<'a>(
    nodes: impl Iterator<Item = &'a NodeProbe<'a>>,
    channel: &str,
    newest_config: &Config,
) -> BTreeSet<NamespacedName> {
    let addresses_in = |config: &Config| -> Vec<_> {
        let endpoints = Membership::from_config(config).orderer_endpoints;
        endpoints.into_values().flatten().collect()
    };
    let current_addresses = addresses_in(newest_config);
    let requests = nodes.map(|probe| async {
        let Ok(Client::Peer(peer)) = &probe.client else {
            return None;
        };
        let addresses = addresses_in(&peer.config(channel).await.ok()?);
        let has_current = addresses
            .iter()
            .any(|address| current_addresses.contains(address));
        has_current.then(|| probe.node.key.clone())
    });
    run_concurrently(requests)
        .await
        .into_iter()
        .flatten()
        .collect()
}

/// The committed definitions of the chaincodes that the files lack, by name.
async fn unlisted_chaincodes(
    nodes_highest_first: &[&NodeProbe<'_>],
    desired: &DesiredChannel,
) -> QueryResult<BTreeMap<String, ObservedDefinition>> {
    let mut unlisted = BTreeMap::new();
    let is_for_plans = nodes_highest_first
        .iter()
        .any(|probe| probe.live.is_for_plans());
    // A plan reports only the unlisted chaincodes that other companies need.
    if is_for_plans && desired.external_msp_ids.is_empty() {
        return Ok(unlisted);
    }

    let highest_peer = nodes_highest_first
        .iter()
        .find_map(|probe| match &probe.client {
            Ok(Client::Peer(peer)) => Some(peer),
            _ => None,
        });
    let Some(peer) = highest_peer else {
        return Ok(unlisted);
    };

    for name in peer.committed_chaincodes(&desired.name).await? {
        let is_in_files = desired
            .chaincodes
            .iter()
            .any(|chaincode| chaincode.name == name);
        if !is_in_files {
            let committed = peer.committed_definition(&desired.name, &name).await?;
            let definition = ObservedDefinition::new(committed.definition, committed.approvals);
            unlisted.insert(name, definition);
        }
    }
    Ok(unlisted)
}

/// Observes each chaincode of a channel, by name. Empty if no member is a connected peer.
async fn observe_chaincodes(
    nodes_highest_first: &[&NodeProbe<'_>],
    desired_channel: &DesiredChannel,
    channel_height: u64,
) -> BTreeMap<String, QueryResult<ObservedChaincode>> {
    let channel = &desired_channel.name;
    let peers: Vec<_> = nodes_highest_first
        .iter()
        .filter_map(|probe| match &probe.client {
            Ok(Client::Peer(peer)) => Some((*probe, peer)),
            _ => None,
        })
        .collect();
    let Some(&(highest_probe, highest_peer)) = peers.first() else {
        return BTreeMap::new();
    };

    let live = highest_probe.live;
    let has_external_members = !desired_channel.external_msp_ids.is_empty();
    let mut queried_peers = QueriedPeers {
        channel,
        highest_peer,
        peers_by_org: BTreeMap::new(),
        is_for_plan: live.is_for_plans(),
        has_partners: has_external_members || live.scope().has_partners(),
        can_list_instantiated: live
            .desired
            .version
            .features()
            .can_list_instantiated_chaincodes,
    };
    for (probe, peer) in peers {
        let has_caught_up = probe
            .height(channel)
            .is_some_and(|height| height >= channel_height);
        if has_caught_up {
            let msp_id = &probe.node.msp_id;
            queried_peers
                .peers_by_org
                .entry(msp_id)
                .or_default()
                .push(peer);
        }
    }

    let requests = desired_channel.chaincodes.iter().map(|chaincode| async {
        let observed = observe_chaincode(&queried_peers, chaincode).await;
        (chaincode.name.clone(), observed)
    });
    run_concurrently(requests).await.into_iter().collect()
}

/// The rights over our organizations in a channel that other companies share.
fn foreign_rights(
    live: &NetworkClient,
    desired: &DesiredChannel,
    desired_config: Option<&DesiredConfig>,
    config: &Config,
) -> Vec<ForeignRight> {
    let is_shared = !desired.external_msp_ids.is_empty() || desired.has_external_consenters;
    if !is_shared {
        return Vec::new();
    }

    let running_config = RunningConfig::new(&desired.name, config.clone());
    if let Some(own_orgs) = live.project.own_orgs.get(&desired.name) {
        return running_config.foreign_rights(own_orgs);
    }

    // An agent has no project, so it takes its orgs from the desired configuration.
    let own_orgs = desired_config
        .map(DesiredConfig::own_orgs)
        .unwrap_or_default();
    running_config.foreign_rights(&own_orgs)
}

/// The channel's configuration, from the first of the `joined_nodes` that may read it. `None` if no
/// member can be asked as an administrator.
async fn fetch_config(
    joined_nodes: &[&NodeProbe<'_>],
    channel: &str,
) -> Option<QueryResult<Config>> {
    let mut last_answer = None;
    for probe in joined_nodes {
        let can_fetch_blocks = matches!(probe.client, Ok(Client::Peer(_) | Client::Orderer { .. }));
        if !can_fetch_blocks {
            continue;
        }
        let answer = probe.live.fetch_config(probe.node, channel).await;
        // Followers deliver no blocks, and the peer of a new or a former member denies access.
        let should_ask_next_node = matches!(answer, Err(Error::Denied(_) | Error::NotFound(_)));
        last_answer = Some(answer);
        if !should_ask_next_node {
            break;
        }
    }
    last_answer
}

/// A chaincode that was instantiated with Fabric 1.4's lifecycle, as a definition; `None` if it is
/// not instantiated.
async fn instantiated_definition(
    peer: &PeerClient,
    channel: &str,
    desired: &DesiredChaincode,
) -> QueryResult<Option<ObservedDefinition>> {
    let desired_definition = &desired.definition;
    let mut instantiated = match peer.instantiated_definition(channel, &desired.name).await {
        Err(Error::NotFound(_)) => return Ok(None),
        answer => answer?,
    };

    // Hide two harmless differences: Fabric 1.4 always calls `Init`, and its default
    // policy names the orgs that were members at instantiation.
    instantiated.init_required = desired_definition.init_required;
    let no_explicit_policy = None;
    let default_policy = fabkube_channel::encode_endorsement(no_explicit_policy);
    if desired_definition.validation_parameter == default_policy {
        instantiated.validation_parameter = default_policy;
    }
    Ok(Some(ObservedDefinition::new(
        instantiated,
        Approvals::new(),
    )))
}

/// Observes a chaincode in a channel: its committed definition, the orgs' approvals, and whether it
/// is initialized.
async fn observe_chaincode(
    queried_peers: &QueriedPeers<'_>,
    desired: &DesiredChaincode,
) -> QueryResult<ObservedChaincode> {
    let channel = queried_peers.channel;
    let peer = queried_peers.highest_peer;
    let mut observed = ObservedChaincode::default();
    if desired.lifecycle == Lifecycle::Instantiation {
        observed.committed = instantiated_definition(peer, channel, desired).await?;
        return Ok(observed);
    }

    let committed_sequence = match peer.committed_definition(channel, &desired.name).await {
        Ok(committed) => {
            let sequence = committed.definition.sequence;
            observed.committed = Some(ObservedDefinition::new(
                committed.definition,
                committed.approvals,
            ));
            // A dishonest peer must not make the next sequence overflow.
            sequence.min(i64::MAX - 1)
        }
        Err(Error::NotFound(_)) => 0,
        Err(error) => return Err(error),
    };
    let next_sequence = committed_sequence + 1;

    // The first definition of a chaincode that Fabric 1.4 has instantiated finds existing data.
    let may_come_from_fabric_1_4 = committed_sequence <= 1;
    if desired.definition.init_required
        && may_come_from_fabric_1_4
        && queried_peers.can_list_instantiated
    {
        let instantiated = peer.instantiated_chaincodes(channel).await?;
        observed.is_instantiated = instantiated.iter().any(|info| info.name == desired.name);
    }

    let committed = observed.committed.as_ref();
    let is_desired_committed = committed.is_some_and(|committed| committed.matches(desired));
    let has_desired_content = committed.is_some_and(|committed| committed.has_content_of(desired));
    let is_for_plan = queried_peers.is_for_plan;
    if is_desired_committed && !is_for_plan {
        return Ok(observed);
    }

    // A plan needs the current approvals even of an outdated definition, which it would replace.
    let needs_current_approvals = has_desired_content || (is_for_plan && committed.is_some());
    observed.approvals_by_org = if needs_current_approvals {
        fetch_current_approvals(queried_peers, &desired.name, committed_sequence).await?
    } else {
        queried_peers
            .peers_by_org
            .keys()
            .map(|&org| (org.to_owned(), OrgApprovals::default()))
            .collect()
    };

    let has_lost_approval = observed
        .approvals_by_org
        .values()
        .any(|approvals| approvals.is_package_id_lost);
    if has_desired_content && !has_lost_approval {
        let endorsing_peers = desired
            .orgs
            .iter()
            .find_map(|org| queried_peers.peers_by_org.get(org.as_str()));
        if let Some(peers) = endorsing_peers
            && desired.definition.init_required
        {
            observed.is_initialized = Some(peers[0].is_initialized(channel, &desired.name).await);
        }
        // Partners may have approved a next definition even if the desired one is committed.
        if is_desired_committed && !queried_peers.has_partners {
            return Ok(observed);
        }
    }

    add_pending_approvals(queried_peers, desired, next_sequence, &mut observed).await;
    Ok(observed)
}

/// What each org has approved for the committed sequence of a chaincode, by MSP ID.
async fn fetch_current_approvals(
    queried_peers: &QueriedPeers<'_>,
    chaincode: &str,
    sequence: i64,
) -> QueryResult<BTreeMap<String, OrgApprovals>> {
    let requests = queried_peers
        .peers_by_org
        .iter()
        .map(|(org, peers)| async move {
            let mut approvals = OrgApprovals::default();
            match fetch_approved_definition(peers, queried_peers.channel, chaincode, sequence).await
            {
                Err(Error::NoPrivateData(_)) => approvals.is_package_id_lost = true,
                answer => approvals.current = answer?,
            }
            Ok((org.to_string(), approvals))
        });
    run_concurrently(requests).await.into_iter().collect()
}

/// Adds the approvals of the definition in the files, which would get `next_sequence`.
async fn add_pending_approvals(
    queried_peers: &QueriedPeers<'_>,
    desired: &DesiredChaincode,
    next_sequence: i64,
    observed: &mut ObservedChaincode,
) {
    let channel = queried_peers.channel;
    let requests = observed
        .approvals_by_org
        .iter_mut()
        .map(|(org, org_approvals)| async move {
            let peers = &queried_peers.peers_by_org[org.as_str()];
            org_approvals.for_next_sequence =
                fetch_approved_definition(peers, channel, &desired.name, next_sequence)
                    .await
                    .unwrap_or_default();
        });
    run_concurrently(requests).await;

    let next_definition = lifecycle::Definition {
        sequence: next_sequence,
        ..desired.definition.clone()
    };
    // A failed query is ignored: it only hides which orgs have approved so far.
    let readiness = queried_peers
        .highest_peer
        .commit_readiness(channel, &next_definition)
        .await;
    if let Ok(approvals) = readiness
        && approvals.values().any(|has_approved| *has_approved)
    {
        observed.pending = Some(ObservedDefinition::new(next_definition, approvals));
    }
}

/// What an org has approved for a sequence, from the first of its peers that has the private data.
async fn fetch_approved_definition(
    peers: &[&PeerClient],
    channel: &str,
    name: &str,
    sequence: i64,
) -> QueryResult<Option<lifecycle::Definition>> {
    for (index, peer) in peers.iter().enumerate() {
        let has_more_peers = index + 1 < peers.len();
        match peer.approved_definition(channel, name, sequence).await {
            // An approval is private data, which another peer of the org may still have.
            Err(Error::NoPrivateData(_)) if has_more_peers => {}
            Err(Error::NotFound(_)) => return Ok(None),
            result => return result.map(Some),
        }
    }
    Ok(None)
}
