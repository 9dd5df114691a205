//! Tells `fabkube --version` and the check of `.fabkube-version` the commit of the sources, and
//! whether they are those of a release.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=FABKUBE_TAG");
    let version = env!("CARGO_PKG_VERSION");
    let commit = commit();
    match &commit {
        Some(commit) => {
            println!("cargo::rustc-env=FABKUBE_VERSION={version} ({commit})");
            println!("cargo::rustc-env=FABKUBE_COMMIT={commit}");
        }
        None => println!("cargo::rustc-env=FABKUBE_VERSION={version}"),
    }

    // Without git, as in Docker's context, the builder names the tag.
    let tags = match commit {
        Some(_) => git(&["tag", "--points-at", "HEAD"]),
        None => std::env::var("FABKUBE_TAG").ok(),
    };
    let release_tag = format!("v{version}");
    let is_release = tags.is_some_and(|tags| tags.lines().any(|tag| tag == release_tag));
    println!("cargo::rustc-env=FABKUBE_IS_RELEASE={is_release}");
}

/// The commit that is checked out; `None` if it is unknown, as in an archive or Docker's context.
fn commit() -> Option<String> {
    // A build for development would have to compile all tests again after each commit.
    let is_optimized = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    // Without a `.git` here, git would answer for a repository that merely contains the sources.
    if !is_optimized || !Path::new(".git").exists() {
        return None;
    }

    // These change with the branch, with each commit, and with each tag.
    for name in ["HEAD", "logs/HEAD", "refs/tags"] {
        let path = git(&["rev-parse", "--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=12", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    #[expect(
        clippy::disallowed_methods,
        reason = "the build has no identity to keep from git"
    )]
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
