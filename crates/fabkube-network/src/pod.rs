//! The user's additions to a pod, and the names that fabkube reserves.

use crate::{Labels, Toleration};
use fabkube_diagnostics::Place;
use fabkube_yaml::{Spanned, Value};
use serde::Serialize;
use std::collections::BTreeMap;

/// Names of containers in templates. They are reserved in every pod, even if it does not have the
/// container.
pub const RESERVED_CONTAINERS: &[&str] =
    &["couchdb", "dind", "hosts", "k8s-builder", "orderer", "peer"];
/// Names of volumes that every pod has.
pub const COMMON_VOLUMES: &[&str] = &["config", "data", "fabkube-scripts", "msp", "tls", "tmp"];
/// Names of volumes that only some pods have.
pub const OPTIONAL_VOLUMES: &[&str] = &[
    "couchdb",
    "couchdb-local",
    "dind",
    "dind-data",
    "docker-socket",
    "genesis",
    "hosts",
    "k8s-builder",
    "names",
    "operations",
];
/// Annotations of pods in templates.
pub const RESERVED_ANNOTATIONS: &[&str] = &[
    "checksum/config",
    "checksum/material",
    "config/orderer.yaml",
];

/// The user's part of a pod. Values are Kubernetes' own structures, passed on unchanged.
#[derive(Clone, Debug, Serialize)]
pub struct PodOptions {
    /// The pod's labels: those of its workload, and the user's.
    pub labels: Labels,
    /// The user's annotations for the pod, without those that templates add.
    pub annotations: BTreeMap<String, String>,
    pub service_account_annotations: BTreeMap<String, String>,
    /// The names of the Secrets with which the pod's images are pulled.
    pub pull_secrets: Vec<String>,
    pub priority_class: Option<String>,
    pub node_selector: Labels,
    pub tolerations: Vec<Toleration>,
    /// Kubernetes' `affinity`, as far as the user wrote it.
    pub affinity: Value,
    /// The anti-affinity that fabkube adds; `None` if the user wants none, or replaces it with
    /// `podAntiAffinity`.
    pub anti_affinity: Option<AntiAffinity>,
    pub topology_spread_constraints: Vec<Value>,
    pub host_aliases: Vec<HostAlias>,
    /// The user's extra containers (sidecars).
    pub containers: Vec<Value>,
    pub init_containers: Vec<Value>,
    pub volumes: Vec<Value>,
    pub volume_mounts: Vec<Value>,
    /// The volumes that the user mounts, and that the template must therefore define.
    #[serde(skip)]
    pub expected_volumes: Vec<Spanned<String>>,
    /// The fields of the pod's `securityContext` that replace those of its template. A null removes
    /// its field.
    pub security_context: Value,
    /// The fields of `securityContext` that replace those of the template's containers. A null
    /// removes its field.
    pub container_security_context: Value,
    /// The strictest Pod Security level that the pod meets.
    pub security: PodSecurity,
}

/// An entry of a pod's hosts file, which takes precedence over DNS.
#[derive(Clone, Debug, Serialize)]
pub struct HostAlias {
    pub ip: String,
    pub hostnames: Vec<String>,
    /// Where the user wrote it.
    #[serde(skip)]
    pub place: Place,
}

/// A rule that keeps related pods on different machines, and in different zones.
#[derive(Clone, Debug, Serialize)]
pub struct AntiAffinity {
    /// The labels of machines whose values the pods must not share. A pod waits if it has to.
    pub required_topologies: Vec<&'static str>,
    /// The labels of machines whose values the pods share only if there is no other choice.
    pub preferred_topologies: Vec<&'static str>,
    /// Selects all pods that should be separate, including this one.
    pub selector: Labels,
    /// The namespaces in which `selector` looks for pods.
    pub namespaces: AffinityNamespaces,
}

/// The namespaces that an anti-affinity covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum AffinityNamespaces {
    /// Only the pod's own namespace.
    #[serde(rename = "namespace")]
    SameAsPod,
    /// All namespaces. A list of them would grow with the network, and a selector needs labels that
    /// a Namespace may lack.
    Cluster,
}

/// The levels of Kubernetes' Pod Security Standards, the strictest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PodSecurity {
    Restricted,
    Baseline,
    Privileged,
}

impl PodSecurity {
    /// The value of the labels `pod-security.kubernetes.io/…`.
    pub fn as_str(self) -> &'static str {
        match self {
            PodSecurity::Restricted => "restricted",
            PodSecurity::Baseline => "baseline",
            PodSecurity::Privileged => "privileged",
        }
    }
}
