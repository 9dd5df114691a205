//! values.yaml: the settings of the deployment. The defaults are in the embedded file. `network`
//! interprets them.

mod agents;
mod ca;
mod chaincode;
mod changed;
mod cli;
mod exposure;
pub(crate) mod forms;
mod gateway;
mod levels;
mod network_policies;
pub(crate) mod merge;
mod nulls;
mod operations;
mod patches;
mod placement;
mod sources;

pub use agents::{
    AdministratorSettings, BackupSettings, FabkubeSettings, JobSettings, OperatorSettings,
};
pub use ca::CaSettings;
pub use chaincode::{ChaincodeSettings, DindSettings, DockerSocketSettings};
pub use changed::ChangedSetting;
pub use cli::CliSettings;
pub use exposure::{ExposureSettings, NodePortSettings, RouteParentSettings};
pub use gateway::GatewaySettings;
pub use levels::{Values, check};
use merge::{assign, merge};
pub use network_policies::NetworkPolicySettings;
pub use nulls::reset_null_settings;
pub use operations::{
    DashboardSettings, MetricsSettings, MonitoringSettings, OperationsSettings,
    OperationsTlsSettings, PrometheusRuleSettings, ServiceMonitorSettings,
};
pub use patches::{PatchSettings, TargetSettings};
pub use placement::PlacementSettings;
pub(crate) use sources::Sources;

use crate::choices::{
    Addressing, CouchDbLogLevel, DatabaseKind, JoinBy, NamespaceMode, PodAntiAffinity, PullPolicy,
    Role, Rollout, SecretStoreKind, UserRole,
};
use fabkube_diagnostics::Problems;
use fabkube_yaml::{FreeMap, OrderedMap, Spanned, VariantName, YamlNode};
use placement::pod_section;
use serde::Deserialize;
use std::path::Path;
use std::sync::OnceLock;

/// The text of fabkube's embedded values.yaml, which has the default of every setting.
pub const DEFAULT_VALUES_YAML: &str = include_str!("../../../../values.yaml");

/// The file name that problems show for a default value.
pub const DEFAULTS_SOURCE_NAME: &str = "values.yaml (fabkube's defaults)";

/// The embedded defaults as a tree, parsed once per process. `None` if they are invalid YAML, which
/// is reported.
pub fn defaults(problems: &mut Problems) -> Option<YamlNode> {
    static TREE: OnceLock<YamlNode> = OnceLock::new();
    if let Some(tree) = TREE.get() {
        return Some(tree.clone());
    }

    // Most lines are comments. Blanking them speeds up parsing and preserves line numbers.
    let is_comment = |line: &str| line.trim_start().starts_with('#');
    let text = DEFAULT_VALUES_YAML
        .lines()
        .map(|line| if is_comment(line) { "" } else { line })
        .collect::<Vec<_>>()
        .join("\n");
    let tree = fabkube_yaml::parse(Path::new(DEFAULTS_SOURCE_NAME), &text, problems)?;
    Some(TREE.get_or_init(|| tree).clone())
}

/// Whether a setting has its default because the user did not set it.
pub fn is_default<T>(setting: &Spanned<T>) -> bool {
    setting.place.source_name() == DEFAULTS_SOURCE_NAME
}

