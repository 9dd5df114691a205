//! Why a pod does not run, and what helps.

use super::{Cause, Diagnosis, Finding};
use crate::observed::{ObservedPod, PodState};
use fabkube_desired::{DesiredWorkload, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ValuesFile, advice, command};
use fabkube_network::ImageBuild;
use fabkube_project::sources::PORT;
use std::collections::BTreeMap;
use time::{Duration, OffsetDateTime};

/// The phrases with which container runtimes and the kubelet report a pull that will never succeed.
/// Any other failure can come from a slow or busy registry.
const REFUSED_PULL_PHRASES: &[&str] = &[
    "not found",
    "manifest unknown",
    "denied",
    "unauthorized",
    "Unauthorized",
    "Forbidden",
    "authorization failed",
    "invalid reference",
    "policy of Never",
    "no such host",
    "x509",
];

/// The phrases with which container runtimes report an image for another kind of CPU.
const WRONG_PLATFORM_PHRASES: &[&str] = &[
    "exec format error",
    "no match for platform",
    "no matching manifest",
];

/// The phrases with which Fabric's libraries exit if a chaincode starts no server, and instead
/// looks for a peer that has started it.
const NO_SERVER_PHRASES: &[&str] = &["peer.address"];

/// The phrases with which Go and Erlang report a full volume.
const FULL_DISK_PHRASES: &[&str] = &["no space left", "disk quota exceeded", "enospc"];

/// The phrases with which the scheduler reports machines that cannot reach a local volume.
const LOCAL_VOLUME_PHRASES: &[&str] = &[
    "volume node affinity",
    "PersistentVolume's node affinity",
    "nodeinfo not found",
];

/// The folders below which containers mount their persistent volumes.
const VOLUME_FOLDERS: &[&str] = &["/var/hyperledger", "/var/lib/", "/opt/couchdb/data"];

/// Whether a container's last lines say that it may not write to its volume, in the words of Go, a
/// shell, Java or Erlang. Erlang's last lines do not name the file.
fn lacks_volume_permission(pod: &ObservedPod) -> bool {
    pod.details.iter().any(|line| {
        let is_denied = line.contains("ermission denied") || line.contains("AccessDeniedException");
        let names_volume = VOLUME_FOLDERS.iter().any(|folder| line.contains(folder));
        line.contains("{error,eacces}") || (is_denied && names_volume)
    })
}

/// The remedy for a container that was killed for its memory.
fn more_memory_help(container: &str) -> Advice {
    let setting = match container {
        "ca" | "chaincode" | "cli" | "couchdb" | "kafka" | "orderer" | "peer" | "zookeeper" => {
            format!("`{container}.resources.limits.memory`")
        }
        "dind" => "`chaincode.dind.resources.limits.memory`".to_owned(),
        "fabkube" => "`operator.resources.limits.memory`".to_owned(),
        _ => "its `resources.limits.memory`".to_owned(),
    };
    advice!(
        "raise {setting} in {}, or `requests.memory` if it has no limit, and run {}",
        ValuesFile,
        command::apply()
    )
}

