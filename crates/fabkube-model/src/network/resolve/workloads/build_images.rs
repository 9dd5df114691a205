//! The images with which Docker builds and runs chaincodes.

use super::counterparts::put;
use crate::input::given;
use crate::network::resolve::context::Context;
use crate::network::resolve::pod::settings;
use crate::network::{EnvVar, Overrides};
use crate::yaml::Value;
use std::collections::BTreeMap;

/// The images with which a peer's Docker builds and runs chaincodes, by their key under `chaincode`
/// in core.yaml. Also adds the registry to the user's own images in `config`.
pub(super) fn build_images(
    cx: &Context<'_>,
    own: &Overrides,
    env: &[EnvVar],
    config: &mut Value,
) -> BTreeMap<&'static str, String> {
    let version = cx.version;
    let line = format!("{}.{}", version.major, version.minor);
    let base = version.base_image_version();
    // Fabric 3 has no images of its own for Java and Node.js.
    let shims = if version.major > 2 { "2.5" } else { &line };
    let (golang, node) = if version.features().lifecycle {
        (format!("baseos:{line}"), format!("nodeenv:{shims}"))
    } else {
        (
            format!("baseos:amd64-{base}"),
            format!("baseimage:amd64-{base}"),
        )
    };
    let defaults = [
        ("builder", "chaincode.builder", format!("ccenv:{line}")),
        ("golang", "chaincode.golang.runtime", golang),
        ("java", "chaincode.java.runtime", format!("javaenv:{shims}")),
        ("node", "chaincode.node.runtime", node),
    ];
    let mut images = BTreeMap::new();
    for (name, key, default) in defaults {
        let Some(text) = own.get(key).filter(|text| given(text)) else {
            let image = settings::with_registry(cx, &format!("hyperledger/fabric-{default}"));
            images.insert(name, image);
            continue;
        };
        // fabric `core/chaincode/platforms/util/utils.go`, GetDockerImageFromConfig.
        let mut image = text
            .replace("$(DOCKER_NS)", "hyperledger")
            .replace("$(BASE_DOCKER_NS)", "hyperledger")
            .replace("$(TWO_DIGIT_VERSION)", &line)
            .replace("$(PROJECT_VERSION)", &version.to_string())
            .replace("$(ARCH)-$(BASE_VERSION)", &format!("amd64-{base}"));
        // A variable overrides the file, and reaches the peer as it is.
        let is_variable = env
            .iter()
            .any(|set| set.value.as_ref() == Some(&text.value));
        if !is_variable {
            image = settings::with_registry(cx, &image);
            put(config, key, image.as_str().into());
        }
        images.insert(name, image);
    }
    images
}
