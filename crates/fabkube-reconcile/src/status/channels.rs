//! The quorum, the leader, the heights and the anchor peers of a channel.

use super::{Cause, Diagnosis};
use crate::control;
use crate::quorum::{self, Vote};
use fabkube_channel::Membership;
use fabkube_desired::{DesiredChannel, DesiredNode};
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{advice, command};
use fabkube_network::Role;
use fabric_client::Error;
use serde::Serialize;

/// The state of one channel, as `fabkube status` shows it.
#[derive(Clone, Debug, Serialize)]
pub struct ChannelStatus {
    pub name: String,
    /// The consensus type (`OrdererType`) of the running channel. `None` if it is unknown.
    pub consensus: Option<String>,
    /// The name of the leading orderer. `None` unless it belongs to this project and has metrics.
    pub leader: Option<String>,
    /// The numbers of consenters. `None` for Solo and Kafka, or if the configuration is unknown.
    pub quorum: Option<QuorumStatus>,
    /// The number of blocks in the highest ledger. `None` if no node is known to have the channel.
    pub height: Option<u64>,
    /// The ledger of each node that should have the channel.
    pub nodes: Vec<LedgerStatus>,
}

/// How many consenters a channel has, how many it needs, and how many work.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct QuorumStatus {
    /// The number of all consenters, including those of other companies.
    pub consenters: usize,
    /// The number of consenters that make a quorum.
    pub needed: usize,
    /// The number of consenters that are known to order the channel.
    pub up: usize,
    /// The number of consenters that belong to other companies, or could not be asked.
    pub unknown: usize,
}

/// The state of one node's ledger of a channel.
#[derive(Clone, Debug, Serialize)]
pub struct LedgerStatus {
    /// The name of the node.
    pub name: String,
    /// The number of blocks in the node's ledger. `None` if the ledger was not seen.
    pub height: Option<u64>,
    /// How many blocks the node is behind the highest ledger. `None` if its ledger was not seen.
    pub lag: Option<u64>,
}

