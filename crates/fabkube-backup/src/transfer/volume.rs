//! Copies one volume into the pool, in passes. Each pass reads only the files that may have changed
//! since the one before, so the last pass, for which the node is stopped, is short.

use super::parts::CONCURRENT_PARTS;
use super::pool::Pool;
use super::shell::{Connection, FilePart, ListedEntry, NodeState, Shell};
use super::{Error, ProgressRef};
use crate::plan::{Entry, EntryKind, KeyedHash, PART_SIZE, VolumeContent};
use fabkube_desired::NamespacedName;
use futures_util::{TryStreamExt, stream};
use rand_core::{OsRng, RngCore};
use std::cell::Cell;
use std::collections::BTreeSet;

/// How many parts are requested at once, so that the latency of the API server matters little.
const PARTS_PER_REQUEST: usize = 32;

/// A volume's token is stored in the name of an empty file, after this prefix.
const TOKEN_FILE_PREFIX: &str = "fabkube-series-";

/// The folder with a peer's blocks. It has the token, because emptying a peer keeps other folders.
const PEER_BLOCKS_FOLDER: &str = "./ledgersData/chains";

/// What is known of a volume's content. A pass that has failed keeps what it has read.
pub(super) struct VolumeCopy {
    claim: NamespacedName,
    /// The entries at the start of the last pass, sorted by path, with the parts read so far.
    entries: Vec<ListedEntry>,
    /// How many bytes of this volume have been written to the store.
    bytes_written: Cell<u64>,
}

impl VolumeCopy {
    /// The copy of the volume with this claim, before its first pass.
    pub(super) fn new(claim: NamespacedName) -> Self {
        Self {
            claim,
            entries: Vec::new(),
            bytes_written: Cell::default(),
        }
    }

    /// How many bytes of the volume have been read or written. It shows whether a copy advances.
    pub(super) fn bytes_transferred(&self) -> u64 {
        let bytes_read = |entry: &Entry| entry.size - unread_bytes(entry);
        self.entries()
            .map(bytes_read)
            .fold(self.bytes_written.get(), u64::saturating_add)
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().map(|listed_entry| &listed_entry.entry)
    }

    /// Lists the volume, hashes the files that may have changed, and adds their new parts to the
    /// pool. Returns how many bytes it had to hash.
    pub(super) async fn copy_changed_files(
        &mut self,
        shell: &mut Shell<impl Connection>,
        node_state: NodeState,
        pool: &Pool<'_>,
        progress: ProgressRef<'_>,
    ) -> Result<u64, Error> {
        let is_first_pass = self.entries.is_empty();
        let description = match node_state {
            _ if is_first_pass => format!("saving {}", self.claim),
            NodeState::Running => format!("catching up with {}", self.claim),
            NodeState::Stopped => format!("saving the latest files of {}", self.claim),
        };

        self.replace_entries(shell.list(node_state).await?, pool);

        let total_bytes = self
            .entries()
            .map(unread_bytes)
            .fold(0, u64::saturating_add);
        progress.begin_concurrent(&description, total_bytes);

        let mut resume_index = 0;
        loop {
            let (entry_indices, parts): (Vec<_>, Vec<_>) = self
                .unread_parts(resume_index)
                .take(PARTS_PER_REQUEST)
                .unzip();
            let Some(&last_entry_index) = entry_indices.last() else {
                return Ok(total_bytes);
            };
            let saved_part_ids = save_parts(shell, &parts, pool, &self.bytes_written).await?;
            progress.advance(parts.iter().map(|part| part.size() as u64).sum());
            for (entry_index, id) in entry_indices.into_iter().zip(saved_part_ids) {
                if let EntryKind::File(part_ids) = &mut self.entries[entry_index].entry.kind {
                    part_ids.push(id);
                }
            }
            // The last entry may have more parts.
            resume_index = last_entry_index;
        }
    }

    /// Replaces the entries with a newer list. A file keeps its parts only if it has certainly not
    /// changed, and if the pool has received them.
    fn replace_entries(&mut self, mut new_entries: Vec<ListedEntry>, pool: &Pool<'_>) {
        for old in std::mem::take(&mut self.entries) {
            let search_result =
                new_entries.binary_search_by(|new| new.entry.path.cmp(&old.entry.path));
            let Ok(position) = search_result else {
                continue;
            };
            let new = &mut new_entries[position];
            // A file has no stamp if it was changed too recently for another change to show.
            let is_unchanged = old.change_stamp.is_some()
                && old.change_stamp == new.change_stamp
                && old.entry.size == new.entry.size
                && old.entry.modified == new.entry.modified;
            if is_unchanged && pool.has_parts(old.entry.parts()) {
                // The kind holds the IDs of the parts that are already saved.
                new.entry.kind = old.entry.kind;
            }
        }
        self.entries = new_entries;
    }

    /// The parts that have no ID yet, each with the position of its file, from `first_position` on.
    fn unread_parts(&self, first_position: usize) -> impl Iterator<Item = (usize, FilePart<'_>)> {
        self.entries
            .iter()
            .enumerate()
            .skip(first_position)
            .flat_map(|(position, listed_entry)| {
                let file = &listed_entry.entry;
                let unread_numbers = file.parts().len()..file.expected_part_count();
                unread_numbers.map(move |number| (position, FilePart { file, number }))
            })
    }

