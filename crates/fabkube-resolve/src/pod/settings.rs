//! Checks the settings of pods. `input` merges the levels of values.yaml.

use super::image_checks::{
    check_digest, check_image_name, check_no_credentials, check_registry, check_tag,
    check_tag_or_digest,
};
use super::metadata;
use crate::context::Context;
use crate::pod;
use crate::pod::image_reference::{self, ImageReference};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, advice, command};
use fabkube_network::fabric::versions;
use fabkube_network::kubernetes::structures;
use fabkube_network::{FabricVersion, Image, Resources, Storage, names, parse_quantity};
use fabkube_project::choices::PullPolicy;
use fabkube_project::is_non_empty;
use fabkube_project::values::{ImageSettings, ResourceSettings, StorageSettings};
use fabkube_yaml::{OrderedMap, Spanned, VariantName, Variants};

/// The default tag of an image whose settings must have a tag or a digest.
pub(crate) const NO_DEFAULT_TAG: &str = "";

/// Returns the value of a required setting, and reports it by its `path` if it is empty.
pub(crate) fn require_non_empty(cx: &Context<'_>, setting: &Spanned<String>, path: &str) -> String {
    if setting.is_empty() {
        let message = format!("`{path}` cannot be empty");
        let help = "remove it to use the default";
        cx.report_at(Code::UnusableSetting, &setting.place, message, help);
    }
    setting.value.clone()
}

/// Reports a setting that names an existing Kubernetes object, such as a Secret, with an invalid
/// name. An empty setting is accepted.
pub(crate) fn check_name(
    cx: &Context<'_>,
    name: &Spanned<String>,
    object_kind: &str,
    help: impl Into<Advice>,
) {
    if is_non_empty(name)
        && let Err(reason) = names::check_subdomain(name)
    {
        let message = format!("invalid name `{name}` for {object_kind}: {reason}");
        cx.report_at(Code::InvalidKubernetesName, &name.place, message, help);
    }
}

/// The enum variant that a setting names; `None` if the name is empty or unknown, which is
/// reported. `description` names the setting in the message.
pub(crate) fn parse_choice<T: Variants>(
    cx: &Context<'_>,
    setting: &Spanned<VariantName<T>>,
    description: &str,
) -> Option<T> {
    if setting.variant().is_none() {
        let message = format!("unknown {description} `{setting}`");
        let help = format!("write one of `{}`", T::NAMES.join("`, `"));
        cx.report_at(Code::InvalidSetting, &setting.place, message, help);
    }
    setting.variant()
}

fn pull_policy(cx: &Context<'_>) -> PullPolicy {
    let setting = &cx.inputs.values.settings.image.pull_policy;
    parse_choice(cx, setting, "imagePullPolicy").unwrap_or(PullPolicy::IfNotPresent)
}

/// Builds an image from its own settings, those of all images, and the default tag.
pub(crate) fn resolve_image(cx: &Context<'_>, image: &ImageSettings, default_tag: &str) -> Image {
    let global_settings = &cx.inputs.values.settings.image;
    let registry = if is_non_empty(&image.registry) {
        &image.registry
    } else {
        &global_settings.registry
    };
    let registry_host = registry.trim_end_matches('/');
    let has_valid_registry = check_registry(cx, registry);
    let repository = require_non_empty(cx, &image.repository, "image.repository");
    let name = if registry_host.is_empty() {
        repository
    } else {
        format!("{registry_host}/{repository}")
    };
    let reference = format!("{name}{}", tag_or_digest_suffix(cx, image, default_tag));

    // Helm users write `repository: a@sha256` with the hash as `tag`. Those parts are only valid
    // together, so the parts are checked only if the whole reference is invalid.
    let is_reference_invalid = !ImageReference::split(&reference).is_valid();
    let is_name_already_reported = !has_valid_registry || !is_non_empty(&image.repository);
    if let Some((other_host, path)) =
        image_reference::split_nested_registry(&image.repository, registry_host)
    {
        let message = format!(
            "`{}` cannot be pulled from `{registry_host}`: it begins with another registry, \
             `{other_host}`",
            image.repository
        );
        let help = format!("write `image: {{registry: {other_host}, repository: {path}}}`");
        cx.report_at(Code::InvalidImage, &image.repository.place, message, help);
    } else if is_reference_invalid && !is_name_already_reported {
        check_image_name(cx, &name, &image.repository.place);
    }
    if is_reference_invalid {
        check_tag_or_digest(cx, image);
    }

    Image {
        reference,
        pull_policy: pull_policy(cx),
    }
}

