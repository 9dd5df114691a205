//! Reads and checks the content of a backup.

use super::parts::CONCURRENT_PARTS;
use super::pool::{StoredPart, part_path, pool_folder};
use super::{BackupStore, Error, ProgressRef};
use crate::plan::{BackupIndex, Entry, KeyedHash, SavedVolume};
use fabkube_desired::DesiredWorkload;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Problem, advice, command};
use futures_util::{StreamExt, stream};
use std::collections::{BTreeMap, BTreeSet};

/// The defect of a part that the store does not have, for [`damaged_backup_problem`].
const MISSING_PART: &str = "is missing";

/// The defect of a part that was changed or replaced, for [`damaged_backup_problem`].
const WRONG_CHECKSUM: &str = "has a wrong checksum";

/// The refusal of a backup in which the file at `path` is missing or damaged, as `defect` says.
fn damaged_backup_problem(index: &BackupIndex, path: &str, defect: &str) -> Problem {
    BackupIndex::unusable_problem(&index.name, &format!("is damaged: `{path}` {defect}"))
}

fn invalid_file_list_error(index: &BackupIndex) -> Error {
    BackupIndex::unusable_problem(&index.name, "has an invalid list of files").into()
}

/// Fails unless each part of the `entries` has the size that its file needs.
fn check_part_sizes(
    index: &BackupIndex,
    entries: &[Entry],
    part_sizes: &BTreeMap<KeyedHash, usize>,
) -> Result<(), Error> {
    for entry in entries {
        for (number, id) in entry.parts().iter().enumerate() {
            if part_sizes.get(id) != Some(&entry.part_size(number)) {
                return Err(invalid_file_list_error(index));
            }
        }
    }
    Ok(())
}

/// The result of reading some parts of a pool.
#[derive(Default)]
struct CheckedParts {
    /// The size of each intact part in bytes, by ID.
    sizes: BTreeMap<KeyedHash, usize>,
    /// The ID of each other part, with words that describe its defect.
    defects: Vec<(KeyedHash, String)>,
    /// The parts in `defects` that the store has failed to deliver. They may be intact.
    unreadable: BTreeSet<KeyedHash>,
}

impl BackupStore {
    /// The checked content of one of a backup's parts. Fails if it is missing or damaged.
    pub(super) async fn read_intact_part(
        &self,
        index: &BackupIndex,
        id: KeyedHash,
    ) -> Result<Vec<u8>, Error> {
        let defect = match self.read_part(index.pool, id).await? {
            StoredPart::Intact(content) => return Ok(content),
            StoredPart::Missing => MISSING_PART,
            StoredPart::Damaged => WRONG_CHECKSUM,
        };
        Err(damaged_backup_problem(index, &part_path(index.pool, id), defect).into())
    }

    /// The entries of a saved volume, whose list has these parts.
    pub(super) async fn read_file_list(
        &self,
        index: &BackupIndex,
        list: &[KeyedHash],
    ) -> Result<Vec<Entry>, Error> {
        let mut text = Vec::new();
        for id in list {
            text.extend(self.read_intact_part(index, *id).await?);
        }
        Entry::parse_list(&text).ok_or_else(|| invalid_file_list_error(index))
    }

    /// Reads and checks a whole backup. Fails if a part is missing or damaged, and flags all
    /// damaged parts, so that the next backup writes them again.
    pub async fn verify(
        &self,
        index: &BackupIndex,
        progress: ProgressRef<'_>,
    ) -> Result<(), Error> {
        progress.begin(&format!("verifying `{}`", index.name), index.size());
        let part_sizes = self.verify_parts(index, progress).await?;

        for volume in &index.volumes {
            let entries = self
                .read_file_list(index, &volume.content.file_list_parts)
                .await?;
            check_part_sizes(index, &entries, &part_sizes)?;
        }
        Ok(())
    }

    /// Checks each of a backup's parts in the pool, and returns their sizes in bytes, by ID.
    async fn verify_parts(
        &self,
        index: &BackupIndex,
        progress: ProgressRef<'_>,
    ) -> Result<BTreeMap<KeyedHash, usize>, Error> {
        let CheckedParts { sizes, defects, .. } =
            self.check_parts(index.pool, &index.parts, progress).await?;
        let Some(((first_damaged_id, first_defect), other_defects)) = defects.split_first() else {
            return Ok(sizes);
        };

        // Other parts in the pool may be damaged too, and a new backup must not reuse them.
        progress.note("the backup is damaged, so all other parts in the store are checked too");
        let mut other_parts = self.stored_parts(index.pool).await?;
        other_parts.retain(|stored_id| !index.parts.contains(stored_id));
        // The check flags damaged parts in the store, so its result is not needed.
        self.check_parts(index.pool, &other_parts, progress).await?;

        let mut problem = damaged_backup_problem(
            index,
            &part_path(index.pool, *first_damaged_id),
            first_defect,
        );
        if !other_defects.is_empty() {
            problem.message += &format!(", like {}", count(other_defects.len(), "other part"));
        }
        let help = advice!(
            "if you have another copy of the store, copy its folder `{}` back; otherwise, if your \
             nodes are healthy, {} saves a complete backup. If this one is still damaged after \
             that, it stays so: a restore can use only its intact volumes, and names the others \
             before it changes a node; or delete it with {}",
            pool_folder(index.pool),
            command::on_cluster("backup create"),
            command::on_cluster(format!("backup delete {}", index.name))
        );
        Err(problem.help(help).into())
    }

