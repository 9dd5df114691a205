//! Keeps the last runs of a namespace in a ConfigMap. Each has its own key, so that a run can note
//! its end without the Lease.

use super::labels::MANAGER;
use super::manifests::collection;
use super::{Cluster, Error, objects, unexpected};
use crate::reconcile::history::{HistoryEntry, RunOutcome};
use fabkube_generate::desired::Key;
use fabkube_model::network::names;
use kube::api::{Patch, PatchParams};
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The prefix of each entry's key in the ConfigMap. The time of the run follows it.
const PREFIX: &str = "run-";

const MOST_ENTRIES: usize = 30;

impl Cluster {
    /// The last runs on a network, from its history in a namespace, oldest first. Entries that
    /// cannot be parsed are left out: no decision depends on them.
    pub async fn history(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<HistoryEntry>, Error> {
        let texts = self.history_texts(network, namespace).await?;
        Ok(texts
            .unwrap_or_default()
            .values()
            .filter_map(|text| serde_json::from_str(text).ok())
            .collect())
    }

    /// Adds an entry to a network's history, or replaces the one with the same time. Keeps the last
    /// 30 entries, and drops earlier runs that succeeded without changes.
    pub async fn write_history(
        &self,
        network: &str,
        namespace: &str,
        entry: &HistoryEntry,
    ) -> Result<(), Error> {
        let key = Key::new(namespace, &names::history(network));
        let mut known = self.history_texts(network, namespace).await?;
        if known.is_none() {
            self.write_note(network, &key, "network", &network).await?;
        }

        let file = format!("{PREFIX}{:020}", entry.time.unix_timestamp_nanos());
        let known = known.get_or_insert_default();
        known.remove(&file);
        // The operator writes an entry without changes after each start and each wait. Those must
        // not displace the others.
        let (empty, others): (Vec<_>, Vec<_>) = known.iter().partition(|(_, text)| {
            serde_json::from_str(text).is_ok_and(|old: HistoryEntry| {
                old.outcome == RunOutcome::Done && old.changes.is_empty()
            })
        });
        let dropped = others.into_iter().rev().skip(MOST_ENTRIES - 1).chain(empty);
        let mut data: Map<_, _> = dropped
            .map(|(file, _)| (file.clone(), Value::Null))
            .collect();
        let text = serde_json::to_string(entry).map_err(unexpected)?;
        data.insert(file, text.into());

        let options = PatchParams {
            field_manager: Some(MANAGER.to_owned()),
            ..PatchParams::default()
        };
        let maps = collection("v1", "ConfigMap", namespace);
        let request = maps.patch(&key.name, &options, &Patch::Merge(json!({"data": data})));
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// The JSON text of each history entry, by its key in the ConfigMap; `None` if the ConfigMap
    /// does not exist.
    async fn history_texts(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Option<BTreeMap<String, String>>, Error> {
        let maps = collection("v1", "ConfigMap", namespace);
        let found = self.find(&maps, &names::history(network)).await?;
        let Some(objects::Data { mut data, .. }) = found else {
            return Ok(None);
        };
        data.retain(|file, _| file.starts_with(PREFIX));
        Ok(Some(data))
    }
}
