//! Unchecked access to files, for unit tests that prepare and inspect folders.

use crate::{Dir, UserPath};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Short for [`UserPath::without_project`].
pub fn plain_path(path: impl AsRef<Path>) -> UserPath {
    UserPath::without_project(path)
}

/// The bytes of a file.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    fs::read(path)
}

/// Creates a folder and its parents.
pub fn make_dir(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)
}

/// Writes a file and its missing folders.
pub fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    make_dir(crate::parent(path))?;
    fs::write(path, bytes)
}

/// The files below `dir`, sorted and relative to it, as [`Dir::walk`] finds them.
pub fn walk(dir: &Path) -> Result<Vec<PathBuf>, crate::Error> {
    Dir::from_user_path(&plain_path(dir))?.walk(Path::new(""))
}

/// The root of fabkube's repository, with `samples` and `tests/fixtures`.
pub fn repository() -> &'static Path {
    crate::parent(crate::parent(Path::new(env!("CARGO_MANIFEST_DIR"))))
}
