//! The problems of paths that `fabkube-fs` refuses, and of private keys that it detects.

use crate::command::shell_quoted_path;
use crate::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::{PathRefusal, RefusalReason};

impl From<fabkube_fs::Error> for Stop {
    fn from(error: fabkube_fs::Error) -> Self {
        match error {
            fabkube_fs::Error::Refused(refusal) => Problem::from(refusal).into(),
            fabkube_fs::Error::Failed { .. } => Stop::Failed(error),
        }
    }
}

impl From<Problem> for Stop {
    fn from(problem: Problem) -> Self {
        Stop::Refused(problem.into())
    }
}

impl Problems {
    /// The text of a user's file; `None` if it has an unknown encoding, which is reported.
    pub fn decode(&mut self, file: &std::path::Path, bytes: &[u8]) -> Option<String> {
        let text = fabkube_fs::text::decode(file, bytes);
        text.map_err(|refusal| self.push(refusal.into())).ok()
    }
}

impl From<PathRefusal> for Problem {
    fn from(refusal: PathRefusal) -> Self {
        let place = Place::file(&refusal.path);
        let unsafe_path = |help: &str| {
            Problem::new(Code::UnsafePath, refusal.to_string())
                .at(&place)
                .help(help)
        };

        match &refusal.reason {
            RefusalReason::LeadsOutside(_)
            | RefusalReason::EntersHiddenDir(_)
            | RefusalReason::LinkToOtherFileType => unsafe_path(
                "if you expect this, replace the link with a copy of its target, or remove it and \
                 name the target with an option such as `--crypto-dir`, `--configtx` or `-f`; \
                 otherwise, find out who added it",
            ),
            RefusalReason::Link => unsafe_path(
                "remove the link; if you need its target, move that here, or name it with an \
                 option such as `--output-dir` or `--crypto-dir`",
            ),
            RefusalReason::KeyFile => unsafe_path(
                "name a public file instead; if you have not written this path or link, find out \
                 who has",
            ),
            RefusalReason::LinkAmongKeys => unsafe_path(
                "remove it, and find out who added it; if it is your own link to a certificate, \
                 replace it with a copy; for keys on another disk, use `--crypto-dir`",
            ),
            RefusalReason::SpecialFile => {
                unsafe_path("remove it, or replace it with a regular file")
            }
            RefusalReason::ContainsPrivateKey => {
                Problem::key_in_public_text(&format!("`{}`", refusal.path.display())).at(&place)
            }
            RefusalReason::MergeConflict { line } => Problem::merge_conflict(&refusal.path, *line),
            RefusalReason::ConflictInRenderedFile => {
                Problem::new(Code::GeneratedFileConflict, refusal.to_string())
                    .at(&place)
                    .help("run the command again without `--check`, and commit the folder")
            }
            RefusalReason::NotText { line } => Problem::new(Code::NotText, refusal.to_string())
                .at(&Place::new(&refusal.path, *line))
                .help("save it as UTF-8"),
            RefusalReason::TooLarge { .. } => Problem::new(Code::InvalidYaml, refusal.to_string())
                .at(&place)
                .help("check that it is the right file"),
            RefusalReason::UnsupportedPattern { line } => {
                let help = "write ranges in ascending order, such as `[a-z]`, and `**` only \
                            between slashes";
                Problem::new(Code::UnbuildableSources, refusal.to_string())
                    .at(&Place::new(&refusal.path, *line))
                    .help(help)
            }
        }
    }
}

impl From<fabkube_fs::GitError> for Problem {
    fn from(error: fabkube_fs::GitError) -> Self {
        Problem::new(Code::UnreadableRepository, error.to_string())
            .at(&Place::file(&error.work_tree))
            .help("install git if it is missing, and make sure that `git status` works there")
    }
}

impl Problem {
    /// The problem of a merge conflict at a line of a file, which only the user can resolve.
    pub fn merge_conflict(file: &std::path::Path, line: u32) -> Self {
        let extension = file.extension().and_then(|extension| extension.to_str());
        let is_revocation_list = fabkube_fs::parent(file).ends_with("crls");
        let is_certificate_or_public_key = matches!(extension, Some("pem" | "crt" | "cer" | "pub"));

        let help = if is_revocation_list {
            "keep both lists, or a revocation is lost: in this folder, run `git show :3:./FILE \
             > other-FILE` and `git checkout --ours FILE`"
        } else if is_certificate_or_public_key {
            // Restore the whole folder of a node or user: its certificates must all come from the
            // same side of the merge.
            let path_to_restore = file
                .ancestors()
                .find(|dir| fabkube_fs::is_identity_dir(dir))
                .unwrap_or(file);
            &format!(
                "keep the side that is deployed: run `git restore -SW --source BRANCH {}` with \
                 its branch",
                shell_quoted_path(path_to_restore.display())
            )
        } else {
            "edit the lines from `<<<<<<<` to `>>>>>>>`: keep what you need, and delete the markers"
        };

        let message = format!("`{}` has a merge conflict", file.display());
        Problem::new(Code::MergeConflict, message)
            .at(&Place::new(file, line))
            .help(help)
    }

    /// The problem that a public text would contain a private key. `what` names the text in the
    /// message, such as "the export".
    pub fn key_in_public_text(what: &str) -> Self {
        Problem::new(
            Code::KeyInPublicText,
            format!("{what} would contain a private key"),
        )
        .help(
            "remove the key from the certificate, setting or template that it comes from; if \
             others may have seen it, read `fabkube explain leak`",
        )
    }
}
