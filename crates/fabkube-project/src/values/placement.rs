//! The settings that all pods have: where they run, their labels and annotations.

use super::HostAliasSettings;
use crate::input::choices::PodAntiAffinity;
use crate::yaml::{FreeMap, Spanned, VariantName};

/// Declares a section with the settings of all pods, and additional ones.
macro_rules! pod_section {
    ($(#[$doc:meta])* $name:ident { $($field:ident: $type:ty,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Default, serde::Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        pub struct $name {
            $(pub $field: $type,)*
            pub node_selector: $crate::yaml::OrderedMap<$crate::yaml::Spanned<String>>,
            pub tolerations: Vec<$crate::yaml::Spanned<$crate::input::values::TolerationSettings>>,
            pub affinity: $crate::yaml::FreeMap,
            pub priority_class_name: $crate::yaml::Spanned<String>,
            pub pod_security_context: $crate::yaml::FreeMap,
            pub security_context: $crate::yaml::FreeMap,
            pub pod_labels: $crate::yaml::OrderedMap<$crate::yaml::Spanned<String>>,
            pub pod_annotations: $crate::yaml::OrderedMap<$crate::yaml::Spanned<String>>,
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
    }
}
