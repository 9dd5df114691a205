//! How a folder becomes an image: the standard Dockerfile for each language, and the lock files of
//! its package manager.

use super::{BuildContext, DOCKERFILE, Error, Filter, gradle};
use fabkube_fs::Dir;
use std::path::Path;

/// How the standard Dockerfiles begin the line that names a base image.
const FROM_DOCKER_HUB: &str = "FROM docker.io/";

/// The files in which package managers list dependencies, each with its lock files.
const LOCK_FILES: [(&str, &[&str]); 4] = [
    ("go.mod", &["go.sum"]),
    (
        "package.json",
        &[
            "package-lock.json",
            "npm-shrinkwrap.json",
            "yarn.lock",
            "pnpm-lock.yaml",
        ],
    ),
    ("build.gradle", &["gradle.lockfile"]),
    ("build.gradle.kts", &["gradle.lockfile"]),
];

#[derive(Clone, Copy, Debug)]
enum Tool {
    /// The folder has its own Dockerfile.
    Docker,
    Go,
    Npm,
    Gradle,
    Maven,
}

/// How to build an image from one kind of chaincode folder, such as a Go module.
#[derive(Debug)]
pub(super) struct Recipe {
    /// The name of the file that identifies this kind of folder, such as `go.mod`.
    pub manifest_file: &'static str,
    tool: Tool,
    /// The results of builds on the user's machine, as lines of a `.dockerignore`.
    pub ignore_patterns: &'static str,
}

/// All recipes. The first whose marker file exists is used.
const RECIPES: [Recipe; 7] = [
    Recipe::new(DOCKERFILE, Tool::Docker, ""),
    Recipe::new("go.mod", Tool::Go, ""),
    Recipe::new("tsconfig.json", Tool::Npm, "**/node_modules\ndist"),
    Recipe::new("package.json", Tool::Npm, "**/node_modules"),
    Recipe::new("build.gradle", Tool::Gradle, "build\nbin\n.gradle"),
    Recipe::new("build.gradle.kts", Tool::Gradle, "build\nbin\n.gradle"),
    Recipe::new("pom.xml", Tool::Maven, "target"),
];

impl Recipe {
    const fn new(manifest_file: &'static str, tool: Tool, ignore_patterns: &'static str) -> Self {
        Self {
            manifest_file,
            tool,
            ignore_patterns,
        }
    }

    /// The recipe for a folder; `None` if the folder has no known marker file.
    pub(super) fn for_dir(dir: &Dir) -> Option<&'static Self> {
        RECIPES
            .iter()
            .find(|recipe| dir.display_path(recipe.manifest_file.as_ref()).is_file())
    }

    /// The standard Dockerfile for these files; `None` if they have their own.
    pub(super) fn dockerfile(&self, context: &BuildContext) -> Result<Option<Dockerfile>, Error> {
        let text = match self.tool {
            Tool::Docker => return Ok(None),
            Tool::Go => go_dockerfile(context),
            Tool::Npm => npm_dockerfile(context)?,
            Tool::Gradle => gradle::adapt_dockerfile(
                include_str!("gradle.Dockerfile"),
                &context.read_text(gradle::WRAPPER_PROPERTIES_FILE)?,
            ),
            Tool::Maven => include_str!("maven.Dockerfile").to_owned(),
        };
        Ok(Some(Dockerfile(text)))
    }
}

fn go_dockerfile(context: &BuildContext) -> String {
    let text = include_str!("go.Dockerfile");
    // Vendored modules need no checksums, and the option would bypass them.
    if context.ignored_lock_file == Some("go.sum") && !context.has_file("vendor/modules.txt") {
        text.replace("go build", "go build -mod=mod")
    } else {
        text.to_owned()
    }
}

fn npm_dockerfile(context: &BuildContext) -> Result<String, Error> {
    let mut dockerfile = include_str!("node.Dockerfile").to_owned();
    // Use `npm ci` only with a lock file, as peers do (fabric
    // `core/chaincode/platforms/node/platform.go`).
    let has_lock_file =
        context.has_file("package-lock.json") || context.has_file("npm-shrinkwrap.json");
    if !has_lock_file {
        dockerfile = dockerfile.replace("npm ci", "npm install");
    }

    // Without the contract API, only the chaincode's own code can start a server.
    let package_json = context.read_text("package.json")?;
    let uses_contract_api = package_json.contains("fabric-contract-api")
        || package_json.contains("fabric-chaincode-node");
    if !uses_contract_api {
        dockerfile = dockerfile.replace(
            r#"["node_modules/.bin/fabric-chaincode-node", "server"]"#,
            r#"["npm", "start", "--cache=/tmp/npm", "--no-update-notifier"]"#,
        );
    }
    Ok(dockerfile)
}

/// The name of the lock file that the build lacks because it is ignored, if any. The file need not
/// exist: other clones do not have it, and must build the same image.
pub(super) fn ignored_lock_file(
    context: &BuildContext,
    filter: &mut Filter,
) -> Result<Option<&'static str>, Error> {
    for (package_manifest, lock_files) in LOCK_FILES {
        let includes_lock_file = lock_files.iter().any(|name| context.has_file(name));
        if includes_lock_file || !context.has_file(package_manifest) {
            continue;
        }
        for name in lock_files {
            if filter.skips(Path::new(name))? {
                return Ok(Some(name));
            }
        }
    }
    Ok(None)
}

/// A standard Dockerfile, with base images from Docker Hub.
#[derive(Clone, Debug)]
pub struct Dockerfile(String);

impl Dockerfile {
    pub(super) fn as_str(&self) -> &str {
        &self.0
    }

    /// The Dockerfile's base images without their registry, such as `library/node:22`.
    pub fn base_images(&self) -> impl Iterator<Item = &str> {
        self.0
            .lines()
            .filter_map(|line| line.strip_prefix(FROM_DOCKER_HUB)?.split(' ').next())
    }

    /// The Dockerfile's text for a build. `prefix` is the registry of the base images with a final
    /// slash, or empty. Each of the `names` is declared as a build argument (`ARG`).
    pub fn text<'a>(&self, prefix: &str, names: impl Iterator<Item = &'a String>) -> String {
        let text = self.0.replace(FROM_DOCKER_HUB, &format!("FROM {prefix}"));
        let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
        // Only the first stage runs commands.
        lines.splice(1..1, names.map(|name| format!("ARG {name}")));
        lines.join("\n") + "\n"
    }
}
