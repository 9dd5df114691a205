//! TLS root certificates of orgs as files in a Secret, for pods that cannot mount the Secrets of
//! orgs in other namespaces.

use crate::OrgId;
use serde::Serialize;

/// The file with the TLS root certificates of an org.
#[derive(Clone, Debug, Serialize)]
pub struct OrgRoot {
    pub org: OrgId,
    /// The file's name: `org1.fabric.pem`. It contains the namespace because orgs in different
    /// namespaces may have the same name.
    pub file: String,
}

impl OrgRoot {
    /// Names the file of an org's TLS root certificates. `name` is the org's name in Kubernetes.
    pub fn new(org: OrgId, name: &str, namespace: &str) -> Self {
        Self {
            org,
            file: format!("{name}.{namespace}.pem"),
        }
    }
}
