//! Reads a file that is named on the command line; `-` is stdin.

use fabkube_diagnostics::{Place, Problem, Problems, Stop};
use fabkube_fs::UserPath;
use std::io::Read;

/// The content of a file that is named on the command line, or of stdin.
pub(super) struct GivenFile {
    pub bytes: Vec<u8>,
    /// The location that problems with the content point to: the file's path, or `stdin`.
    pub place: Place,
}

/// Reads a whole file, or at most `max_stdin_bytes` of stdin if the name is `-`. A missing file
/// is reported, and the help names `creating_command` as the command that creates it.
pub(super) fn read(
    file: &UserPath,
    max_stdin_bytes: u64,
    creating_command: &str,
    problems: &mut Problems,
) -> Result<GivenFile, Stop> {
    if file.as_os_str() == "-" {
        let mut bytes = Vec::new();
        std::io::stdin()
            .take(max_stdin_bytes)
            .read_to_end(&mut bytes)
            .map_err(|error| Stop::Internal(format!("cannot read stdin: {error}")))?;
        return Ok(GivenFile {
            bytes,
            place: Place::cli_option("stdin"),
        });
    }

    let Some(bytes) = fabkube_fs::named::read_within(file, fabkube_fs::SizeLimit::MESSAGE)? else {
        let problem = Problem::not_found(file);
        problems.push(problem.help(format!(
            "check the path; {creating_command} creates the file"
        )));
        return Err(Stop::Reported);
    };
    Ok(GivenFile {
        bytes,
        place: Place::file(file),
    })
}
