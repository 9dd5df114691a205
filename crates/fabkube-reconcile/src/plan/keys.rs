//! New keys of nodes, and revocations.
//!
//! A consenter cannot vote while it has another key than its channel, so only one changes at a
//! time. The others keep their old Secrets: if their pods were lost, too many would come back with
//! new keys, and nobody could update the channel.

use super::difference::workload_at;
use super::draft::Draft;
use super::planner::{KeyRotation, Planner};
use super::view::ChannelView;
use crate::action::{Action, Effect, Step, Wait};
use crate::hazard::Harm;
use crate::observed::ObjectState;
use crate::record::{Record, Retirement, key_digest};
use fabkube_channel::Setting;
use fabkube_desired::{DesiredNode, ObjectKey};
use fabkube_network::Role;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The running channels in which the files make an orderer a consenter.
fn channels_ordered_by<'v, 'a>(
    node: &DesiredNode,
    views: &'v [ChannelView<'a>],
) -> impl Iterator<Item = &'v ChannelView<'a>> {
    views
        .iter()
        .filter(|view| !view.is_new && view.desired.consenters.contains(&node.key))
}

impl ChannelView<'_> {
    /// Whether this channel still has a replaced key of a consenter. If the configuration is
    /// unknown, the record decides.
    pub(super) fn lists_old_key_of(&self, node: &DesiredNode) -> bool {
        match (self.comparison, self.stored_record) {
            (Some(comparison), _) => node
                .tls_key_fingerprint
                .iter()
                .any(|key| comparison.new_tls_keys.contains(key)),
            (None, Some(record)) if !self.is_new && record.orderers.contains(&node.key.name) => {
                record.key_digests.contains_key(&node.key.name) && !record.has_tls_key_of(node)
            }
            (None, _) => false,
        }
    }

    /// Whether the running configuration has a consenter with this name, or is unknown.
    fn may_have_consenter_named(&self, name: &str) -> bool {
        self.comparison.is_none_or(|comparison| {
            comparison
                .running
                .values()
                .filter_map(Setting::consenter_address)
                .any(|address| workload_at(address).name == name)
        })
    }

    /// The step that asks for consent if `next_record` has another key for backups. It counts
    /// as a removal, so that `operator.allow` cannot permit it: a pull request can write that too.
    pub(super) fn backup_key_change_step(&self, next_record: &Record) -> Option<Step> {
        let stored_record = self.stored_record?;
        let old_key = stored_record.backup_key.as_ref()?;
        let new_key = next_record.backup_key.as_ref()?;
        if new_key == old_key {
            return None;
        }

        let action = Action::WriteRecord(Box::new(Record {
            backup_key: Some(new_key.clone()),
            revision: stored_record.revision.saturating_add(1),
            ..stored_record.clone()
        }));
        let reason = format!("the cluster has {old_key}, and your files have {new_key}");
        let hazard = Harm::ChangesBackupKey.identified_by(&[self.name(), old_key, new_key]);
        let step = Step::new(action, Effect::Remove, "replace backup key", &self.name());
        Some(step.with_reason(reason).with_hazard(hazard))
    }

    /// The step that asks for consent if `next_record` lacks revocations. Nodes would lose them
    /// at their next start.
    pub(super) fn undo_revocations_step(&self, next_record: &Record) -> Option<Step> {
        let stored_record = self.stored_record?;
        let no_revocations = BTreeSet::new();
        let mut hazards = Vec::new();
        for (msp_id, revocations) in &stored_record.revoked {
            let kept_revocations = next_record.revoked.get(msp_id).unwrap_or(&no_revocations);
            let lost_revocations: Vec<_> = revocations
                .difference(kept_revocations)
                .map(String::as_str)
                .collect();
            if !lost_revocations.is_empty() {
                let harm = Harm::DropsRecordedRevocations {
                    msp_id: msp_id.clone(),
                    certificate_count: lost_revocations.len(),
                };
                let hazard_id_parts: &[&str] = &[self.name(), msp_id, &lost_revocations.join(" ")];
                hazards.push(harm.identified_by(hazard_id_parts));
            }
        }
        if hazards.is_empty() {
            return None;
        }

        let action = Action::WriteRecord(Box::new(Record {
            revoked: next_record.revoked.clone(),
            revision: stored_record.revision.saturating_add(1),
            ..stored_record.clone()
        }));
        let step = Step::new(action, Effect::Remove, "undo revocations", &self.name());
        Some(Step {
            hazards,
            ..step.with_reason("your `msp/crls` is older than the network, so get the newest files")
        })
    }
}

