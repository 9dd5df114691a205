//! Selects the files of a chaincode's folder for its package, as Fabric's own packager does.
//! Unlike that, it leaves out ignored files, because our packages are part of the manifests.

mod go_module;
pub(crate) mod index;

use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::{Dir, is_in_key_tree, to_slash_path};
use fabkube_network::{Language, Lifecycle};
use fabkube_project::sources::{Filter, SourceFolder};
use go_module::{find_module, module_named_after};
use std::path::{Path, PathBuf};

/// A file of a package: its path in the package, and its content.
pub(crate) type PathAndContent = (String, Vec<u8>);

const METADATA_DIR: &str = "META-INF";

/// The files to pack from a folder of sources.
#[derive(Debug)]
pub(crate) struct Source {
    /// The `path` in the package: the import path of a Go module. Empty for other languages:
    /// Fabric ignores it there, and the ID would depend on where the files are.
    pub import_path: String,
    pub files: Vec<PathAndContent>,
}

/// Reads the files in a folder's `META-INF`, such as CouchDB indexes, and warns of invalid indexes.
/// Empty if the folder has no `META-INF`.
pub(crate) fn read_metadata_files(
    source_folder: &SourceFolder,
    problems: &mut Problems,
) -> Result<Vec<PathAndContent>, Stop> {
    let source_dir = &source_folder.open()?;
    let metadata_dir = Path::new(METADATA_DIR);
    if contains_project(source_dir, source_folder)? {
        // The chaincode's folder contains the project, so a link could pack any project file.
        source_dir.subdir(metadata_dir)?.check_no_links()?;
    }

    let mut files = Vec::new();
    let filter = &mut Filter::for_indexes(source_dir, source_folder)?;
    let exclude_nothing = |_: &Path| false;
    let mut paths = list_files(source_dir, metadata_dir, filter, exclude_nothing, problems)?;
    // Fabric's packager skips hidden files.
    paths.retain(|path| {
        path.file_name()
            .is_some_and(|name| !name.to_string_lossy().starts_with('.'))
    });
    problems.extend(filter.git_warnings(&paths));

    for path in paths {
        source_dir.check_not_disguised_by_link(&path)?;
        let content = source_folder.read_refusing_private_keys(source_dir, &path)?;
        let is_json = path
            .extension()
            .is_some_and(|extension| extension == "json");
        if is_json && path.starts_with(metadata_dir.join("statedb/couchdb")) {
            index::check(&source_dir.display_path(&path), &content, problems);
        }
        files.push((to_slash_path(&path), content));
    }
    Ok(files)
}

fn contains_project(dir: &Dir, folder: &SourceFolder) -> Result<bool, Stop> {
    Ok(folder
        .open_project_dir()?
        .real_path()
        .starts_with(dir.real_path()))
}

/// Reads the files to pack; `None` if the chaincode cannot be packed, which is reported.
pub(crate) fn read(
    language: Language,
    lifecycle: Lifecycle,
    folder: &SourceFolder,
    place: &Place,
    problems: &mut Problems,
) -> Result<Option<Source>, Stop> {
    let chaincode_dir = &folder.open()?;
    if !chaincode_dir.is_dir(Dir::itself())? {
        problems.push(missing_folder_problem(folder).at(place));
        return Ok(None);
    }

    let go_module = match language {
        Language::Golang => go_module_for(lifecycle, chaincode_dir, folder)?,
        Language::Node | Language::Java => None,
    };
    let build_files = build_file_names(language, lifecycle);
    let is_buildable = match language {
        Language::Golang => go_module.is_some(),
        Language::Node | Language::Java => has_any_file(chaincode_dir, build_files)?,
    };
    if !is_buildable {
        problems.push(missing_build_file_problem(language, folder).at(place));
        return Ok(None);
    }

    let packed_dir = go_module
        .as_ref()
        .map_or(chaincode_dir, |go_module| &go_module.root);
    // `META-INF` is read separately, because it belongs at the root of the archive, not in `src`.
    let metadata_dir = chaincode_dir.real_path().join(METADATA_DIR);
    let is_excluded = |path: &Path| {
        let is_metadata_dir = || packed_dir.real_path().join(path) == metadata_dir;
        is_ignored_folder(path, language) || is_metadata_dir()
    };
    let mut archive_entries = read_metadata_files(folder, problems)?;
    let filter = &mut Filter::new(packed_dir, folder)?;
    let mut packed_paths = list_files(packed_dir, Dir::itself(), filter, is_excluded, problems)?;

    if let Some(problem) =
        packed_files_problem(packed_dir, &packed_paths, folder, language, build_files)?
    {
        problems.push(problem.at(place));
        return Ok(None);
    }

    // Fabric 1.4 looks for a package in the folder of its import path.
    let archive_prefix = match (&go_module, lifecycle) {
        (Some(go_module), Lifecycle::Instantiation) => format!("src/{}", go_module.name),
        _ => "src".to_owned(),
    };
    packed_paths.retain(|path| is_accepted_source(&to_slash_path(path), language, lifecycle));
    problems.extend(filter.git_warnings(&packed_paths));
    problems.extend(filter.missing_submodule_warning());
    for path in packed_paths {
        archive_entries.push((
            format!("{archive_prefix}/{}", to_slash_path(&path)),
            folder.read_refusing_private_keys(packed_dir, &path)?,
        ));
    }
    archive_entries.sort();

    let import_path = go_module.map_or_else(String::new, |go_module| {
        go_module.import_path(chaincode_dir)
    });
    Ok(Some(Source {
        import_path,
        files: archive_entries,
    }))
}

