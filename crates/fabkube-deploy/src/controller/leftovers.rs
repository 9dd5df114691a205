//! Names the objects of a user's templates that neither `apply` nor `destroy` deletes.

use super::NetworkClient;
use fabkube_desired::ObjectKey;
use fabkube_diagnostics::{Code, Problem, Problems, advice, command};
use fabkube_kubernetes::{Error, UnprunedObject, run_concurrently};
use std::collections::BTreeSet;

impl NetworkClient {
    /// A warning for each object of the network that is not wanted, and whose kind fabkube does
    /// not delete. Searches the `kinds` of the lock file, and warns of those that it cannot list.
    pub async fn leftover_warnings(
        &self,
        kinds: &BTreeSet<String>,
        is_wanted: impl Fn(&UnprunedObject) -> bool,
    ) -> Problems {
        let mut namespaces = self.scope().project_namespaces();
        namespaces.retain(|namespace| self.project.can_own_namespace(&self.desired, namespace));
        let searches = namespaces
            .iter()
            .flat_map(|namespace| kinds.iter().map(move |kind| (namespace, kind)))
            .map(|(namespace, kind)| {
                self.cluster
                    .unpruned_objects(&self.desired.name, namespace, kind)
            });

        let mut warnings = Problems::new();
        // Each API version of a kind finds the same objects.
        let mut leftovers = BTreeSet::new();
        for result in run_concurrently(searches).await {
            match result {
                Ok(found) => leftovers.extend(found.into_iter().filter(|found| !is_wanted(found))),
                Err(Error::NotFound(_)) => {}
                Err(error) => {
                    let message = format!("objects of your templates may be left over: {error}");
                    let help =
                        "if you no longer use this kind, remove it from `ownKinds` in fabkube.lock";
                    warnings.push(Problem::new(Code::LeftoverObject, message).help(help));
                }
            }
        }
        warnings.extend(leftovers.iter().map(leftover_warning));
        warnings
    }
}

fn leftover_warning(leftover: &UnprunedObject) -> Problem {
    let ObjectKey { kind, key } = &leftover.object;
    let resource = &leftover.resource;
    let message = format!(
        "the {kind} `{}` is left over, because fabkube does not delete this kind",
        key.qualified()
    );
    let arguments = format!("delete {resource} {}", command::shell_quoted(&key.name));
    Problem::new(Code::LeftoverObject, message).help(advice!(
        "if you need neither it nor its data, run {}",
        command::kubectl_in(&key.namespace, &arguments)
    ))
}
