//! Deletes expired backups, in a store that several clusters may share.
//!
//! Leases do not reach another cluster, such as that of a drill. So each backup first records its
//! [`Origin`], and no run deletes a backup of another cluster, or frees parts while one is under way.

use super::origin::{Author, Origin};
use super::pool::Pool;
use super::{BackupStore, Error, VolumeRun};
use crate::plan::{Expiry, IndexFile, Verdict};
use fabkube_diagnostics::advice;
use fabkube_diagnostics::advice::Advice;

/// The result of [`BackupStore::prune`]: names of backups, with the newest first.
#[derive(Default)]
pub(crate) struct Pruned {
    pub deleted: Vec<String>,
    /// The complete backups that stay because they are not of the current series.
    pub other_series: Vec<String>,
}

impl BackupStore {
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
        // Go from newest to oldest. The names sort by time, because a timestamp follows the prefix.
        for name in names.into_iter().rev() {
            let is_from_this_cluster = self.author(&name, own_origin).await? == Author::ThisCluster;
            let is_authentic =
                |index_file: &IndexFile| index_file.authenticate(&name, self.key.as_ref()).is_ok();
            let verdict = match self.find_index(&name).await {
                Ok(Some(index_file)) if is_from_this_cluster && is_authentic(&index_file) => {
                    expiry.judge(&index_file.summary, keep_count)
                }
                // A foreign, forged or unparsable index says nothing about this series.
                Ok(Some(_)) | Err(Error::Refused(_)) => Verdict::OtherSeries,
                // A backup without an index is incomplete.
                Ok(None) if is_from_this_cluster => Verdict::Expired,
                Ok(None) => Verdict::Kept,
                Err(error) => return Err(error),
            };
            match verdict {
                Verdict::Kept => {}
                Verdict::OtherSeries => pruned.other_series.push(name),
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
    pub(crate) async fn free_unused_parts_or_warn(&self) {
        let desired = &self.live.desired;
        let leased_namespaces = self.live.scope().managed_namespaces();
        let holds_all_leases = desired
            .workloads
            .iter()
            .all(|workload| leased_namespaces.contains(workload.key.namespace.as_str()));
        // A backup in an unleased namespace could be adding parts that no index lists yet.
        if !holds_all_leases {
            return;
        }

        let cleanup = async {
            let origin = self.store.origin(self.live).await?;
            self.store.free_unused_parts(&origin).await
        };
        if let Err(error) = cleanup.await {
            self.progress.advise(&unfreed_parts_warning(&error));
        }
    }
}

/// The warning for an error of [`BackupStore::free_unused_parts`], with its remedy if it has one.
pub(crate) fn unfreed_parts_warning(error: &Error) -> Advice {
    let mut warning = advice!("warning: unused parts stay in the store: {error}");
    if let Error::Refused(problem) = error
        && let Some(help) = &problem.help
    {
        warning += "; ";
        warning += help;
    }
    warning
}
