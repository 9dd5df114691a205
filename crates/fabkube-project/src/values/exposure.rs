//! How nodes and gateways are exposed outside the cluster.

use crate::choices::{ExposeType, TrafficPolicy};
use fabkube_yaml::{OrderedMap, Spanned, VariantName};
use serde::Deserialize;

/// `expose` in values.yaml: how a node, a gateway or a Fabric CA is reached from outside the
/// cluster.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ExposureSettings {
    #[serde(rename = "type")]
    pub kind: Spanned<VariantName<ExposeType>>,
    pub host: Spanned<String>,
    /// The domain below which each node gets the host `<node>.<domain>`, instead of `host`.
    pub domain: Spanned<String>,
    /// The port that others connect to. 0: the usual port for the expose type.
    pub port: Spanned<i64>,
    /// The node port of the Service. 0: allocated from `nodePorts.range`.
    pub node_port: Spanned<i64>,
    pub annotations: OrderedMap<Spanned<String>>,
    /// The `ingressClassName` of the Ingress.
    pub class_name: Spanned<String>,
    pub load_balancer_class: Spanned<String>,
    pub load_balancer_source_ranges: Vec<Spanned<String>>,
    pub external_traffic_policy: Spanned<VariantName<TrafficPolicy>>,
    /// The Kubernetes Gateway that the TLSRoute attaches to.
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
    /// The range from which node ports are allocated, such as `30000-32767`.
    pub range: Spanned<String>,
}
