//! Decodes the files of a LevelDB (leveldb `doc/table_format.md` and `doc/log_format.md`). Each
//! function returns `None` for damaged bytes. Libraries skip those, so data would seem absent.

use std::collections::BTreeMap;

const LOG_BLOCK_BYTES: usize = 32 << 10;
const LOG_HEADER_BYTES: usize = 7;
const TABLE_FOOTER_BYTES: usize = 48;
const TABLE_MAGIC: u64 = 0xdb47_7524_8b80_fb57;

/// One write of a key. Of several with the same key, that with the highest `sequence` counts.
#[derive(Clone, Copy)]
pub(super) struct Write<'a> {
    pub key: &'a [u8],
    pub sequence: u64,
    /// `None` if the key is deleted.
    pub value: Option<&'a [u8]>,
}

/// A table file, whose content never changes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Table {
    pub number: u64,
    pub size: u64,
    /// The first and the last key. They tell it from the table of an earlier database.
    key_range: [Vec<u8>; 2],
}

/// The files of which a database consists.
pub(super) struct Manifest {
    pub tables: Vec<Table>,
    /// The number of the oldest journal whose writes are not in the tables yet.
    pub first_journal: u64,
}

/// Reads a file `MANIFEST-…` (leveldb `db/version_edit.cc`).
pub(super) fn read_manifest(file: &[u8]) -> Option<Manifest> {
    let mut tables = BTreeMap::new();
    let mut first_journal = None;
    for record in log_records(file)? {
        let rest = &mut record.as_slice();
        while !rest.is_empty() {
            match varint(rest)? {
                // The comparator, and counters that only writers need.
                1 => _ = sized_bytes(rest)?,
                3 | 4 | 9 => _ = varint(rest)?,
                5 => _ = (varint(rest)?, sized_bytes(rest)?),
                2 => first_journal = Some(varint(rest)?),
                // A table is removed from a level, or added to one.
                6 => _ = tables.remove(&(varint(rest)?, varint(rest)?)),
                7 => {
                    let level = varint(rest)?;
                    let table = Table {
                        number: varint(rest)?,
                        size: varint(rest)?,
                        key_range: [sized_bytes(rest)?.to_vec(), sized_bytes(rest)?.to_vec()],
                    };
                    tables.insert((level, table.number), table);
                }
                _ => return None,
            }
        }
    }
    Some(Manifest {
        tables: tables.into_values().collect(),
        first_journal: first_journal?,
    })
}

/// Calls `visit` with each write in a file `….log` (leveldb `db/write_batch.cc`).
pub(super) fn read_journal(file: &[u8], visit: &mut dyn FnMut(Write<'_>)) -> Option<()> {
    for batch in log_records(file)? {
        let (first_sequence, rest) = batch.split_first_chunk()?;
        let (count, mut rest) = rest.split_first_chunk()?;
        for index in 0..u32::from_le_bytes(*count) {
            let is_deletion = *rest.split_off_first()? == 0;
            let key = sized_bytes(&mut rest)?;
            visit(Write {
                key,
                sequence: u64::from_le_bytes(*first_sequence).checked_add(index.into())?,
                value: if is_deletion {
                    None
                } else {
                    Some(sized_bytes(&mut rest)?)
                },
            });
        }
    }
    Some(())
}

/// Calls `visit` with each write in a file `….ldb`.
pub(super) fn read_table(file: &[u8], visit: &mut dyn FnMut(Write<'_>)) -> Option<()> {
    let footer = file.last_chunk::<TABLE_FOOTER_BYTES>()?;
    let mut locations = footer.strip_suffix(&TABLE_MAGIC.to_le_bytes())?;
    let _meta_index = table_block(file, &mut locations)?;
    let index = table_block(file, &mut locations)?;

    read_block(&index, |_, mut location| {
        read_block(&table_block(file, &mut location)?, |key, value| {
            let (key, trailer) = key.split_last_chunk::<8>()?;
            let is_deletion = trailer[0] == 0;
            visit(Write {
                key,
                sequence: u64::from_le_bytes(*trailer) >> 8,
                value: (!is_deletion).then_some(value),
            });
            Some(())
        })
    })
}

/// The records of a journal or a manifest, without a last one that is still being written.
fn log_records(file: &[u8]) -> Option<Vec<Vec<u8>>> {
    const WHOLE: u8 = 1;
    const LAST_PART: u8 = 4;

    let mut records = Vec::new();
    let mut record = Vec::new();
    for mut block in file.chunks(LOG_BLOCK_BYTES) {
        while block.len() >= LOG_HEADER_BYTES {
            let (checksum, rest) = block.split_first_chunk()?;
            let (length, rest) = rest.split_first_chunk()?;
            let (checked, rest) =
                rest.split_at_checked(1 + usize::from(u16::from_le_bytes(*length)))?;
            let (kind, part) = verify(checked, *checksum)?.split_first()?;
            record.extend(part);
            if matches!(*kind, WHOLE | LAST_PART) {
                records.push(std::mem::take(&mut record));
            }
            block = rest;
        }
    }
    Some(records)
}

/// The uncompressed block whose offset and size are at the start of `location`.
fn table_block(file: &[u8], location: &mut &[u8]) -> Option<Vec<u8>> {
    let rest = file.get(length(location)?..)?;
    let (checked, rest) = rest.split_at_checked(length(location)?.checked_add(1)?)?;
    match verify(checked, *rest.first_chunk()?)?.split_last()? {
        (0, block) => Some(block.to_vec()),
        (1, block) => snap::raw::Decoder::new().decompress_vec(block).ok(),
        _ => None,
    }
}

/// Calls `visit` with each key and value of a table's block, until it returns `None`.
fn read_block(block: &[u8], mut visit: impl FnMut(&[u8], &[u8]) -> Option<()>) -> Option<()> {
    let (rest, restart_count) = block.split_last_chunk()?;
    let restart_bytes = usize::try_from(u32::from_le_bytes(*restart_count))
        .ok()?
        .checked_mul(4)?;
    let rest = &mut rest.get(..rest.len().checked_sub(restart_bytes)?)?;

    let mut key = Vec::new();
    while !rest.is_empty() {
        // A key shares its beginning with the previous one.
        key.truncate(length(rest)?);
        let suffix_length = length(rest)?;
        let value_length = length(rest)?;
        key.extend(rest.split_off(..suffix_length)?);
        visit(&key, rest.split_off(..value_length)?)?;
    }
    Some(())
}

/// Returns `bytes` if they have this checksum, which is masked (leveldb `util/crc32c.h`).
fn verify(bytes: &[u8], checksum: [u8; 4]) -> Option<&[u8]> {
    let expected = crc32c::crc32c(bytes)
        .rotate_right(15)
        .wrapping_add(0xa282_ead8);
    (u32::from_le_bytes(checksum) == expected).then_some(bytes)
}

pub(super) fn varint(bytes: &mut &[u8]) -> Option<u64> {
    prost::encoding::decode_varint(bytes).ok()
}

fn length(bytes: &mut &[u8]) -> Option<usize> {
    varint(bytes)?.try_into().ok()
}

fn sized_bytes<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = length(bytes)?;
    bytes.split_off(..length)
}
