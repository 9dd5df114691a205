//! What is known about one chaincode in one channel.

use super::planner::Planner;
use super::view::ChannelView;
use crate::action::{Action, Effect, LifecycleCall, Step};
use crate::observed::{self, Runnable};
use fabkube_channel::definition_diff_lines;
use fabkube_desired::{DesiredChaincode, DesiredNode};
use fabric_proto::rpc::lifecycle::{ChaincodeSource, Definition};
use std::collections::BTreeMap;

/// One chaincode in one channel.
pub(super) struct Rollout<'v, 'a> {
    pub view: &'v ChannelView<'a>,
    pub chaincode: &'a DesiredChaincode,
    pub observed: &'v observed::ObservedChaincode,
    /// The peers of the project's orgs that have to approve the chaincode, by MSP ID.
    pub peers_by_msp_id: &'v BTreeMap<&'a str, Vec<&'a DesiredNode>>,
    /// Whether a config update of the channel has to come before new chaincode definitions.
    pub awaits_config_update: bool,
}

impl Rollout<'_, '_> {
    /// A transaction that these peers endorse.
    pub(super) fn lifecycle_step(
        &self,
        call: LifecycleCall,
        definition: Definition,
        endorsers: &[&DesiredNode],
    ) -> Step {
        let add_or_change = match self.observed.committed {
            Some(_) => Effect::Change,
            None => Effect::Add,
        };
        let (verb, effect) = match call {
            LifecycleCall::Approve => ("approve", add_or_change),
            LifecycleCall::Commit | LifecycleCall::CommitWithOthers => ("commit", add_or_change),
            LifecycleCall::Init => ("initialize", Effect::Change),
            LifecycleCall::Reinit => ("send `upgradeArguments` to", Effect::Change),
            LifecycleCall::Instantiate => ("instantiate", Effect::Add),
            LifecycleCall::Upgrade => ("upgrade to", Effect::Change),
        };

        let name = &definition.name;
        let channel = self.view.name();
        let mut title = format!("{verb} `{name}` {}", definition.version);
        if call == LifecycleCall::Approve {
            title += &format!(" in `{channel}`");
        }
        if matches!(
            call,
            LifecycleCall::Approve | LifecycleCall::Commit | LifecycleCall::CommitWithOthers
        ) {
            title += &format!(" as sequence {}", definition.sequence);
        }

        // Only the step that changes the channel's definition shows the values.
        let details = match call {
            LifecycleCall::Approve | LifecycleCall::Init | LifecycleCall::Reinit => Vec::new(),
            LifecycleCall::Commit
            | LifecycleCall::CommitWithOthers
            | LifecycleCall::Instantiate
            | LifecycleCall::Upgrade => {
                let committed = self.observed.committed.as_ref();
                definition_diff_lines(committed.map(|old| &old.content), &definition)
            }
        };

        let action = Action::CallLifecycle {
            channel: channel.to_owned(),
            call,
            definition,
            endorsers: endorsers.iter().map(|peer| peer.key.clone()).collect(),
        };
        Step {
            details,
            ..Step::new(action, effect, title, &channel).deferred_if(endorsers.is_empty())
        }
    }
}

impl<'a> Planner<'a> {
    /// Whether an org's peers have lost its approval, so that the definition needs a new sequence.
    pub(super) fn has_lost_approval(&self, rollout: &Rollout<'_, 'a>) -> bool {
        let Rollout { view, observed, .. } = *rollout;
        let is_lost_here = observed
            .approvals_by_org
            .iter()
            .any(|(org, approvals)| approvals.is_package_id_lost && self.acts_for(rollout, org));
        // A partner shows its loss by approving the committed definition again.
        let is_lost_by_partner = !view.is_shared()
            && self
                .scope
                .partners()
                .any(|partner| observed.is_next_approved_by(&partner.msp_id));
        is_lost_here || is_lost_by_partner
    }

    pub(super) fn acts_for(&self, rollout: &Rollout<'_, 'a>, org: &str) -> bool {
        rollout
            .peers_by_msp_id
            .get(org)
            .is_some_and(|peers| self.manages_any(peers))
    }

    /// The MSP IDs of the channel's orgs whose peers this run manages.
    pub(super) fn managed_msp_ids(&self, rollout: &Rollout<'_, 'a>) -> Vec<&'a str> {
        rollout
            .peers_by_msp_id
            .keys()
            .copied()
            .filter(|org| self.acts_for(rollout, org))
            .collect()
    }

    /// The definition that an org approves. Members that do not run the chaincode approve it too,
    /// because the channel's policy may need them.
    pub(super) fn definition_to_approve(
        &self,
        rollout: &Rollout<'_, 'a>,
        msp_id: &str,
        sequence: i64,
    ) -> Definition {
        let chaincode = rollout.chaincode;
        let package_ids_by_msp_id = self
            .facts
            .package_ids_of(rollout.view.name(), &chaincode.name);
        let source = ChaincodeSource::for_package(package_ids_by_msp_id.get(msp_id).cloned());
        Definition {
            sequence,
            source: Some(source),
            ..chaincode.definition.clone()
        }
    }

    /// The peers of an org that have all blocks, and are not about to restart.
    pub(super) fn ready_endorsers(
        &self,
        rollout: &Rollout<'_, 'a>,
        msp_id: &str,
    ) -> Vec<&'a DesiredNode> {
        let Some(org_peers) = rollout.peers_by_msp_id.get(msp_id) else {
            return Vec::new();
        };
        let awaits_restart =
            |peer: &DesiredNode| self.is_outdated(peer) && self.scope.manages(&peer.org);
        org_peers
            .iter()
            .copied()
            .filter(|peer| self.synced_ledger(peer, rollout.view).is_some())
            .filter(|peer| !awaits_restart(peer))
            .collect()
    }

    /// Whether a peer of the org still lacks the new package, or its server does not run yet. After
    /// the approval or the commit, peers no longer call the old package.
    pub(super) fn awaits_package_or_server(&self, rollout: &Rollout<'_, 'a>, msp_id: &str) -> bool {
        let chaincode = rollout.chaincode;
        let packages = self
            .facts
            .package_ids_of(rollout.view.name(), &chaincode.name);
        let Some(package) = packages.get(msp_id) else {
            return false;
        };
        let peers = &rollout.peers_by_msp_id[msp_id];
        let org_name = peers[0].org.as_str();
        let awaits_server = self
            .starting_workloads
            .get(org_name)
            .is_some_and(|workloads| {
                workloads
                    .iter()
                    .any(|workload| chaincode.servers.contains(workload))
            });
        awaits_server || peers.iter().any(|peer| !self.has_package(peer, package))
    }

    pub(super) fn runnability(
        &self,
        rollout: &Rollout<'_, 'a>,
        peer: &DesiredNode,
    ) -> Option<Runnable> {
        let ledger = self.synced_ledger(peer, rollout.view)?;
        ledger.chaincodes.get(&rollout.chaincode.name)?.clone().ok()
    }
}
