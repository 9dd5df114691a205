//! Turns a saved volume into tar archives, which a restore unpacks one after another. After a lost
//! connection, it sends only the current archive again.

use super::parts::CONCURRENT_PARTS;
use super::{BackupStore, Error};
use crate::plan::{BackupIndex, Entry, EntryKind, VolumeContent};
use futures_util::stream::LocalBoxStream;
use futures_util::{FutureExt, StreamExt, future, stream};
use std::iter::once;
use tar::{EntryType, Header};

/// A script that unpacks a tar archive of `$2` bytes from its input into the folder `$1`. The data
/// must be on the disk afterwards, because the next archive may be sent after a power cut.
pub(super) const UNPACK_SCRIPT: &str = r#"cd "$1"; umask 0
    [ "$2" = 0 ] || head -c "$2" | { tar -x -o -f - && cat >/dev/null; }
    sync -f . 2>/dev/null || sync"#;

/// Smaller files share an archive up to this size in bytes, which is that of Fabric's block files.
/// Starting a command for each would take longer than sending them.
const MAX_ARCHIVE_BYTES: u64 = 64 << 20;

/// The size of a header in a tar archive, in bytes. Contents are padded to a multiple of it.
const TAR_BLOCK_BYTES: usize = 512;

/// The two empty blocks at the end of a tar archive.
const END_OF_ARCHIVE: [u8; 2 * TAR_BLOCK_BYTES] = [0; 2 * TAR_BLOCK_BYTES];

/// A tar archive with some entries of a saved volume. It is built while it is sent.
pub(super) struct Archive {
    entries: Vec<Entry>,
}

impl BackupStore {
    /// The archives that together have a saved volume, in the order in which to unpack them.
    pub(super) async fn split_into_archives(
        &self,
        index: &BackupIndex,
        content: &VolumeContent,
    ) -> Result<Vec<Archive>, Error> {
        let mut archives = Vec::new();
        let mut last_archive_size = 0;
        let file_list_parts = &content.file_list_parts;
        for entry in self.read_file_list(index, file_list_parts).await? {
            let has_room = last_archive_size + entry.size <= MAX_ARCHIVE_BYTES;
            match archives.last_mut() {
                Some(Archive { entries }) if has_room => {
                    last_archive_size += entry.size;
                    entries.push(entry);
                }
                _ => {
                    last_archive_size = entry.size;
                    archives.push(Archive {
                        entries: vec![entry],
                    });
                }
            }
        }
        Ok(archives)
    }
}

impl Archive {
    /// The size of the archive in bytes.
    pub(super) fn size(&self) -> u64 {
        let entry_size = |entry: &Entry| {
            (tar_headers(entry).len() + padding(entry.size).len()) as u64 + entry.size
        };
        self.entries.iter().map(entry_size).sum::<u64>() + END_OF_ARCHIVE.len() as u64
    }

    /// The bytes of the archive, in pieces. Each part is checked again when it is read.
    pub(super) fn read<'a>(
        &'a self,
        store: &'a BackupStore,
        index: &'a BackupIndex,
    ) -> LocalBoxStream<'a, Result<Vec<u8>, Error>> {
        let ready_piece = |bytes: Vec<u8>| future::ok(bytes).boxed_local();
        let pieces = self.entries.iter().flat_map(move |entry| {
            let contents = entry
                .parts()
                .iter()
                .map(|id| store.read_intact_part(index, *id).boxed_local());
            let headers = ready_piece(tar_headers(entry));
            let trailing_zeros = ready_piece(padding(entry.size));
            once(headers).chain(contents).chain(once(trailing_zeros))
        });
        let end_marker = ready_piece(END_OF_ARCHIVE.into());
        stream::iter(pieces.chain(once(end_marker)))
            .buffered(CONCURRENT_PARTS)
            .boxed_local()
    }
}

/// The zeros that follow `size` bytes of content.
fn padding(size: u64) -> Vec<u8> {
    let remainder = usize::try_from(size % TAR_BLOCK_BYTES as u64).unwrap_or_default();
    vec![0; (TAR_BLOCK_BYTES - remainder) % TAR_BLOCK_BYTES]
}

/// The blocks before an entry's content. Its path and its target have records of their own, in the
/// format of GNU, because a header has only 100 bytes for each.
fn tar_headers(entry: &Entry) -> Vec<u8> {
    const OWNER_RWX: u32 = 0o700;

    let header_block = |kind, mode, size| {
        let mut header = Header::new_gnu();
        // BusyBox takes a header without a name for the end of the archive.
        header.as_old_mut().name[0] = b'-';
        header.set_entry_type(kind);
        header.set_mode(mode);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(entry.modified);
        header.set_size(size);
        header.set_cksum();
        header.as_bytes().to_vec()
    };
    let long_name_record = |kind, name: &[u8]| {
        let nul_terminated = [name, b"\0"].concat();
        let size = nul_terminated.len() as u64;
        let mode = 0;
        [
            header_block(kind, mode, size),
            nul_terminated,
            padding(size),
        ]
        .concat()
    };

    // Every path gets a long-name record, so the name in the header is only a placeholder.
    let mut blocks = long_name_record(EntryType::GNULongName, &entry.path);
    let (kind, mode, size) = match &entry.kind {
        // Keep folders writable, because a later archive may add files to them.
        EntryKind::Folder => (EntryType::Directory, entry.mode | OWNER_RWX, 0),
        EntryKind::File(_) => (EntryType::Regular, entry.mode, entry.size),
        EntryKind::Link(target) => {
            blocks.extend(long_name_record(EntryType::GNULongLink, target));
            (EntryType::Symlink, entry.mode, 0)
        }
    };
    blocks.extend(header_block(kind, mode, size));
    blocks
}