/// The content of values.yaml. fabkube's embedded values.yaml explains each setting.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Settings {
    pub network: NetworkSettings,
    /// The kubeconfig context that commands use. Empty: the current context.
    pub kube_context: String,
    pub common_labels: OrderedMap<Spanned<String>>,
    pub common_annotations: OrderedMap<Spanned<String>>,
    pub fabric: FabricSettings,
    pub addressing: Spanned<VariantName<Addressing>>,
    pub cluster_domain: Spanned<String>,
    pub mutual_tls: Spanned<bool>,
    /// The codes of the errors that this project accepts.
    pub allow: Vec<Spanned<String>>,
    pub certificates: CertificateSettings,
    pub namespaces: NamespaceSettings,
    /// Whether volume claims get a finalizer; `None` to add it once the network is meant to last.
    pub protect_volumes: Option<bool>,
    pub network_policies: NetworkPolicySettings,
    pub node_ports: NodePortSettings,
    pub openshift: OpenshiftSettings,
    pub external_secrets: ExternalSecretsSettings,
    /// The registry, pull policy and pull secrets for all images.
    pub image: RegistrySettings,
    /// The settings for all pods, which components, orgs and nodes can override.
    pub defaults: PlacementSettings,
    pub peer: PeerSettings,
    pub orderer: OrdererSettings,
    pub gateway: GatewaySettings,
    pub couchdb: CouchDbSettings,
    pub kafka: KafkaSettings,
    pub zookeeper: ZooKeeperSettings,
    pub chaincode: ChaincodeSettings,
    /// The settings of the nodes' operations port.
    pub operations: OperationsSettings,
    pub monitoring: MonitoringSettings,
    pub ca: CaSettings,
    pub cli: CliSettings,
    pub connection_profile: ConnectionProfileSettings,
    pub administrators: AdministratorSettings,
    pub fabkube: FabkubeSettings,
    pub jobs: JobSettings,
    pub operator: OperatorSettings,
    pub backup: BackupSettings,
    pub patches: Vec<Spanned<PatchSettings>>,
    /// The user's own values, which only templates read.
    pub custom: FreeMap,
    /// The settings for single orgs, by Domain. Loading replaces an org's other names with its
    /// Domain.
    pub orgs: OrderedMap<Spanned<OrgSettings>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CertificateSettings {
    /// How long new certificates of nodes and users are valid, such as `90d` or `1y`.
    pub lifetime: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NetworkSettings {
    pub name: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct FabricSettings {
    pub version: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NamespaceSettings {
    pub mode: Spanned<VariantName<NamespaceMode>>,
    /// The namespace for `mode: single`.
    pub name: Spanned<String>,
    /// The namespace of each org for `mode: per-org`, by the org's Name or Domain.
    #[serde(rename = "of")]
    pub by_org: OrderedMap<Spanned<String>>,
    /// The namespaces in which fabkube may create Services that redirect to other parties' nodes.
    pub partners: Vec<Spanned<String>>,
    /// Whether the manifests include the Namespace objects.
    pub create: Spanned<bool>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OpenshiftSettings {
    pub enabled: bool,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ExternalSecretsSettings {
    /// The name of the SecretStore or ClusterSecretStore.
    pub store: Spanned<String>,
    pub kind: Spanned<VariantName<SecretStoreKind>>,
    /// The prefix of all keys in the store.
    pub prefix: Spanned<String>,
}

/// Settings for all images.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RegistrySettings {
    pub registry: Spanned<String>,
    pub pull_policy: Spanned<VariantName<PullPolicy>>,
    pub pull_secrets: Vec<Spanned<String>>,
}

/// Declares a section with the settings of all nodes, and additional ones.
macro_rules! node_section {
    ($(#[$doc:meta])* $name:ident { $($field:ident: $type:ty,)* }) => {
        pod_section! {
            $(#[$doc])*
            $name {
                $($field: $type,)*
                rollout: Spanned<VariantName<Rollout>>,
                image: ImageSettings,
                log_spec: Spanned<String>,
                log_format: Spanned<String>,
                metrics: MetricsSettings,
                config: FreeMap,
                resources: ResourceSettings,
                storage: StorageSettings,
                pod_anti_affinity: Spanned<VariantName<PodAntiAffinity>>,
                topology_spread_constraints: Vec<Spanned<FreeMap>>,
                host_aliases: Vec<Spanned<HostAliasSettings>>,
                service_account: ServiceAccountSettings,
                hsm: HsmSettings,
                expose: ExposureSettings,
                extra_env: Vec<Spanned<EnvSettings>>,
                extra_volumes: Vec<Spanned<FreeMap>>,
                extra_volume_mounts: Vec<Spanned<FreeMap>>,
                extra_containers: Vec<Spanned<FreeMap>>,
                extra_init_containers: Vec<Spanned<FreeMap>>,
            }
        }
    };
}

node_section! {
    /// `orderer` in values.yaml: the settings of all orderers, or of an org's orderers.
    OrdererSettings {}
}

/// Declares a section with the settings of all nodes, those that only peers have, and additional
/// ones.
macro_rules! peer_section {
    ($(#[$doc:meta])* $name:ident { $($field:ident: $type:ty,)* }) => {
        node_section! {
            $(#[$doc])*
            $name {
                state_database: Spanned<VariantName<DatabaseKind>>,
                join_by: Spanned<VariantName<JoinBy>>,
                termination_grace_period_seconds: Option<Spanned<i64>>,
                discovery_port: Option<Spanned<i64>>,
                $($field: $type,)*
            }
        }
    };
}

peer_section! {
    /// `peer` in values.yaml: the settings of all peers, or of an org's peers.
    PeerSettings {}
}
peer_section! {
    /// The settings of one peer or orderer. `resolve` reports settings that only peers have if they
    /// are set for an orderer.
    NodeSettings {
        role: Spanned<VariantName<Role>>,
        couchdb: Option<Spanned<CouchDbSettings>>,
    }
}

/// Declares a section with the settings that Kafka and ZooKeeper share.
macro_rules! ensemble_section {
    ($(#[$doc:meta])* $name:ident { $($field:ident: $type:ty,)* }) => {
        pod_section! {
            $(#[$doc])*
            $name {
                $($field: $type,)*
                replicas: Spanned<i64>,
                image: ImageSettings,
                heap: Spanned<String>,
                config: FreeMap,
                resources: ResourceSettings,
                storage: StorageSettings,
                pod_anti_affinity: Spanned<VariantName<PodAntiAffinity>>,
                topology_spread_constraints: Vec<Spanned<FreeMap>>,
                host_aliases: Vec<Spanned<HostAliasSettings>>,
                service_account: ServiceAccountSettings,
            }
        }
    };
}

ensemble_section! {
    /// `kafka` in values.yaml. If `create` is false, someone else runs the brokers.
    KafkaSettings { create: bool, }
}
ensemble_section! {
    ZooKeeperSettings {}
}

/// A line of a pod's hosts file, with the fields of Kubernetes.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct HostAliasSettings {
    pub ip: Spanned<String>,
    pub hostnames: Vec<Spanned<String>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServiceAccountSettings {
    pub annotations: OrderedMap<Spanned<String>>,
}

/// `hsm` in values.yaml: the PKCS#11 token that has a node's private key.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct HsmSettings {
    /// The path of the PKCS#11 library in the container.
    pub library: Spanned<String>,
    /// The label of the token.
    pub label: Spanned<String>,
    /// The name of the Secret with the token's user PIN.
    pub pin_secret: Spanned<String>,
}

/// An environment variable of a container, with the fields of Kubernetes. Its value is always read
/// as text.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct EnvSettings {
    pub name: Spanned<String>,
    pub value: Option<String>,
    pub value_from: Option<FreeMap>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CouchDbSettings {
    pub image: ImageSettings,
    /// The name of CouchDB's administrator.
    pub user: Spanned<String>,
    pub log_level: Spanned<VariantName<CouchDbLogLevel>>,
    /// Additional settings for CouchDB's configuration file, by section.
    pub config: FreeMap,
    pub extra_env: Vec<Spanned<EnvSettings>>,
    pub resources: ResourceSettings,
    pub storage: StorageSettings,
    pub external: ExternalCouchDbSettings,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ExternalCouchDbSettings {
    pub address: Spanned<String>,
    /// The name of the user's Secret with CouchDB's `username` and `password`.
    pub existing_secret: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ImageSettings {
    pub registry: Spanned<String>,
    pub repository: Spanned<String>,
    pub tag: Spanned<String>,
    pub digest: Spanned<String>,
}

/// The resource requests and limits of a container: quantities as text, by resource name.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ResourceSettings {
    pub requests: OrderedMap<Spanned<String>>,
    pub limits: OrderedMap<Spanned<String>>,
}

/// A toleration of a pod, with the fields of Kubernetes.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TolerationSettings {
    pub key: Option<Spanned<String>>,
    pub operator: Option<Spanned<String>>,
    pub value: Option<Spanned<String>>,
    pub effect: Option<Spanned<String>>,
    pub toleration_seconds: Option<i64>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StorageSettings {
    pub size: Spanned<String>,
    pub class_name: Spanned<String>,
    pub labels: OrderedMap<Spanned<String>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ConnectionProfileSettings {
    pub enabled: bool,
}

/// An entry of `orgs` in values.yaml, which overrides the general settings for one org.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OrgSettings {
    /// The prefix for the names of the org's objects. Empty: derived from its Name in
    /// crypto-config.yaml.
    pub name: Spanned<String>,
    /// The settings for all pods of the org.
    pub defaults: PlacementSettings,
    pub peer: PeerSettings,
    pub orderer: OrdererSettings,
    /// The settings of the Service for all peers of the org. Only peer orgs may have them.
    pub gateway: Option<Spanned<GatewaySettings>>,
    pub couchdb: CouchDbSettings,
    pub ca: CaSettings,
    pub chaincode: ChaincodeSettings,
    pub cli: CliSettings,
    /// The settings for single nodes, by hostname.
    pub nodes: OrderedMap<Spanned<NodeSettings>>,
    /// The org's named users, by the part of their names before the `@`.
    pub users: OrderedMap<Spanned<UserSettings>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct UserSettings {
    pub role: Spanned<VariantName<UserRole>>,
    /// The attributes in the user's certificate, by name, for access control in chaincodes.
    pub attributes: OrderedMap<Spanned<String>>,
    /// The namespace in which an application gets the user's keys as a Secret.
    pub secret_namespace: Spanned<String>,
}