fn go_module_for(
    lifecycle: Lifecycle,
    chaincode_dir: &Dir,
    folder: &SourceFolder,
) -> Result<Option<go_module::Module>, Stop> {
    let module = find_module(chaincode_dir, folder)?;
    Ok(match lifecycle {
        Lifecycle::Definition => module,
        // Fabric 1.4 builds Go chaincodes in folders below `src`, with or without a module.
        Lifecycle::Instantiation => module.or_else(|| module_named_after(chaincode_dir)),
    })
}

fn build_file_names(language: Language, lifecycle: Lifecycle) -> &'static [&'static str] {
    match language {
        Language::Golang => &["go.mod"],
        Language::Node => &["package.json"],
        Language::Java => java_build_files(lifecycle),
    }
}

/// The problem of a package that would contain keys or the whole project, or lack its build file.
fn packed_files_problem(
    packed_dir: &Dir,
    packed_paths: &[PathBuf],
    folder: &SourceFolder,
    language: Language,
    build_files: &[&str],
) -> Result<Option<Problem>, Stop> {
    if let Some(key_path) = packed_paths.iter().find(|path| is_in_key_tree(path)) {
        let unwanted_content = format!(
            "keys or certificates of a network: `{}`",
            key_path.display()
        );
        return Ok(Some(unwanted_content_problem(&unwanted_content, language)));
    }
    if contains_project(packed_dir, folder)? {
        return Ok(Some(unwanted_content_problem(
            "the whole project",
            language,
        )));
    }

    let is_packed = |name: &&str| packed_paths.iter().any(|path| path == Path::new(name));
    let is_build_file_ignored =
        has_any_file(packed_dir, build_files)? && !build_files.iter().any(is_packed);
    if is_build_file_ignored {
        let message = format!("the chaincode's {} is ignored", build_files.join(" or "));
        let help = "remove the rule from its `.dockerignore`, or from the `.gitignore` that `git \
                    check-ignore -v --no-index FILE` names";
        return Ok(Some(
            Problem::new(Code::UnbuildableSources, message).help(help),
        ));
    }
    Ok(None)
}

fn missing_folder_problem(folder: &SourceFolder) -> Problem {
    let message = format!(
        "the chaincode's folder `{}` does not exist",
        folder.display_path().display()
    );
    Problem::new(Code::UnbuildableSources, message)
        .help("set `path` to the folder with the sources, relative to network.yaml")
}

fn missing_build_file_problem(language: Language, folder: &SourceFolder) -> Problem {
    let (build_file, hint) = match language {
        Language::Golang => (
            "go.mod",
            "create it with `go mod init NAME`, then run `go mod tidy`",
        ),
        Language::Node => (
            "package.json",
            "peers build the chaincode with npm, which needs this file",
        ),
        Language::Java => (
            "build.gradle or pom.xml",
            "peers build the chaincode with Gradle or Maven",
        ),
    };
    let message = format!(
        "the chaincode's folder `{}` has no {build_file}",
        folder.display_path().display()
    );
    Problem::new(Code::UnbuildableSources, message).help(format!(
        "{hint}; if the file exists elsewhere or the chaincode is in another language, correct \
         `path` or `language` in network.yaml"
    ))
}

