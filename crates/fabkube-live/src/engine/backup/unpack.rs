//! Turns a saved volume into tar archives, which a restore unpacks one after another. After a lost
//! connection, it sends only the current archive again.

use super::parts::AT_ONCE;
use super::{BackupStore, Error};
use crate::reconcile::backup::{BackupIndex, Entry, EntryKind, TarArchive, VolumeContent};
use futures_util::stream::LocalBoxStream;
use futures_util::{FutureExt, StreamExt, future, stream};
use tar::{EntryType, Header};

/// A script that unpacks a tar archive of `$2` bytes from its input into the folder `$1`. The data
/// must be on the disk afterwards, because the next archive may be sent after a power cut.
pub(super) const UNPACK: &str = r#"cd "$1"; umask 0
    [ "$2" = 0 ] || head -c "$2" | { tar -x -o -f - && cat >/dev/null; }
    sync -f . 2>/dev/null || sync"#;

/// Smaller files share an archive up to this size in bytes, which is that of Fabric's block files.
/// Starting a command for each would take longer than sending them.
const ARCHIVE_SIZE: u64 = 64 << 20;

/// The size of a header in a tar archive, in bytes. Contents are padded to a multiple of it.
const BLOCK: usize = 512;

/// The two empty blocks at the end of a tar archive.
const END: [u8; 2 * BLOCK] = [0; 2 * BLOCK];

/// A tar archive with a part of a saved volume.
pub(super) enum Archive<'a> {
    /// An archive that is built from these entries while it is sent.
    Entries(Vec<Entry>),
    /// The only archive of a volume in a backup of format 2.
    Stored(&'a TarArchive),
}

impl BackupStore {
    /// The archives that together have a saved volume, in the order in which to unpack them.
    pub(super) async fn archives<'a>(
        &self,
        index: &BackupIndex,
        content: &'a VolumeContent,
    ) -> Result<Vec<Archive<'a>>, Error> {
        let list = match content {
            VolumeContent::Files { list, .. } => list,
            VolumeContent::Tar(archive) => return Ok(vec![Archive::Stored(archive)]),
        };
        let mut archives = Vec::new();
        let mut size = 0;
        for entry in self.entries(index, list).await? {
            size += entry.size;
            match archives.last_mut() {
                Some(Archive::Entries(entries)) if size <= ARCHIVE_SIZE => entries.push(entry),
                _ => {
                    size = entry.size;
                    archives.push(Archive::Entries(vec![entry]));
                }
            }
        }
        Ok(archives)
    }
}

impl Archive<'_> {
    /// The size of the archive in bytes.
    pub(super) fn size(&self) -> u64 {
        match self {
            Self::Entries(entries) => {
                let size = |entry: &Entry| {
                    (headers(entry).len() + padding(entry.size).len()) as u64 + entry.size
                };
                entries.iter().map(size).sum::<u64>() + END.len() as u64
            }
            Self::Stored(archive) => archive.size(),
        }
    }

    /// The bytes of the archive, in pieces. Each part is checked again when it is read.
    pub(super) fn read<'a>(
        &'a self,
        store: &'a BackupStore,
        index: &'a BackupIndex,
    ) -> LocalBoxStream<'a, Result<Vec<u8>, Error>> {
        let entries = match self {
            Self::Entries(entries) => entries,
            Self::Stored(archive) => return store.read_archive(index, archive).boxed_local(),
        };
        let ready = |bytes: Vec<u8>| future::ok(bytes).boxed_local();
        let pieces = entries.iter().flat_map(move |entry| {
            let parts = entry.parts().iter();
            let contents = parts.map(|id| store.content(index, *id).boxed_local());
            let start = [ready(headers(entry))].into_iter();
            start.chain(contents).chain([ready(padding(entry.size))])
        });
        stream::iter(pieces.chain([ready(END.into())]))
            .buffered(AT_ONCE)
            .boxed_local()
    }
}

/// The zeros that follow `size` bytes of content.
fn padding(size: u64) -> Vec<u8> {
    let rest = usize::try_from(size % BLOCK as u64).unwrap_or_default();
    vec![0; (BLOCK - rest) % BLOCK]
}

/// The blocks before an entry's content. Its path and its target have records of their own, in the
/// format of GNU, because a header has only 100 bytes for each.
fn headers(entry: &Entry) -> Vec<u8> {
    let header = |kind, mode, size| {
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
    let long = |kind, text: &[u8]| {
        let size = text.len() as u64 + 1;
        [&header(kind, 0, size), text, &[0], &padding(size)].concat()
    };

    let mut blocks = long(EntryType::GNULongName, &entry.path);
    match &entry.kind {
        // A later archive may have to write into the folder.
        EntryKind::Folder => blocks.extend(header(EntryType::Directory, entry.mode | 0o700, 0)),
        EntryKind::File(_) => blocks.extend(header(EntryType::Regular, entry.mode, entry.size)),
        EntryKind::Link(target) => {
            blocks.extend(long(EntryType::GNULongLink, target));
            blocks.extend(header(EntryType::Symlink, entry.mode, 0));
        }
    }
    blocks
}
