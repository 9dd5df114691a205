//! The folder of a chaincode from which fabkube builds an image. The builder gets exactly the files
//! that the image's tag is computed from, so the same tag always means the same sources.

mod dockerignore;
mod filter;
mod folder;
mod gradle;
mod listener;
mod recipe;

pub use filter::Filter;
pub use folder::{SourceFolder, outside_repository_error};
pub use recipe::Dockerfile;

use dockerignore::DockerRules;
use fabkube_diagnostics::{Problem, Stop};
use fabkube_fs::{Dir, to_slash_path};
use recipe::Recipe;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The file name under which an image builder finds its instructions.
pub const DOCKERFILE: &str = "Dockerfile";

/// The name of the file that excludes a chaincode's files from builds. It overrides the
/// `.gitignore` files.
pub const DOCKERIGNORE: &str = ".dockerignore";

/// The port on which a chaincode server listens, as in fabric-samples.
pub const PORT: u16 = 9999;

/// How many hex digits of the digest become the tag.
const TAG_DIGITS: usize = 12;

/// The files that are left out of every build, as lines of a `.dockerignore`. No build needs them,
/// some change all the time, and the last two contain private keys.
const ALWAYS_IGNORED: &str = ".idea\n.vscode\n**/.DS_Store\n**/.*.sw?\n**/*~\n\
                              **/__debug_bin*\n**/peerOrganizations\n**/ordererOrganizations";

/// The files that mark a subfolder as a network's project, which is left out of builds.
const PROJECT_MARKERS: [&str; 2] = ["fabkube.lock", "crypto-config.yaml"];

/// Why no image can be built from a chaincode's folder.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    #[error("does not exist")]
    Missing,
    #[error("has no Dockerfile, go.mod, package.json, build.gradle or pom.xml")]
    NoBuildFile,
    #[error("is the project's own folder")]
    IsProjectFolder,
    #[error("cannot be read: {0}")]
    Unreadable(String),
    /// The files have changed since the image's tag was computed.
    #[error("has changed meanwhile")]
    Changed,
    /// A file or path is unsafe to use, such as a private key or a link out of the repository.
    #[error("cannot be used: {}", .0.message)]
    Refused(Box<Problem>),
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::Unreadable(error.to_string())
    }
}

impl From<fabkube_fs::Error> for Error {
    fn from(error: fabkube_fs::Error) -> Self {
        Stop::from(error).into()
    }
}

impl From<Stop> for Error {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Refused(problem) => Self::Refused(problem),
            stop => Self::Unreadable(stop.to_string()),
        }
    }
}

/// The folders in which a chaincode without `path` has a subfolder with its name, as PIVT's scripts
/// expect. They are relative to network.yaml: PIVT's samples share the second one.
pub const DEFAULT_SOURCE_DIRS: [&str; 2] = ["chaincode", "../chaincode"];

/// The list of a chaincode's files that the image builder gets.
#[derive(Clone, Debug)]
pub struct BuildContext {
    folder: SourceFolder,
    /// The chaincode's folder.
    pub dir: Dir,
    /// The sorted paths of the files and links, relative to `dir`.
    pub files: Vec<PathBuf>,
    /// The name of a package manager's lock file, such as `go.sum`, that an ignore rule keeps out
    /// of the build; `None` if there is no such rule.
    pub ignored_lock_file: Option<&'static str>,
    recipe: &'static Recipe,
}

/// The files from which a chaincode's image is built, with their digest from the time when the
/// project was read.
#[derive(Clone, Debug)]
pub struct BuildSources {
    pub context: BuildContext,
    /// The standard Dockerfile for the chaincode's language; `None` if its folder has its own.
    pub dockerfile: Option<Dockerfile>,
    /// The hash of the files' names and contents.
    archive_hasher: Sha256,
    /// Whether the folder has `META-INF`, with CouchDB indexes.
    pub has_indexes: bool,
    /// The warnings about differences from the files in git, and about a chaincode that seems to
    /// start no server.
    pub warnings: Vec<Problem>,
}

