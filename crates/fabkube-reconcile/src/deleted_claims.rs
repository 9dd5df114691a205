//! Volume claims that somebody has deleted under a pod. Such a claim and its data last only as long
//! as the pod, so fabkube ends that pod only if the user consents to the loss.

use crate::Observed;
use crate::observed::PodState;
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{Code, Problem};
use fabkube_pipeline::desired::NamespacedName;
use std::collections::BTreeMap;

/// The remedy for deleted claims.
pub const HELP: &str = "do not restart the pods with deleted claims: first keep or give up their \
                        data, as `fabkube explain deleted claim` shows";

/// The claims that are being deleted, and that only the pods of some workloads still keep.
#[derive(Clone, Debug, Default)]
pub struct DeletedClaims {
    names_by_workload: BTreeMap<NamespacedName, Vec<String>>,
}

impl Observed {
    /// The deleted claims that pods of these workloads keep. A pod that is already stopping keeps
    /// none.
    pub fn deleted_claims<'k>(
        &self,
        workloads: impl IntoIterator<Item = &'k NamespacedName>,
    ) -> DeletedClaims {
        let deleted_claims: Vec<_> = self
            .inventory
            .claims
            .iter()
            .filter(|(_, claim)| claim.is_being_deleted)
            .map(|(key, _)| key)
            .collect();

        let mut names_by_workload = BTreeMap::new();
        for key in workloads {
            let is_kept = |claim: &str| match self.workloads.get(key) {
                Some(workload) => workload
                    .pods
                    .iter()
                    .filter(|pod| pod.state != PodState::Stopping)
                    .flat_map(|pod| &pod.claims)
                    .any(|name| name == claim),
                // A pod outlives its workload after `kubectl delete --cascade=orphan`. Without a
                // pod, the claim would be gone at once.
                None => key.owns_claim(claim),
            };
            let names: Vec<String> = deleted_claims
                .iter()
                .filter(|claim| claim.namespace == key.namespace && is_kept(&claim.name))
                .map(|claim| claim.name.clone())
                .collect();
            if !names.is_empty() {
                names_by_workload.insert(key.clone(), names);
            }
        }
        DeletedClaims { names_by_workload }
    }
}

impl DeletedClaims {
    /// The workloads whose pods keep the claims.
    pub fn workloads(&self) -> impl Iterator<Item = &NamespacedName> {
        self.names_by_workload.keys()
    }

    /// Whether a pod of this workload keeps one of the claims.
    pub fn are_kept_by(&self, workload: &NamespacedName) -> bool {
        self.names_by_workload.contains_key(workload)
    }

    /// The names of the claims.
    pub fn names(&self) -> Vec<&str> {
        let names = self.names_by_workload.values().flatten();
        names.map(String::as_str).collect()
    }

    /// The reason not to end these pods; `None` if no claim is being deleted.
    pub fn to_problem(&self) -> Option<Problem> {
        const MAX_LISTED_CLAIMS: usize = 5;

        let names = self.names();
        if names.is_empty() {
            return None;
        }
        let message = format!(
            "somebody has deleted {}, whose data is lost if a pod ends: {}",
            count(names.len(), "volume claim"),
            list_at_most(MAX_LISTED_CLAIMS, names.iter())
        );
        Some(Problem::new(Code::DeletedClaim, message).help(HELP))
    }
}
