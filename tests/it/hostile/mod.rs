//! Attacks on a project by partners, by pull requests, and by editors of ConfigMaps.

mod blocks;
mod cluster;
mod keys;
mod ledgers;
mod links;
mod partners;
mod pull_requests;

use crate::support::{Project, Ran};
use std::path::Path;

const CA_KEY: &str = "crypto-config/peerOrganizations/org1.example.com/ca/priv_sk";

/// Replaces a file or a folder with a link.
fn link(path: &Path, target: impl AsRef<Path>) {
    let _ = std::fs::remove_file(path).or_else(|_| std::fs::remove_dir_all(path));
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::os::unix::fs::symlink(target, path).unwrap();
}

/// Asserts that a command fails with this code, a place and a remedy, and writes nothing.
#[track_caller]
fn refused(project: &Project, command: &str, code: &str) -> String {
    let before = project.state();
    let Ran { stdout, stderr, .. } = project.fabkube(command).wrong();
    let printed = stdout + &stderr;
    let (_, problem) = printed
        .split_once(&format!("error[{code}]"))
        .expect(&printed);
    let problem = problem.split("\n\n").next().unwrap();
    assert!(
        problem.contains(" --> ") && problem.contains("\n  help: "),
        "{printed}"
    );
    assert!(project.state() == before, "`{command}` has changed files");
    printed
}
