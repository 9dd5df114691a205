//! Opens what released commits have stored, in `tests/released`. If one of these tests fails, change
//! the code or add an upgrade step, and never the frozen files.

mod projects;
mod steps;
mod stored;
mod team;

use crate::support::{Project, read, root};
use serde_json::Value;
use std::path::PathBuf;

fn frozen(name: &str) -> PathBuf {
    frozen_by("e23d8c803", name)
}

fn frozen_by(commit: &str, name: &str) -> PathBuf {
    root().join("tests/released").join(commit).join(name)
}

fn frozen_json(name: &str) -> Value {
    serde_json::from_str(&read(&frozen(name))).unwrap()
}

fn unseal(project: &Project, options: &str) {
    project.write("personal-key.txt", &read(&frozen("personal-key.txt")));
    project.ok(&format!("crypto unseal -i personal-key.txt {options}"));
}

/// An unsealed copy of the project `network`, before any upgrade step.
fn network() -> Project {
    let project = Project::copy_of(&frozen("network"));
    unseal(&project, "");
    project
}

/// Asserts that `today` has every value of `stored`. It may have gained keys.
#[track_caller]
fn assert_whole(today: &Value, stored: &Value, path: &str) {
    match (today, stored) {
        (Value::Object(today), Value::Object(stored)) => {
            for (key, value) in stored {
                let path = format!("{path}/{key}");
                let kept = today.get(key).unwrap_or_else(|| panic!("{path} is lost"));
                assert_whole(kept, value, &path);
            }
        }
        (Value::Array(today), Value::Array(stored)) if today.len() == stored.len() => {
            for (kept, value) in today.iter().zip(stored) {
                assert_whole(kept, value, path);
            }
        }
        _ => assert_eq!(today, stored, "{path}"),
    }
}
