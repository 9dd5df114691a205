//! The pool in a store: the parts that all backups of one network and key share.

use super::origin::{Author, Origin};
use super::parts::{self, MAX_PART_FILE_BYTES};
use super::{BackupStore, Error, delete_command};
use crate::plan::{BackupIndex, KeyedHash, VolumeIds};
use fabkube_crypto::BackupKey;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::advice;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::Mutex;

/// How the name of a pool's folder begins. The name of a backup cannot contain `=`.
pub(super) const POOL_PREFIX: &str = "parts=";

/// The extension of a part's file.
const PART_EXTENSION: &str = "gz.age";

/// The extension of the file that flags a part as damaged.
const DAMAGE_FLAG_EXTENSION: &str = "damaged";

/// The path of a pool's folder in its store.
pub(crate) fn pool_folder(pool: KeyedHash) -> String {
    format!("{POOL_PREFIX}{pool}")
}

/// The path of a part's file in its store.
pub(super) fn part_path(pool: KeyedHash, id: KeyedHash) -> String {
    format!("{}/{id}.{PART_EXTENSION}", pool_folder(pool))
}

fn damage_flag_path(pool: KeyedHash, id: KeyedHash) -> String {
    format!("{}/{id}.{DAMAGE_FLAG_EXTENSION}", pool_folder(pool))
}

/// The IDs in the names of a pool's files.
#[derive(Default)]
struct PoolFiles {
    /// The size in bytes of each part's file, by the part's ID.
    part_sizes: BTreeMap<KeyedHash, u64>,
    damaged_parts: BTreeSet<KeyedHash>,
}

/// A pool that is open for writing one backup. The caller must hold the network's Leases, because
/// another run could otherwise free the new parts before the backup's index names them.
pub(super) struct Pool<'a> {
    store: &'a BackupStore,
    key: &'a BackupKey,
    origin: Origin,
    /// The volumes whose copies are finished.
    volume_ids: RefCell<VolumeIds>,
    files: RefCell<PoolFiles>,
    /// The parts that the backup needs.
    needed_parts: RefCell<BTreeSet<KeyedHash>>,
    /// How many bytes this backup has written to the store.
    bytes_written: Cell<u64>,
    /// The lock that a volume holds while it sends a batch of parts. Volumes take turns, so that
    /// memory does not grow with their number, and blocks that peers share are sent only once.
    pub(super) transfer_lock: Mutex<()>,
}

impl<'a> Pool<'a> {
    /// Lists the pool of a network. It includes the parts that failed backups have left, but not
    /// those whose size shows them to be damaged.
    pub(super) async fn open(store: &'a BackupStore, origin: Origin) -> Result<Self, Error> {
        let mut files = store.pool_files(origin.pool_id).await?;
        let wrong_size_parts = store.parts_with_wrong_size(origin.pool_id, &files).await?;
        // Treat parts with a wrong size as missing, so that they are uploaded again if needed.
        files.part_sizes.retain(|id, size| {
            parts::is_plausible_file_size(*size) && !wrong_size_parts.contains(id)
        });
        Ok(Self {
            store,
            key: store.required_key()?,
            origin,
            volume_ids: RefCell::default(),
            files: RefCell::new(files),
            needed_parts: RefCell::default(),
            bytes_written: Cell::default(),
            transfer_lock: Mutex::default(),
        })
    }

    /// The ID of a part with `size` bytes, whose SHA-256 hash is `sha256`, in hex.
    pub(super) fn part_id(&self, size: usize, sha256: &str) -> KeyedHash {
        KeyedHash::for_part(self.key, size, sha256)
    }

    /// Whether the pool has each of these parts, and none is flagged as damaged.
    pub(super) fn has_parts(&self, ids: &[KeyedHash]) -> bool {
        let files = self.files.borrow();
        ids.iter()
            .all(|id| files.part_sizes.contains_key(id) && !files.damaged_parts.contains(id))
    }

    /// How many bytes [`Self::add`] has written to the store.
    pub(super) fn bytes_written(&self) -> u64 {
        self.bytes_written.get()
    }

