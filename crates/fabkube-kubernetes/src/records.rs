//! fabkube's bookkeeping in ConfigMaps: the record of each channel, the record of hosts, the
//! signatures of agents, and the markers of backups and restores.

use crate::labels::{BOOKKEEPING_COMPONENT, MANAGED_BY_LABEL, MANAGER_NAME, NETWORK_LABEL};
use crate::manifests::resource_api;
use crate::{Cluster, Error, objects, unexpected_error};
use fabkube_desired::{Desired, Digests, NamespacedName};
use fabkube_network::{check_channel_name, names};
use fabkube_reconcile::observed::{Claim, Revision};
use fabkube_reconcile::record::{PublishedSignature, Record};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The version of the bookkeeping's format. Raise it when an older fabkube would misread an entry,
/// or lose a part of it.
const FORMAT_VERSION: &str = "1";

const RECORD_FILE: &str = "record.json";
const SIGNATURES_FILE: &str = "signatures.json";
const DIGESTS_FILE: &str = "digests";
/// The ConfigMap key, beside a record or digests, with the hashes of the genesis blocks of the
/// project that wrote them, separated by spaces.
const GENESIS_FINGERPRINTS_FILE: &str = "first-blocks";
/// The key of the hosts in their record, which pods mount.
const RECORDED_HOSTS_FILE: &str = "recorded";
/// The key of the hosts in the rendered ConfigMap.
const RENDERED_HOSTS_FILE: &str = "names";
const STOPPED_FILE: &str = "stopped.json";
const RESTORE_FILE: &str = "restore";

/// Shows in the cluster that a restore has begun, and has not ended yet.
#[derive(serde::Serialize, serde::Deserialize)]
pub struct RestoreMarker {
    /// The name of the backup that is being restored.
    pub backup: String,
    /// The StatefulSets whose volumes the restore replaces.
    #[serde(rename = "sets")]
    pub stateful_sets: BTreeSet<NamespacedName>,
}

/// What fabkube has stored in the ConfigMaps of one namespace, for all networks.
#[derive(Default)]
pub struct Bookkeeping {
    /// The names of the networks that have any bookkeeping in the namespace.
    pub networks: BTreeSet<String>,
    /// The records of channels, each with the name of its network.
    pub records: Vec<(String, Record)>,
    /// The signatures that agents have published: one list per channel, with the name of its
    /// network.
    pub signatures: Vec<(String, Vec<PublishedSignature>)>,
    /// The digests of each channel's applied settings, by the ConfigMap that holds them.
    pub digests: BTreeMap<NamespacedName, Digests>,
    /// The lines in each record of hosts, by the name of its ConfigMap.
    pub hosts: BTreeMap<String, Vec<String>>,
    /// The StatefulSets that a backup has stopped, each with its revision after the stop. An entry
    /// has no meaning for any other revision.
    pub stopped_by_backup: BTreeMap<NamespacedName, Revision>,
    /// The value of [`GENESIS_FINGERPRINTS_FILE`] in each ConfigMap that has one, by the
    /// ConfigMap's name.
    fingerprints_by_config_map: BTreeMap<String, String>,
}

impl Bookkeeping {
    /// Leaves out the records and digests of other networks whose volumes are all gone, according
    /// to the marks of `claims`. Those of the `desired` network stay, because they show that
    /// ledgers were lost.
    pub fn without_abandoned_networks(
        mut self,
        desired: &Desired,
        claims: &BTreeMap<NamespacedName, Claim>,
    ) -> Self {
        // Without its genesis blocks, this network cannot be told from an abandoned one.
        if desired.genesis_fingerprints.is_empty() {
            return self;
        }

        let fingerprints_in_use: BTreeSet<_> = claims
            .values()
            .filter_map(|claim| claim.mark.as_ref())
            .flat_map(|mark| &mark.genesis_fingerprints)
            .chain(&desired.genesis_fingerprints)
            .map(String::as_str)
            .collect();
        let is_in_use = |config_map_name: &str| {
            match self.fingerprints_by_config_map.get(config_map_name) {
                Some(fingerprints) if !fingerprints.is_empty() => split_fingerprints(fingerprints)
                    .any(|fingerprint| fingerprints_in_use.contains(fingerprint)),
                // Without fingerprints, nothing shows that its network is abandoned.
                _ => true,
            }
        };

        self.records.retain(|(network_name, record)| {
            is_in_use(&names::record_config_map(network_name, &record.channel))
        });
        self.digests
            .retain(|config_map, _| is_in_use(&config_map.name));
        self
    }
}

