//! Reads the steps of a Markdown page, and follows them as a reader would.
//!
//! | block | meaning |
//! |---|---|
//! | `sh` | commands, which must all succeed |
//! | `console` | `$ ` starts a command, `> ` continues it, and the rest is its output |
//! | `diff FILE` | an edit; its old lines must occur exactly once in the file |
//! | `yaml FILE`, `go FILE`, … | the whole content of the file |
//!
//! A command must fail if and only if its output on the page has a line that starts with `error`.
//! `tests/e2e` includes this file too, so it uses only `std` and `tempfile`.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// Something that a page asks its reader to do.
pub struct Step {
    /// The page and the line, for messages.
    pub place: String,
    pub action: Action,
}

/// The content of a [`Step`].
pub enum Action {
    /// Commands, and the output that the page shows for them.
    Run {
        script: String,
        shown: Option<String>,
    },
    Write {
        file: String,
        text: String,
    },
    Edit {
        file: String,
        old: String,
        new: String,
    },
}

/// The steps of a page, in order.
pub fn steps(page: &Path) -> Vec<Step> {
    let text = fs::read_to_string(page).unwrap();
    let mut steps = Vec::new();
    let mut lines = text.lines().enumerate();
    while let Some((at, line)) = lines.next() {
        let Some(info) = line.trim_start().strip_prefix("```") else {
            continue;
        };
        let indent = line.len() - line.trim_start().len();
        let block: Vec<&str> = lines
            .by_ref()
            .map(|(_, line)| line.get(indent..).unwrap_or_default())
            .take_while(|line| !line.starts_with("```"))
            .collect();
        steps.extend(actions(info, &block).into_iter().map(|action| Step {
            place: format!("{}:{}", page.display(), at + 1),
            action,
        }));
    }
    steps
}

fn actions(info: &str, block: &[&str]) -> Vec<Action> {
    match info.split_once(' ').unwrap_or((info, "")) {
        ("sh", _) => vec![Action::Run {
            script: block.join("\n"),
            shown: None,
        }],
        ("console", _) => console(block),
        (_, "") => Vec::new(),
        ("diff", file) => vec![Action::Edit {
            file: file.to_owned(),
            old: diff_without('+', block),
            new: diff_without('-', block),
        }],
        (_, file) => vec![Action::Write {
            file: file.to_owned(),
            text: block.join("\n") + "\n",
        }],
    }
}

/// One side of a diff. Each line follows a line break, so that its indentation must match too.
fn diff_without(sign: char, block: &[&str]) -> String {
    block
        .iter()
        .filter(|line| !line.starts_with(sign))
        .flat_map(|line| ["\n", line.get(1..).unwrap_or_default()])
        .collect()
}

/// The commands of a terminal session, each with its output.
fn console(block: &[&str]) -> Vec<Action> {
    let mut actions = Vec::new();
    for line in block {
        if let Some(command) = line.strip_prefix("$ ") {
            actions.push(Action::Run {
                script: command.to_owned(),
                shown: Some(String::new()),
            });
        } else if let Some(Action::Run {
            script,
            shown: Some(shown),
        }) = actions.last_mut()
        {
            match line.strip_prefix("> ") {
                Some(more) if shown.is_empty() => script.extend(["\n", more]),
                _ => shown.extend([*line, "\n"]),
            }
        }
    }
    actions
}

/// Fails the test if a program has crashed, has reached its time limit, or is missing. Otherwise, a
/// test would take that for the refusal that it expects, or hide it by trying again.
pub fn assert_no_breakdown(command: &str, output: &str) {
    let signs = [
        "panicked at",
        "has overflowed its stack",
        "Segmentation fault",
        "has not ended in time",
        "command not found",
    ];
    assert!(
        std::thread::panicking() || !signs.iter().any(|sign| output.contains(sign)),
        "`{command}` has broken down:\n{output}"
    );
}

/// A shell that keeps its folder, variables and functions between steps. It has a temporary home
/// folder.
pub struct Terminal {
    /// The current folder, which follows `cd`.
    pub dir: PathBuf,
    scratch: TempDir,
    path: OsString,
}

