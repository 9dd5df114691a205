//! Builds the image of a chaincode with the user's tools, and brings it to the cluster.

use fabkube_fs::{Dir, FileMode, UserPath};
use fabkube_network::addresses::port;
use fabkube_network::{ChaincodeServer, ImageBuild};
use fabkube_project::sources;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

/// The kubeconfig contexts of local clusters that use Docker's own image store.
const CONTEXTS_WITH_DOCKER_IMAGE_STORE: [&str; 4] =
    ["docker-desktop", "rancher-desktop", "orbstack", "colima"];

/// Why an image has not reached the cluster.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("no working Docker, Podman or Buildah was found")]
    NoBuilder,
    /// No registry is set, and the cluster of this kubeconfig context cannot load images.
    #[error(
        "cannot load images into the cluster `{0}`, because it is not of kind, k3d or minikube"
    )]
    NoRegistry(String),
    /// The sources in `dir` could not be copied for the build.
    #[error("the folder `{dir}` {error}")]
    CopySources { dir: String, error: sources::Error },
    /// The build of the chaincode in this folder failed.
    #[error("the chaincode in `{0}` does not build")]
    Build(String),
    #[error("cannot push `{image}`")]
    Push {
        image: String,
        builder: &'static str,
    },
    /// The registry has answered neither that it has this image, nor that it lacks it.
    #[error("cannot find out whether the registry has `{0}`, so it was not pushed")]
    UnansweredRegistry(String),
    #[error("the registry has `{image}`, but not for `{platform}`")]
    OtherPlatform { image: String, platform: String },
    /// This program failed to save the image, or to load it into the cluster.
    #[error("`{0}` cannot load the image into the cluster")]
    Load(&'static str),
    #[error("cannot run `{program}`: {source}")]
    Start { program: String, source: io::Error },
    /// The temporary folder of the build could not be created or used.
    #[error("cannot use a temporary folder: {0}")]
    TempDir(#[from] io::Error),
}

impl From<fabkube_fs::Error> for Error {
    fn from(error: fabkube_fs::Error) -> Self {
        Self::TempDir(io::Error::other(error))
    }
}

impl Error {
    /// The text that tells the user how to fix this error.
    pub fn help(&self) -> String {
        const REGISTRY_HELP: &str =
            "write `chaincode: {registry: registry.example.com/team}` in values.yaml";
        match self {
            Self::NoBuilder => "install one of them, or start Docker; `docker info` and `docker \
                                buildx version` must work"
                .into(),
            Self::NoRegistry(_) => {
                format!("{REGISTRY_HELP}, with a registry that the cluster can pull from")
            }
            Self::CopySources { .. } => "run the command again".into(),
            Self::Build(_) => "correct the error above; nothing has changed in the cluster".into(),
            Self::Push { builder, .. } => {
                format!("run `{builder} login`, or correct `chaincode.registry` in values.yaml")
            }
            Self::UnansweredRegistry(_) => "correct the error above, and run the command again; \
                 with `--force`, `chaincode build` pushes without asking, and can replace an image \
                 that other environments run"
                .into(),
            Self::OtherPlatform { .. } => {
                "set `chaincode.platform` in values.yaml to the platform \
                 of your cluster; if it is right, `chaincode build` with `--force` replaces the \
                 image, also for other environments that run it"
                    .into()
            }
            Self::Load(_) | Self::Start { .. } => {
                format!("make sure that it works; or use a registry: {REGISTRY_HELP}")
            }
            Self::TempDir(_) => "set `TMPDIR` to a writable folder with free space".into(),
        }
    }
}

/// A failure to build or deliver an image, with the output of the program that failed.
#[derive(Debug)]
pub struct BuildFailure {
    pub error: Error,
    /// The stdout and then the stderr of the failed program. Empty if no program has run.
    pub output: String,
}

impl From<Error> for BuildFailure {
    fn from(error: Error) -> Self {
        let output = String::new();
        Self { error, output }
    }
}

/// How an image gets to the cluster.
#[derive(Debug, PartialEq, Eq)]
enum Delivery<'a> {
    /// The image is pushed to a registry.
    Push,
    /// This program loads the image, with these arguments and then the path of the image's archive.
    Load(&'static str, Vec<&'a str>),
    /// The cluster uses Docker's image store, so the image is already there.
    SharedImageStore,
}

impl<'a> Delivery<'a> {
    /// Chooses a delivery without a registry, by the name that the cluster's tool gives its
    /// context.
    fn for_local_cluster(context: &'a str) -> Result<Self, Error> {
        Ok(if let Some(name) = context.strip_prefix("kind-") {
            Self::Load("kind", vec!["load", "image-archive", "--name", name])
        } else if let Some(name) = context.strip_prefix("k3d-") {
            Self::Load("k3d", vec!["image", "import", "--cluster", name])
        } else if context == "minikube" {
            Self::Load("minikube", vec!["image", "load", "--profile", context])
        } else if CONTEXTS_WITH_DOCKER_IMAGE_STORE.contains(&context) {
            Self::SharedImageStore
        } else {
            return Err(Error::NoRegistry(context.to_owned()));
        })
    }
}

/// Whether the name of a kubeconfig context belongs to a local cluster that gets images without a
/// registry, such as kind, k3d, minikube or Docker Desktop.
pub fn is_local_cluster(context: &str) -> bool {
    Delivery::for_local_cluster(context).is_ok()
}

/// The installed program that builds chaincode images: Docker, Podman or Buildah.
pub struct ImageBuilder {
    pub(crate) program: &'static str,
}

