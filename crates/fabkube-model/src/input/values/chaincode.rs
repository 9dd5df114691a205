//! The settings of chaincodes, for all orgs or for one.

use super::placement::pod_section;
use super::{
    EnvSettings, ImageSettings, ResourceSettings, ServiceAccountSettings, StorageSettings,
};
use crate::input::choices::{PodAntiAffinity, RuntimeKind, Sharing};
use crate::yaml::{FreeMap, Ordered, Spanned, VariantName};
use serde::Deserialize;

pod_section! {
    ChaincodeSettings {
        runtime: Spanned<VariantName<RuntimeKind>>,
        registry: Spanned<String>,
        platform: Spanned<String>,
        build_args: Ordered<Spanned<String>>,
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

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct K8sSettings {
    pub image: ImageSettings,
    pub namespace: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DindSettings {
    pub servers: Spanned<VariantName<Sharing>>,
    pub image: ImageSettings,
    pub storage: StorageSettings,
    pub resources: ResourceSettings,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DockerSocketSettings {
    pub path: Spanned<String>,
    pub group: Spanned<i64>,
}
