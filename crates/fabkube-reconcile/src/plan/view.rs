//! What is known about one channel.

use super::planner::{LedgerPresence, Planner};
use crate::action::Wait;
use crate::observed::{self, ObservedLedger, PodState};
use crate::quorum::{Quorum, is_consenter};
use crate::record::{DifferenceOrigin, Record};
use fabkube_channel::{ChannelSettings, Comparison, Membership, Setting};
use fabkube_desired::{DesiredChannel, DesiredNode, Digests, GenesisFacts};
use fabkube_network::{CreatedBy, Role};
use std::collections::BTreeSet;

/// One channel as a plan sees it: in the files, at the nodes, and in the records.
pub(super) struct ChannelView<'a> {
    pub desired: &'a DesiredChannel,
    /// Whether other companies define the channel, so that the files have only our members.
    pub is_defined_by_others: bool,
    /// The channel as it was observed. `None` if no node is known to have it.
    pub observed: Option<&'a observed::ObservedChannel>,
    pub orderers: Vec<&'a DesiredNode>,
    pub peers: Vec<&'a DesiredNode>,
    /// The height of the channel's highest ledger; 0 if no node is known to have one.
    pub height: u64,
    /// The node that can deliver the most blocks. `None` if no node can deliver any.
    pub block_source: Option<&'a DesiredNode>,
    /// Whether it is certain that none of the project's nodes has the channel.
    pub is_new: bool,
    /// The running configuration, compared with the files. For a new channel without other
    /// companies, the configuration in its genesis block is compared instead. `None` if unknown.
    pub comparison: Option<&'a Comparison>,
    /// The settings in the genesis block. `None` if the project has no such block.
    pub genesis_settings: Option<&'a ChannelSettings>,
    /// The fingerprint of the genesis block in the files, if they have one.
    pub genesis_fingerprint: Option<&'a String>,
    /// The channel's record in the cluster, if it has one.
    pub stored_record: Option<&'a Record>,
    /// The digests of the files that were last deployed to the channel, from each namespace.
    /// Scripts write these too, but no record.
    pub deployed_digests: Vec<&'a Digests>,
    /// Whether every run that changes the channel first marks one of these digests as unfinished.
    sees_all_digests: bool,
    pub quorum: Quorum<'a>,
    /// Whether the channel's orderers have lost their quorum or some blocks.
    pub is_damaged: bool,
}

