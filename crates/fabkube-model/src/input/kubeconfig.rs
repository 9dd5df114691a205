//! The user's kubeconfig, as far as commands without a connection need it.

use std::env;
use std::path::PathBuf;

/// The files that kubectl reads, in its order: those in `KUBECONFIG`, or else `~/.kube/config`.
/// Missing ones are left out.
pub fn files() -> Vec<PathBuf> {
    let mut paths = Vec::new();
    match env::var_os("KUBECONFIG") {
        Some(list) if !list.is_empty() => paths.extend(env::split_paths(&list)),
        _ => paths.extend(env::home_dir().map(|home| home.join(".kube/config"))),
    }
    paths.retain(|path| path.exists());
    paths
}

/// The `current-context` of the first readable file that has one.
#[expect(
    clippy::disallowed_methods,
    reason = "the user has chosen these files, not the project"
)]
pub fn current_context() -> Option<String> {
    files().iter().find_map(|path| {
        let file: serde_yaml::Value = serde_yaml::from_slice(&std::fs::read(path).ok()?).ok()?;
        let name = file["current-context"].as_str()?;
        (!name.is_empty()).then(|| name.to_owned())
    })
}
