//! Makes a backup. One pod stops at a time, and all of them run again afterwards, also after a
//! failure.

use super::archive::PART;
use super::store::script;
use super::{Error, INDEX, Run};
use crate::cluster;
use crate::reconcile::backup::{self, BackupIndex, BackupPart, VolumeArchive};
use crate::reconcile::{Observed, PlanInput};
use fabkube_generate::desired::{DesiredWorkload, Key};
use fabkube_model::diag::{Code, Problem};
use futures_util::stream;
use rand_core::{OsRng, RngCore};
use std::cell::Cell;
use time::OffsetDateTime;

/// A script that prints a volume as a tar archive, and then [`END`]. It leaves out `lost+found`,
/// which belongs to the file system, and skips tar for an empty volume, which tar would refuse.
const PACK: &str = r#"cd /volume; set --
    for f in * .[!.]*; do [ ! -e "$f" ] || [ "$f" = lost+found ] || set -- "$@" "./$f"; done
    [ $# = 0 ] || tar -c -f - "$@" && printf "end of volume""#;

/// What [`PACK`] prints last. It is in the last part, because tar writes multiples of 512 bytes.
const END: &[u8] = b"end of volume";

impl<'a> Run<'a> {
    /// Saves a backup of the network under a new name, and returns its index. Stopped nodes are
    /// started again, also after a failure. Fails if the name is taken, or if `stop` completes
    /// first.
    pub(crate) async fn create(
        &self,
        input: &PlanInput,
        name: &str,
        stop: impl Future,
    ) -> Result<BackupIndex, Error> {
        backup::check_orderers(self.live.scope())?;
        // Runs with the same name must not mix their parts.
        let run = &format!("{:08x}", OsRng.next_u32());
        let result = self
            .until(
                stop,
                self.exclusively(Box::pin(self.save(input, name, run))),
            )
            .await;
        if result.is_err() {
            self.recover().await;
            // The index may have been written, even if the answer was lost.
            match self.store.index_file(name).await {
                Err(Error::Refused(_)) => drop(self.store.delete(&format!("{name}/{run}")).await),
                Ok(_) if matches!(result, Err(Error::Interrupted)) => {
                    self.report
                        .note(&format!("the backup `{name}` is complete"));
                }
                _ => {}
            }
        }
        result
    }

    async fn save(&self, input: &PlanInput, name: &str, run: &str) -> Result<BackupIndex, Error> {
        let cluster = &self.live.cluster;
        let desired = &self.live.desired;
        let scope = self.live.scope();
        self.live.check_no_restore().await?;
        // A killed run may have left a StatefulSet stopped.
        for set in scope.stateful_sets() {
            if cluster.stateful_set(&set.key).await?.replicas() == 0 {
                cluster.scale(&set.key, set.stateful_pods).await?;
            }
        }
        let path = format!("{name}/{INDEX}");
        // S3 answers 403 for a missing file if the user may not list the bucket.
        if let Ok(Some(_)) = self.store.get(&path).await {
            let problem = Problem::new(
                Code::UnusableBackup,
                format!("the backup `{name}` already exists"),
            );
            return Err(problem.help("use another name").into());
        }
        // Find out whether the store accepts files before any node stops.
        let trial = format!("{name}/{run}/network");
        self.store.put(&trial, desired.name.clone().into()).await?;

        let mut index = BackupIndex::new(name, input, OffsetDateTime::now_utc().unix_timestamp());
        index.records = self.live.inventory().await?.records.into_values().collect();
        let mut observed = self.wait_to_stop(&Observed::default()).await?;
        self.report.note("one node stops at a time");
        for set in backup::workloads_backed_up_first(scope) {
            self.copy(&[set], run, &mut index).await?;
            observed = self.wait_to_stop(&observed).await?;
        }

        let goal = backup::heights(&observed);
        let (orderer, observed) = self
            .wait(|observed| backup::orderer_to_back_up(scope, observed, &goal))
            .await?;
        index.log_users = backup::log_users(desired, &observed);
        index.describe(scope, &observed);
        self.copy(orderer.as_slice(), run, &mut index).await?;
        self.copy(&backup::workloads_backed_up_last(scope), run, &mut index)
            .await?;
        self.store.put_index(&index).await?;
        if let Err(error) = self.wait_to_stop(&observed).await {
            self.report
                .note(&format!("the backup is complete, but {error}"));
        }
        Ok(index)
    }

    /// Waits until the next pod may stop: all are ready, and have caught up with `before`. Returns
    /// the observation that shows this.
    async fn wait_to_stop(&self, before: &Observed) -> Result<Observed, Error> {
        Ok(self
            .wait(|observed: &Observed| {
                backup::wait_to_stop(self.live.scope(), observed, before).map_or(Ok(()), Err)
            })
            .await?
            .1)
    }

    /// Stops some StatefulSets, saves their volumes below the folder `run`, adds these to `index`,
    /// and starts the StatefulSets again.
    async fn copy(
        &self,
        sets: &[&'a DesiredWorkload],
        run: &str,
        index: &mut BackupIndex,
    ) -> Result<(), Error> {
        for (wanted, set) in sets.iter().zip(self.stop(sets).await?) {
            for ordinal in 0..wanted.stateful_pods {
                for name in set.volumes() {
                    let claim = set.claim(name, ordinal).name;
                    let mut folder = format!("{run}/{}-{claim}", index.volumes.len());
                    let pack = async |folder: &str| {
                        let read =
                            async |pod: &Key| self.read_archive(pod, &claim, index, folder).await;
                        self.with_volume(&set, name, ordinal, read).await
                    };
                    let mut parts = pack(&folder).await;
                    if let Err(Error::Cluster(error)) = &parts
                        && (error.is_passing() || matches!(error, cluster::Error::NotFound(_)))
                    {
                        self.report.note(&format!("trying again: {error}"));
                        folder += "-again";
                        parts = pack(&folder).await;
                    }
                    index.volumes.push(VolumeArchive {
                        owner: wanted.owner(ordinal),
                        name: name.to_owned(),
                        folder,
                        parts: parts?,
                    });
                }
            }
            self.check_untouched(&set).await?;
        }
        self.start().await
    }

    /// Copies the volume of a helper into a folder of the backup.
    async fn read_archive(
        &self,
        pod: &Key,
        claim: &str,
        index: &BackupIndex,
        folder: &str,
    ) -> Result<Vec<BackupPart>, Error> {
        let cluster = &self.live.cluster;
        let size = self
            .exec(pod, "du -sk /volume 2>/dev/null || true", &[])
            .await
            .ok()
            .and_then(|output| output.split_whitespace().next()?.parse::<u64>().ok());
        self.report.begin(
            &format!("saving {claim}"),
            size.unwrap_or(0).saturating_mul(1024),
        );

        let mut output = cluster.output_of(script(pod, PACK, &[])).await?;
        let has_end = &Cell::new(false);
        let parts = stream::try_unfold(&mut output, async |output| {
            let mut part = output.read(PART).await?;
            if part.len() % 512 == END.len() && part.ends_with(END) {
                part.truncate(part.len() - END.len());
                has_end.set(true);
            }
            Ok((!part.is_empty()).then_some((part, output)))
        });
        let parts = self
            .store
            .write_parts(index, folder, parts, self.report)
            .await?;
        output.finish().await?;
        // Busy machines can lose the end of a stream, and still report success.
        if !has_end.get() {
            return Err(cluster::Error::Disconnected(pod.clone()).into());
        }
        Ok(parts)
    }
}
