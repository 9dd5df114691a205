//! The folder of a chaincode from which fabkube builds an image. The builder gets exactly the files
//! that the image's tag is computed from, so the same tag always means the same sources.

mod dockerignore;
mod gradle;
mod filter;
mod folder;

pub use filter::Filter;
pub use folder::{Folder, misplaced};

use crate::diag::{Problem, Stop};
use crate::fs::{self, Dir, slashed};
use dockerignore::DockerRules;
use sha2::{Digest, Sha256};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The name under which a builder finds its instructions.
pub const DOCKERFILE: &str = "Dockerfile";

/// The file that overrides the `.gitignore` files.
pub const DOCKERIGNORE: &str = ".dockerignore";

/// How many hex digits of the digest become the tag.
const TAG_DIGITS: usize = 12;

/// No build needs these, and some change all the time. The last two contain private keys.
const ALWAYS_IGNORED: &str = ".idea\n.vscode\n**/.DS_Store\n**/.*.sw?\n**/*~\n\
                              **/__debug_bin*\n**/peerOrganizations\n**/ordererOrganizations";

/// A folder with one of these has the files of a network.
const OF_PROJECTS: [&str; 2] = ["fabkube.lock", "crypto-config.yaml"];

/// How to build one kind of folder.
#[derive(Debug)]
struct Recipe {
    /// The file by which it is recognized.
    marker: &'static str,
    /// `None` if the folder has its own.
    dockerfile: Option<&'static str>,
    /// The results of builds on the user's machine, as lines of a `.dockerignore`.
    ignored: &'static str,
}

const GRADLE: Recipe = Recipe {
    marker: "build.gradle",
    dockerfile: Some(include_str!("gradle.Dockerfile")),
    ignored: "build\nbin\n.gradle",
};

const NODE: Recipe = Recipe {
    marker: "package.json",
    dockerfile: Some(include_str!("node.Dockerfile")),
    ignored: "**/node_modules",
};

/// The first that matches is used.
const RECIPES: [Recipe; 7] = [
    Recipe {
        marker: DOCKERFILE,
        dockerfile: None,
        ignored: "",
    },
    Recipe {
        marker: "go.mod",
        dockerfile: Some(include_str!("go.Dockerfile")),
        ignored: "",
    },
    Recipe {
        marker: "tsconfig.json",
        ignored: "**/node_modules\ndist",
        ..NODE
    },
    NODE,
    GRADLE,
    Recipe {
        marker: "build.gradle.kts",
        ..GRADLE
    },
    Recipe {
        marker: "pom.xml",
        dockerfile: Some(include_str!("maven.Dockerfile")),
        ignored: "target",
    },
];

/// Why a folder cannot be built.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    #[error("does not exist")]
    Missing,
    #[error("has no Dockerfile, go.mod, package.json, build.gradle or pom.xml")]
    NoRecipe,
    #[error("is the project's own folder")]
    IsProject,
    #[error("cannot be read: {0}")]
    Unreadable(String),
    #[error("has changed meanwhile")]
    Changed,
    #[error("cannot be used: {}", .0.message)]
    Refused(Box<Problem>),
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::Unreadable(error.to_string())
    }
}

