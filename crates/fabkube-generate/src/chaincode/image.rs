//! Builds the image of a chaincode with the user's tools, and brings it to the cluster.

use fabkube_model::fs::{self, FileMode, NamedPath};
use fabkube_model::input::sources;
use fabkube_model::network::addresses::port;
use fabkube_model::network::{ChaincodeServer, ImageBuild};
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

/// Contexts of clusters that share their images with Docker.
const SHARING_DOCKER: [&str; 4] = ["docker-desktop", "rancher-desktop", "orbstack", "colima"];

/// Why an image has not reached the cluster.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("no working Docker, Podman or Buildah was found")]
    NoBuilder,
    #[error(
        "cannot load images into the cluster `{0}`, because it is not of kind, k3d or minikube"
    )]
    NoRegistry(String),
    #[error("the folder `{dir}` {error}")]
    Sources { dir: String, error: sources::Error },
    #[error("the chaincode in `{0}` does not build")]
    Build(String),
    #[error("cannot push `{image}`")]
    Push {
        image: String,
        builder: &'static str,
    },
    #[error("`{0}` cannot load the image into the cluster")]
    Load(&'static str),
    #[error("cannot run `{program}`: {source}")]
    Start { program: String, source: io::Error },
    #[error("cannot use a temporary folder: {0}")]
    Scratch(#[from] io::Error),
}

impl From<fs::Error> for Error {
    fn from(error: fs::Error) -> Self {
        Self::Scratch(io::Error::other(error))
    }
}

impl Error {
    /// The remedy.
    pub fn help(&self) -> String {
        const REGISTRY: &str =
            "write `chaincode: {registry: registry.example.com/team}` in values.yaml";
        match self {
            Self::NoBuilder => "install one of them, or start Docker; `docker info` and `docker \
                                buildx version` must work"
                .into(),
            Self::NoRegistry(_) => {
                format!("{REGISTRY}, with a registry that the cluster can pull from")
            }
            Self::Sources { .. } => "run the command again".into(),
            Self::Build(_) => "correct the error above; nothing has changed in the cluster".into(),
            Self::Push { builder, .. } => {
                format!("run `{builder} login`, or correct `chaincode.registry` in values.yaml")
            }
            Self::Load(_) | Self::Start { .. } => {
                format!("make sure that it works; or use a registry: {REGISTRY}")
            }
            Self::Scratch(_) => "set `TMPDIR` to a writable folder with free space".into(),
        }
    }
}

/// An error, with the output of the program that failed.
#[derive(Debug)]
pub struct BuildFailure {
    pub error: Error,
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
    Push,
    /// A program and its arguments. The path of the image's archive is appended.
    Load(&'static str, Vec<&'a str>),
    Shared,
}

impl<'a> Delivery<'a> {
    /// Chooses a delivery without a registry, by the name that the cluster's tool gives its context.
    fn local(context: &'a str) -> Result<Self, Error> {
        Ok(if let Some(name) = context.strip_prefix("kind-") {
            Self::Load("kind", vec!["load", "image-archive", "--name", name])
        } else if let Some(name) = context.strip_prefix("k3d-") {
            Self::Load("k3d", vec!["image", "import", "--cluster", name])
        } else if context == "minikube" {
            Self::Load("minikube", vec!["image", "load", "--profile", context])
        } else if SHARING_DOCKER.contains(&context) {
            Self::Shared
        } else {
            return Err(Error::NoRegistry(context.to_owned()));
        })
    }
}

/// Whether a context is that of a cluster on this machine.
pub fn is_local(context: &str) -> bool {
    Delivery::local(context).is_ok()
}

/// Docker, Podman or Buildah.
pub struct ImageBuilder {
    program: &'static str,
}

fn succeeds(program: &str, arguments: &[&str]) -> bool {
    let output = Command::new(program).args(arguments).output();
    output.is_ok_and(|output| output.status.success())
}

impl ImageBuilder {
    /// The first one that works.
    pub fn find() -> Result<Self, BuildFailure> {
        for program in ["docker", "podman", "buildah"] {
            // Without its plug-in, Docker cannot keep the caches of the standard Dockerfiles.
            if succeeds(program, &["info"])
                && (program != "docker" || succeeds(program, &["buildx", "version"]))
            {
                return Ok(Self { program });
            }
        }
        Err(Error::NoBuilder.into())
    }

    /// Builds a server's image, and pushes it or loads it into the cluster of a kubeconfig context.
    pub fn provide(
        &self,
        server: &ChaincodeServer,
        build: &ImageBuild,
        context: &str,
    ) -> Result<(), BuildFailure> {
        let delivery = if build.is_pushed {
            Delivery::Push
        } else {
            Delivery::local(context)?
        };
        let image = &server.image.reference;
        let scratch = tempfile::tempdir().map_err(Error::from)?;
        // BuildKit finds its copy from the last build by the name of the folder.
        self.build(image, build, &scratch.path().join(&server.chaincode))?;

        let builder = self.program;
        match delivery {
            Delivery::Shared => Ok(()),
            Delivery::Push => {
                let failure = Error::Push {
                    image: image.clone(),
                    builder,
                };
                Self::run(Command::new(builder).args(["push", image]), failure)
            }
            Delivery::Load(program, arguments) => {
                let archive = scratch.path().join("image.tar");
                let mut save = Command::new(builder);
                match builder {
                    "buildah" => {
                        let target = format!("docker-archive:{}:{image}", archive.display());
                        save.args(["push", image, &target])
                    }
                    _ => save.args(["save", "--output"]).arg(&archive).arg(image),
                };
                Self::run(&mut save, Error::Load(builder))?;
                let mut load = Command::new(program);
                Self::run(load.args(arguments).arg(archive), Error::Load(program))
            }
        }
    }

    fn build(&self, image: &str, build: &ImageBuild, copy: &Path) -> Result<(), BuildFailure> {
        let context = &build.sources.context;
        let dir = context.dir.path(Path::new("")).display().to_string();
        if let Err(error) = build.sources.copy_to(copy) {
            return Err(Error::Sources { dir, error }.into());
        }
        let dockerfile = NamedPath::without_project(copy.join(sources::DOCKERFILE));
        if let Some(text) = build.dockerfile() {
            fs::named::write(&dockerfile, text.as_bytes(), FileMode::Public)
                .map_err(Error::from)?;
        }

        let mut command = Command::new(self.program);
        command.args(["build", "--tag", image]);
        if let Some(platform) = &build.platform {
            command.args(["--platform", platform]);
        }
        let mut arguments = build.arguments.clone();
        // The Dockerfiles of fabric-samples need this argument.
        let text = fs::named::read(&dockerfile).map_err(Error::from)?;
        if String::from_utf8_lossy(&text.unwrap_or_default()).contains("CC_SERVER_PORT") {
            arguments.insert("CC_SERVER_PORT".into(), port::CHAINCODE.to_string());
        }
        for (name, value) in arguments {
            command.args(["--build-arg", &format!("{name}={value}")]);
        }
        // Unlike the others, Buildah caches nothing by default.
        if self.program == "buildah" {
            command.arg("--layers");
        }
        Self::run(command.arg(copy), Error::Build(dir))
    }

    /// `error` is the result if the program fails.
    fn run(command: &mut Command, error: Error) -> Result<(), BuildFailure> {
        let ended = command.stdin(Stdio::null()).output();
        let ended = ended.map_err(|source| Error::Start {
            program: command.get_program().to_string_lossy().into_owned(),
            source,
        })?;
        if ended.status.success() {
            return Ok(());
        }
        let output = String::from_utf8_lossy(&[ended.stdout, ended.stderr].concat()).into_owned();
        Err(BuildFailure { error, output })
    }
}
