//! The backups in a store: reads and writes their indexes, and deletes them.

use super::parts::internal_error;
use super::pool::POOL_PREFIX;
use super::{BackupStore, Error, INDEX_FILE};
use crate::plan::{BackupIndex, IndexFile};
use fabkube_crypto::BackupKey;

/// The size limit for an index in bytes, which is enough for several terabytes of ledgers.
const MAX_INDEX_BYTES: usize = 128 << 20;

impl BackupStore {
    /// The names of all backups, including incomplete ones, sorted.
    pub async fn backup_names(&self) -> Result<Vec<String>, Error> {
        let mut names = self.list_folders().await?;
        names.retain(|name| name != "lost+found" && !name.starts_with(POOL_PREFIX));
        names.sort();
        Ok(names)
    }

    /// Reads the index of a backup, without authenticating it. `None` if there is none. Fails with
    /// [`Error::Refused`] if it cannot be parsed.
    pub(crate) async fn find_index(&self, name: &str) -> Result<Option<IndexFile>, Error> {
        let bytes = self
            .get(&format!("{name}/{INDEX_FILE}"), MAX_INDEX_BYTES)
            .await?;
        Ok(bytes
            .map(|bytes| IndexFile::parse(name, &bytes))
            .transpose()?)
    }

    /// The authenticated and decrypted index of a backup. Fails with [`Error::Refused`] if it is
    /// missing, damaged, or for another key.
    pub async fn open_index(&self, name: &str) -> Result<BackupIndex, Error> {
        let Some(file) = self.find_index(name).await? else {
            return Err(BackupIndex::unusable_problem(name, BackupIndex::INCOMPLETE).into());
        };
        Ok(file.open(name, self.key.as_ref())?)
    }

    /// Writes the index, which completes a backup. Fails if the backup already has one.
    pub(super) async fn put_index(&self, index: &BackupIndex) -> Result<(), Error> {
        let bytes = index
            .to_bytes(self.required_key()?)
            .map_err(internal_error)?;
        self.put(&format!("{}/{INDEX_FILE}", index.name), bytes)
            .await
    }

    pub(super) fn required_key(&self) -> Result<&BackupKey, Error> {
        self.key
            .as_ref()
            .ok_or_else(|| Error::Failed("the key for backups was not found".to_owned()))
    }

    /// Deletes a backup, but not its parts in the pool. The index goes first, so that a partly
    /// deleted backup counts as incomplete.
    pub(crate) async fn delete_backup(&self, name: &str) -> Result<(), Error> {
        self.delete_files(&[format!("{name}/{INDEX_FILE}")]).await?;
        self.delete_folder(name).await
    }
}
