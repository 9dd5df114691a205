//! The settings of CLI pods, for all orgs or for one.

use super::placement::pod_section;
use super::{ImageSettings, ResourceSettings, ServiceAccountSettings};
use fabkube_yaml::{FreeMap, Spanned};

pod_section! {
    /// `cli` in values.yaml: an org's pod with Fabric's command line tools.
    CliSettings {
        enabled: Spanned<bool>,
        log_spec: Spanned<String>,
        image: ImageSettings,
        resources: ResourceSettings,
        topology_spread_constraints: Vec<Spanned<FreeMap>>,
        service_account: ServiceAccountSettings,
    }
}
