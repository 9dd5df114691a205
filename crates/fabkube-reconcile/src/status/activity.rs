//! Jobs, other runs of fabkube, and pods that the files do not describe.

use super::findings::{advises_new_genesis_blocks, doubts_update};
use super::{Cause, Diagnosis, Finding, FindingSeverity};
use crate::Observed;
use crate::history::{HistoryEntry, RunOutcome};
use crate::observed::{JobState, ObservedJob};
use crate::owner::{VolumeOwner, recreate_network_help};
use fabkube_desired::{Desired, DesiredNode, Digests, NamespacedName};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{ACT_AFTER_REFUSAL, Code, ValuesFile, advice, command};
use fabkube_network::names;
use std::slice;

pub(super) const MAX_REASON_CHARS: usize = 400;

const OPERATOR_WAITS: &str = "the operator waits";

/// Drops the finding of a waiting operator if another one names the companies that it waits for.
pub(super) fn drop_waiting_operator(problems: &mut Vec<Finding>) {
    if problems
        .iter()
        .any(|finding| finding.severity == FindingSeverity::Waiting)
    {
        problems.retain(|finding| finding.message != OPERATOR_WAITS);
    }
}

/// The nodes whose namespace has digests of one of their channels that `apply` has marked as
/// unfinished, each with that channel. Other marks do not count: they are permanent, so that no Job
/// brings back a channel that was left.
fn nodes_with_marked_channel<'a>(
    desired: &'a Desired,
    observed: &'a Observed,
) -> impl Iterator<Item = (&'a DesiredNode, &'a str)> {
    desired.channels.iter().flat_map(move |channel| {
        let config_map_name = names::digests_config_map(&desired.name, &channel.name);
        let is_marked = move |node: &&DesiredNode| {
            let key = NamespacedName::new(&node.key.namespace, &config_map_name);
            let digests = observed.inventory.channel_digests.get(&key);
            digests.is_some_and(Digests::is_unfinished)
        };
        let nodes = desired.nodes_of(channel).filter(is_marked);
        nodes.map(|node| (node, channel.name.as_str()))
    })
}

/// Whether `apply` has begun to change a channel of the files, or has removed it. The scripts then
/// accept no manifests.
pub(super) fn awaits_apply(desired: &Desired, observed: &Observed) -> bool {
    if nodes_with_marked_channel(desired, observed)
        .next()
        .is_none()
    {
        return false;
    }

    let is_lease_held = !observed.activity.lease_holders.is_empty();
    let has_operator = !desired.operator_namespaces().is_empty();
    let is_job_running = observed
        .activity
        .jobs
        .values()
        .any(|job| matches!(job.state, JobState::Running(_)));
    !is_lease_held && !has_operator && !is_job_running
}

fn advises_fetching_genesis_block(failure_reason: &str) -> bool {
    failure_reason.contains("fabkube channel fetch 0")
}

/// Says what is at stake after a Job or the operator has refused the files.
fn with_call_to_act(mut finding: Finding) -> Finding {
    finding.details.push(ACT_AFTER_REFUSAL.to_owned());
    finding
}

impl<'a> Diagnosis<'a> {
    /// Reports other runs of fabkube, the operator, Jobs, and pods that the files do not describe.
    pub(super) fn check_activity(&mut self) {
        let desired = self.desired;
        let activity = &self.observed.activity;
        for (namespace, holder) in &activity.lease_holders {
            let message = format!("another run of fabkube ({holder}) is changing the network");
            let help = "wait until it has ended; until then, other problems may be temporary";
            self.report(namespace, Cause::Changing.finding(message, help));
        }

        for (namespace, (reason, help)) in &activity.unreadable_namespaces {
            let message = "cannot see whether older files or another network were deployed";
            let finding = Cause::NoAccess.finding(message, help).into_warning();
            self.report(namespace, finding.with_details(slice::from_ref(reason)));
        }

        let operator_namespaces = desired.operator_namespaces();
        for namespace in &operator_namespaces {
            self.check_operator(namespace);
        }
        // With an operator, any Job is a leftover that kubectl did not delete, so it is ignored.
        if operator_namespaces.is_empty() {
            for (namespace, job) in &activity.jobs {
                self.check_job(namespace, job);
            }
            // Without a ledger, the mark may be that of a removal, which is finished.
            let has_unfinished_change = nodes_with_marked_channel(desired, self.observed)
                .filter(|(_, channel)| self.observed.awaited_update(channel).is_none())
                .any(|(node, channel)| self.observed.ledger(node, channel).is_some());
            if has_unfinished_change && awaits_apply(desired, self.observed) {
                let message = "an earlier change is unfinished";
                let help = advice!("run {} with the newest files", command::apply());
                self.report(&desired.name, Cause::Outdated.finding(message, help));
            }
        }

        self.check_stray_pods();
    }

