//! NetworkPolicies: who may reach which pods.

use crate::Labels;
use fabkube_yaml::Value;
use serde::Serialize;

/// Allowed connections to some pods of a namespace. The policies of a pod add up; everything that
/// none of them allows is blocked.
#[derive(Clone, Debug, Serialize)]
pub struct NetworkPolicy {
    pub name: String,
    pub labels: Labels,
    /// Selects the pods.
    pub selector: Labels,
    pub ingress: Vec<Ingress>,
}

/// An ingress rule of a NetworkPolicy: some ports, and who may reach them.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Ingress {
    /// Ports of containers, not of Services. Empty for all ports.
    pub ports: Vec<u16>,
    pub from: AllowedClients,
}

/// Where connections come from.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum AllowedClients {
    /// From within the cluster and from outside.
    Everywhere,
    /// Only from the network's own `pods`, and from the sources that are `written` in
    /// Kubernetes' own structure, such as those of values.yaml.
    Only {
        pods: Vec<PodSource>,
        written: Vec<Value>,
    },
}

/// Pods of the network from which a NetworkPolicy allows connections.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PodSource {
    pub namespaces: Vec<String>,
    /// Selects the pods in these namespaces.
    pub selector: Labels,
}
