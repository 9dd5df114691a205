//! Counts the consenters of a channel, for plans and for the status.

use crate::observed::{ObservedLedger, PodState};
use crate::{Observed, RunScope};
use fabkube_channel::Membership;
use fabkube_desired::{DesiredChannel, DesiredNode};
use fabkube_network::Role;
use fabric_client::Error;

/// What is known about one consenter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Vote {
    /// The consenter orders the channel, has all blocks, and others can reach it.
    Reliable,
    /// The consenter orders the channel, but it lags, its pod is not ready, or no administrator
    /// could ask it.
    Doubtful,
    /// The consenter is in a namespace that this run cannot check, and nothing shows that it is
    /// down.
    PresumedWorking,
    /// The consenter could not be asked, so its state is unknown.
    Unknown,
    /// The consenter does not run, does not answer, or does not order the channel.
    Missing,
}

/// The orderers that decide on a channel's blocks.
pub struct Quorum<'a> {
    /// The project's consenters. With Solo and Kafka, all of the project's orderers in the channel.
    pub own_consenters: Vec<&'a DesiredNode>,
    /// The number of consenters, including those of other companies.
    pub size: usize,
    /// The number of consenters that must agree on a block.
    pub needed_votes: usize,
    /// The number of working consenters that a step may rely on. Consenters of other companies
    /// count unless the leader cannot reach them.
    pub available_votes: usize,
    /// Whether the channel may have a leader. False only if all reliable consenters report none.
    pub may_have_leader: bool,
    /// The state of each consenter in `own_consenters`, in the same order.
    votes: Vec<Vote>,
}

/// Whether a node is a consenter in the configuration `membership`. If that is `None`, or the node
/// has no TLS key, the files decide.
pub(crate) fn is_consenter(
    node: &DesiredNode,
    channel: &DesiredChannel,
    membership: Option<&Membership>,
) -> bool {
    match (membership, &node.tls_key_fingerprint) {
        (Some(membership), Some(key)) => membership.consenter_keys.contains(key),
        _ => channel.consenters.contains(&node.key),
    }
}

impl<'a> Quorum<'a> {
    /// Counts the consenters of a channel. `membership` comes from the running configuration, and
    /// is `None` if that is unknown.
    pub fn new(
        scope: RunScope<'a>,
        observed: &Observed,
        channel: &'a DesiredChannel,
        membership: Option<&Membership>,
    ) -> Self {
        let is_solo_or_kafka = membership.is_some_and(|membership| membership.quorum().is_none());
        let own_consenters: Vec<_> = scope
            .desired
            .orderers_of(channel)
            .filter(|node| is_solo_or_kafka || is_consenter(node, channel, membership))
            .collect();
        let consenters_in_config =
            membership.map_or(0, |membership| membership.consenter_keys.len());
        let size = consenters_in_config.max(own_consenters.len());
        let majority = size / 2 + 1;
        let needed_votes = if is_solo_or_kafka {
            // A single orderer is enough, and none is needed if the project has none.
            size.min(1)
        } else {
            membership.and_then(Membership::quorum).unwrap_or(majority)
        };

        let channel_height = observed.channel_height(&channel.name);
        let tolerated_lag =
            membership.map_or(0, |membership| membership.tolerated_lag(Role::Orderer));
        let min_height = channel_height.saturating_sub(tolerated_lag);
        let votes: Vec<_> = own_consenters
            .iter()
            .map(|node| consenter_vote(scope, observed, node, &channel.name, min_height))
            .collect();
        let reliable_ledgers: Vec<&ObservedLedger> = own_consenters
            .iter()
            .zip(&votes)
            .filter(|(_, vote)| **vote == Vote::Reliable)
            .filter_map(|(node, _)| observed.ledger(node, &channel.name))
            .collect();

        let presumed_votes = votes
            .iter()
            .filter(|vote| **vote == Vote::PresumedWorking)
            .count();
        let external_votes = size - own_consenters.len();
        let max_votes = reliable_ledgers.len() + presumed_votes + external_votes;
        // Only the leader reports whether external consenters are active. Without its report,
        // assume that they are.
        let reported_votes = reliable_ledgers
            .iter()
            .filter_map(|ledger| ledger.active_consenters)
            .max();
        let available_votes = reported_votes
            .unwrap_or(max_votes)
            .clamp(reliable_ledgers.len(), max_votes);

        Self {
            size,
            needed_votes,
            available_votes,
            may_have_leader: !all_report_no_leader(&reliable_ledgers),
            own_consenters,
            votes,
        }
    }

