//! Runs programs with a private hosts file, a timeout and a captured log. `pod` and `client`
//! provide the invocations.

use crate::support::read;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// The timeout for every operation. The slowest case is a peer that dials another org's anchor peer
/// before it has joined, and retries after 25 seconds (`reconnectInterval`). The rest is headroom
/// for busy machines.
pub const PATIENCE: Duration = Duration::from_secs(300);
/// The same timeout for Fabric's settings, which default to 3 seconds for a connection and 30 for a
/// transaction.
pub const FABRIC_PATIENCE: &str = "300s";
/// The polling interval.
pub const PAUSE: Duration = Duration::from_millis(100);

/// Prepares a program's private mount namespace: names resolve only through the files in `$1`, and
/// only the pod's writable mounts can be written. Read-only mounts are best effort, because a
/// container may not be allowed to remount.
const PREPARE: &str = r#"
set -e
for file in hosts nsswitch.conf resolv.conf; do
  if [ -e "/etc/$file" ]; then mount --bind "$1/$file" "/etc/$file"; fi
done
shift
while [ "$1" != -- ]; do
  mount --bind "$2" "$2"
  if [ "$1" = ro ]; then mount -o remount,bind,ro "$2" 2>/dev/null || true; fi
  shift 2
done
shift
mount -o remount,bind,ro / 2>/dev/null || true
if setpriv --pdeathsig KILL true 2>/dev/null; then exec setpriv --pdeathsig KILL "$@"; fi
exec "$@"
"#;

/// The environment that programs run in.
#[derive(Clone)]
pub struct Sandbox {
    /// The directory of Fabric's binaries.
    pub bin: PathBuf,
    /// Replacements for the name resolution files in `/etc`.
    etc: PathBuf,
    unshare: &'static [&'static str],
}

/// A program's access to a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    ReadOnly,
    ReadWrite,
}

/// A command with its environment and directories.
pub struct Invocation<'a> {
    pub command: &'a [String],
    pub env: &'a BTreeMap<String, String>,
    pub folders: Vec<(PathBuf, Access)>,
    pub working_dir: &'a Path,
}

impl Sandbox {
    /// Creates a sandbox with this hosts file. Panics if the machine does not support it.
    pub fn new(bin: &Path, etc: &Path, hosts: &str) -> Self {
        std::fs::create_dir_all(etc).unwrap();
        for (name, text) in [
            ("hosts", hosts),
            ("nsswitch.conf", "hosts: files\n"),
            ("resolv.conf", "nameserver 127.0.0.1\n"),
        ] {
            std::fs::write(etc.join(name), text).unwrap();
        }
        let mut last = String::new();
        for unshare in [&["--mount"][..], &["--user", "--map-root-user", "--mount"]] {
            let sandbox = Self {
                bin: bin.to_owned(),
                etc: etc.to_owned(),
                unshare,
            };
            let nothing = BTreeMap::new();
            let invocation = Invocation {
                command: &["true".to_owned()],
                env: &nothing,
                folders: Vec::new(),
                working_dir: &sandbox.etc,
            };
            match sandbox.command(&invocation).output() {
                Ok(output) if output.status.success() => return sandbox,
                Ok(output) => last = String::from_utf8_lossy(&output.stderr).into_owned(),
                Err(e) => {
                    panic!("`unshare` of util-linux is needed for a private hosts file: {e}");
                }
            }
        }
        panic!("cannot create a mount namespace for a private hosts file: {last}")
    }

    fn command(&self, invocation: &Invocation) -> Command {
        let mut command = Command::new("unshare");
        command
            .args(self.unshare)
            .args(["sh", "-c", PREPARE, "sh"])
            .arg(&self.etc);
        for (folder, access) in &invocation.folders {
            command
                .arg(if *access == Access::ReadOnly {
                    "ro"
                } else {
                    "rw"
                })
                .arg(folder);
        }
        command.arg("--").args(invocation.command);
        let path = std::env::join_paths(self.path());
        command
            .env_clear()
            .env("PATH", path.unwrap())
            .env("HOME", "/")
            .envs(invocation.env);
        command
            .current_dir(invocation.working_dir)
            .stdin(Stdio::null());
        command
    }

    /// The search path for programs.
    pub fn path(&self) -> Vec<PathBuf> {
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let programs = [
            Some(self.bin.clone()),
            super::programs::programs_of_fabric_ca(),
        ]
        .into_iter()
        .flatten();
        programs.chain(std::env::split_paths(&inherited)).collect()
    }

