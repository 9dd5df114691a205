//! Deletes expired backups, in a store that several clusters may share.
//!
//! Leases do not reach another cluster, such as that of a drill. So each backup first records its
//! [`Origin`], and no run deletes a backup of another cluster, or frees parts while one is under way.

use super::parts::internal_error;
use super::pool::Pool;
use super::{BackupStore, Error, VolumeRun};
use crate::engine::Live;
use crate::reconcile::backup::{Expiry, KeyedHash, Verdict};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The name of the file with a backup's [`Origin`].
const ORIGIN_FILE: &str = "network";

/// The size limit in bytes for an [`ORIGIN_FILE`].
const MAX_ORIGIN_BYTES: usize = 4 << 20;

/// The network and the cluster in which a run takes place.
#[derive(Serialize, Deserialize)]
pub(crate) struct Origin {
    pub(super) pool: KeyedHash,
    /// The UID of each volume claim in the run's namespaces, by the ID of the claim's name.
    pub(super) claims: BTreeMap<KeyedHash, String>,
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

/// The result of [`BackupStore::prune`]: names of backups, with the newest first.
#[derive(Default)]
pub(crate) struct Pruned {
    pub deleted: Vec<String>,
    /// The complete backups that stay because they are not of the current series.
    pub uncounted: Vec<String>,
}

impl BackupStore {
    /// Reads the origin of the current run from the cluster.
    pub(crate) async fn origin(&self, live: &Live) -> Result<Origin, Error> {
        let key = self.required_key()?;
        let mut claims = BTreeMap::new();
        for namespace in live.scope().managed_namespaces() {
            for (name, uid) in live.cluster.claim_uids(namespace).await? {
                claims.insert(KeyedHash::for_claim(key, &name), uid);
            }
        }
        Ok(Origin {
            pool: KeyedHash::for_pool(key, &live.desired.name),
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
        let Ok(origin) = serde_json::from_slice::<Origin>(&bytes) else {
            // Another version of fabkube has written it, which may run anywhere.
            return Ok(Author::OtherCluster);
        };

        let shares_a_claim = origin
            .claims
            .iter()
            .any(|(claim, uid)| own_origin.claims.get(claim) == Some(uid));
        Ok(if origin.pool != own_origin.pool {
            Author::Unrelated
        } else if shares_a_claim {
            Author::ThisCluster
        } else {
            Author::OtherCluster
        })
    }

    /// Deletes this cluster's incomplete and expired backups whose names begin with `prefix`. Their
    /// names must sort by time. The caller must hold the Leases, because a running backup is
    /// incomplete too.
    pub(crate) async fn prune(
        &self,
        prefix: &str,
        keep_count: usize,
        own_origin: &Origin,
    ) -> Result<Pruned, Error> {
        let mut names = self.backup_names().await?;
        names.retain(|name| name.starts_with(prefix));

        let mut expiry = Expiry::default();
        let mut pruned = Pruned::default();
        for name in names.into_iter().rev() {
            let is_own = self.author(&name, own_origin).await? == Author::ThisCluster;
            let verdict = match self.find_index(&name).await {
                Ok(Some(file)) if is_own && file.authenticate(&name, self.key.as_ref()).is_ok() => {
                    file.summary.map_or(Verdict::OtherSeries, |summary| {
                        expiry.judge(&summary, keep_count)
                    })
                }
                Ok(Some(_)) | Err(Error::Refused(_)) => Verdict::OtherSeries,
                // A backup without an index is incomplete.
                Ok(None) if is_own => Verdict::Expired,
                Ok(None) => Verdict::Kept,
                Err(error) => return Err(error),
            };
            match verdict {
                Verdict::Kept => {}
                Verdict::OtherSeries => pruned.uncounted.push(name),
                Verdict::Expired => {
                    self.delete_backup(&name).await?;
                    pruned.deleted.push(name);
                }
            }
        }
        Ok(pruned)
    }
}

impl<'a> VolumeRun<'a> {
    /// Announces a backup in the store, and only then opens the pool, so that other clusters free
    /// none of the listed parts. Fails if the store accepts no file. It can be repeated.
    pub(super) async fn begin_backup(&self, name: &str) -> Result<Pool<'a>, Error> {
        let origin = self.store.origin(self.live).await?;
        self.store.put_origin(name, &origin).await?;
        Pool::open(self.store, origin).await
    }

    /// Frees the parts that no backup needs, or tells the user why it cannot. The caller must hold
    /// this run's Leases. Nothing is freed if those leave out a namespace, because the backup of
    /// another organization may be under way there.
    pub(crate) async fn free_parts(&self) {
        let desired = &self.live.desired;
        let leased_namespaces = self.live.scope().managed_namespaces();
        let holds_all_leases = desired
            .workloads
            .iter()
            .all(|workload| leased_namespaces.contains(workload.key.namespace.as_str()));
        let free = async {
            self.store
                .free_unused_parts(&self.store.origin(self.live).await?)
                .await
        };
        if holds_all_leases && let Err(error) = free.await {
            self.progress
                .note(&format!("warning: unused parts stay in the store: {error}"));
        }
    }
}
