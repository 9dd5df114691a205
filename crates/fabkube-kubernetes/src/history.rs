//! Keeps the last runs of a namespace in a ConfigMap. Each has its own key, so that a run can note
//! its end without the Lease.

use crate::labels::MANAGER_NAME;
use crate::manifests::resource_api;
use crate::{Cluster, Error, objects, unexpected_error};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use fabkube_reconcile::history::{HistoryEntry, RunOutcome};
use kube::api::{Patch, PatchParams};
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The prefix of each entry's key in the ConfigMap. The time of the run follows it.
const ENTRY_KEY_PREFIX: &str = "run-";

const MAX_ENTRIES: usize = 30;

impl Cluster {
    /// The last runs on a network, from its history in a namespace, oldest first. Entries that
    /// cannot be parsed are left out: no decision depends on them.
    pub async fn history(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<HistoryEntry>, Error> {
        let texts = self.history_entry_texts(network, namespace).await?;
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
        let config_map = NamespacedName::new(namespace, &names::history_config_map(network));
        let stored_entries = self.history_entry_texts(network, namespace).await?;
        let is_config_map_missing = stored_entries.is_none();
        if is_config_map_missing {
            // The merge patch below needs an existing ConfigMap, so create it with a dummy key.
            self.write_bookkeeping_config_map(network, &config_map, "network", &network)
                .await?;
        }

        // The padding makes the keys sort by time.
        let timestamp = entry.time.unix_timestamp_nanos();
        let entry_key = format!("{ENTRY_KEY_PREFIX}{timestamp:020}");

        let mut other_entries = stored_entries.unwrap_or_default();
        other_entries.remove(&entry_key);
        // In a merge patch, null deletes a key.
        let mut data_patch: Map<_, _> = keys_to_drop(&other_entries)
            .map(|key| (key.clone(), Value::Null))
            .collect();
        let text = serde_json::to_string(entry).map_err(unexpected_error)?;
        data_patch.insert(entry_key, text.into());

        let options = PatchParams {
            field_manager: Some(MANAGER_NAME.to_owned()),
            ..PatchParams::default()
        };
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let request = config_maps.patch(
            &config_map.name,
            &options,
            &Patch::Merge(json!({"data": data_patch})),
        );
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// The JSON text of each history entry, by its key in the ConfigMap; `None` if the ConfigMap
    /// does not exist.
    async fn history_entry_texts(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Option<BTreeMap<String, String>>, Error> {
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let config_map = self
            .get_optional(&config_maps, &names::history_config_map(network))
            .await?;
        let Some(objects::DataObject { mut data, .. }) = config_map else {
            return Ok(None);
        };
        data.retain(|key, _| key.starts_with(ENTRY_KEY_PREFIX));
        Ok(Some(data))
    }
}

/// The keys of the entries that make room for a new one.
fn keys_to_drop(entries: &BTreeMap<String, String>) -> impl Iterator<Item = &String> {
    // The operator writes an entry without changes after each start and each wait. Those must not
    // displace the others.
    let is_idle = |text: &str| {
        serde_json::from_str::<HistoryEntry>(text)
            .is_ok_and(|entry| entry.outcome == RunOutcome::Done && entry.changes.is_empty())
    };
    let (idle_keys, eventful_keys): (Vec<_>, Vec<_>) =
        entries.keys().partition(|key| is_idle(&entries[*key]));

    let kept_count = MAX_ENTRIES - 1;
    let oldest_keys = eventful_keys.into_iter().rev().skip(kept_count);
    oldest_keys.chain(idle_keys)
}
