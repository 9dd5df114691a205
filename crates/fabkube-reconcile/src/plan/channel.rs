//! The order in which the parts of a channel are planned.

use super::draft::{Draft, Plan};
use super::planner::Planner;
use super::private_data::PrivateDataPlan;
use super::view::ChannelView;
use crate::action::{Action, ActionKind, Effect, Step, Wait};
use crate::observed::{ObjectState, ObservedLedger};
use crate::record::Record;
use fabkube_desired::{DIGEST_FORMAT, DesiredNode, NamespacedName};
use fabkube_network::{CreatedBy, Role};
use fabric_client::Error;
use std::collections::{BTreeMap, BTreeSet};

/// The steps of all channels, and what follows from them for restarts.
#[derive(Default)]
pub(super) struct ChannelsPlan<'a> {
    pub plan: Plan,
    /// The peers whose gateways know earlier orderers, each with whether it can restart now.
    pub gateway_restarts: BTreeMap<&'a NamespacedName, bool>,
    /// The orderers that have to restart for a new consensus type.
    pub migrating_orderers: Vec<&'a DesiredNode>,
    /// Whether the files lack a revocation that a record has.
    pub undoes_revocations: bool,
    pub private_data: PrivateDataPlan,
}

impl<'a> Planner<'a> {
    /// Plans the joins, config updates, chaincodes and records of all channels.
    pub(super) fn plan_channels(&self, views: &[ChannelView<'a>]) -> ChannelsPlan<'a> {
        let mut combined = ChannelsPlan {
            plan: Plan::from_refusals(self.impossible_migration_problems(views)),
            ..ChannelsPlan::default()
        };
        let mut is_system_channel_changing = false;
        let mut has_ready_snapshot = false;
        for view in views {
            if let Some(observed_channel) = view.observed
                && let Some(Err(problems)) = &observed_channel.comparison
            {
                combined.plan.refusals.extend(problems.iter().cloned());
                continue;
            }

            let draft = &mut Draft {
                record: self.next_record(view),
                ..Draft::default()
            };
            self.record_keys(view, draft);
            if view.is_new
                && let Some(problem) = self.scope.limits.creation_problems.get(view.name())
            {
                draft.plan.refuse(problem.clone());
            }
            self.check_genesis(view, views, draft);

            // A creation waits for updates of the system channel, and snapshots are copied one at a
            // time.
            let creation_wait = is_system_channel_changing.then_some(Wait::EarlierSteps);
            let snapshot_wait = has_ready_snapshot.then_some(Wait::EarlierSteps);

            let lost_orderers = self.record_orderers_and_find_lost(view, draft);
            self.plan_creation(view, creation_wait, draft);
            self.plan_orderer_joins(view, &lost_orderers, draft);
            self.plan_peer_joins(view, snapshot_wait, draft);
            self.record_follower_goal_heights(view, draft);
            self.record_stale_gateways(view, draft);
            self.plan_config_updates(view, &lost_orderers, draft);
            self.finish_migration(view, views, draft);
            self.plan_chaincodes(view, draft);
            self.guard_admissions(view, draft);
            self.plan_health_waits(view, draft);
            self.guard_private_data(view, draft, &mut combined.private_data);

            // Each of these steps writes the record, so one is enough.
            let undo_step = view.undo_revocations_step(&draft.record);
            combined.undoes_revocations |= undo_step.is_some();
            let record_write = undo_step
                .or_else(|| view.backup_key_change_step(&draft.record))
                .or_else(|| record_step(view, &draft.record));
            let mut plan = std::mem::take(&mut draft.plan);
            if let Some(step) = record_write {
                plan = with_record_first(plan, step);
            }

            let is_system_channel = view.desired.created_by == CreatedBy::SystemBlock;
            is_system_channel_changing |= is_system_channel && draft.awaits_config_update;
            has_ready_snapshot |= plan
                .ready_steps()
                .any(|step| step.action.kind() == ActionKind::SnapshotJoin);
            for (peer, can_restart) in &draft.gateway_restarts {
                *combined.gateway_restarts.entry(peer).or_default() |= can_restart;
            }
            combined
                .migrating_orderers
                .append(&mut draft.migrating_orderers);
            let channel_parts = &mut combined.plan.channel_parts;
            channel_parts.insert(view.name().to_owned(), plan.clone());
            combined.plan.append(plan);
        }
        combined
    }

    /// The next record of a channel, without its `values`, which the comparisons add.
    fn next_record(&self, view: &ChannelView<'a>) -> Record {
        let nodes = &self.desired.nodes;
        let old_record = view.stored_record.cloned().unwrap_or_default();
        let oldest_version = nodes
            .iter()
            .filter_map(|node| self.observed.version(node))
            .min();
        let couchdb_peers = view
            .peers
            .iter()
            .filter(|peer| self.has_couchdb_state(peer, view, &old_record))
            .map(|peer| peer.key.name.clone())
            .collect();

        let mut node_names = old_record.nodes;
        node_names.extend(nodes.iter().map(|node| node.key.name.clone()));
        let is_provisional = view.non_provisional_record().is_none()
            && (!view.accepts_transactions() || self.may_show_old_blocks(view));

        Record {
            channel: view.name().to_owned(),
            ca_fingerprints: self
                .desired
                .orgs
                .iter()
                .flat_map(|org| org.ca_fingerprints.clone())
                .collect(),
            namespaces: self.namespaces_to_record(),
            nodes: node_names,
            is_shared: view.is_shared(),
            is_provisional,
            genesis_fingerprint: view.genesis_fingerprint.cloned(),
            fabric_version: oldest_version
                .map(|version| version.to_string())
                .or(old_record.fabric_version),
            backup_key: self.facts.backup_key.clone().or(old_record.backup_key),
            // The comparisons of the settings and chaincodes fill this in later.
            value_digests: BTreeMap::new(),
            digest_format: DIGEST_FORMAT,
            couchdb_peers,
            removed_chaincodes: self.removed_chaincodes(view),
            ..old_record
        }
    }

    fn namespaces_to_record(&self) -> BTreeSet<String> {
        // A namespace stays in the record until its last object is deleted.
        let leftover_namespaces = self
            .observed
            .inventory
            .objects
            .iter()
            .filter(|(_, state)| matches!(state, ObjectState::Extra { .. }))
            .map(|(object, _)| object.key.namespace.as_str());
        self.desired
            .namespaces()
            .into_iter()
            .chain(leftover_namespaces)
            .map(str::to_owned)
            .chain(self.desired.other_namespaces.iter().cloned())
            .collect()
    }

    /// The next [`Record::removed_chaincodes`]. A record is written only with consent to the whole
    /// plan, which marks the deletion of a server as destructive once a peer has answered.
    fn removed_chaincodes(&self, view: &ChannelView<'a>) -> BTreeSet<String> {
        let mut ever_deployed = view
            .stored_record
            .map(|record| record.removed_chaincodes.clone())
            .unwrap_or_default();
        // Recording a removal needs the user's consent, and the plan does not ask for that until a
        // peer has answered.
        if !self.scope.is_agent() && self.has_synced_peer(view) {
            if let Some(record) = view.stored_record {
                let deployed_names = record
                    .versions
                    .keys()
                    .filter(|name| was_deployed(record, name));
                ever_deployed.extend(deployed_names.cloned());
            }
            for digests in &view.deployed_digests {
                ever_deployed.extend(digests.deployed_chaincodes().map(str::to_owned));
            }
        }

        // A chaincode counts as removed only if the files no longer have it.
        for chaincode in &view.desired.chaincodes {
            ever_deployed.remove(&chaincode.name);
        }
        ever_deployed
    }

    /// Whether a peer's CouchDB has the state of a channel. See `NodeFault::StaleState`.
    fn has_couchdb_state(
        &self,
        peer: &DesiredNode,
        view: &ChannelView<'a>,
        record: &Record,
    ) -> bool {
        let is_empty = self.observed.has_no_ledgers(peer) || view.is_new;
        let has_forgotten = is_empty && !self.desired.state_outlives_volume(peer);
        let has_ledger = self.observed.ledger(peer, view.name()).is_some();
        peer.couchdb.is_some()
            && (has_ledger || (record.couchdb_peers.contains(&peer.key.name) && !has_forgotten))
    }

    /// The reason to show while a node lags. Each approval of a chaincode is private data of its
    /// org, and a peer asks the others for it until `peer.gossip.pvtData.pullRetryThreshold` has
    /// passed.
    fn lag_reason(&self, node: &DesiredNode, view: &ChannelView<'a>) -> String {
        let mut reason = format!("is fetching the blocks of `{}`", view.name());
        let has_synced_sibling = view
            .peers
            .iter()
            .any(|peer| peer.org == node.org && self.synced_ledger(peer, view).is_some());
        if node.role == Role::Peer && !has_synced_sibling {
            reason += " (any past approval of its organization takes a minute, as does other private \
                       data that no other peer has)";
        }
        reason
    }

    /// Waits for the nodes and the leader of a channel.
    fn plan_health_waits(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        self.plan_node_health_waits(view, draft);
        self.plan_ordering_health_wait(view, draft);
    }

    /// Adds a waiting step for each managed consenter or peer that does not serve the channel.
    fn plan_node_health_waits(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let channel = view.name();
        let quorum = &view.quorum;
        let external_msp_ids = self.external_msp_ids(view);

        // Orderers that are not consenters are skipped: they fetch blocks only now and then.
        for node in self
            .managed_among(&quorum.own_consenters)
            .chain(self.managed_among(&view.peers))
        {
            let Some(ledger) = self
                .observed
                .ledgers(node)
                .and_then(|ledgers| ledgers.get(channel))
            else {
                continue;
            };
            let wait = |reason: String| Step::wait_only(&node.key, reason);
            let wait_for_external_orgs = |reason: String| Step {
                awaited_orgs: external_msp_ids.iter().cloned().collect(),
                ..wait(reason)
            };

            let step = match ledger {
                Err(Error::Denied(_)) if !external_msp_ids.is_empty() => {
                    wait_for_external_orgs(format!("is not a member of `{channel}` yet"))
                }
                Err(error) => wait(format!("cannot read `{channel}`: {error}")),
                Ok(ledger) if ledger.is_refused_by_orderers => wait_for_external_orgs(format!(
                    "is refused by the orderers of `{channel}`, as if removed"
                )),
                Ok(ObservedLedger {
                    deliver_error: Some(error),
                    ..
                }) => wait(format!(
                    "does not deliver the blocks of `{channel}`: {error}"
                )),
                Ok(ledger) if ledger.is_passive_orderer && view.has_consenter(node) => {
                    wait(format!("does not order `{channel}` yet"))
                }
                Ok(ledger) if !ledger.is_passive_orderer && view.lags(node, ledger) => {
                    wait(self.lag_reason(node, view))
                }
                Ok(_) => continue,
            };
            draft.plan.add_for_node(node, step);
        }
    }

    /// The orgs of other companies in a channel. Includes those that the files no longer have,
    /// because they may also be needed to admit a new member.
    pub(super) fn external_msp_ids(&self, view: &ChannelView<'a>) -> BTreeSet<String> {
        let project_msp_ids: BTreeSet<_> = self
            .desired
            .nodes
            .iter()
            .map(|node| node.msp_id.as_str())
            .collect();
        let external_members = view
            .member_msp_ids()
            .unwrap_or_default()
            .into_iter()
            .filter(|msp_id| !project_msp_ids.contains(msp_id))
            .map(str::to_owned);

        let mut msp_ids = view.desired.external_msp_ids.clone();
        msp_ids.extend(external_members);
        msp_ids
    }

    /// Adds a waiting step if the channel's configuration is unreadable, or it cannot order blocks.
    fn plan_ordering_health_wait(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let Some(channel) = view.observed else { return };
        let quorum = &view.quorum;
        let reason = if let Some(Err(error)) = &channel.config {
            format!("cannot read its configuration: {error}")
        } else if self.is_moving_into_cluster(view) {
            "no peer has caught up with its orderers".to_owned()
        } else if view.comparison.is_none() {
            "cannot read its configuration".to_owned()
        } else if quorum.available_votes < quorum.needed_votes {
            "too few orderers take part".to_owned()
        } else if !quorum.may_have_leader {
            "the orderers have no leader".to_owned()
        } else {
            return;
        };

        let mut step = Step::wait_only(&view.name(), reason);
        let has_unmanaged_consenters =
            self.managed_among(&quorum.own_consenters).count() < quorum.size;
        // Fetching blocks takes time, but needs nothing from other companies.
        let is_only_fetching = self.is_moving_into_cluster(view)
            && matches!(channel.config, Some(Ok(_)))
            && quorum.can_order();
        if has_unmanaged_consenters && !is_only_fetching {
            step.awaited_orgs = self.unmanaged_msp_ids(view).into_iter().collect();
        }
        draft.plan.add(step);
    }
}

/// The step that writes the record. `None` if it has not changed, or if the channel's configuration
/// is unknown.
fn record_step(view: &ChannelView<'_>, record: &Record) -> Option<Step> {
    if view.comparison.is_none() || view.stored_record == Some(record) {
        return None;
    }
    let action = Action::WriteRecord(Box::new(Record {
        revision: record.revision.saturating_add(1),
        ..record.clone()
    }));
    Some(Step::new(action, Effect::None, "record", &view.name()))
}

/// Adds the step `record` to a plan, and makes the changes that the record announces wait for it.
fn with_record_first(mut plan: Plan, record: Step) -> Plan {
    for step in &mut plan.steps {
        if step.action.kind().must_be_recorded_first() {
            step.wait = Some(Wait::EarlierSteps);
        }
    }
    plan.add(record);
    plan
}

/// Whether fabkube has deployed a chaincode that the record lists. One that has kept its foreign
/// approvals is listed, but was never deployed.
fn was_deployed(record: &Record, chaincode: &str) -> bool {
    record
        .approvals
        .get(chaincode)
        .is_none_or(|approvals_by_org| {
            approvals_by_org
                .values()
                .any(|approvals| approvals.has_ever_matched_files)
        })
}
