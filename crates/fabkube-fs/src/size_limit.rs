//! Refuses a file that is too large, before it fills the memory.

use crate::error::{RefusalReason, Result, io_context};
use std::io::Read;
use std::path::Path;

/// The largest size of a kind of file.
#[derive(Clone, Copy, Debug)]
pub struct SizeLimit {
    mebibytes: u64,
}

impl SizeLimit {
    /// The limit of YAML, JSON, templates and other text.
    pub const TEXT: Self = Self { mebibytes: 16 };
    /// The limit of blocks and the data of transactions, above the 100 MiB of Fabric's messages.
    pub const MESSAGE: Self = Self { mebibytes: 256 };

    /// Reads a file or a pipe to its end, or fails as soon as it exceeds this limit.
    pub fn read(self, path: &Path, source: impl Read) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let length = source
            .take((self.mebibytes << 20) + 1)
            .read_to_end(&mut bytes)
            .map_err(io_context("read", path))?;
        self.check(path, length as u64)?;
        Ok(bytes)
    }

    pub(crate) fn check(self, path: &Path, length: u64) -> Result<()> {
        let Self { mebibytes } = self;
        if length > mebibytes << 20 {
            return Err(RefusalReason::TooLarge { mebibytes }.into_error_at(path));
        }
        Ok(())
    }
}
