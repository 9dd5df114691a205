//! Tells the approvals that fabkube has made from foreign ones, and replaces those with care.
//!
//! An org approves one package for all of its peers. If the files have never had that package,
//! peers outside the files may run it, and they stop endorsing when the approval is replaced.

use super::draft::Draft;
use super::planner::Planner;
use super::rollout::Rollout;
use super::view::ChannelView;
use crate::action::{Action, LifecycleCall, Step};
use crate::hazard::{Harm, Hazard};
use crate::record::RecordedApprovals;
use fabkube_desired::{DesiredChaincode, DesiredNode, Digests, NO_PACKAGE, NamespacedName};
use fabkube_network::names;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::BTreeMap;

/// Who has made the approval with which an org runs a chaincode.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Approver {
    /// The approval comes from fabkube, or names no package that a peer could run.
    Fabkube,
    Foreign,
    /// fabkube has no record of it, and none of the org's peers has caught up to show it.
    NotYetVisible,
}

impl<'a> Planner<'a> {
    /// Adds the packages in the files to the record, before any step approves them.
    pub(super) fn record_packages(
        &self,
        view: &ChannelView<'a>,
        chaincode: &DesiredChaincode,
        draft: &mut Draft<'a>,
    ) {
        let chaincode_name = &chaincode.name;
        let approvals_by_org = draft
            .record
            .approvals
            .entry(chaincode_name.clone())
            .or_default();
        for peer in &view.peers {
            let msp_id = &peer.msp_id;
            // Another agent manages this org's approval, so drop its entry before it goes stale.
            if self.scope.is_agent() && !self.scope.manages(&peer.org) {
                approvals_by_org.remove(msp_id);
                continue;
            }

            let digests = self.digests_in_namespace_of(peer, view);
            let recorded_approvals = approvals_by_org.entry(msp_id.clone()).or_default();
            if digests.is_some_and(|digests| digests.has_approval(chaincode_name, msp_id)) {
                recorded_approvals.has_ever_matched_files = true;
            }
            recorded_approvals.add_package(self.desired_package(view, chaincode, msp_id));
        }
    }

    /// Forgets the earlier packages of each org whose only approval is that of the files.
    pub(super) fn forget_superseded_packages(
        &self,
        rollout: &Rollout<'_, 'a>,
        draft: &mut Draft<'a>,
    ) {
        let Some(recorded_by_org) = draft.record.approvals.get_mut(&rollout.chaincode.name) else {
            return;
        };
        for (msp_id, recorded_approvals) in recorded_by_org {
            let desired_package = self.desired_package(rollout.view, rollout.chaincode, msp_id);
            let is_desired = |approval: &Definition| package_id(approval) == desired_package;
            if let Some(observed_approvals) = rollout.observed.approvals_by_org.get(msp_id)
                && observed_approvals.current.as_ref().is_some_and(is_desired)
                && observed_approvals
                    .for_next_sequence
                    .as_ref()
                    .is_none_or(is_desired)
            {
                *recorded_approvals = RecordedApprovals::with_only_package(desired_package);
            }
        }
    }

    /// The hazard of replacing each foreign approval of a managed org, by MSP ID.
    pub(super) fn foreign_approval_hazards(
        &self,
        rollout: &Rollout<'_, 'a>,
        draft: &Draft<'a>,
    ) -> BTreeMap<&'a str, Hazard> {
        let Some(recorded_by_msp_id) = draft.record.approvals.get(&rollout.chaincode.name) else {
            return BTreeMap::new();
        };
        let approvers: BTreeMap<_, _> = self
            .managed_msp_ids(rollout)
            .into_iter()
            .filter_map(|msp_id| {
                let recorded_approvals = recorded_by_msp_id.get(msp_id)?;
                Some((msp_id, self.approver(rollout, msp_id, recorded_approvals)))
            })
            .collect();
        let has_foreign_approver = approvers
            .values()
            .any(|approver| *approver == Approver::Foreign);
        if !has_foreign_approver {
            return BTreeMap::new();
        }

