//! Problems that Kubernetes shows: other networks, missing workloads, and pods that do not run.

use super::{Cause, Diagnosis, Finding};
use crate::reconcile::observed::{Pod, PodState};
use fabkube_generate::desired::{self, Key};
use fabkube_model::network::ChaincodeServer;
use fabric_client::Error;
use std::collections::BTreeSet;

/// Overlays and admission webhooks can change the registry of an image, and add a digest.
fn is_same_image(found: &str, desired: &str) -> bool {
    let [found, desired] = [found, desired].map(|image| image.rsplit('/').next().unwrap_or(image));
    found == desired || found.split('@').next() == Some(desired)
}

impl Diagnosis<'_> {
    /// Whether the cluster has this project's network. If not, nothing else is worth reporting.
    pub(super) fn is_deployed(&mut self) -> bool {
        let Self {
            desired,
            observed,
            commands,
            findings,
        } = self;
        for (namespace, reason) in &observed.hidden {
            let help =
                "ask the cluster's administrator for the rights in `fabkube explain troubleshoot`";
            let finding = Cause::NoAccess.finding("cannot read this namespace", help);
            findings.add(
                namespace,
                finding.with_details(std::slice::from_ref(reason)),
            );
        }

        let orgs = desired.orgs.iter().filter(|org| observed.is_foreign(org));
        let nodes = observed
            .nodes
            .iter()
            .filter(|(_, node)| matches!(node.ledgers, Err(Error::UnknownAuthority)));
        // The Secrets are better evidence: a single pod may only have missed a change of CAs.
        let nodes = nodes.filter(|_| observed.authorities.is_empty());
        let foreign: Vec<_> = orgs
            .map(|org| &org.secret)
            .chain(nodes.map(|(key, _)| key))
            .collect();
        for key in &foreign {
            let finding = Cause::OtherNetwork.finding(
                "this namespace contains another project's network: its CAs are not in your \
                 `crypto-config`",
                "select the right project with `-C`, namespace with `-n`, or cluster with \
                 `--context`; applying these files here would replace the keys of the running \
                 network",
            );
            findings.add(&key.namespace, finding);
        }
        if !foreign.is_empty() {
            return false;
        }
        if desired
            .workloads
            .iter()
            .any(|workload| observed.workloads.contains_key(&workload.key))
        {
            return true;
        }

        let has_ledgers = |namespace: &str| {
            let mut claims = observed.inventory.claims.iter();
            claims.any(|(key, claim)| key.namespace == namespace && claim.network == desired.name)
        };
        for namespace in desired.namespaces() {
            let mut all = observed.workloads.iter();
            let finding =
                match all.find(|(key, workload)| key.namespace == namespace && workload.is_node) {
                    Some((key, other)) => Cause::OtherNetwork.finding(
                        format!(
                            "this namespace has none of your nodes, but another project's network \
                             `{}`, with nodes such as `{key}`",
                            other.network
                        ),
                        "select the right project with `-C`, namespace with `-n`, or cluster with \
                         `--context`",
                    ),
                    None if observed.hidden.contains_key(namespace) => continue,
                    None if has_ledgers(namespace) => Cause::NotDeployed.finding(
                        "the network is not deployed, but its ledgers are kept in their volumes",
                        format!(
                            "run {} to start it again, or {} to delete them",
                            commands.deploy(),
                            commands.on_cluster("destroy --delete-volumes")
                        ),
                    ),
                    None => Cause::NotDeployed.finding(
                        "the network is not deployed in this namespace",
                        format!(
                            "run {}, or select another namespace with `-n`",
                            commands.deploy()
                        ),
                    ),
                };
            findings.add(&namespace, finding);
        }
        false
    }

    pub(super) fn workloads(&mut self) {
        for workload in &self.desired.workloads {
            for finding in self.workload(workload) {
                self.findings.add(&workload.key, finding);
            }
        }

        let known: BTreeSet<_> = self.desired.nodes.iter().map(|node| &node.key).collect();
        for (key, found) in &self.observed.workloads {
            if found.is_node && found.network == self.desired.name && !known.contains(key) {
                let help = format!(
                    "update your files, or remove the node with {}",
                    self.commands.deploy()
                );
                self.findings.add(
                    key,
                    Cause::NotInFiles.finding("in the cluster, but not in your files", help),
                );
            }
        }
    }

    fn workload(&self, desired: &desired::Workload) -> Vec<Finding> {
        let key = &desired.key;
        let deploy = || format!("run {}", self.commands.deploy());
        let found = match self.observed.workloads.get(key) {
            None if self.observed.hidden.contains_key(&key.namespace) => return Vec::new(),
            None => return vec![Cause::NotDeployed.finding("not deployed", deploy())],
            Some(found) => found,
        };
        if found.replicas == 0 {
            let holder = self.observed.activity.holders.get(&key.namespace);
            let (message, help) = match (self.observed.is_stopped_by_backup(key), holder) {
                (true, Some(_)) => (
                    "stopped for a backup, a restore or a repair",
                    "wait until that has ended".to_owned(),
                ),
                (true, None) => (
                    "stopped by a backup, a restore or a repair that has not finished",
                    deploy(),
                ),
                (false, _) => ("scaled to 0 pods", deploy()),
            };
            return vec![Cause::NotRunning.finding(message, help)];
        }
        if found.pods.is_empty() {
            let events = self.commands.kubectl(&key.namespace, "get events");
            let finding =
                Cause::NotRunning.finding("Kubernetes has created no pod", format!("see {events}"));
            return vec![finding.with_details(found.failure.as_slice())];
        }

        let is_replaced = |pod: &Pod| pod.state == PodState::Stopping && found.is_ready();
        let pods = found.pods.iter().filter(|pod| !is_replaced(pod));
        let mut findings: Vec<_> = pods.filter_map(|pod| self.pod(key, pod)).collect();
        if found.package.is_some() && found.image.ends_with(ChaincodeServer::RELAY_IMAGE) {
            let message = "`fabkube connect --debug` sends its calls to a developer's machine";
            let help = format!(
                "to let the pod answer again, stop that command or {}",
                deploy()
            );
            findings.push(Cause::Outdated.finding(message, help));
        } else if !is_same_image(&found.image, &desired.image) {
            let message = format!(
                "deployed with the image `{}`, but your files say `{}`",
                found.image, desired.image
            );
            findings.push(Cause::Outdated.finding(message, deploy()));
        }
        findings
    }

    fn pod(&self, key: &Key, pod: &Pod) -> Option<Finding> {
        let kubectl = |verb: &str| {
            self.commands
                .kubectl(&key.namespace, &format!("{verb} {}", pod.name))
        };
        let deploy = self.commands.deploy();
        let mut finding = match &pod.state {
            PodState::Ready | PodState::NotReady => {
                let help = format!("{deploy} restarts the nodes one by one");
                return pod
                    .is_outdated
                    .then(|| Cause::Outdated.finding("the pod still has its old settings", help));
            }
            PodState::Starting => Cause::NotRunning.finding(
                "the pod has not started yet",
                format!("wait, or see {}", kubectl("describe pod")),
            ),
            PodState::Stopping => {
                return Some(Cause::NotRunning.finding(
                    "the pod is stopping",
                    "wait until Kubernetes has replaced it",
                ));
            }
            PodState::Misconfigured => Cause::NotRunning.finding(
                "Kubernetes cannot create the pod's container",
                format!(
                    "create the missing Secret or ConfigMap; or correct your files, and run \
                     {deploy}"
                ),
            ),
            PodState::Unschedulable => Cause::Unschedulable.finding(
                "no machine can run the pod",
                format!(
                    "add or label machines; or change `resources`, `nodeSelector` or \
                     `podAntiAffinity` in values.yaml, and run {deploy}"
                ),
            ),
            PodState::UnboundClaim { claim } => Cause::UnboundClaim.finding(
                "the pod's volume claim is not bound",
                format!(
                    "create a matching volume; or set `storage.className` in values.yaml to a \
                     class in `kubectl get storageclass`, run {}, and then {deploy}",
                    self.commands.kubectl(
                        &key.namespace,
                        &format!("delete statefulset/{key} pvc/{claim}")
                    )
                ),
            ),
            PodState::NoImage { image } => Cause::NoImage.finding(
                format!("cannot pull the image `{image}`"),
                format!(
                    "push or load this image; or correct its name or `image.pullSecrets` in your \
                     files, and run {deploy}"
                ),
            ),
            PodState::Crashing {
                container,
                exit_code,
            } => {
                let logs = kubectl(&format!("logs -c {container}"));
                let mut help = format!("correct what its log reports ({logs}), and run {deploy}");
                if self.desired.nodes.iter().any(|node| node.key == *key) {
                    let repair = self.commands.on_cluster(&format!("repair {key}"));
                    help += &format!("; if its data is damaged, run {repair}");
                }
                let message =
                    format!("the container `{container}` crashes with exit code {exit_code}");
                Cause::Crashing.finding(message, help)
            }
            PodState::OutOfMemory { container } => Cause::Crashing.finding(
                format!("the container `{container}` ran out of memory"),
                format!("raise its `resources.limits.memory`, and run {deploy}"),
            ),
        };
        if pod.is_outdated {
            finding.help = format!("the pod still has its old settings: run {deploy}");
        }
        Some(finding.with_details(&pod.details))
    }

    /// Reports running pods that are not ready, unless another finding says why.
    pub(super) fn unexplained_pods(&mut self) {
        for desired::Workload { key, .. } in &self.desired.workloads {
            let mut pods = self
                .observed
                .workloads
                .get(key)
                .into_iter()
                .flat_map(|workload| &workload.pods);
            if let Some(pod) = pods.find(|pod| pod.state == PodState::NotReady)
                && !self.findings.has_error(&key.name)
            {
                let logs = self
                    .commands
                    .kubectl(&key.namespace, &format!("logs {}", pod.name));
                let checks = self.observed.nodes.get(key).map(|node| &node.details);
                let details = checks
                    .filter(|checks| !checks.is_empty())
                    .unwrap_or(&pod.details);
                let finding = Cause::NotReady.finding(
                    "the pod runs, but is not ready",
                    format!("wait, or see {logs}"),
                );
                self.findings.add(key, finding.with_details(details));
            }
        }
    }
}
