//! Whether the files have reached the network, whichever tool deploys them.

use super::activity::awaits_apply;
use super::findings::Findings;
use super::{Cause, Finding, Health, Status};
use crate::Observed;
use crate::observed::JobState;
use crate::record::files_digest;
use fabkube_desired::{
    Desired, DesiredChannel, Digests, ManifestChecksums, NamespacedName, NodeSecretFiles, ObjectKey,
};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{advice, command};
use fabkube_network::names;
use fabric_proto::rpc::lifecycle::Definition;
use std::collections::{BTreeMap, BTreeSet};

/// The files as `render` prints them, for a status that waits until the network has them.
pub struct RenderedFiles {
    pub desired: Desired,
    /// The checksums that show whether each workload's manifest has been applied.
    pub checksums: ManifestChecksums,
    /// The digests of each channel, by channel name.
    pub channel_digests: BTreeMap<String, Digests>,
    /// The objects that `apply` creates.
    pub objects: BTreeSet<ObjectKey>,
    /// The names of the Jobs that carry out these files.
    pub job_names: BTreeSet<String>,
    /// The public files in the Secrets of each node, by node.
    pub secret_files: BTreeMap<NamespacedName, NodeSecretFiles>,
}

impl RenderedFiles {
    /// The Services among the objects.
    pub fn services(&self) -> BTreeSet<NamespacedName> {
        let services = self
            .objects
            .iter()
            .filter(|object| object.kind == "Service");
        services.map(|object| object.key.clone()).collect()
    }

    /// Drops the pods of the user's own workloads, which would count as strays if a template has
    /// given them the network's labels.
    pub fn ignore_user_workloads(&self, observed: &mut Observed) {
        observed.activity.workload_by_pod.retain(|pod, name| {
            let key = NamespacedName::new(&pod.namespace, name.as_deref().unwrap_or_default());
            !self.checksums.by_workload.contains_key(&key)
                || self
                    .desired
                    .workloads
                    .iter()
                    .any(|workload| workload.key == key)
        });
    }
}

impl Status {
    /// Adds an error for each part of the files that the network does not have yet. Other errors
    /// come first, because they usually explain the difference.
    pub fn check_files_are_deployed(&mut self, rendered: &RenderedFiles, observed: &Observed) {
        if self.health == Health::Unhealthy {
            self.blame_replaced_manifests(rendered, observed);
            return;
        }

        let mut findings = Findings::default();
        check_workloads(rendered, observed, &mut findings);
        check_channels(rendered, observed, &mut findings);
        check_jobs(rendered, observed, &mut findings);
        if has_lost_records(rendered, observed) {
            let message = "the records of the channels are missing; a tool may have pruned them";
            let help = advice!("run {}", command::on_cluster("apply --skip-manifests"));
            findings.add(
                &rendered.desired.name,
                Cause::NoRecord.finding(message, help),
            );
        }

        let errors = findings.into_worst_first();
        if !errors.is_empty() {
            // Prepend the errors, because problems are listed worst first.
            self.problems.splice(..0, errors);
            self.health = Health::Unhealthy;
        }
    }

    fn blame_replaced_manifests(&mut self, rendered: &RenderedFiles, observed: &Observed) {
        for finding in &mut self.problems {
            if is_from_replaced_manifests(finding, rendered, observed) {
                finding.cause = Cause::NotApplied;
                finding.message = format!("with other manifests than yours, {}", finding.message);
                finding.help = deploy_help();
            }
        }
    }
}

fn deploy_help() -> Advice {
    advice!(
        "deploy your files, or wait for the tool that does; give `status` the same options as \
         `render`; {} shows what is left",
        command::on_cluster("plan")
    )
}

fn check_workloads(rendered: &RenderedFiles, observed: &Observed, findings: &mut Findings) {
    for workload in &rendered.desired.workloads {
        let Some(observed_workload) = observed.workloads.get(&workload.key) else {
            continue;
        };
        let is_applied = rendered
            .checksums
            .is_applied(&workload.key, &observed_workload.manifest_checksum);
        let awaits_restart =
            observed_workload.is_node && observed_workload.pods.iter().any(|pod| pod.is_outdated);
        if !is_applied {
            let message = "the cluster has other manifests than your files";
            findings.add(
                &workload.key,
                Cause::NotApplied.finding(message, deploy_help()),
            );
        } else if awaits_restart {
            // Deploying again would not help after `kubectl rollout restart`: the Job has ended.
            let message = "the node has not been restarted with its new manifest";
            let help = advice!(
                "run {}, unless a Job or the operator is still restarting the nodes",
                command::apply()
            );
            findings.add(&workload.key, Cause::NotApplied.finding(message, help));
        }
    }
}

