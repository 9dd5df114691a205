//! The settings of CLI pods, for all orgs or for one.

use super::placement::pod_section;
use super::{ImageSettings, ResourceSettings, ServiceAccountSettings};
use crate::yaml::{FreeMap, Spanned};

pod_section! {
    CliSettings {
        enabled: Spanned<bool>,
        log_spec: Spanned<String>,
        image: ImageSettings,
        resources: ResourceSettings,
        topology_spread_constraints: Vec<Spanned<FreeMap>>,
        service_account: ServiceAccountSettings,
    }
}
