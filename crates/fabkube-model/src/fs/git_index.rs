//! The names of tracked files in `.git/index` (gitformat-index(5)), for machines where git is
//! missing or refuses to answer. This is common in containers.

use std::path::PathBuf;

/// The length of a SHA-1 hash, in bytes.
const HASH: usize = 20;

/// The offset of the flags in an entry, which starts with ten 32-bit numbers and a hash.
const BEFORE_FLAGS: usize = 40 + HASH;

/// The bits of an entry's flags that hold the length of its name.
const NAME_LENGTH: usize = 0xfff;
const HAS_MORE_FLAGS: usize = 0x4000;

/// The paths of the tracked files in the bytes of `.git/index`. `None` unless the index has git's
/// default format: version 2 or 3, with SHA-1.
pub(super) fn names(index: &[u8]) -> Option<Vec<PathBuf>> {
    let (header, mut rest) = index.split_at_checked(12)?;
    if !header.starts_with(b"DIRC") || !matches!(number(&header[4..8]), 2 | 3) {
        return None;
    }
    let mut names = Vec::new();
    for _ in 0..number(&header[8..]) {
        let flags = number(rest.get(BEFORE_FLAGS..BEFORE_FLAGS + 2)?);
        let start = BEFORE_FLAGS + if flags & HAS_MORE_FLAGS == 0 { 2 } else { 4 };
        let name = rest.get(start..)?.split(|byte| *byte == 0).next()?;
        if name.len() != flags & NAME_LENGTH {
            return None;
        }
        names.push(PathBuf::from(&*String::from_utf8_lossy(name)));
        rest = rest.get((start + name.len() + 1).next_multiple_of(8)..)?;
    }

    // Only extensions in upper case may be skipped. A split or a sparse index has others.
    while rest.len() > HASH && rest[0].is_ascii_uppercase() {
        rest = rest[8..].get(number(&rest[4..8])..)?;
    }
    (rest.len() == HASH).then_some(names)
}

fn number(big_endian: &[u8]) -> usize {
    big_endian
        .iter()
        .fold(0, |sum, byte| (sum << 8) | usize::from(*byte))
}
