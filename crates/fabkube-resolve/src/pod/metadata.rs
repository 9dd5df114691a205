//! The user's labels and annotations for objects, such as `commonLabels`.

use crate::context::Context;
use crate::pod::labels::{checked_annotations, checked_labels};
use fabkube_diagnostics::Code;
use fabkube_network::{Labels, names};
use fabkube_yaml::{OrderedMap, Spanned};
use std::collections::BTreeMap;

/// The user's `commonLabels` for all objects. Reports invalid and reserved ones.
pub(crate) fn common_labels(cx: &Context<'_>) -> Labels {
    object_labels(cx, &cx.inputs.values.settings.common_labels)
}

/// The user's labels for an object that fabkube also labels. Reports invalid and reserved ones.
pub(crate) fn object_labels(cx: &Context<'_>, labels: &OrderedMap<Spanned<String>>) -> Labels {
    for (key, _) in labels.iter() {
        check_key_is_not_reserved(cx, key, "label", names::RESERVED_LABELS);
    }
    checked_labels(cx, labels)
}

/// The user's `commonAnnotations` for all objects, by key. Reports invalid and reserved keys.
pub(crate) fn common_annotations(cx: &Context<'_>) -> BTreeMap<String, String> {
    let annotations = &cx.inputs.values.settings.common_annotations;
    for (key, _) in annotations.iter() {
        check_key_is_not_reserved(cx, key, "annotation", &[]);
    }
    checked_annotations(cx, annotations)
}

fn check_key_is_not_reserved(
    cx: &Context<'_>,
    key: &Spanned<String>,
    kind: &str,
    reserved_keys: &[&str],
) {
    if reserved_keys.contains(&key.as_str()) || names::has_reserved_prefix(key) {
        let message = format!("the {kind} `{key}` is reserved by fabkube");
        let unprefixed_key = key.rsplit('/').next().unwrap_or_default();
        let help = format!("use your own domain, as in `example.com/{unprefixed_key}`");
        cx.report_at(Code::ReservedName, &key.place, message, help);
    }
}
