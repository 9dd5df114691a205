//! Who is about to stop offering private data in a channel, and who inherits it.

use crate::action::{Action, Step};
use crate::hazard::Harm;
use crate::observed::{CollectionId, PodState, collections_by_name};
use crate::plan::planner::Planner;
use crate::plan::view::ChannelView;
use fabkube_channel::{SettingHazard, msp_ids};
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_diagnostics::Place;
use fabkube_network::Role;
use fabric_proto::rpc::lifecycle::StaticCollectionConfig;
use std::collections::{BTreeMap, BTreeSet};

/// A collection that the files define.
pub(super) struct Collection<'a> {
    /// The MSP IDs of its members in the files.
    pub members: BTreeSet<String>,
    /// The MSP IDs of the channel's members that the committed definition lets fetch its data.
    pub running_members: BTreeSet<String>,
    /// Whether a peer has reported the committed definition, or that there is none.
    pub is_observed: bool,
    /// Whether the first definition may have had fewer members.
    pub may_have_later_members: bool,
    pub block_to_live: u64,
    /// Where the files define its chaincode.
    pub place: &'a Place,
}

impl Collection<'_> {
    /// The MSP IDs of the members that the files take out of the collection.
    pub(super) fn departing_members(&self) -> impl Iterator<Item = &String> {
        self.running_members.difference(&self.members)
    }

    /// Whether the files replace all members. Peers fetch private data only from the members in
    /// the newest definition (fabric `gossip/privdata/pull.go`), so the new ones would get none.
    pub(super) fn changes_hands(&self) -> bool {
        !self.running_members.is_empty() && self.running_members.is_disjoint(&self.members)
    }
}

/// Whether a step takes a member out of a channel, and with it out of all collections.
pub(super) fn removes_member(step: &Step) -> bool {
    step.hazards
        .iter()
        .any(|hazard| matches!(hazard.harm, Harm::Setting(SettingHazard::RemovesMember(_))))
}

/// Whether a step can take members out of a collection. An approval counts, because other companies
/// may commit it.
pub(super) fn may_narrow(step: &Step, collection: &CollectionId) -> bool {
    removes_member(step)
        || matches!(&step.action, Action::CallLifecycle { definition, .. } if definition.name == collection.chaincode)
}

/// The collections of all chaincodes that the files give a channel.
pub(super) fn collections<'a>(view: &ChannelView<'a>) -> BTreeMap<CollectionId, Collection<'a>> {
    let members_of = |config: &StaticCollectionConfig| -> BTreeSet<String> {
        config
            .member_policy()
            .into_iter()
            .flat_map(msp_ids)
            .collect()
    };

    let mut collections = BTreeMap::new();
    for chaincode in &view.desired.chaincodes {
        let observed = view
            .observed
            .and_then(|channel| channel.chaincodes.get(&chaincode.name)?.as_ref().ok());
        let committed = observed
            .and_then(|observed| observed.committed.as_ref())
            .map(|committed| collections_by_name(&committed.content))
            .unwrap_or_default();
        for (name, config) in collections_by_name(&chaincode.definition) {
            let mut running_members = members_of(committed.get(name).unwrap_or(&config));
            running_members.retain(|msp_id| !view.runs_without_msp(msp_id));
            let collection = Collection {
                members: members_of(config),
                running_members,
                is_observed: observed.is_some(),
                may_have_later_members: observed.is_none_or(|found| !found.is_first_version()),
                block_to_live: config.block_to_live,
                place: &chaincode.place,
            };
            collections.insert(CollectionId::new(&chaincode.name, name), collection);
        }
    }
    collections
}

impl<'a> Planner<'a> {
    /// The peers that this run deletes, or that leave a channel.
    pub(super) fn leaving_peers(&self, view: &ChannelView<'a>) -> Vec<&'a NamespacedName> {
        let deleted_peers = self
            .deletable_objects()
            .into_iter()
            .filter(|(object, component)| {
                object.kind == "StatefulSet" && *component == Role::Peer.as_str()
            })
            .map(|(object, _)| &object.key);
        let has_joined = |node: &DesiredNode| {
            self.observed
                .ledgers(node)
                .is_some_and(|ledgers| ledgers.contains_key(view.name()))
        };
        let unjoining_peers = self
            .managed_nodes()
            .filter(|node| node.role == Role::Peer && !view.has_member(node) && has_joined(node))
            .map(|node| &node.key);

        deleted_peers.chain(unjoining_peers).collect()
    }

    /// Whether a workload does not run yet, but nothing shows that it cannot.
    pub(super) fn may_start(&self, key: &NamespacedName) -> bool {
        let Some(workload) = self.observed.workloads.get(key) else {
            return true;
        };
        match workload.pods.first() {
            Some(pod) => matches!(
                pod.state,
                PodState::Starting | PodState::Stopping | PodState::UnboundClaims { .. }
            ),
            None => workload.replicas > 0,
        }
    }

    /// The network's deployed peers with this MSP ID, whether the files have them or not.
    pub(super) fn deployed_peers_of(
        &self,
        msp_id: &str,
    ) -> impl Iterator<Item = &'a NamespacedName> {
        self.observed
            .workloads
            .iter()
            .filter(move |(key, workload)| {
                workload.is_node
                    && (workload.network == self.desired.name || self.desired.node(key).is_some())
                    && workload.msp_id.as_deref() == Some(msp_id)
                    && !self.desired.orderers().any(|orderer| orderer.key == **key)
            })
            .map(|(key, _)| key)
    }
}