impl<'a> Planner<'a> {
    /// Chooses the consenter whose key changes now, and the nodes that must not restart meanwhile.
    pub(super) fn plan_key_rotation(&self, views: &[ChannelView<'a>]) -> KeyRotation<'a> {
        let (orderers_with_old_key, rotated_orderers): (Vec<_>, Vec<_>) = self
            .managed_nodes()
            .filter(|node| node.role == Role::Orderer)
            .partition(|node| {
                channels_ordered_by(node, views).any(|view| view.lists_old_key_of(node))
            });
        let next_consenter = orderers_with_old_key
            .iter()
            .copied()
            .min_by_key(|node| self.rotation_order(node, views));

        // The previously rotated consenter looks healthy until it restarts with its new key, so the
        // next rotation must wait for that restart, unless it has begun or its node is down anyway.
        let awaits_previous_restart = rotated_orderers.iter().any(|orderer| {
            channels_ordered_by(orderer, views).any(|view| view.has_consenter(orderer))
                && !self.has_up_to_date_pod(orderer)
        });
        let has_begun_or_is_down = next_consenter
            .is_some_and(|node| self.has_begun_rotation(node, views) || !self.is_ready(node));
        let must_wait = awaits_previous_restart && !has_begun_or_is_down;
        let rotating_consenter = if must_wait { None } else { next_consenter };

        let may_restart = |node: &DesiredNode| {
            channels_ordered_by(node, views)
                .all(|view| !view.lists_old_key_of(node) || self.restarts_before_update(view))
        };
        let mut held_back_nodes = orderers_with_old_key;
        if let Some(node) = rotating_consenter
            && may_restart(node)
        {
            held_back_nodes.retain(|orderer| orderer.key != node.key);
        }
        held_back_nodes.extend(
            self.managed_nodes()
                .filter(|node| self.stays_stopped(node, views)),
        );
        KeyRotation {
            rotating_consenter: rotating_consenter.map(|node| &node.key),
            is_consenter_disrupted: has_begun_or_is_down,
            held_back_nodes,
        }
    }

    /// The sort key for the consenters whose keys are replaced. The lowest is next.
    fn rotation_order(&self, node: &DesiredNode, views: &[ChannelView<'a>]) -> impl Ord + use<> {
        let channels_with_new_key = channels_ordered_by(node, views)
            .filter(|view| !view.lists_old_key_of(node))
            .count();
        // A rotation that has begun goes on. Otherwise, a consenter with a new Secret comes first,
        // then one that is down anyway, then one that channels are waiting for, and a leader last.
        (
            Reverse(self.has_begun_rotation(node, views)),
            Reverse(self.has_new_secret(node)),
            self.is_ready(node),
            Reverse(channels_with_new_key),
            self.leads_any_channel(node),
        )
    }

    /// Whether a consenter's pod, or one of its channels, already has its new key.
    fn has_begun_rotation(&self, node: &DesiredNode, views: &[ChannelView<'a>]) -> bool {
        self.has_up_to_date_pod(node)
            || channels_ordered_by(node, views).any(|view| {
                let is_consenter = view.comparison.is_some() && view.has_consenter(node);
                (is_consenter && !view.lists_old_key_of(node)) || self.is_evicted(node, view)
            })
    }

    /// Whether a node's next pod would have the new key. Its present pod still votes.
    fn has_new_secret(&self, node: &DesiredNode) -> bool {
        self.facts.secrets_of(node).keys().any(|name| {
            let secret = ObjectKey::new("Secret", &node.key.namespace, name);
            self.observed.inventory.objects.get(&secret) == Some(&ObjectState::Same)
        })
    }

    /// Whether a peer that a restore has stopped must not start yet. After a restore, channels
    /// accept the keys that were replaced or revoked since the backup. Peers start only when that
    /// has ended, so that these keys cannot be used.
    fn stays_stopped(&self, node: &DesiredNode, views: &[ChannelView<'a>]) -> bool {
        node.role == Role::Peer
            && self.observed.is_stopped_by_backup(&node.key)
            && views
                .iter()
                .any(|view| view.has_member(node) && self.accepts_old_keys(view))
    }

    /// Whether a channel may accept a replaced or revoked key, and this run can change that.
    fn accepts_old_keys(&self, view: &ChannelView<'a>) -> bool {
        let Some(comparison) = view.comparison else {
            return !view.is_new && self.manages_any(&view.orderers);
        };
        let lacks_revocation = comparison.wanted.iter().any(|(key, wanted)| {
            comparison.running.get(key).is_some_and(|running| {
                running.lacks_revocations_of(wanted) && self.can_sign(&running.required_signers)
            })
        });
        lacks_revocation
            || self
                .managed_among(&view.orderers)
                .any(|node| view.lists_old_key_of(node))
    }

    /// Whether a consenter has no vote left to lose, usually because it already runs with its new
    /// key.
    fn is_evicted(&self, node: &DesiredNode, view: &ChannelView<'a>) -> bool {
        view.lists_old_key_of(node) && self.observed.is_passive(node, view.name())
    }

    /// Whether a consenter restarts with its new key before the channel gets that key. After the
    /// update, a BFT consenter with its old key would store blocks with its own invalid signature.
    /// But it must not be away while others sign the update. Raft changes the channel first, as
    /// Fabric's guide says.
    fn restarts_before_update(&self, view: &ChannelView<'a>) -> bool {
        let quorum = &view.quorum;
        view.desired.is_bft
            && view.comparison.is_some()
            && quorum.size > quorum.needed_votes
            && !view.desired.has_external_consenters
            && quorum
                .own_consenters
                .iter()
                .all(|consenter| self.scope.limits.signer_msp_ids.contains(&consenter.msp_id))
    }

    /// Why a channel cannot get the new key of a consenter yet; `None` if it can.
    pub(super) fn key_replacement_wait(
        &self,
        node: &DesiredNode,
        view: &ChannelView<'a>,
    ) -> Option<Wait> {
        let awaits_restart = self.restarts_before_update(view)
            && !self.has_up_to_date_pod(node)
            && !self.is_evicted(node, view);
        let is_its_turn = self.key_rotation.rotating_consenter == Some(&node.key);
        if !is_its_turn
            || self.unapplied_workloads.contains(&node.key)
            || self.awaits_secret(&node.key)
            || awaits_restart
        {
            return Some(Wait::EarlierSteps);
        }
        // Once the change has begun or the node is down, waiting no longer protects the quorum.
        if self.key_rotation.is_consenter_disrupted {
            return None;
        }

        let quorum = &view.quorum;
        let is_node_voting = self.ordering_ledger(node, view).is_some();
        let other_votes = if is_node_voting {
            quorum.available_votes - 1
        } else {
            quorum.available_votes
        };
        let other_consenter_count = quorum.size.saturating_sub(1);
        let are_all_others_up = other_votes >= other_consenter_count;
        let is_safe = are_all_others_up && other_votes >= quorum.needed_votes;
        (!is_safe).then(|| view.quorum_wait())
    }

    /// Whether a node has shown a key that its channels no longer accept. It cannot work until it
    /// restarts, so it waits for no other node. One that does not answer shows no key.
    pub(super) fn has_rejected_key(&self, node: &DesiredNode, views: &[ChannelView<'a>]) -> bool {
        if self.observed.has_foreign_key(self.desired, node) {
            return true;
        }
        let runs_with_old_key = self.observed.has_outdated_key(node);
        let is_old_key_accepted = views.iter().any(|view| view.lists_old_key_of(node));
        if !runs_with_old_key || is_old_key_accepted {
            return false;
        }

        let ordered_channels: Vec<_> = channels_ordered_by(node, views).collect();
        let channels_have_new_key = !ordered_channels.is_empty()
            && ordered_channels
                .iter()
                .all(|view| view.comparison.is_some() && view.has_consenter(node));
        channels_have_new_key || self.observed.has_reverted_key(node)
    }

    /// Whether a node can still sign with a key that the files have replaced.
    pub(super) fn may_use_old_key(&self, node: &DesiredNode, view: &ChannelView<'a>) -> bool {
        let recorded_digest = view
            .stored_record
            .and_then(|record| record.key_digests.get(&node.key.name));
        let runs_with_old_key = self.pod(node).is_some()
            && !self.has_up_to_date_pod(node)
            && recorded_digest.map_or(self.facts.has_revoked_key(node), |digest| {
                *digest != key_digest(node, self.facts)
            });
        runs_with_old_key || view.lists_old_key_of(node)
    }

    /// Notes the keys in use, and the revocations and former CAs in the files.
    pub(super) fn record_keys(&self, view: &ChannelView<'a>, draft: &mut Draft<'a>) {
        let key_digests = &mut draft.record.key_digests;
        let old_digests = key_digests.clone();
        // Keep the digests of consenters even if the files no longer have them: `apparent_vote`
        // needs them to tell whether such a consenter still votes.
        key_digests.retain(|node_name, _| view.may_have_consenter_named(node_name));

        for &node in view.orderers.iter().chain(&view.peers) {
            let uses_desired_keys = self.scope.manages(&node.org)
                && (self.is_new(node) || self.has_up_to_date_pod(node));
            let node_name = &node.key.name;
            if uses_desired_keys {
                key_digests.insert(node_name.clone(), key_digest(node, self.facts));
            } else if let Some(digest) = old_digests.get(node_name) {
                key_digests.insert(node_name.clone(), digest.clone());
            }
        }
        self.record_revocations_and_retired_cas(&mut draft.record);
    }

    fn record_revocations_and_retired_cas(&self, record: &mut Record) {
        for org in self.scope.managed_orgs() {
            record
                .revoked
                .insert(org.msp_id.clone(), self.facts.revocations_of(org).clone());
            for ca_fingerprint in org.retired_cas.keys() {
                if let Some(retirement) = Retirement::for_ca(ca_fingerprint, org) {
                    // A retirement only advances, even if the files are older than the record.
                    let recorded_retirement = record
                        .retired_cas
                        .entry(ca_fingerprint.clone())
                        .or_insert(retirement);
                    *recorded_retirement = retirement.max(*recorded_retirement);
                }
            }
        }
        record.revoked.retain(|_, revoked| !revoked.is_empty());
    }
}
