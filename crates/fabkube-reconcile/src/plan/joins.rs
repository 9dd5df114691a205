//! Which nodes join and leave channels, and with which block.

use super::draft::{Draft, Plan};
use super::planner::{LedgerPresence, Planner};
use super::view::ChannelView;
use crate::action::{Action, Effect, JoinSource, Step, Wait};
use crate::hazard::Harm;
use crate::owner::recreate_network_help;
use crate::unrecorded::{is_unrecorded, unrecorded_channel_problem};
use fabkube_channel::{Comparison, Setting, SettingPart};
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{CreatedBy, JoinBy, Role};
use std::collections::{BTreeMap, BTreeSet};

/// The steps by which orderers leave channels, and the channels that each peer has to leave.
#[derive(Default)]
pub(super) struct Departures<'a> {
    pub plan: Plan,
    /// The names of the channels that each peer has to leave, by peer.
    pub channels_to_leave: BTreeMap<&'a NamespacedName, Vec<String>>,
}

impl Departures<'_> {
    fn refuse_once(&mut self, problem: Problem) {
        if !self.plan.refusals.contains(&problem) {
            self.plan.refuse(problem);
        }
    }
}

impl<'a> Planner<'a> {
    /// Creates a channel through the system channel.
    pub(super) fn plan_creation(
        &self,
        view: &ChannelView<'a>,
        wait: Option<Wait>,
        draft: &mut Draft<'a>,
    ) {
        if view.desired.created_by != CreatedBy::Transaction || !view.is_new {
            return;
        }

        let name = view.name();
        if view.orderers.is_empty() {
            let message = format!("fabkube cannot reach the orderers that create `{name}`");
            let help = advice!(
                "the Jobs can, without `fabkube.image`: {}",
                command::piped_to_kubectl("render")
            );
            let problem = Problem::new(Code::Damage, message).at(&view.desired.place);
            draft.plan.obstacles.push(problem.help(help));
            return;
        }

        let signers = self.creation_signers(view);
        if signers.is_empty() {
            return;
        }

        let action = Action::CreateChannel {
            channel: name.to_owned(),
        };
        let step = Step {
            signers,
            ..Step::new(action, Effect::Add, "create channel", &name)
        };
        let has_starting_orderer = view.orderers.iter().any(|orderer| {
            !self.is_ready(orderer) && !self.scope.is_partner_namespace(&orderer.key.namespace)
        });
        draft.plan.add(
            step.with_wait_if_unset(wait)
                .deferred_if(has_starting_orderer),
        );
    }

    /// An MSP ID for each administrator of a member that can sign in this run. The policy for new
    /// channels is not observed, so all of them sign.
    fn creation_signers(&self, view: &ChannelView<'a>) -> Vec<String> {
        let members: BTreeSet<_> = view.peers.iter().map(|peer| &peer.msp_id).collect();
        let limits = self.scope.limits;
        let mut signers: Vec<_> = limits
            .signer_msp_ids
            .iter()
            .chain(limits.additional_admins.iter())
            .filter(|msp_id| members.contains(msp_id))
            .cloned()
            .collect();
        signers.sort();
        signers
    }

    /// Refuses a new channel whose genesis block has consenters, CAs or a consensus type that the
    /// files no longer have. That happens if it starts again, for example after
    /// `destroy --delete-volumes`. `views` has all channels of the network.
    pub(super) fn check_genesis(
        &self,
        view: &ChannelView<'a>,
        views: &[ChannelView<'a>],
        draft: &mut Draft<'a>,
    ) {
        let running_channel_count = views
            .iter()
            .filter(|other_view| other_view.observed.is_some())
            .count();
        let is_only_running_channel = running_channel_count == 1;
        let has_only_genesis_block = view.height == 1;
        // Orderers have the system channel as soon as they start, even if it can never elect a
        // leader. So an unused one is checked like a new channel.
        let is_unused_system_channel = view.desired.created_by == CreatedBy::SystemBlock
            && has_only_genesis_block
            && view.stored_record.is_none()
            && view.deployed_digests.is_empty()
            && is_only_running_channel;
        let starts_from_genesis = view.is_new || is_unused_system_channel;
        if !starts_from_genesis || view.is_shared() {
            return;
        }
        let Some(missing_part) = self.genesis_part_missing_from_files(view.name()) else {
            return;
        };

        let name = view.name();
        let message = format!(
            "`{name}` cannot start: your files no longer have {missing_part} in its genesis block"
        );
        let help = if is_unused_system_channel {
            advice!(
                "the network has no transactions, so start again: {}",
                recreate_network_help()
            )
        } else if views.iter().all(|view| view.is_new) {
            advice!(
                "the network has no ledgers, so start again: {}",
                command::piped_to_kubectl("render --new-network")
            )
        } else {
            advice!(
                "to start it with a new ledger, run {}",
                command::fabkube(format!("channel genesis --replace --channel {name}"))
            )
        };
        let problem = Problem::new(Code::UnusableBlock, message).at(&view.desired.place);
        draft.plan.refuse(problem.help(help));
    }

    /// What the channel's genesis block depends on and the files no longer have, as text for users.
    pub(super) fn genesis_part_missing_from_files(&self, channel: &str) -> Option<&'static str> {
        let genesis = self.input.channels.genesis.get(channel)?;
        let comparison = genesis.comparison.as_ref()?;
        // In this comparison, the genesis block takes the place of the running channel.
        let genesis_settings = &comparison.running;
        let remaining_consenter_count = genesis_settings
            .keys()
            .filter(|key| matches!(key.part, SettingPart::Consenter(_)))
            .filter(|key| comparison.wanted.contains_key(key))
            .count();

        let quorum = comparison.membership.quorum();
        if quorum.is_some_and(|quorum| remaining_consenter_count < quorum) {
            Some("the orderers")
        } else if self.trusts_retired_ca_without_successor(comparison) {
            Some("a CA")
        } else if comparison.membership.is_solo_or_kafka()
            && comparison.consensus_change().is_some()
        {
            Some("the Solo or Kafka ordering service")
        } else {
            None
        }
    }