impl Terminal {
    /// Opens a shell in `dir`, where `fabkube` runs the given program.
    pub fn new(dir: &Path, fabkube: &Path) -> Self {
        let scratch = tempfile::tempdir().unwrap();
        let bin = scratch.path().join("bin");
        fs::create_dir(&bin).unwrap();
        fs::create_dir(scratch.path().join("home")).unwrap();
        fs::write(scratch.path().join("variables"), "").unwrap();
        std::os::unix::fs::symlink(fabkube, bin.join("fabkube")).unwrap();
        let mut path = bin.into_os_string();
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap());
        Self {
            dir: dir.to_owned(),
            scratch,
            path,
        }
    }

    /// Replaces a program with a bash script.
    pub fn stand_in(&self, name: &str, script: &str) {
        let file = self.scratch.path().join("bin").join(name);
        fs::write(&file, format!("#!/usr/bin/env bash\n{script}\n")).unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Follows a step, and returns its output. Commands are judged only by their exit code.
    pub fn follow(&mut self, Step { place, action }: &Step) -> String {
        match action {
            Action::Run { script, shown } => {
                let must_fail = shown
                    .as_deref()
                    .unwrap_or_default()
                    .lines()
                    .any(|line| line.starts_with("error"));
                return match (self.run(script), must_fail) {
                    (Ok(printed), false) | (Err(printed), true) => printed,
                    (Ok(printed), true) => panic!("{place}: `{script}` succeeded:\n{printed}"),
                    (Err(printed), false) => panic!("{place}: `{script}` failed:\n{printed}"),
                };
            }
            Action::Write { file, text } => {
                let path = self.dir.join(file);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                // A page shows only the settings of its topic, but a network must keep its name.
                let lock = fs::read_to_string(self.dir.join("fabkube.lock")).unwrap_or_default();
                let name = lock.lines().find_map(|line| line.strip_prefix("network: "));
                let name = name.filter(|_| file == "values.yaml" && !text.contains("network:"));
                let setting = name.map(|name| format!("network: {{name: {name}}}\n"));
                fs::write(path, text.clone() + &setting.unwrap_or_default()).unwrap();
            }
            Action::Edit { file, old, new } => {
                let path = self.dir.join(file);
                let text = format!("\n{}", fs::read_to_string(&path).unwrap());
                let matches = text.matches(old.as_str()).count();
                assert_eq!(matches, 1, "{place}: {file} must contain this once:{old}");
                fs::write(path, &text.replace(old.as_str(), new)[1..]).unwrap();
            }
        }
        String::new()
    }

    /// A shell that runs commands until one fails, with the terminal's folder and variables.
    pub fn subshell(&self, script: &str) -> Command {
        let script = format!("source \"$SCRATCH/variables\"; set -aeo pipefail\n{script}");
        let mut bash = Command::new("bash");
        bash.args(["-c", &script])
            .current_dir(&self.dir)
            .env("PATH", &self.path)
            .env("HOME", self.scratch.path().join("home"))
            .env("SCRATCH", self.scratch.path())
            .env("CI", "false")
            .stdin(Stdio::null());
        bash
    }

    /// Runs commands until one fails. Both results contain stdout and stderr.
    pub fn run(&mut self, script: &str) -> Result<String, String> {
        let scratch = self.scratch.path();
        // Unlike a pipe, a file does not wait for commands in the background.
        let output = File::create(scratch.join("output")).unwrap();
        let with_trap = format!(
            "trap '{{ export -p; declare -f; }} >\"$SCRATCH/variables\"; pwd >\"$SCRATCH/dir\"' EXIT\n\
             {script}"
        );
        let status = self
            .subshell(&with_trap)
            .stdout(output.try_clone().unwrap())
            .stderr(output)
            .status()
            .unwrap();
        let read = |name: &str| fs::read_to_string(scratch.join(name)).unwrap();
        self.dir = read("dir").trim_end().into();
        let printed = read("output");
        assert_no_breakdown(script, &printed);
        if status.success() {
            Ok(printed)
        } else {
            Err(printed)
        }
    }
}