fn check_channels(rendered: &RenderedFiles, observed: &Observed, findings: &mut Findings) {
    for channel in &rendered.desired.channels {
        if !was_deployed_from_other_files(rendered, observed, channel) {
            continue;
        }
        let has_proposal = (observed.inventory.records.get(&channel.name))
            .and_then(|record| record.awaited_update.as_ref())
            .is_some_and(|update| {
                update.files == files_digest(rendered.channel_digests.get(&channel.name))
            });
        if has_proposal {
            if observed.awaited_update(&channel.name).is_none() {
                let message = "the channel has changed since `apply` wrote its proposal";
                let help = advice!("run {}", command::apply());
                findings.add(&channel.name, Cause::NoRecord.finding(message, help));
            }
        } else if awaits_apply(&rendered.desired, observed) {
            let message = "`apply` has begun to change a channel, or has removed it, so Jobs stop";
            let help = advice!("run {}", command::apply());
            findings.add(&channel.name, Cause::NoRecord.finding(message, help));
        } else {
            let message = "the channel was last deployed from other files";
            findings.add(
                &channel.name,
                Cause::NotApplied.finding(message, deploy_help()),
            );
        }
    }
}

fn check_jobs(rendered: &RenderedFiles, observed: &Observed, findings: &mut Findings) {
    if rendered.job_names.is_empty() {
        return;
    }

    // The Job's name depends on the manifests, so it also reveals changes to objects such as
    // network policies. `apply` leaves no stale Job: it deletes the Job when it changes anything.
    for (namespace, job) in &observed.activity.jobs {
        let is_from_other_files = !rendered.job_names.contains(&job.name);
        if job.state == JobState::Complete && is_from_other_files {
            let message = "the last Job was rendered from other files";
            let delete_command =
                command::kubectl_in(namespace, &format!("delete job {}", job.name));
            let help = advice!(
                "{}; if you now deploy only with `apply`, run {}",
                deploy_help(),
                delete_command
            );
            findings.add(&job.name, Cause::NotApplied.finding(message, help));
        }
    }
}

/// Whether a channel was last deployed from other files, in any of its namespaces.
fn was_deployed_from_other_files(
    rendered: &RenderedFiles,
    observed: &Observed,
    channel: &DesiredChannel,
) -> bool {
    let Some(rendered_digests) = rendered.channel_digests.get(&channel.name) else {
        return false;
    };
    let config_map_name = names::digests_config_map(&rendered.desired.name, &channel.name);
    rendered.desired.nodes_of(channel).any(|node| {
        let key = NamespacedName::new(&node.key.namespace, &config_map_name);
        let Some(stored_digests) = observed.inventory.channel_digests.get(&key) else {
            return false;
        };
        let mut expected_digests =
            rendered_digests.with_chaincode_versions_from(Some(stored_digests));
        for chaincode in &channel.chaincodes {
            // The note stays in the digests after another company has committed the definition.
            if let Some(sequence) = stored_digests.awaited_sequence(&chaincode.name) {
                let definition = Definition {
                    sequence,
                    ..chaincode.definition.clone()
                };
                expected_digests.note_awaited_commit(&definition, Some(stored_digests));
            }
        }
        // A restore can mark the digests as unfinished, although the files are the same. Marking
        // both sides hides that difference.
        expected_digests.with_unfinished_mark() != stored_digests.with_unfinished_mark()
    })
}

/// Whether a failure that would end the wait is that of manifests which these files replace.
fn is_from_replaced_manifests(
    finding: &Finding,
    rendered: &RenderedFiles,
    observed: &Observed,
) -> bool {
    let has_other_settings = |key: &NamespacedName| {
        observed.workloads.get(key).is_some_and(|workload| {
            !rendered
                .checksums
                .is_applied(key, &workload.manifest_checksum)
        })
    };

    finding.subjects.iter().all(|subject| match finding.cause {
        Cause::JobFailed | Cause::JobHeld => !rendered.job_names.contains(subject),
        Cause::NoImage | Cause::Crashing => rendered
            .desired
            .workloads
            .iter()
            .any(|workload| workload.key.name == *subject && has_other_settings(&workload.key)),
        _ => false,
    })
}

/// Whether a working network has no records at all. A run that acts for only some orgs, or waits
/// for other companies, writes no digests.
fn has_lost_records(rendered: &RenderedFiles, observed: &Observed) -> bool {
    let activity = &observed.activity;
    let has_no_records =
        observed.inventory.channel_digests.is_empty() && observed.inventory.records.is_empty();
    let sees_all_namespaces =
        observed.forbidden_namespaces.is_empty() && activity.unreadable_namespaces.is_empty();
    let is_idle = activity.lease_holders.is_empty()
        && activity
            .jobs
            .values()
            .all(|job| job.state == JobState::Complete);
    let needs_record = |channel: &DesiredChannel| {
        let has_digests = rendered
            .channel_digests
            .get(&channel.name)
            .is_some_and(|digests| !digests.is_empty());
        let has_nodes = rendered.desired.nodes_of(channel).next().is_some();
        has_digests && has_nodes
    };

    has_no_records
        && sees_all_namespaces
        && is_idle
        && rendered.desired.channels.iter().any(needs_record)
}
