//! What only some tests need. Without it, a test stops at once: `run` then reports it as not run,
//! and `cargo test` as failed, so that it never counts as passed.

use crate::network::run;
use std::path::PathBuf;
use std::process::Command;

/// The file or folder that an environment variable names.
pub fn path(variable: &str) -> PathBuf {
    match std::env::var_os(variable).map(PathBuf::from) {
        Some(path) if path.exists() => path,
        _ => not_run(variable),
    }
}

/// The text of an environment variable.
pub fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| not_run(name))
}

/// A program in `PATH`.
pub fn program(name: &str) {
    if run(Command::new("sh").args(["-c", &format!("command -v {name}")])).is_err() {
        not_run(&format!("{name} in PATH"));
    }
}

/// Stops the test, which needs this.
pub fn not_run(missing: &str) -> ! {
    let thread = std::thread::current();
    // `run` looks for this line.
    println!("not run: {} needs {missing}", thread.name().unwrap());
    panic!("this test needs {missing}");
}
