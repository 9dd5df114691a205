//! How nodes and gateways are exposed outside the cluster.

use crate::input::choices::{ExposeType, TrafficPolicy};
use crate::yaml::{Ordered, Spanned, VariantName};
use serde::Deserialize;

/// `expose` of a node, a gateway or a Fabric CA.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ExposureSettings {
    #[serde(rename = "type")]
    pub kind: Spanned<VariantName<ExposeType>>,
    pub host: Spanned<String>,
    pub domain: Spanned<String>,
    pub port: Spanned<i64>,
    pub node_port: Spanned<i64>,
    pub annotations: Ordered<Spanned<String>>,
    pub class_name: Spanned<String>,
    pub load_balancer_class: Spanned<String>,
    pub load_balancer_source_ranges: Vec<Spanned<String>>,
    pub external_traffic_policy: Spanned<VariantName<TrafficPolicy>>,
    pub gateway: RouteParentSettings,
}

/// The Gateway of a TLSRoute.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RouteParentSettings {
    pub name: Spanned<String>,
    pub namespace: Spanned<String>,
    pub section_name: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NodePortSettings {
    pub range: Spanned<String>,
}
