//! The images with which Docker builds and runs chaincodes.

use super::counterparts::set_config_value;
use crate::context::Context;
use crate::pod::settings;
use fabkube_network::{EnvVar, FabricVersion, Overrides};
use fabkube_project::is_non_empty;
use fabkube_yaml::Value;
use std::collections::BTreeMap;

/// The images with which a peer's Docker builds and runs chaincodes, by their key under `chaincode`
/// in core.yaml. Also adds the registry to the user's own images in `config`.
pub(super) fn chaincode_build_images(
    cx: &Context<'_>,
    overrides: &Overrides,
    env: &[EnvVar],
    config: &mut Value,
) -> BTreeMap<&'static str, String> {
    let mut images = BTreeMap::new();
    for BuildImage {
        name,
        config_key,
        default_image_suffix,
    } in build_images_for(cx.version)
    {
        let configured_image = overrides
            .get(config_key)
            .filter(|image| is_non_empty(image));
        let Some(configured_image) = configured_image else {
            let image = format!("hyperledger/fabric-{default_image_suffix}");
            images.insert(name, settings::with_default_registry(cx, &image));
            continue;
        };

        let mut image = expand_placeholders(configured_image, cx.version);
        // The registry is added through core.yaml, which has no effect on an image that an
        // environment variable sets.
        let is_set_by_env = env
            .iter()
            .any(|variable| variable.value.as_ref() == Some(&configured_image.value));
        if !is_set_by_env {
            image = settings::with_default_registry(cx, &image);
            set_config_value(config, config_key, image.as_str().into());
        }
        images.insert(name, image);
    }
    images
}

/// An image with which peers build or run chaincodes.
struct BuildImage {
    name: &'static str,
    /// The key of core.yaml that sets the image.
    config_key: &'static str,
    /// Fabric's own image, without the prefix `hyperledger/fabric-`.
    default_image_suffix: String,
}

fn build_images_for(version: FabricVersion) -> [BuildImage; 4] {
    let release_line = format!("{}.{}", version.major, version.minor);
    let base_version = version.base_image_version();
    // Fabric 3 has no images of its own for Java and Node.js.
    let java_and_node_tag = if version.major >= 3 {
        "2.5"
    } else {
        &release_line
    };
    let (go_image, node_image) = if version.is_at_least(2, 0) {
        (
            format!("baseos:{release_line}"),
            format!("nodeenv:{java_and_node_tag}"),
        )
    } else {
        (
            format!("baseos:amd64-{base_version}"),
            format!("baseimage:amd64-{base_version}"),
        )
    };

    [
        BuildImage {
            name: "builder",
            config_key: "chaincode.builder",
            default_image_suffix: format!("ccenv:{release_line}"),
        },
        BuildImage {
            name: "golang",
            config_key: "chaincode.golang.runtime",
            default_image_suffix: go_image,
        },
        BuildImage {
            name: "java",
            config_key: "chaincode.java.runtime",
            default_image_suffix: format!("javaenv:{java_and_node_tag}"),
        },
        BuildImage {
            name: "node",
            config_key: "chaincode.node.runtime",
            default_image_suffix: node_image,
        },
    ]
}

/// Replaces the placeholders in an image's name, as peers do (fabric
/// `core/chaincode/platforms/util/utils.go`, `GetDockerImageFromConfig`).
fn expand_placeholders(image: &str, version: FabricVersion) -> String {
    let release_line = format!("{}.{}", version.major, version.minor);
    let base_tag = format!("amd64-{}", version.base_image_version());
    image
        .replace("$(DOCKER_NS)", "hyperledger")
        .replace("$(BASE_DOCKER_NS)", "hyperledger")
        .replace("$(TWO_DIGIT_VERSION)", &release_line)
        .replace("$(PROJECT_VERSION)", &version.to_string())
        .replace("$(ARCH)-$(BASE_VERSION)", &base_tag)
}
