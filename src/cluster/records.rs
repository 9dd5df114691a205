//! Keeps the record of each channel in a ConfigMap, and the signatures of agents in another.

use super::inventory::NETWORK;
use super::manifests::collection;
use super::write::MANAGER;
use super::{Cluster, Error, objects, unexpected};
use crate::network::{check_channel_name, names};
use crate::reconcile::desired::Key;
use crate::reconcile::record::{Record, Signature};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::json;

/// The label `app.kubernetes.io/component` of records. They are never rendered or pruned.
pub(super) const COMPONENT: &str = "record";

/// Raise it when an older fabkube would misread a note, or lose a part of it.
const FORMAT: &str = "1";

const RECORD: &str = "record.json";
const SIGNATURES: &str = "signatures.json";

/// What fabkube has noted in one namespace, each with the name of its network.
#[derive(Default)]
pub struct Notes {
    pub records: Vec<(String, Record)>,
    pub signatures: Vec<(String, Vec<Signature>)>,
}

/// The content of a ConfigMap's file; `None` if it is damaged, or from a newer fabkube.
fn parse<T: DeserializeOwned>(found: &objects::Data, file: &str) -> Option<T> {
    let is_known = found
        .data
        .get("format")
        .is_none_or(|format| format == FORMAT);
    serde_json::from_str(found.data.get(file).filter(|_| is_known)?).ok()
}

impl Cluster {
    /// The records and signatures in a namespace. Fails with [`Error::Record`] if a record cannot
    /// be read: without it, old files could undo revocations.
    pub async fn notes(&self, namespace: &str) -> Result<Notes, Error> {
        let selector =
            format!("app.kubernetes.io/managed-by=fabkube,app.kubernetes.io/component={COMPONENT}");
        let path = collection("v1", "ConfigMap", namespace).url_path;
        let selection = ListParams::default().labels(&selector);

        let mut notes = Notes::default();
        for found in self.list::<objects::Data>(path, &selection).await? {
            let network = found
                .metadata
                .labels
                .get(NETWORK)
                .cloned()
                .unwrap_or_default();
            if found.data.contains_key(SIGNATURES) {
                // Its agent signs again.
                let signatures = parse(&found, SIGNATURES).unwrap_or_default();
                notes.signatures.push((network, signatures));
            } else if found.data.contains_key(RECORD) {
                // The channel becomes part of the name of a ConfigMap that fabkube deletes.
                let record = parse::<Record>(&found, RECORD)
                    .filter(|record| check_channel_name(&record.channel).is_ok())
                    .ok_or_else(|| Error::Record(Key::new(namespace, &found.metadata.name)))?;
                notes.records.push((network, record));
            }
        }
        Ok(notes)
    }

    /// Creates or replaces a record.
    pub async fn write_record(
        &self,
        network: &str,
        namespace: &str,
        record: &Record,
    ) -> Result<(), Error> {
        let key = Key::new(namespace, &names::record(network, &record.channel));
        self.write_note(network, &key, RECORD, record).await
    }

    /// Replaces the signatures that the agent of a namespace has for a channel.
    pub async fn write_signatures(
        &self,
        network: &str,
        namespace: &str,
        channel: &str,
        signatures: &[Signature],
    ) -> Result<(), Error> {
        let key = Key::new(namespace, &names::signatures(network, channel));
        self.write_note(network, &key, SIGNATURES, &signatures)
            .await
    }

    pub(super) async fn write_note(
        &self,
        network: &str,
        key: &Key,
        file: &str,
        content: &impl Serialize,
    ) -> Result<(), Error> {
        let manifest = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": key.name, "labels": names::labels(network, "fabkube", COMPONENT, None)},
            "data": {"format": FORMAT, file: serde_json::to_string(content).map_err(unexpected)?},
        });
        let options = PatchParams::apply(MANAGER).force();
        let maps = collection("v1", "ConfigMap", &key.namespace);
        let request = maps.patch(&key.name, &options, &Patch::Apply(manifest));
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Deletes the record and the signatures of a channel, if a namespace has them.
    pub async fn delete_record(
        &self,
        network: &str,
        namespace: &str,
        channel: &str,
    ) -> Result<(), Error> {
        let maps = collection("v1", "ConfigMap", namespace);
        for name in [
            names::record(network, channel),
            names::signatures(network, channel),
        ] {
            self.remove(&maps, &name, DeleteParams::default()).await?;
        }
        Ok(())
    }
}
