//! Kubernetes types with only the fields that tests read. `schemas` validates the rest.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

macro_rules! types {
    ($($name:ident { $($(#[$attribute:meta])* $field:ident: $type:ty,)* })*) => {$(
        #[derive(Clone, Debug, Default, Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        pub struct $name {
            $($(#[$attribute])* pub $field: $type,)*
        }
    )*};
}

types! {
    ConfigMap {
        binary_data: Option<BTreeMap<String, ByteString>>,
        data: Option<BTreeMap<String, String>>,
        metadata: ObjectMeta,
    }
    Secret {
        data: Option<BTreeMap<String, ByteString>>,
        metadata: ObjectMeta,
        string_data: Option<BTreeMap<String, String>>,
    }
    Service { metadata: ObjectMeta, spec: Option<ServiceSpec>, }
    StatefulSet { metadata: ObjectMeta, spec: Option<StatefulSetSpec>, }
    EndpointSlice {
        endpoints: Vec<Endpoint>,
        metadata: ObjectMeta,
        ports: Option<Vec<EndpointPort>>,
    }
    ObjectMeta {
        annotations: Option<BTreeMap<String, String>>,
        labels: Option<BTreeMap<String, String>>,
        name: Option<String>,
        namespace: Option<String>,
    }
    ServiceSpec {
        #[serde(rename = "clusterIP")]
        cluster_ip: Option<String>,
        ports: Option<Vec<ServicePort>>,
        publish_not_ready_addresses: Option<bool>,
        selector: Option<BTreeMap<String, String>>,
    }
    StatefulSetSpec {
        replicas: Option<i32>,
        selector: LabelSelector,
        service_name: String,
        template: PodTemplateSpec,
        volume_claim_templates: Option<Vec<PersistentVolumeClaim>>,
    }
    LabelSelector { match_labels: Option<BTreeMap<String, String>>, }
    Endpoint { addresses: Vec<String>, }
    EndpointPort { port: Option<i32>, }
    ServicePort { node_port: Option<i32>, port: i32, target_port: Option<IntOrString>, }
    PodTemplateSpec { metadata: Option<ObjectMeta>, spec: Option<PodSpec>, }
    PersistentVolumeClaim { metadata: ObjectMeta, }
    PodSpec {
        containers: Vec<Container>,
        init_containers: Option<Vec<Container>>,
        volumes: Option<Vec<Volume>>,
    }
    Container {
        args: Option<Vec<String>>,
        command: Option<Vec<String>>,
        env: Option<Vec<EnvVar>>,
        env_from: Option<Value>,
        liveness_probe: Option<Probe>,
        name: String,
        ports: Option<Vec<ContainerPort>>,
        readiness_probe: Option<Probe>,
        startup_probe: Option<Probe>,
        volume_mounts: Option<Vec<VolumeMount>>,
    }
    Volume {
        config_map: Option<ConfigMapVolumeSource>,
        #[serde(rename = "downwardAPI")]
        downward_api: Option<DownwardAPIVolumeSource>,
        empty_dir: Option<Value>,
        name: String,
        persistent_volume_claim: Option<PersistentVolumeClaimVolumeSource>,
        projected: Option<ProjectedVolumeSource>,
        secret: Option<SecretVolumeSource>,
    }
    EnvVar { name: String, value: Option<String>, value_from: Option<EnvVarSource>, }
    Probe { http_get: Option<HTTPGetAction>, tcp_socket: Option<TCPSocketAction>, }
    ContainerPort { container_port: i32, name: Option<String>, }
    VolumeMount {
        mount_path: String,
        name: String,
        read_only: Option<bool>,
        sub_path: Option<String>,
    }
    ConfigMapVolumeSource {
        default_mode: Option<i32>,
        items: Option<Vec<KeyToPath>>,
        name: String,
    }
    DownwardAPIVolumeSource { items: Option<Vec<DownwardAPIVolumeFile>>, }
    PersistentVolumeClaimVolumeSource { claim_name: String, }
    ProjectedVolumeSource { default_mode: Option<i32>, sources: Option<Vec<VolumeProjection>>, }
    SecretVolumeSource {
        default_mode: Option<i32>,
        items: Option<Vec<KeyToPath>>,
        secret_name: Option<String>,
    }
    EnvVarSource { secret_key_ref: Option<SecretKeySelector>, }
    HTTPGetAction { path: Option<String>, port: IntOrString, scheme: Option<String>, }
    TCPSocketAction { port: IntOrString, }
    KeyToPath { key: String, mode: Option<i32>, path: String, }
    DownwardAPIVolumeFile { field_ref: Option<ObjectFieldSelector>, path: String, }
    VolumeProjection { config_map: Option<ConfigMapProjection>, secret: Option<SecretProjection>, }
    ObjectFieldSelector { field_path: String, }
    SecretKeySelector { key: String, name: String, }
    ConfigMapProjection { items: Option<Vec<KeyToPath>>, name: String, }
    SecretProjection { items: Option<Vec<KeyToPath>>, name: String, }
}

/// An object with a name and a namespace.
pub trait Object {
    fn metadata(&self) -> &ObjectMeta;
}

macro_rules! objects {
    ($($name:ident)*) => {$(
        impl Object for $name {
            fn metadata(&self) -> &ObjectMeta {
                &self.metadata
            }
        }
    )*};
}

objects! { ConfigMap PersistentVolumeClaim Secret Service StatefulSet }

/// A port number or name.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[serde(untagged)]
pub enum IntOrString {
    Int(i32),
    String(String),
}

impl Default for IntOrString {
    fn default() -> Self {
        Self::Int(0)
    }
}

/// Bytes, base64-encoded in manifests.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct ByteString(pub Vec<u8>);

impl TryFrom<String> for ByteString {
    type Error = base64::DecodeError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        BASE64_STANDARD.decode(text).map(Self)
    }
}
