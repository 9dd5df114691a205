//! Reports the parts of an image reference with which no pod can start. Kubernetes accepts any text
//! as an image, and replaces a running pod with one that fails with `InvalidImageName`.

use crate::context::Context;
use crate::pod::image_reference;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::addresses::redact_userinfo;
use fabkube_project::is_non_empty;
use fabkube_project::values::ImageSettings;
use fabkube_yaml::Spanned;

/// Reports an invalid registry, and returns whether it is valid. An empty setting is valid.
pub(crate) fn check_registry(cx: &Context<'_>, setting: &Spanned<String>) -> bool {
    let registry = setting.trim_end_matches('/');
    let is_valid = registry.is_empty() || image_reference::is_registry(registry);
    if !is_valid && check_no_credentials(cx, registry, &setting.place) {
        let help = "write a host with an optional port and a lower-case path, such as \
                    `registry.example.com:5000/team`";
        report_invalid(cx, "registry", registry, &setting.place, help);
    }
    is_valid
}

/// Reports a scheme, user or password before a registry's host, and returns whether there is none.
/// Credentials would be in every manifest, without any effect.
pub(super) fn check_no_credentials(cx: &Context<'_>, registry: &str, place: &Place) -> bool {
    let begins_with_host = !registry.contains("://") && !registry.contains('@');
    if !begins_with_host {
        let message = format!(
            "invalid registry `{}`: it has a scheme or a user before its host",
            redact_userinfo(registry)
        );
        let help = "write only the host, such as `mirror.example.com:5000`; for a user and a \
                    password, create a Secret and add its name to `image.pullSecrets`";
        cx.report_at(Code::InvalidImage, place, message, help);
    }
    begins_with_host
}

/// Reports an invalid name before an image's tag, and returns whether it is valid.
pub(super) fn check_image_name(cx: &Context<'_>, name: &str, place: &Place) -> bool {
    let is_valid = image_reference::is_name(name);
    if !is_valid {
        let help = "use at most 255 lower-case letters and digits, with `/`, `-`, `_` or `.` \
                    between them; the tag is not part of the name";
        report_invalid(cx, "image name", name, place, help);
    }
    is_valid
}

/// Reports an invalid `digest` or, without one, an invalid `tag`, which can contain a digest too.
pub(super) fn check_tag_or_digest(cx: &Context<'_>, image: &ImageSettings) {
    let ImageSettings { tag, digest, .. } = image;
    if is_non_empty(digest) {
        check_digest(cx, digest, &digest.place);
    } else if tag.starts_with("sha256:") {
        check_digest(cx, tag, &tag.place);
    } else if let Some((tag_part, digest_part)) = tag.split_once('@') {
        check_tag(cx, tag_part, &tag.place);
        check_digest(cx, digest_part, &tag.place);
    } else if is_non_empty(tag) {
        check_tag(cx, tag, &tag.place);
    }
}

pub(super) fn check_tag(cx: &Context<'_>, tag: &str, place: &Place) {
    if !image_reference::is_tag(tag) {
        let help =
            "use at most 128 letters, digits, `-`, `_` and `.`; begin with a letter or digit";
        report_invalid(cx, "image tag", tag, place, help);
    }
}

pub(super) fn check_digest(cx: &Context<'_>, digest: &str, place: &Place) {
    if !image_reference::is_digest(digest) {
        let help = "write `sha256:` and 64 hex digits in lower case, as `docker buildx imagetools \
                    inspect IMAGE` prints them";
        report_invalid(cx, "image digest", digest, place, help);
    }
}

fn report_invalid(cx: &Context<'_>, part: &str, text: &str, place: &Place, help: &str) {
    let message = format!("invalid {part} `{}`", redact_userinfo(text));
    let has_variable = text.contains('$') || text.contains("{{");
    let help = if has_variable {
        "fabkube expands no variables: write the value itself, or let your shell expand it in \
         `--set`"
    } else {
        help
    };
    cx.report_at(Code::InvalidImage, place, message, help);
}
