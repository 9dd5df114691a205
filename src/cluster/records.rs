//! Keeps the record of each channel in a ConfigMap.

use super::inventory::NETWORK;
use super::manifests::collection;
use super::write::MANAGER;
use super::{Cluster, Error, objects, unexpected};
use crate::network::names;
use crate::reconcile::record::Record;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use serde::de::IgnoredAny;
use serde_json::json;
use sha2::{Digest, Sha256};

/// The label `app.kubernetes.io/component` of records. They are never rendered or pruned.
pub(super) const COMPONENT: &str = "record";

const KEY: &str = "record.json";

/// The name of a channel can be as long as that of an object.
fn name(network: &str, channel: &str) -> String {
    format!(
        "{network}-record-{}",
        hex::encode(&Sha256::digest(channel)[..5])
    )
}

impl Cluster {
    /// The records in a namespace, each with the name of its network. One that cannot be read
    /// counts as missing.
    pub async fn records(&self, namespace: &str) -> Result<Vec<(String, Record)>, Error> {
        let selector =
            format!("app.kubernetes.io/managed-by=fabkube,app.kubernetes.io/component={COMPONENT}");
        let path = collection("v1", "ConfigMap", namespace).url_path;
        let all: Vec<objects::Data> = self
            .list(path, &ListParams::default().labels(&selector))
            .await?;
        let read = |mut found: objects::Data| {
            let record = serde_json::from_str(found.data.get(KEY)?).ok()?;
            Some((found.metadata.labels.remove(NETWORK)?, record))
        };
        Ok(all.into_iter().filter_map(read).collect())
    }

    /// Creates or replaces a record.
    pub async fn write_record(
        &self,
        network: &str,
        namespace: &str,
        record: &Record,
    ) -> Result<(), Error> {
        let name = name(network, &record.channel);
        let manifest = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": name, "labels": names::labels(network, "fabkube", COMPONENT, None)},
            "data": {KEY: serde_json::to_string(record).map_err(unexpected)?},
        });
        let options = PatchParams::apply(MANAGER).force();
        let request = collection("v1", "ConfigMap", namespace).patch(
            &name,
            &options,
            &Patch::Apply(manifest),
        );
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Deletes the record of a channel, if a namespace has it.
    pub async fn delete_record(
        &self,
        network: &str,
        namespace: &str,
        channel: &str,
    ) -> Result<(), Error> {
        let maps = collection("v1", "ConfigMap", namespace);
        self.remove(&maps, &name(network, channel), DeleteParams::default())
            .await
    }
}
