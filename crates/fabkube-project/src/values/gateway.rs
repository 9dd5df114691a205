//! The settings of the Service for all peers of an org.

use super::ExposureSettings;
use crate::choices::SessionAffinityKind;
use fabkube_yaml::{Spanned, VariantName};
use serde::Deserialize;

/// `gateway` in values.yaml: the Service for all peers of an org, which clients connect to.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct GatewaySettings {
    pub session_affinity: Spanned<VariantName<SessionAffinityKind>>,
    pub session_affinity_timeout_seconds: Spanned<i64>,
    pub expose: ExposureSettings,
}