    /// Returns the volume's token, and gives it a random one if it has none. The token's file is
    /// left out of the backup, so a restore ends the series of backups, as emptying the volume does.
    async fn take_or_create_series_token(
        &mut self,
        shell: &mut Shell<impl Connection>,
    ) -> Result<String, Error> {
        let is_peer = self
            .entries()
            .any(|entry| entry.path == PEER_BLOCKS_FOLDER.as_bytes());
        // The token must vanish with the blocks, and emptying a peer keeps its other folders.
        let folder = if is_peer { PEER_BLOCKS_FOLDER } else { "." };
        let prefix = format!("{folder}/{TOKEN_FILE_PREFIX}");

        let tokens: Vec<_> = self
            .entries()
            .filter_map(|entry| entry.path.strip_prefix(prefix.as_bytes()))
            .collect();
        if tokens.is_empty() {
            // Failing to create the file is safe: the next backup then just starts a new series.
            let token = format!("{:016x}", OsRng.next_u64());
            shell
                .try_to_create(format!("{prefix}{token}").as_bytes())
                .await?;
            return Ok(token);
        }

        // There can be several tokens if files were copied from another volume, so combine them.
        let token = String::from_utf8_lossy(&tokens.concat()).into_owned();
        // Token files are left out of the backup, so that a restore starts a new series.
        self.entries
            .retain(|listed_entry| !listed_entry.entry.path.starts_with(prefix.as_bytes()));
        Ok(token)
    }

    /// Makes the last pass, for which the node must be stopped, and adds the volume's list to the
    /// pool. Fails if a file cannot be read, or still changes.
    pub(super) async fn finish(
        &mut self,
        shell: &mut Shell<impl Connection>,
        pool: &Pool<'_>,
        progress: ProgressRef<'_>,
    ) -> Result<VolumeContent, Error> {
        self.copy_changed_files(shell, NodeState::Stopped, pool, progress)
            .await?;
        if let Some(file) = self.entries().find(|file| !pool.has_parts(file.parts())) {
            return Err(Error::Failed(format!(
                "`{}` in `{}` cannot be read, or has changed while its node was stopped",
                String::from_utf8_lossy(&file.path),
                self.claim
            )));
        }

        for ListedEntry { entry, .. } in &mut self.entries {
            if let EntryKind::Link(target) = &mut entry.kind {
                *target = shell.read_link(&entry.path).await?;
            }
        }

        let series_token = self.take_or_create_series_token(shell).await?;
        pool.record_volume(&self.claim, &series_token);

        let file_list: String = self.entries().map(Entry::to_line).collect();
        let mut file_list_parts = Vec::new();
        for part in file_list.as_bytes().chunks(PART_SIZE) {
            file_list_parts.push(pool.add(part.to_vec()).await?);
        }
        pool.record_needed(
            self.entries()
                .flat_map(Entry::parts)
                .chain(&file_list_parts),
        );
        let size = self
            .entries()
            .map(|entry| entry.size)
            .fold(0, u64::saturating_add);
        Ok(VolumeContent {
            size,
            file_list_parts,
        })
    }
}

/// How many bytes of a file have no part yet.
fn unread_bytes(entry: &Entry) -> u64 {
    entry.size_after(entry.parts().len())
}

/// Hashes parts in the volume, copies those that the pool lacks, and returns the IDs of the hashes.
/// If a part has changed in between, or cannot be read, the pool still lacks its ID afterwards.
async fn save_parts(
    shell: &mut Shell<impl Connection>,
    parts: &[FilePart<'_>],
    pool: &Pool<'_>,
    bytes_of_this_volume: &Cell<u64>,
) -> Result<Vec<KeyedHash>, Error> {
    let part_ids: Vec<_> = parts
        .iter()
        .zip(shell.digests(parts).await?)
        .map(|(part, digest)| pool.part_id(part.size(), &digest))
        .collect();
    if pool.has_parts(&part_ids) {
        return Ok(part_ids);
    }

    // While this lock is held, all bytes that the pool writes are from this volume.
    let _guard = pool.transfer_lock.lock().await;
    let bytes_of_other_volumes = pool
        .bytes_written()
        .saturating_sub(bytes_of_this_volume.get());

    let mut seen_ids = BTreeSet::new();
    let mut new_parts = Vec::new();
    for (part, id) in parts.iter().zip(&part_ids) {
        if !pool.has_parts(&[*id]) && seen_ids.insert(*id) {
            new_parts.push(*part);
        }
    }

    shell.request_contents(&new_parts).await?;
    let contents = stream::try_unfold(
        (shell, new_parts.into_iter()),
        async |(shell, mut pending_parts)| {
            let Some(part) = pending_parts.next() else {
                return Ok(None);
            };
            let content = shell.receive_content(part).await?;
            Ok(Some((content, (shell, pending_parts))))
        },
    );
    contents
        .try_for_each_concurrent(CONCURRENT_PARTS, async |content| {
            pool.add(content).await?;
            bytes_of_this_volume.set(pool.bytes_written() - bytes_of_other_volumes);
            Ok::<_, Error>(())
        })
        .await?;
    Ok(part_ids)
}