impl Diagnosis<'_> {
    /// Warns of containers that were killed for their memory within the last day. One that runs
    /// again looks healthy, but may have made its node fail.
    pub(super) fn check_memory_kills(&mut self, now: OffsetDateTime) {
        for DesiredWorkload { key, .. } in &self.desired.workloads {
            let Some(workload) = self.observed.workloads.get(key) else {
                continue;
            };
            for pod in &workload.pods {
                for (container, time) in &pod.memory_kills {
                    let is_reported = pod.state
                        == PodState::OutOfMemory {
                            container: container.clone(),
                        };
                    if !is_reported && now - *time < Duration::DAY {
                        let message =
                            format!("the container `{container}` recently ran out of memory");
                        self.report(
                            key,
                            Cause::OutOfMemory.finding(message, more_memory_help(container)),
                        );
                    }
                }
            }
        }
    }

    /// The problem of a pod of the workload `key`, if it has one.
    pub(super) fn pod_finding(&self, key: &NamespacedName, pod: &ObservedPod) -> Option<Finding> {
        let kubectl_for_pod =
            |verb: &str| command::kubectl_in(&key.namespace, &format!("{verb} {}", pod.name));
        let apply_command = command::apply();

        // An arm returns early if its help also applies to a pod with outdated settings.
        let finding = match &pod.state {
            PodState::NotReady if self.is_chaincode_server(key) => {
                Self::not_listening_finding(&kubectl_for_pod("logs"))
            }
            PodState::Ready | PodState::NotReady if pod.is_outdated => {
                let help = advice!("{} restarts the nodes one by one", apply_command);
                return Some(Cause::Outdated.finding("the pod still has its old settings", help));
            }
            PodState::Ready | PodState::NotReady => return None,
            PodState::Starting => Cause::NotRunning.finding(
                "the pod has not started yet",
                advice!("wait, or see {}", kubectl_for_pod("describe pod")),
            ),
            PodState::Stopping => {
                return Some(Cause::NoPod.finding(
                    "the pod is stopping",
                    "wait until Kubernetes has replaced it",
                ));
            }
            PodState::Misconfigured => Cause::NotRunning.finding(
                "Kubernetes cannot create the pod's container",
                advice!(
                    "create the missing Secret or ConfigMap; or correct your files, and run {}",
                    apply_command
                ),
            ),
            PodState::MachineDown { machine } => {
                return Some(Cause::MachineDown.finding(
                    format!("the machine `{machine}` does not answer"),
                    "start it again; if it is lost, follow `fabkube explain damage`",
                ));
            }
            PodState::Unschedulable => Self::unschedulable_finding(pod),
            // New settings do not change the claims' storage class.
            PodState::UnboundClaims { .. } => {
                return Some(self.unbound_claims_finding().with_details(&pod.details));
            }
            PodState::NoImage { .. } | PodState::Crashing { .. }
                if pod.details_mention_any(WRONG_PLATFORM_PHRASES) =>
            {
                Self::wrong_platform_finding()
            }
            PodState::Crashing { container, .. } if pod.details_mention_any(FULL_DISK_PHRASES) => {
                return Some(Self::full_volume_finding(container).with_details(&pod.details));
            }
            PodState::Crashing { .. } if pod.has_misplaced_ledgers() => {
                return Some(Self::misplaced_ledgers_finding().with_details(&pod.details));
            }
            PodState::Crashing { .. } if pod.has_refused_rebuild() => {
                return Some(Self::refused_rebuild_finding().with_details(&pod.details));
            }
            PodState::NoImage { image } if self.project.built_images.contains(image) => {
                Self::not_built_finding(pod, image)
            }
            PodState::NoImage { image } => Self::no_image_finding(pod, image),
            PodState::Crashing {
                container,
                exit_code,
            } => self.crash_finding(key, pod, container, *exit_code),
            PodState::OutOfMemory { container } => Cause::Crashing.finding(
                format!("the container `{container}` ran out of memory"),
                more_memory_help(container),
            ),
        };

        // These problems may end once the pod has its new settings.
        let mut finding = finding.with_details(&pod.details);
        if pod.is_outdated {
            finding.help = Self::help_for_outdated_pod();
        }
        Some(finding)
    }

    fn crash_finding(
        &self,
        key: &NamespacedName,
        pod: &ObservedPod,
        container: &str,
        exit_code: i32,
    ) -> Finding {
        if !self.is_chaincode_server(key) && lacks_volume_permission(pod) {
            return Self::volume_owner_finding(pod, container);
        }

        // Old chaincode libraries for Node.js exit with code 0 instead of starting a server.
        let starts_no_server = exit_code == 0 || pod.details_mention_any(NO_SERVER_PHRASES);
        if container == "chaincode" && starts_no_server {
            let help = advice!(
                "change it as {} shows, and run {}",
                command::fabkube("explain FK0833"),
                command::apply()
            );
            return Cause::Crashing.finding("the chaincode starts no server", help);
        }

        let message = format!("the container `{container}` crashes with exit code {exit_code}");
        let logs_command =
            command::kubectl_in(&key.namespace, &format!("logs -c {container} {}", pod.name));
        Cause::Crashing.finding(message, self.help_for_crash(key, &logs_command))
    }

    /// The advice for a failing pod that still has old settings. The files may already have the
    /// cure.
    pub(super) fn help_for_outdated_pod() -> Advice {
        advice!(
            "the pod still has its old settings: run {}",
            command::apply()
        )
    }

    /// The advice for a crash whose cause only the log shows.
    fn help_for_crash(&self, key: &NamespacedName, logs: &command::SuggestedCommand) -> Advice {
        let mut help = advice!(
            "correct what its log reports ({}), and run {}",
            *logs,
            command::apply()
        );
        if self.desired.node(key).is_some() {
            let repair = command::on_cluster(format!("repair {key}"));
            help += advice!("; if its data is damaged, run {}", repair);
        }
        help
    }

    fn misplaced_ledgers_finding() -> Finding {
        Cause::Crashing.finding(
            "the node does not start, because its ledgers are in another folder of its volume",
            "move all its data, as \"Ledgers in another folder\" in `fabkube explain troubleshoot` \
             shows",
        )
    }

    fn refused_rebuild_finding() -> Finding {
        let help = advice!(
            "its data is intact: restore its `stateDatabase` in {}, and run {} (`fabkube explain \
             FK1142`)",
            ValuesFile,
            command::apply()
        );
        let message = "the peer cannot fill another database, because private data was purged";
        Cause::Crashing.finding(message, help)
    }

    fn full_volume_finding(container: &str) -> Finding {
        let help = advice!(
            "raise `storage.size` of `{container}` in {}, and run {}",
            ValuesFile,
            command::apply()
        );
        let message = format!("the volume of the container `{container}` is full");
        Cause::Crashing.finding(message, help)
    }

    fn is_chaincode_server(&self, key: &NamespacedName) -> bool {
        self.desired
            .chaincodes()
            .any(|chaincode| chaincode.servers.contains(key))
    }

    /// The finding for a chaincode that runs, but is not ready. Its probes only open its port.
    fn not_listening_finding(logs_command: &command::SuggestedCommand) -> Finding {
        let help = advice!(
            "unless it is still starting ({}), it listens on another port or only on localhost: \
             make it use the address in `CHAINCODE_SERVER_ADDRESS`, as {} shows, and run {}",
            *logs_command,
            command::fabkube("explain FK0833"),
            command::apply()
        );
        Cause::NotReady.finding(
            format!("the chaincode does not listen on port {PORT}"),
            help,
        )
    }

    fn volume_owner_finding(pod: &ObservedPod, container: &str) -> Finding {
        let user = match pod.crashing_container_user_id {
            Some(id) => format!("the user {id}"),
            None => "the container's user".to_owned(),
        };
        let help = format!(
            "make {user} the owner of the volume's folder and files, on your storage or with an \
             init container, as \"Volumes that belong to root\" in `fabkube explain settings` shows"
        );
        let message = format!("the container `{container}` may not write to its volume");
        Cause::Crashing.finding(message, help)
    }

    fn unschedulable_finding(pod: &ObservedPod) -> Finding {
        if pod.details_mention_any(LOCAL_VOLUME_PHRASES) {
            return Cause::Unschedulable.finding(
                "the pod's volume is on a machine that cannot run it",
                "start or uncordon that machine, or make room on it; if it is lost, follow \
                 `fabkube explain damage`",
            );
        }
        let help = advice!(
            "add or label machines; or change `resources`, `nodeSelector` or `podAntiAffinity` in \
             {}, and run {}",
            ValuesFile,
            command::apply()
        );
        Cause::Unschedulable.finding("no machine can run the pod", help)
    }

    /// The finding for a pod whose volume claims are unbound. The remedy names all such claims,
    /// because `apply` refuses a new class while one is left.
    fn unbound_claims_finding(&self) -> Finding {
        let help = advice!(
            "create the missing StorageClass or volumes, or make a class the default; or, in {}, \
             set `storage.className` of `peer`, `orderer`, `couchdb` and other components to a \
             class in {}, delete the empty claims with {}, and run {}",
            ValuesFile,
            command::kubectl("get storageclass"),
            self.commands_to_delete_unbound_claims(),
            command::apply()
        );
        Cause::UnboundClaim.finding("the pod has no volume yet", help)
    }

    fn commands_to_delete_unbound_claims(&self) -> Advice {
        let mut objects_by_namespace = BTreeMap::<_, Vec<_>>::new();
        for desired_workload in &self.desired.workloads {
            let key = &desired_workload.key;
            let Some(observed_workload) = self.observed.workloads.get(key) else {
                continue;
            };
            for pod in &observed_workload.pods {
                let PodState::UnboundClaims { claims } = &pod.state else {
                    continue;
                };
                let objects = objects_by_namespace.entry(&key.namespace).or_default();
                // A StatefulSet would recreate its claims from its immutable templates.
                let stateful_set = format!("sts/{}", key.name);
                if desired_workload.is_stateful_set() && !objects.contains(&stateful_set) {
                    objects.push(stateful_set);
                }
                objects.extend(claims.iter().map(|claim| format!("pvc/{claim}")));
            }
        }

        let mut delete_commands = Advice::default();
        for (index, (namespace, objects)) in objects_by_namespace.iter().enumerate() {
            if index > 0 {
                delete_commands += " and ";
            }
            delete_commands +=
                command::kubectl_in(namespace, &format!("delete {}", objects.join(" ")));
        }
        delete_commands
    }

    fn not_built_finding(pod: &ObservedPod, image: &str) -> Finding {
        let build_command = command::on_cluster("chaincode build");
        let is_local_image = image.starts_with(&format!("{}/", ImageBuild::LOCAL_REGISTRY));
        // A local image is in no registry, so it does not matter why the pull failed.
        if is_local_image {
            let message = format!("the image `{image}` has not been built for this cluster");
            return Cause::NoImage.finding(message, advice!("run {}", build_command));
        }

        let help = advice!(
            "run {}, and allow Kubernetes five minutes for its next pull; if the registry needs a \
             password, set `image.pullSecrets` in {}",
            build_command,
            ValuesFile
        );
        Finding {
            help,
            ..Self::no_image_finding(pod, image)
        }
    }

    fn no_image_finding(pod: &ObservedPod, image: &str) -> Finding {
        let help = advice!(
            "push or load this image; or correct its name or `image.pullSecrets` in your files, \
             and run {}",
            command::apply()
        );
        if pod.details_mention_any(REFUSED_PULL_PHRASES) {
            return Cause::NoImage.finding(format!("cannot pull the image `{image}`"), help);
        }
        Cause::SlowPull.finding(
            format!("the image `{image}` has not been pulled yet"),
            advice!(
                "wait, because Kubernetes tries again; if that does not help, {}",
                help
            ),
        )
    }

    fn wrong_platform_finding() -> Finding {
        let help = advice!(
            "use an image for the architecture in {}; if fabkube builds it, write `chaincode: \
             {{platform: linux/amd64}}` or `linux/arm64` in {}, and run {}",
            command::kubectl("get nodes -L kubernetes.io/arch"),
            ValuesFile,
            command::apply()
        );
        Cause::Crashing.finding("the image was built for another kind of CPU", help)
    }
}
