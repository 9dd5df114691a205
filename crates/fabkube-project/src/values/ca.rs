//! The settings of Fabric CAs, for all orgs or for one.

use super::placement::pod_section;
use super::{
    ExposureSettings, ImageSettings, ResourceSettings, ServiceAccountSettings, StorageSettings,
};
use crate::choices::CaLogLevel;
use fabkube_yaml::{FreeMap, Spanned, VariantName};

pod_section! {
    /// `ca` in values.yaml: an org's Fabric CA server. `user` and `initial_password` belong to its
    /// first user, who can register others.
    CaSettings {
        enabled: Spanned<bool>,
        user: Spanned<String>,
        initial_password: Spanned<String>,
        log_level: Spanned<VariantName<CaLogLevel>>,
        image: ImageSettings,
        config: FreeMap,
        expose: ExposureSettings,
        resources: ResourceSettings,
        storage: StorageSettings,
        topology_spread_constraints: Vec<Spanned<FreeMap>>,
        service_account: ServiceAccountSettings,
    }
}
