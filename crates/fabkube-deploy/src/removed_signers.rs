//! Notices that a run waits for an org of our own that has left the files. `git revert` also takes
//! an org out of the lock file, so nothing else tells it from that of another company.

use crate::DeployTarget;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_reconcile::Plan;
use std::collections::BTreeSet;

impl DeployTarget {
    /// A warning for each org that `plan` waits for, and that the files lack although its nodes run
    /// in the network's namespaces. Namespaces that cannot be read are skipped.
    pub(crate) async fn removed_signer_warnings(&self, plan: &Plan) -> Vec<Problem> {
        let desired = &self.live.desired;
        let cluster = &self.live.cluster;
        let labelled_namespaces = cluster.labelled_namespaces(&desired.name).await;
        let mut namespaces = desired.namespaces();
        namespaces.extend(labelled_namespaces.iter().flatten().map(String::as_str));

        let mut awaited_msp_ids: BTreeSet<_> = plan
            .steps
            .iter()
            .flat_map(|step| &step.awaited_orgs)
            .collect();
        awaited_msp_ids.retain(|msp_id| desired.orgs.iter().all(|org| org.msp_id != **msp_id));

        let mut warnings = Vec::new();
        for namespace in namespaces {
            let workloads = cluster.workloads(namespace).await;
            for (key, workload) in workloads.into_iter().flatten() {
                if let Some(msp_id) = &workload.msp_id
                    && workload.is_node
                    && workload.network == desired.name
                    && awaited_msp_ids.remove(msp_id)
                {
                    let message = format!(
                        "`{msp_id}` has to sign, but has left your files, although its node `{key}` \
                         still runs"
                    );
                    let help = advice!(
                        "restore the files that have it, including fabkube.lock and its keys; then \
                         remove it only from crypto-config.yaml and configtx.yaml, and run {} \
                         again (`fabkube explain changes`)",
                        command::apply()
                    );
                    warnings.push(Problem::new(Code::SignerLeftFiles, message).help(help));
                }
            }
        }
        warnings
    }
}