    /// Whether a configuration has a CA that its org no longer uses, and lacks the new one.
    fn trusts_retired_ca_without_successor(&self, comparison: &Comparison) -> bool {
        let orgs = &self.desired.orgs;
        comparison.running.iter().any(|(key, running_setting)| {
            let Some(running_msp) = running_setting.msp() else {
                return false;
            };
            let running_roots = &running_msp.root_ca_keys;
            let has_retired_root = running_roots
                .iter()
                .any(|root| orgs.iter().any(|org| org.has_stopped_using_ca(root)));
            let lacks_wanted_root = comparison
                .wanted
                .get(key)
                .and_then(Setting::msp)
                .is_some_and(|wanted_msp| !wanted_msp.root_ca_keys.is_subset(running_roots));
            has_retired_root && lacks_wanted_root
        })
    }

    /// Plans the joins of the orderers that lack a channel. `lost_orderers` must
    /// leave the configuration before they join again.
    pub(super) fn plan_orderer_joins(
        &self,
        view: &ChannelView<'a>,
        lost_orderers: &[&'a DesiredNode],
        draft: &mut Draft<'a>,
    ) {
        let channel = view.name();
        let has_system_channel = self.desired.has_system_channel();
        for node in self.managed_among(&view.orderers) {
            let is_consenter = view.quorum.has_own_consenter(node);
            match self.ledger_presence(node, channel) {
                LedgerPresence::Unknown => {}
                LedgerPresence::Present(ledger) => {
                    // An orderer that has missed its removal would keep using its old Raft ID.
                    let has_missed_removal =
                        view.is_raft() && !is_consenter && !ledger.is_passive_orderer;
                    let will_be_added_again = view.desired.consenters.contains(&node.key);
                    if has_missed_removal && will_be_added_again && !has_system_channel {
                        let step = leave_step(node, channel)
                            .with_reason("it joins again as a new consenter")
                            .deferred_if(!view.accepts_transactions());
                        draft.plan.add_for_node(node, step);
                    }
                }
                // With a system channel, the channel participation API cannot join orderers.
                LedgerPresence::Absent | LedgerPresence::NewNode if has_system_channel => {
                    let any_node_has_channel = view.observed.is_some();
                    if is_consenter && any_node_has_channel {
                        let reason =
                            format!("has not received `{channel}` from the other orderers");
                        draft
                            .plan
                            .add_for_node(node, Step::wait_only(&node.key, reason));
                    }
                }
                LedgerPresence::Absent | LedgerPresence::NewNode => {
                    let step = self.orderer_join_step(node, view, lost_orderers, draft);
                    draft.plan.add_for_node(node, step);
                }
            }
        }
    }

    fn orderer_join_step(
        &self,
        node: &DesiredNode,
        view: &ChannelView<'a>,
        lost_orderers: &[&'a DesiredNode],
        draft: &mut Draft<'a>,
    ) -> Step {
        let is_consenter = view.quorum.has_own_consenter(node);
        // An unreachable node may have blocks, so joining from the genesis block could fork.
        let is_channel_state_known = view.is_new || view.comparison.is_some();
        // A consenter must join a new channel first, because a follower delivers no blocks.
        let awaits_first_consenter =
            view.is_new && self.manages_any(&view.quorum.own_consenters) && !is_consenter;
        let awaits_removal = lost_orderers.iter().any(|orderer| orderer.key == node.key);

        let join_source = match view.block_source {
            Some(source) => JoinSource::ConfigBlock(source.key.clone()),
            None => JoinSource::Genesis,
        };
        let mut step = self
            .join_step(node, view, join_source)
            .deferred_if(!is_channel_state_known)
            .deferred_if(awaits_first_consenter)
            .deferred_if(awaits_removal);
        if is_consenter {
            step = step.with_wait_if_unset(self.rejoin_wait(node, view, draft));
        }
        if !view.is_new && view.has_recorded_orderer(node) {
            step = step.with_reason("it has lost its ledger");
        }
        step
    }

    /// Plans the joins of the peers that lack a channel. `snapshot_wait` is set while a peer joins
    /// another channel by a snapshot.
    pub(super) fn plan_peer_joins(
        &self,
        view: &ChannelView<'a>,
        mut snapshot_wait: Option<Wait>,
        draft: &mut Draft<'a>,
    ) {
        let channel_name = view.name();
        let mut snapshot_sources = BTreeMap::new();
        let mut orgs_with_possible_ledger = BTreeSet::new();
        for &peer in &view.peers {
            if !self.lacks_ledger(peer, channel_name) {
                orgs_with_possible_ledger.insert(&peer.org);
            }
            if self.synced_ledger(peer, view).is_some() {
                // An org's last peer is the source, because a peer commits no blocks during a
                // snapshot, and most clients use the first peer.
                snapshot_sources.insert(&peer.org, &peer.key);
            }
        }

        let is_past_genesis = view.height > 1;
        let member_msp_ids = view.member_msp_ids();
        let awaits_first_orderer = !is_past_genesis && self.awaits_first_recorded_orderer(view);

        for peer in self.managed_among(&view.peers) {
            if !self.lacks_ledger(peer, channel_name) {
                continue;
            }

            let wants_snapshot = peer.join_by == JoinBy::Snapshot
                && self.desired.version.features().has_snapshots
                && is_past_genesis;
            let snapshot_source = if wants_snapshot {
                snapshot_sources.get(&peer.org)
            } else {
                None
            };
            let mut step = match snapshot_source {
                Some(source) => self
                    .snapshot_join_step(peer, view, source)
                    .with_wait_if_unset(snapshot_wait.clone()),
                None => self.genesis_join_step(peer, view),
            };

            // If another peer of the org may yet provide a snapshot, don't join from genesis.
            let awaits_snapshot_source = wants_snapshot
                && snapshot_source.is_none()
                && orgs_with_possible_ledger.contains(&peer.org);
            // In a shared channel, the peer may have to join before it can see its org's admission.
            let awaits_membership = !view.is_shared()
                && member_msp_ids
                    .as_ref()
                    .is_some_and(|member_msp_ids| !member_msp_ids.contains(peer.msp_id.as_str()));
            step = step
                .deferred_if(awaits_first_orderer || awaits_membership || awaits_snapshot_source);

            // A peer makes or imports one snapshot at a time.
            let starts_snapshot = snapshot_source.is_some() && step.wait.is_none();
            if starts_snapshot {
                snapshot_wait = Some(Wait::EarlierSteps);
            }
            draft.plan.add_for_node(peer, step);
        }
    }

    /// Whether peers must wait until the record lists an orderer, which `view.is_new` relies on.
    fn awaits_first_recorded_orderer(&self, view: &ChannelView<'a>) -> bool {
        let is_created_by_this_run = view.desired.created_by == CreatedBy::Block
            && !view.is_shared()
            && self.manages_any(&view.quorum.own_consenters);
        let has_recorded_orderer = view
            .stored_record
            .is_some_and(|record| !record.orderers.is_empty());
        is_created_by_this_run && !has_recorded_orderer
    }

    fn snapshot_join_step(
        &self,
        peer: &DesiredNode,
        view: &ChannelView<'a>,
        source: &NamespacedName,
    ) -> Step {
        let reason = format!("from a snapshot of {source}, which commits no blocks meanwhile");
        let mut step = self.join_step(peer, view, JoinSource::Snapshot(source.clone()));
        step.interrupts_clients = true;
        step.with_reason(reason)
    }

    fn genesis_join_step(&self, peer: &DesiredNode, view: &ChannelView<'a>) -> Step {
        if self.input.channels.genesis.contains_key(view.name()) {
            return self.join_step(peer, view, JoinSource::Genesis);
        }
        let source = view.block_source.map(|source| source.key.clone());
        self.join_step(
            peer,
            view,
            JoinSource::GenesisFromNode(source.unwrap_or_default()),
        )
        .deferred_if(view.block_source.is_none())
    }

    fn join_step(&self, node: &DesiredNode, view: &ChannelView<'a>, from: JoinSource) -> Step {
        let channel_name = view.name();
        let action = Action::Join {
            node: node.key.clone(),
            channel: channel_name.to_owned(),
            from,
        };
        // An older version of Fabric would crash on the channel's new capabilities.
        let may_have_older_version = self.observed.version(node) != Some(self.desired.version);
        let must_restart_first =
            self.is_outdated(node) && (node.role == Role::Peer || may_have_older_version);

        // Only a node that runs can report that it lacks the ledger.
        let reports_missing_ledger = matches!(
            self.ledger_presence(node, channel_name),
            LedgerPresence::Absent
        );
        let pod_wait = (!reports_missing_ledger)
            .then(|| Wait::Network(format!("{}: the pod does not run", node.key)));
        Step::new(
            action,
            Effect::Add,
            format!("join `{channel_name}`"),
            &node.key,
        )
        .with_wait_if_unset(pod_wait)
        .deferred_if(must_restart_first)
    }

    /// Removes nodes from channels that the files do not give them.
    pub(super) fn plan_departures(&self, views: &[ChannelView<'a>]) -> Departures<'a> {
        let mut departures = Departures::default();
        let mut unrecorded_channels = BTreeSet::new();
        let version = self.desired.version;
        for node in self.managed_nodes() {
            // While there is a system channel, Fabric lets orderers leave no application channel.
            if node.role == Role::Orderer && self.desired.has_system_channel() {
                continue;
            }
            let Some(ledgers) = self.observed.ledgers(node) else {
                continue;
            };
            for channel in ledgers
                .keys()
                .filter(|channel| !node.channels.contains(channel))
            {
                // A former system channel needs no record, because the lock file names it.
                let is_former_system_channel =
                    self.facts.former_system_channel.as_ref() == Some(channel);
                let lacks_required_record =
                    is_unrecorded(channel, self.desired, &self.observed.inventory)
                        && !is_former_system_channel;
                if lacks_required_record {
                    unrecorded_channels.insert(channel.as_str());
                    continue;
                }

                match node.role {
                    Role::Peer if version.features().can_unjoin => {
                        departures
                            .channels_to_leave
                            .entry(&node.key)
                            .or_default()
                            .push(channel.clone());
                    }
                    Role::Peer => {
                        let message = format!(
                            "peers of Fabric {version} cannot leave the channel `{channel}`"
                        );
                        let help = "keep the channel and its `orgs` in network.yaml, or upgrade \
                                    to Fabric 2.5";
                        departures.refuse_once(
                            Problem::new(Code::ChangeNotPermitted, message).help(help),
                        );
                    }
                    Role::Orderer => {
                        let view = views.iter().find(|view| view.name() == channel);
                        departures
                            .plan
                            .add(orderer_departure_step(node, channel, view));
                        let is_dropped_from_files = view.is_none();
                        if is_dropped_from_files
                            && let Some(problem) = self.shared_consenter_problem(node, channel)
                        {
                            departures.refuse_once(problem);
                        }
                    }
                }
            }
        }

        departures.plan.obstacles.extend(
            unrecorded_channels
                .into_iter()
                .map(unrecorded_channel_problem),
        );
        departures
    }

    /// The refusal if an orderer is a consenter of a channel that the files no longer have, but
    /// that other companies still use.
    fn shared_consenter_problem(&self, orderer: &DesiredNode, channel: &str) -> Option<Problem> {
        let record = self.observed.inventory.records.get(channel)?;
        let ledger = self.observed.ledger(orderer, channel)?;
        if !record.is_shared || ledger.is_passive_orderer {
            return None;
        }

        let message =
            format!("other companies use `{channel}`, and your orderers are its consenters");
        Some(Problem::new(Code::ChangeNotPermitted, message).help(
            "keep the channel in network.yaml, and first remove your consenters or these \
             companies from its profile",
        ))
    }
}

/// The step by which an orderer leaves a channel. `view` is `None` if the files lack the channel.
fn orderer_departure_step(
    orderer: &DesiredNode,
    channel: &str,
    view: Option<&ChannelView<'_>>,
) -> Step {
    let may_be_consenter = view.is_some_and(|view| {
        let is_config_unknown = view.comparison.is_none();
        is_config_unknown || view.has_consenter(orderer)
    });
    let harm = Harm::DeletesLedgers {
        channels: vec![channel.to_owned()],
    };
    leave_step(orderer, channel)
        .with_hazard(harm.identified_by(&[&orderer.key.qualified(), channel]))
        .with_reason("not in your files")
        .deferred_if(may_be_consenter)
}

fn leave_step(orderer: &DesiredNode, channel: &str) -> Step {
    let action = Action::Leave {
        node: orderer.key.clone(),
        channel: channel.to_owned(),
    };
    let title = format!("leave `{channel}`");
    Step::new(action, Effect::Remove, title, &orderer.key)
}
