//! The files of a backup in its store. Only a few parts are in memory at a time.

use super::{BackupStore, Error, INDEX, Report};
use crate::reconcile::backup::{BackupIndex, BackupPart, IndexFile, VolumeArchive};
use fabkube_generate::crypto::BackupKey;
use fabkube_model::diag::Problem;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use sha2::{Digest, Sha256};
use std::io::{Read, Write};
use tokio::task::spawn_blocking;

/// The largest size of one part of a volume's archive, in bytes before compression.
pub(super) const PART: usize = 2 << 20;

/// How many parts are processed at once, so that one is compressed while another is sent.
const AT_ONCE: usize = 2;

/// An empty buffer with room for one part. Allocate it on the runtime's thread; [`in_worker`] says
/// why.
pub(super) fn buffer() -> Vec<u8> {
    Vec::with_capacity(PART + PART / 8)
}

/// Lends a part to another thread. Only the runtime's thread allocates and frees parts: mimalloc
/// reuses what another thread has freed so late that a restore would need 600 MB.
async fn in_worker<T: Send + 'static>(
    part: Vec<u8>,
    work: impl FnOnce(&[u8]) -> T + Send + 'static,
) -> Result<T, Error> {
    let done = spawn_blocking(move || (work(&part), part)).await;
    Ok(done.map_err(internal)?.0)
}

fn path(index: &BackupIndex, folder: &str, number: usize) -> String {
    format!("{}/{folder}/{number:06}.gz.age", index.name)
}

/// Checks, decrypts and decompresses the file of a part into `raw`. `None` if it is damaged.
fn unpack(file: &[u8], part: &BackupPart, key: &BackupKey, mut raw: Vec<u8>) -> Option<Vec<u8>> {
    if hex::encode(Sha256::digest(file)) != part.sha256 {
        return None;
    }
    let compressed = key.decrypt(file).ok()?;
    let mut decoder = GzDecoder::new(compressed).take(PART as u64 + 1);
    decoder.read_to_end(&mut raw).ok()?;
    (raw.len() as u64 == part.size).then_some(raw)
}

fn internal(error: impl std::fmt::Display) -> Error {
    Error::Store(error.to_string())
}

impl BackupStore {
    /// Reads the index of a backup, without authenticating it. Fails with [`Error::Refused`] if the
    /// index is missing or cannot be parsed.
    pub(super) async fn index_file(&self, name: &str) -> Result<IndexFile, Error> {
        let Some(bytes) = self.get(&format!("{name}/{INDEX}")).await? else {
            return Err(BackupIndex::unusable(name, "was not found, or is incomplete").into());
        };
        Ok(IndexFile::parse(name, &bytes)?)
    }

    /// The authenticated and decrypted index of a backup.
    pub async fn index(&self, name: &str) -> Result<BackupIndex, Error> {
        Ok(self.index_file(name).await?.open(name, self.key.as_ref())?)
    }

    /// Writes the index, which completes a backup.
    pub(super) async fn put_index(&self, index: &BackupIndex) -> Result<(), Error> {
        let bytes = index.to_bytes(self.required_key()?).map_err(internal)?;
        self.put(&format!("{}/{INDEX}", index.name), bytes).await
    }

    fn required_key(&self) -> Result<&BackupKey, Error> {
        self.key.as_ref().ok_or_else(|| internal("it has no key"))
    }

    /// The name and the unauthenticated index of each backup, sorted by name. An incomplete or
    /// damaged backup has a problem in place of its index.
    pub async fn list(&self) -> Result<Vec<(String, Result<IndexFile, Problem>)>, Error> {
        let mut names = self.folders().await?;
        names.sort();
        let mut all = Vec::new();
        for name in names {
            let file = match self.index_file(&name).await {
                Err(Error::Refused(problem)) => Err(*problem),
                file => Ok(file?),
            };
            all.push((name, file));
        }
        Ok(all)
    }