impl BuildContext {
    /// The file that says how to build the folder, such as its `go.mod`.
    pub fn manifest_file(&self) -> PathBuf {
        self.dir.display_path(self.recipe.manifest_file.as_ref())
    }

    /// Lists the files in a chaincode's folder, except ignored files, keys and nested projects.
    /// Fails if the folder is missing, is the project's own, or has no file that says how to build
    /// it.
    pub fn list(folder: &SourceFolder) -> Result<Self, Error> {
        let (context, _) = Self::list_with_filter(folder)?;
        Ok(context)
    }

    fn list_with_filter(source: &SourceFolder) -> Result<(Self, Filter), Error> {
        let source_dir = source.open()?;
        let project_dir = source.open_project_dir()?;
        if !source_dir.is_dir(Dir::itself())? {
            return Err(Error::Missing);
        }
        if source_dir.real_path() == project_dir.real_path() {
            return Err(Error::IsProjectFolder);
        }

        let recipe = Recipe::for_dir(&source_dir).ok_or(Error::NoBuildFile)?;
        let builtin_patterns = format!("{ALWAYS_IGNORED}\n{}", recipe.ignore_patterns);
        let builtin_rules = DockerRules::parse(&builtin_patterns)
            .map_err(|line| Stop::Internal(format!("the built-in pattern {line} is invalid")))?;
        let mut filter = Filter::new(&source_dir, source)?;

        let mut files = Vec::new();
        let mut pending_dirs = vec![PathBuf::new()];
        while let Some(subdir) = pending_dirs.pop() {
            for name in source_dir.list(&subdir)? {
                let path = subdir.join(name);
                let real_path = source_dir.real_path().join(&path);
                let file_type = real_path.symlink_metadata()?.file_type();
                let belongs_to_fabkube =
                    file_type.is_dir() && is_project_or_key_dir(&real_path, source, &project_dir)?;
                // Skip `Dockerfile`, or a broken link of that name would replace the standard one.
                let is_dockerfile = path == Path::new(DOCKERFILE);
                let is_build_manifest = path == Path::new(recipe.manifest_file);
                let is_skipped = !is_build_manifest
                    && (belongs_to_fabkube
                        || is_dockerfile
                        || builtin_rules.excludes(&path)
                        || filter.skips(&path)?);
                if is_skipped {
                    continue;
                }

                if file_type.is_dir() {
                    pending_dirs.push(path);
                } else if file_type.is_file() || file_type.is_symlink() {
                    files.push(path);
                }
            }
        }
        files.sort();

        let mut context = Self {
            folder: source.clone(),
            dir: source_dir,
            files,
            ignored_lock_file: None,
            recipe,
        };
        context.ignored_lock_file = recipe::ignored_lock_file(&context, &mut filter)?;
        Ok((context, filter))
    }

    fn has_file(&self, file: impl AsRef<Path>) -> bool {
        self.files
            .binary_search_by(|candidate| candidate.as_path().cmp(file.as_ref()))
            .is_ok()
    }

