//! Counts the consenters of a channel, for plans and for the status.

use super::Observed;
use super::observed::{ObservedLedger, PodState};
use crate::reconcile::RunScope;
use fabkube_generate::channel::Membership;
use fabkube_generate::desired::{DesiredChannel, DesiredNode};
use fabkube_model::network::Role;
use fabric_client::Error;

/// What is known about one consenter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Vote {
    /// The consenter orders the channel, has all blocks, and others can reach it.
    Reliable,
    /// The consenter orders the channel, but it lags, its pod is not ready, or no administrator
    /// could ask it.
    Doubtful,
    /// The consenter is in a namespace that this run cannot check, and nothing shows that it is
    /// down.
    Elsewhere,
    /// The consenter could not be asked, so its state is unknown.
    Unseen,
    /// The consenter does not run, does not answer, or does not order the channel.
    Missing,
}

/// The orderers that decide on a channel's blocks.
pub(super) struct Quorum<'a> {
    /// The project's consenters. With Solo and Kafka, all of the project's orderers in the channel.
    pub own: Vec<&'a DesiredNode>,
    /// The number of consenters, including those of other companies.
    pub size: usize,
    /// The number of consenters that must agree on a block.
    pub needed: usize,
    /// The number of working consenters that a step may rely on. Consenters of other companies
    /// count unless the leader cannot reach them.
    pub up: usize,
    /// Whether the channel may have a leader. False only if all reliable consenters report none.
    pub has_leader: bool,
    /// The state of each consenter in `own`, in the same order.
    votes: Vec<Vote>,
}

/// Whether a node is a consenter in the configuration `membership`. If that is `None`, or the node
/// has no TLS key, the files decide.
pub(super) fn is_consenter(
    node: &DesiredNode,
    channel: &DesiredChannel,
    membership: Option<&Membership>,
) -> bool {
    match (membership, &node.tls_key) {
        (Some(membership), Some(key)) => membership.consenters.contains(key),
        _ => channel.consenters.contains(&node.key),
    }
}

impl<'a> Quorum<'a> {
    /// Counts the consenters of a channel. `membership` comes from the running configuration, and
    /// is `None` if that is unknown.
    pub(super) fn new(
        scope: RunScope<'a>,
        observed: &Observed,
        channel: &'a DesiredChannel,
        membership: Option<&Membership>,
    ) -> Self {
        let has_consenters = membership.is_none_or(|membership| membership.quorum().is_some());
        let own: Vec<_> = scope
            .desired
            .orderers_of(channel)
            .filter(|node| !has_consenters || is_consenter(node, channel, membership))
            .collect();
        let listed = membership.map_or(0, |membership| membership.consenters.len());
        let size = listed.max(own.len());
        let needed = match membership {
            Some(membership) => membership.quorum().unwrap_or(size.min(1)),
            None => size / 2 + 1,
        };

        let height = observed
            .channels
            .get(&channel.name)
            .map_or(0, |found| found.height);
        let tolerated = membership.map_or(0, |membership| membership.tolerated_lag(Role::Orderer));
        let least = height.saturating_sub(tolerated);
        let votes: Vec<_> = own
            .iter()
            .map(|node| vote(scope, observed, node, &channel.name, least))
            .collect();
        let reliable: Vec<&ObservedLedger> = own
            .iter()
            .zip(&votes)
            .filter(|(_, vote)| **vote == Vote::Reliable)
            .filter_map(|(node, _)| observed.ledger(node, &channel.name))
            .collect();

        // Only the leader knows about the consenters of others.
        let elsewhere = votes
            .iter()
            .filter(|vote| **vote == Vote::Elsewhere)
            .count();
        let most = reliable.len() + elsewhere + size - own.len();
        let active = reliable
            .iter()
            .filter_map(|ledger| ledger.active_consenters)
            .max();
        let knows_leader = reliable
            .iter()
            .any(|ledger| ledger.is_leader == Some(true) || ledger.has_leader != Some(false));
        Self {
            size,
            needed,
            up: active.map_or(most, |active| active.clamp(reliable.len(), most)),
            has_leader: reliable.is_empty() || knows_leader,
            own,
            votes,
        }
    }

    /// The project's consenters with this vote.
    pub(super) fn with(&self, wanted: Vote) -> impl Iterator<Item = &'a DesiredNode> {
        let all = self.own.iter().zip(&self.votes);
        all.filter(move |(_, vote)| **vote == wanted)
            .map(|(node, _)| *node)
    }

    /// Whether a node is one of the project's consenters in this channel.
    pub(super) fn has(&self, node: &DesiredNode) -> bool {
        self.own.iter().any(|own| own.key == node.key)
    }

    /// Whether a transaction can be expected to get into a block.
    pub(super) fn can_order(&self) -> bool {
        self.up >= self.needed && self.has_leader
    }

    /// Whether too few consenters are left for a quorum, even if all unchecked ones work.
    pub(super) fn is_lost(&self) -> bool {
        self.size - self.with(Vote::Missing).count() < self.needed
    }
}

/// The state of one consenter. `least` is the lowest ledger height that does not count as lagging.
fn vote(
    scope: RunScope<'_>,
    observed: &Observed,
    node: &DesiredNode,
    channel: &str,
    least: u64,
) -> Vote {
    if scope.is_partner(&node.key.namespace) {
        return observed
            .ledger(node, channel)
            .map_or(Vote::Unseen, |_| Vote::Elsewhere);
    }
    if observed.hidden.contains_key(&node.key.namespace) {
        return Vote::Elsewhere;
    }
    let Some(found) = observed.nodes.get(&node.key) else {
        return Vote::Missing;
    };

    let is_ready = observed
        .pod(node)
        .is_some_and(|pod| pod.state == PodState::Ready);
    let answer = found
        .ledgers
        .as_ref()
        .and_then(|ledgers| ledgers.get(channel).map(Result::as_ref).transpose());
    match answer {
        Ok(Some(ledger)) if ledger.is_passive => Vote::Missing,
        Ok(Some(ledger))
            if ledger.height >= least && is_ready && found.credentials_error.is_none() =>
        {
            Vote::Reliable
        }
        Ok(Some(_)) => Vote::Doubtful,
        Err(Error::NoRoute(_) | Error::Credentials(_) | Error::Denied(_)) => Vote::Unseen,
        Ok(None) | Err(_) => Vote::Missing,
    }
}
