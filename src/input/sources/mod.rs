//! The folder of a chaincode from which fabkube builds an image. The builder gets exactly the files
//! that the image's tag is computed from, so the same tag always means the same sources.

mod ignore;

use crate::fs::{self, slashed};
use ignore::Ignored;
use sha2::{Digest, Sha256};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The name under which a builder finds its instructions.
pub const DOCKERFILE: &str = "Dockerfile";

/// How many hex digits of the digest become the tag.
const TAG_DIGITS: usize = 12;

/// No build needs these, and some change all the time. The last two contain private keys.
const ALWAYS_IGNORED: &str = "**/.git\n.idea\n.vscode\n**/.DS_Store\n**/.*.sw?\n**/*~\n\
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
    #[error("ignores files with the unsupported pattern `{0}`")]
    Pattern(String),
    #[error("has changed meanwhile")]
    Changed,
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::Unreadable(error.to_string())
    }
}

impl From<fs::Error> for Error {
    fn from(error: fs::Error) -> Self {
        Self::Unreadable(error.to_string())
    }
}

/// The files of a build.
#[derive(Clone, Debug)]
pub struct Context {
    pub dir: PathBuf,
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
}

impl Context {
    /// Lists the files in `dir`, except ignored ones and those of networks. `project` is the folder of
    /// network.yaml.
    pub fn list(dir: &Path, project: &Path) -> Result<Self, Error> {
        if !fs::is_dir(dir)? {
            return Err(Error::Missing);
        }
        let project = fs::real(&Path::new(".").join(project))?;
        let real = fs::real(dir)?;
        if real == project {
            return Err(Error::IsProject);
        }
        let recipe = RECIPES.iter().find(|it| dir.join(it.marker).is_file());
        let recipe = recipe.ok_or(Error::NoRecipe)?;
        let always = Ignored::new(&format!("{ALWAYS_IGNORED}\n{}", recipe.ignored));
        let always = always.map_err(Error::Pattern)?;
        let text = |name| -> Result<_, Error> {
            let bytes = fs::read_if_there(&dir.join(name))?;
            Ok(bytes.map(|it| String::from_utf8_lossy(&it).into_owned()))
        };
        // What git ignores is often secret, and other machines lack it. A Dockerfile may need it.
        let own = match (text(".dockerignore")?, recipe.dockerfile) {
            (None, Some(_)) => Ignored::of_git(&text(".gitignore")?.unwrap_or_default()),
            (own, _) => Ignored::new(&own.unwrap_or_default()),
        };
        let own = own.map_err(Error::Pattern)?;

        let (mut files, mut pending) = (Vec::new(), vec![PathBuf::new()]);
        while let Some(below) = pending.pop() {
            for name in fs::list_text(&dir.join(&below))? {
                let path = below.join(name);
                let whole = real.join(&path);
                let kind = whole.symlink_metadata()?.file_type();
                let is_project = kind.is_dir()
                    && (whole == project || OF_PROJECTS.iter().any(|it| whole.join(it).exists()));
                if always.contains(&path) || is_project {
                    continue;
                }
                let is_needed = !own.contains(&path) || path == Path::new(recipe.marker);
                if kind.is_dir() && (is_needed || own.has_exceptions()) {
                    pending.push(path);
                } else if is_needed && (kind.is_file() || kind.is_symlink()) {
                    files.push(path);
                }
            }
        }
        files.sort();
        Ok(Self {
            dir: dir.to_owned(),
            files,
            recipe,
        })
    }

    /// Writes the files and the Dockerfile as a tar archive, without times and owners.
    fn archive<W: Write>(&self, to: W) -> Result<W, Error> {
        let mut archive = tar::Builder::new(to);
        let header = |mode, size: usize| {
            let mut header = tar::Header::new_gnu();
            header.set_mode(mode);
            header.set_size(size as u64);
            header
        };
        if let Some(text) = self.recipe.dockerfile {
            archive.append_data(&mut header(0o644, text.len()), DOCKERFILE, text.as_bytes())?;
        }
        for file in &self.files {
            let (path, name) = (self.dir.join(file), slashed(file));
            if fs::is_link(&path) {
                let mut header = header(0o777, 0);
                header.set_entry_type(tar::EntryType::Symlink);
                archive.append_link(&mut header, name, path.read_link()?)?;
            } else {
                let mode = if fs::is_executable(&path) {
                    0o755
                } else {
                    0o644
                };
                let bytes = fs::read(&path)?;
                archive.append_data(&mut header(mode, bytes.len()), name, &*bytes)?;
            }
        }
        Ok(archive.into_inner()?)
    }
}

impl Sources {
    /// Reads the files of [`Context::list`].
    pub fn read(dir: &Path, project: &Path) -> Result<Self, Error> {
        let context = Context::list(dir, project)?;
        let tag = tag(context.archive(Sha256::new())?);
        Ok(Self {
            context,
            tag,
            has_indexes: fs::is_dir(&dir.join("META-INF"))?,
        })
    }

    /// Copies the files and the Dockerfile into an empty folder. Fails if they no longer have the tag.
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