    /// How many of the consenters that the files lack are inactive, by the leader's count.
    pub(crate) fn missing_external_votes(&self) -> usize {
        let external_consenters = self.size - self.own_consenters.len();
        let expected_votes = self.consenters_with(Vote::Reliable).count() + external_consenters;
        expected_votes.saturating_sub(self.available_votes)
    }

    /// The project's consenters with this vote.
    pub fn consenters_with(&self, wanted_vote: Vote) -> impl Iterator<Item = &'a DesiredNode> {
        self.own_consenters
            .iter()
            .zip(&self.votes)
            .filter(move |(_, vote)| **vote == wanted_vote)
            .map(|(node, _)| *node)
    }

    /// Whether a node is one of the project's consenters in this channel.
    pub(crate) fn has_own_consenter(&self, node: &DesiredNode) -> bool {
        self.own_consenters
            .iter()
            .any(|consenter| consenter.key == node.key)
    }

    /// Whether a transaction can be expected to get into a block.
    pub(crate) fn can_order(&self) -> bool {
        self.available_votes >= self.needed_votes && self.may_have_leader
    }

    /// Whether too few consenters are left for a quorum, even if all unchecked ones work.
    pub(crate) fn is_lost(&self) -> bool {
        self.size - self.consenters_with(Vote::Missing).count() < self.needed_votes
    }
}

/// The state of one consenter. `min_height` is the lowest height that does not count as lagging.
fn consenter_vote(
    scope: RunScope<'_>,
    observed: &Observed,
    node: &DesiredNode,
    channel: &str,
    min_height: u64,
) -> Vote {
    if scope.is_partner_namespace(&node.key.namespace) {
        return if observed.ledger(node, channel).is_some() {
            Vote::PresumedWorking
        } else {
            Vote::Unknown
        };
    }
    if observed
        .forbidden_namespaces
        .contains_key(&node.key.namespace)
    {
        return Vote::PresumedWorking;
    }
    let Some(observed_node) = observed.nodes.get(&node.key) else {
        return Vote::Missing;
    };

    let is_ready = observed
        .pod(node)
        .is_some_and(|pod| pod.state == PodState::Ready);
    let ledger_result = match &observed_node.ledgers {
        Ok(ledgers) => match ledgers.get(channel) {
            Some(ledger) => ledger.as_ref(),
            // The orderer has not joined the channel.
            None => return Vote::Missing,
        },
        Err(error) => Err(error),
    };
    let has_credentials = observed_node.credentials_error.is_none();
    match ledger_result {
        Ok(ledger) if ledger.is_passive_orderer => Vote::Missing,
        Ok(ledger) if ledger.height >= min_height && is_ready && has_credentials => Vote::Reliable,
        Ok(_) => Vote::Doubtful,
        // This run cannot ask the orderer, which may well be working.
        Err(Error::NoRoute(_) | Error::Credentials(_) | Error::Denied(_)) => Vote::Unknown,
        Err(_) => Vote::Missing,
    }
}

/// Whether there are ledgers, and each says that its channel has no leader.
fn all_report_no_leader(ledgers: &[&ObservedLedger]) -> bool {
    !ledgers.is_empty()
        && ledgers.iter().all(|ledger| {
            let claims_leadership = ledger.is_leader == Some(true);
            ledger.is_leaderless() && !claims_leadership
        })
}
