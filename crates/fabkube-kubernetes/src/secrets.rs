//! Secrets that another controller owns, such as that of External Secrets or Sealed Secrets. It
//! would undo each change, so fabkube only compares their data.

use crate::labels::array_items;
use crate::manifests::{Manifests, resource_api};
use crate::{Cluster, Error};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_desired::{NamespacedName, ObjectKey};
use fabkube_reconcile::observed::{Controller, ObjectState, StaleSecret};
use serde_json::Value;
use std::collections::BTreeMap;

/// The controller of a `live` object; `None` if it has none, or is not a Secret.
pub(crate) fn controller_of_secret(object: &ObjectKey, live: &Value) -> Option<Controller> {
    if object.kind != "Secret" {
        return None;
    }
    let owner = array_items(&live["metadata"]["ownerReferences"])
        .find(|owner| owner["controller"] == true)?;
    Some(Controller {
        kind: owner["kind"].as_str()?.to_owned(),
        name: owner["name"].as_str()?.to_owned(),
    })
}

/// The state of a Secret that another controller owns; `None` for any other object. Only the data
/// is compared, because the controller decides on labels and annotations.
pub(crate) fn controlled_secret_state(
    manifests: &Manifests,
    object: &ObjectKey,
    live_secret: &Value,
) -> Option<ObjectState> {
    let controller = controller_of_secret(object, live_secret)?;
    let desired_secret = manifests.by_key.get(object)?;
    if decoded_data(live_secret) == decoded_data(desired_secret) {
        return Some(ObjectState::Same);
    }

    let secret = &object.key;
    let readers = manifests.by_key.iter().filter(|(candidate, manifest)| {
        candidate.key.namespace == secret.namespace
            && refers_to_secret(&manifest["spec"], &secret.name)
    });
    Some(ObjectState::Stale(StaleSecret {
        controller,
        readers: readers.map(|(reader, _)| reader.key.clone()).collect(),
    }))
}

/// The decoded values of a Secret or of its manifest, by key.
fn decoded_data(secret: &Value) -> BTreeMap<&str, Vec<u8>> {
    let text_entries = |field: &str| {
        secret[field]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, value)| (key.as_str(), value.as_str().unwrap_or_default()))
    };

    let mut values = BTreeMap::new();
    for (key, text) in text_entries("data") {
        // Kubernetes accepts line breaks in base64.
        let bytes = BASE64_STANDARD
            .decode(text.replace(['\r', '\n'], ""))
            .unwrap_or_else(|_| text.as_bytes().to_vec());
        values.insert(key, bytes);
    }
    for (key, text) in text_entries("stringData") {
        values.insert(key, text.as_bytes().to_vec());
    }
    values
}

/// Whether a part of a manifest has a volume or a variable that reads the Secret `name`.
fn refers_to_secret(part: &Value, name: &str) -> bool {
    match part {
        Value::Array(elements) => elements.iter().any(|item| refers_to_secret(item, name)),
        Value::Object(fields) => fields.iter().any(|(key, value)| match key.as_str() {
            "secret" | "secretRef" | "secretKeyRef" => {
                value["name"] == name || value["secretName"] == name
            }
            _ => refers_to_secret(value, name),
        }),
        _ => false,
    }
}

impl Cluster {
    /// The certificate and the private key in a TLS Secret, as PEM; `None` if it does not exist.
    pub async fn tls_key_pair(
        &self,
        secret: &NamespacedName,
    ) -> Result<Option<[Vec<u8>; 2]>, Error> {
        let secrets = resource_api("v1", "Secret", &secret.namespace);
        let live: Option<Value> = self.get_optional(&secrets, &secret.name).await?;
        Ok(live.map(|live| {
            let mut data = decoded_data(&live);
            ["tls.crt", "tls.key"].map(|file| data.remove(file).unwrap_or_default())
        }))
    }

    /// The controller that owns a Secret; `None` if it has none, or does not exist.
    pub async fn secret_controller(
        &self,
        secret: &NamespacedName,
    ) -> Result<Option<Controller>, Error> {
        let secrets = resource_api("v1", "Secret", &secret.namespace);
        let live: Option<Value> = self.get_optional(&secrets, &secret.name).await?;
        let object = ObjectKey::new("Secret", &secret.namespace, &secret.name);
        Ok(live.and_then(|live| controller_of_secret(&object, &live)))
    }

    /// The Secrets that [`Self::apply_stopped`] would have to change, but that another controller
    /// owns.
    pub async fn unwritable_secrets(
        &self,
        manifests: &Manifests,
        workloads: &[&NamespacedName],
    ) -> Result<BTreeMap<NamespacedName, Controller>, Error> {
        let workload_manifests = manifests.for_stopped_workloads(workloads);
        let secrets = workload_manifests
            .by_key
            .keys()
            .filter(|object| object.kind == "Secret");

        let mut controllers = BTreeMap::new();
        for secret in secrets {
            let live_secret = self
                .get_object(&workload_manifests, secret)
                .await?
                .unwrap_or_default();
            if let Some(ObjectState::Stale(stale_secret)) =
                controlled_secret_state(&workload_manifests, secret, &live_secret)
            {
                controllers.insert(secret.key.clone(), stale_secret.controller);
            }
        }
        Ok(controllers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn state_of(live: &Value) -> Option<ObjectState> {
        let object = |kind, name| ObjectKey::new(kind, "fabric", name);
        let pod = |part: Value| json!({"spec": {"template": {"spec": part}}});
        let variable = json!({"valueFrom": {"secretKeyRef": {"name": "keys"}}});
        let manifests = BTreeMap::from([
            (
                object("Secret", "keys"),
                json!({"data": {"a": "MQ=="}, "stringData": {"b": "2"}}),
            ),
            (
                object("StatefulSet", "mounts"),
                pod(json!({"volumes": [{"secret": {"secretName": "keys"}}]})),
            ),
            (
                object("Deployment", "reads"),
                pod(json!({"containers": [{"env": [variable]}]})),
            ),
            (
                object("StatefulSet", "unrelated"),
                pod(json!({"volumes": [{"configMap": {"name": "keys"}}]})),
            ),
        ]);
        controlled_secret_state(&manifests.into(), &object("Secret", "keys"), live)
    }

    #[test]
    fn a_secret_of_any_controller_is_compared_only_by_its_data() {
        let owner = json!({"kind": "SealedSecret", "name": "keys", "controller": true});
        let mut live = json!({
            "metadata": {"ownerReferences": [owner], "labels": {"other": "label"}},
            "data": {"a": "MQ==", "b": "Mg=="},
        });
        assert_eq!(state_of(&live), Some(ObjectState::Same));

        live["data"]["former"] = "Mw==".into();
        let Some(ObjectState::Stale(stale)) = state_of(&live) else {
            panic!("{live}")
        };
        let readers: Vec<_> = stale.readers.iter().map(|key| &key.name).collect();
        assert_eq!(readers, ["mounts", "reads"]);

        live["metadata"]["ownerReferences"][0]["controller"] = false.into();
        assert_eq!(state_of(&live), None);
    }
}
