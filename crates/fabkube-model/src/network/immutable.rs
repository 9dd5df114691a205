//! Settings that Kubernetes cannot change in an existing object. kubectl would fail for that object
//! and apply all others, so the lock file keeps the old value until the change is carried out.

use super::{ExposedBy, Network, Storage, Workload};
use crate::diag::{Code, Problems, first};
use crate::lock::{self, Lock};
use std::collections::BTreeMap;

const STATEFUL_SET: &str = "StatefulSet";
const CLAIM: &str = "PersistentVolumeClaim";
const SERVICE: &str = "Service";

/// What cannot change in one object.
#[derive(Clone, Debug)]
pub struct Immutable {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    /// As the lock file stores it.
    value: String,
}

impl Immutable {
    fn of(kind: &'static str, workload: &Workload, value: String) -> Self {
        Self {
            kind,
            namespace: workload.namespace.clone(),
            name: workload.name.clone(),
            value,
        }
    }

    fn key(&self) -> String {
        format!("{}/{}/{}", self.namespace, self.kind, self.name)
    }

    /// Records that the object has this value now.
    pub fn accept(&self, lock: &mut Lock) {
        lock.immutable.insert(self.key(), self.value.clone());
    }
}

fn describe_claim(name: &str, Storage { size, class }: &Storage) -> String {
    match class {
        Some(class) => format!("{name} {size} {class}"),
        None => format!("{name} {size}"),
    }
}

fn describe_class(class: Option<&str>) -> String {
    class.map_or("no class".to_owned(), |class| format!("class {class}"))
}

impl Network {
    /// Selectors, headless Services and the types of Secrets depend on no setting.
    fn immutable(&self) -> Vec<Immutable> {
        let mut all = Vec::new();
        for node in self.nodes() {
            let claims: Vec<_> = node
                .claims
                .iter()
                .map(|claim| describe_claim(claim.name, &claim.storage))
                .collect();
            all.push(Immutable::of(STATEFUL_SET, node, claims.join(", ")));
        }
        for ca in self.orgs.iter().flat_map(|org| &org.fabric_ca) {
            let claim = describe_claim("data", &ca.storage);
            all.push(Immutable::of(STATEFUL_SET, ca, claim));
        }
        if let Some(kafka) = &self.kafka {
            for pods in [&kafka.pods, &kafka.zookeeper.pods] {
                let claim = describe_claim("data", &pods.storage);
                all.push(Immutable::of(STATEFUL_SET, pods, claim));
            }
        }
        // A claim can grow only in some classes, and only the cluster knows which.
        for docker in self.orgs.iter().flat_map(|org| &org.docker) {
            let claim = describe_claim("docker", &docker.storage);
            all.push(Immutable::of(CLAIM, docker, claim));
        }
        for exposure in self.exposures() {
            if let ExposedBy::LoadBalancer { class, .. } = &exposure.by {
                all.push(Immutable {
                    kind: SERVICE,
                    namespace: exposure.namespace.clone(),
                    name: exposure.name.clone(),
                    value: describe_class(class.as_deref()),
                });
            }
        }
        all
    }

    /// Adds new objects and forgets removed ones. All others keep their recorded value.
    pub(super) fn remember_immutable(&self, lock: &mut Lock) {
        let mut kept = BTreeMap::new();
        for object in self.immutable() {
            let key = object.key();
            let value = lock.immutable.remove(&key).unwrap_or(object.value);
            kept.insert(key, value);
        }
        lock.immutable = kept;
    }

    /// The objects for which the lock file has another value.
    pub fn immutable_changes(&self, lock: &Lock) -> Vec<Immutable> {
        let mut all = self.immutable();
        all.retain(|object| {
            let before = lock.immutable.get(&object.key());
            before.is_some_and(|before| *before != object.value)
        });
        all
    }

    /// Reports these changes, once for all objects that change alike.
    pub fn check_immutable(&self, lock: &Lock, problems: &mut Problems) {
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for object in self.immutable_changes(lock) {
            let change = (object.kind, &lock.immutable[&object.key()], object.value);
            groups.entry(change).or_default().push(object.name);
        }
        for ((kind, before, now), names) in groups {
            let (what, remedy) = if kind == SERVICE {
                ("load balancer", "restore its class, or delete the Service")
            } else if before.contains(", couchdb ") == now.contains(", couchdb ") {
                (
                    "volumes",
                    "undo the change; or enlarge the volumes of peers, orderers and CAs with \
                     `fabkube apply`, or any volume by hand (`fabkube explain FK0905`)",
                )
            } else {
                (
                    "state database",
                    "restore `stateDatabase`, which a peer with blocks must keep",
                )
            };
            let message = format!(
                "kubectl cannot change the {what} of {} from `{before}` to `{now}`",
                first(4, names.iter().map(|name| format!("`{name}`")))
            );
            let help = format!(
                "{remedy}; if the network has never run, or you have changed the cluster by hand, \
                 run `fabkube render` once with `--accept-immutable`"
            );
            problems.report_at(Code::ImmutableChange, &lock::place(), message, help);
        }
    }
}
