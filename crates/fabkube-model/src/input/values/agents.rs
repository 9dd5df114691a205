//! The settings of fabkube in the cluster: the operator, flows and backups.

use super::placement::pod_section;
use super::{ImageSettings, ResourceSettings, ServiceAccountSettings};
use crate::yaml::Spanned;
use serde::Deserialize;

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct BackupSettings {
    pub folder: Spanned<String>,
    pub claim: Spanned<String>,
    pub s3: S3Settings,
    pub azure: AzureSettings,
    pub schedule: Spanned<String>,
    pub keep: Spanned<i64>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct S3Settings {
    pub url: Spanned<String>,
    pub region: Spanned<String>,
    pub secret: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AzureSettings {
    pub url: Spanned<String>,
    pub secret: Spanned<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct FabkubeSettings {
    pub image: ImageSettings,
}

pod_section! {
    JobSettings {
        enabled: Option<bool>,
        image: ImageSettings,
        resources: ResourceSettings,
        service_account: ServiceAccountSettings,
    }
}

pod_section! {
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
    pub secrets: bool,
}
