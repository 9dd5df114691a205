//! The files of a backup in its store. Only a few parts are in memory at a time.

use super::{Error, INDEX, Report, Store};
use crate::reconcile::backup::{Index, Part, Volume};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use sha2::{Digest, Sha256};
use std::io::{Read, Write};
use tokio::task::spawn_blocking;

/// The size of a part before compression.
pub(super) const PART: usize = 2 << 20;

/// One part is compressed while another is sent.
const AT_ONCE: usize = 2;

/// Room for a part. See [`in_worker`].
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

fn path(backup: &str, folder: &str, number: usize) -> String {
    format!("{backup}/{folder}/{number:06}.gz")
}

fn internal(error: impl ToString) -> Error {
    Error::Store(error.to_string())
}

impl Store {
    /// The index of a backup.
    pub async fn index(&self, name: &str) -> Result<Index, Error> {
        let Some(bytes) = self.get(&format!("{name}/{INDEX}")).await? else {
            return Err(Index::unusable(name, "was not found, or is incomplete").into());
        };
        Ok(Index::from_bytes(name, &bytes)?)
    }

    /// All backups by name, in order; `None` for one that is incomplete or has a damaged index.
    pub async fn list(&self) -> Result<Vec<(String, Option<Index>)>, Error> {
        let mut names = self.folders().await?;
        names.sort();
        let mut all = Vec::new();
        for name in names {
            let index = match self.index(&name).await {
                Err(Error::Refused(_)) => None,
                index => Some(index?),
            };
            all.push((name, index));
        }
        Ok(all)
    }

    /// Compresses and writes the parts of a volume.
    pub(super) async fn write_parts(
        &self,
        backup: &str,
        folder: &str,
        parts: impl Stream<Item = Result<Vec<u8>, Error>>,
        report: Report<'_>,
    ) -> Result<Vec<Part>, Error> {
        let writes = parts.enumerate().map(|(number, raw)| async move {
            let raw = raw?;
            let size = raw.len() as u64;
            let mut encoder = GzEncoder::new(buffer(), Compression::fast());
            let compress = move |raw: &[u8]| {
                encoder.write_all(raw)?;
                encoder
                    .finish()
                    .map(|compressed| (hex::encode(Sha256::digest(&compressed)), compressed))
            };
            let (sha256, file) = in_worker(raw, compress).await?.map_err(internal)?;
            self.put(&path(backup, folder, number), file).await?;
            report.advance(size);
            Ok(Part { size, sha256 })
        });
        writes.buffered(AT_ONCE).try_collect().await
    }

    /// The checked and uncompressed parts of a volume.
    pub(super) fn read_parts<'a>(
        &'a self,
        index: &'a Index,
        volume: &'a Volume,
    ) -> impl Stream<Item = Result<Vec<u8>, Error>> {
        let reads = volume
            .parts
            .iter()
            .enumerate()
            .map(move |(number, part)| async move {
                let path = path(&index.name, &volume.folder, number);
                let damaged = |reason| {
                    Index::unusable(&index.name, &format!("is damaged: `{path}` {reason}"))
                };
                let file = self
                    .get(&path)
                    .await?
                    .ok_or_else(|| damaged("is missing"))?;
                let part = part.clone();
                let mut raw = buffer();
                let unpack = move |file: &[u8]| {
                    (hex::encode(Sha256::digest(file)) == part.sha256).then_some(())?;
                    GzDecoder::new(file)
                        .take(PART as u64 + 1)
                        .read_to_end(&mut raw)
                        .ok()?;
                    (raw.len() as u64 == part.size).then_some(raw)
                };
                let raw = in_worker(file, unpack).await?;
                Ok(raw.ok_or_else(|| damaged("has a wrong checksum"))?)
            });
        stream::iter(reads).buffered(AT_ONCE)
    }

    /// Reads all parts of a backup.
    pub async fn verify(&self, index: &Index, report: Report<'_>) -> Result<(), Error> {
        for volume in &index.volumes {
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

    /// Deletes the backups whose names begin with `prefix`, except the newest complete ones.
    /// Returns their names. It needs the Lease, because a running backup is incomplete too.
    pub async fn prune(&self, prefix: &str, keep: usize) -> Result<Vec<String>, Error> {
        let all = self
            .list()
            .await?
            .into_iter()
            .filter(|(name, _)| name.starts_with(prefix));
        let (mut kept, mut deleted) = (0, Vec::new());
        for (name, index) in all.rev() {
            let path = format!("{name}/{INDEX}");
            // Another version of fabkube may be able to read it.
            let is_unknown = index.is_none() && self.get(&path).await?.is_some();
            kept += usize::from(index.is_some());
            if is_unknown || index.is_some() && kept <= keep {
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
    use super::super::Progress;
    use super::*;
    use std::fs;

    impl Progress for () {
        fn begin(&self, _: &str, _: u64) {}
        fn advance(&self, _: u64) {}
        fn note(&self, _: &str) {}
    }

    async fn save(store: &Store, name: &str) -> Result<Index, Error> {
        let parts = stream::iter([Ok(b"first".to_vec()), Ok(b"second".to_vec())]);
        let mut index = Index::default();
        index.volumes.push(Volume {
            folder: "peer".into(),
            parts: store.write_parts(name, "peer", parts, &()).await?,
            ..Volume::default()
        });
        store
            .put(&format!("{name}/{INDEX}"), index.to_bytes())
            .await?;
        store.index(name).await
    }

    #[tokio::test]
    async fn swapped_or_missing_part_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::folder(dir.path()).unwrap();
        let index = save(&store, "monday").await.unwrap();
        store.verify(&index, &()).await.unwrap();

        let part = |number| dir.path().join(path("monday", "peer", number));
        fs::copy(part(0), part(1)).unwrap();
        let error = store.verify(&index, &()).await.unwrap_err();
        assert!(
            error
                .to_string()
                .ends_with("000001.gz` has a wrong checksum"),
            "{error}"
        );
        fs::remove_file(part(1)).unwrap();
        let error = store.verify(&index, &()).await.unwrap_err();
        assert!(error.to_string().ends_with("is missing"), "{error}");
    }

    #[tokio::test]
    async fn a_backup_is_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::folder(dir.path()).unwrap();
        save(&store, "monday").await.unwrap();
        assert!(save(&store, "monday").await.is_err());
    }

    #[tokio::test]
    async fn retention_counts_only_complete_backups_with_the_prefix() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::folder(dir.path()).unwrap();
        for name in ["daily-0", "daily-1", "daily-2", "daily-3", "before-upgrade"] {
            save(&store, name).await.unwrap();
        }
        fs::remove_file(dir.path().join("daily-3").join(INDEX)).unwrap();
        fs::copy(
            dir.path().join(path("daily-0", "peer", 0)),
            dir.path().join("daily-0").join(INDEX),
        )
        .unwrap();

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