    /// Writes a part, unless the pool has it, and returns its ID. Replacing a damaged part also
    /// repairs the older backups that need it.
    pub(super) async fn add(&self, content: Vec<u8>) -> Result<KeyedHash, Error> {
        let key = self.key.clone();
        let compute_id = move |content: &[u8]| parts::part_id(content, &key);
        let (id, content) = parts::run_in_worker(content, compute_id).await?;
        if self.has_parts(&[id]) {
            return Ok(id);
        }

        let file = parts::pack(content, id, self.key).await?;
        let size = file.len() as u64;
        self.store
            .put(&part_path(self.origin.pool_id, id), file)
            .await?;
        self.bytes_written.set(self.bytes_written() + size);
        self.files.borrow_mut().part_sizes.insert(id, size);

        let was_flagged_as_damaged = self.files.borrow_mut().damaged_parts.remove(&id);
        if was_flagged_as_damaged {
            // A failure is harmless: the next backup would just upload the part again.
            let _ = self
                .store
                .delete_files(&[damage_flag_path(self.origin.pool_id, id)])
                .await;
        }
        Ok(id)
    }

    /// Notes that the backup needs these parts.
    pub(super) fn record_needed<'i>(&self, ids: impl Iterator<Item = &'i KeyedHash>) {
        self.needed_parts.borrow_mut().extend(ids);
    }

    /// The size in bytes of a part's file; `None` if the pool lacks it.
    fn file_size(&self, id: KeyedHash) -> Option<u64> {
        self.files.borrow().part_sizes.get(&id).copied()
    }

    /// Notes that the backup has the volume of this claim, which has this token.
    pub(super) fn record_volume(&self, claim: &NamespacedName, token: &str) {
        let claim = KeyedHash::for_claim(self.key, claim);
        let claim_uid = self.origin.claims.get(&claim).map_or("", String::as_str);
        let id = KeyedHash::for_volume(self.key, claim_uid, token);
        self.volume_ids.borrow_mut().insert(claim, id);
    }

    /// Completes the backup: adds its parts and the IDs of its volumes to `index`, and writes that.
    /// Fails if a part has vanished or was cut off meanwhile, such as by a store's rule for expiry.
    pub(super) async fn commit(&self, index: &mut BackupIndex) -> Result<(), Error> {
        index.pool = self.origin.pool_id;
        index.claim_uids = self.origin.claim_uids();
        index.parts.clone_from(&self.needed_parts.borrow());
        index.volume_ids.clone_from(&self.volume_ids.borrow());
        index.file_sizes = index
            .parts
            .iter()
            .map(|id| self.file_size(*id).unwrap_or_default())
            .collect();

        // Accept any plausible size, because another cluster may have rewritten the same parts.
        let mut stored_parts = self.store.pool_files(index.pool).await?.part_sizes;
        stored_parts.retain(|_, size| parts::is_plausible_file_size(*size));
        if let Some(id) = index.parts.iter().find(|id| !stored_parts.contains_key(id)) {
            return Err(Error::Failed(format!(
                "somebody else has deleted or damaged `{}` in the store during the backup",
                part_path(index.pool, *id)
            )));
        }
        self.store.put_index(index).await
    }
}

/// A part, as it was read from a pool.
pub(super) enum StoredPart {
    /// The part is intact, and has this content.
    Intact(Vec<u8>),
    Missing,
    Damaged,
}

impl BackupStore {
    async fn pool_files(&self, pool_id: KeyedHash) -> Result<PoolFiles, Error> {
        let mut files = PoolFiles::default();
        for (path, size) in self.list_files(&pool_folder(pool_id)).await? {
            let (_folder, file_name) = path.split_once('/').unwrap_or_default();
            let (part_id, extension) = file_name.split_once('.').unwrap_or_default();
            match (part_id.parse(), extension) {
                (Ok(part_id), PART_EXTENSION) => {
                    files.part_sizes.insert(part_id, size);
                }
                (Ok(part_id), DAMAGE_FLAG_EXTENSION) => {
                    files.damaged_parts.insert(part_id);
                }
                _ => {}
            }
        }
        Ok(files)
    }

