//! `.fabkube-version`: the release or the commit of fabkube with which a project is deployed.
//! Another version may render other manifests, and an older one silently undoes safe defaults.

use crate::Project;
use fabkube_diagnostics::command::shell_quoted_path;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_fs::VERSION_FILE;
use std::path::PathBuf;

/// The version of the running program.
#[derive(Clone, Copy, Debug)]
pub struct ProgramVersion {
    /// Its version as a tag, such as `v0.1.0`. Many commits have the same one.
    pub tag: &'static str,
    /// Whether it was built from the commit that has this tag.
    pub is_release: bool,
    /// The beginning of the ID of its commit; `None` if it was built without git, or for debugging.
    pub commit: Option<&'static str>,
}

impl ProgramVersion {
    /// The tag or the commit that identifies this build; `None` if it knows neither.
    pub fn name(self) -> Option<&'static str> {
        if self.is_release {
            Some(self.tag)
        } else {
            self.commit
        }
    }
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
        let pin = command::fabkube(format!(
            "version >{}",
            shell_quoted_path(self.file.display())
        ));
        let other_version = |own_name| {
            let message = format!("this project needs fabkube `{name}`, but this is `{own_name}`");
            Problem::new(Code::OtherFabkube, message).help(advice!(
                "install that version (`fabkube explain FK1250`); or, to change the project to this \
                 one, follow `fabkube explain upgrade-fabkube`, and run {}",
                pin.clone()
            ))
        };

        let problem = match program.commit {
            _ if name == program.tag && program.is_release => return None,
            _ if name != program.tag && is_tag => other_version(program.tag),
            Some(commit) if is_commit || is_tag => {
                if name.starts_with(commit) || commit.starts_with(name) {
                    return None;
                }
                other_version(commit)
            }
            None if is_commit || is_tag => {
                let message = format!(
                    "this project needs fabkube `{name}`, and this program does not know its own \
                     commit"
                );
                Problem::new(Code::UnknownFabkubeCommit, message)
                    .help("install that version (`fabkube explain FK1250`)")
            }
            // The content is not shown, because the file can be a link to another one.
            _ => Problem::new(
                Code::OtherFabkube,
                format!("`{VERSION_FILE}` names neither a release nor a commit of fabkube"),
            )
            .help(advice!(
                "write a tag or the ID of a commit; for this program, run {}",
                pin.clone()
            )),
        };
        Some(problem.at(&Place::file(&self.file)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMIT: Option<&str> = Some("60c87f4c0abc");

    fn build(commit: Option<&'static str>) -> ProgramVersion {
        ProgramVersion {
            tag: "v0.1.0",
            is_release: false,
            commit,
        }
    }

    fn code_for(name: &str, program: ProgramVersion) -> Option<Code> {
        let pinned = PinnedVersion {
            file: VERSION_FILE.into(),
            name: name.to_owned(),
        };
        pinned.problem_for(program).map(|problem| problem.code)
    }

    #[test]
    fn only_a_build_of_the_release_passes_for_its_tag() {
        for (commit, code) in [
            (COMMIT, Code::OtherFabkube),
            (None, Code::UnknownFabkubeCommit),
        ] {
            assert_eq!(code_for("v0.1.0", build(commit)), Some(code));
            assert_eq!(build(commit).name(), commit);

            let release = ProgramVersion {
                is_release: true,
                ..build(commit)
            };
            assert_eq!(code_for("v0.1.0", release), None);
            assert_eq!(code_for("v0.2.0", release), Some(Code::OtherFabkube));
            assert_eq!(release.name(), Some("v0.1.0"));
        }
    }

    #[test]
    fn a_project_accepts_only_its_commit() {
        for (name, commit, expected) in [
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
            assert_eq!(code_for(name, build(commit)), expected, "{name}");
        }
    }
}
