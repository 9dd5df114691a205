//! Helpers to create temporary projects and run fabkube on them.

pub mod block;
pub mod cluster;
pub mod forgery;
pub mod objects;

use fabkube_project::clock;
use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;
use time::OffsetDateTime;

/// Asserts that a text contains a part, and prints the text if it does not.
macro_rules! assert_contains {
    ($text:expr, $part:expr $(,)?) => {{
        let text = &$text;
        assert!(text.contains($part), "{:?} is not in:\n{text}", $part);
    }};
}

/// Asserts that a text does not contain a part, and prints the text if it does.
macro_rules! assert_lacks {
    ($text:expr, $part:expr $(,)?) => {{
        let text = &$text;
        assert!(!text.contains($part), "{:?} is in:\n{text}", $part);
    }};
}

/// Asserts how often a text contains a part, and prints the text if the number differs.
macro_rules! assert_count {
    ($text:expr, $part:expr, $count:expr $(,)?) => {{
        let text = &$text;
        assert_eq!(text.matches($part).count(), $count, "{text}");
    }};
}

/// The package root.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// A copy of the fabkube binary. The OS maps a file written in one go faster than one the linker
/// wrote in pieces, which makes each run about 8% faster. `FABKUBE_PROGRAM` selects another build.
pub fn program() -> &'static Path {
    static COPY: OnceLock<PathBuf> = OnceLock::new();
    COPY.get_or_init(|| {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
        let copy = folder.join("fabkube");
        let new = folder.join(format!("fabkube.{}", std::process::id()));
        // Copy in a child process: a binary cannot be run while this process has it open for
        // writing.
        let mut command = Command::new("cp");
        let original =
            std::env::var_os("FABKUBE_PROGRAM").unwrap_or(env!("CARGO_BIN_EXE_fabkube").into());
        command.arg(original).arg(&new);
        assert!(command.status().unwrap().success());
        std::fs::rename(new, &copy).unwrap();
        copy
    })
}

/// The time of all tests, at which the committed certificates are valid: 2026-12-30 00:00 UTC.
const TIME: i64 = 1_798_588_800;

/// Sets the clock for the tests that call the libraries, and returns the time for the program.
/// Fabric's programs check certificates by the machine's clock, so a run with them keeps that.
pub fn set_clock() -> Option<i64> {
    if std::env::var_os("FABKUBE_FABRIC_BIN").is_some() {
        return None;
    }
    clock::set(OffsetDateTime::from_unix_timestamp(TIME).unwrap());
    Some(TIME)
}

/// A temporary project folder, deleted when the test ends.
pub struct Project {
    dir: tempfile::TempDir,
    /// `None` for the machine's clock.
    time: Option<i64>,
}

impl Project {
    /// The four input files of `samples/`, without keys.
    pub fn sample() -> Self {
        let project = Self::empty();
        for name in [
            "crypto-config.yaml",
            "configtx.yaml",
            "network.yaml",
            "values.yaml",
        ] {
            project.write(name, &read(&root().join("samples").join(name)));
        }
        project
    }

    /// The sample with its fixture's test-only keys and blocks.
    pub fn sample_with_stores() -> Self {
        let project = Self::sample();
        project.add_stores("samples");
        project
    }

    /// Copies the keys, blocks and lock file of a fixture. Git cannot keep the keys' `.gitignore`,
    /// without which every render would write one.
    fn add_stores(&self, fixture: &str) {
        copy_tree(&root().join("tests/fixtures").join(fixture), self.path());
        if self.join("crypto-config").is_dir() {
            let rules = "/.gitignore\n*_sk\n*.key\n*-key.pem\n.fabkube-*\n";
            self.write("crypto-config/.gitignore", rules);
        }
    }

    /// The sample in `samples/NAME`, without keys.
    pub fn other_sample(name: &str) -> Self {
        Self::copy_of(&root().join("samples").join(name))
    }

    /// The sample in `samples/NAME`, with its fixture's keys and blocks.
    pub fn other_sample_with_stores(name: &str) -> Self {
        let project = Self::other_sample(name);
        project.add_stores(name);
        project
    }

    /// The input files of `tests/fixtures/NAME`, without the output of Fabric's tools.
    pub fn fixture(name: &str) -> Self {
        let project = Self::empty();
        let dir = root().join("tests/fixtures").join(name);
        for file in ["crypto-config.yaml", "configtx.yaml"] {
            project.write(file, &read(&dir.join(file)));
        }
        project
    }

    /// Adds `own.yaml`, for commands with `-f own.yaml`.
    pub fn with_values(self, values: &str) -> Self {
        self.write("own.yaml", values);
        self
    }

    /// A copy of a folder.
    pub fn copy_of(dir: &Path) -> Self {
        let project = Self::empty();
        copy_tree(dir, project.path());
        project
    }

