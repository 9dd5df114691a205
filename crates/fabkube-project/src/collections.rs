//! Private data collections in a separate file, as for Fabric's command line. The file's content
//! replaces its path in the tree, so that problems show the lines of that file. `network`
//! interprets the collections.

use crate::sources::outside_repository_error;
use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_fs::{Dir, UserPath};
use fabkube_yaml::{Dialect, YamlContent, YamlNode};
use std::path::Path;

/// If the `collections` of a chaincode or of one of its channels is a path, relative to
/// `project_path`, replaces it with the list in that file. If the file is missing or invalid,
/// reports that and uses an empty list.
pub(crate) fn inline_file(
    owner: &mut YamlNode,
    project_path: &UserPath,
    problems: &mut Problems,
) -> Result<(), Stop> {
    if let Some(collections) = owner.get_mut("collections")
        && !collections.is_null()
        && let Some(path) = collections.text()
    {
        let project_dir = Dir::from_user_path(project_path)?;
        match read_collections_file(&project_dir, Path::new(path), &collections.place, problems)? {
            // Keep `collections.place`: it determines which files may override the list.
            Some(list) => collections.content = list.content,
            // `read_collections_file` has already reported the problem.
            None => collections.content = YamlContent::Sequence(Vec::new()),
        }
    }
    Ok(())
}

/// Reads the list of collections in a file; `None` if a problem was reported.
fn read_collections_file(
    project_dir: &Dir,
    file: &Path,
    place: &Place,
    problems: &mut Problems,
) -> Result<Option<YamlNode>, Stop> {
    let help = "write a path relative to the folder of network.yaml, or write the collections \
                here as a list";
    let Some(file_name) = file.file_name() else {
        let message = "`collections` does not name a file";
        problems.report_at(Code::FileNotFound, place, message, help);
        return Ok(None);
    };
    let parent_dir = project_dir
        .dir_in_work_tree(file.parent().unwrap_or(file))
        .map_err(|error| outside_repository_error(error, place))?;
    let display_path = project_dir.display_path(file);

    let Some(bytes) = parent_dir.read_text(Path::new(file_name))? else {
        let message = format!("`{}` was not found", display_path.display());
        problems.report_at(Code::FileNotFound, place, message, help);
        return Ok(None);
    };
    let Some(tree) = fabkube_yaml::parse_bytes(&display_path, &bytes, problems) else {
        return Ok(None);
    };

    if tree.is_null() {
        let message = format!(
            "the file of collections `{}` is empty",
            display_path.display()
        );
        let help = "restore its collections; if the chaincode has none, write `[]` into it";
        problems.report_at(Code::EmptyCollectionsFile, place, message, help);
        return Ok(None);
    }
    if !matches!(tree.content, YamlContent::Sequence(_)) {
        // Don't quote the contents: the path may name any file in the repository.
        let message = format!("`{}` is not a list of collections", display_path.display());
        problems.report_at(Code::WrongType, place, message, help);
        return Ok(None);
    }
    Ok(Some(tree.apply_merges(Dialect::Strict, problems)))
}
