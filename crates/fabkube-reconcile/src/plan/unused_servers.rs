//! The chaincode servers that the Job or the operator deletes, once the network equals the files.
//! `templates/job/_servers.sh` has the same rules for the Job's scripts.

use super::planner::Planner;
use crate::observed::ObservedWorkload;
use fabkube_desired::{DesiredNode, NamespacedName};
use fabkube_network::Role;

/// A chaincode server that is not in the files, and that no peer would call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnusedServer {
    /// The namespace and the name of its Deployment and of its Service.
    pub key: NamespacedName,
    /// The UID of the Deployment that was observed.
    pub uid: String,
}

impl Planner<'_> {
    /// The servers that this run may delete without consent. Empty unless it is a Job or the
    /// operator: a person's plan has steps for all objects that the files lack.
    pub(super) fn unused_servers(&self) -> Vec<UnusedServer> {
        if self.scope.limits.cleans_up_as.is_none() {
            return Vec::new();
        }
        self.observed
            .workloads
            .iter()
            .filter(|(key, workload)| {
                !workload.is_being_deleted && self.is_unused_server(key, workload)
            })
            .map(|(key, workload)| UnusedServer {
                key: key.clone(),
                uid: workload.revision.uid.clone(),
            })
            .collect()
    }

    fn is_unused_server(&self, key: &NamespacedName, workload: &ObservedWorkload) -> bool {
        let (Some(annotation), Some(package_id), Some(msp_id)) = (
            &workload.server_annotation,
            &workload.package_id,
            &workload.msp_id,
        ) else {
            return false;
        };
        let is_of_network = *annotation == format!("{}/{}", self.desired.name, key.name);
        let is_in_files = self.desired.workloads.iter().any(|own| own.key == *key);
        // Another company could still commit a definition that the org has approved and reverted.
        if !is_of_network || is_in_files || self.desired.shares_channel(msp_id) {
            return false;
        }

        let peers: Vec<_> = self
            .desired
            .nodes
            .iter()
            .filter(|node| node.role == Role::Peer && node.msp_id == *msp_id)
            .collect();
        let is_beside_own_peer = peers.iter().any(|peer| peer.key.namespace == key.namespace);
        is_beside_own_peer
            && !self.runs_unlisted_node(msp_id)
            && peers.iter().all(|peer| self.can_spare(peer, package_id))
    }

    /// Whether a node with this MSP ID exists that the files lack, and that was therefore not asked.
    fn runs_unlisted_node(&self, msp_id: &str) -> bool {
        self.observed.workloads.iter().any(|(key, workload)| {
            workload.is_node
                && workload.msp_id.as_deref() == Some(msp_id)
                && self.desired.node(key).is_none()
        })
    }

    /// Whether the files do not give a peer this package, and the peer says that no channel uses it.
    fn can_spare(&self, peer: &DesiredNode, package_id: &String) -> bool {
        let answer = self
            .observed
            .nodes
            .get(&peer.key)
            .and_then(|node| node.packages.as_ref());
        let Some(Ok(packages)) = answer else {
            return false;
        };
        !self.facts.packages_to_install(peer).contains(package_id)
            && packages.get(package_id).is_none_or(Vec::is_empty)
    }
}
