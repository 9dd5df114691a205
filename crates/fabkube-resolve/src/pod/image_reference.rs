//! The parts of an image's name, as container runtimes read them
//! (github.com/distribution/reference).

use fabkube_network::{addresses, names};
use std::net::Ipv6Addr;

const MAX_NAME_LENGTH: usize = 255;
const MAX_TAG_LENGTH: usize = 128;

/// An image reference in its parts, which may be invalid: `name[:tag][@digest]`.
#[derive(Clone, Copy)]
pub(crate) struct ImageReference<'t> {
    /// The repository, with its registry if it has one.
    pub name: &'t str,
    pub tag: Option<&'t str>,
    pub digest: Option<&'t str>,
}

impl<'t> ImageReference<'t> {
    pub(crate) fn split(text: &'t str) -> Self {
        let (tagged_name, digest) = match text.split_once('@') {
            Some((tagged_name, digest)) => (tagged_name, Some(digest)),
            None => (text, None),
        };

        // Only a colon after the host starts a tag; one within it precedes the registry's port.
        let host_length = match tagged_name.split_once('/') {
            Some((first_part, _)) if is_host(first_part) => first_part.len(),
            _ => 0,
        };
        let (name, tag) = match tagged_name.rsplit_once(':') {
            Some((name, tag)) if name.len() >= host_length => (name, Some(tag)),
            _ => (tagged_name, None),
        };
        Self { name, tag, digest }
    }

    /// Whether container runtimes can parse the reference.
    pub(crate) fn is_valid(self) -> bool {
        is_name(self.name) && self.tag.is_none_or(is_tag) && self.digest.is_none_or(is_digest)
    }
}

/// Whether a repository, with or without its registry, is valid.
pub(crate) fn is_name(name: &str) -> bool {
    let path = match name.split_once('/') {
        Some((first_part, path)) if is_domain(first_part) && is_host(first_part) => path,
        _ => name,
    };
    name.len() <= MAX_NAME_LENGTH && path.split('/').all(is_path_component)
}

/// Whether the names of images can begin with this text and a slash.
pub(crate) fn is_registry(registry: &str) -> bool {
    is_name(&format!("{registry}/image"))
}

pub(crate) fn is_tag(tag: &str) -> bool {
    let is_word_char = |c: char| c.is_ascii_alphanumeric() || c == '_';
    tag.len() <= MAX_TAG_LENGTH
        && tag.starts_with(is_word_char)
        && tag.chars().all(|c| is_word_char(c) || "-.".contains(c))
}

pub(crate) fn is_digest(digest: &str) -> bool {
    digest.split_once(':').is_some_and(|(algorithm, hash)| {
        matches!(
            (algorithm, hash.len()),
            ("sha256", 64) | ("sha384", 96) | ("sha512", 128)
        ) && hash.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f'))
    })
}

/// Whether text is a DNS name or an IP address, with or without a port.
fn is_host(text: &str) -> bool {
    let host = match text.rsplit_once(':') {
        Some((host, port)) if addresses::parse_port(port).is_ok() => host,
        _ => text,
    };
    if let Some(address) = host
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'))
    {
        return address.parse::<Ipv6Addr>().is_ok();
    }
    names::check_subdomain(&host.to_ascii_lowercase()).is_ok()
}

fn is_path_component(component: &str) -> bool {
    let is_alphanumeric = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_separator =
        |text: &str| matches!(text, "." | "_" | "__") || text.chars().all(|c| c == '-');
    component.starts_with(is_alphanumeric)
        && component.ends_with(is_alphanumeric)
        && component.split(is_alphanumeric).all(is_separator)
}

/// Splits a repository that begins with another registry, although `registry` is Docker Hub, into
/// that registry and the rest; otherwise `None`. Such an image cannot be pulled, because Docker Hub
/// contains no other registries. A private registry may have such paths, as a mirror of others.
pub(crate) fn split_nested_registry<'t>(
    text: &'t str,
    registry: &str,
) -> Option<(&'t str, &'t str)> {
    let is_docker_hub = matches!(
        registry.split('/').next(),
        Some("docker.io" | "index.docker.io" | "registry-1.docker.io")
    );
    text.split_once('/')
        .filter(|(first_part, _)| is_docker_hub && is_domain(first_part))
}