/// The hashes of a network's genesis blocks, as the value for [`GENESIS_FINGERPRINTS_FILE`].
fn joined_fingerprints(desired: &Desired) -> String {
    let hashes: Vec<_> = desired
        .genesis_fingerprints
        .iter()
        .map(String::as_str)
        .collect();
    hashes.join(" ")
}

fn split_fingerprints(joined_hashes: &str) -> impl Iterator<Item = &str> {
    joined_hashes.split(' ')
}

/// Parses the JSON under the key `file` of a ConfigMap; `None` if it is missing, damaged, or from a
/// newer fabkube.
fn parse_json_entry<T: DeserializeOwned>(
    config_map: &objects::DataObject,
    file: &str,
) -> Option<T> {
    match config_map.data.get("format") {
        Some(format) if format != FORMAT_VERSION => None,
        _ => serde_json::from_str(config_map.data.get(file)?).ok(),
    }
}

/// The `HOST SERVICE_FQDN.` of each line in a list of hosts, without any further words.
fn parse_host_lines(text: &str) -> Vec<String> {
    text.lines()
        .filter_map(|line| {
            let mut words = line.split_whitespace();
            Some(format!("{} {}", words.next()?, words.next()?))
        })
        .collect()
}

impl Cluster {
    /// Reads the bookkeeping of all networks in a namespace.
    ///
    /// Fails with [`Error::UnreadableRecord`] if a record cannot be read: without it, old files
    /// could undo revocations.
    pub async fn read_bookkeeping(&self, namespace: &str) -> Result<Bookkeeping, Error> {
        let selector = format!(
            "{MANAGED_BY_LABEL}={MANAGER_NAME},{}={BOOKKEEPING_COMPONENT}",
            names::COMPONENT_LABEL
        );
        let path = resource_api("v1", "ConfigMap", namespace).url_path;
        let list_params = ListParams::default().labels(&selector);

        let mut bookkeeping = Bookkeeping::default();
        for config_map in self.list::<objects::DataObject>(path, &list_params).await? {
            let key = NamespacedName::new(namespace, &config_map.metadata.name);
            let network = config_map.metadata.label(NETWORK_LABEL).to_owned();
            bookkeeping.networks.insert(network.clone());
            if let Some(fingerprints) = config_map.data.get(GENESIS_FINGERPRINTS_FILE) {
                bookkeeping
                    .fingerprints_by_config_map
                    .insert(config_map.metadata.name.clone(), fingerprints.clone());
            }

            if config_map.data.contains_key(SIGNATURES_FILE) {
                // Unreadable signatures are ignored, because the agent will sign again.
                let signatures = parse_json_entry(&config_map, SIGNATURES_FILE).unwrap_or_default();
                bookkeeping.signatures.push((network, signatures));
            } else if let Some(text) = config_map.data.get(DIGESTS_FILE) {
                bookkeeping.digests.insert(key, Digests::parse(text));
            } else if let Some(text) = config_map.data.get(RECORDED_HOSTS_FILE) {
                bookkeeping.hosts.insert(key.name, parse_host_lines(text));
            } else if config_map.data.contains_key(STOPPED_FILE) {
                // An unreadable marker is ignored: at worst, the nodes stay stopped until `apply`.
                let stopped_workloads: BTreeMap<String, Revision> =
                    parse_json_entry(&config_map, STOPPED_FILE).unwrap_or_default();
                for (name, revision) in stopped_workloads {
                    bookkeeping
                        .stopped_by_backup
                        .insert(NamespacedName::new(namespace, &name), revision);
                }
            } else if config_map.data.contains_key(RECORD_FILE) {
                // Validate the channel name, because it determines which ConfigMap is deleted.
                let record = parse_json_entry::<Record>(&config_map, RECORD_FILE)
                    .filter(|record| check_channel_name(&record.channel).is_ok())
                    .map(Record::without_unusable_digests)
                    .ok_or(Error::UnreadableRecord(key))?;
                bookkeeping.records.push((network, record));
            }
        }
        Ok(bookkeeping)
    }

    /// Creates or replaces the ConfigMap with a channel's record in a namespace.
    pub async fn write_record(
        &self,
        desired: &Desired,
        namespace: &str,
        record: &Record,
    ) -> Result<(), Error> {
        let key = NamespacedName::new(
            namespace,
            &names::record_config_map(&desired.name, &record.channel),
        );
        let text = serde_json::to_string(record).map_err(unexpected_error)?;
        let data =
            json!({RECORD_FILE: text, GENESIS_FINGERPRINTS_FILE: joined_fingerprints(desired)});
        self.write_bookkeeping_data(&desired.name, &key, data).await
    }

