//! A file from another company, before it is parsed.

use fabkube_diagnostics::{Code, Place, Problem};
use std::path::{Path, PathBuf};

/// A file that another company has sent: an export, a config block, or the JSON of
/// `configtxgen -printOrg`.
#[derive(Clone, Debug)]
pub struct PartyFile {
    /// The file's path, for messages.
    pub path: PathBuf,
    pub bytes: Vec<u8>,
    /// The organization's domain from `--domain`. Only the JSON of `configtxgen -printOrg` needs
    /// it.
    pub domain: Option<String>,
}

/// The maximum size of a file to import, in bytes. The configuration of a hundred organizations has
/// less than 1 MiB.
pub const MAX_FILE_SIZE: usize = 16 << 20;

/// The problem of a file with more than [`MAX_FILE_SIZE`] bytes.
pub fn file_too_large_problem(file: &Path) -> Problem {
    let message = format!("this file has more than {} MiB", MAX_FILE_SIZE >> 20);
    Problem::new(Code::InvalidImport, message)
        .at(&Place::file(file))
        .help(SUPPORTED_FILES_HELP)
}

/// The help for a file that cannot be read.
pub(crate) const SUPPORTED_FILES_HELP: &str = "ask the sender for a block from `peer channel fetch 0` or `peer \
                            channel fetch config`, for the JSON of `configtxgen -printOrg`, or for \
                            a file from `fabkube export`";
