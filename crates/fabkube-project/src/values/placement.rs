//! The settings that all pods have: where they run, their labels and annotations.

use super::HostAliasSettings;
use crate::choices::PodAntiAffinity;
use fabkube_yaml::{FreeMap, Spanned, VariantName};

/// Declares a section with the settings of all pods, and additional ones.
macro_rules! pod_section {
    ($(#[$doc:meta])* $name:ident { $($field:ident: $type:ty,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Default, serde::Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        pub struct $name {
            $(pub $field: $type,)*
            pub node_selector: fabkube_yaml::OrderedMap<fabkube_yaml::Spanned<String>>,
            pub tolerations: Vec<fabkube_yaml::Spanned<$crate::values::TolerationSettings>>,
            pub affinity: fabkube_yaml::FreeMap,
            pub priority_class_name: fabkube_yaml::Spanned<String>,
            pub pod_security_context: fabkube_yaml::FreeMap,
            pub security_context: fabkube_yaml::FreeMap,
            pub pod_labels: fabkube_yaml::OrderedMap<fabkube_yaml::Spanned<String>>,
            pub pod_annotations: fabkube_yaml::OrderedMap<fabkube_yaml::Spanned<String>>,
        }
    };
}
pub(super) use pod_section;

pod_section! {
    /// `defaults` in values.yaml: the scheduling, security contexts, labels and annotations of the
    /// pods of all components.
    PlacementSettings {
        pod_anti_affinity: Spanned<VariantName<PodAntiAffinity>>,
        topology_spread_constraints: Vec<Spanned<FreeMap>>,
        host_aliases: Vec<Spanned<HostAliasSettings>>,
        storage: DefaultStorageSettings,
    }
}

/// `defaults.storage`: what the volume claims of all components share.
#[derive(Clone, Debug, Default, serde::Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DefaultStorageSettings {
    pub class_name: Spanned<String>,
}
