//! Reads files that users name.

use crate::diag::{Code, Place, Problem, Problems, Stop};
use std::path::Path;

/// The content of a file. `None` if it does not exist or is a folder.
pub fn read_if_exists(path: &Path) -> Result<Option<Vec<u8>>, Stop> {
    if crate::fs::is_dir(path)? {
        return Ok(None);
    }
    Ok(crate::fs::read_if_there(path)?)
}

/// Reads a file that the user named on the command line.
pub fn file_bytes(path: &Path, problems: &mut Problems) -> Result<Vec<u8>, Stop> {
    if let Some(bytes) = read_if_exists(path)? {
        return Ok(bytes);
    }
    let problem = Problem::new(Code::FK0102, format!("`{}` was not found", path.display()));
    problems.push(problem.at(&Place::file(path)).help("check the path"));
    Err(Stop::Reported)
}
