//! Records in which cluster a backup has begun, because several clusters may share a store.

use super::parts::internal_error;
use super::{BackupStore, Error};
use crate::plan::KeyedHash;
use fabkube_deploy::controller::NetworkClient;
use fabkube_desired::NamespacedName;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The name of the file with a backup's [`Origin`].
const ORIGIN_FILE: &str = "network";

/// The size limit in bytes for an [`ORIGIN_FILE`].
const MAX_ORIGIN_BYTES: usize = 4 << 20;

/// The network and the cluster in which a run takes place.
#[derive(Serialize, Deserialize)]
pub(crate) struct Origin {
    #[serde(rename = "pool")]
    pub(super) pool_id: KeyedHash,
    /// The UID of each volume claim in the run's namespaces, by the claim's ID.
    pub(super) claims: BTreeMap<KeyedHash, String>,
}

impl Origin {
    pub(super) fn claim_uids(&self) -> BTreeSet<String> {
        self.claims.values().cloned().collect()
    }
}

/// Who has begun a backup, from the view of the current run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Author {
    /// A run that has shared a namespace, and therefore a Lease, with this one.
    ThisCluster,
    /// A run that may write to the same pool, and that the Leases do not hold back.
    OtherCluster,
    /// The folder belongs to another pool, or is not a backup.
    Unrelated,
}

impl BackupStore {
    /// Reads the origin of the current run from the cluster.
    pub(crate) async fn origin(&self, live: &NetworkClient) -> Result<Origin, Error> {
        let key = self.required_key()?;
        let mut claims = BTreeMap::new();
        for namespace in live.scope().managed_namespaces() {
            for (name, uid) in live.cluster.claim_uids(namespace).await? {
                let claim = NamespacedName::new(namespace, &name);
                claims.insert(KeyedHash::for_claim(key, &claim), uid);
            }
        }
        Ok(Origin {
            pool_id: KeyedHash::for_pool(key, &live.desired.name),
            claims,
        })
    }

    /// Writes a backup's first file, which lists it as incomplete until it has an index.
    pub(super) async fn put_origin(&self, name: &str, origin: &Origin) -> Result<(), Error> {
        let bytes = serde_json::to_vec(origin).map_err(internal_error)?;
        self.put(&format!("{name}/{ORIGIN_FILE}"), bytes).await
    }

    /// Compares the origin of the backup `name` with that of the current run.
    pub(super) async fn author(&self, name: &str, own_origin: &Origin) -> Result<Author, Error> {
        let path = format!("{name}/{ORIGIN_FILE}");
        let Some(bytes) = self.get(&path, MAX_ORIGIN_BYTES).await? else {
            return Ok(Author::Unrelated);
        };
        let Ok(backup_origin) = serde_json::from_slice::<Origin>(&bytes) else {
            // The file is from another version of fabkube. To be safe, assume another cluster.
            return Ok(Author::OtherCluster);
        };

        let shares_a_claim = backup_origin
            .claims
            .iter()
            .any(|(claim, uid)| own_origin.claims.get(claim) == Some(uid));
        Ok(if backup_origin.pool_id != own_origin.pool_id {
            Author::Unrelated
        } else if shares_a_claim {
            Author::ThisCluster
        } else {
            Author::OtherCluster
        })
    }
}
