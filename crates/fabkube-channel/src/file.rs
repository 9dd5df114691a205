//! Reads files that users name.

use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_fs::UserPath;

/// Converts the result of reading a file, so that a folder at its path counts as a missing file
/// (`None`).
pub(crate) fn none_if_folder(
    result: Result<Option<Vec<u8>>, fabkube_fs::Error>,
) -> Result<Option<Vec<u8>>, Stop> {
    match result {
        Err(error) if error.path_is_dir() => Ok(None),
        result => Ok(result?),
    }
}

/// Reads a file that the user named on the command line. Reports a missing one, and fails.
pub(crate) fn read_required_file(
    path: &UserPath,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    if let Some(bytes) = none_if_folder(fabkube_fs::named::read_within(
        path,
        fabkube_fs::SizeLimit::MESSAGE,
    ))? {
        return Ok(bytes);
    }
    let message = format!("`{}` was not found", path.display());
    let place = Place::file(path);
    problems.report_at(Code::FileNotFound, &place, message, "check the path");
    Err(Stop::Reported)
}
