//! Reproducible `.tar.gz` files: the same content always gives the same bytes.
//!
//! A package's ID is the hash of these bytes, and channels store IDs. So the gzip is written here,
//! without compression: the output of a compression library can change with its releases.

use fabkube_diagnostics::Stop;
use std::path::Path;

/// The mode of every file, as Fabric's own packager writes it; its platforms for Java and Node
/// reject any other (fabric `core/chaincode/platforms`, ValidateCodePackage).
const FILE_MODE: u32 = 0o100_644;

/// The longest block that deflate can store (RFC 1951, section 3.2.4).
const MAX_BLOCK_LENGTH: usize = 65_535;

/// The only deflate block of an empty file.
const EMPTY_FINAL_BLOCK: [u8; 5] = [1, 0, 0, 0xff, 0xff];

/// Files to pack, in the order in which they are added. Folders have no entries: unpacking creates
/// them, and Docker makes them readable for everybody (moby `go-archive`, ImpliedDirectoryMode),
/// which the builder of Go chaincodes needs because it does not run as root.
pub(crate) struct Archive {
    tar: tar::Builder<Vec<u8>>,
}

impl Archive {
    pub(crate) fn new() -> Self {
        Self {
            tar: tar::Builder::new(Vec::new()),
        }
    }

    /// Adds a file by its path in the archive, with `/` between its parts.
    pub(crate) fn add(&mut self, path: &str, bytes: &[u8]) -> Result<(), Stop> {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_mode(FILE_MODE);
        header.set_size(bytes.len() as u64);
        header.set_mtime(0);
        header.set_uid(0);
        header.set_gid(0);
        self.tar
            .append_data(&mut header, Path::new(path), bytes)
            .map_err(|error| pack_error(&format!("`{path}`"), &error))
    }

    /// Finishes the archive, and returns the bytes of its `.tar.gz` file.
    pub(crate) fn build(self) -> Result<Vec<u8>, Stop> {
        self.tar
            .into_inner()
            .map(|tar| gzip(&tar))
            .map_err(|error| pack_error("the archive", &error))
    }
}

fn pack_error(what: &str, error: &std::io::Error) -> Stop {
    Stop::Internal(format!("cannot pack {what}: {error}"))
}

/// A gzip member (RFC 1952) with uncompressed blocks.
#[expect(clippy::cast_possible_truncation, reason = "explained at each cast")]
fn gzip(data: &[u8]) -> Vec<u8> {
    // The header: magic number, deflate, no flags, no time, no extra flags, unknown system.
    let mut out = vec![0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];

    // The data is not compressed: each block is one of deflate's "stored" blocks.
    let mut blocks = data.chunks(MAX_BLOCK_LENGTH).peekable();
    if data.is_empty() {
        out.extend(EMPTY_FINAL_BLOCK);
    }
    while let Some(block) = blocks.next() {
        let is_final = blocks.peek().is_none();
        out.push(u8::from(is_final));
        // No block is longer than `MAX_BLOCK_LENGTH`, so this fits.
        let length = block.len() as u16;
        out.extend(length.to_le_bytes());
        let length_complement = !length;
        out.extend(length_complement.to_le_bytes());
        out.extend_from_slice(block);
    }

    out.extend(crc32fast::hash(data).to_le_bytes());
    // The length modulo 2^32, as the format requires.
    out.extend((data.len() as u32).to_le_bytes());
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;

    fn unpacked(gzip: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        flate2::read::GzDecoder::new(gzip)
            .read_to_end(&mut out)
            .unwrap();
        out
    }

    #[test]
    fn other_tools_can_read_the_archive() {
        for length in [
            0,
            1,
            MAX_BLOCK_LENGTH - 1,
            MAX_BLOCK_LENGTH,
            MAX_BLOCK_LENGTH + 1,
            3 * MAX_BLOCK_LENGTH,
        ] {
            let data: Vec<u8> = (0..251).cycle().take(length).collect();
            assert_eq!(unpacked(&gzip(&data)), data, "{length}");
        }
    }

    #[test]
    fn archive_bytes_depend_only_on_the_files() {
        let pack = || {
            let mut archive = Archive::new();
            archive.add("src/main.go", b"package main\n").unwrap();
            archive
                .add(&format!("src/{}/long.go", "a/".repeat(80)), b"")
                .unwrap();
            archive.build().unwrap()
        };
        let packed = pack();
        assert_eq!(packed, pack());
        let tar = unpacked(&packed);
        let mut archive = tar::Archive::new(tar.as_slice());
        let entries: Vec<(String, u32, u64)> = archive
            .entries()
            .unwrap()
            .map(|entry| {
                let entry = entry.unwrap();
                let header = entry.header();
                (
                    entry.path().unwrap().display().to_string(),
                    header.mode().unwrap(),
                    header.mtime().unwrap(),
                )
            })
            .collect();
        assert_eq!(entries.len(), 2);
        assert_eq!(entries[0], ("src/main.go".to_owned(), FILE_MODE, 0));
        assert!(entries[1].0.ends_with("/long.go"));
    }
}