    /// Compresses, encrypts and writes the parts of a volume into a folder of the backup. Returns
    /// the size and checksum of each part, for the index.
    pub(super) async fn write_parts(
        &self,
        index: &BackupIndex,
        folder: &str,
        parts: impl Stream<Item = Result<Vec<u8>, Error>>,
        report: Report<'_>,
    ) -> Result<Vec<BackupPart>, Error> {
        let writes = parts.enumerate().map(|(number, raw)| async move {
            let raw = raw?;
            let key = self.required_key()?.clone();
            let size = raw.len() as u64;
            let mut encoder = GzEncoder::new(buffer(), Compression::fast());
            let compress = move |raw: &[u8]| encoder.write_all(raw).and_then(|()| encoder.finish());
            let compressed = in_worker(raw, compress).await?.map_err(internal)?;

            let output = buffer();
            let encrypt = move |compressed: &[u8]| {
                let file = key.encrypt(compressed, output);
                file.map(|file| (hex::encode(Sha256::digest(&file)), file))
            };
            let (sha256, file) = in_worker(compressed, encrypt).await?.map_err(internal)?;
            self.put(&path(index, folder, number), file).await?;
            report.advance(size);
            Ok(BackupPart { size, sha256 })
        });
        writes.buffered(AT_ONCE).try_collect().await
    }

    /// The checked and uncompressed parts of a volume.
    pub(super) fn read_parts<'a>(
        &'a self,
        index: &'a BackupIndex,
        volume: &'a VolumeArchive,
    ) -> impl Stream<Item = Result<Vec<u8>, Error>> {
        stream::iter(0..volume.parts.len())
            .map(|number| self.read_part(index, volume, number))
            .buffered(AT_ONCE)
    }

    async fn read_part(
        &self,
        index: &BackupIndex,
        volume: &VolumeArchive,
        number: usize,
    ) -> Result<Vec<u8>, Error> {
        let path = path(index, &volume.folder, number);
        let damaged =
            |reason| BackupIndex::unusable(&index.name, &format!("is damaged: `{path}` {reason}"));
        let Some(file) = self.get(&path).await? else {
            return Err(damaged("is missing").into());
        };
        let part = volume.parts[number].clone();
        let key = self.required_key()?.clone();
        let output = buffer();
        let raw = in_worker(file, move |file| unpack(file, &part, &key, output)).await?;
        Ok(raw.ok_or_else(|| damaged("has a wrong checksum"))?)
    }

    /// Reads and checks all parts of a backup. Fails if a part is missing or damaged, or if a
    /// volume's folder has a file that the index does not list.
    pub async fn verify(&self, index: &BackupIndex, report: Report<'_>) -> Result<(), Error> {
        // Other folders are never read. Attempts that have failed leave them.
        let mut files = self.files(&index.name).await?;
        for volume in &index.volumes {
            for number in 0..volume.parts.len() {
                files.remove(&path(index, &volume.folder, number));
            }
            let folder = format!("{}/{}/", index.name, volume.folder);
            if let Some(added) = files.iter().find(|file| file.starts_with(&folder)) {
                let reason = format!("was changed: `{added}` does not belong to it");
                return Err(BackupIndex::unusable(&index.name, &reason).into());
            }
            report.begin(
                &format!("verifying {} of {}", volume.name, volume.owner),
                volume.size(),
            );
            let parts = self.read_parts(index, volume);
            parts
                .map_ok(|part| report.advance(part.len() as u64))
                .try_collect::<()>()
                .await?;
        }
        Ok(())
    }

    /// Deletes a backup. The index goes first, so that a partly deleted one counts as incomplete.
    pub async fn remove(&self, name: &str) -> Result<(), Error> {
        self.delete(&format!("{name}/{INDEX}")).await?;
        self.delete(name).await
    }

    /// Deletes the backups whose names begin with `prefix`, except the last `keep` complete ones in
    /// the order of their names, and any whose index exists but cannot be authenticated. Returns
    /// the deleted names. The caller must hold the Lease, because a running backup is incomplete
    /// too.
    pub async fn prune(&self, prefix: &str, keep: usize) -> Result<Vec<String>, Error> {
        let mut all = self.list().await?;
        all.retain(|(name, _)| name.starts_with(prefix));
        let mut kept = 0;
        let mut deleted = Vec::new();
        for (name, file) in all.into_iter().rev() {
            if file.is_ok_and(|file| file.authenticate(&name, self.key.as_ref()).is_ok()) {
                kept += 1;
                if kept <= keep {
                    continue;
                }
            } else if self.get(&format!("{name}/{INDEX}")).await?.is_some() {
                // Another version of fabkube may be able to read it.
                continue;
            }
            self.remove(&name).await?;
            deleted.push(name);
        }
        Ok(deleted)
    }
}

