//! Gives volume claims the finalizer that keeps them, or takes it away. `templates/job/_volumes.sh`
//! does the same.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, Effect, Step};
use fabkube_desired::DesiredWorkload;

impl Planner<'_> {
    pub(super) fn plan_volume_protection(&self) -> Plan {
        let mut plan = Plan::default();
        let Some(protection) = &self.facts.protection else {
            return plan;
        };

        let scope = self.scope;
        for (key, claim) in &self.observed.inventory.claims {
            // A deleted claim takes no new finalizer, and may live only by this one. A pending one
            // may have to be deleted, for another StorageClass.
            if claim.is_protected == protection.is_on || claim.is_being_deleted || claim.is_pending
            {
                continue;
            }
            let is_owner = |workload: &DesiredWorkload| {
                workload.key.namespace == key.namespace && workload.key.owns_claim(&key.name)
            };
            let is_managed = if protection.claims.contains(key) {
                // An agent sees only the claims that it may change.
                scope.is_agent() || scope.stateful_sets().any(is_owner)
            } else {
                // A removed node has left this claim, which the Roles of agents no longer name.
                claim.is_protected && claim.network == self.desired.name && !scope.is_agent()
            };
            if is_managed {
                let (action, title) = if protection.is_on {
                    (Action::ProtectVolume(key.clone()), "protect volume")
                } else {
                    (Action::UnprotectVolume(key.clone()), "unprotect volume")
                };
                plan.add(Step::new(action, Effect::Change, title, key));
            }
        }
        plan
    }
}
