//! `.fabkube-version`: the release or the commit of fabkube with which a project is deployed.
//! Another version may render other manifests, and an older one silently undoes safe defaults.

use crate::Project;
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::VERSION_FILE;
use std::path::PathBuf;

/// The version of the running program.
#[derive(Clone, Copy, Debug)]
pub struct ProgramVersion {
    /// The tag of its release, such as `v0.1.0`.
    pub tag: &'static str,
    /// The beginning of the ID of its commit; `None` if it was built without git, or for debugging.
    pub commit: Option<&'static str>,
}

/// The content of a `.fabkube-version`.
pub struct PinnedVersion {
    file: PathBuf,
    /// The tag or the commit, without white space around it.
    pub name: String,
}

/// Reads the file of a project, or else that at the root of its repository, where CI looks for it.
pub fn read(project: &Project) -> Result<Option<PinnedVersion>, Stop> {
    let repository = project
        .open_dir()?
        .work_tree()
        .map(|root| root.join(VERSION_FILE));
    for file in std::iter::once(project.shared_path(VERSION_FILE)).chain(repository) {
        if let Some(bytes) = fabkube_fs::named::read(&project.user_path(&file))? {
            let text = fabkube_fs::text::decode(&file, &bytes).map_err(Problem::from)?;
            let name = text.trim().to_owned();
            return Ok(Some(PinnedVersion { file, name }));
        }
    }
    Ok(None)
}

/// Reports a project that names another fabkube than the running one.
pub fn check(project: &Project, problems: &mut Problems) -> Result<(), Stop> {
    if let Some(program) = project.program_version
        && let Some(pinned) = read(project)?
    {
        problems.extend(pinned.problem_for(program));
    }
    Ok(())
}

impl PinnedVersion {
    fn problem_for(&self, program: ProgramVersion) -> Option<Problem> {
        let name = self.name.as_str();
        let is_commit = (7..=40).contains(&name.len())
            && name.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f'));
        let is_tag = name.strip_prefix('v').is_some_and(|number| {
            number.starts_with(|c: char| c.is_ascii_digit())
                && number
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || ".-".contains(c))
        });
        let pin = |own_name| {
            format!(
                "`echo {own_name} > {}`",
                shell_quoted_path(self.file.display())
            )
        };
        let other_version = |own_name| {
            let message = format!("this project needs fabkube `{name}`, but this is `{own_name}`");
            Problem::new(Code::OtherFabkube, message).help(format!(
                "install that version (`fabkube explain FK1250`); or, to change the project to this \
                 one, follow `fabkube explain upgrade-fabkube`, and run {}",
                pin(own_name)
            ))
        };

        let problem = match program.commit {
            _ if name == program.tag => return None,
            _ if is_tag => other_version(program.tag),
            Some(commit) if is_commit => {
                if name.starts_with(commit) || commit.starts_with(name) {
                    return None;
                }
                other_version(commit)
            }
            None if is_commit => {
                let message = format!(
                    "this project needs the commit `{name}` of fabkube, and this program does not \
                     know its own"
                );
                Problem::new(Code::UnknownFabkubeCommit, message)
                    .help("install that commit with `cargo install` (`fabkube explain FK1250`)")
            }
            // The content is not shown, because the file can be a link to another one.
            _ => Problem::new(
                Code::OtherFabkube,
                format!("`{VERSION_FILE}` names neither a release nor a commit of fabkube"),
            )
            .help(format!(
                "write a tag or the ID of a commit; for this program, run {}",
                pin(program.commit.unwrap_or(program.tag))
            )),
        };
        Some(problem.at(&Place::file(&self.file)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_project_accepts_only_its_tag_or_its_commit() {
        const COMMIT: Option<&str> = Some("60c87f4c0abc");
        for (name, commit, expected) in [
            ("v0.1.0", COMMIT, None),
            ("v0.1.0", None, None),
            ("60c87f4", COMMIT, None),
            ("60c87f4c0abc0123456789012345678901234567", COMMIT, None),
            ("v0.2.0", COMMIT, Some(Code::OtherFabkube)),
            ("v0.2.0", None, Some(Code::OtherFabkube)),
            ("60c87f4c0abd", COMMIT, Some(Code::OtherFabkube)),
            ("60c87f4", None, Some(Code::UnknownFabkubeCommit)),
            ("60c", COMMIT, Some(Code::OtherFabkube)),
            ("main", None, Some(Code::OtherFabkube)),
            ("", COMMIT, Some(Code::OtherFabkube)),
        ] {
            let pinned = PinnedVersion {
                file: VERSION_FILE.into(),
                name: name.to_owned(),
            };
            let problem = pinned.problem_for(ProgramVersion {
                tag: "v0.1.0",
                commit,
            });
            assert_eq!(problem.map(|problem| problem.code), expected, "{name}");
        }
    }
}
