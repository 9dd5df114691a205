//! Finds the Go module of a chaincode.

use fabkube_diagnostics::Stop;
use fabkube_fs::{Dir, to_slash_path};
use fabkube_project::sources::SourceFolder;
use std::path::Path;

/// A Go module, or a folder that counts as one.
pub(super) struct Module {
    /// The module's top folder, which has its `go.mod` if there is one.
    pub root: Dir,
    /// The module path from `go.mod`, or else the name of the folder.
    pub name: String,
}

impl Module {
    /// The Go import path of `dir`, a folder in this module.
    pub(super) fn import_path(&self, dir: &Dir) -> String {
        let relative_path = dir
            .real_path()
            .strip_prefix(self.root.real_path())
            .map(to_slash_path)
            .unwrap_or_default();
        match relative_path.as_str() {
            "" => self.name.clone(),
            relative_path => format!("{}/{relative_path}", self.name),
        }
    }
}

/// Treats a folder without a module as a module with the folder's name.
pub(super) fn module_named_after(dir: &Dir) -> Option<Module> {
    Some(Module {
        root: dir.clone(),
        name: dir.real_path().file_name()?.to_string_lossy().into_owned(),
    })
}

/// Finds the Go module that contains `package_dir`, which is the opened `source_folder`. Like `go`,
/// it searches the parents of the real folder, but only those where a chaincode may be. `None` if
/// there is no `go.mod`, or if the nearest one names no module.
pub(super) fn find_module(
    package_dir: &Dir,
    source_folder: &SourceFolder,
) -> Result<Option<Module>, Stop> {
    let project_dir = source_folder.open_project_dir()?;
    let parents_in_work_tree = package_dir
        .real_path()
        .ancestors()
        .skip(1)
        .map_while(|path| project_dir.dir_in_work_tree(path).ok());

    for root in std::iter::once(package_dir.clone()).chain(parents_in_work_tree) {
        let Some(go_mod) = root.read(Path::new("go.mod"))? else {
            continue;
        };
        let name = String::from_utf8_lossy(&go_mod)
            .lines()
            .find_map(parse_module_name);
        return Ok(name.map(|name| Module { root, name }));
    }
    Ok(None)
}

/// The module's name, if this line of go.mod defines it.
fn parse_module_name(line: &str) -> Option<String> {
    let line = line.split("//").next().unwrap_or_default().trim();
    let name = line
        .strip_prefix("module")?
        .strip_prefix([' ', '\t'])?
        .trim()
        .trim_matches(['"', '`']);
    (!name.is_empty()).then(|| name.to_owned())
}
