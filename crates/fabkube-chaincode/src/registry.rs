//! Asks a registry whether it has an image. Environments share a tag, so a push could replace what
//! another one runs: only the registry's own answer that it lacks the tag allows one.

use crate::image::{BuildFailure, Error, ImageBuilder};
use fabkube_network::ImageBuild;
use serde_json::Value;
use std::env;
use std::process::Stdio;

/// What builders print if the tag exists, but has no image for the platform.
const OTHER_PLATFORM: [&str; 3] = [
    "no matching manifest",
    "no match for platform",
    "no image found in",
];

/// What builders print if they have not reached the registry, if it has not looked for the tag, or
/// if a pull has failed after finding it. Such a text can also have a word of [`MISSING`].
const UNANSWERED: [&str; 15] = [
    "blob",
    "layer",
    "image configuration",
    "permission denied",
    "dial tcp",
    "dial unix",
    "daemon socket",
    "proxyconnect",
    "failed to do request",
    "tls:",
    "x509:",
    "executable file",
    "getting credentials",
    "too many requests",
    "toomanyrequests",
];

/// What builders print if the registry lacks the tag. Quay and Artifactory deny access to a
/// repository that does not exist yet.
const MISSING: [&str; 7] = [
    "not found",
    "manifest unknown",
    "name unknown",
    "denied",
    "unauthorized",
    "forbidden",
    "insufficient_scope",
];

/// Why a builder has shown no image.
#[derive(Debug, PartialEq, Eq)]
enum Refusal {
    Missing,
    OtherPlatform,
    /// The registry has not said either. This is the builder's output.
    Unanswered(String),
}

impl Refusal {
    fn from_output(output: String, image: &str) -> Self {
        // The name of an image can have any word.
        let repository = image.rsplit_once(':').map_or(image, |(name, _tag)| name);
        let text = output
            .replace(image, "")
            .replace(repository, "")
            .to_lowercase();
        let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| text.contains(phrase));
        let has_transient_status = text
            .split([' ', '\n', ',', '(', ')'])
            .any(|word| matches!(word.trim_end_matches(':').parse(), Ok(429 | 500..=599)));

        if has_any(&OTHER_PLATFORM) {
            Self::OtherPlatform
        } else if has_any(&MISSING) && !has_any(&UNANSWERED) && !has_transient_status {
            Self::Missing
        } else {
            Self::Unanswered(output)
        }
    }
}

/// An image that a registry has.
pub struct PushedImage {
    /// The digest, such as `sha256:…`; `None` if the builder has not shown it.
    pub digest: Option<String>,
    /// Its platforms, such as `linux/arm64/v8`; empty if the builder has not shown them.
    platforms: Vec<String>,
}

impl PushedImage {
    /// Reads the JSON that one of the builders prints about an image.
    fn parse(output: &[u8]) -> Self {
        let json: Value = serde_json::from_slice(output).unwrap_or_default();
        let docker = &json["image"];
        // Docker and Podman print a list for a pulled image.
        let local = &json[0];
        let digest = [
            &json["manifest"]["digest"],
            &local["Digest"],
            &json["FromImageDigest"],
        ]
        .into_iter()
        .find_map(Value::as_str)
        .or_else(|| Some(local["RepoDigests"][0].as_str()?.split_once('@')?.1))
        .map(str::to_owned);

        // For several platforms, Docker prints a map of configurations.
        let docker_configs = docker
            .as_object()
            .into_iter()
            .flat_map(serde_json::Map::values);
        let platforms = [docker, local, &json["OCIv1"]]
            .into_iter()
            .chain(docker_configs)
            .filter_map(platform_of)
            .collect();
        Self { digest, platforms }
    }

    /// Whether the image has each platform in a list with commas. A missing variant matches any.
    fn has_platforms(&self, list: &str) -> bool {
        list.split(',').all(|wanted| {
            self.platforms.iter().any(|platform| {
                let mut parts = platform.split('/').zip(wanted.trim().split('/'));
                parts.all(|(part, wanted_part)| part == wanted_part)
            })
        })
    }
}

/// The platform in an image's configuration. Podman capitalizes its keys.
fn platform_of(config: &Value) -> Option<String> {
    let os = config["os"].as_str().or(config["Os"].as_str())?;
    let architecture = config["architecture"]
        .as_str()
        .or(config["Architecture"].as_str())?;
    Some(match config["variant"].as_str() {
        Some(variant) => format!("{os}/{architecture}/{variant}"),
        None => format!("{os}/{architecture}"),
    })
}

