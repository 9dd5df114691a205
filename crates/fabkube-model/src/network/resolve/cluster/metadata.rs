//! `commonLabels` and `commonAnnotations`.

use crate::diag::Code;
use crate::network::resolve::context::Context;
use crate::network::resolve::pod::texts;
use crate::network::{Labels, names};
use crate::yaml::Spanned;
use std::collections::BTreeMap;

/// fabkube finds objects by these labels, so even an object that lacks one must not get it.
const OWN_LABELS: &[&str] = &[
    names::COMPONENT,
    "app",
    "app.kubernetes.io/instance",
    "app.kubernetes.io/managed-by",
    "app.kubernetes.io/name",
    "app.kubernetes.io/part-of",
    "org",
];

const FORM: &str = "use at most 63 letters, digits, `-`, `_` and `.`, with a letter or digit at \
                    both ends";

/// The labels for all objects.
pub fn labels(cx: &Context<'_>) -> Labels {
    let labels = &cx.inputs.values.settings.common_labels;
    for (key, value) in labels.iter() {
        check_key(cx, key, "label", OWN_LABELS);
        if !value.is_empty() && !is_word(value) {
            let message = format!("Kubernetes refuses the value of the label `{key}`");
            let help = format!("{FORM}, or move it to `commonAnnotations`");
            cx.report_at(Code::FK1021, &value.place, message, help);
        }
    }
    texts(labels)
}

/// The annotations for all objects.
pub fn annotations(cx: &Context<'_>) -> BTreeMap<String, String> {
    let annotations = &cx.inputs.values.settings.common_annotations;
    for (key, _) in annotations.iter() {
        check_key(cx, key, "annotation", &[]);
    }
    texts(annotations)
}

fn check_key(cx: &Context<'_>, key: &Spanned<String>, what: &str, own: &[&str]) {
    if own.contains(&key.as_str()) || key.starts_with("fabkube/") || key.starts_with("checksum/") {
        let message = format!("the {what} `{key}` is reserved by fabkube");
        let name = key.rsplit('/').next().unwrap_or_default();
        let help = format!("use your own domain, as in `example.com/{name}`");
        cx.report_at(Code::FK0293, &key.place, message, help);
    } else if !is_key(key) {
        let message = format!("Kubernetes refuses the {what} `{key}`");
        let help = format!("{FORM}; a domain can come first, as in `example.com/team`");
        cx.report_at(Code::FK1021, &key.place, message, help);
    }
}

/// `IsQualifiedName` in apimachinery's `pkg/util/validation`.
fn is_key(key: &str) -> bool {
    let Some((domain, name)) = key.split_once('/') else {
        return is_word(key);
    };
    is_word(name)
        && domain.split('.').all(is_word)
        && !domain.contains(|c: char| c == '_' || c.is_ascii_uppercase())
}

fn is_word(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric();
    text.len() <= 63
        && text.starts_with(is_plain)
        && text.ends_with(is_plain)
        && text.chars().all(|c| is_plain(c) || "-_.".contains(c))
}