    /// The parts whose files have none of the sizes that backups have recorded for them.
    async fn parts_with_wrong_size(
        &self,
        pool_id: KeyedHash,
        files: &PoolFiles,
    ) -> Result<BTreeSet<KeyedHash>, Error> {
        let mut matching_parts = BTreeSet::new();
        let mut mismatched_parts = BTreeSet::new();
        for backup_name in self.backup_names().await? {
            // An unreadable old backup must not prevent a new one.
            if let Ok(Some(index_file)) = self.find_index(&backup_name).await
                && index_file.pool == pool_id
                && index_file
                    .authenticate(&backup_name, self.key.as_ref())
                    .is_ok()
            {
                for (part_id, recorded_size) in
                    index_file.parts.iter().zip(&index_file.summary.file_sizes)
                {
                    if files.part_sizes.get(part_id) == Some(recorded_size) {
                        matching_parts.insert(*part_id);
                    } else {
                        mismatched_parts.insert(*part_id);
                    }
                }
            }
        }

        // A part gets another size when it is written again, so one matching record is enough.
        Ok(mismatched_parts
            .difference(&matching_parts)
            .copied()
            .collect())
    }

    /// The IDs of all parts that a pool lists, whether they are intact or not.
    pub(super) async fn stored_parts(&self, pool: KeyedHash) -> Result<BTreeSet<KeyedHash>, Error> {
        Ok(self
            .pool_files(pool)
            .await?
            .part_sizes
            .into_keys()
            .collect())
    }

    /// Reads and checks a part of a pool.
    pub(super) async fn read_part(
        &self,
        pool: KeyedHash,
        id: KeyedHash,
    ) -> Result<StoredPart, Error> {
        let Some(file) = self.get(&part_path(pool, id), MAX_PART_FILE_BYTES).await? else {
            return Ok(StoredPart::Missing);
        };
        let content = parts::unpack(file, id, self.required_key()?).await?;
        Ok(content.map_or(StoredPart::Damaged, StoredPart::Intact))
    }

    /// Flags a part as damaged, so that the next backup writes it again. The part stays, because
    /// it may only have been damaged on its way here.
    pub(super) async fn flag_as_damaged(
        &self,
        pool: KeyedHash,
        id: KeyedHash,
    ) -> Result<(), Error> {
        self.put(&damage_flag_path(pool, id), b"damaged\n".into())
            .await
    }

    /// The parts of this run's pool that a backup needs. Fails with [`Error::Refused`] if that
    /// cannot be known.
    async fn parts_needed_by(
        &self,
        name: &str,
        own_origin: &Origin,
    ) -> Result<BTreeSet<KeyedHash>, Error> {
        let Some(index_file) = self.find_index(name).await? else {
            if self.author(name, own_origin).await? == Author::OtherCluster {
                let reason = "is incomplete, and another cluster may still be writing it";
                return Err(BackupIndex::unusable_problem(name, reason).into());
            }
            return Ok(BTreeSet::new());
        };

        let key = self.required_key()?;
        // `pool` is not authenticated yet, so an index that claims our key is checked too.
        let may_use_pool =
            index_file.pool == own_origin.pool_id || index_file.is_encrypted_for(key);
        if !may_use_pool {
            return Ok(BTreeSet::new());
        }
        index_file.authenticate(name, Some(key))?;
        Ok(index_file.parts)
    }

    /// Deletes the parts of a network's pool that no backup needs. The caller must hold all Leases
    /// of the network. Fails without deleting anything if an index may belong to this pool, but
    /// cannot be authenticated, or if another cluster may be writing a backup.
    pub(crate) async fn free_unused_parts(&self, own_origin: &Origin) -> Result<(), Error> {
        let pool_id = own_origin.pool_id;
        let mut unused_files = self.pool_files(pool_id).await?;
        for name in self.backup_names().await? {
            let needed_parts = match self.parts_needed_by(&name, own_origin).await {
                Err(Error::Refused(problem)) => {
                    let help = advice!(
                        "if that backup is neither under way nor needed, run {}",
                        delete_command(&name)
                    );
                    return Err(problem.help(help).into());
                }
                result => result?,
            };
            unused_files
                .part_sizes
                .retain(|id, _| !needed_parts.contains(id));
            unused_files
                .damaged_parts
                .retain(|id| !needed_parts.contains(id));
        }

        // A damaged part must not outlive its flag, so the flags are deleted afterwards.
        let part_paths: Vec<_> = unused_files
            .part_sizes
            .keys()
            .map(|id| part_path(pool_id, *id))
            .collect();
        self.delete_files(&part_paths).await?;
        let flag_paths: Vec<_> = unused_files
            .damaged_parts
            .iter()
            .map(|id| damage_flag_path(pool_id, *id))
            .collect();
        self.delete_files(&flag_paths).await?;
        self.delete_temporary_files(&pool_folder(pool_id)).await
    }
}
