//! Decides which node a backup stops next, how long it waits for one, and which it leaves out.

use super::{Flaw, FlawKind, Heights, consenters_of_all_channels};
use fabkube_channel::bft_quorum;
use fabkube_desired::{DesiredChannel, DesiredNode, DesiredWorkload, NamespacedName};
use fabkube_network::Role;
use fabkube_reconcile::observed::{ObservedPod, PodState, Runnable};
use fabkube_reconcile::quorum::{Quorum, Vote};
use fabkube_reconcile::{Observed, RunScope};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a backup waits for a pod whose state shows why it cannot run.
const FAILED_POD_WAIT: Duration = Duration::from_secs(60);

/// How long a backup waits for a pod that is missing or not ready, unless it has stopped it.
const UNREADY_POD_WAIT: Duration = Duration::from_secs(180);

/// The number of restarts after which a crashing pod is not expected to start.
const CRASH_LOOP_RESTARTS: u32 = 3;

/// If this many nodes have not come back, the cause may be common to all, such as a deleted image.
/// Further stops would then take down the whole network.
const MAX_LOST_NODES: usize = 2;

/// What a backup stops next.
pub(crate) enum NextStop<'a> {
    /// A peer, a Fabric CA, or all of Kafka and ZooKeeper.
    Workloads(Vec<&'a DesiredWorkload>),
    /// The orderer that [`StopSequence::choose_orderer`] returns.
    Orderer,
}

/// The progress of one backup through the nodes: first the peers and Fabric CAs, then one orderer.
/// Kafka and ZooKeeper are last, because they must have all messages that the orderer has read.
pub(crate) struct StopSequence<'a> {
    scope: RunScope<'a>,
    /// The state to which all nodes must return before the next stop.
    baseline: Observed,
    /// The StatefulSets for which the backup no longer waits.
    given_up_nodes: BTreeSet<&'a NamespacedName>,
    /// The StatefulSets that the backup has stopped, even if their copy has then failed.
    stopped_nodes: BTreeSet<&'a NamespacedName>,
    saved_nodes: BTreeSet<&'a NamespacedName>,
}

impl<'a> StopSequence<'a> {
    /// The state before the first stop.
    pub(crate) fn new(scope: RunScope<'a>) -> Self {
        Self {
            scope,
            baseline: Observed::default(),
            given_up_nodes: BTreeSet::new(),
            stopped_nodes: BTreeSet::new(),
            saved_nodes: BTreeSet::new(),
        }
    }

    /// The last observation that [`Self::set_baseline`] has received.
    pub(crate) fn baseline(&self) -> &Observed {
        &self.baseline
    }

    /// Whether the backup has given up waiting for a StatefulSet.
    pub(crate) fn has_given_up_on(&self, workload: &DesiredWorkload) -> bool {
        self.given_up_nodes.contains(&workload.key)
    }

    fn is_saved(&self, workload: &DesiredWorkload) -> bool {
        self.saved_nodes.contains(&workload.key)
    }

    /// Records that the backup is about to stop a StatefulSet.
    pub(crate) fn record_stopped(&mut self, workload: &'a DesiredWorkload) {
        self.stopped_nodes.insert(&workload.key);
    }

    /// Records that the backup has all volumes of a StatefulSet.
    pub(crate) fn record_saved(&mut self, workload: &'a DesiredWorkload) {
        self.saved_nodes.insert(&workload.key);
    }

    /// Whether the backup has given up waiting for any orderer.
    pub(crate) fn has_dead_orderer(&self) -> bool {
        self.scope
            .desired
            .orderers()
            .any(|orderer| self.given_up_nodes.contains(&orderer.key))
    }

