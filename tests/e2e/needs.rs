//! What only some tests need. Without it, a test stops at once, and is reported as not run.

use crate::process::run;
use serde_json::Value;
use std::fs::File;
use std::path::PathBuf;
use std::process::Command;

/// The file or folder that an environment variable names.
pub fn path(variable: &str) -> PathBuf {
    let path = PathBuf::from(self::variable(variable));
    assert!(path.exists(), "{variable}: {} not found", path.display());
    path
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

/// The definition of a custom resource in the cluster, by its plural name and its group.
pub fn custom_resource(name: &str) {
    variable("KUBECONFIG");
    let found = run(Command::new("kubectl").args(["get", "crd", name, "--ignore-not-found"]));
    if found.unwrap().is_empty() {
        not_run(&format!("{name} in the cluster"));
    }
}

/// At least this many machines that take any pod. Returns the names of all of them.
pub fn machines(count: usize) -> Vec<String> {
    variable("KUBECONFIG");
    let list = run(Command::new("kubectl").args(["get", "nodes", "-o", "json"])).unwrap();
    let list: Value = serde_json::from_str(&list).unwrap();
    // Kubernetes also taints a machine that is cordoned or not ready.
    let names: Vec<String> = (list["items"].as_array().unwrap().iter())
        .filter(|node| node["spec"]["taints"].is_null())
        .map(|node| node["metadata"]["name"].as_str().unwrap().to_owned())
        .collect();
    if names.len() < count {
        not_run(&format!("{count} machines"));
    }
    names
}

thread_local! {
    /// Each test has its own thread, so its lock on this file ends with it.
    static LOCK: File = File::options()
        .append(true)
        .create(true)
        .open(std::env::temp_dir().join("fabkube-cluster.lock"))
        .unwrap();
}

/// The cluster, beside other tests, and Fabric's programs.
pub fn cluster() {
    variable("KUBECONFIG");
    path("FABKUBE_FABRIC_BIN");
    LOCK.with(File::lock_shared).unwrap();
}

/// The cluster without other tests. This waits for those that run, and holds back new ones.
pub fn whole_cluster() {
    LOCK.with(File::lock).unwrap();
}

/// What a test needs and does not have. The test unwinds with this value.
pub struct Missing(pub String);

/// Stops the test, which needs this.
fn not_run(missing: &str) -> ! {
    std::panic::resume_unwind(Box::new(Missing(missing.to_owned())))
}