    /// Replaces the signatures that the agent of a namespace has for a channel.
    pub async fn write_signatures(
        &self,
        network: &str,
        namespace: &str,
        channel: &str,
        signatures: &[PublishedSignature],
    ) -> Result<(), Error> {
        let key = NamespacedName::new(namespace, &names::signatures_config_map(network, channel));
        self.write_bookkeeping_config_map(network, &key, SIGNATURES_FILE, &signatures)
            .await
    }

    /// Creates or replaces the digests of a channel, in the ConfigMap `key`.
    pub async fn write_digests(
        &self,
        desired: &Desired,
        key: &NamespacedName,
        digests: &Digests,
    ) -> Result<(), Error> {
        let data = json!({
            DIGESTS_FILE: digests.to_string(),
            GENESIS_FINGERPRINTS_FILE: joined_fingerprints(desired),
        });
        self.write_bookkeeping_data(&desired.name, key, data).await
    }

    /// The lines of the rendered list of hosts that the pods of a namespace read now; empty if there
    /// is none.
    pub async fn running_hosts(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<Vec<String>, Error> {
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let name = names::hosts_config_map(network);
        let config_map: Option<objects::DataObject> =
            self.get_optional(&config_maps, &name).await?;
        let text =
            config_map.and_then(|mut config_map| config_map.data.remove(RENDERED_HOSTS_FILE));
        Ok(parse_host_lines(&text.unwrap_or_default()))
    }

    /// Creates or replaces the record of hosts in a namespace.
    pub async fn write_hosts(
        &self,
        network: &str,
        namespace: &str,
        lines: &[String],
    ) -> Result<(), Error> {
        let key = NamespacedName::new(namespace, &names::hosts_record(network));
        let data = json!({RECORDED_HOSTS_FILE: lines.join("\n") + "\n"});
        self.write_bookkeeping_data(network, &key, data).await
    }

    /// Gives the genesis blocks of the files to the records and digests of their channels in a
    /// namespace, if these have one of the `wrong_fingerprints`. All other content stays.
    pub async fn correct_recorded_genesis_blocks(
        &self,
        desired: &Desired,
        namespace: &str,
        wrong_fingerprints: &BTreeSet<String>,
    ) -> Result<(), Error> {
        if wrong_fingerprints.is_empty() {
            return Ok(());
        }

        let recorded_fingerprints = self
            .read_bookkeeping(namespace)
            .await?
            .fingerprints_by_config_map;
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let patch = Patch::Merge(
            json!({"data": {GENESIS_FINGERPRINTS_FILE: joined_fingerprints(desired)}}),
        );
        for channel in &desired.channels {
            for config_map_name in [
                names::record_config_map(&desired.name, &channel.name),
                names::digests_config_map(&desired.name, &channel.name),
            ] {
                if let Some(fingerprints) = recorded_fingerprints.get(&config_map_name)
                    && split_fingerprints(fingerprints)
                        .any(|fingerprint| wrong_fingerprints.contains(fingerprint))
                {
                    let request =
                        config_maps.patch(&config_map_name, &PatchParams::default(), &patch);
                    self.send::<IgnoredAny>(request).await?;
                }
            }
        }
        Ok(())
    }

    /// Creates or replaces the ConfigMap `key`, with `content` as JSON under the data key `file`.
    pub(crate) async fn write_bookkeeping_config_map(
        &self,
        network: &str,
        key: &NamespacedName,
        file: &str,
        content: &impl Serialize,
    ) -> Result<(), Error> {
        let text = serde_json::to_string(content).map_err(unexpected_error)?;
        self.write_bookkeeping_data(network, key, json!({file: text}))
            .await
    }

    async fn write_bookkeeping_data(
        &self,
        network: &str,
        key: &NamespacedName,
        mut data: Value,
    ) -> Result<(), Error> {
        data["format"] = FORMAT_VERSION.into();
        let labels = names::network_wide_labels(network, "fabkube", BOOKKEEPING_COMPONENT);
        let manifest = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {
                "name": key.name,
                "labels": labels,
                "annotations": BTreeMap::from(names::KEEP_ANNOTATIONS),
            },
            "data": data,
        });