/// The end of an image reference: `:tag` or `@digest`.
fn tag_or_digest_suffix(cx: &Context<'_>, image: &ImageSettings, default_tag: &str) -> String {
    // A digest identifies the image exactly, so it needs no tag.
    if is_non_empty(&image.digest) {
        format!("@{}", image.digest)
    } else if image.tag.starts_with("sha256:") {
        format!("@{}", image.tag)
    } else if image.tag.is_empty() && default_tag != NO_DEFAULT_TAG {
        format!(":{default_tag}")
    } else {
        format!(":{}", require_non_empty(cx, &image.tag, "image.tag"))
    }
}

/// Reads an image reference that is written as one string, and adds `image.registry` if it names no
/// registry. Reports an invalid reference, and one without a tag or digest.
pub(crate) fn parse_image(cx: &Context<'_>, text: &Spanned<String>) -> Image {
    let ImageReference { name, tag, digest } = ImageReference::split(text);
    let (registry_path, _last_segment) = text.rsplit_once('/').unwrap_or_default();
    let has_valid_name = check_no_credentials(cx, registry_path, &text.place)
        && check_image_name(cx, name, &text.place);
    if has_valid_name {
        match (tag, digest) {
            (_, Some(digest)) => check_digest(cx, digest, &text.place),
            // The tag is empty if the user wrote `name:$TAG` and the variable was not set.
            (None | Some(""), None) => {
                let message = format!("the image `{text}` has no tag or digest");
                let help = format!(
                    "add a tag, such as `{name}:1.0`, or a digest: otherwise the image can change \
                     at any time"
                );
                cx.report_at(Code::InvalidImage, &text.place, message, help);
            }
            (Some(tag), None) => check_tag(cx, tag, &text.place),
        }
    }

    let reference = match digest {
        Some(digest) => format!("{name}@{digest}"),
        None => text.value.clone(),
    };
    Image {
        reference: with_default_registry(cx, &reference),
        pull_policy: pull_policy(cx),
    }
}

/// The registry for all images: `image.registry` of values.yaml, without a trailing slash.
pub(crate) fn registry<'a>(cx: &Context<'a>) -> &'a str {
    let image = &cx.inputs.values.settings.image;
    image.registry.trim_end_matches('/')
}

/// Prefixes an image reference with `image.registry`, unless the reference names a registry itself.
pub(crate) fn with_default_registry(cx: &Context<'_>, image: &str) -> String {
    let registry = registry(cx);
    if registry.is_empty() || image_reference::has_registry(image) {
        image.to_owned()
    } else {
        check_registry(cx, &cx.inputs.values.settings.image.registry);
        format!("{registry}/{image}")
    }
}

/// Reports an official Fabric image whose tag belongs to another release line than the network.
/// Custom tags are accepted.
pub(crate) fn check_image_version(cx: &Context<'_>, image: &ImageSettings) {
    let is_pinned_by_digest = !image.digest.is_empty();
    if is_pinned_by_digest {
        return;
    }
    let Some(version_text) = image_reference::fabric_release_in_tag(&image.repository, &image.tag)
    else {
        return;
    };
    let Ok(image_version) = version_text.parse::<FabricVersion>() else {
        return;
    };

    let network_version = cx.version;
    if image_version.major != network_version.major || image_version.minor != network_version.minor
    {
        let message = format!(
            "the tag `{}` belongs to Fabric {}.{}, but the network is configured for Fabric \
             {network_version}",
            image.tag.value, image_version.major, image_version.minor
        );
        let help = format!(
            "remove the tag, and write `fabric: {{version: \"{version_text}\"}}` instead, which \
             applies to images, settings and blocks"
        );
        cx.report_at(Code::ImageVersionDiffers, &image.tag.place, message, help);
    }
}

