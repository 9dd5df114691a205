//! Gives `fabkube --version` and the check of `.fabkube-version` the commit of the sources.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let version = env!("CARGO_PKG_VERSION");
    match commit() {
        Some(commit) => {
            println!("cargo::rustc-env=FABKUBE_VERSION={version} ({commit})");
            println!("cargo::rustc-env=FABKUBE_COMMIT={commit}");
        }
        None => println!("cargo::rustc-env=FABKUBE_VERSION={version}"),
    }
}

/// The commit that is checked out; `None` if it is unknown, as in an archive or Docker's context.
fn commit() -> Option<String> {
    // A build for development would have to compile all tests again after each commit.
    let is_release = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    // Without a `.git` here, git would answer for a repository that merely contains the sources.
    if !is_release || !Path::new(".git").exists() {
        return None;
    }

    // The first changes with the branch, and the second with each commit.
    for name in ["HEAD", "logs/HEAD"] {
        let path = git(&["rev-parse", "--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=12", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
