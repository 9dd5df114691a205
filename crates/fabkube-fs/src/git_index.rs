//! The names of tracked files in `.git/index` (gitformat-index(5)), for machines where git is
//! missing or refuses to answer. This is common in containers.

use std::path::PathBuf;

/// The length of a SHA-1 hash, in bytes.
const HASH_LENGTH: usize = 20;

/// The signature, the version and the number of entries have four bytes each.
const HEADER_LENGTH: usize = 12;

/// The offset of the flags in an entry, which starts with ten 32-bit numbers and a hash.
const FLAGS_OFFSET: usize = 40 + HASH_LENGTH;

/// The bits of an entry's flags that hold the length of its name.
const NAME_LENGTH_MASK: usize = 0xfff;
const EXTENDED_FLAG: usize = 0x4000;

const SIGNATURE: &[u8] = b"DIRC";

/// Each entry is padded with NUL bytes to a multiple of this length.
const ENTRY_ALIGNMENT: usize = 8;

/// An extension starts with its signature and its length, which have four bytes each.
const EXTENSION_HEADER_LENGTH: usize = 8;

/// The paths of the tracked files in the bytes of `.git/index`. `None` unless the index has git's
/// default format: version 2 or 3, with SHA-1.
pub(crate) fn tracked_paths(index: &[u8]) -> Option<Vec<PathBuf>> {
    let (header, mut rest) = index.split_at_checked(HEADER_LENGTH)?;
    let version = read_big_endian(&header[4..8]);
    let entry_count = read_big_endian(&header[8..]);
    if !header.starts_with(SIGNATURE) || !matches!(version, 2 | 3) {
        return None;
    }

    let mut paths = Vec::new();
    for _ in 0..entry_count {
        let (path, after_entry) = split_entry(rest)?;
        paths.push(path);
        rest = after_entry;
    }

    let is_only_checksum_left = skip_optional_extensions(rest)?.len() == HASH_LENGTH;
    is_only_checksum_left.then_some(paths)
}

/// The path of the first entry, and the bytes after that entry.
fn split_entry(entries: &[u8]) -> Option<(PathBuf, &[u8])> {
    const FLAGS_LENGTH: usize = 2;
    const EXTENDED_FLAGS_LENGTH: usize = 2;

    let flags_end = FLAGS_OFFSET + FLAGS_LENGTH;
    let flags = read_big_endian(entries.get(FLAGS_OFFSET..flags_end)?);
    let has_extended_flags = flags & EXTENDED_FLAG != 0;
    let name_start = if has_extended_flags {
        flags_end + EXTENDED_FLAGS_LENGTH
    } else {
        flags_end
    };
    let name = entries
        .get(name_start..)?
        .split(|byte| *byte == b'\0')
        .next()?;
    let declared_name_length = flags & NAME_LENGTH_MASK;
    if name.len() != declared_name_length {
        return None;
    }

    let path = PathBuf::from(String::from_utf8_lossy(name).into_owned());
    let length_with_nul = name_start + name.len() + 1;
    let padded_length = length_with_nul.next_multiple_of(ENTRY_ALIGNMENT);
    Some((path, entries.get(padded_length..)?))
}

fn skip_optional_extensions(mut rest: &[u8]) -> Option<&[u8]> {
    // Only extensions in upper case may be skipped. A split or a sparse index has others.
    while rest.len() > HASH_LENGTH && rest[0].is_ascii_uppercase() {
        let (extension_header, after_header) = rest.split_at(EXTENSION_HEADER_LENGTH);
        let extension_length = read_big_endian(&extension_header[4..]);
        rest = after_header.get(extension_length..)?;
    }
    Some(rest)
}

fn read_big_endian(bytes: &[u8]) -> usize {
    bytes
        .iter()
        .fold(0, |sum, byte| (sum << 8) | usize::from(*byte))
}