/// The patch release of the network's release line that a node's image has; `None` if a digest or a
/// tag hides it.
pub(crate) fn release_in_image(cx: &Context<'_>, image: &ImageSettings) -> Option<FabricVersion> {
    if !image.digest.is_empty() || image.tag.contains("sha256:") {
        return None;
    }
    if image.tag.is_empty() {
        return Some(cx.version);
    }
    let release = image_reference::fabric_release_in_tag(&image.repository, &image.tag)?;
    let line = format!("{}.{}.", cx.version.major, cx.version.minor);
    let patch = release.strip_prefix(&line)?.parse().ok()?;
    Some(FabricVersion {
        patch,
        ..cx.version
    })
}

/// Warns of pods on ARM machines whose Fabric image exists only for other machines.
pub(crate) fn check_architecture(
    cx: &Context<'_>,
    node_selector: &OrderedMap<Spanned<String>>,
    image: &Image,
) {
    let Some((_, arm_selector)) = node_selector
        .iter()
        .find(|(key, value)| key.as_str() == "kubernetes.io/arch" && value.as_str() == "arm64")
    else {
        return;
    };

    let is_fabric_image = image.reference.contains("/hyperledger/fabric-");
    if is_fabric_image && cx.version < versions::OLDEST_ON_ARM {
        let message = format!("Fabric {} has no images for ARM machines", cx.version);
        let help = format!(
            "use Fabric {} or later, or remove `kubernetes.io/arch: arm64`",
            versions::OLDEST_ON_ARM
        );
        cx.report_at(Code::NoArmImages, &arm_selector.place, message, help);
    }
}

/// The smallest volume size, in bytes. A smaller size is probably a number without its unit. It
/// must be found early, because a StatefulSet's claim cannot be changed later.
const MIN_VOLUME_BYTES: f64 = 1_048_576.0;

/// Reads the size, StorageClass and labels of a volume claim, and reports invalid ones.
pub(crate) fn storage(cx: &Context<'_>, settings: &StorageSettings) -> Storage {
    let size = &settings.size;
    let class_name = &settings.class_name;
    match parse_quantity(size) {
        Some(bytes) if bytes >= MIN_VOLUME_BYTES => {}
        Some(bytes) if bytes >= 1.0 => {
            let message = format!("invalid volume size `{size}`: {bytes} bytes is too small");
            let help = "write a larger size, such as `10Gi`";
            cx.report_at(Code::InvalidQuantity, &size.place, message, help);
        }
        _ => {
            let message = format!("invalid volume size `{size}`");
            let help = "write a Kubernetes quantity: `10Gi`";
            cx.report_at(Code::InvalidQuantity, &size.place, message, help);
        }
    }

    let help = advice!(
        "{} lists the valid names",
        command::kubectl("get storageclasses")
    );
    check_name(cx, class_name, "a StorageClass", help);
    Storage {
        size: size.value.clone(),
        class: is_non_empty(class_name).then(|| class_name.value.clone()),
        labels: metadata::object_labels(cx, &settings.labels),
    }
}

/// Reads a container's resource requests and limits. Reports invalid ones, and a request above its
/// limit.
pub(crate) fn resources(cx: &Context<'_>, settings: &ResourceSettings) -> Resources {
    for (name, amount) in settings.requests.iter().chain(settings.limits.iter()) {
        structures::check_resource(name, amount, &mut cx.problems.borrow_mut());
        if name.value == "storage" {
            let message = "containers have no resource `storage`";
            let help = "write `ephemeral-storage`; the size of a volume is `storage.size`";
            cx.report_at(Code::UnknownKey, &name.place, message, help);
        }
    }

    for (name, request) in settings.requests.iter() {
        check_request_against_limit(cx, name, request, settings.limits.get(name));
    }

    Resources {
        requests: pod::to_string_map(&settings.requests),
        limits: pod::to_string_map(&settings.limits),
    }
}