fn command_succeeds(program: &str, arguments: &[&str]) -> bool {
    fabkube_fs::process::command(program)
        .args(arguments)
        .output()
        .is_ok_and(|output| output.status.success())
}

/// What to do with an image that the registry already has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IfPushed {
    Keep,
    /// Build it again, on the newest base images.
    Replace,
}

impl ImageBuilder {
    /// Finds the first of Docker, Podman and Buildah that works. Fails if none does.
    pub fn find() -> Result<Self, BuildFailure> {
        for program in ["docker", "podman", "buildah"] {
            // Without its plug-in, Docker cannot keep the caches of the standard Dockerfiles.
            if command_succeeds(program, &["info"])
                && (program != "docker" || command_succeeds(program, &["buildx", "version"]))
            {
                return Ok(Self { program });
            }
        }
        Err(Error::NoBuilder.into())
    }

    /// Builds a server's image, and pushes it or loads it into the cluster of a kubeconfig context.
    pub fn build_and_deliver(
        &self,
        server: &ChaincodeServer,
        build: &ImageBuild,
        kube_context: &str,
        if_pushed: IfPushed,
    ) -> Result<(), BuildFailure> {
        let delivery = if build.pushes_to_registry {
            Delivery::Push
        } else {
            Delivery::for_local_cluster(kube_context)?
        };

        let image = &server.image.reference;
        let temp_dir = tempfile::tempdir().map_err(Error::from)?;
        // BuildKit caches a build context by folder name, so each chaincode has its own name.
        let build_dir = temp_dir.path().join(&server.chaincode);
        self.build_image(image, build, &build_dir, if_pushed)?;

        match delivery {
            Delivery::SharedImageStore => Ok(()),
            Delivery::Push => {
                let push_error = Error::Push {
                    image: image.clone(),
                    builder: self.program,
                };
                Self::run_or_fail(
                    fabkube_fs::process::command(self.program).args(["push", image]),
                    push_error,
                )
            }
            Delivery::Load(cluster_tool, load_args) => {
                let archive = temp_dir.path().join("image.tar");
                self.save_image(image, &archive)?;
                Self::run_or_fail(
                    fabkube_fs::process::command(cluster_tool)
                        .args(load_args)
                        .arg(archive),
                    Error::Load(cluster_tool),
                )
            }
        }
    }

    fn save_image(&self, image: &str, archive: &Path) -> Result<(), BuildFailure> {
        let mut command = fabkube_fs::process::command(self.program);
        if self.program == "buildah" {
            let target = format!("docker-archive:{}:{image}", archive.display());
            command.args(["push", image, &target]);
        } else {
            command.args(["save", "--output"]).arg(archive).arg(image);
        }
        Self::run_or_fail(&mut command, Error::Load(self.program))
    }

    /// Copies the sources to the folder `build_dir`, and builds them into an image with the tag
    /// `image`.
    fn build_image(
        &self,
        image: &str,
        build: &ImageBuild,
        build_dir: &Path,
        if_pushed: IfPushed,
    ) -> Result<(), BuildFailure> {
        let source_path = build.sources.context.dir.display_path(Dir::itself());
        let source_dir = source_path.display().to_string();
        if let Err(error) = build.sources.copy_to(build_dir) {
            return Err(Error::CopySources {
                dir: source_dir,
                error,
            }
            .into());
        }

        let dockerfile_path = UserPath::without_project(build_dir.join(sources::DOCKERFILE));
        if let Some(generated_dockerfile) = build.dockerfile() {
            fabkube_fs::named::write(
                &dockerfile_path,
                generated_dockerfile.as_bytes(),
                FileMode::Public,
            )
            .map_err(Error::from)?;
        }

        let mut command = fabkube_fs::process::command(self.program);
        command.args(["build", "--tag", image]);
        if let Some(platform) = &build.platform {
            command.args(["--platform", platform]);
        }

        for (name, value) in Self::build_args(build, &dockerfile_path)? {
            command.args(["--build-arg", &format!("{name}={value}")]);
        }

        if if_pushed == IfPushed::Replace {
            command.arg("--pull");
        }
        // Unlike the other builders, Buildah caches no layers by default.
        if self.program == "buildah" {
            command.arg("--layers");
        }
        Self::run_or_fail(command.arg(build_dir), Error::Build(source_dir))
    }

    fn build_args(
        build: &ImageBuild,
        dockerfile_path: &UserPath,
    ) -> Result<BTreeMap<String, String>, Error> {
        let mut build_args = build.arguments.clone();
        // The Dockerfiles of fabric-samples need this argument.
        if let Some(dockerfile) = fabkube_fs::named::read(dockerfile_path)?
            && String::from_utf8_lossy(&dockerfile).contains("CC_SERVER_PORT")
        {
            build_args.insert("CC_SERVER_PORT".into(), port::CHAINCODE.to_string());
        }
        Ok(build_args)
    }

    /// Runs `command` to its end. If the program fails, returns `error_on_failure` with its output.
    fn run_or_fail(command: &mut Command, error_on_failure: Error) -> Result<(), BuildFailure> {
        let output = command
            .stdin(Stdio::null())
            .output()
            .map_err(|source| Error::Start {
                program: command.get_program().to_string_lossy().into_owned(),
                source,
            })?;
        if output.status.success() {
            return Ok(());
        }

        Err(BuildFailure {
            error: error_on_failure,
            output: String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        })
    }
}