        let options = PatchParams::apply(MANAGER_NAME).force();
        let config_maps = resource_api("v1", "ConfigMap", &key.namespace);
        let request = config_maps.patch(&key.name, &options, &Patch::Apply(manifest));
        self.send::<IgnoredAny>(request).await.map(drop)
    }

    /// Deletes the record and the signatures of a channel, if a namespace has them.
    pub async fn delete_record(
        &self,
        network: &str,
        namespace: &str,
        channel: &str,
    ) -> Result<(), Error> {
        // The record is deleted last, because only it tells the next run about the channel.
        self.delete_config_map(namespace, &names::signatures_config_map(network, channel))
            .await?;
        self.delete_config_map(namespace, &names::record_config_map(network, channel))
            .await
    }

    /// Records that a backup is about to stop StatefulSets in a namespace. `newly_stopped` maps their
    /// names to the revisions that they will have once they are stopped.
    pub async fn mark_stopped(
        &self,
        network: &str,
        namespace: &str,
        newly_stopped: &BTreeMap<&str, Revision>,
    ) -> Result<(), Error> {
        let key = NamespacedName::new(namespace, &names::stop_marker(network));
        // Keep the existing entries: an interrupted backup may have left other nodes stopped.
        let already_stopped = self.read_bookkeeping(namespace).await?.stopped_by_backup;
        let mut revisions: BTreeMap<_, _> = already_stopped
            .iter()
            .map(|(workload, revision)| (workload.name.as_str(), revision))
            .collect();
        for (&name, revision) in newly_stopped {
            revisions.insert(name, revision);
        }
        self.write_bookkeeping_config_map(network, &key, STOPPED_FILE, &revisions)
            .await
    }

    /// Deletes a network's history, digests, markers and records in a namespace.
    pub async fn delete_bookkeeping(&self, network: &str, namespace: &str) -> Result<(), Error> {
        let digests_name_prefix = names::channel_config_map_prefix(network);
        let bookkeeping = self.read_bookkeeping(namespace).await?;
        for key in bookkeeping.digests.keys() {
            if key.name.starts_with(&digests_name_prefix) {
                self.delete_config_map(namespace, &key.name).await?;
            }
        }

        let config_map_names = [
            names::history_config_map(network),
            names::hosts_record(network),
            names::users_record(network),
            names::stop_marker(network),
            names::restore_marker(network),
        ];
        for name in config_map_names {
            self.delete_config_map(namespace, &name).await?;
        }

        for (record_network, record) in &bookkeeping.records {
            if record_network == network {
                self.delete_record(network, namespace, &record.channel)
                    .await?;
            }
        }
        Ok(())
    }

    /// Records in each namespace that a restore has begun. Unlike a Lease, this does not expire.
    pub async fn set_restore_marker(
        &self,
        network: &str,
        namespaces: &BTreeSet<&str>,
        marker: &RestoreMarker,
    ) -> Result<(), Error> {
        for namespace in namespaces {
            let key = NamespacedName::new(namespace, &names::restore_marker(network));
            self.write_bookkeeping_config_map(network, &key, RESTORE_FILE, marker)
                .await?;
        }
        Ok(())
    }

    /// Records in each namespace that the restore has ended.
    pub async fn clear_restore_marker(
        &self,
        network: &str,
        namespaces: &BTreeSet<&str>,
    ) -> Result<(), Error> {
        for namespace in namespaces {
            self.delete_config_map(namespace, &names::restore_marker(network))
                .await?;
        }
        Ok(())
    }

    /// The marker of a restore that has begun and not ended; `None` if none of these namespaces has
    /// one. Fails with [`Error::UnreadableRecord`] if the marker cannot be read.
    pub async fn unfinished_restore(
        &self,
        network: &str,
        namespaces: &BTreeSet<&str>,
    ) -> Result<Option<RestoreMarker>, Error> {
        for namespace in namespaces {
            let config_maps = resource_api("v1", "ConfigMap", namespace);
            let key = NamespacedName::new(namespace, &names::restore_marker(network));
            if let Some(config_map) = self.get_optional(&config_maps, &key.name).await? {
                let marker = parse_json_entry(&config_map, RESTORE_FILE)
                    .ok_or(Error::UnreadableRecord(key))?;
                return Ok(Some(marker));
            }
        }
        Ok(None)
    }

    /// Fails with [`Error::UnfinishedRestore`] if one of these namespaces has the marker of an
    /// unfinished restore.
    pub async fn check_no_unfinished_restore(
        &self,
        network: &str,
        namespaces: &BTreeSet<&str>,
    ) -> Result<(), Error> {
        match self.unfinished_restore(network, namespaces).await? {
            Some(restore) => Err(Error::UnfinishedRestore(restore.backup)),
            None => Ok(()),
        }
    }

    /// Deletes a ConfigMap, if it exists.
    pub(crate) async fn delete_config_map(&self, namespace: &str, name: &str) -> Result<(), Error> {
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        self.delete_if_exists(&config_maps, name, DeleteParams::default())
            .await
    }
}