        // Include the orgs whose approval is not visible yet. Otherwise the user would be asked
        // for consent again whenever the peers of one of them catch up.
        approvers
            .into_iter()
            .filter(|(_, approver)| matches!(approver, Approver::Foreign | Approver::NotYetVisible))
            .map(|(msp_id, _)| (msp_id, self.replacement_hazard(rollout, msp_id)))
            .collect()
    }

    /// Makes the `steps` that replace foreign approvals need consent, and wait until the nodes in
    /// the files can take over.
    pub(super) fn guard_foreign_approvals(
        &self,
        rollout: &Rollout<'_, 'a>,
        mut steps: Vec<Step>,
        hazards_by_msp_id: BTreeMap<&str, Hazard>,
    ) -> Vec<Step> {
        let must_wait =
            !hazards_by_msp_id.is_empty() && !self.are_nodes_ready_for_new_approvals(rollout);
        for (msp_id, hazard) in hazards_by_msp_id {
            if let Some(step) = steps
                .iter_mut()
                .find(|step| replaces_approval(step, msp_id))
            {
                step.hazards.push(hazard);
            }
        }
        steps
            .into_iter()
            .map(|step| step.deferred_if(must_wait))
            .collect()
    }

    fn approver(
        &self,
        rollout: &Rollout<'_, 'a>,
        msp_id: &str,
        recorded_approvals: &RecordedApprovals,
    ) -> Approver {
        let observed = rollout.observed;
        let Some(observed_approvals) = observed.approvals_by_org.get(msp_id) else {
            let has_approved = observed.is_committed_with_approval_of(msp_id);
            return if has_approved && !recorded_approvals.has_ever_matched_files {
                Approver::NotYetVisible
            } else {
                Approver::Fabkube
            };
        };

        let first_peer = rollout.peers_by_msp_id[msp_id][0];
        let digests = self.digests_in_namespace_of(first_peer, rollout.view);
        let has_unrecorded_package = |approval: &Definition| {
            let package = package_id(approval);
            let is_from_job = digests.is_some_and(|digests| {
                digests.has_package(&rollout.chaincode.name, msp_id, package)
            });
            // The files may have the package for another channel.
            let packages_in_files = self.facts.packages_to_install(first_peer);
            package != NO_PACKAGE
                && !recorded_approvals.has_package(package)
                && !is_from_job
                && !packages_in_files.iter().any(|id| id == package)
        };

        let is_current_unrecorded = observed_approvals
            .current
            .as_ref()
            .is_some_and(has_unrecorded_package);
        let is_next_unrecorded = || {
            observed_approvals
                .for_next_sequence
                .as_ref()
                .is_some_and(has_unrecorded_package)
        };
        // Once the org's approval has matched the files, a lost package ID is fabkube's, and an
        // approval for the next sequence may be left over from an edit that was reverted.
        let may_be_foreign = !recorded_approvals.has_ever_matched_files
            && (observed_approvals.is_package_id_lost || is_next_unrecorded());
        if is_current_unrecorded || may_be_foreign {
            Approver::Foreign
        } else {
            Approver::Fabkube
        }
    }

    fn replacement_hazard(&self, rollout: &Rollout<'_, 'a>, msp_id: &str) -> Hazard {
        let Rollout {
            view,
            chaincode,
            observed,
            ..
        } = *rollout;
        let committed_sequence = observed.committed_sequence();

        let harm = Harm::ReplacesApproval {
            msp_id: msp_id.to_owned(),
            chaincode: chaincode.name.clone(),
        };
        // The hazard's ID omits the old package, which may become visible only after the user has
        // consented to that ID.
        harm.identified_by(&[
            view.name(),
            &chaincode.name,
            msp_id,
            &committed_sequence.to_string(),
            self.desired_package(view, chaincode, msp_id),
        ])
    }

    /// Whether all managed nodes have caught up, and all orgs can run their new packages. New
    /// orderers count too, because only a consenter is sure to know the channel's height.
    fn are_nodes_ready_for_new_approvals(&self, rollout: &Rollout<'_, 'a>) -> bool {
        let view = rollout.view;
        let are_peers_synced = self
            .managed_among(&view.peers)
            .all(|peer| self.synced_ledger(peer, view).is_some());
        let are_consenters_ordering = self
            .managed_among(&view.orderers)
            .filter(|orderer| view.desired.consenters.contains(&orderer.key))
            .all(|orderer| self.ordering_ledger(orderer, view).is_some());
        let awaits_package_or_server = self
            .managed_msp_ids(rollout)
            .into_iter()
            .any(|msp_id| self.awaits_package_or_server(rollout, msp_id));
        are_peers_synced && are_consenters_ordering && !awaits_package_or_server
    }

    /// The ID of the package that the files give to an org, or [`NO_PACKAGE`].
    fn desired_package(
        &self,
        view: &ChannelView<'a>,
        chaincode: &DesiredChaincode,
        org: &str,
    ) -> &'a str {
        self.facts
            .package_ids_of(view.name(), &chaincode.name)
            .get(org)
            .map_or(NO_PACKAGE, String::as_str)
    }

    /// The channel's digests in a peer's namespace. The Jobs of other namespaces can finish without
    /// having seen the approvals of its org.
    fn digests_in_namespace_of(
        &self,
        peer: &DesiredNode,
        view: &ChannelView<'a>,
    ) -> Option<&'a Digests> {
        let name = names::digests_config_map(&self.desired.name, view.name());
        self.observed
            .inventory
            .channel_digests
            .get(&NamespacedName::new(&peer.key.namespace, &name))
    }
}

/// The ID of the package in an approval, or [`NO_PACKAGE`].
fn package_id(approval: &Definition) -> &str {
    approval
        .source
        .as_ref()
        .and_then(|source| source.local_package.as_ref())
        .map_or(NO_PACKAGE, |package| package.package_id.as_str())
}

/// Whether a step can change the package that an org's peers run. An approval of the next sequence
/// counts, because others can commit that.
fn replaces_approval(step: &Step, org: &str) -> bool {
    let Action::CallLifecycle { call, .. } = &step.action else {
        return false;
    };
    match call {
        LifecycleCall::Approve => step.signers == [org],
        LifecycleCall::Commit | LifecycleCall::CommitWithOthers => true,
        LifecycleCall::Init
        | LifecycleCall::Reinit
        | LifecycleCall::Instantiate
        | LifecycleCall::Upgrade => false,
    }
}