fn unwanted_content_problem(unwanted_content: &str, language: Language) -> Problem {
    let message = format!("the chaincode's package would contain {unwanted_content}");
    Problem::new(Code::KeysInChaincode, message).help(match language {
        Language::Golang => {
            "run `go mod init NAME` and `go mod tidy` in the chaincode's own folder: without a \
             `go.mod` there, fabkube packs the parent folder that has one"
        }
        Language::Node | Language::Java => {
            "move the chaincode into its own folder, and set `path` to it"
        }
    })
}

/// Whether a folder stays out of the package. Fabric's packager skips hidden folders only for Go,
/// but they can contain tokens, and our packages are part of the manifests.
fn is_ignored_folder(path: &Path, language: Language) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let build_output_dirs: &[&str] = match language {
        Language::Golang => &[],
        Language::Node => &["node_modules"],
        Language::Java => &["target", "build", "out"],
    };
    name.starts_with('.') || build_output_dirs.contains(&&*name)
}

/// The build files that peers support for Java chaincodes.
fn java_build_files(lifecycle: Lifecycle) -> &'static [&'static str] {
    match lifecycle {
        Lifecycle::Definition => &["build.gradle", "pom.xml", "build.gradle.kts"],
        Lifecycle::Instantiation => &["build.gradle", "pom.xml"],
    }
}

/// Whether peers accept a file as part of the sources.
#[expect(
    clippy::case_sensitive_file_extension_comparisons,
    reason = "peers compare case, too"
)]
fn is_accepted_source(path: &str, language: Language, lifecycle: Lifecycle) -> bool {
    match (language, lifecycle) {
        (Language::Java, Lifecycle::Definition) => !path.ends_with(".class"),
        // fabric `core/chaincode/platforms/java/platform.go`, ValidateCodePackage.
        (Language::Java, Lifecycle::Instantiation) => {
            let is_source_or_build_file = path.starts_with("src/")
                || path == "settings.gradle"
                || java_build_files(lifecycle).contains(&path);
            is_source_or_build_file && !path.ends_with(".class")
        }
        // fabric `core/chaincode/platforms/golang/package.go`, includeFileTypes.
        (Language::Golang, Lifecycle::Instantiation) => [".c", ".h", ".s", ".go", ".yaml", ".json"]
            .iter()
            .any(|extension| path.ends_with(extension)),
        (Language::Golang, Lifecycle::Definition) | (Language::Node, _) => true,
    }
}

fn has_any_file(dir: &Dir, names: &[&str]) -> Result<bool, Stop> {
    for name in names {
        if dir.exists(Path::new(name))? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The files below a folder, sorted, without ignored ones and excluded folders. Links to folders
/// are not followed, because they could form a loop.
fn list_files(
    root: &Dir,
    start_dir: &Path,
    filter: &mut Filter,
    is_excluded: impl Fn(&Path) -> bool,
    problems: &mut Problems,
) -> Result<Vec<PathBuf>, Stop> {
    let mut files = Vec::new();
    let mut pending_dirs = vec![start_dir.to_owned()];
    while let Some(dir) = pending_dirs.pop() {
        for name in root.list(&dir)? {
            let path = dir.join(name);
            // `root.is_dir` would fail on a link that leaves `root`, as `node_modules` often does.
            let is_excluded_dir = is_excluded(&path) && root.real_path().join(&path).is_dir();
            if is_excluded_dir || filter.skips(&path)? {
                continue;
            }
            if !root.is_dir(&path)? {
                filter.check_link_target(&path)?;
                files.push(path);
                continue;
            }

            let is_link = root.link_target(&path).is_some();
            if is_link {
                let place = Place::file(&root.display_path(&path));
                let message = format!("`{}` is a link to a folder", path.display());
                let help = "replace the link with a copy of the folder, because packages cannot \
                            contain links";
                problems.report_at(Code::LinkInSources, &place, message, help);
            } else {
                pending_dirs.push(path);
            }
        }
    }

    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests;
