//! The bundles of agents, and the Events of the operator.

use crate::manifests::resource_api;
use crate::{Cluster, Error, objects};
use fabkube_desired::{NamespacedName, digest};
use fabkube_network::names;
use kube::api::{GetParams, PostParams};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The `type` of a Kubernetes Event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub enum EventKind {
    Normal,
    Warning,
}

impl Cluster {
    /// Reads the JSON text of an agent's bundle from its ConfigMaps. `None` until together they
    /// have the content with this checksum.
    pub async fn read_bundle(
        &self,
        bundle: &NamespacedName,
        checksum: &str,
    ) -> Result<Option<String>, Error> {
        let config_maps = resource_api("v1", "ConfigMap", &bundle.namespace);
        let mut text = String::new();
        for part_number in 0.. {
            let name = names::bundle_part(&bundle.name, part_number);
            let Some(part) = self
                .get_optional::<objects::DataObject>(&config_maps, &name)
                .await?
            else {
                break;
            };
            text.extend(part.data.into_values());
            // Stop as soon as the checksum matches: parts of a larger, older bundle may follow.
            if digest(text.as_bytes()) == checksum {
                return Ok(Some(text));
            }
        }
        Ok(None)
    }

    /// The checksum of an agent's bundle, from the annotation of its first ConfigMap; `None` if the
    /// bundle does not exist.
    pub async fn bundle_checksum(&self, bundle: &NamespacedName) -> Result<Option<String>, Error> {
        let config_maps = resource_api("v1", "ConfigMap", &bundle.namespace);
        let request =
            config_maps.get_metadata(&names::bundle_part(&bundle.name, 0), &GetParams::default());
        match self.send::<objects::DataObject>(request).await {
            Err(Error::NotFound(_)) => Ok(None),
            first_part => Ok(first_part?
                .metadata
                .annotations
                .remove(names::BUNDLE_CHECKSUM)),
        }
    }

    /// Creates a Kubernetes Event about a Deployment. The message is cut to 1,000 characters.
    pub async fn create_event(
        &self,
        deployment: &NamespacedName,
        kind: EventKind,
        reason: &str,
        message: &str,
    ) -> Result<(), Error> {
        const MAX_MESSAGE_CHARS: usize = 1000;

        let NamespacedName { namespace, name } = deployment;
        // Fetch the Deployment's UID, which `kubectl describe` uses to find its Events.
        let request = resource_api("apps/v1", "Deployment", namespace)
            .get_metadata(name, &GetParams::default());
        let live_deployment: Value = self.send(request).await?;

        let now = OffsetDateTime::now_utc()
            .format(&Rfc3339)
            .unwrap_or_default();
        let truncated_message: String = message.chars().take(MAX_MESSAGE_CHARS).collect();
        let event = json!({
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"generateName": format!("{name}-")},
            "involvedObject": {
                "apiVersion": "apps/v1",
                "kind": "Deployment",
                "namespace": namespace,
                "name": name,
                "uid": live_deployment["metadata"]["uid"],
            },
            "type": kind,
            "reason": reason,
            "message": truncated_message,
            "source": {"component": "fabkube"},
            "firstTimestamp": now,
            "lastTimestamp": now,
            "count": 1,
        });

        let events = resource_api("v1", "Event", namespace);
        let request = events.create(&PostParams::default(), event.to_string().into_bytes());
        self.send::<IgnoredAny>(request).await.map(drop)
    }
}
