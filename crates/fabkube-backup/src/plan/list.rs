//! The list of the files in a saved volume, as docs/internals/backup-format.md defines it. It is
//! text that a shell can read, so that a volume can be recovered without fabkube.

use super::KeyedHash;

/// The size in bytes of each part of a file, except the last. Most tables of LevelDB are slightly
/// larger than 2 MiB, and fit into one part.
pub(crate) const PART_SIZE: usize = 4 << 20;

/// A file, a folder or a symbolic link in a volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The path from the volume's root, which begins with `./`. It need not be UTF-8.
    pub path: Vec<u8>,
    /// The permission bits, such as `0o640`.
    pub mode: u32,
    /// The time of the last modification, in seconds since 1970.
    pub modified: u64,
    /// The size of a file in bytes; 0 for folders and links.
    pub size: u64,
    pub kind: EntryKind,
}

/// The type of an [`Entry`], with its content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EntryKind {
    Folder,
    /// A regular file, with the IDs of its parts in order.
    File(Vec<KeyedHash>),
    /// A symbolic link, with its target.
    Link(Vec<u8>),
}

impl Entry {
    /// The IDs of a file's parts; empty for folders and links.
    pub(crate) fn parts(&self) -> &[KeyedHash] {
        match &self.kind {
            EntryKind::File(parts) => parts,
            EntryKind::Folder | EntryKind::Link(_) => &[],
        }
    }

    /// How many parts the entry's size needs.
    pub(crate) fn expected_part_count(&self) -> usize {
        usize::try_from(self.size.div_ceil(PART_SIZE as u64)).unwrap_or(usize::MAX)
    }

    /// How many bytes follow the first `parts` parts.
    pub(crate) fn size_after(&self, parts: usize) -> u64 {
        let offset = (parts as u64).saturating_mul(PART_SIZE as u64);
        self.size.saturating_sub(offset)
    }

    /// The size in bytes of the part with this number, which counts from 0.
    pub(crate) fn part_size(&self, number: usize) -> usize {
        usize::try_from(self.size_after(number)).map_or(PART_SIZE, |rest| rest.min(PART_SIZE))
    }

    /// Whether the path stays inside the volume, and names something other than its root.
    pub(crate) fn has_valid_path(&self) -> bool {
        self.path.strip_prefix(b"./").is_some_and(|path| {
            path.split(|byte| *byte == b'/')
                .all(|name| !matches!(name, b"" | b"." | b"..") && !name.contains(&0))
        })
    }

    /// The entry's line in a list, with its line break.
    pub fn to_line(&self) -> String {
        let (kind, content_fields) = match &self.kind {
            EntryKind::Folder => ('d', Vec::new()),
            EntryKind::File(parts) => ('f', parts.iter().map(ToString::to_string).collect()),
            EntryKind::Link(target) => ('l', vec![escape(target)]),
        };
        let mut fields = vec![
            kind.to_string(),
            format!("{:o}", self.mode),
            self.modified.to_string(),
            self.size.to_string(),
            escape(&self.path),
        ];
        fields.extend(content_fields);
        fields.join(" ") + "\n"
    }

    /// Parses a whole list. `None` if a line is invalid, a path leaves the volume, or the number of
    /// a file's parts does not fit its size.
    pub fn parse_list(list: &[u8]) -> Option<Vec<Self>> {
        str::from_utf8(list)
            .ok()?
            .lines()
            .map(Self::parse_line)
            .collect()
    }

    fn parse_line(line: &str) -> Option<Self> {
        const PERMISSION_BITS: u32 = 0o7777;

        let fields: Vec<_> = line.split(' ').collect();
        let [kind, mode, modified, size, path, ref content_fields @ ..] = fields[..] else {
            return None;
        };
        let kind = match (kind, content_fields) {
            ("d", []) => EntryKind::Folder,
            ("f", part_ids) => EntryKind::File(
                part_ids
                    .iter()
                    .map(|id| id.parse().ok())
                    .collect::<Option<_>>()?,
            ),
            ("l", [target]) => EntryKind::Link(unescape(target)?),
            _ => return None,
        };

        let entry = Self {
            path: unescape(path)?,
            mode: u32::from_str_radix(mode, 8).ok()? & PERMISSION_BITS,
            modified: modified.parse().ok()?,
            size: size.parse().ok()?,
            kind,
        };
        let is_valid = entry.has_valid_path() && entry.parts().len() == entry.expected_part_count();
        is_valid.then_some(entry)
    }
}

/// Turns any bytes into one word, which the shell's `printf %b` turns back.
fn escape(bytes: &[u8]) -> String {
    let mut word = String::new();
    for &byte in bytes {
        if byte.is_ascii_graphic() && byte != b'\\' {
            word.push(byte.into());
        } else {
            word += &format!("\\0{byte:03o}");
        }
    }
    word
}

fn unescape(word: &str) -> Option<Vec<u8>> {
    let mut pieces = word.split('\\');
    let mut bytes = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(4)?;
        bytes.push(u8::from_str_radix(digits, 8).ok()?);
        bytes.extend(rest.bytes());
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_survives_a_list() {
        let entry = Entry {
            path: b"./a b\n\\0012\xff".to_vec(),
            mode: 0o640,
            modified: 7,
            size: 0,
            kind: EntryKind::Link(b"../c d".to_vec()),
        };
        let line = entry.to_line();
        assert_eq!(
            line,
            "l 640 7 0 ./a\\0040b\\0012\\01340012\\0377 ../c\\0040d\n"
        );
        assert_eq!(Entry::parse_list(line.as_bytes()), Some(vec![entry]));
    }

    #[test]
    fn invalid_lists_are_rejected() {
        for line in [
            "d 755 0 0 /etc",
            "d 755 0 0 ./a/../..",
            "d 755 0 0 ./\\0056\\0056",
            "d 755 0 0 ./",
            "d 755 0 1 ./a",
            "f 644 0 1 ./a",
            "f 644 0 0 ./a\\0",
            "c 644 0 0 ./a",
        ] {
            assert_eq!(Entry::parse_list(line.as_bytes()), None, "{line}");
        }
    }
}
