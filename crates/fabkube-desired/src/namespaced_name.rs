//! The names by which Kubernetes knows objects.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The kind, namespace and name of a Kubernetes object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectKey {
    pub kind: String,
    /// The namespace and name of the object. The namespace is empty if the object is cluster-wide.
    pub key: NamespacedName,
}

impl ObjectKey {
    /// The key of an object of this kind, such as `Secret`.
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.to_owned(),
            key: NamespacedName::new(namespace, name),
        }
    }

    /// Whether the object is a StatefulSet or a Deployment.
    pub fn is_workload(&self) -> bool {
        matches!(&*self.kind, "StatefulSet" | "Deployment")
    }
}

/// The namespace and name of a Kubernetes object whose kind is known. It prints as only its name.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NamespacedName {
    pub namespace: String,
    pub name: String,
}

impl NamespacedName {
    pub fn new(namespace: &str, name: &str) -> Self {
        Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }

    /// `namespace/name`, or the name of a cluster-wide object.
    pub fn qualified(&self) -> String {
        match &*self.namespace {
            "" => self.name.clone(),
            namespace => format!("{namespace}/{self}"),
        }
    }

    /// Whether a volume claim has a name that this workload gives its claims: `data-NAME-0` for a
    /// pod of a StatefulSet, or the workload's own name.
    pub fn owns_claim(&self, claim: &str) -> bool {
        let pod = claim.trim_end_matches(|c: char| c.is_ascii_digit());
        claim == self.name || pod.ends_with(&format!("-{self}-"))
    }

    /// The volume claim that this StatefulSet's only pod gets from a claim template, such as
    /// `data-NAME-0`.
    pub fn claim_for_template(&self, template: &str) -> NamespacedName {
        NamespacedName::new(&self.namespace, &format!("{template}-{self}-0"))
    }

    /// The volume claim from this StatefulSet's claim template `data`.
    pub fn data_claim(&self) -> NamespacedName {
        self.claim_for_template("data")
    }
}

impl From<&fabkube_network::Workload> for NamespacedName {
    fn from(workload: &fabkube_network::Workload) -> Self {
        Self::new(&workload.namespace, &workload.name)
    }
}

impl fmt::Display for NamespacedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// Serializes a map by [`NamespacedName::qualified`], because JSON has only strings as keys.
pub(super) mod by_qualified_name {
    use super::NamespacedName;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};
    use std::collections::BTreeMap;

    pub(crate) fn serialize<S: Serializer, V: Serialize>(
        map: &BTreeMap<NamespacedName, V>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_map(map.iter().map(|(key, value)| (key.qualified(), value)))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, V: Deserialize<'de>>(
        deserializer: D,
    ) -> Result<BTreeMap<NamespacedName, V>, D::Error> {
        let mut map = BTreeMap::new();
        for (qualified, value) in BTreeMap::<String, V>::deserialize(deserializer)? {
            let (namespace, name) = qualified
                .split_once('/')
                .unwrap_or(("", qualified.as_str()));
            map.insert(NamespacedName::new(namespace, name), value);
        }
        Ok(map)
    }
}
