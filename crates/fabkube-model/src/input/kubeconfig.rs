//! The user's kubeconfig, as far as commands without a connection need it.

use crate::yaml::Value;
use std::env;
use std::path::PathBuf;

/// The kubeconfig files that kubectl reads, in its order: the paths in `KUBECONFIG`, or else
/// `~/.kube/config`. Missing files are left out.
pub fn files() -> Vec<PathBuf> {
    let mut paths = Vec::new();
    match env::var_os("KUBECONFIG") {
        Some(list) if !list.is_empty() => paths.extend(env::split_paths(&list)),
        _ => paths.extend(env::home_dir().map(|home| home.join(".kube/config"))),
    }
    paths.retain(|path| path.exists());
    paths
}

/// The name of the `selected` context, or else of the current one. Fails with the reason if no
/// file defines it.
#[expect(
    clippy::disallowed_methods,
    reason = "the user has chosen these files, not the project"
)]
pub fn context(selected: Option<&str>) -> Result<String, String> {
    // The parser's errors are dropped, because they quote credentials.
    let parsed: Vec<Value> = files()
        .iter()
        .map(|path| serde_yaml::from_slice(&std::fs::read(path).ok()?).ok())
        .collect::<Option<_>>()
        .ok_or("the kubeconfig is not valid")?;
    let current = parsed.iter().find_map(|file| {
        file["current-context"]
            .as_str()
            .filter(|name| !name.is_empty())
    });
    let name = selected
        .or(current)
        .ok_or("no kubeconfig with a current context was found")?;

    let mut contexts = parsed
        .iter()
        .filter_map(|file| file["contexts"].as_sequence())
        .flatten();
    if contexts.any(|context| context["name"] == name) {
        Ok(name.to_owned())
    } else {
        Err(format!("unknown context `{name}`"))
    }
}