    fn check_stray_pods(&mut self) {
        let committed_servers: Vec<_> = self.observed.all_committed_servers(self.desired).collect();
        for (pod, workload_name) in &self.observed.activity.workload_by_pod {
            let Some(workload_name) = workload_name else {
                let delete_command =
                    command::kubectl_in(&pod.namespace, &format!("delete pod {pod}"));
                let message =
                    "this pod has the network's labels, but belongs to none of its workloads";
                self.report(
                    pod,
                    Cause::NotInFiles
                        .finding(message, advice!("remove it with {}", delete_command)),
                );
                continue;
            };

            let workload_key = NamespacedName::new(&pod.namespace, workload_name);
            // Nodes that are missing from the files are reported separately.
            let is_node = self
                .observed
                .workloads
                .get(&workload_key)
                .is_some_and(|workload| workload.is_node);
            let is_in_files = self
                .desired
                .workloads
                .iter()
                .any(|workload| workload.key == workload_key);
            if !is_node && !is_in_files && !committed_servers.contains(&&workload_key) {
                let message =
                    "runs, but is not in your files; it may be an old version of a chaincode";
                let help = advice!(
                    "{} removes it; if your files are outdated, update them instead",
                    command::apply()
                );
                self.report(&workload_key, Cause::NotInFiles.finding(message, help));
            }
        }
    }

    fn check_job(&mut self, namespace: &str, job: &ObservedJob) {
        let finding = match &job.state {
            JobState::Complete => return,
            JobState::Running(last_log_line) => Cause::JobUnfinished
                .finding(
                    "the Job has not finished",
                    advice!("wait, or see {}", command::logs("job")),
                )
                .with_details(last_log_line.as_slice()),
            JobState::Stuck(reason) => Cause::JobUnfinished.finding(
                format!("the Job's pod cannot start: {reason:.MAX_REASON_CHARS$}"),
                "create what is missing; or correct your files, and apply the manifests again",
            ),
            JobState::HeldBySidecar(sidecar) => Cause::JobHeld.finding(
                format!("the sidecar `{sidecar}` keeps the Job from ending"),
                advice!(
                    "turn off its injection with `jobs.podAnnotations` or `jobs.podLabels` in {}, \
                     and apply the manifests again",
                    ValuesFile
                ),
            ),
            JobState::Failed(reason) => match reason.strip_suffix(ACT_AFTER_REFUSAL) {
                Some(reason) => {
                    let reason = reason.trim_end_matches(['.', ' ']);
                    with_call_to_act(self.failed_job_finding(namespace, &job.name, reason))
                }
                None => self.failed_job_finding(namespace, &job.name, reason),
            },
            JobState::Forbidden => Cause::NoAccess
                .finding(
                    "cannot see whether the Job has finished",
                    "ask the cluster's administrator for the right to list Jobs",
                )
                .into_warning(),
        };
        self.report(&job.name, finding);
    }

    fn failed_job_finding(&self, namespace: &str, job_name: &str, reason: &str) -> Finding {
        // This case comes first, because a ledger is better evidence than the annotation of a
        // volume claim.
        if advises_fetching_genesis_block(reason) {
            let message = "a ledger has another genesis block than the Job's manifests";
            let help = advice!(
                "if your files lack the real genesis block, fetch it as {} shows; then apply your \
                 manifests again, or run {}",
                command::fabkube("explain FK0920"),
                command::apply()
            );
            return Cause::JobFailed.finding(message, help);
        }
        // Omit the reason: its advice to delete the volumes would destroy this network.
        if self.is_failure_of_other_network(reason) {
            let message = "the Job of another network's manifests has failed";
            return Cause::JobFailed.finding(message, Self::redeploy_help());
        }

        let message = format!("the Job in `{namespace}` has failed");
        let help = self.failed_job_help(namespace, job_name, reason);
        Cause::JobFailed
            .finding(message, help)
            .with_details(&[reason.to_owned()])
    }

