//! Installs chaincode packages on peers.

use super::draft::Plan;
use super::planner::Planner;
use crate::action::{Action, Effect, Step, Wait};
use fabkube_desired::DesiredNode;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Plans the installation of the chaincode packages that managed peers lack.
    pub(super) fn plan_installs(&self) -> Plan {
        let mut plan = Plan::default();
        let selected_packages = self.selected_package_ids();
        let is_limited_to_some_chaincodes = self.scope.limits.chaincodes.is_some();

        for peer in self.managed_nodes() {
            let desired_packages = self.facts.packages_to_install(peer);
            if desired_packages.is_empty() {
                continue;
            }
            let installed_packages = self
                .observed
                .nodes
                .get(&peer.key)
                .and_then(|node| node.packages.as_ref());
            let needs_restart = || self.is_outdated(peer);
            let wait = match installed_packages {
                // Install after a pending restart, which may add the builder that a package needs.
                Some(Ok(_)) if needs_restart() => Some(Wait::EarlierSteps),
                Some(Ok(_)) => None,
                Some(Err(error)) if !needs_restart() => {
                    plan.add_for_node(peer, Step::wait_only(&peer.key, error.to_string()));
                    continue;
                }
                None if self.is_new(peer) => Some(Wait::EarlierSteps),
                // The peer's packages are unknown until it answers or has restarted.
                Some(Err(_)) | None => continue,
            };

            for package_id in desired_packages {
                let is_selected =
                    !is_limited_to_some_chaincodes || selected_packages.contains(package_id);
                if !is_selected || self.has_package(peer, package_id) {
                    continue;
                }
                let action = Action::Install {
                    node: peer.key.clone(),
                    package: package_id.clone(),
                };
                let label = package_id
                    .split_once(':')
                    .map_or(package_id.as_str(), |(label, _hash)| label);
                let step = Step::new(action, Effect::Add, format!("install `{label}`"), &peer.key);
                plan.add_for_node(peer, step.with_wait_if_unset(wait.clone()));
            }
        }
        plan
    }

    /// The package IDs of the chaincodes that this run may change.
    fn selected_package_ids(&self) -> BTreeSet<&String> {
        let mut package_ids = BTreeSet::new();
        for channel in &self.desired.channels {
            for chaincode in &channel.chaincodes {
                if self.is_selected(chaincode) {
                    package_ids.extend(
                        self.facts
                            .package_ids_of(&channel.name, &chaincode.name)
                            .values(),
                    );
                }
            }
        }
        package_ids
    }

    /// Whether a peer is known to have installed the package with this ID.
    pub(super) fn has_package(&self, peer: &DesiredNode, package: &str) -> bool {
        self.observed
            .nodes
            .get(&peer.key)
            .and_then(|node| node.packages.as_ref()?.as_ref().ok())
            .is_some_and(|packages| packages.contains_key(package))
    }
}
