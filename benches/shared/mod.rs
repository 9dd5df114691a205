//! Helpers of all benches: they time commands and format the results.

// Not every bench uses everything.
#![allow(dead_code, unreachable_pub)]

use indoc::indoc;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

/// `FABKUBE_BENCH_RUNS`, or five.
pub fn runs() -> usize {
    std::env::var("FABKUBE_BENCH_RUNS")
        .ok()
        .and_then(|runs| runs.parse().ok())
        .unwrap_or(5)
}

/// A crypto-config.yaml with five orderers, and with this many peers and users in each peer org.
pub fn crypto_config(orgs: usize, peers: usize, users: usize) -> String {
    let mut text = String::from(indoc! {"
        OrdererOrgs:
        - {Name: Orderer, Domain: example.com, EnableNodeOUs: true, Template: {Count: 5}}
        PeerOrgs:
    "});
    for i in 1..=orgs {
        let members = format!("Template: {{Count: {peers}}}, Users: {{Count: {users}}}");
        text.push_str(&format!(
            "- {{Name: Org{i}, Domain: org{i}.example.com, EnableNodeOUs: true, {members}}}\n"
        ));
    }
    text
}

/// `FABKUBE_PROGRAM`, or the fabkube of this checkout. The path is absolute, because the benches run
/// it in other folders.
pub fn program() -> PathBuf {
    match std::env::var_os("FABKUBE_PROGRAM") {
        Some(path) => std::path::absolute(path).unwrap(),
        None => PathBuf::from(env!("CARGO_BIN_EXE_fabkube")),
    }
}

/// Runs a script in a project, and returns its stdout. There, `fabkube` is the [`program`], and `$NS`
/// the namespace.
pub fn sh(folder: &Path, namespace: &str, script: &str) -> String {
    let script = format!("fabkube() {{ \"$FABKUBE\" \"$@\"; }}\n{script}");
    let output = Command::new("sh")
        .args(["-ec", &script])
        .env("FABKUBE", program())
        .env("NS", namespace)
        .current_dir(folder)
        .stderr(Stdio::inherit())
        .output()
        .unwrap();
    assert!(output.status.success(), "`{script}` has failed");
    String::from_utf8(output.stdout).unwrap()
}

/// How long a command takes. Its output is discarded.
pub fn seconds(command: &mut Command) -> f64 {
    let begun = Instant::now();
    let status = command
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .unwrap();
    assert!(status.success(), "{command:?} ended with {status}");
    begun.elapsed().as_secs_f64()
}

pub fn median(values: &[f64]) -> f64 {
    let sorted = sorted(values);
    sorted[sorted.len() / 2]
}

/// The median (least, most).
pub fn figures(values: &[f64]) -> String {
    let sorted = sorted(values);
    format!(
        "{:.3} ({:.3}, {:.3})",
        median(values),
        sorted[0],
        sorted[sorted.len() - 1]
    )
}

/// The figures of another program, and of our times divided by its times. Empty if it did not run.
pub fn beside(ours: &[f64], program: &str, theirs: &[f64]) -> String {
    if theirs.is_empty() {
        return String::new();
    }
    let ratios: Vec<f64> = ours
        .iter()
        .zip(theirs)
        .map(|(ours, theirs)| ours / theirs)
        .collect();
    format!(
        "   {program} {}   ratio {}",
        figures(theirs),
        figures(&ratios)
    )
}

fn sorted(values: &[f64]) -> Vec<f64> {
    let mut values = values.to_vec();
    values.sort_by(f64::total_cmp);
    values
}
