//! Finds what fabkube never deletes, because it can hold data: namespaces, and the user's objects of
//! other kinds.

use crate::labels::{any_network_selector, array_items, label_value, name_of, network_selector};
use crate::manifests::{PRUNED_KINDS, api_path, resource_api};
use crate::{Cluster, Error, objects, tools};
use fabkube_desired::ObjectKey;
use fabkube_network::names;
use kube::api::ListParams;
use kube::core::Request;
use serde_json::Value;

/// An object of a network that only the user deletes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct UnprunedObject {
    pub object: ObjectKey,
    /// The name of its kind for kubectl, such as `certificates.cert-manager.io`.
    pub resource: String,
    /// Whether it comes from a template of Jobs or flows, which `apply` does not render.
    pub belongs_to_job: bool,
}

impl Cluster {
    /// The names of the namespaces that have a network's labels, also if its files lack them.
    pub async fn labelled_namespaces(&self, network: &str) -> Result<Vec<String>, Error> {
        let cluster_wide = "";
        let path = resource_api("v1", "Namespace", cluster_wide).url_path;
        let list_params = ListParams::default().labels(&network_selector(network));
        let namespaces: Vec<objects::DataObject> = self.list(path, &list_params).await?;
        Ok(namespaces
            .into_iter()
            .map(|namespace| namespace.metadata.name)
            .collect())
    }

    /// The objects of one `API_VERSION/KIND` in a namespace that were rendered for a network. Empty
    /// if fabkube deletes that kind. Fails with `NotFound` if the cluster lacks that API version.
    pub async fn unpruned_objects(
        &self,
        network: &str,
        namespace: &str,
        versioned_kind: &str,
    ) -> Result<Vec<UnprunedObject>, Error> {
        let Some((api_version, kind)) = parse_unpruned_kind(versioned_kind) else {
            return Ok(Vec::new());
        };
        let api = api_path(api_version);
        let discovery: Value = self
            .send(Request::new(&api).list(&ListParams::default()))
            .await?;
        let Some(plural) = array_items(&discovery["resources"])
            .filter(|resource| resource["kind"] == kind)
            .filter_map(|resource| resource["name"].as_str())
            .find(|name| !name.contains('/'))
        else {
            return Ok(Vec::new());
        };

        let path = format!("{api}/namespaces/{namespace}/{plural}");
        let list_params = ListParams::default().labels(&any_network_selector());
        let items: Vec<Value> = self.list(path, &list_params).await?;
        Ok(items
            .iter()
            .filter(|item| is_user_object(item, network))
            .map(|item| UnprunedObject {
                object: ObjectKey::new(kind, namespace, name_of(item)),
                resource: match api_version.split_once('/') {
                    Some((group, _)) => format!("{plural}.{group}"),
                    None => plural.to_owned(),
                },
                belongs_to_job: belongs_to_job(item),
            })
            .collect())
    }
}

/// Splits `API_VERSION/KIND`; `None` if fabkube deletes that kind, or if the text could lead to
/// another path of the API. A pull request can edit the lock file that it comes from.
pub fn parse_unpruned_kind(text: &str) -> Option<(&str, &str)> {
    let (api_version, kind) = text.rsplit_once('/')?;
    let is_name = |part: &str| {
        part.starts_with(|c: char| c.is_ascii_alphanumeric())
            && part
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || ".-".contains(c))
    };
    // A cluster that serves another version of a kind may lack the one that fabkube deletes.
    let is_pruned = PRUNED_KINDS.contains(&(kind, api_version));
    (api_version.splitn(2, '/').all(is_name) && !is_pruned).then_some((api_version, kind))
}

/// Whether an object comes from a user's template. Controllers copy labels to what they derive,
/// such as Endpoints, but those objects have an owner or lack the checksum.
fn is_user_object(live: &Value, network: &str) -> bool {
    tools::is_deletable(live, network)
        && (tools::manifest_checksum(live).is_some() || belongs_to_job(live))
        && !tools::is_manual_copy(live)
        && live["metadata"]["ownerReferences"].is_null()
        && live["metadata"]["deletionTimestamp"].is_null()
}

/// Whether an object comes from a template of Jobs or flows, whose manifests have no checksum.
fn belongs_to_job(live: &Value) -> bool {
    label_value(live, names::COMPONENT_LABEL) == names::FLOW
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pruned_kinds_and_other_paths_are_not_searched() {
        for text in [
            "v1/Service",
            "v1/namespaces/a/Pod",
            "../v1/Pod",
            "v1?watch=1/Pod",
            "Pod",
        ] {
            assert_eq!(parse_unpruned_kind(text), None, "{text}");
        }
        assert!(parse_unpruned_kind("serving.knative.dev/v1/Service").is_some());
        assert!(parse_unpruned_kind("gateway.networking.k8s.io/v1alpha2/TLSRoute").is_some());
    }
}
