//! Whether the files have reached the network, whichever tool deploys them.

use super::activity::awaits_apply;
use super::findings::Findings;
use super::{Cause, Finding, Health, Status};
use crate::reconcile::Observed;
use crate::reconcile::observed::JobState;
use fabkube_generate::desired::{Desired, Key};
use fabkube_model::network::names;
use fabkube_model::{advice, command};

impl Status {
    /// Adds an error for each part of the files that the network does not have yet. `rendered` has
    /// the settings of workloads and the digests of channels. Other errors come first, because they
    /// usually explain the difference.
    pub fn require_files(&mut self, rendered: &Desired, observed: &Observed) {
        let help = advice!(
            "deploy your files, or wait for the tool that does; give `status` the same options as \
             `render`; {} shows what is left",
            command::on_cluster("plan")
        );
        if self.health == Health::Unhealthy {
            for finding in &mut self.problems {
                if is_of_other_files(finding, rendered, observed) {
                    finding.cause = Cause::NotApplied;
                    finding
                        .message
                        .insert_str(0, "with other manifests than yours, ");
                    finding.help.clone_from(&help);
                }
            }
            return;
        }

        let mut findings = Findings::default();
        for workload in &rendered.workloads {
            let Some(found) = observed.workloads.get(&workload.key) else {
                continue;
            };
            let message = if !workload.settings.is_subset(&found.settings) {
                "the cluster has other manifests than your files"
            } else if found.is_node && found.pods.iter().any(|pod| pod.is_outdated) {
                "the node has not been restarted with its new manifest"
            } else {
                continue;
            };
            findings.add(&workload.key, Cause::NotApplied.finding(message, &help));
        }
        for channel in &rendered.channels {
            let name = names::digests(&rendered.name, &channel.name);
            let differs = rendered.members(channel).any(|node| {
                let key = Key::new(&node.key.namespace, &name);
                let found = observed.inventory.digests.get(&key);
                // A restore marks the digests as unfinished, although the files are the same.
                found.is_some_and(|found| {
                    channel.digests.after(Some(found)).unfinished() != found.unfinished()
                })
            });
            if differs && awaits_apply(rendered, observed) {
                let message = "an earlier change is unfinished, and no Job can finish it";
                let help = advice!("run {}", command::apply());
                findings.add(&channel.name, Cause::NoRecord.finding(message, help));
            } else if differs {
                let message = "the channel was last deployed from other files";
                findings.add(&channel.name, Cause::NotApplied.finding(message, &help));
            }
        }
        // Only a Job's name shows changes to other objects, such as network policies. `apply`
        // deletes the Job when it changes anything.
        let wanted = &rendered.local.jobs;
        for (namespace, job) in &observed.activity.jobs {
            if job.state == JobState::Complete && !wanted.is_empty() && !wanted.contains(&job.name)
            {
                let message = "the last Job was rendered from other files";
                let delete = command::kubectl_in(namespace, &format!("delete job {}", job.name));
                let help = advice!(
                    "{}; if you now deploy only with `apply`, run {}",
                    help,
                    delete
                );
                findings.add(&job.name, Cause::NotApplied.finding(message, help));
            }
        }
        if has_lost_records(rendered, observed) {
            let message = "the records of the channels are missing; a tool may have pruned them";
            let help = advice!("run {}", command::on_cluster("apply --skip-manifests"));
            findings.add(&rendered.name, Cause::NoRecord.finding(message, help));
        }

        let mut errors = findings.into_sorted();
        if !errors.is_empty() {
            errors.append(&mut self.problems);
            self.problems = errors;
            self.health = Health::Unhealthy;
        }
    }
}

/// Whether a failure that would end the wait is that of manifests which these files replace.
fn is_of_other_files(finding: &Finding, rendered: &Desired, observed: &Observed) -> bool {
    finding.subjects.iter().all(|name| match finding.cause {
        Cause::JobFailed | Cause::JobHeld => !rendered.local.jobs.contains(name),
        Cause::NoImage | Cause::Crashing => rendered.workloads.iter().any(|workload| {
            let found = observed.workloads.get(&workload.key);
            workload.key.name == *name
                && found.is_some_and(|found| !workload.settings.is_subset(&found.settings))
        }),
        _ => false,
    })
}

/// Whether a working network has no records at all. A run that acts for only some orgs, or waits
/// for other companies, writes no digests.
fn has_lost_records(rendered: &Desired, observed: &Observed) -> bool {
    let mut jobs = observed.activity.jobs.values();
    observed.inventory.digests.is_empty()
        && observed.inventory.records.is_empty()
        && observed.hidden.is_empty()
        && observed.activity.unread.is_empty()
        && observed.activity.holders.is_empty()
        && jobs.all(|job| job.state == JobState::Complete)
        && rendered.channels.iter().any(|channel| {
            !channel.digests.is_empty() && rendered.members(channel).next().is_some()
        })
}
