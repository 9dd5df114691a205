//! The common fields of all kinds of pods. Each kind embeds them, so templates see them as its own
//! fields.

use crate::{Image, Labels, PodOptions, Resources};
use serde::Serialize;

/// The pods of a StatefulSet or a Deployment.
#[derive(Clone, Debug, Serialize)]
pub struct Workload {
    /// The name of the StatefulSet or Deployment, and of its Service, ConfigMap and
    /// ServiceAccount. Only chaincode servers share an account.
    pub name: String,
    pub namespace: String,
    /// The labels that select the workload's pods.
    pub selector: Labels,
    #[serde(flatten)]
    pub template: PodTemplate,
}

/// The fields of a single pod.
#[derive(Clone, Debug, Serialize)]
pub struct PodTemplate {
    /// The labels of all objects that belong to the pod.
    pub labels: Labels,
    /// The image of the pod's main container.
    pub image: Image,
    /// The requests and limits of the pod's main container.
    pub resources: Resources,
    /// The user's additions to the pod, such as annotations, affinity and extra containers.
    pub pod: PodOptions,
}

/// Lets a kind of pod dereference to the value that it embeds: `node.name` is `node.workload.name`.
macro_rules! embeds {
    ($kind:ty, $field:ident: $embedded:ty) => {
        impl std::ops::Deref for $kind {
            type Target = $embedded;

            fn deref(&self) -> &$embedded {
                &self.$field
            }
        }
    };
}
pub(crate) use embeds;

embeds!(Workload, template: PodTemplate);
