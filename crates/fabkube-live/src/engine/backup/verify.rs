//! Reads and checks the content of a backup.

use super::parts::AT_ONCE;
use super::pool::{StoredPart, part_path};
use super::{BackupStore, Error, Report};
use crate::reconcile::backup::{BackupIndex, Entry, KeyedHash, VolumeContent};
use fabkube_model::diag::Problem;
use fabkube_model::words::count;
use fabkube_model::{advice, command};
use futures_util::{StreamExt, stream};
use std::collections::BTreeMap;

/// The refusal of a backup in which the file at `path` is missing or damaged, as `defect` says.
pub(super) fn damaged(index: &BackupIndex, path: &str, defect: &str) -> Problem {
    BackupIndex::unusable(&index.name, &format!("is damaged: `{path}` {defect}"))
}

fn invalid_list(index: &BackupIndex) -> Error {
    BackupIndex::unusable(&index.name, "has an invalid list of files").into()
}

impl StoredPart {
    /// The content of an intact part, or else words that describe its defect.
    fn content(self) -> Result<Vec<u8>, &'static str> {
        match self {
            Self::Intact(content) => Ok(content),
            Self::Missing => Err("is missing"),
            Self::Damaged => Err("has a wrong checksum"),
        }
    }
}

impl BackupStore {
    /// The checked content of one of a backup's parts. Fails if it is missing or damaged.
    pub(super) async fn content(
        &self,
        index: &BackupIndex,
        id: KeyedHash,
    ) -> Result<Vec<u8>, Error> {
        let content = self.part(index.pool, id).await?.content();
        Ok(content.map_err(|defect| damaged(index, &part_path(index.pool, id), defect))?)
    }

    /// The entries of a saved volume, whose list has these parts.
    pub(super) async fn entries(
        &self,
        index: &BackupIndex,
        list: &[KeyedHash],
    ) -> Result<Vec<Entry>, Error> {
        let mut text = Vec::new();
        for id in list {
            text.extend(self.content(index, *id).await?);
        }
        Entry::parse_list(&text).ok_or_else(|| invalid_list(index))
    }

    /// Reads and checks a whole backup. Fails if a part is missing or damaged, and marks all
    /// damaged parts, so that the next backup writes them again.
    pub async fn verify(&self, index: &BackupIndex, report: Report<'_>) -> Result<(), Error> {
        report.begin(&format!("verifying `{}`", index.name), index.size());
        let sizes = self.verify_parts(index, report).await?;
        for volume in &index.volumes {
            match &volume.content {
                VolumeContent::Files { list, .. } => {
                    for entry in self.entries(index, list).await? {
                        let mut parts = entry.parts().iter().enumerate();
                        if parts.any(|(number, id)| sizes.get(id) != Some(&entry.part_size(number)))
                        {
                            return Err(invalid_list(index));
                        }
                    }
                }
                VolumeContent::Tar(archive) => self.verify_archive(index, archive, report).await?,
            }
        }
        Ok(())
    }

    /// Checks each of a backup's parts in the pool, and returns their sizes in bytes, by ID.
    async fn verify_parts(
        &self,
        index: &BackupIndex,
        report: Report<'_>,
    ) -> Result<BTreeMap<KeyedHash, usize>, Error> {
        let mut sizes = BTreeMap::new();
        let mut defects = Vec::new();
        let mut parts = stream::iter(&index.parts)
            .map(|id| async { (*id, self.part(index.pool, *id).await) })
            .buffered(AT_ONCE);
        while let Some((id, part)) = parts.next().await {
            let part = part?;
            if matches!(part, StoredPart::Damaged)
                && let Err(error) = self.mark_damaged(index.pool, id).await
            {
                let path = part_path(index.pool, id);
                report.note(&format!(
                    "warning: delete the damaged `{path}` yourself, or new backups reuse it: {error}"
                ));
            }
            match part.content() {
                Ok(content) => {
                    report.advance(content.len() as u64);
                    sizes.insert(id, content.len());
                }
                Err(defect) => defects.push((id, defect)),
            }
        }

        let Some(((id, defect), others)) = defects.split_first() else {
            return Ok(sizes);
        };
        let mut problem = damaged(index, &part_path(index.pool, *id), defect);
        if !others.is_empty() {
            problem.message += &format!(", like {}", count(others.len(), "other part"));
        }
        let help = advice!(
            "other backups ({}) may need the same parts; if your nodes are healthy, run {}, which \
             writes these parts again",
            command::on_cluster("backup list"),
            command::on_cluster("backup create")
        );
        Err(problem.help(help).into())
    }
}
