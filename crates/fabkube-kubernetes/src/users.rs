//! Keeps the users that `apply` has deployed in a ConfigMap, where no `git revert` removes them.

use crate::labels::{CLAIM_OWNER_LABEL, MANAGED_BY_LABEL, MANAGER_NAME};
use crate::manifests::resource_api;
use crate::{Cluster, Error, unexpected_error};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use fabkube_desired::NamespacedName;
use fabkube_network::names;
use fabkube_project::lock::OrgLock;
use flate2::Compression;
use flate2::read::{GzDecoder, GzEncoder};
use kube::api::{Patch, PatchParams};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Read;

/// The CA and the users of each org in a namespace, by the org's folder in `crypto-config`.
pub type RecordedUsers = BTreeMap<String, OrgLock>;

const FORMAT_VERSION: &str = "1";
/// The JSON is compressed, because a ConfigMap could hold only half of the users otherwise.
const USERS_FILE: &str = "users.json.gz";
const MAX_JSON_BYTES: u64 = 64 * 1024 * 1024;

impl Cluster {
    /// The users that `apply` has recorded in a namespace; empty if it has recorded none.
    pub async fn recorded_users(
        &self,
        network: &str,
        namespace: &str,
    ) -> Result<RecordedUsers, Error> {
        let key = NamespacedName::new(namespace, &names::users_record(network));
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let config_map: Option<Value> = self.get_optional(&config_maps, &key.name).await?;
        Self::parse_recorded_users(&config_map.unwrap_or_default())
            .ok_or(Error::UnreadableRecord(key))
    }

    /// The users in such a ConfigMap; `None` if it is damaged, or from a newer fabkube.
    pub fn parse_recorded_users(config_map: &Value) -> Option<RecordedUsers> {
        match config_map["data"]["format"].as_str() {
            None if config_map["binaryData"].is_null() => Some(RecordedUsers::new()),
            Some(FORMAT_VERSION) => {
                let text = config_map["binaryData"][USERS_FILE].as_str()?;
                let compressed = BASE64_STANDARD.decode(text).ok()?;
                let mut json = Vec::new();
                let mut reader = GzDecoder::new(&*compressed).take(MAX_JSON_BYTES);
                reader.read_to_end(&mut json).ok()?;
                serde_json::from_slice(&json).ok()
            }
            _ => None,
        }
    }

    /// Creates or replaces the record of the users in a namespace.
    pub async fn record_users(
        &self,
        network: &str,
        namespace: &str,
        users: &RecordedUsers,
    ) -> Result<(), Error> {
        let json = serde_json::to_vec(users).map_err(unexpected_error)?;
        let mut compressed = Vec::new();
        GzEncoder::new(&*json, Compression::default())
            .read_to_end(&mut compressed)
            .map_err(unexpected_error)?;

        let name = names::users_record(network);
        // Without the usual labels, no plan, Job or operator lists this large object.
        let manifest = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {
                "name": name,
                "labels": {MANAGED_BY_LABEL: MANAGER_NAME, CLAIM_OWNER_LABEL: network},
                "annotations": BTreeMap::from(names::KEEP_ANNOTATIONS),
            },
            "data": {"format": FORMAT_VERSION},
            "binaryData": {USERS_FILE: BASE64_STANDARD.encode(compressed)},
        });
        let options = PatchParams::apply(MANAGER_NAME).force();
        let config_maps = resource_api("v1", "ConfigMap", namespace);
        let request = config_maps.patch(&name, &options, &Patch::Apply(manifest));
        self.send::<IgnoredAny>(request).await.map(drop)
    }
}
