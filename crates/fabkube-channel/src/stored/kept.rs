//! Genesis blocks that were replaced. They stay in the store, because `render` cannot know whether
//! a network has started with one of them.

use super::genesis::{BlockContent, read_genesis_block, sha256, without_peer_metadata};
use fabkube_diagnostics::{Code, Problems, Stop};
use fabkube_fs::{Dir, FileMode};
use fabkube_network::{Channel, Network};
use fabkube_project::lock::Lock;
use fabkube_project::store::Store;
use fabric_proto::common::Block;
use std::path::{Path, PathBuf};

/// The beginning of the names of the folders with kept blocks.
const FOLDER_PREFIX: &str = "replaced-";

/// A replaced genesis block that the lock file lists.
#[derive(Clone, Debug)]
pub struct KeptBlock {
    /// The full path of the block's file, for messages.
    pub path: PathBuf,
    pub bytes: Vec<u8>,
    /// `sha256:` and the hex SHA-256 of the bytes, as in the lock file and the marks of volumes.
    pub fingerprint: String,
    /// The hash of the block's data, by which ledgers and backups know it.
    pub data_hash: Vec<u8>,
    pub content: BlockContent,
}

/// Reads the kept blocks of the network's channels, newest first. A file that the lock file does
/// not list, or that is not a genesis block of its channel, is skipped.
pub fn kept_blocks(network: &Network, store: &Store, lock: &Lock) -> Result<Vec<KeptBlock>, Stop> {
    let mut blocks = Vec::new();
    if lock.replaced_blocks.is_empty() {
        return Ok(blocks);
    }

    for folder in kept_folders(store)? {
        for channel in network.channels_with_block() {
            let file = Path::new(&folder).join(channel.artifact_file());
            if let Some(bytes) = store.read(&file)?.map(without_peer_metadata)
                && let Ok(content) = read_genesis_block(&bytes)
                && content.channel == channel.name
            {
                blocks.push(KeptBlock {
                    path: store.path(&file),
                    fingerprint: sha256(&bytes),
                    data_hash: Block::from_bytes(&bytes).unwrap_or_default().data_hash(),
                    bytes,
                    content,
                });
            }
        }
    }

    let age = |block: &KeptBlock| {
        lock.replaced_blocks
            .iter()
            .rev()
            .position(|hash| *hash == block.fingerprint)
    };
    blocks.retain(|block| age(block).is_some());
    blocks.sort_by_key(age);
    Ok(blocks)
}

fn kept_folders(store: &Store) -> Result<Vec<String>, Stop> {
    let mut folders = store.list(Dir::itself())?;
    folders.retain(|name| name.starts_with(FOLDER_PREFIX));
    Ok(folders)
}

fn folder_for(fingerprint: &str) -> String {
    let mut hash = fingerprint.replace("sha256:", "");
    hash.retain(|c| c.is_ascii_hexdigit());
    format!("{FOLDER_PREFIX}{hash:.12}")
}

/// Warns of each replaced block that the lock file lists and the store lacks, as after
/// `git commit -a`.
pub fn warn_of_missing_kept_blocks(
    store: &Store,
    lock: &Lock,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut missing = lock.kept_fingerprints();
    for folder in kept_folders(store)? {
        for name in store.list(Path::new(&folder)).unwrap_or_default() {
            if let Ok(Some(bytes)) = store.read(&Path::new(&folder).join(name)) {
                missing.remove(&sha256(&without_peer_metadata(bytes)));
            }
        }
    }

    for fingerprint in missing {
        let folder = store.path(folder_for(&fingerprint).as_ref());
        let message = format!(
            "the replaced genesis block in `{}` is missing, but a network may run with it",
            folder.display()
        );
        let help = format!(
            "commit that folder on the computer that has it, or restore it from git (`fabkube explain FK1124`)\n\
             if no network has started with it, remove `{}` from `replacedBlocks`",
            fingerprint.escape_debug()
        );
        problems.report_at(
            Code::KeptBlockMissing,
            &fabkube_project::lock::place(),
            message,
            help,
        );
    }
    Ok(())
}

/// Makes `bytes` the genesis block of a channel in the store and the lock file, and keeps the old
/// block. Returns the full path of that copy; `None` if the store had no other block.
pub fn replace_genesis_block(
    channel: &Channel,
    bytes: &[u8],
    store: &Store,
    lock: &mut Lock,
) -> Result<Option<PathBuf>, Stop> {
    let file = PathBuf::from(channel.artifact_file());
    lock.switch_block(&channel.name, &sha256(bytes));

    let mut kept_path = None;
    if let Some(old_block) = store.read(&file)?.map(without_peer_metadata) {
        if old_block == bytes {
            return Ok(None);
        }
        kept_path = Some(keep(&old_block, &file, store)?);
    }
    store.replace(&file, bytes)?;
    Ok(kept_path)
}

/// Copies a block to a folder that is named after its hash. So a Job can tell the path from the
/// mark of a volume, and two branches keep the same block in the same place.
fn keep(block: &[u8], file: &Path, store: &Store) -> Result<PathBuf, Stop> {
    let folder = folder_for(&sha256(block));
    let mut copy = Path::new(&folder).join(file);
    match store.read(&copy)? {
        Some(existing) if existing == block => return Ok(store.path(&copy)),
        Some(_) => copy = store.unused_dated_folder(&folder)?.join(file),
        None => {}
    }
    store.add(&copy, block, FileMode::Public)?;
    Ok(store.path(&copy))
}
