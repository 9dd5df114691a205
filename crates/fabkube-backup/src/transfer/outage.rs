//! Continues a backup after an outage of the API server. The work is cancelled as soon as the Leases
//! cannot be renewed, but its [`Draft`] stays valid unless another run has taken one of them.

use super::create::Draft;
use super::{Error, SavedBackup, VolumeRun};
use fabkube_kubernetes::Error::{LeaseNotRenewed, LeaseTakenOver, Unreachable};
use fabkube_reconcile::PlanInput;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a backup waits for the API server.
const MAX_OUTAGE: Duration = Duration::from_secs(300);

/// How often a backup continues. Each time can cost a node another stop.
const MAX_RESUMPTIONS: usize = 10;

impl<'a> VolumeRun<'a> {
    /// Saves a backup while it holds the Leases, and pauses while it cannot renew them.
    pub(super) async fn save_across_outages(
        &self,
        input: &PlanInput,
        name: &str,
    ) -> Result<SavedBackup, Error> {
        let cluster = &self.live.cluster;
        let namespaces = self.live.scope().managed_namespaces();
        // Check that this network is deployed here before taking any Lease.
        let no_missing_workloads = BTreeSet::new();
        self.check_deployed_and_list_claims(&no_missing_workloads)
            .await?;

        let mut draft = None;
        let mut result = self.take_leases_and_save(input, name, &mut draft).await;
        for _ in 0..MAX_RESUMPTIONS {
            let Err(Error::Cluster(error)) = &result else {
                break;
            };
            let is_outage = match error {
                LeaseNotRenewed => true,
                // Once there is a draft, a real outage is reported as `LeaseNotRenewed` instead.
                Unreachable { .. } => draft.is_none(),
                _ => false,
            };
            if is_outage {
                self.progress
                    .note("pausing until the cluster answers again");
                let work = Box::pin(self.save(input, name, &mut draft));
                result = cluster
                    .resume_leases(&namespaces, MAX_OUTAGE, work)
                    .await
                    .unwrap_or_else(|error| Err(error.into()));
            } else if matches!(error, LeaseTakenOver(_)) {
                // Start over: the run that took the Lease may have changed volumes or the store.
                if let Some(old_draft) = &draft
                    && !self.is_committed(old_draft).await.unwrap_or(false)
                {
                    self.progress
                        .note(&format!("reading all volumes again: {error}"));
                    draft = None;
                }
                // Release all Leases, because taking them out of order could deadlock.
                cluster.release_leases(&namespaces).await;
                result = self.take_leases_and_save(input, name, &mut draft).await;
            } else {
                break;
            }
        }

        cluster.release_leases(&namespaces).await;
        result
    }

    async fn take_leases_and_save(
        &self,
        input: &PlanInput,
        name: &str,
        draft: &mut Option<Draft<'a>>,
    ) -> Result<SavedBackup, Error> {
        let namespaces = self.live.scope().managed_namespaces();
        let on_wait = |holder: &str| self.report_lease_holder(holder);
        let work = Box::pin(self.save(input, name, draft));
        self.live
            .cluster
            .hold_leases(&namespaces, self.timeout, on_wait, work)
            .await?
    }
}
