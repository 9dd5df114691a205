//! Problems that Kubernetes shows: other networks, and missing or outdated workloads.

use super::{Cause, Diagnosis, Finding};
use crate::observed::{JobState, PodState};
use crate::owner::{ForeignVolume, VolumeOwner, other_network_help};
use fabkube_desired::{DesiredWorkload, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ValuesFile, advice, command};
use fabric_client::Error;
use std::slice;

/// Whether two images are equal apart from their repository prefix and an added digest. Overlays
/// and admission webhooks can change both.
fn is_same_image(deployed_image: &str, desired_image: &str) -> bool {
    let deployed_name = without_repository(deployed_image);
    let desired_name = without_repository(desired_image);
    deployed_name == desired_name || deployed_name.split('@').next() == Some(desired_name)
}

fn without_repository(image: &str) -> &str {
    image.rsplit('/').next().unwrap_or(image)
}

impl Diagnosis<'_> {
    /// Whether the cluster has this project's network. If not, this method reports why, and nothing
    /// else is worth reporting.
    pub(super) fn check_deployed(&mut self) -> bool {
        let desired = self.desired;
        let observed = self.observed;
        for (namespace, reason) in &observed.forbidden_namespaces {
            let help =
                "ask the cluster's administrator for the rights in `fabkube explain troubleshoot`";
            let finding = Cause::NoAccess.finding("cannot read this namespace", help);
            self.report(namespace, finding.with_details(slice::from_ref(reason)));
        }

        if let Some(problem) = observed.unreadable_mark_problem(desired) {
            let help = problem.help.unwrap_or_default();
            let finding = Cause::UnreadableMark.finding(problem.message, help);
            self.report(&desired.name, finding);
        }

        match observed.volume_owner(desired) {
            VolumeOwner::OtherNetwork(volume) => {
                let finding = Cause::OtherNetwork.finding(volume.message(), volume.help());
                self.report(&volume.claim.namespace, finding);
                return false;
            }
            VolumeOwner::OtherGenesisBlocks(volume) => {
                self.report_other_genesis_blocks(&volume);
                return false;
            }
            VolumeOwner::ThisNetwork => self.check_overwritten_keys(),
            VolumeOwner::Unknown => {
                if let Some(namespace) = self.namespace_with_other_network_keys() {
                    let message = "this namespace has the keys of another network: its CAs are not \
                                   in your `crypto-config`";
                    let finding = Cause::OtherNetwork.finding(message, other_network_help());
                    self.report(&namespace, finding);
                    return false;
                }
            }
        }

        let has_any_workload = desired
            .workloads
            .iter()
            .any(|workload| observed.workloads.contains_key(&workload.key));
        if has_any_workload {
            return true;
        }

        for namespace in desired.namespaces() {
            if let Some(finding) = self.not_deployed_finding(namespace) {
                self.report(&namespace, finding);
            }
        }
        false
    }

    /// Reports a mark with other genesis blocks, and the pods that keep the ledgers from being
    /// compared with the files.
    fn report_other_genesis_blocks(&mut self, volume: &ForeignVolume) {
        let desired = self.desired;
        let observed = self.observed;
        let namespace = &volume.claim.namespace;
        let finding = match observed.activity.jobs.get(namespace).map(|job| &job.state) {
            Some(JobState::Running(_)) => Cause::JobUnfinished.finding(
                "the Job is checking whether the volumes have the ledgers of another network",
                advice!("wait, or see {}", command::logs("job")),
            ),
            _ => Cause::OtherNetwork
                .finding(volume.message(), volume.other_genesis_blocks_help(desired)),
        };
        self.report(namespace, finding);

        // A pod that is not running keeps its ledgers from being compared with the files.
        for node in &desired.nodes {
            if let Some(pod) = observed.pod(node)
                && !pod.is_running
                && let Some(finding) = self.pod_finding(&node.key, pod)
            {
                self.report(&node.key, finding);
            }
        }
    }

    /// A namespace whose Secrets or TLS certificates are from other CAs. This evidence is used only
    /// if no volume has a mark.
    fn namespace_with_other_network_keys(&self) -> Option<String> {
        let observed = self.observed;
        // Prefer the Secrets to a node's TLS error: the node may only have missed a change of CAs.
        let has_ca_secrets = !observed.ca_fingerprints_by_secret.is_empty();
        if has_ca_secrets {
            self.desired
                .orgs
                .iter()
                .find(|org| observed.secret_has_only_unknown_cas(org))
                .map(|org| org.msp_secret.namespace.clone())
        } else {
            observed
                .nodes
                .iter()
                .find(|(_, node)| matches!(node.ledgers, Err(Error::UnknownAuthority)))
                .map(|(key, _)| key.namespace.clone())
        }
    }

    /// Reports what the manifests of another network have done to this one.
    fn check_overwritten_keys(&mut self) {
        let desired = self.desired;
        let observed = self.observed;
        let help = Self::redeploy_help();
        for org in &desired.orgs {
            let are_files_older = observed.inventory.has_newer_keys_than(desired, org);
            if observed.secret_has_only_unknown_cas(org) && !are_files_older {
                let message = "the manifests of another network have replaced the Secrets";
                self.report(&org.msp_id, Cause::OtherSecrets.finding(message, &help));
            }
        }

        for node in &desired.nodes {
            if observed.has_foreign_key(desired, node) {
                let message = "has restarted with the keys of another network";
                self.report(&node.key, Cause::OtherSecrets.finding(message, &help));
            }
        }
    }

    /// The remedy after somebody has applied the manifests of another network.
    pub(super) fn redeploy_help() -> Advice {
        advice!(
            "the volumes still have your network: apply your manifests again, or run {}",
            command::apply()
        )
    }

    /// Says what a namespace has instead of the network. `None` if it cannot be read.
    fn not_deployed_finding(&self, namespace: &str) -> Option<Finding> {
        let observed = self.observed;
        // None of the project's workloads exists, so any node belongs to another project.
        let foreign_node = observed
            .workloads
            .iter()
            .find(|(key, workload)| key.namespace == namespace && workload.is_node);
        if let Some((key, workload)) = foreign_node {
            let message = format!(
                "this namespace has none of your nodes, but another project's network `{}`, with \
                 nodes such as `{key}`",
                workload.network
            );
            let help = "select the right project with `-C`, namespace with `-n`, or cluster with \
                        `--context`";
            return Some(Cause::OtherNetwork.finding(message, help));
        }
        if observed.forbidden_namespaces.contains_key(namespace) {
            return None;
        }

        let apply_command = command::apply();
        let has_ledgers =
            observed.inventory.claims.iter().any(|(key, claim)| {
                key.namespace == namespace && claim.network == self.desired.name
            });
        if has_ledgers {
            let destroy_command = command::on_cluster("destroy --delete-volumes");
            return Some(Cause::NotDeployed.finding(
                "the network is not deployed, but its ledgers are kept in their volumes",
                advice!(
                    "run {} to start it again, or {} to delete them",
                    apply_command,
                    destroy_command
                ),
            ));
        }
        Some(Cause::NotDeployed.finding(
            "the network is not deployed in this namespace",
            advice!(
                "run {}, or select another namespace with `-n`",
                apply_command
            ),
        ))
    }

    /// Reports workloads that are missing, failing, outdated or not in the files, as well as
    /// missing mounts and Services, and changed volumes.
    pub(super) fn check_workloads(&mut self) {
        for workload in &self.desired.workloads {
            for finding in self.workload_findings(workload) {
                self.report(&workload.key, finding);
            }
        }

        for (kind, key) in &self.observed.missing_mounts {
            let message = format!("missing {kind}: the pods that use it cannot start");
            let help = advice!(
                "run {}, or apply your manifests again, including their Secrets; if you have \
                 created it yourself, create it again",
                command::apply()
            );
            self.report(key, Cause::MissingMount.finding(message, help));
        }

        for service in &self.observed.activity.missing_services {
            let lacks_workload = self.findings.has_error(&service.name)
                && !self.observed.workloads.contains_key(service);
            if !lacks_workload {
                let help = advice!("run {}, or apply your manifests again", command::apply());
                let message = "missing Service: new connections to it fail";
                self.report(service, Cause::MissingService.finding(message, help));
            }
        }

        for volume in self.observed.changed_volumes(self.project) {
            let message = "has a volume with another size or class than your files say";
            let help = advice!(
                "restore its `storage` in {}, or enlarge it with {}; for other changes, see \
                 `fabkube explain FK0921`",
                ValuesFile,
                command::apply()
            );
            self.report(&volume.workload, Cause::Outdated.finding(message, help));
        }

        for (workload, problem) in self.observed.unfinished_growth(self.project) {
            let help = problem.help.unwrap_or_default();
            self.report(&workload, Cause::Outdated.finding(problem.message, help));
        }

        for key in self.observed.removed_nodes(self.desired) {
            let message = "in the cluster, but not in your files";
            let help = advice!(
                "update your files, or remove the node with {}",
                command::apply()
            );
            self.report(key, Cause::NotInFiles.finding(message, help));
        }
    }

    fn workload_findings(&self, desired_workload: &DesiredWorkload) -> Vec<Finding> {
        let key = &desired_workload.key;
        let Some(observed_workload) = self.observed.workloads.get(key) else {
            if self
                .observed
                .forbidden_namespaces
                .contains_key(&key.namespace)
            {
                return Vec::new();
            }
            let help = advice!("run {}", command::apply());
            return vec![Cause::NotDeployed.finding("not deployed", help)];
        };

        if observed_workload.replicas == 0 {
            return vec![self.scaled_to_zero_finding(key)];
        }
        if observed_workload.is_node && observed_workload.replicas > 1 {
            let message = format!(
                "scaled to {} pods, but only the first has the node's ledgers, so calls fail at \
                 the others",
                observed_workload.replicas
            );
            let scale = format!("scale statefulset {} --replicas 1", key.name);
            let help = advice!(
                "run {}; for more nodes, add them to crypto-config.yaml",
                command::kubectl_in(&key.namespace, &scale)
            );
            return vec![Cause::TooManyPods.finding(message, help)];
        }
        if observed_workload.pods.is_empty() {
            let events_command = command::kubectl_in(&key.namespace, "get events");
            let finding = Cause::NoPod.finding(
                "Kubernetes has created no pod",
                advice!("see {}", events_command),
            );
            return vec![finding.with_details(observed_workload.pod_creation_failure.as_slice())];
        }

        let mut findings = Vec::new();
        for pod in &observed_workload.pods {
            let is_already_replaced =
                pod.state == PodState::Stopping && observed_workload.is_ready();
            if !is_already_replaced && let Some(finding) = self.pod_finding(key, pod) {
                findings.push(finding);
            }
        }

        let is_image_known = !desired_workload.image.is_empty();
        if is_image_known && !is_same_image(&observed_workload.image, &desired_workload.image) {
            let message = format!(
                "deployed with the image `{}`, but your files say `{}`",
                observed_workload.image, desired_workload.image
            );
            let help = advice!("run {}", command::apply());
            findings.push(Cause::Outdated.finding(message, help));
        }
        findings
    }

    fn scaled_to_zero_finding(&self, key: &NamespacedName) -> Finding {
        let apply_help = advice!("run {}", command::apply());
        if !self.observed.is_stopped_by_backup(key) {
            return Cause::NotRunning.finding("scaled to 0 pods", apply_help);
        }

        let is_lease_held = self
            .observed
            .activity
            .lease_holders
            .contains_key(&key.namespace);
        if is_lease_held {
            let message = "stopped for a backup, a restore or a repair";
            Cause::NotRunning.finding(message, advice!("wait until that has ended"))
        } else {
            let message = "stopped by a backup, a restore or a repair that has not finished";
            Cause::NotRunning.finding(message, apply_help)
        }
    }

    /// Reports running pods that are not ready, unless another finding says why.
    pub(super) fn check_unready_pods(&mut self) {
        for DesiredWorkload { key, .. } in &self.desired.workloads {
            let Some(workload) = self.observed.workloads.get(key) else {
                continue;
            };
            let Some(pod) = workload
                .pods
                .iter()
                .find(|pod| pod.state == PodState::NotReady)
            else {
                continue;
            };
            if self.findings.has_error(&key.name) {
                continue;
            }

            let logs_command = command::kubectl_in(&key.namespace, &format!("logs {}", pod.name));
            let details = match self.observed.nodes.get(key) {
                Some(node) if !node.details.is_empty() => &node.details,
                _ => &pod.details,
            };
            let finding = Cause::NotReady
                .finding(
                    "the pod runs, but is not ready",
                    advice!("wait, or see {}", logs_command),
                )
                .with_details(details);
            self.report(key, self.blame_unreachable_host_if_any([key], finding));
        }
    }
}
