//! Whether the files have reached the network, whichever tool deploys them.

use super::findings::Findings;
use super::{Cause, Commands, Health, Status};
use crate::reconcile::Observed;
use fabkube_generate::desired::{Desired, Key};
use fabkube_model::names;

impl Status {
    /// Adds an error for each part of the files that the network does not have yet. `rendered` has
    /// the settings of workloads and the digests of channels. Other errors come first, because they
    /// usually explain the difference.
    pub fn require_files(&mut self, rendered: &Desired, observed: &Observed, commands: &Commands) {
        if self.health == Health::Unhealthy {
            return;
        }
        let help = format!(
            "deploy your files, or wait for the tool that does; give `status` the same options as \
             `render`; {} shows what is left",
            commands.on_cluster("plan")
        );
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
            if differs {
                let message = "the channel was last deployed from other files";
                findings.add(&channel.name, Cause::NotApplied.finding(message, &help));
            }
        }

        let mut errors = findings.into_sorted();
        if !errors.is_empty() {
            errors.append(&mut self.problems);
            self.problems = errors;
            self.health = Health::Unhealthy;
        }
    }
}
