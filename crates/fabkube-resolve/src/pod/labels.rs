//! Kubernetes' rules for labels and annotations, wherever the user writes them.

use super::to_string_map;
use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_network::{Labels, names};
use fabkube_yaml::{OrderedMap, Spanned};
use std::collections::BTreeMap;

/// The help for an invalid value of a label.
pub(super) const INVALID_VALUE_HELP: &str = "use at most 63 letters, digits, `-`, `_` and `.`, with a letter or digit at \
                     both ends";

/// Returns the user's labels or selector as a plain map, and reports the entries that Kubernetes
/// refuses.
pub(crate) fn checked_labels(cx: &Context<'_>, labels: &OrderedMap<Spanned<String>>) -> Labels {
    for (key, value) in labels.iter() {
        check_label(cx, key, value);
    }
    to_string_map(labels)
}

/// Returns the user's annotations as a plain map, and reports the keys that Kubernetes refuses.
pub(crate) fn checked_annotations(
    cx: &Context<'_>,
    annotations: &OrderedMap<Spanned<String>>,
) -> BTreeMap<String, String> {
    for (key, _) in annotations.iter() {
        // `ValidateAnnotations` in apimachinery ignores case.
        if names::check_qualified_name(&key.to_lowercase()).is_err() {
            report_invalid_key(cx, key, "annotation");
        }
    }
    to_string_map(annotations)
}

/// Reports a key or value that Kubernetes refuses.
fn check_label(cx: &Context<'_>, key: &Spanned<String>, value: &Spanned<String>) {
    if names::check_qualified_name(key).is_err() {
        report_invalid_key(cx, key, "label");
    }
    if names::check_label_value(value).is_err() {
        let message = format!("Kubernetes refuses the value of the label `{key}`");
        let help = format!("{INVALID_VALUE_HELP}; only annotations can hold any text");
        cx.report_at(Code::InvalidMetadata, &value.place, message, help);
    }
}

fn report_invalid_key(cx: &Context<'_>, key: &Spanned<String>, kind: &str) {
    let message = format!("Kubernetes refuses the {kind} `{key}`");
    let help = format!("{INVALID_VALUE_HELP}; a domain can come first, as in `example.com/team`");
    cx.report_at(Code::InvalidMetadata, &key.place, message, help);
}