#[cfg(test)]
mod tests {
    use super::super::CopyProgress;
    use super::*;
    use fabkube_model::fs::testing;
    use fabkube_model::fs::testing::plain_path;
    use std::fs;

    impl CopyProgress for () {
        fn begin(&self, _: &str, _: u64) {}
        fn advance(&self, _: u64) {}
        fn note(&self, _: &str) {}
    }

    fn store(dir: &tempfile::TempDir) -> BackupStore {
        let mut store = BackupStore::folder(&plain_path(dir.path())).unwrap();
        store.key = Some(BackupKey::random());
        store
    }

    async fn save(store: &BackupStore, name: &str) -> Result<BackupIndex, Error> {
        let parts = stream::iter([Ok(b"first".to_vec()), Ok(b"second".to_vec())]);
        let mut index = BackupIndex {
            name: name.to_owned(),
            ..BackupIndex::default()
        };
        index.volumes.push(VolumeArchive {
            folder: "peer".into(),
            parts: store.write_parts(&index, "peer", parts, &()).await?,
            ..VolumeArchive::default()
        });
        store.put_index(&index).await?;
        store.index(name).await
    }

    #[tokio::test]
    async fn swapped_missing_or_added_part_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let store = store(&dir);
        let index = save(&store, "monday").await.unwrap();
        store.verify(&index, &()).await.unwrap();
        let refusal = async || store.verify(&index, &()).await.unwrap_err().to_string();

        let part = |number| dir.path().join(path(&index, "peer", number));
        let first = testing::read(&part(0)).unwrap();
        assert!(first.starts_with(b"age-encryption"));
        fs::copy(part(0), part(1)).unwrap();
        assert!(refusal().await.ends_with("1.gz.age` has a wrong checksum"));
        fs::remove_file(part(1)).unwrap();
        assert!(refusal().await.ends_with("is missing"));
        fs::copy(part(0), part(2)).unwrap();
        assert!(refusal().await.ends_with("does not belong to it"));
    }

    #[tokio::test]
    async fn index_needs_the_hmac_key_and_its_own_name() {
        let dir = tempfile::tempdir().unwrap();
        let mut forger = store(&dir);
        let store = store(&dir);
        let refusal = async |name| store.index(name).await.unwrap_err().to_string();

        save(&forger, "other").await.unwrap();
        assert!(refusal("other").await.contains("not encrypted for"));

        let recipient = store.key.as_ref().unwrap().recipient();
        forger.key = BackupKey::for_writing(recipient.as_bytes(), b"guessed");
        save(&forger, "forged").await.unwrap_err();
        assert!(refusal("forged").await.ends_with("forged index"));

        save(&store, "monday").await.unwrap();
        fs::rename(dir.path().join("monday"), dir.path().join("friday")).unwrap();
        assert!(refusal("friday").await.ends_with("saved as `monday`"));
    }

    #[tokio::test]
    async fn a_backup_is_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let store = store(&dir);
        save(&store, "monday").await.unwrap();
        assert!(save(&store, "monday").await.is_err());
    }

    #[tokio::test]
    async fn retention_counts_only_complete_backups_with_the_prefix() {
        let dir = tempfile::tempdir().unwrap();
        let store = store(&dir);
        for name in ["daily-0", "daily-1", "daily-2", "daily-3", "before-upgrade"] {
            save(&store, name).await.unwrap();
        }
        fs::remove_file(dir.path().join("daily-3").join(INDEX)).unwrap();
        testing::write(&dir.path().join("daily-0").join(INDEX), b"damaged").unwrap();

        assert_eq!(
            store.prune("daily-", 1).await.unwrap(),
            ["daily-3", "daily-1"]
        );
        let left = store
            .list()
            .await
            .unwrap()
            .into_iter()
            .map(|(name, _)| name);
        assert_eq!(
            left.collect::<Vec<_>>(),
            ["before-upgrade", "daily-0", "daily-2"]
        );
    }
}
