//! Applies the user's patches to rendered objects, before these get their checksums.

use crate::Object;
use fabkube_diagnostics::{Code, Problems};
use fabkube_network::{Network, Patch, PodSecurity, names};
use fabkube_yaml::Value;
use std::sync::atomic::{AtomicBool, Ordering};

/// The patches of a network, each with whether it has matched an object.
#[derive(Default)]
pub(crate) struct Patches<'a>(Vec<(&'a Patch, AtomicBool)>);

impl<'a> Patches<'a> {
    pub(crate) fn new(patches: &'a [Patch]) -> Self {
        Self(patches.iter().map(|patch| (patch, false.into())).collect())
    }

    /// Applies all matching patches to an object. Returns the Pod Security level that its pods
    /// need, if the patches have weakened it.
    pub(crate) fn apply(&self, object: &mut Value, problems: &mut Problems) -> Option<PodSecurity> {
        let mut level = None;
        for (patch, has_matched) in &self.0 {
            if patch.matches(object) {
                has_matched.store(true, Ordering::Relaxed);
                level = level.max(patch.apply(object, problems));
            }
        }
        level
    }

    /// Warns of each patch that has matched no object. Call it when all objects are rendered.
    pub(crate) fn warn_of_unmatched(&self, problems: &mut Problems) {
        for (patch, has_matched) in &self.0 {
            if !has_matched.load(Ordering::Relaxed) {
                let message = "this patch matches no object";
                let help = "correct its `target`; `name` is a regular expression for the whole name, \
                            such as `org1-peer.*`, or `.*-job-.*` for the Job";
                problems.report_at(Code::UnusedPatch, &patch.place, message, help);
            }
        }
    }
}

/// Weakens the Pod Security level of namespaces that would refuse their patched pods.
pub(crate) fn relax_pod_security(network: &Network, objects: &mut [Object]) {
    for namespace in &network.namespaces {
        let required_level = objects
            .iter()
            .filter(|object| object.manifest.namespace.as_ref() == Some(&namespace.name))
            .filter_map(|object| object.required_pod_security)
            .max();
        let Some(required_level) = required_level else {
            continue;
        };
        // A greater level is more permissive.
        if namespace.pod_security >= required_level {
            continue;
        }

        for object in &mut *objects {
            if object.manifest.kind == "Namespace" && object.manifest.name == namespace.name {
                object.edit(|fields| set_pod_security_labels(fields, required_level));
            }
        }
    }
}

/// Changes the Pod Security labels that a Namespace has, and adds none.
fn set_pod_security_labels(namespace: &mut Value, level: PodSecurity) {
    for key in names::POD_SECURITY_LABELS {
        if let Some(metadata) = namespace.get_mut("metadata")
            && let Some(labels) = metadata.get_mut("labels")
            && let Some(label) = labels.get_mut(key)
        {
            *label = level.as_str().into();
        }
    }
}
