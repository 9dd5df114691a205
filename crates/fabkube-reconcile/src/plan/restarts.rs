//! Restarts nodes that have old settings: one at a time, first orderers and then peers. Those that
//! cannot work before they restart go first, and together.

use super::draft::Plan;
use super::planner::{LedgerPresence, Planner};
use super::view::ChannelView;
use crate::action::{Action, Effect, Step, Wait};
use crate::hazard::{Harm, Hazard};
use crate::observed::{ObservedLedger, PodState, Runnable};
use crate::quorum::Vote;
use fabkube_channel::Edit;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use std::collections::{BTreeMap, BTreeSet};

/// Why nodes restart, besides old settings.
pub(super) struct RestartReasons<'a> {
    /// The orderers that get a new consensus type. They restart together, whatever the quorum.
    pub migrating_orderers: Vec<&'a DesiredNode>,
    /// The peers whose gateways know removed orderers, and whether they can restart now.
    pub gateway_restarts: BTreeMap<&'a NamespacedName, bool>,
    /// The channels that each peer has to leave.
    pub channels_to_leave: BTreeMap<&'a NamespacedName, Vec<String>>,
    /// The peers that must not leave a channel yet, because others still fetch their private data.
    pub kept_peers: BTreeSet<NamespacedName>,
    /// Whether a new pod would not get the right objects yet.
    pub awaits_objects: bool,
}

impl RestartReasons<'_> {
    /// Whether a peer lags, and its restart would lead it from a removed orderer to a remaining one.
    fn is_needed_to_catch_up(&self, peer: &DesiredNode, views: &[ChannelView<'_>]) -> bool {
        self.gateway_restarts.get(&peer.key) == Some(&true)
            && views
                .iter()
                .filter_map(|view| view.observed)
                .any(|channel| channel.peers_that_can_catch_up.contains(&peer.key))
    }
}