    /// The text of a file; empty if the build does not get it.
    fn read_text(&self, file: impl AsRef<Path>) -> Result<String, Error> {
        // An editor's broken link must not stop the build.
        if !self.has_file(&file) || !self.dir.display_path(file.as_ref()).is_file() {
            return Ok(String::new());
        }
        let bytes = self
            .folder
            .read_refusing_private_keys(&self.dir, file.as_ref())?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Writes the files as a tar archive, without times and owners.
    fn write_archive<W: Write>(&self, writer: W) -> Result<W, Error> {
        let mut archive = tar::Builder::new(writer);
        for file in &self.files {
            let name = to_slash_path(file);
            if let Some(target) = self.dir.link_target(file) {
                self.check_link_is_safe(file)?;
                archive.append_link(&mut symlink_header(), name, target)?;
            } else {
                let bytes = self.folder.read_refusing_private_keys(&self.dir, file)?;
                // The file's own mode depends on the computer: on a Windows drive, all files are
                // executable, and git does not notice.
                let is_program = bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF");
                let mode = if is_program { 0o755 } else { 0o644 };
                archive.append_data(&mut tar_header(mode, bytes.len()), name, &*bytes)?;
            }
        }
        Ok(archive.into_inner()?)
    }

    /// Fails if a link has an unsafe target, because builders follow some links. Broken links,
    /// which editors leave, do no harm.
    fn check_link_is_safe(&self, link: &Path) -> Result<(), Error> {
        // `exists` follows the link, and refuses an unsafe target.
        if let Err(fabkube_fs::Error::Refused(refusal)) = self.dir.exists(link) {
            let help = "replace the link with a copy of its target, or add it to the chaincode's \
                        `.dockerignore`";
            return Err(Error::Refused(Problem::from(refusal).help(help).into()));
        }
        Ok(())
    }
}

fn is_project_or_key_dir(
    real_path: &Path,
    source: &SourceFolder,
    project_dir: &Dir,
) -> Result<bool, fabkube_fs::Error> {
    if real_path == project_dir.real_path() || source.is_among_keys(real_path)? {
        return Ok(true);
    }
    Ok(PROJECT_MARKERS
        .iter()
        .any(|marker| real_path.join(marker).exists()))
}

fn tar_header(mode: u32, size: usize) -> tar::Header {
    let mut header = tar::Header::new_gnu();
    header.set_mode(mode);
    header.set_size(size as u64);
    header
}

fn symlink_header() -> tar::Header {
    let mut link_header = tar_header(0o777, 0);
    link_header.set_entry_type(tar::EntryType::Symlink);
    link_header
}

impl BuildSources {
    /// Reads and hashes the files of [`BuildContext::list`], and chooses a Dockerfile. Fails like
    /// that function, and if a file has a private key or is an unsafe link.
    pub fn read(folder: &SourceFolder) -> Result<Self, Error> {
        let (context, filter) = BuildContext::list_with_filter(folder)?;
        let archive_hasher = context.write_archive(Sha256::new())?;
        let mut warnings = listener::missing_server_warnings(&context)?;
        warnings.extend(filter.git_warnings(&context.files));
        warnings.extend(filter.missing_submodule_warning());

        Ok(Self {
            dockerfile: context.recipe.dockerfile(&context)?,
            archive_hasher,
            has_indexes: folder.has_indexes()?,
            warnings,
            context,
        })
    }

    /// The tag of the image that these files give with these build arguments.
    pub fn image_tag(&self, arguments: &BTreeMap<String, String>) -> String {
        let dockerfile = self.dockerfile.as_ref().map(Dockerfile::as_str);
        let instructions = serde_json::json!([dockerfile, arguments]).to_string();
        let digest = self
            .archive_hasher
            .clone()
            .chain_update(instructions)
            .finalize();
        hex::encode(&digest[..TAG_DIGITS / 2])
    }

    /// Copies the files into an empty folder. Fails if they have changed since they were read.
    pub fn copy_to(&self, dir: &Path) -> Result<(), Error> {
        let bytes = self.context.write_archive(Vec::new())?;
        if Sha256::digest(&bytes) != self.archive_hasher.clone().finalize() {
            return Err(Error::Changed);
        }
        let mut archive = tar::Archive::new(&*bytes);
        // BuildKit assumes that a file with the same size and time is unchanged.
        archive.set_preserve_mtime(false);
        archive.unpack(dir)?;

        // The archive has no folders, so they have got their modes from the umask.
        #[cfg(unix)]
        {
            let folders: std::collections::BTreeSet<_> = self
                .context
                .files
                .iter()
                .flat_map(|file| file.ancestors().skip(1))
                .filter(|folder| *folder != Path::new(""))
                .collect();
            for folder in folders {
                let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
                std::fs::set_permissions(dir.join(folder), mode)?;
            }
        }
        Ok(())
    }
}
