//! The objects through which a network is reached from outside the cluster.

use crate::labels::array_items;
use crate::manifests::resource_api;
use crate::{Cluster, Error, tools};
use fabkube_desired::{NamespacedName, ObjectKey};
use kube::api::{DeleteParams, Preconditions};
use serde_json::Value;

impl Cluster {
    /// Whether an object admits connections from outside the cluster. A Service that cannot be read
    /// does, if it has the name of an exposure.
    pub async fn is_exposure(&self, object: &ObjectKey) -> bool {
        match object.kind.as_str() {
            "Ingress" | "TLSRoute" => true,
            "Service" => match self.service(&object.key).await {
                Ok(service) => service.is_some_and(|service| is_external(&service["spec"])),
                Err(_) => object
                    .key
                    .name
                    .ends_with(&fabkube_network::names::external_service("")),
            },
            _ => false,
        }
    }

    /// The UID of a Service; `None` unless it exists, and fabkube has rendered it for this network.
    /// `is_rendered_for` in `templates/job/_servers.jq` has the rule for the Job's scripts.
    pub async fn rendered_service_uid(
        &self,
        network: &str,
        key: &NamespacedName,
    ) -> Result<Option<String>, Error> {
        let Some(service) = self.service(key).await? else {
            return Ok(None);
        };
        let metadata = &service["metadata"];
        let is_rendered = tools::is_deletable(&service, network)
            && tools::manifest_checksum(&service).is_some()
            && metadata["ownerReferences"].is_null()
            && metadata["deletionTimestamp"].is_null();
        Ok(is_rendered.then(|| metadata["uid"].as_str().unwrap_or_default().to_owned()))
    }

    /// Deletes a Service, unless another one has taken its name.
    pub async fn delete_service(&self, key: &NamespacedName, uid: &str) -> Result<(), Error> {
        let options = DeleteParams::background().preconditions(Preconditions {
            uid: Some(uid.to_owned()),
            resource_version: None,
        });
        let api = resource_api("v1", "Service", &key.namespace);
        self.delete_if_exists(&api, &key.name, options).await
    }

    async fn service(&self, key: &NamespacedName) -> Result<Option<Value>, Error> {
        let api = resource_api("v1", "Service", &key.namespace);
        self.get_optional(&api, &key.name).await
    }
}

fn is_external(spec: &Value) -> bool {
    matches!(spec["type"].as_str(), Some("NodePort" | "LoadBalancer"))
        || array_items(&spec["externalIPs"]).next().is_some()
}
