//! Copies a peer's `pvtdataStore` while the peer writes to it.
//!
//! LevelDB appends to a journal, turns full journals into tables, and merges tables. Its manifest
//! names the current ones. So the journals come first: whatever has left them when the manifest is
//! read is in its tables. Tables never change, so each is fetched only once.

use super::entries::{Entry, FileReader, read_entries, to_store};
use super::leveldb::{self, Table};
use fabkube_reconcile::observed::{PrivateStore, StoreError};
use fabkube_reconcile::retry;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

const STORE_FOLDER: &str = "pvtdataStore";

/// The folder that has a folder for each channel that the peer has joined.
const CHANNELS_FOLDER: &str = "chains/chains";

/// The size of the largest store that is read while its peer runs.
pub(super) const MAX_STORE_BYTES: u64 = 1 << 30;

const ATTEMPTS: usize = 5;

/// The entries of the tables of one store that have arrived. They contain no secrets.
pub(super) type Tables = BTreeMap<Table, Arc<[Entry]>>;

/// Repeats `copy` until it succeeds. An error counts only if it comes twice in a row while no table
/// arrives: the files of a working store vanish, but never the same one again, and a line can break.
pub(super) async fn retry_while_changing(
    tables: &mut Tables,
    mut copy: impl AsyncFnMut(&mut Tables) -> Result<PrivateStore, String>,
) -> Result<PrivateStore, StoreError> {
    let mut previous_failure = None;
    for _ in 0..ATTEMPTS {
        let failure = match copy(tables).await {
            Ok(store) => return Ok(store),
            Err(reason) => (reason, tables.len()),
        };
        if previous_failure.as_ref() == Some(&failure) {
            return Err(StoreError::Unreadable(failure.0));
        }
        previous_failure = Some(failure);
        sleep(retry::MIN_DELAY).await;
    }
    Err(StoreError::KeepsChanging)
}

/// Reads the current state of a store, and keeps its tables in `tables`, also if it fails.
///
/// `fetch` gets a path below `ledgersData`. It returns the content of that file or the lines with
/// the names in that folder, or `None` if there is neither.
pub(super) async fn copy_store(
    mut fetch: impl AsyncFnMut(String) -> Result<Option<Vec<u8>>, String>,
    tables: &mut Tables,
    max_bytes: u64,
) -> Result<PrivateStore, String> {
    let channels = lines(fetch(CHANNELS_FOLDER.to_owned()).await?);
    let mut journals = BTreeMap::new();
    for name in lines(fetch(STORE_FOLDER.to_owned()).await?) {
        if let Some(Ok(number)) = name.strip_suffix(".log").map(str::parse::<u64>) {
            journals.insert(number, fetch(path_of(&name)).await?);
        }
    }
    if journals.is_empty() {
        return Err("its store has no journal".to_owned());
    }

    let name = lines(fetch(path_of("CURRENT")).await?).pop();
    let name = name.ok_or_else(|| missing("CURRENT"))?;
    let file = fetch(path_of(&name)).await?.ok_or_else(|| missing(&name))?;
    let manifest = in_background(move || leveldb::read_manifest(&file)).await?;
    let manifest = manifest.ok_or_else(|| damaged(&name))?;
    let sizes = manifest.tables.iter().map(|table| table.size);
    if sizes.fold(0, u64::saturating_add) > max_bytes {
        return Err("its store is too large to read".to_owned());
    }

    tables.retain(|table, _| manifest.tables.contains(table));
    let mut vanished_table = None;
    for table in manifest.tables {
        if tables.contains_key(&table) {
            continue;
        }
        let name = format!("{:06}.ldb", table.number);
        match fetch(path_of(&name)).await? {
            Some(file) => _ = tables.insert(table, parse(&name, file, leveldb::read_table).await?),
            // The other tables are still of use to the next attempt.
            None => _ = vanished_table.get_or_insert(name),
        }
    }
    if let Some(name) = vanished_table {
        return Err(missing(&name));
    }

    let mut files: Vec<_> = tables.values().cloned().collect();
    for (number, file) in journals.split_off(&manifest.first_journal) {
        let name = format!("{number:06}.log");
        let file = file.ok_or_else(|| missing(&name))?;
        files.push(parse(&name, file, leveldb::read_journal).await?);
    }
    let store = in_background(move || to_store(channels, &files)).await?;
    store.ok_or_else(|| "its store has an unknown format".to_owned())
}

async fn parse(name: &str, file: Vec<u8>, reader: FileReader) -> Result<Arc<[Entry]>, String> {
    let entries = in_background(move || read_entries(&file, reader)).await?;
    entries.map(Arc::from).ok_or_else(|| damaged(name))
}

/// Runs `work` on another thread, so that the Lease is renewed meanwhile.
async fn in_background<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, String> {
    spawn_blocking(work)
        .await
        .map_err(|error| error.to_string())
}

fn lines(text: Option<Vec<u8>>) -> Vec<String> {
    let text = text.unwrap_or_default();
    String::from_utf8_lossy(&text)
        .lines()
        .map(str::to_owned)
        .collect()
}

fn path_of(name: &str) -> String {
    format!("{STORE_FOLDER}/{name}")
}

fn missing(name: &str) -> String {
    format!("its file `{}` is missing", path_of(name))
}

fn damaged(name: &str) -> String {
    format!("its file `{}` is damaged", path_of(name))
}