impl<'a> ChannelView<'a> {
    pub(super) fn name(&self) -> &'a str {
        &self.desired.name
    }

    /// Whether the files have organizations of other companies in the channel.
    pub(super) fn is_shared(&self) -> bool {
        !self.desired.external_msp_ids.is_empty()
    }

    /// The sequence of the running configuration; 0 if that is unknown.
    pub(super) fn sequence(&self) -> u64 {
        self.observed
            .and_then(observed::ObservedChannel::compared_config)
            .map_or(0, |compared| compared.sequence)
    }

    pub(super) fn membership(&self) -> Option<&'a Membership> {
        self.comparison.map(|comparison| &comparison.membership)
    }

    /// Whether the channel runs, and its configuration is known to lack this MSP.
    pub(super) fn runs_without_msp(&self, msp_id: &str) -> bool {
        !self.is_new
            && self.comparison.is_some_and(|comparison| {
                let mut msps = comparison.running.values().filter_map(Setting::msp);
                msps.all(|msp| msp.id != msp_id)
            })
    }

    /// Whether a node lacks blocks that it will fetch.
    pub(super) fn lags(&self, node: &DesiredNode, ledger: &ObservedLedger) -> bool {
        let tolerated_lag = self
            .membership()
            .map_or(0, |membership| membership.tolerated_lag(node.role));
        ledger.height.saturating_add(tolerated_lag) < self.height
    }

    /// Whether the running configuration has a node as a consenter. If the configuration is
    /// unknown, the files decide.
    pub(super) fn has_consenter(&self, node: &DesiredNode) -> bool {
        is_consenter(node, self.desired, self.membership())
    }

    /// Whether the files let a node join the channel.
    pub(super) fn has_member(&self, node: &DesiredNode) -> bool {
        node.channels.contains(&self.desired.name)
    }

    /// Whether the record says that an orderer has taken part in the consensus.
    pub(super) fn has_recorded_orderer(&self, node: &DesiredNode) -> bool {
        self.stored_record
            .is_some_and(|record| record.orderers.contains(&node.key.name))
    }

    /// Corrects the origin of a difference by the digests, which are newer than the record if
    /// scripts have changed the channel.
    pub(super) fn origin_corrected_by_job_digests(
        &self,
        origin: DifferenceOrigin,
        subject: &str,
        running_digest: Option<&str>,
        wanted_digest: Option<&str>,
    ) -> DifferenceOrigin {
        // If an earlier deployment had the running value, the files have probably changed since.
        let matching_deployments: Vec<_> = self
            .deployed_digests
            .iter()
            .filter(|deployment| deployment.has_value(subject, running_digest))
            .collect();
        if !matching_deployments.is_empty() {
            // An unfinished deployment may not have reached the channel, so it proves less.
            let has_finished_deployment = matching_deployments
                .iter()
                .any(|deployment| !deployment.is_unfinished());
            let is_from_earlier_files =
                origin != DifferenceOrigin::ChannelChanged && running_digest.is_some();
            return if has_finished_deployment || is_from_earlier_files {
                DifferenceOrigin::FilesChanged
            } else {
                origin
            };
        }

        // The running value is not one that the Job's scripts deployed. If it is the one in the
        // record, somebody has undone the scripts' change.
        let matches_record = self
            .stored_record
            .and_then(|record| record.value_digests.get(subject))
            .is_some_and(|recorded_digests| match running_digest {
                Some(digest) => *recorded_digests == [digest],
                None => recorded_digests.is_empty(),
            });
        let is_script_change_undone = self.sees_all_digests
            && matches_record
            && self
                .deployed_digests
                .iter()
                .all(|deployment| deployment.is_editable_by_job(subject));
        if !is_script_change_undone {
            return origin;
        }

        match self.deployed_digests.first() {
            Some(deployment) if deployment.has_value(subject, wanted_digest) => {
                DifferenceOrigin::ChannelChanged
            }
            Some(_) => DifferenceOrigin::BothChanged,
            None => origin,
        }
    }

    pub(super) fn is_raft(&self) -> bool {
        self.membership().is_some_and(Membership::is_raft)
    }

    /// The MSP IDs in the running configuration, if that is known.
    pub(super) fn member_msp_ids(&self) -> Option<BTreeSet<&'a str>> {
        let msp_ids = self
            .comparison?
            .running
            .values()
            .filter_map(Setting::msp)
            .map(|msp| msp.id.as_str())
            .collect();
        Some(msp_ids)
    }

    /// Whether a transaction would get into a block now. If not, [`Planner::plan_health_waits`]
    /// says why.
    pub(super) fn accepts_transactions(&self) -> bool {
        self.observed.is_some()
            && self.comparison.is_some()
            && self.quorum.can_order()
            && !self.is_damaged
    }

    /// The wait of a step that would cost the channel its quorum.
    pub(super) fn quorum_wait(&self) -> Wait {
        let name = self.name();
        Wait::Network(format!(
            "{name}: too few consenters take part to keep its quorum"
        ))
    }
}