/// Whether an image's name begins with its registry.
pub(crate) fn has_registry(name: &str) -> bool {
    name.split_once('/')
        .is_some_and(|(first_part, _)| is_domain(first_part))
}

/// Whether container runtimes read the beginning of an image's name as a registry
/// (`splitDockerDomain`).
fn is_domain(first_part: &str) -> bool {
    first_part.contains(['.', ':']) || first_part == "localhost"
}

/// Fabric's own images whose tags are its releases.
const FABRIC_IMAGES: &[&str] = &["fabric-peer", "fabric-orderer", "fabric-tools"];

/// The release in the tag of an official Fabric image: `3.1.5` in `3.1.5`, `v3.1.5-rc1` and, as
/// tags were up to 1.4, `amd64-3.1.5`. `None` if the tag has none, and for images with other names,
/// which may have their own versions.
pub(crate) fn fabric_release_in_tag<'t>(repository: &str, tag: &'t str) -> Option<&'t str> {
    const ARCH_PREFIXES: &[&str] = &["amd64-", "arm64-", "x86_64-", "s390x-", "ppc64le-"];

    let image_name = repository.rsplit('/').next()?;
    let tag_without_arch = ARCH_PREFIXES
        .iter()
        .find_map(|prefix| tag.strip_prefix(prefix))
        .unwrap_or(tag);
    let version = tag_without_arch
        .strip_prefix('v')
        .unwrap_or(tag_without_arch);
    let release = version.split('-').next()?;

    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let part_count = release.split('.').count();
    let is_release = matches!(part_count, 2 | 3) && release.split('.').all(is_number);
    (FABRIC_IMAGES.contains(&image_name) && is_release).then_some(release)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_follow_the_grammar_of_container_runtimes() {
        let pinned = format!("a:1@sha256:{}", "0a".repeat(32));
        for valid in [
            "a",
            "a--b/c__d.e:_V1.0-rc",
            "localhost:5000/a",
            "Mirror.example.com:5000/ghcr.io/a:1",
            "[2001:db8::1]:5000/a:1",
            pinned.as_str(),
        ] {
            assert!(ImageReference::split(valid).is_valid(), "{valid}");
        }
        for invalid in [
            "",
            "a:",
            "a:${TAG}",
            "a:1+2",
            "a:-1",
            "a:1:2",
            "a:feature/b",
            "Acme/a:1",
            "ghcr.io/Acme/a:1",
            "a//b:1",
            "a..b:1",
            "a-:1",
            "a@sha256:abc",
            "-a.io/b:1",
            "ä:1",
        ] {
            assert!(!ImageReference::split(invalid).is_valid(), "{invalid}");
        }
    }

    #[test]
    fn release_is_parsed_from_official_image_tags() {
        for (tag, named) in [
            ("3.1.5", Some("3.1.5")),
            ("3.1", Some("3.1")),
            ("v2.5.0-beta", Some("2.5.0")),
            ("amd64-1.4.12", Some("1.4.12")),
            ("3", None),
            ("latest", None),
            ("2.5.x", None),
            ("2.5.16.1", None),
            ("20240101", None),
            ("", None),
        ] {
            assert_eq!(
                fabric_release_in_tag("mirror/fabric-peer", tag),
                named,
                "{tag}"
            );
        }
        assert_eq!(fabric_release_in_tag("mine/peer", "3.1.5"), None);
        assert_eq!(
            fabric_release_in_tag("mine/fabric-peer-custom", "1.0.3"),
            None
        );
    }

    #[test]
    fn docker_hub_names_cannot_contain_a_registry() {
        for (text, registry, within) in [
            (
                "ghcr.io/x/fabric-peer",
                "docker.io",
                Some(("ghcr.io", "x/fabric-peer")),
            ),
            ("localhost/a", "docker.io/mine", Some(("localhost", "a"))),
            ("mirror:5000/a", "docker.io", Some(("mirror:5000", "a"))),
            ("ghcr.io/x/fabric-peer", "mirror.corp:5000", None),
            ("ghcr.io/x/fabric-peer", "", None),
            ("hyperledger/fabric.peer", "docker.io", None),
            ("fabric.peer", "docker.io", None),
        ] {
            assert_eq!(
                split_nested_registry(text, registry),
                within,
                "{text} of {registry}"
            );
        }
    }
}