    /// Reads these parts of a pool, and flags those that are damaged or unreadable.
    async fn check_parts(
        &self,
        pool: KeyedHash,
        ids: &BTreeSet<KeyedHash>,
        progress: ProgressRef<'_>,
    ) -> Result<CheckedParts, Error> {
        let mut checked_parts = CheckedParts::default();
        let mut parts = stream::iter(ids)
            .map(|id| async move { (*id, self.read_part(pool, *id).await) })
            .buffered(CONCURRENT_PARTS);
        while let Some((id, part)) = parts.next().await {
            let defect = match part {
                Ok(StoredPart::Intact(content)) => {
                    progress.advance(content.len() as u64);
                    checked_parts.sizes.insert(id, content.len());
                    continue;
                }
                Ok(StoredPart::Missing) => MISSING_PART.to_owned(),
                Ok(StoredPart::Damaged) => {
                    if let Err(error) = self.flag_as_damaged(pool, id).await {
                        let path = part_path(pool, id);
                        progress.note(&format!(
                            "warning: delete the damaged `{path}`, or new backups reuse it: {error}"
                        ));
                    }
                    WRONG_CHECKSUM.to_owned()
                }
                Err(Error::Store(reason)) => {
                    // If the store can still be written, the fault is only in this one file.
                    let is_store_working = self.flag_as_damaged(pool, id).await.is_ok();
                    if !is_store_working {
                        return Err(Error::Store(reason));
                    }
                    checked_parts.unreadable.insert(id);
                    format!("cannot be read ({reason})")
                }
                Err(error) => return Err(error),
            };
            checked_parts.defects.push((id, defect));
        }
        Ok(checked_parts)
    }
}

/// Checks single volumes of the backups in one pool, without reading their shared data twice.
pub(super) struct VolumeVerifier<'a> {
    store: &'a BackupStore,
    progress: ProgressRef<'a>,
    /// The size of each part that was found intact, in bytes, by ID.
    part_sizes: BTreeMap<KeyedHash, usize>,
}

impl<'a> VolumeVerifier<'a> {
    pub(super) fn new(store: &'a BackupStore, progress: ProgressRef<'a>) -> Self {
        Self {
            store,
            progress,
            part_sizes: BTreeMap::new(),
        }
    }

    /// Describes the damage in a workload's saved volumes; `None` if they are intact. A failure of
    /// the store is an error, and never damage.
    pub(super) async fn find_damage(
        &mut self,
        index: &BackupIndex,
        workload: &DesiredWorkload,
    ) -> Result<Option<String>, Error> {
        for volume in index
            .volumes
            .iter()
            .filter(|volume| volume.belongs_to(workload))
        {
            let problem = match self.check_volume(index, volume).await {
                Ok(()) => continue,
                Err(Error::Refused(problem)) => problem,
                Err(error) => return Err(error),
            };
            // If the index is gone too, the fault is in the store, such as an unmounted folder.
            if self.store.find_index(&index.name).await?.is_none() {
                return Err(Error::Store(format!(
                    "`{}` has disappeared from it",
                    index.name
                )));
            }
            return Ok(Some(problem.message));
        }
        Ok(None)
    }

    async fn check_volume(
        &mut self,
        index: &BackupIndex,
        volume: &SavedVolume,
    ) -> Result<(), Error> {
        let list = &volume.content.file_list_parts;
        self.check_new_parts(index, list.iter()).await?;
        let entries = self.store.read_file_list(index, list).await?;
        self.check_new_parts(index, entries.iter().flat_map(Entry::parts))
            .await?;
        check_part_sizes(index, &entries, &self.part_sizes)
    }

    async fn check_new_parts(
        &mut self,
        index: &BackupIndex,
        part_ids: impl Iterator<Item = &KeyedHash>,
    ) -> Result<(), Error> {
        let new_ids: BTreeSet<_> = part_ids
            .copied()
            .filter(|id| !self.part_sizes.contains_key(id))
            .collect();
        let checked_parts = self
            .store
            .check_parts(index.pool, &new_ids, self.progress)
            .await?;
        self.part_sizes.extend(checked_parts.sizes);
        let Some((id, defect)) = checked_parts.defects.first() else {
            return Ok(());
        };

        let path = part_path(index.pool, *id);
        if checked_parts.unreadable.contains(id) {
            return Err(Error::Store(format!(
                "`{path}` {defect}; try again, or, if that file is permanently lost, move it out \
                 of the store"
            )));
        }
        Err(damaged_backup_problem(index, &path, defect).into())
    }
}