impl<'a> Planner<'a> {
    /// A view of each channel, with the system channel first. An agent gets none for the channels
    /// that only its partners have.
    pub(super) fn channel_views(&self) -> Vec<ChannelView<'a>> {
        let desired = self.desired;
        let scope = self.scope;
        let has_managed_node = |channel| {
            desired
                .nodes_of(channel)
                .any(|node| scope.manages(&node.org))
        };
        let mut views: Vec<_> = desired
            .channels
            .iter()
            .filter(|&channel| !scope.is_agent() || has_managed_node(channel))
            .map(|channel| self.channel_view(channel))
            .collect();
        for view in &mut views {
            if self.is_moving_into_cluster(view) {
                // The channel's nodes still report an old config, so don't plan any step from it.
                view.comparison = None;
            }
        }
        // The system channel comes first.
        views.sort_by_key(|view| view.desired.created_by != CreatedBy::SystemBlock);
        views
    }

    fn channel_view(&self, desired_channel: &'a DesiredChannel) -> ChannelView<'a> {
        let name = &desired_channel.name;
        let (orderers, peers): (Vec<_>, Vec<_>) = self
            .desired
            .nodes_of(desired_channel)
            .partition(|node| node.role == Role::Orderer);
        let observed_channel = self.observed.channels.get(name);
        let stored_record = self.observed.inventory.records.get(name);
        let is_new = observed_channel.is_none() && self.is_absent_from_all_nodes(desired_channel);
        let has_external_members = !desired_channel.external_msp_ids.is_empty();

        let genesis = self.input.channels.genesis.get(name);
        let comparison = match observed_channel {
            Some(channel) => channel
                .compared_config()
                .map(|compared| &compared.comparison),
            // External members may already have changed a channel that is new to our nodes.
            None if is_new && !has_external_members => genesis_comparison(genesis, &orderers),
            None => None,
        };
        let membership = comparison.map(|comparison| &comparison.membership);
        let block_source = self.best_block_source(peers.iter().chain(&orderers).copied(), name);

        ChannelView {
            desired: desired_channel,
            is_defined_by_others: self.input.channels.followed.contains(name),
            observed: observed_channel,
            height: observed_channel.map_or(0, |observed_channel| observed_channel.height),
            block_source,
            is_new,
            comparison,
            genesis_settings: genesis.map(|genesis| &genesis.settings),
            genesis_fingerprint: genesis.map(|genesis| &genesis.fingerprint),
            stored_record,
            deployed_digests: self.stored_digests(name),
            sees_all_digests: !self.scope.is_agent() && !has_external_members,
            quorum: Quorum::new(self.scope, self.observed, desired_channel, membership),
            is_damaged: self.damage.iter().any(|damage| damage.stops_ordering(name)),
            orderers,
            peers,
        }
    }

    /// The undamaged node with the highest ledger, among those that deliver the channel's blocks.
    fn best_block_source(
        &self,
        nodes: impl Iterator<Item = &'a DesiredNode>,
        channel: &str,
    ) -> Option<&'a DesiredNode> {
        nodes
            .filter_map(|node| Some((node, self.observed.ledger(node, channel)?)))
            // Passive orderers (followers) do not deliver blocks.
            .filter(|(_, ledger)| !ledger.is_passive_orderer && ledger.deliver_error.is_none())
            .filter(|(node, _)| !self.may_hide_ledgers(node))
            .max_by_key(|(_, ledger)| ledger.height)
            .map(|(node, _)| node)
    }

    /// Whether it is certain that no node has this channel, which no node has reported.
    fn is_absent_from_all_nodes(&self, channel: &'a DesiredChannel) -> bool {
        let record = self.observed.inventory.records.get(&channel.name);
        let has_recorded_orderer = record.is_some_and(|record| !record.orderers.is_empty());
        let has_own_orderers = self
            .desired
            .nodes_of(channel)
            .any(|node| node.role == Role::Orderer);
        // Peers join only after the record lists an orderer, so until then none has the channel.
        let is_being_created = channel.created_by == CreatedBy::Block
            && has_own_orderers
            && record.is_some()
            && !has_recorded_orderer;
        if is_being_created {
            return true;
        }

        self.desired
            .nodes_of(channel)
            .all(|node| match self.ledger_presence(node, &channel.name) {
                LedgerPresence::Absent | LedgerPresence::NewNode => true,
                // A partner's node cannot be checked, so rely on the record to list its orderers.
                LedgerPresence::Unknown => {
                    !has_recorded_orderer && self.scope.is_partner_namespace(&node.key.namespace)
                }
                LedgerPresence::Present(_) => false,
            })
    }

    /// A node's ledger, if it has all the right blocks and keeps running.
    pub(super) fn synced_ledger(
        &self,
        node: &DesiredNode,
        view: &ChannelView<'_>,
    ) -> Option<&'a ObservedLedger> {
        let is_unusable =
            self.pod(node)?.state == PodState::Stopping || self.may_hide_ledgers(node);
        match self.ledger_presence(node, view.name()) {
            LedgerPresence::Present(ledger) if !view.lags(node, ledger) && !is_unusable => {
                Some(ledger)
            }
            _ => None,
        }
    }

    /// An orderer's ledger, if it orders the channel, has all blocks, and others can reach it.
    pub(super) fn ordering_ledger(
        &self,
        node: &DesiredNode,
        view: &ChannelView<'_>,
    ) -> Option<&'a ObservedLedger> {
        self.synced_ledger(node, view)
            .filter(|ledger| !ledger.is_passive_orderer && self.is_ready(node))
    }

    /// The MSP IDs of the channel's organizations that this run does not act for.
    pub(super) fn unmanaged_msp_ids(&self, view: &ChannelView<'a>) -> BTreeSet<String> {
        view.orderers
            .iter()
            .chain(&view.peers)
            .filter(|node| !self.scope.manages(&node.org))
            .map(|node| &node.msp_id)
            .chain(&view.desired.external_msp_ids)
            .cloned()
            .collect()
    }
}

/// The configuration of a channel that none of its `orderers` has yet. It is unknown if the genesis
/// block has other consenters too, because these may have run the channel for years.
fn genesis_comparison<'a>(
    genesis: Option<&'a GenesisFacts>,
    orderers: &[&DesiredNode],
) -> Option<&'a Comparison> {
    let comparison = genesis?.comparison.as_ref()?;
    let orderer_keys: Vec<_> = orderers
        .iter()
        .flat_map(|node| &node.tls_key_fingerprint)
        .collect();
    let consenters = &comparison.membership.consenter_keys;
    let has_only_own_consenters = consenters.iter().all(|key| orderer_keys.contains(&key));
    has_only_own_consenters.then_some(comparison)
}