    /// Whether a Job has failed because it came from another network's manifests.
    fn is_failure_of_other_network(&self, reason: &str) -> bool {
        let has_rejected_volumes = reason.contains(&Code::OtherNetwork.to_string());
        has_rejected_volumes
            && !self.names_kept_block(reason)
            && self.observed.volume_owner(self.desired) == VolumeOwner::ThisNetwork
    }

    /// Whether a Job has found that the network runs with a block that the project has replaced.
    fn names_kept_block(&self, reason: &str) -> bool {
        self.project
            .kept_blocks
            .iter()
            .any(|fingerprint| reason.contains(fingerprint))
    }

    fn failed_job_help(&self, namespace: &str, job_name: &str, job_message: &str) -> Advice {
        if doubts_update(job_message) {
            return advice!(
                "undo the edit, and deploy again, unless {} shows a way to make it",
                command::on_cluster("plan")
            );
        }
        if self.names_kept_block(job_message) {
            return advice!(
                "to make the edit, run {}; to drop it, undo it, and run the Job's `cp` command",
                command::apply()
            );
        }
        if advises_new_genesis_blocks(job_message) {
            let advises_deleting_volumes = job_message.contains("--delete-volumes");
            let recreate_help = if advises_deleting_volumes {
                recreate_network_help()
            } else {
                command::piped_to_kubectl("render --new-network").into()
            };
            return advice!(
                "to keep the network, run {}; if it has never run, start again: {}",
                command::apply(),
                recreate_help
            );
        }

        let advises_apply = job_message.contains(": run `fabkube apply`");
        if advises_apply || awaits_apply(self.desired, self.observed) {
            // Rerunning the Job would not help: it would only ask for `fabkube apply`.
            return advice!("run {}", command::apply());
        }

        advice!(
            "correct the cause, and run {}; or run {}, and apply the manifests again",
            command::apply(),
            command::kubectl_in(namespace, &format!("delete job {job_name}"))
        )
    }

    /// The last history entry of the operator in a namespace. `None` unless its current pod has
    /// written the entry, and gives a reason why it is not done.
    pub(super) fn last_operator_run_with_reason(
        &self,
        namespace: &str,
    ) -> Option<&'a HistoryEntry> {
        let entry = self.observed.activity.last_operator_runs.get(namespace)?;
        let key = NamespacedName::new(namespace, &names::operator(&self.desired.name));
        let workload = self.observed.workloads.get(&key)?;
        let is_from_current_pod = workload.pods.iter().any(|pod| pod.name == entry.who);
        (entry.reason.is_some() && is_from_current_pod).then_some(entry)
    }

    fn check_operator(&mut self, namespace: &str) {
        let Some(run) = self.last_operator_run_with_reason(namespace) else {
            return;
        };

        let operator_key = NamespacedName::new(namespace, &names::operator(&self.desired.name));
        let logs_command = command::logs("operator");
        let finding = match run.outcome {
            RunOutcome::Blocked => Cause::OperatorBlocked.finding(
                "the operator is blocked, and waiting will not help",
                advice!(
                    "do what it says; {} shows all that is left",
                    command::on_cluster("plan")
                ),
            ),
            RunOutcome::Failed => Cause::OperatorBlocked.finding(
                "a step of the operator keeps failing",
                advice!("see {}", logs_command),
            ),
            RunOutcome::Waiting => Cause::NotReady.finding(
                OPERATOR_WAITS,
                advice!("correct the other problems, or see {}", logs_command),
            ),
            RunOutcome::Unfinished | RunOutcome::Done | RunOutcome::Interrupted => return,
        };

        let reason = run.reason.as_deref().unwrap_or_default();
        let reason_lines: Vec<_> = reason.lines().map(str::to_owned).collect();
        let mut finding = finding.with_details(&reason_lines);
        // A ready operator has already brought the network in line with the files once, so a
        // warning is enough. Other findings say whether the network works.
        if self.observed.workloads[&operator_key].is_ready() {
            finding = finding.into_warning();
        } else if run.outcome == RunOutcome::Blocked {
            finding = with_call_to_act(finding);
        }
        self.report(&operator_key, finding);
    }
}
