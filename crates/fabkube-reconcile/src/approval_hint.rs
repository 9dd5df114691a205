//! What every message about waiting for approvals adds. Peers only say whether an organization has
//! approved our definition, so one that has approved another looks like one that has done nothing.

use crate::action::{Action, LifecycleCall, Step};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{advice, command};
use std::collections::BTreeSet;

const MAX_LISTED_ORGS: usize = 5;

/// The hint for the organizations with these MSP IDs, whose approvals are missing.
pub(crate) fn for_orgs<'a>(msp_ids: impl ExactSizeIterator<Item = &'a String>) -> Advice {
    advice!(
        "to see the approvals of {} so far, run {}",
        list_at_most(MAX_LISTED_ORGS, msp_ids),
        command::on_cluster("chaincode approvals")
    )
}

/// The hint for the commits among `steps` that wait for approvals; `None` if there are none.
pub fn approval_hint(steps: &[Step]) -> Option<Advice> {
    let awaited_orgs: BTreeSet<_> = steps
        .iter()
        .filter(|step| {
            matches!(
                step.action,
                Action::CallLifecycle {
                    call: LifecycleCall::Commit | LifecycleCall::CommitWithOthers,
                    ..
                }
            )
        })
        .flat_map(|step| &step.awaited_orgs)
        .collect();
    (!awaited_orgs.is_empty()).then(|| for_orgs(awaited_orgs.into_iter()))
}