    /// The usual orderer to save, if this run should save one and has not done so.
    fn unsaved_orderer(&self) -> Option<&'a DesiredNode> {
        let has_saved_an_orderer =
            consenters_of_all_channels(self.scope).any(|node| self.saved_nodes.contains(&node.key));
        if has_saved_an_orderer {
            return None;
        }
        consenters_of_all_channels(self.scope).next()
    }

    /// The StatefulSets that are not saved, except for orderers.
    fn unsaved_non_orderers(&self) -> impl Iterator<Item = &'a DesiredWorkload> {
        self.scope
            .stateful_sets()
            .filter(move |workload| !workload.is_orderer() && !self.is_saved(workload))
    }

    /// Whether Kafka or ZooKeeper is not saved. An orderer cannot be restored without them.
    pub(crate) fn has_skipped_kafka_or_zookeeper(&self) -> bool {
        self.unsaved_non_orderers().any(DesiredWorkload::is_broker)
    }

    /// The running StatefulSets that the backup still expects to stop.
    pub(crate) fn workloads_to_copy(&self, observed: &Observed) -> Vec<&'a DesiredWorkload> {
        let mut workloads: Vec<_> = self
            .unsaved_non_orderers()
            .filter(|workload| !self.has_given_up_on(workload) && is_ready(workload, observed))
            .collect();

        let no_target_heights = Heights::new();
        if self.unsaved_orderer().is_some()
            && let Ok(orderer) = self.choose_orderer(observed, &no_target_heights)
        {
            workloads.push(orderer);
        }
        workloads
    }

    /// What to stop next; `None` if everything is saved that can be.
    pub(crate) fn next_stop(&self) -> Option<NextStop<'a>> {
        let nodes_lost_after_stop = self
            .stopped_nodes
            .intersection(&self.given_up_nodes)
            .count();
        if nodes_lost_after_stop >= MAX_LOST_NODES {
            return None;
        }

        let (brokers, peers_and_cas): (Vec<_>, Vec<_>) = self
            .unsaved_non_orderers()
            .partition(|workload| workload.is_broker());
        let working_peer_or_ca = peers_and_cas
            .into_iter()
            .find(|workload| !self.has_given_up_on(workload));
        if let Some(workload) = working_peer_or_ca {
            return Some(NextStop::Workloads(vec![workload]));
        }

        // The orderer, Kafka and ZooKeeper can only be restored together, so save all or none.
        if brokers.iter().any(|broker| self.has_given_up_on(broker)) {
            return None;
        }
        if self.unsaved_orderer().is_some() {
            return Some(NextStop::Orderer);
        }
        (!brokers.is_empty()).then_some(NextStop::Workloads(brokers))
    }

    /// Why the next stop has to wait, if it has already `waited` this long: a node that can still
    /// be expected has not returned to the baseline.
    pub(crate) fn reason_to_wait(&self, observed: &Observed, waited: Duration) -> Option<String> {
        let mut is_any_node_overdue = false;
        for workload in self
            .scope
            .stateful_sets()
            .filter(|workload| !self.has_given_up_on(workload))
        {
            let Some(failure) = self.describe_failure(workload, observed) else {
                continue;
            };
            let wait_limit = pods(workload, observed)
                .map(|pod| self.wait_limit(workload, Some(pod)))
                .min()
                .unwrap_or_else(|| self.wait_limit(workload, None));
            if waited < wait_limit {
                return Some(failure);
            }
            is_any_node_overdue = true;
        }

        // Without the overdue node, chaincodes may never have enough endorsers, so don't wait.
        if is_any_node_overdue {
            return None;
        }

        self.scope
            .managed_nodes()
            .filter(|node| !self.given_up_nodes.contains(&node.key))
            .find(|node| self.has_lost_chaincodes(node, observed))
            .map(|node| format!("{}: does not serve its chaincodes yet", node.key))
    }

    /// Ends a wait: `observed` becomes the baseline, and the nodes that do not work in it count as
    /// dead. Returns what is wrong with each of them.
    pub(crate) fn set_baseline(&mut self, observed: Observed) -> Vec<String> {
        let mut failures = Vec::new();
        for workload in self.scope.stateful_sets() {
            if let Some(failure) = self.describe_failure(workload, &observed)
                && self.given_up_nodes.insert(&workload.key)
            {
                failures.push(failure);
            }
        }
        self.baseline = observed;
        failures
    }

    /// How long a pod is worth waiting for, within the run's timeout. `pod` is `None` if the
    /// StatefulSet has none, which can mean that the cluster refuses its pods.
    fn wait_limit(&self, workload: &DesiredWorkload, pod: Option<&ObservedPod>) -> Duration {
        let restarts = pod.map_or(0, |pod| pod.restarts);
        match pod.map(|pod| &pod.state) {
            Some(PodState::Crashing { .. } | PodState::OutOfMemory { .. })
                if restarts >= CRASH_LOOP_RESTARTS =>
            {
                FAILED_POD_WAIT
            }
            // A node that has just worked may only be waiting for a new machine.
            _ if self.stopped_nodes.contains(&workload.key) => Duration::MAX,
            Some(PodState::Ready | PodState::Starting | PodState::Stopping) => Duration::MAX,
            Some(PodState::NotReady) | None => UNREADY_POD_WAIT,
            Some(_) => FAILED_POD_WAIT,
        }
    }

    /// What is wrong with a StatefulSet; `None` if it is ready, and has the blocks and the leaders
    /// that it had in the baseline.
    fn describe_failure(&self, workload: &DesiredWorkload, observed: &Observed) -> Option<String> {
        if !is_ready(workload, observed) {
            return Some(format!("{}: the pod is not ready", workload.key));
        }

        let node = self.scope.desired.node(&workload.key)?;
        let has_regressed = |channel: &str| match (
            self.baseline.ledger(node, channel),
            observed.ledger(node, channel),
        ) {
            (None, _) => false,
            (Some(_), None) => true,
            (Some(old), Some(new)) => {
                new.height < old.height || (new.is_leaderless() && !old.is_leaderless())
            }
        };
        let regressed_channel = node
            .channels
            .iter()
            .find(|channel| has_regressed(channel))?;
        Some(format!(
            "{}: does not serve `{regressed_channel}`",
            node.key
        ))
    }

    fn has_lost_chaincodes(&self, node: &DesiredNode, observed: &Observed) -> bool {
        node.channels.iter().any(|channel| {
            let (Some(old_ledger), Some(new_ledger)) = (
                self.baseline.ledger(node, channel),
                observed.ledger(node, channel),
            ) else {
                return false;
            };
            old_ledger.chaincodes.iter().any(|(name, old_state)| {
                let was_runnable = *old_state == Ok(Runnable::Yes);
                let is_runnable = new_ledger.chaincodes.get(name) == Some(&Ok(Runnable::Yes));
                was_runnable && !is_runnable
            })
        })
    }

    /// Chooses the orderer to save: the first that works, has reached the `target_heights`, and can
    /// be spared. Fails with the reason if there is none.
    ///
    /// It is the same one each night, even if it leads a channel. Each Raft orderer signs its own
    /// copy of a block, so the files of another one would share no part with earlier backups.
    pub(crate) fn choose_orderer(
        &self,
        observed: &Observed,
        target_heights: &Heights,
    ) -> Result<&'a DesiredWorkload, String> {
        let scope = self.scope;
        let is_active_with_all_blocks = |node: &DesiredNode| {
            node.channels.iter().all(|channel| {
                let target_height = target_heights.get(channel).copied().unwrap_or(0);
                observed.ledger(node, channel).is_some_and(|ledger| {
                    !ledger.is_passive_orderer && ledger.height >= target_height
                })
            })
        };
        let orderer = consenters_of_all_channels(scope)
            .filter(|node| is_active_with_all_blocks(node))
            .filter_map(|node| {
                scope
                    .stateful_sets()
                    .find(|workload| workload.key == node.key)
            })
            .find(|workload| !self.has_given_up_on(workload) && is_ready(workload, observed))
            .ok_or("no working orderer is known to have all blocks")?;

        for channel in &scope.desired.channels {
            let is_member = scope
                .desired
                .orderers_of(channel)
                .any(|node| node.key == orderer.key);
            if is_member && !can_spare_a_consenter(scope, observed, channel) {
                return Err(format!(
                    "the quorum of `{}` needs {}, because another orderer does not work",
                    channel.name, orderer.key
                ));
            }
        }
        Ok(orderer)
    }

    /// Whether a peer's org has other peers in one of its channels, and all of these are dead.
    pub(crate) fn is_last_surviving_peer(&self, workload: &DesiredWorkload) -> bool {
        let org_peers: Vec<_> = self
            .scope
            .managed_nodes()
            .filter(|node| node.role == Role::Peer && node.org == workload.org)
            .collect();
        let Some(this_peer) = org_peers.iter().find(|peer| peer.key == workload.key) else {
            return false;
        };

        this_peer.channels.iter().any(|channel| {
            let substitutes: Vec<_> = org_peers
                .iter()
                .filter(|peer| peer.key != this_peer.key && peer.channels.contains(channel))
                .collect();
            // If the files give the channel only this peer, its outage is expected.
            !substitutes.is_empty()
                && substitutes
                    .iter()
                    .all(|peer| self.given_up_nodes.contains(&peer.key))
        })
    }

    /// The flaws of a backup that ends now. A dead orderer does not count if another one was saved.
    pub(crate) fn flaws(&self) -> Vec<Flaw> {
        let flaw = |key: &NamespacedName, kind| Flaw {
            node: key.name.clone(),
            kind,
        };
        let skipped = self
            .unsaved_non_orderers()
            .map(|workload| &workload.key)
            .chain(self.unsaved_orderer().map(|orderer| &orderer.key))
            .map(|key| flaw(key, FlawKind::Skipped));
        let unrecovered = self
            .saved_nodes
            .intersection(&self.given_up_nodes)
            .map(|key| flaw(key, FlawKind::FailedToRecover));
        unrecovered.chain(skipped).collect()
    }
}