fn check_request_against_limit(
    cx: &Context<'_>,
    resource: &Spanned<String>,
    request: &Spanned<String>,
    limit: Option<&Spanned<String>>,
) {
    let equals_limit = limit.is_some_and(|limit| parse_quantity(limit) == parse_quantity(request));

    if structures::is_extended_resource(resource) && !equals_limit {
        let message =
            format!("Kubernetes refuses a request for `{resource}` without an equal limit");
        let help = format!("write `limits: {{{resource}: {request}}}` next to `requests`");
        cx.report_at(Code::UnusableSetting, &request.place, message, help);
    } else if let Some(limit) = limit
        && let Some(request_amount) = parse_quantity(request)
        && let Some(limit_amount) = parse_quantity(limit)
        && request_amount > limit_amount
    {
        let message = format!(
            "the request of `{request}` for `{resource}` is above its limit of `{limit}`, so \
             Kubernetes refuses the pod"
        );
        let help = format!("raise `limits.{resource}`, or lower `requests.{resource}`");
        let places = [&request.place, &limit.place];
        cx.report_at_both(Code::ContradictorySetting, places, message, help);
    }
}

/// The names of the Secrets with registry credentials: `image.pullSecrets` of values.yaml.
/// Reports invalid names, and leaves out empty and repeated ones.
pub(crate) fn pull_secrets(cx: &Context<'_>) -> Vec<String> {
    let mut secrets: Vec<String> = Vec::new();
    for name in &cx.inputs.values.settings.image.pull_secrets {
        let help = "write the name of a Secret that exists in each namespace of the network";
        check_name(cx, name, "a Secret", help);
        if is_non_empty(name) && !secrets.contains(&name.value) {
            secrets.push(name.value.clone());
        }
    }
    secrets
}

/// Reads `priorityClassName`, and reports an invalid name; `None` if it is not set.
pub(super) fn priority_class(cx: &Context<'_>, name: &Spanned<String>) -> Option<String> {
    if name.is_empty() {
        return None;
    }

    let help = advice!(
        "{} lists the valid names",
        command::kubectl("get priorityclasses")
    );
    check_name(cx, name, "a PriorityClass", help);
    Some(name.value.clone())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use crate::testing::in_context;

    #[test]
    fn a_quantity_is_a_number_and_a_suffix() {
        for (text, number) in [
            ("500m", 0.5),
            ("2", 2.0),
            ("1Gi", 1_073_741_824.0),
            ("1e3", 1000.0),
            (".5", 0.5),
            ("1E", 1e18),
        ] {
            assert_eq!(parse_quantity(text), Some(number), "{text}");
        }
        for wrong in [
            "", "Gi", "1GB", "-1", "ten", "inf", "1 Gi", "0x10", "1e2Ki", "1E1k", ".",
        ] {
            assert_eq!(parse_quantity(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_digest_is_distinguished_from_a_tag() {
        let settings = |tag: &str| ImageSettings {
            registry: Spanned::default(),
            repository: Spanned::without_place("fabric/peer".into()),
            tag: Spanned::without_place(tag.into()),
            digest: Spanned::default(),
        };
        let inputs = sample::inputs("image: {registry: mirror.example.com/}");
        let reference = |settings: &ImageSettings| {
            let (image, problems) = in_context(&inputs, |cx| resolve_image(cx, settings, "2.5.16"));
            assert!(problems.is_empty());
            image.reference
        };
        assert_eq!(
            reference(&settings("")),
            "mirror.example.com/fabric/peer:2.5.16"
        );
        let digest = format!("sha256:{}", "ab".repeat(32));
        assert_eq!(
            reference(&settings(&digest)),
            format!("mirror.example.com/fabric/peer@{digest}")
        );
        let with_digest = ImageSettings {
            digest: Spanned::without_place(digest.clone()),
            ..settings("2.5.15")
        };
        assert_eq!(
            reference(&with_digest),
            format!("mirror.example.com/fabric/peer@{digest}")
        );
    }
}