impl From<fs::Error> for Error {
    fn from(error: fs::Error) -> Self {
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

/// The files of a build.
#[derive(Clone, Debug)]
pub struct Context {
    folder: Folder,
    pub dir: Dir,
    /// Below `dir`, sorted.
    pub files: Vec<PathBuf>,
    recipe: &'static Recipe,
}

/// The files of a build, as they were when the project was read.
#[derive(Clone, Debug)]
pub struct Sources {
    pub context: Context,
    /// Depends only on the names and contents of the files, and on which are executable.
    pub tag: String,
    /// Whether the folder has `META-INF`, with CouchDB indexes.
    pub has_indexes: bool,
    /// See [`Filter::warning`].
    pub warning: Option<Problem>,
}

impl Context {
    /// The file that says how to build the folder, such as its `go.mod`.
    pub fn marker(&self) -> PathBuf {
        self.dir.path(self.recipe.marker.as_ref())
    }

    /// Lists the files in a folder, except ignored ones and those of networks.
    pub fn list(folder: &Folder) -> Result<Self, Error> {
        Ok(Self::list_with_filter(folder)?.0)
    }

    fn list_with_filter(folder: &Folder) -> Result<(Self, Filter), Error> {
        let dir = folder.open()?;
        let project = folder.project()?;
        if !dir.is_dir(Path::new(""))? {
            return Err(Error::Missing);
        }
        if dir.real() == project.real() {
            return Err(Error::IsProject);
        }
        let recipe = RECIPES
            .iter()
            .find(|recipe| dir.path(recipe.marker.as_ref()).is_file())
            .ok_or(Error::NoRecipe)?;
        let always = DockerRules::parse(&format!("{ALWAYS_IGNORED}\n{}", recipe.ignored))
            .map_err(|line| Stop::Internal(format!("the built-in pattern {line} is invalid")))?;
        let mut filter = Filter::new(&dir, folder)?;

        let mut files = Vec::new();
        let mut pending = vec![PathBuf::new()];
        while let Some(below) = pending.pop() {
            for name in dir.list(&below)? {
                let path = below.join(name);
                let whole = dir.real().join(&path);
                let kind = whole.symlink_metadata()?.file_type();
                let is_project = kind.is_dir()
                    && (whole == project.real()
                        || folder.is_among_keys(&whole)?
                        || OF_PROJECTS.iter().any(|marker| whole.join(marker).exists()));
                // A broken link named `Dockerfile` would replace the standard one.
                let is_left_out =
                    is_project || path == Path::new(DOCKERFILE) || always.excludes(&path);
                if path != Path::new(recipe.marker) && (is_left_out || filter.skips(&path)?) {
                    continue;
                }
                if kind.is_dir() {
                    pending.push(path);
                } else if kind.is_file() || kind.is_symlink() {
                    files.push(path);
                }
            }
        }
        files.sort();
        let context = Self {
            folder: folder.clone(),
            dir,
            files,
            recipe,
        };
        Ok((context, filter))
    }

    /// Writes the files and the Dockerfile as a tar archive, without times and owners.
    fn archive<W: Write>(&self, to: W) -> Result<W, Error> {
        let mut archive = tar::Builder::new(to);
        if let Some(text) = self.recipe.dockerfile {
            let mut text = text.to_owned();
            let wrapper = PathBuf::from(gradle::PROPERTIES);
            if self.files.contains(&wrapper) {
                let properties = self.folder.read(&self.dir, &wrapper)?;
                text = gradle::adapt(&text, &String::from_utf8_lossy(&properties));
            }
            archive.append_data(&mut header(0o644, text.len()), DOCKERFILE, text.as_bytes())?;
        }
        for file in &self.files {
            let name = slashed(file);
            if let Some(target) = self.dir.link_text(file) {
                // Builders follow some links. Editors leave broken ones, which do no harm.
                if let Err(fs::Error::Refused(refusal)) = self.dir.exists(file) {
                    let help = "replace the link with a copy of its target, or add it to the \
                                chaincode's `.dockerignore`";
                    return Err(Error::Refused(Problem::from(refusal).help(help).into()));
                }
                let mut header = header(0o777, 0);
                header.set_entry_type(tar::EntryType::Symlink);
                archive.append_link(&mut header, name, target)?;
            } else {
                let mode = if self.dir.is_executable(file) {
                    0o755
                } else {
                    0o644
                };
                let bytes = self.folder.read(&self.dir, file)?;
                archive.append_data(&mut header(mode, bytes.len()), name, &*bytes)?;
            }
        }
        Ok(archive.into_inner()?)
    }
}

fn header(mode: u32, size: usize) -> tar::Header {
    let mut header = tar::Header::new_gnu();
    header.set_mode(mode);
    header.set_size(size as u64);
    header
}

impl Sources {
    /// Reads the files of [`Context::list`].
    pub fn read(folder: &Folder) -> Result<Self, Error> {
        let (context, filter) = Context::list_with_filter(folder)?;
        let tag = tag(context.archive(Sha256::new())?);
        Ok(Self {
            has_indexes: context.dir.is_dir(Path::new("META-INF"))?,
            warning: filter.warning(),
            context,
            tag,
        })
    }

    /// Copies the files and the Dockerfile into an empty folder. Fails if they no longer have the
    /// tag.
    pub fn copy_to(&self, dir: &Path) -> Result<(), Error> {
        let bytes = self.context.archive(Vec::new())?;
        if tag(Sha256::new_with_prefix(&bytes)) != self.tag {
            return Err(Error::Changed);
        }
        let mut archive = tar::Archive::new(&*bytes);
        // BuildKit takes files with the same size and time for unchanged.
        archive.set_preserve_mtime(false);
        Ok(archive.unpack(dir)?)
    }
}

fn tag(hash: Sha256) -> String {
    hex::encode(&hash.finalize()[..TAG_DIGITS / 2])
}
