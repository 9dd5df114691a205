//! Finds the Go module of a chaincode.

use fabkube_model::diag::Stop;
use fabkube_model::fs::{Dir, slashed};
use fabkube_model::input::sources::SourceFolder;
use std::path::Path;

/// A Go module, or a folder that counts as one.
pub(super) struct Module {
    pub root: Dir,
    pub name: String,
}

impl Module {
    /// The import path of a folder in it.
    pub(super) fn import_path(&self, dir: &Dir) -> String {
        let below = dir.real().strip_prefix(self.root.real());
        match below.map(slashed).unwrap_or_default().as_str() {
            "" => self.name.clone(),
            below => format!("{}/{below}", self.name),
        }
    }
}

/// Treats a folder without a module as a module with the folder's name.
pub(super) fn unnamed(dir: &Dir) -> Option<Module> {
    Some(Module {
        root: dir.clone(),
        name: dir.real().file_name()?.to_string_lossy().into_owned(),
    })
}

/// The Go module that contains `dir`, which is the opened `folder`. Like `go`, it looks above the
/// real folder, but only where a chaincode can be.
pub(super) fn module(dir: &Dir, folder: &SourceFolder) -> Result<Option<Module>, Stop> {
    let project = folder.project()?;
    let above = dir.real().ancestors().skip(1);
    let above = above.map_while(|path| project.nearby(path).ok());
    for root in [dir.clone()].into_iter().chain(above) {
        let Some(bytes) = root.read(Path::new("go.mod"))? else {
            continue;
        };
        let name = String::from_utf8_lossy(&bytes)
            .lines()
            .find_map(module_name);
        return Ok(name.map(|name| Module { root, name }));
    }
    Ok(None)
}

/// The module's name, if this line of go.mod defines it.
fn module_name(line: &str) -> Option<String> {
    let line = line.split("//").next().unwrap_or_default().trim();
    let name = line
        .strip_prefix("module")?
        .strip_prefix([' ', '\t'])?
        .trim()
        .trim_matches(['"', '`']);
    (!name.is_empty()).then(|| name.to_owned())
}