fn pods<'a>(
    workload: &DesiredWorkload,
    observed: &'a Observed,
) -> impl Iterator<Item = &'a ObservedPod> {
    observed
        .workloads
        .get(&workload.key)
        .into_iter()
        .flat_map(|workload| &workload.pods)
}

fn is_ready(workload: &DesiredWorkload, observed: &Observed) -> bool {
    let ready_pods = pods(workload, observed)
        .filter(|pod| pod.state == PodState::Ready)
        .count();
    ready_pods >= workload.stateful_replicas
}

/// Whether a working consenter may stop: the others are a quorum, or all of them work. A channel
/// with fewer than three consenters pauses for each backup.
fn can_spare_a_consenter(
    scope: RunScope<'_>,
    observed: &Observed,
    channel: &DesiredChannel,
) -> bool {
    let membership = observed.membership(&channel.name);
    let quorum = Quorum::new(scope, observed, channel, membership);
    let height = observed.channel_height(&channel.name);
    // A working BFT consenter can lack one block.
    let min_height = if channel.is_bft {
        height.saturating_sub(1)
    } else {
        height
    };

    // Without an org's admin credentials, only metrics show that its orderers work. `Quorum`
    // treats their votes as doubtful, so add them here.
    let votes_from_metrics = quorum
        .consenters_with(Vote::Doubtful)
        .filter(|node| {
            let is_pod_ready = observed
                .pod(node)
                .is_some_and(|pod| pod.state == PodState::Ready);
            let is_up_to_date = observed
                .ledger(node, &channel.name)
                .is_some_and(|ledger| ledger.height >= min_height);
            let lacks_credentials = observed
                .nodes
                .get(&node.key)
                .is_some_and(|observed_node| observed_node.credentials_error.is_some());
            is_pod_ready && is_up_to_date && lacks_credentials
        })
        .count();
    let votes = quorum.available_votes + votes_from_metrics;

    // Without the configuration, `Quorum` assumes a majority, which is too few for BFT.
    let has_spare_vote = if membership.is_none() && channel.is_bft {
        !channel.has_external_consenters && votes > bft_quorum(quorum.size)
    } else {
        votes > quorum.needed_votes
    };
    // If all consenters work, waiting cannot make the stop any safer.
    let are_all_working = votes >= quorum.size;
    are_all_working || has_spare_vote
}
