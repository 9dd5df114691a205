//! Volume claims that somebody has deleted under a pod. Such a claim and its data last only as long
//! as the pod, so fabkube ends that pod only if the user consents to the loss. With fabkube's
//! finalizer, they outlast the pod, but no other pod can mount them.

use crate::Observed;
use crate::observed::PodState;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{Code, Problem, advice, command};
use std::collections::BTreeMap;

/// The claims that are being deleted, and that only pods or fabkube's finalizer still keep.
#[derive(Clone, Debug, Default)]
pub struct DeletedClaims {
    names_by_workload: BTreeMap<NamespacedName, Vec<String>>,
    /// The names of the claims that lack the finalizer, and so end with their pods.
    pub unprotected: Vec<String>,
}

impl Observed {
    /// The workloads that the network's protected claims were created for, even if they are gone.
    pub fn workloads_of_protected_claims(&self, network: &str) -> Vec<NamespacedName> {
        self.inventory
            .claims
            .iter()
            .filter(|(_, claim)| claim.is_protected && claim.network == network)
            .map(|(key, claim)| NamespacedName::new(&key.namespace, &claim.workload_name))
            .collect()
    }

    /// The deleted claims of these workloads that their pods or the finalizer keep. A pod that is
    /// already stopping keeps none.
    pub fn deleted_claims<'k>(
        &self,
        workloads: impl IntoIterator<Item = &'k NamespacedName>,
    ) -> DeletedClaims {
        let deleted_claims: Vec<_> = self
            .inventory
            .claims
            .iter()
            .filter(|(_, claim)| claim.is_being_deleted)
            .collect();

        let mut unprotected = Vec::new();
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
            let mut names = Vec::new();
            for (NamespacedName { namespace, name }, claim) in &deleted_claims {
                let has_finalizer = claim.is_protected && key.owns_claim(name);
                if *namespace == key.namespace && (has_finalizer || is_kept(name)) {
                    if !claim.is_protected {
                        unprotected.push(name.clone());
                    }
                    names.push(name.clone());
                }
            }
            if !names.is_empty() {
                names_by_workload.insert(key.clone(), names);
            }
        }
        DeletedClaims {
            names_by_workload,
            unprotected,
        }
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

    /// What is at stake, as a clause that follows the claims.
    pub fn risk(&self) -> &'static str {
        if self.unprotected.is_empty() {
            "whose data a finalizer keeps, but which no new pod can mount"
        } else {
            "whose data is lost if a pod ends"
        }
    }

    /// The ways out: to rescue the data, or to give it up.
    pub fn help(&self) -> Advice {
        if !self.unprotected.is_empty() {
            return "do not restart the pods with deleted claims: first keep or give up their data, as \
                    `fabkube explain deleted claim` shows".into();
        }
        advice!(
            "to rescue the data, or to give up that of one node, follow `fabkube explain deleted \
             claim`; to delete the network with all ledgers, run {}",
            command::on_cluster("destroy --delete-volumes")
        )
    }

    /// The reason not to end these pods; `None` if no claim is being deleted.
    pub fn to_problem(&self) -> Option<Problem> {
        const MAX_LISTED_CLAIMS: usize = 5;

        let names = self.names();
        if names.is_empty() {
            return None;
        }
        let message = format!(
            "somebody has deleted {}, {}: {}",
            count(names.len(), "volume claim"),
            self.risk(),
            list_at_most(MAX_LISTED_CLAIMS, names.iter())
        );
        Some(Problem::new(Code::DeletedClaim, message).help(self.help()))
    }
}