impl<'a> Planner<'a> {
    /// Plans the restarts of nodes with old settings, or with one of the `reasons`. `earlier_plan`
    /// has the steps of the earlier stages.
    pub(super) fn plan_restarts(
        &self,
        views: &[ChannelView<'a>],
        reasons: &RestartReasons<'a>,
        earlier_plan: &Plan,
    ) -> Plan {
        let mut plan = Plan::default();
        let mut migrating_nodes = BTreeSet::new();
        for node in &reasons.migrating_orderers {
            // An orderer is listed once for each of its migrating channels.
            let is_first_mention = migrating_nodes.insert(&node.key);
            if is_first_mention {
                let mut step = self.restart_step(node, reasons);
                step.interrupts_clients = true;
                plan.add_for_node(node, step.with_reason("it gets the new consensus type"));
            }
        }

        let mut orderers_to_restart = Vec::new();
        let mut peers_to_restart = Vec::new();
        let mut roles_with_rejected_key = BTreeSet::new();
        for node in self.managed_nodes() {
            plan.obstacles.extend(self.futile_restart_problem(node));
            let needs_restart = self.is_outdated(node)
                || self.observed.can_restart_load_ledger(node)
                || reasons.channels_to_leave.contains_key(&node.key)
                || reasons.gateway_restarts.contains_key(&node.key);
            if !needs_restart || migrating_nodes.contains(&node.key) {
                continue;
            }
            if self.key_rotation.holds_back(node) {
                let mut step = self
                    .restart_step(node, reasons)
                    .with_reason("it gets a new key");
                step.wait = Some(Wait::EarlierSteps);
                plan.add_for_node(node, step);
            } else if self.has_rejected_key(node, views) {
                // The node cannot work with a rejected key anyway, so restart it immediately.
                roles_with_rejected_key.insert(node.role);
                plan.add_for_node(node, self.restart_step(node, reasons));
            } else if node.role == Role::Orderer {
                orderers_to_restart.push(node);
            } else {
                peers_to_restart.push(node);
            }
        }

        // Orderers wait for membership changes: a restart during a consenter change could cost the
        // quorum, and an orderer must leave the system channel before it starts without one.
        let must_orderers_wait = !migrating_nodes.is_empty()
            || roles_with_rejected_key.contains(&Role::Orderer)
            || earlier_plan
                .ready_steps()
                .any(|step| step.action.kind().changes_membership());
        let orderers_wait = must_orderers_wait.then_some(Wait::EarlierSteps);

        // If a restarted node fails, the new settings may be the cause, so no more peers get them.
        let fails_with_new_settings =
            |node| self.has_up_to_date_pod(node) && self.refuses_to_deliver_blocks(node);
        let must_peers_wait = !orderers_to_restart.is_empty()
            || !roles_with_rejected_key.is_empty()
            || self.managed_nodes().any(fails_with_new_settings);
        let peers_wait = must_peers_wait.then_some(Wait::EarlierSteps);

        plan.append(self.plan_orderer_restarts(orderers_to_restart, orderers_wait, views, reasons));
        plan.append(self.plan_peer_restarts(peers_to_restart, peers_wait.as_ref(), views, reasons));
        plan
    }

    /// The obstacle if a peer has failed to load a ledger again, after a restart for that reason.
    fn futile_restart_problem(&self, peer: &DesiredNode) -> Option<Problem> {
        let ledger = self.observed.unloaded_ledger(peer)?;
        if !self.observed.was_restarted_to_load_ledger(peer) {
            return None;
        }
        let message = format!("even after a restart, `{}` {}", peer.key, ledger.message());
        let help = advice!(
            "correct the cause that {} shows, such as too little memory for CouchDB, and run {}",
            command::status(),
            command::apply()
        );
        Some(Problem::new(Code::UnloadedLedger, message).help(help))
    }

    /// Defers the config updates of `plan` while an orderer must not restart, because an update can
    /// need that restart, as for a new key or consensus type. Revocations are too urgent to wait.
    pub(super) fn hold_back_for_deleted_claims(&self, mut plan: Plan) -> Plan {
        let can_orderers_restart = self
            .desired
            .orderers()
            .all(|orderer| !self.deleted_claims.are_kept_by(&orderer.key));
        if can_orderers_restart {
            return plan;
        }

        for step in &mut plan.steps {
            if let Action::UpdateConfig { edit, .. } = &step.action
                && !matches!(edit, Edit::Revoke { .. })
            {
                step.wait = Some(Wait::EarlierSteps);
            }
        }
        plan
    }

    /// Restarts orderers one at a time. Those that do not work go first, because that costs no
    /// vote. Leaders come last.
    fn plan_orderer_restarts(
        &self,
        mut orderers: Vec<&'a DesiredNode>,
        mut next_restart_wait: Option<Wait>,
        views: &[ChannelView<'a>],
        reasons: &RestartReasons<'a>,
    ) -> Plan {
        // Broken orderers restart first, and leaders last.
        orderers.sort_by_key(|node| {
            let is_ordering = views.iter().all(|view| {
                !view.has_consenter(node) || self.ordering_ledger(node, view).is_some()
            });
            let delivers_blocks = !self.refuses_to_deliver_blocks(node);
            (
                self.is_ready(node),
                is_ordering,
                delivers_blocks,
                self.leads_any_channel(node),
            )
        });

        let mut plan = Plan::default();
        for node in orderers {
            let mut step = self.restart_step(node, reasons);
            // An orderer that is down anyway restarts at once.
            if self.is_ready(node) {
                step = step.with_wait_if_unset(next_restart_wait);
                let is_leader = self.leads_any_channel(node);
                for view in views.iter().filter(|view| view.has_member(node)) {
                    let has_no_spare_vote = view.quorum.size <= view.quorum.needed_votes;
                    step.interrupts_clients |=
                        is_leader || (view.has_consenter(node) && has_no_spare_vote);
                    step = step.with_wait_if_unset(self.other_orderers_wait(node, view));
                }
            }
            // Working orderers restart one at a time.
            next_restart_wait = Some(Wait::EarlierSteps);
            plan.add_for_node(node, step);
        }
        plan
    }

    /// Restarts peers one at a time, even in different orgs, because a gateway that waits for a
    /// stopping peer of another org must not stop itself. Peers with revoked keys go first, and then
    /// those that get no blocks before their restart.
    fn plan_peer_restarts(
        &self,
        mut peers: Vec<&'a DesiredNode>,
        earlier_steps_wait: Option<&Wait>,
        views: &[ChannelView<'a>],
        reasons: &RestartReasons<'a>,
    ) -> Plan {
        let uses_revoked_key = |node: &DesiredNode| {
            views
                .iter()
                .any(|view| self.may_use_revoked_key(node, view))
        };
        let is_stuck = |node: &DesiredNode| reasons.is_needed_to_catch_up(node, views);
        peers.sort_by_key(|node| (!uses_revoked_key(node), !is_stuck(node)));

        let mut peers_by_org = BTreeMap::<_, Vec<_>>::new();
        for node in &self.desired.nodes {
            if node.role == Role::Peer {
                peers_by_org.entry(&node.org).or_default().push(node);
            }
        }

        let unready_peer_wait = self.unready_peer_wait();
        let mut plan = Plan::default();
        let mut has_chosen_next_peer = false;
        for node in peers {
            let org_peers = &peers_by_org[&node.org];
            let mut step = self.restart_step(node, reasons);
            let restarts_anyway = self.is_outdated(node)
                || self.observed.can_restart_load_ledger(node)
                || reasons.channels_to_leave.contains_key(&node.key);
            if !restarts_anyway && let Some(can_restart) = reasons.gateway_restarts.get(&node.key) {
                step = step
                    .with_reason("its gateway would not use the current orderers")
                    .deferred_if(!can_restart);
            }
            // Ready peers restart one at a time. An unready peer gets no calls, so it need not wait.
            if self.is_ready(node) {
                let is_only_peer = org_peers.len() == 1;
                step.interrupts_clients =
                    is_only_peer || org_peers.iter().all(|sibling| uses_revoked_key(sibling));
                step = step
                    .with_wait_if_unset(earlier_steps_wait.cloned())
                    .deferred_if(has_chosen_next_peer)
                    .with_wait_if_unset(unready_peer_wait.clone());
                if step.wait.is_none() {
                    // A stuck sibling catches up only after its own restart, which comes later.
                    let goes_first = is_stuck(node) || uses_revoked_key(node);
                    step.wait = org_peers
                        .iter()
                        .filter(|sibling| !(goes_first && is_stuck(sibling)))
                        .find_map(|sibling| {
                            self.wait_unless_sibling_can_serve(node, sibling, views)
                        });
                    has_chosen_next_peer = true;
                }
            }
            plan.add_for_node(node, step);
        }
        plan
    }

    fn unready_peer_wait(&self) -> Option<Wait> {
        // A peer without channels is not ready before it joins, which may need the restarts.
        let may_have_channels =
            |peer: &DesiredNode| !self.is_new(peer) && !self.observed.has_no_ledgers(peer);
        let unready_peer = self
            .managed_nodes()
            .filter(|node| node.role == Role::Peer)
            .find(|peer| !self.is_ready(peer) && may_have_channels(peer))?;
        Some(Wait::Network(format!(
            "{}: the pod is not ready",
            unready_peer.key
        )))
    }

    fn restart_step(&self, node: &DesiredNode, reasons: &RestartReasons<'_>) -> Step {
        let pod = self.pod(node);
        let channels_to_leave = reasons
            .channels_to_leave
            .get(&node.key)
            .cloned()
            .unwrap_or_default();
        let action = Action::Restart {
            node: node.key.clone(),
            pod_uid: pod.map(|pod| pod.uid.clone()).unwrap_or_default(),
            channels_to_leave: channels_to_leave.clone(),
        };
        let mut step = if channels_to_leave.is_empty() {
            let reason = match self.observed.unloaded_ledger(node) {
                Some(ledger) => format!("it {}", ledger.message()),
                None => "it has old settings or certificates".to_owned(),
            };
            Step::new(action, Effect::Change, "restart", &node.key).with_reason(reason)
        } else {
            let channel_list = format!("`{}`", channels_to_leave.join("`, `"));
            let title = format!("leave {channel_list}");
            let hazards = channels_to_leave
                .iter()
                .flat_map(|channel| {
                    let desertion = self.desertion_hazard(&node.msp_id, channel);
                    desertion
                        .into_iter()
                        .chain(self.dropped_data_hazard(node, channel))
                })
                .collect();
            let harm = Harm::DeletesLedgers {
                channels: channels_to_leave,
            };
            let step = Step {
                hazards,
                ..Step::new(action, Effect::Remove, title, &node.key)
            };
            step.with_reason("not in your files; the peer restarts for this")
                .with_hazard(harm.identified_by(&[&node.key.qualified(), &channel_list]))
        };

        let running_version = self.observed.version(node);
        let upgrades_from_fabric_1 = running_version.is_some_and(|version| version.major == 1)
            && self.desired.version.major > 1;
        if upgrades_from_fabric_1 {
            step = step.with_hazard(
                Harm::UpgradesFromFabric1.identified_by(&[&self.desired.version.to_string()]),
            );
        }

        step.with_wait_if_unset(self.restart_wait(node, reasons))
    }

    /// The possible loss if a peer leaves a channel that the files no longer have, so that none of
    /// our peers keeps its private data.
    pub(super) fn dropped_data_hazard(&self, peer: &DesiredNode, channel: &str) -> Option<Hazard> {
        if self.desired.channel(channel).is_some() {
            return None;
        }
        let reason = match self.observed.private_data.ledger(&peer.key, channel) {
            Ok(ledger) => {
                ledger?
                    .held
                    .keys()
                    .find(|id| id.chaincode != LIFECYCLE_CHAINCODE)?;
                "none of your peers stays in the channel".to_owned()
            }
            Err(_) => format!("fabkube cannot check `{}`", peer.key),
        };
        let harm = Harm::MayLosePrivateData {
            data: format!("any collection in `{channel}`"),
            reason,
            remedy: "keep the channel, or save a backup first",
        };
        Some(harm.identified_by(&[channel, &peer.key.qualified()]))
    }

    fn restart_wait(&self, node: &DesiredNode, reasons: &RestartReasons<'_>) -> Option<Wait> {
        if reasons.awaits_objects
            || reasons.kept_peers.contains(&node.key)
            || self.stale_secret_readers.contains(&node.key)
            || self.deleted_claims.are_kept_by(&node.key)
        {
            return Some(Wait::EarlierSteps);
        }
        let outdated_secrets = self.observed.outdated_secrets.get(&node.key);
        if let Some((secret, fault)) = outdated_secrets.into_iter().flatten().next() {
            return Some(Wait::Network(format!(
                "{}: its Secret `{secret}` {fault}; deploy the Secrets again",
                node.key
            )));
        }

        if let Some(reason) = self.observed.missing_mount_reason(&node.key) {
            return Some(Wait::Network(reason));
        }

        let is_rolling_out = self
            .observed
            .workloads
            .get(&node.key)
            .is_some_and(|workload| workload.is_rolling_out);
        let is_pod_gone_or_stopping = self.pod(node).is_none_or(|pod| {
            matches!(pod.state, PodState::Stopping | PodState::MachineDown { .. })
        });
        (is_rolling_out || is_pod_gone_or_stopping)
            .then(|| Wait::Network(format!("{}: restarting", node.key)))
    }

    /// Whether an orderer leads any channel.
    pub(super) fn leads_any_channel(&self, node: &DesiredNode) -> bool {
        let Some(ledgers) = self.observed.ledgers(node) else {
            return false;
        };
        ledgers
            .keys()
            .any(|name| self.observed.is_leader_of(node, name))
    }

    /// Why a channel cannot do without an orderer now.
    fn other_orderers_wait(&self, node: &DesiredNode, view: &ChannelView<'a>) -> Option<Wait> {
        let quorum = &view.quorum;
        let has_no_vote = match self.ledger_presence(node, view.name()) {
            LedgerPresence::Present(ledger) => ledger.is_passive_orderer,
            LedgerPresence::Absent => true,
            LedgerPresence::NewNode | LedgerPresence::Unknown => false,
        };
        if view.is_new || !quorum.has_own_consenter(node) || has_no_vote {
            return None;
        }

        for consenter in self.managed_among(&quorum.own_consenters) {
            if consenter.key != node.key && self.may_recover_without_restart(consenter, view) {
                let reason = format!(
                    "{}: has to order `{}` before {} restarts",
                    consenter.key,
                    view.name(),
                    node.key
                );
                return Some(Wait::Network(reason));
            }
        }

        let has_unmanaged_consenters =
            self.managed_among(&quorum.own_consenters).count() < quorum.size;
        let is_node_voting = self.ordering_ledger(node, view).is_some();
        let remaining_votes = if is_node_voting {
            quorum.available_votes.saturating_sub(1)
        } else {
            quorum.available_votes
        };
        // If the quorum needs every consenter, it is enough that all others work.
        let other_consenter_count = quorum.size - 1;
        let is_vote_needed = remaining_votes < quorum.needed_votes.min(other_consenter_count);
        // A channel without a leader orders nothing, so the restart cannot interrupt it.
        let must_wait = has_unmanaged_consenters && quorum.may_have_leader && is_vote_needed;
        must_wait.then(|| view.quorum_wait())
    }

    /// Whether a consenter does not work now, but may do so without a restart.
    fn may_recover_without_restart(&self, node: &DesiredNode, view: &ChannelView<'a>) -> bool {
        let quorum = &view.quorum;
        // Don't wait for an outdated pod that refuses to deliver blocks: only its own restart fixes
        // an old setting, certificate or administrator, and it may still vote until then.
        if self.refuses_to_deliver_blocks(node) && self.is_ready(node) {
            return !self.is_outdated(node);
        }
        if let Some(ledger) = self.ordering_ledger(node, view) {
            // Wait until a restarted consenter has found the leader, if there is one.
            let has_not_found_leader = ledger.is_leaderless() && quorum.may_have_leader;
            return has_not_found_leader && !self.is_outdated(node);
        }

        // Without a quorum, only a pod that is running or restarting is worth the wait. A missing
        // leader alone proves little, because each restart of the leader is followed by an
        // election, and a ready pod that does not answer this run may still vote.
        let is_quorum_lost = quorum.is_lost()
            && quorum
                .consenters_with(Vote::Missing)
                .all(|consenter| !self.is_ready(consenter));
        match self.pod(node).map(|pod| &pod.state) {
            None
            | Some(
                PodState::Stopping | PodState::Starting | PodState::NotReady | PodState::Ready,
            ) => true,
            Some(PodState::MachineDown { .. }) => quorum.may_have_leader && !is_quorum_lost,
            // The pod cannot start, or keeps crashing.
            Some(_) => !is_quorum_lost,
        }
    }

    /// Whether a node answers, but gives this run no blocks.
    fn refuses_to_deliver_blocks(&self, node: &DesiredNode) -> bool {
        match self.observed.nodes.get(&node.key).map(|node| &node.ledgers) {
            None => false,
            Some(Err(error)) => !error.is_transient(),
            Some(Ok(ledgers)) => ledgers
                .values()
                .flatten()
                .any(|ledger| ledger.deliver_error.is_some()),
        }
    }

    /// Why another peer of its org cannot serve the clients of a peer now.
    fn wait_unless_sibling_can_serve(
        &self,
        node: &DesiredNode,
        sibling: &DesiredNode,
        views: &[ChannelView<'a>],
    ) -> Option<Wait> {
        if sibling.key == node.key {
            return None;
        }

        let has_caught_up = || {
            !views
                .iter()
                .any(|view| self.would_serve_worse(sibling, node, view))
        };
        // An outdated peer joins no channels, so it would never catch up.
        let can_serve = self.is_ready(sibling) && (self.is_outdated(sibling) || has_caught_up());
        if can_serve {
            return None;
        }
        Some(Wait::Network(format!(
            "{}: has to serve clients before {} restarts",
            sibling.key, node.key
        )))
    }

    /// Whether `sibling` would serve the clients of a channel worse than `node_to_restart` does.
    fn would_serve_worse(
        &self,
        sibling: &DesiredNode,
        node_to_restart: &DesiredNode,
        view: &ChannelView<'a>,
    ) -> bool {
        let Some(node_ledger) = self.observed.ledger(node_to_restart, view.name()) else {
            return false;
        };
        if !view.has_member(sibling) {
            return false;
        }
        let Some(sibling_ledger) = self.observed.ledger(sibling, view.name()) else {
            return true;
        };

        let lacks_blocks = sibling_ledger.height < node_ledger.height.min(view.height);
        let knows_fewer_endorsers =
            lacks_endorsers(sibling_ledger) && !lacks_endorsers(node_ledger);
        let is_restart_urgent = || self.may_use_revoked_key(node_to_restart, view);
        lacks_blocks || (knows_fewer_endorsers && !is_restart_urgent())
    }

    /// Whether a peer may still run with a revoked key. A peer that has restarted with the
    /// revocation stops reading gossip's list of peers at that key (`handleStateInfSnapshot` in
    /// Fabric), so in an idle channel it may never find the endorsers.
    fn may_use_revoked_key(&self, node: &DesiredNode, view: &ChannelView<'a>) -> bool {
        self.facts.has_revoked_key(node)
            && self.observed.ledger(node, view.name()).is_some()
            && self.may_use_old_key(node, view)
    }
}

fn lacks_endorsers(ledger: &ObservedLedger) -> bool {
    ledger
        .chaincodes
        .values()
        .any(|runnable| *runnable == Ok(Runnable::NoEndorsers))
}
