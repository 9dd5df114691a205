//! The Secrets that keep nodes from restarting with their new manifests.

use super::{Cause, Diagnosis};
use crate::observed::SecretFault;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{advice, command};

impl Diagnosis<'_> {
    pub(super) fn check_secrets(&mut self) {
        for (node, faults) in &self.observed.outdated_secrets {
            for (name, fault) in faults {
                let secret = NamespacedName::new(&node.namespace, name);
                let is_missing = self
                    .observed
                    .missing_mounts
                    .contains(&("Secret", secret.clone()));
                // A user without the right to read Secrets can still see a healthy network.
                if is_missing || *fault == SecretFault::Unreadable {
                    continue;
                }
                let message = format!("the Secret {fault}, so its node is not restarted");
                let help = advice!(
                    "deploy the output of {} as you usually deploy Secrets; if you have created \
                     the Secret yourself, add the file to it",
                    command::fabkube("render --secrets only")
                );
                self.report(&secret, Cause::OutdatedSecret.finding(message, help));
            }
        }
    }
}