    /// An empty project, in memory if possible: the tests write tens of thousands of small files.
    pub fn empty() -> Self {
        let in_memory = tempfile::tempdir_in("/dev/shm");
        Self {
            dir: in_memory.or_else(|_| tempfile::tempdir()).unwrap(),
            time: set_clock(),
        }
    }

    /// For a test in which another program issues or checks certificates.
    pub fn with_real_clock(mut self) -> Self {
        self.time = None;
        self
    }

    pub fn let_days_pass(&mut self, days: i64) {
        let now = self
            .time
            .unwrap_or_else(|| OffsetDateTime::now_utc().unix_timestamp());
        self.time = Some(now + days * 86_400);
    }

    /// The environment variable that gives fabkube the time of this project.
    pub fn clock(&self) -> Option<(&'static str, String)> {
        Some(("FABKUBE_TEST_TIME", self.time?.to_string()))
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    /// Replaces text in a file. Panics if the text is not found.
    pub fn replace(&self, name: &str, old: &str, new: &str) {
        let text = self.read(name);
        assert!(text.contains(old), "`{old}` is not in {name}");
        self.write(name, &text.replace(old, new));
    }

    pub fn read(&self, name: &str) -> String {
        read(&self.path().join(name))
    }

    pub fn join(&self, name: impl AsRef<Path>) -> PathBuf {
        self.path().join(name)
    }

    pub fn bytes(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.join(name)).unwrap()
    }

    pub fn append(&self, name: &str, text: &str) {
        self.write(name, &(self.read(name) + text));
    }

    /// Removes the private keys under a folder, as in a clone for reviews.
    pub fn remove_private_keys(&self, folder: &str) {
        for path in self.tree(folder).into_keys() {
            let name = path.to_str().unwrap();
            if name.ends_with("_sk") || has_extension(name, "key") {
                self.remove(&format!("{folder}/{name}"));
            }
        }
    }

    pub fn remove(&self, name: &str) {
        let path = self.path().join(name);
        if path.is_dir() {
            std::fs::remove_dir_all(path).unwrap();
        } else {
            std::fs::remove_file(path).unwrap();
        }
    }

    /// Gives it a test-only key for backups.
    pub fn add_backup_key(&self) {
        let fixture = |name| read(&root().join("tests/fixtures/age").join(name));
        self.write("crypto-config/backup.key", &fixture("owner.txt"));
        self.run(&["backup", "trust", &fixture("owner.pub")]).ok();
    }

    /// Runs fabkube with the words of a line as its arguments.
    pub fn fabkube(&self, line: &str) -> Ran {
        self.run(&words(line))
    }

    /// Runs a command of fabkube that must succeed.
    #[track_caller]
    pub fn ok(&self, line: &str) -> Ran {
        self.fabkube(line).ok()
    }

    /// The product of a command that must succeed.
    #[track_caller]
    pub fn stdout(&self, line: &str) -> String {
        self.ok(line).stdout
    }

    /// The messages of a command that must succeed.
    #[track_caller]
    pub fn stderr(&self, line: &str) -> String {
        self.ok(line).stderr
    }

    /// The messages of a command that must refuse its input.
    #[track_caller]
    pub fn refusal(&self, line: &str) -> String {
        self.fabkube(line).wrong().stderr
    }

    /// Runs another program in the folder. It must succeed.
    #[track_caller]
    pub fn execute(&self, command: &mut Command) {
        stdout_of(command.current_dir(self.path()));
    }

    /// Runs fabkube with arguments that may contain spaces.
    pub fn run(&self, args: &[&str]) -> Ran {
        self.run_in("", args)
    }

    /// Imports a file, and trusts all fingerprints that a first attempt names.
    pub fn import_trusting(&self, file: &str) -> Ran {
        let refusal = self.run(&["import", file]).stderr;
        let fingerprints = refusal.split("--trust ").skip(1);
        let options = fingerprints.flat_map(|rest| ["--trust", &rest[..71]]);
        self.run(
            &["import", file]
                .into_iter()
                .chain(options)
                .collect::<Vec<_>>(),
        )
    }

    /// Runs fabkube in a subfolder.
    pub fn run_in(&self, dir: &str, args: &[&str]) -> Ran {
        let mut command = self.command();
        command.args(args).current_dir(self.join(dir));
        Ran::new(command.output().unwrap())
    }

    /// fabkube in this folder, for a test that needs more control over the process.
    pub fn command(&self) -> Command {
        let mut command = Command::new(program());
        command.current_dir(self.path()).envs(self.clock());
        // The tests play a user at a computer, even if they run in CI.
        command.env("CI", "false").env_remove("FABKUBE_IDENTITY");
        command
    }

