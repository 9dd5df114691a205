//! Runs programs, and repeats them until they succeed.

use crate::page::assert_no_breakdown;
use std::fmt::Debug;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

pub const REPOSITORY: &str = env!("CARGO_MANIFEST_DIR");

/// The fabkube under test.
pub fn program() -> PathBuf {
    std::env::var_os("FABKUBE_PROGRAM").map_or(env!("CARGO_BIN_EXE_fabkube").into(), PathBuf::from)
}

/// A `PATH` that begins with that fabkube and Fabric's programs.
pub fn search_path() -> String {
    format!(
        "{}:{}:{}",
        program().parent().unwrap().display(),
        std::env::var("FABKUBE_FABRIC_BIN").expect("FABKUBE_FABRIC_BIN is not set"),
        std::env::var("PATH").unwrap()
    )
}

/// Returns the command's stdout, or else its exit status and all of its output.
pub fn run(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| error.to_string())?;
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_no_breakdown(&format!("{command:?}"), &format!("{stdout}{stderr}"));
    if output.status.success() {
        return Ok(stdout);
    }
    Err(format!("{}\n{stdout}{stderr}", output.status))
}

/// The command must have failed for this reason, and not for any other.
#[track_caller]
pub fn assert_refused<T: Debug>(result: Result<T, String>, reason: &str) {
    let output = result.expect_err(reason);
    assert!(output.contains(reason), "expected `{reason}`: {output}");
}

/// Does `work`, and logs its script if that takes long, which shows where a test spends its time.
pub fn timed<T>(script: &str, work: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = work();
    let seconds = start.elapsed().as_secs();
    if seconds >= 5 {
        let words: Vec<&str> = script.split_whitespace().take(20).collect();
        let test = thread::current();
        let name = test.name().unwrap_or("client");
        eprintln!("{name}: {seconds}s for {}", words.join(" "));
    }
    result
}

/// `fabkube connect` listens on the same ports for all networks, also those of another run.
pub fn lock_ports() -> File {
    let file = File::create(std::env::temp_dir().join("fabkube-ports.lock")).unwrap();
    file.lock().unwrap();
    file
}

/// Writes the script `commands` for `fabkube connect`, and the file that `peer` needs beside it.
pub fn write_admin_script(folder: &Path, commands: &str) {
    let script = format!(
        "export FABRIC_CFG_PATH=.\nORDERER=\"-o ${{ORDERER_ADDRESS:-}} --tls --cafile ${{ORDERER_CA:-}}\"\n\
        ORDERER+=${{CORE_PEER_TLS_CLIENTKEY_FILE:+ --clientauth --keyfile $CORE_PEER_TLS_CLIENTKEY_FILE --certfile $CORE_PEER_TLS_CLIENTCERT_FILE}}\n\
        {commands}"
    );
    std::fs::write(folder.join("commands"), script).unwrap();
    std::fs::write(folder.join("core.yaml"), "peer: {BCCSP: {Default: SW}}").unwrap();
}

/// Repeats `attempt` until it succeeds, for at most ten minutes.
#[track_caller]
pub fn eventually<T>(attempt: impl FnMut() -> Result<T, String>) -> T {
    within(600, attempt)
}

#[track_caller]
pub fn within<T>(seconds: u64, mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let start = Instant::now();
    loop {
        match attempt() {
            Ok(value) => return value,
            Err(reason) => assert!(start.elapsed().as_secs() < seconds, "{reason}"),
        }
        thread::sleep(Duration::from_secs(2));
    }
}

/// Does `work` beside a client that repeats `call`, with pauses of some seconds. The client numbers
/// its calls from 0, and makes at least one. Returns how many it has made.
pub fn beside_client(pause: u64, call: impl Fn(usize) + Send, work: impl FnOnce()) -> usize {
    thread::scope(|scope| {
        // A panic also drops the sender, which stops the client.
        let (running, stopped) = channel::<()>();
        let client = scope.spawn(move || {
            let mut calls = 0;
            loop {
                call(calls);
                calls += 1;
                let pause = Duration::from_secs(pause);
                if stopped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                    return calls;
                }
            }
        });
        work();
        drop(running);
        client.join().unwrap()
    })
}
