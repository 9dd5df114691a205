//! The settings of fabkube in the cluster: the operator, flows and backups.

use super::placement::pod_section;
use super::{ImageSettings, ResourceSettings, ServiceAccountSettings};
use fabkube_yaml::Spanned;
use serde::Deserialize;

/// `backup` in values.yaml: where backups are stored, and when they are made.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct BackupSettings {
    /// A folder for backups on the user's machine. Empty: `backups`.
    pub folder: Spanned<String>,
    /// The name of a PersistentVolumeClaim that stores backups.
    pub claim: Spanned<String>,
    pub s3: S3Settings,
    pub azure: AzureSettings,
    /// When a CronJob makes backups, in cron format. Empty: never.
    pub schedule: Spanned<String>,
    /// How many scheduled backups to keep.
    pub keep: Spanned<i64>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct S3Settings {
    pub url: Spanned<String>,
    pub region: Spanned<String>,
    /// The name of the Secret with the access key. Empty: credentials come from the environment.
    pub secret: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AzureSettings {
    pub url: Spanned<String>,
    /// The name of the Secret with the shared access signature. Empty: credentials come from the
    /// environment.
    pub secret: Spanned<String>,
}

/// `fabkube` in values.yaml: fabkube's own image, for agents that run it in the cluster.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct FabkubeSettings {
    pub image: ImageSettings,
}

pod_section! {
    /// `jobs` in values.yaml: the Jobs that set up channels and chaincodes. The settings of their
    /// pods also apply to flows and scheduled backups.
    JobSettings {
        enabled: Option<bool>,
        image: ImageSettings,
        resources: ResourceSettings,
        service_account: ServiceAccountSettings,
    }
}

pod_section! {
    /// `operator` in values.yaml. `allow` lists the IDs of the destructive changes that the
    /// operator or a Job may make.
    OperatorSettings {
        enabled: Spanned<bool>,
        allow: Vec<Spanned<String>>,
        resources: ResourceSettings,
        service_account: ServiceAccountSettings,
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AdministratorSettings {
    /// Whether to render the administrators' keys as Secrets even if no pod of fabkube needs them.
    pub secrets: bool,
}