    /// Every file and link with its ctime, which programs cannot reset.
    pub fn state(&self) -> BTreeMap<PathBuf, (i64, i64)> {
        let mut change_times = BTreeMap::new();
        let mut pending = vec![self.path().to_path_buf()];
        while let Some(path) = pending.pop() {
            let metadata = path.symlink_metadata().unwrap();
            if metadata.is_dir() {
                let entries = std::fs::read_dir(&path).unwrap();
                pending.extend(entries.map(|entry| entry.unwrap().path()));
            } else {
                change_times.insert(path, (metadata.ctime(), metadata.ctime_nsec()));
            }
        }
        change_times
    }

    /// The contents of every file under a project folder.
    pub fn tree(&self, name: &str) -> BTreeMap<PathBuf, Vec<u8>> {
        files(&self.path().join(name))
    }
}

/// The output and exit code of a run.
#[derive(Debug)]
pub struct Ran {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl Ran {
    /// Fails if fabkube has crashed, which a test must not take for a refusal.
    pub fn new(output: Output) -> Self {
        let stderr = String::from_utf8(output.stderr).unwrap();
        assert!(!stderr.contains("panicked at"), "{stderr}");
        Self {
            code: output.status.code().unwrap_or(-1),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr,
        }
    }

    /// Asserts exit code 0.
    #[track_caller]
    pub fn ok(self) -> Self {
        assert_eq!(self.code, 0, "{}{}", self.stdout, self.stderr);
        self
    }

    /// Asserts exit code 1, which means invalid input.
    #[track_caller]
    pub fn wrong(self) -> Self {
        assert_eq!(self.code, 1, "{}{}", self.stdout, self.stderr);
        self
    }
}

/// Runs a program that must succeed, and returns its output.
#[track_caller]
pub fn stdout_of(command: &mut Command) -> String {
    let output = command
        .output()
        .unwrap_or_else(|e| panic!("{command:?}: {e}"));
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

pub fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

/// Ends each line with a line break, and joins them.
pub fn unlines(lines: impl Iterator<Item = impl AsRef<str>>) -> String {
    lines.fold(String::new(), |text, line| text + line.as_ref() + "\n")
}

/// Indents each line by `width` spaces, for YAML that continues a file.
pub fn indented(width: usize, text: &str) -> String {
    unlines(text.lines().map(|line| " ".repeat(width) + line))
}

/// The text without the lines that contain `part`.
pub fn without_lines(text: &str, part: &str) -> String {
    unlines(text.lines().filter(|line| !line.contains(part)))
}

pub fn has_extension(name: &str, extension: &str) -> bool {
    Path::new(name).extension() == Some(extension.as_ref())
}

/// Reads a file that must exist.
pub fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

/// Every file under a folder, by relative path. Empty if the folder does not exist.
pub fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut contents = BTreeMap::new();
    let mut pending = vec![dir.to_path_buf()];
    while let Some(folder) = pending.pop() {
        let Ok(entries) = std::fs::read_dir(&folder) else {
            continue;
        };
        for entry in entries {
            let path = entry.unwrap().path();
            if path.is_dir() {
                pending.push(path);
            } else {
                contents.insert(
                    path.strip_prefix(dir).unwrap().to_path_buf(),
                    std::fs::read(&path).unwrap(),
                );
            }
        }
    }
    contents
}

/// Copies a folder. The copies are writable.
pub fn copy_tree(from: &Path, to: &Path) {
    for (path, bytes) in files(from) {
        let target = to.join(path);
        std::fs::create_dir_all(target.parent().unwrap()).unwrap();
        std::fs::write(target, bytes).unwrap();
    }
}

/// Writes an executable shell script, which replaces a real program if its folder is on the `PATH`.
pub fn write_program(path: &Path, script: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, script).unwrap();
    std::fs::set_permissions(path, PermissionsExt::from_mode(0o755)).unwrap();
}

/// Whether to update golden files instead of comparing them. `just bless` sets `BLESS=1`.
pub fn blessing() -> bool {
    std::env::var_os("BLESS").is_some_and(|value| value == "1")
}

/// Compares text with a golden file, or updates the file when blessing.
#[track_caller]
pub fn compare_with_file(path: &Path, actual: &str) {
    if blessing() {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, actual).unwrap();
        return;
    }
    let expected = std::fs::read_to_string(path).unwrap_or_default();
    if expected != actual {
        let diff = similar::TextDiff::from_lines(expected.as_str(), actual);
        panic!(
            "{} differs (`just bless` updates it):\n{}",
            path.display(),
            diff.unified_diff().header("golden", "actual")
        );
    }
}

/// Arguments that set the fabkube image for flows and the operator.
pub const OWN_IMAGE: &[&str] = &[
    "--set",
    "fabkube.image.repository=fabkube,fabkube.image.tag=dev",
];

/// The path in an environment variable. Tests that call this have `#[ignore]`.
pub fn path_from(variable: &str) -> PathBuf {
    let path = std::env::var_os(variable)
        .unwrap_or_else(|| panic!("{variable} is not set: see CONTRIBUTING.md"));
    let path = std::path::absolute(path).unwrap();
    assert!(path.exists(), "{variable}: {} not found", path.display());
    path
}
