//! Checks the file that `-o` names: it must not be stdout, and must not exist.

use clap::builder::{PathBufValueParser, TypedValueParser};
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::UserPath;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(super) struct Output {
    /// Write to this new file (default: a file in `channel-artifacts`)
    #[arg(short, long, value_name = "FILE", value_parser = file_parser())]
    pub output: Option<PathBuf>,
}

/// Reports a problem and fails if the output file is `-` or already exists. `what` names the
/// content for the message, such as "a block".
pub(super) fn check_output_is_new(
    file: &UserPath,
    what: &str,
    problems: &mut Problems,
) -> Result<(), Stop> {
    check_not_stdout(file, what, problems)?;
    check_files_are_new(std::slice::from_ref(file), "artifacts", problems)
}

/// Reports a problem and fails if the output file is `-`, which would mean stdout. `what` names the
/// content for the message, such as "a block".
pub(super) fn check_not_stdout(
    file: &Path,
    what: &str,
    problems: &mut Problems,
) -> Result<(), Stop> {
    if file != Path::new("-") {
        return Ok(());
    }
    let problem = Problem::new(Code::FileExists, format!("cannot write {what} to stdout"));
    problems.push(problem.help("write to a file: `-o FILE`"));
    Err(Stop::Reported)
}

/// Reports each of the files that already exists, and then fails. `file_kind` names them for
/// the message, in the plural.
pub(super) fn check_files_are_new(
    files: &[UserPath],
    file_kind: &str,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut result = Ok(());
    for file in files {
        if fabkube_fs::named::exists(file)? {
            let message = format!("`{}` already exists", file.display());
            let help = format!(
                "use another name, or move the file away: fabkube never overwrites {file_kind}"
            );
            problems.push(Problem::new(Code::FileExists, message).help(help));
            result = Err(Stop::Reported);
        }
    }
    result
}

/// Parses a file after `-o`. Other commands take a format there, so the name of one is a mistake.
pub(super) fn file_parser() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(|path| {
        let formats = ["github", "json", "markdown", "table", "text", "tree", "wide", "yaml", "yml"];
        match formats.iter().find(|format| path.as_os_str().eq_ignore_ascii_case(format)) {
            Some(format) => Err(format!("this command takes a file here, and no format; for a file of that name, write `./{format}`")),
            None => Ok(path),
        }
    })
}