impl Diagnosis<'_> {
    /// Reports the problems of a channel, and returns its status.
    pub(super) fn check_channel(&mut self, channel: &DesiredChannel) -> ChannelStatus {
        let desired = self.desired;
        let observed = self.observed;
        let observed_channel = observed.channels.get(&channel.name);
        if let Some(observed_channel) = observed_channel
            && let Some(Err(error)) = &observed_channel.config
        {
            self.report_unreadable(&channel.name, "the channel's configuration", error);
        }

        let membership = observed.membership(&channel.name);
        let leader = desired
            .nodes_of(channel)
            .find(|node| observed.is_leader_of(node, &channel.name));
        let quorum = membership.and_then(|membership| self.check_quorum(channel, membership));
        if let Some(membership) = membership {
            self.check_anchor_peers(channel, membership);
            self.check_revocations(channel, membership);
        }
        self.check_awaited_update(channel);
        self.check_gateways(channel);
        for problem in control::foreign_right_problems(desired, observed, &channel.name) {
            let help = problem.help.unwrap_or_default();
            self.report(
                &channel.name,
                Cause::ForeignRights.finding(problem.message, help),
            );
        }

        ChannelStatus {
            name: channel.name.clone(),
            consensus: membership.map(|membership| membership.consensus.to_string()),
            leader: leader.map(|node| node.key.name.clone()),
            quorum,
            height: observed_channel.map(|channel| channel.height),
            nodes: desired
                .nodes_of(channel)
                .map(|node| self.check_ledger(node, &channel.name))
                .collect(),
        }
    }

    /// Reports that `what`, such as a channel's configuration, could not be read from any node.
    pub(super) fn report_unreadable(&mut self, subject: &String, what: &str, error: &Error) {
        let finding = Cause::Unreadable.finding(
            format!("cannot read {what}"),
            "try again; if access is denied, add administrators to `Readers` and `Writers` in \
             configtx.yaml",
        );
        self.report(subject, finding.with_details(&[error.to_string()]));
    }

    fn check_ledger(&mut self, node: &DesiredNode, channel_name: &str) -> LedgerStatus {
        let ledger = self.observed.ledger(node, channel_name);
        let lag = ledger
            .zip(self.observed.channels.get(channel_name))
            .map(|(ledger, channel)| channel.height.saturating_sub(ledger.height));

        let tolerated_lag = self
            .observed
            .membership(channel_name)
            .map_or(0, |membership| membership.tolerated_lag(node.role));
        // Lag is normal for a passive orderer, which only polls for blocks now and then.
        if let Some(lag) = lag
            && lag > tolerated_lag
            && !self.observed.is_passive(node, channel_name)
        {
            let logs_command = Self::kubectl_for_pod("logs", node);
            let lag_in_blocks = count(usize::try_from(lag).unwrap_or(usize::MAX), "block");
            let finding = Cause::Lagging.finding(
                format!("lags {lag_in_blocks} behind in `{channel_name}`"),
                advice!(
                    "wait if the lag shrinks; otherwise the node cannot fetch or store blocks: \
                     see {}",
                    logs_command
                ),
            );
            let details = &self.observed.nodes[&node.key].details;
            let finding =
                self.blame_unreachable_host_if_any([&node.key], finding.with_details(details));
            self.report(&node.key, finding);
        }

        LedgerStatus {
            name: node.key.name.clone(),
            height: ledger.map(|ledger| ledger.height),
            lag,
        }
    }

    /// Reports orderers that should be consenters and are not, and consenters that do not order.
    fn check_consenters(&mut self, channel: &DesiredChannel, quorum: &quorum::Quorum<'_>) {
        for node in self.desired.nodes_of(channel) {
            let is_missing_from_config =
                channel.consenters.contains(&node.key) && !quorum.has_own_consenter(node);
            if is_missing_from_config && !self.findings.has_error(&node.key.name) {
                let message = format!(
                    "a consenter in your files, but `{}` does not have its TLS key",
                    channel.name
                );
                let help = advice!("run {}", command::apply());
                self.report(&node.key, Cause::NotConsenter.finding(message, help));
            }
        }

        for node in &quorum.own_consenters {
            if self.observed.is_passive(node, &channel.name) {
                let logs_command = Self::kubectl_for_pod("logs", node);
                let message = format!(
                    "a consenter of `{}` that does not order its blocks",
                    channel.name
                );
                let help = advice!("wait until it has caught up, or see {}", logs_command);
                self.report(&node.key, Cause::Lagging.finding(message, help));
            }
        }
    }

    fn check_quorum(
        &mut self,
        channel: &DesiredChannel,
        membership: &Membership,
    ) -> Option<QuorumStatus> {
        const MAX_LISTED_CONSENTERS: usize = 5;
        let needed_votes = membership.quorum()?;
        let quorum = quorum::Quorum::new(self.scope, self.observed, channel, Some(membership));
        self.check_consenters(channel, &quorum);

        let consenter_count = quorum.size;
        let down_consenters: Vec<_> = quorum
            .consenters_with(Vote::Missing)
            .map(|node| &node.key.name)
            .collect();
        let active_ledgers: Vec<_> = quorum
            .consenters_with(Vote::Reliable)
            .chain(quorum.consenters_with(Vote::Doubtful))
            .filter_map(|node| self.observed.ledger(node, &channel.name))
            .collect();
        let unknown_count =
            consenter_count.saturating_sub(active_ledgers.len() + down_consenters.len());

        let is_leader_possible = active_ledgers.iter().any(|ledger| {
            let may_know_leader = ledger.has_leader.unwrap_or(true);
            match ledger.is_leader {
                Some(true) => true,
                // A follower's leader could be one of the unknown consenters.
                Some(false) => may_know_leader && unknown_count > 0,
                None => may_know_leader,
            }
        });
        let is_leaderless = !active_ledgers.is_empty() && !is_leader_possible;

        if quorum.is_lost() {
            let message = format!(
                "no quorum, so no transaction commits: {needed_votes} of {consenter_count} \
                 consenters are needed, but {} cannot take part",
                down_consenters.len()
            );
            let help = format!(
                "correct the problems of {}",
                list_at_most(MAX_LISTED_CONSENTERS, down_consenters.iter())
            );
            self.report(&channel.name, Cause::NoQuorum.finding(message, help));
        } else if membership.is_raft() && is_leaderless {
            let message = "the orderers have no leader, so no transaction commits";
            let help = "an election takes some seconds; if it takes longer, the orderers' logs \
                        say which consenters they cannot reach; exposed orderers must reach each \
                        other's external hosts (`fabkube explain exposure`)";
            let node_keys = self.desired.nodes_of(channel).map(|node| &node.key);
            let finding = self
                .blame_unreachable_host_if_any(node_keys, Cause::NoLeader.finding(message, help));
            self.report(&channel.name, finding);
        }

        Some(QuorumStatus {
            consenters: consenter_count,
            needed: needed_votes,
            up: active_ledgers.len(),
            unknown: unknown_count,
        })
    }

    fn check_revocations(&mut self, channel: &DesiredChannel, membership: &Membership) {
        for org in &self.desired.orgs {
            // In this channel, the MSP ID belongs to another company's org, and not to ours.
            if channel.external_msp_ids.contains(&org.msp_id) {
                continue;
            }
            let Some(applied_revocations) = membership.revoked_certs.get(&org.msp_id) else {
                continue;
            };

            let unapplied_count = org
                .current_revocations
                .difference(applied_revocations)
                .count();
            if unapplied_count > 0 {
                let certificates = count(unapplied_count, "revoked certificate");
                let message = format!("still accepts {certificates} of {}", org.msp_id);
                let help = advice!("run {}", command::apply());
                self.report(&channel.name, Cause::OldKeys.finding(message, help));
            }
        }
    }

    /// Whether a member belongs to the project, and has no peers in the channel.
    pub(super) fn is_own_org_without_peers(&self, channel: &DesiredChannel, msp_id: &str) -> bool {
        self.desired.orgs.iter().any(|org| org.msp_id == msp_id)
            && !self
                .desired
                .nodes_of(channel)
                .any(|node| node.role == Role::Peer && node.msp_id == msp_id)
    }

    /// Reports orgs without anchor peers. That is an error only if no org has any, because one
    /// anchor peer is enough for all orgs to find each other.
    fn check_anchor_peers(&mut self, channel: &DesiredChannel, membership: &Membership) {
        let mut anchor_counts = membership.anchor_peer_counts.clone();
        // Members that only read or only send need no anchor peers.
        anchor_counts.retain(|msp_id, count| {
            *count > 0
                || (channel.may_write(msp_id) && !self.is_own_org_without_peers(channel, msp_id))
        });
        let mut orgs_without_anchors: Vec<_> = anchor_counts
            .iter()
            .filter(|(_, count)| **count == 0)
            .map(|(msp_id, _)| msp_id)
            .collect();
        let has_any_anchor = anchor_counts.values().any(|&count| count > 0);
        // Report only our orgs, because other companies set their own anchor peers.
        if has_any_anchor && !channel.external_msp_ids.is_empty() {
            orgs_without_anchors
                .retain(|msp_id| self.desired.orgs.iter().any(|org| org.msp_id == **msp_id));
        }
        let has_several_orgs = anchor_counts.len() > 1;
        if !has_several_orgs || orgs_without_anchors.is_empty() {
            return;
        }

        let help = advice!("run {}, which adds them", command::apply());
        let finding = if has_any_anchor {
            let message = format!(
                "no anchor peers for {}, so gossip depends on those of other organizations",
                list_at_most(3, orgs_without_anchors.iter())
            );
            Cause::NoAnchorPeers.finding(message, help).into_warning()
        } else {
            let message = "no organization has anchor peers, so applications and private data \
                           cannot reach the peers of other organizations";
            Cause::NoAnchorPeers.finding(message, help)
        };
        self.report(&channel.name, finding);
    }
}