    /// Starts a long-running program.
    pub fn start(&self, name: &str, invocation: &Invocation, log: PathBuf) -> Process {
        let file = File::create(&log).unwrap();
        let mut command = self.command(invocation);
        let child = command
            .stdout(file.try_clone().unwrap())
            .stderr(file)
            .spawn();
        Process {
            name: name.to_owned(),
            child: child.unwrap_or_else(|e| panic!("cannot start {name}: {e}")),
            log,
        }
    }

    /// Like [`Self::run`], for a client that works in one writable directory.
    pub fn run_in(
        &self,
        folder: &Path,
        command: &[&str],
        env: &BTreeMap<String, String>,
    ) -> Result<String, String> {
        let command: Vec<String> = command.iter().map(|word| (*word).to_owned()).collect();
        let invocation = Invocation {
            command: &command,
            env,
            folders: vec![(folder.to_owned(), Access::ReadWrite)],
            working_dir: folder,
        };
        self.run(&invocation, folder)
    }

    /// Runs a program to completion. Returns its stdout, or all its output if it fails.
    pub fn run(&self, invocation: &Invocation, scratch: &Path) -> Result<String, String> {
        let out = scratch.join("stdout");
        let err = scratch.join("stderr");
        let mut command = self.command(invocation);
        let child = command
            .stdout(File::create(&out).unwrap())
            .stderr(File::create(&err).unwrap())
            .spawn();
        let mut process = Process {
            name: invocation.command.join(" "),
            child: child.unwrap(),
            log: err.clone(),
        };
        let begun = Instant::now();
        while begun.elapsed() < PATIENCE {
            match process.ended() {
                Some(status) if status.success() => return Ok(read(&out)),
                Some(status) => {
                    return Err(format!(
                        "`{}` exited with {status}\n{}{}",
                        process.name,
                        read(&out),
                        read(&err)
                    ));
                }
                None => std::thread::sleep(PAUSE / 10),
            }
        }
        Err(format!(
            "`{}` timed out\n{}{}",
            process.name,
            read(&out),
            read(&err)
        ))
    }
}

/// Concurrent processes. Dropping this kills them in the order they were added.
#[derive(Default)]
pub struct Processes(RefCell<Vec<Process>>);

impl Processes {
    pub fn add(&self, process: Process) {
        self.0.borrow_mut().push(process);
    }

    /// Kills the process with this name.
    pub fn end(&self, name: &str) {
        self.0.borrow_mut().retain(|process| process.name != name);
    }

    pub fn end_all(&self) {
        self.0.borrow_mut().clear();
    }

    /// Polls until `ask` succeeds. Panics on timeout or if a process exits.
    pub fn wait<T>(&self, what: &str, ask: impl Fn() -> Result<T, String>) -> T {
        let begun = Instant::now();
        loop {
            let answer = match ask() {
                Ok(answer) => return answer,
                Err(e) => e,
            };
            let ended: Vec<String> = self
                .0
                .borrow_mut()
                .iter_mut()
                .filter_map(|process| {
                    process
                        .ended()
                        .map(|status| format!("{} exited with {status}\n", process.name))
                })
                .collect();
            assert!(
                begun.elapsed() <= PATIENCE && ended.is_empty(),
                "{what}: {answer}\n{}{}",
                ended.concat(),
                self.tails()
            );
            std::thread::sleep(PAUSE);
        }
    }

    /// The last lines of every log.
    pub fn tails(&self) -> String {
        self.0.borrow().iter().map(Process::tail).collect()
    }

    /// Every line of a log, with its program's name.
    pub fn log_lines(&self) -> Vec<(String, String)> {
        let lines = |process: &Process| {
            process
                .log()
                .lines()
                .map(|line| (process.name.clone(), line.to_owned()))
                .collect::<Vec<_>>()
        };
        self.0.borrow().iter().flat_map(lines).collect()
    }
}

/// A running program, killed on drop.
pub struct Process {
    pub name: String,
    child: Child,
    log: PathBuf,
}

impl Process {
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child
            .try_wait()
            .unwrap_or_else(|e| panic!("{}: {e}", self.name))
    }

    /// The complete log.
    pub fn log(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.log).unwrap_or_default()).into_owned()
    }

    /// The last lines of the log, for failure messages.
    pub fn tail(&self) -> String {
        let log = self.log();
        let lines: Vec<&str> = log.lines().collect();
        let last = lines[lines.len().saturating_sub(25)..].join("\n");
        format!("--- last log lines of {}:\n{last}\n", self.name)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
