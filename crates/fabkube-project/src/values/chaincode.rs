//! The settings of chaincodes, for all orgs or for one.

use super::placement::pod_section;
use super::{
    EnvSettings, ImageSettings, ResourceSettings, ServiceAccountSettings, StorageSettings,
};
use crate::choices::{PodAntiAffinity, RuntimeKind, Sharing};
use fabkube_yaml::{FreeMap, OrderedMap, Spanned, VariantName};
use serde::Deserialize;

pod_section! {
    /// `chaincode` in values.yaml: how chaincodes are built and run.
    ChaincodeSettings {
        runtime: Spanned<VariantName<RuntimeKind>>,
        registry: Spanned<String>,
        platform: Spanned<String>,
        build_args: OrderedMap<Spanned<String>>,
        k8s: K8sSettings,
        dind: DindSettings,
        docker_socket: DockerSocketSettings,
        servers: Spanned<VariantName<Sharing>>,
        tls: ChaincodeTlsSettings,
        replicas: Spanned<i64>,
        extra_env: Vec<Spanned<EnvSettings>>,
        resources: ResourceSettings,
        pod_anti_affinity: Spanned<VariantName<PodAntiAffinity>>,
        topology_spread_constraints: Vec<Spanned<FreeMap>>,
        service_account: ServiceAccountSettings,
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChaincodeTlsSettings {
    pub enabled: bool,
}

/// `chaincode.k8s` in values.yaml: the external builder fabric-builder-k8s.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct K8sSettings {
    /// The image that contains the builder.
    pub image: ImageSettings,
    /// The namespace for chaincode pods. Empty: the peers' namespace with the suffix `-chaincode`.
    pub namespace: Spanned<String>,
}

/// `chaincode.dind` in values.yaml: the Docker containers in which peers build and run chaincodes.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DindSettings {
    /// Whether each peer has its own Docker, or all peers of an org share one.
    pub servers: Spanned<VariantName<Sharing>>,
    pub image: ImageSettings,
    pub storage: StorageSettings,
    pub resources: ResourceSettings,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DockerSocketSettings {
    pub path: Spanned<String>,
    /// The ID of the group that owns the Docker socket on the machine.
    pub group: Spanned<i64>,
}