impl ImageBuilder {
    /// The image that the registry already has for this build, whose tag is a hash of the sources.
    /// `None` if the registry lacks the tag. Fails if the tag is for another platform, or if the
    /// registry does not answer.
    pub fn find_pushed(
        &self,
        image: &str,
        build: &ImageBuild,
    ) -> Result<Option<PushedImage>, BuildFailure> {
        if !build.pushes_to_registry {
            return Ok(None);
        }
        let platform = build
            .platform
            .clone()
            .unwrap_or_else(|| self.default_platform());
        let fits = |pushed: &PushedImage| {
            pushed.has_platforms(&platform)
                || (pushed.platforms.is_empty() && build.platform.is_none())
        };
        match self.inspect_remote(image, build) {
            Ok(pushed) if fits(&pushed) => Ok(Some(pushed)),
            Err(Refusal::Missing) => Ok(None),
            Ok(_) | Err(Refusal::OtherPlatform) => {
                let image = image.to_owned();
                Err(Error::OtherPlatform { image, platform }.into())
            }
            Err(Refusal::Unanswered(output)) => Err(BuildFailure {
                error: Error::UnansweredRegistry(image.to_owned()),
                output,
            }),
        }
    }

    fn inspect_remote(&self, image: &str, build: &ImageBuild) -> Result<PushedImage, Refusal> {
        if self.program == "docker" {
            let inspect = ["buildx", "imagetools", "inspect", "--format", "{{json .}}"];
            // Unlike the daemon, this knows neither a private CA nor `insecure-registries`.
            match self.ask(&inspect, image) {
                Err(Refusal::Unanswered(_)) => {}
                answer => return answer.map(|json| PushedImage::parse(&json)),
            }
        }

        let (mut pull, inspect) = match self.program {
            "buildah" => (
                vec!["pull", "--policy", "always"],
                vec!["inspect", "--type", "image"],
            ),
            _ => (vec!["pull"], vec!["image", "inspect"]),
        };
        if let Some(platform) = &build.platform {
            pull.extend(["--platform", platform.as_str()]);
        }
        self.ask(&pull, image)?;
        // The pull has shown that the tag exists, whatever happens now.
        let json = self.ask(&inspect, image).unwrap_or_default();
        Ok(PushedImage::parse(&json))
    }

    /// What the builder prints for a command about an image.
    fn ask(&self, arguments: &[&str], image: &str) -> Result<Vec<u8>, Refusal> {
        let output = fabkube_fs::process::command(self.program)
            .args(arguments)
            .arg(image)
            .stdin(Stdio::null())
            .output()
            .map_err(|error| Refusal::Unanswered(format!("{error}\n")))?;
        if output.status.success() {
            return Ok(output.stdout);
        }
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        Err(Refusal::from_output(stderr, image))
    }

    /// The platform of a build that names none.
    fn default_platform(&self) -> String {
        match (env::var("DOCKER_DEFAULT_PLATFORM"), env::consts::ARCH) {
            (Ok(platform), _) if self.program == "docker" && !platform.is_empty() => platform,
            (_, "x86_64") => "linux/amd64".to_owned(),
            (_, "aarch64") => "linux/arm64".to_owned(),
            (_, architecture) => format!("linux/{architecture}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(output: &str) -> Refusal {
        let image = "r.example:503/denied:429";
        Refusal::from_output(output.replace("IMAGE", image), image)
    }

    #[test]
    fn only_an_answer_of_the_registry_means_that_a_tag_is_missing() {
        for output in [
            "ERROR: IMAGE: not found",
            "Error response from daemon: manifest for IMAGE not found: manifest unknown",
            "pull access denied for IMAGE, repository does not exist or may require 'docker login'",
            "unexpected status from HEAD request to https://r.example/v2/a/manifests/b: 401 Unauthorized",
        ] {
            assert_eq!(refusal(output), Refusal::Missing, "{output}");
        }
        for output in [
            "",
            "cannot pull IMAGE",
            "failed to do request: tls: failed to verify certificate: x509: unknown authority",
            "denied: toomanyrequests: try again later",
            "unexpected status: 503 Service Unavailable: upstream not found",
            "failed to authorize: 429: denied",
            "reading blob sha256:ab: fetching blob: 403 Forbidden",
            "open /var/lib/containers/storage: permission denied",
            "dial tcp 127.0.0.1:443: connect: permission denied",
            "error getting credentials - err: exec: executable file not found in $PATH",
        ] {
            assert!(
                matches!(refusal(output), Refusal::Unanswered(_)),
                "{output}"
            );
        }
        let output = "failed to copy: no match for platform in manifest: not found";
        assert_eq!(refusal(output), Refusal::OtherPlatform);
    }
}
